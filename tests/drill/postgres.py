#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""postgres.py - PostgreSQL under `holdfast lock run` on two nodes, while processes are killed, stopped and cut
off their disk at random: postgres.py FAULTS [SEED]

Both nodes are lockds of this host on one disk file, and want to run one database on one folder. Nothing but
the lock keeps them apart: each start first takes away the file by which PostgreSQL itself would notice.

Oracles:
	one	whoever gets the lock looks at every process before PostgreSQL begins: none is at work in the
		database's folder. Only such a start can bring a second writer.
	PostgreSQL's own: its shared memory is in use by nobody when it begins
	kept	what was acknowledged to a client is there in the end
After each fault the database has to answer again, on either node. The folder of a run that fails is kept.
"""

import os
import random
import shutil
import signal
import subprocess
import sys
import tempfile
import time

BIN = os.environ["HOLDFAST_BIN"]
ANSWER_S = 120
SERVICE = r"""
cd "$1" || exit 1
for process in /proc/[0-9]*; do
	[ "$(readlink "$process/cwd")" = "$1/data" ] || continue
	grep -q '^State:.[^ZX]' "$process/status" 2>/dev/null || continue
	echo "term $HOLDFAST_LOCK_TERM on node $HOLDFAST_LOCK_NODE begins, and ${process#/proc/} still runs" >>violations
done
echo "$HOLDFAST_LOCK_NODE $HOLDFAST_LOCK_TERM" >>starts
rm -f data/postmaster.pid socket/.s.PGSQL.*
exec setpriv --reuid postgres --regid postgres --init-groups "$2/postgres" -D "$1/data" -k "$1/socket" \
	-c listen_addresses= -c logging_collector=off -c max_connections=20 -c shared_buffers=16MB
"""
LOAD = """DO $$ BEGIN LOOP PERFORM pg_logical_emit_message(false, 'drill', repeat('x', 1000)), count(*)
FROM generate_series(1, 5000); END LOOP; END $$"""


def programs():
    """The folder of PostgreSQL's own programs, of the newest version."""
    return max(os.scandir("/usr/lib/postgresql"), key=lambda entry: int(entry.name)).path + "/bin"


class Node:
    """A lockd, and a `lock run` that is begun anew whenever it ends."""

    def __init__(self, drill, number):
        self.drill, self.number = drill, number
        self.socket = f"{drill.folder}/{number}.sock"
        self.lockd = self.runner = None

    def log(self, name):
        return open(f"{self.drill.folder}/{name}-{self.number}.log", "ab")

    def start(self):
        """What is not there is begun."""
        if self.lockd is None or self.lockd.poll() is not None:
            self.lockd = subprocess.Popen(
                [f"{BIN}/lockd", "--disk", f"{self.drill.folder}/disk", "--node", str(self.number), "--name",
                 f"n{self.number}", "--socket", self.socket, "--state", f"{self.drill.folder}/state", "--run-dir",
                 f"{self.drill.folder}/run", "--priority", "0", "--watchdog", "off", "--interval", "50",
                 "--io-timeout", "500", "--member-timeout", "2s", "--lease", "4s", "--drain", "0"],
                stderr=self.log("lockd"))
        if self.runner is None or self.runner.poll() is not None:
            self.runner = subprocess.Popen(
                [f"{BIN}/holdfast", "lock", "run", "db", "--", "sh", "-c", SERVICE, "service", self.drill.folder,
                 self.drill.programs],
                env={**os.environ, "HOLDFAST_LOCKD_SOCKET": self.socket}, stdout=self.log("postgres"),
                stderr=subprocess.STDOUT)

    def children(self, process):
        try:
            with open(f"/proc/{process}/task/{process}/children", encoding="ascii") as file:
                return [int(word) for word in file.read().split()]
        except OSError:
            return []

    def end(self):
        for process in (self.runner, self.lockd):
            if process and process.poll() is None:
                process.send_signal(signal.SIGCONT)
                process.terminate()
                process.wait()


class Drill:
    def __init__(self, folder):
        self.folder, self.programs = folder, programs()
        os.makedirs(f"{folder}/data")
        os.makedirs(f"{folder}/socket")
        os.chmod(folder, 0o755)
        for name in ("/socket", "/data"):
            subprocess.run(["chown", "postgres:postgres", folder + name], check=True)
        subprocess.run(["setpriv", "--reuid", "postgres", "--regid", "postgres", "--init-groups",
                        f"{self.programs}/initdb", "-A", "trust", "-D", f"{folder}/data"], check=True, cwd="/",
                       stdout=subprocess.DEVNULL)
        with open(f"{folder}/disk", "wb") as file:
            file.truncate(4 << 20)
        os.environ["HOLDFAST_KEY_FILE"] = f"{folder}/key"
        subprocess.run([f"{BIN}/holdfast", "key", "new"], check=True, stdout=subprocess.DEVNULL)
        subprocess.run([f"{BIN}/holdfast", "disk", "init", "--name", "drill", f"{folder}/disk"],
                       check=True, stdout=subprocess.DEVNULL)
        self.nodes = [Node(self, 1), Node(self, 2)]
        self.kept = 0

    def ask(self, text):
        """The answer, None if there is none."""
        done = subprocess.run(["psql", "-h", f"{self.folder}/socket", "-U", "postgres", "-AtqX", "-c", text, "postgres"],
                              capture_output=True, text=True, env={**os.environ, "PGCONNECT_TIMEOUT": "5"})
        return done.stdout.strip() if done.returncode == 0 else None

    def works(self):
        """Wait for the database to take a row, on whichever node."""
        until = time.monotonic() + ANSWER_S
        while time.monotonic() < until:
            for node in self.nodes:
                node.start()
            if self.ask(f"CREATE TABLE IF NOT EXISTS kept (n int PRIMARY KEY); INSERT INTO kept VALUES ({self.kept + 1})"
                        " ON CONFLICT DO NOTHING") is not None:
                self.kept += 1
                return
            self.check()
            time.sleep(0.05)
        raise SystemExit(f"the database does not answer for {ANSWER_S} s")

    def busy(self):
        """A backend that writes without a pause, as under load: it does not see at once that its postmaster is
        gone. It ends by itself when the fault did not end it."""
        load = None
        until = time.monotonic() + ANSWER_S
        while not load or self.ask("SELECT count(*) > 0 FROM pg_stat_activity WHERE query LIKE 'DO %'") != "t":
            if time.monotonic() > until:
                raise SystemExit("no backend is busy")
            # The last fault may end the database only now.
            if not load or load.poll() is not None:
                self.works()
                load = subprocess.Popen(["psql", "-h", f"{self.folder}/socket", "-U", "postgres", "-AtqX", "-c", LOAD,
                                         "postgres"], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
                                        env={**os.environ, "PGOPTIONS": "-c statement_timeout=5s"})
            time.sleep(0.02)

    def check(self):
        if os.path.exists(f"{self.folder}/violations"):
            with open(f"{self.folder}/violations", encoding="ascii") as file:
                raise SystemExit("TWO WRITERS: " + file.read())
        for node in self.nodes:
            with open(f"{self.folder}/postgres-{node.number}.log", encoding="utf-8", errors="replace") as file:
                if "still in use" in file.read():
                    raise SystemExit("TWO WRITERS: PostgreSQL finds its shared memory in use")

    def holder(self):
        with open(f"{self.folder}/starts", encoding="ascii") as file:
            return self.nodes[int(file.read().split("\n")[-2].split()[0]) - 1]

    def fault(self):
        """One of them, on the node that holds the lock. Returns its name."""
        node = self.holder()
        runner = node.runner.pid
        kills = {
            "lock run killed": [runner],
            "postmaster killed": node.children(runner),
            "lockd killed": [node.lockd.pid],
            "lockd and lock run killed": [node.lockd.pid, runner],
        }
        name = random.choice([*kills, "lock run stopped", "lockd stopped", "lockd stands still", "disk cut"])
        for process in kills.get(name, []):
            os.kill(process, signal.SIGKILL)
        if name == "lock run stopped":
            node.runner.terminate()
        elif name == "lockd stopped":
            node.lockd.terminate()
        elif name == "lockd stands still":
            node.lockd.send_signal(signal.SIGSTOP)
            # As long as it takes `lock run` to see that the lease is over, or not.
            time.sleep(random.uniform(0, 6))
            node.lockd.send_signal(signal.SIGCONT)
        elif name == "disk cut":
            # No write of it works any more.
            subprocess.run(["prlimit", "--pid", str(node.lockd.pid), "--fsize=1:"], check=True)
            time.sleep(random.uniform(0, 6))
            subprocess.run(["prlimit", "--pid", str(node.lockd.pid), "--fsize=unlimited:"], check=True)
        return f"n{node.number}: {name}"

    def run(self, faults):
        self.works()
        for number in range(1, faults + 1):
            self.busy()
            name = self.fault()
            self.works()
            self.check()
            print(f"{number:4}  {name}", flush=True)
        while (found := self.ask("SELECT count(*) FROM kept")) is None:
            self.works()
        if found != str(self.kept):
            raise SystemExit(f"LOST: {self.kept} rows were acknowledged, {found} are there")
        with open(f"{self.folder}/starts", encoding="ascii") as file:
            starts = len(file.readlines())
        print(f"{faults} faults, {starts} starts, {self.kept} rows kept, never two writers")


def main():
    faults = int(sys.argv[1])
    seed = int(sys.argv[2]) if len(sys.argv) > 2 else random.randrange(1 << 30)
    folder = tempfile.mkdtemp(prefix="drill.")
    print(f"seed {seed}, in {folder}", flush=True)
    random.seed(seed)
    drill = Drill(folder)
    try:
        drill.run(faults)
    finally:
        for node in drill.nodes:
            node.end()
        # A lockd that was killed last has left its command's control group.
        subprocess.run(["bash", "-c", 'source "$0/../lockd/control.bash"; groups_clean "$1"',
                        os.path.dirname(os.path.abspath(__file__)), folder], check=True)
    shutil.rmtree(folder)


main()
