#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""measure.py FOLDER PART... - the parts of shared_disk.sh that run on this machine itself.

To be run in tests/watchdog/jail.sh. RUNS (20) of whatever is quick, SECONDS_IDLE (30).
"""

import os
import pathlib
import random
import re
import shutil
import struct
import subprocess
import sys
import threading
import time

sys.dont_write_bytecode = True  # nothing generated in the source folders

import ours  # noqa: E402
import sanlock  # noqa: E402
from count_iscsi import Counter  # noqa: E402
from world import (BIN, HELPERS, Failed, Target, children, effort, end_all, kill,  # noqa: E402
                   make_file, median, memory_folder, now, resident_kib, run, seconds, start,
                   table, times, until)

RUNS = int(os.environ.get("RUNS", "20"))
SECONDS = int(os.environ.get("SECONDS_IDLE", "30"))
INTERVAL_MS = 250
DISK_MIB = 16
ROUNDS = 200
HEARTBEAT_S = 5
QUIET_S, PAUSE_S = 0.2, 0.02  # after a claim: nothing more comes; between two claims
COSTS = ("reads", "writes")
WATCHDOGS = 16 + 2 * RUNS  # devices, one for each node of all measurements
STAMP_OF_NODE_1_AT = 4096 + 164  # docs/internals/format-disk.md
DRAIN_S = 2  # the default
DATE = shutil.which("date")
GOAL_KIB, GOAL_CPU, GOAL_COMMANDS, GOAL_TIMES = 4096, 0.003, 4, 3


def until_it_runs(run_locked) -> float:
    """From the start of the program that takes the lock to the first deed of the command."""
    begin = time.time()
    _, said = run_locked(DATE, "+%s.%N")
    return float(said.strip().splitlines()[-1]) - begin


# ---- join and lock -------------------------------------------------------------------------------


class Sanlock:
    """Two hosts of it; one dies, and the other takes over while the rest is measured."""

    def __init__(self, folder: pathlib.Path) -> None:
        disk = sanlock.Disk(folder)
        self.init_s = disk.init_s
        self.hosts = [sanlock.Host(folder, disk, number) for number in (1, 2)]
        joins: list[float] = []
        threads = [threading.Thread(target=lambda host=host: joins.append(host.join()))
                   for host in self.hosts]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        if len(joins) != len(self.hosts):
            raise Failed("sanlock does not join")
        self.join_s = median(joins)
        self.taken_s: float | None = None
        self._fault: Exception | None = None
        self._thread: threading.Thread | None = None

    def acquire(self) -> float:
        """A free lock, until the command runs."""
        self.hosts[0].free()
        return until_it_runs(self.hosts[0].command)

    def die(self) -> None:
        """The first host dies while it has the lock."""
        self.hosts[0].free()
        holder = self.hosts[0].hold()
        died = kill(self.hosts[0].daemon)
        kill(holder)
        self._thread = threading.Thread(target=self._take_over, args=(died,), daemon=True)
        self._thread.start()

    def _take_over(self, died: float) -> None:
        try:
            self.taken_s = self.hosts[1].take_over(died)
        except Exception as fault:  # pylint: disable=broad-except
            self._fault = fault

    def end(self) -> None:
        """Wait for the takeover."""
        self._thread.join()
        if self._fault:
            raise self._fault
        self.hosts[1].end()


class Pair:
    """Two nodes of ours; then one of them dies."""

    def __init__(self, folder: pathlib.Path, watchdogs: ours.Watchdogs, *options) -> None:
        folder.mkdir()
        self.watchdogs = watchdogs
        self.taker_log = folder / "taker.log"
        self.disk = disk = make_file(folder / "holdfast.disk", DISK_MIB)
        self.init_s = ours.init([disk])
        self.one = ours.Node(folder, [disk], 1, watchdogs, *options)
        self.join_s = self.one.join()
        time.sleep(random.uniform(0, INTERVAL_MS / 1000))  # the phase between their heartbeats
        self.two = ours.Node(folder, [disk], 2, watchdogs, *options)
        self.second_s = self.two.join()
        self.status = self.one.status()
        self.silent_s: float | None = None
        self.taken_s: float | None = None
        self.reset_s: float | None = None

    def acquire(self) -> float:
        """A free lock, until the command runs."""
        return until_it_runs(self.one.lock)

    def take_over(self) -> None:
        """The first node dies while it has the lock; wait until the other has it."""
        self.one.hold()
        resets = self.watchdogs.resets()
        died = self.one.die()
        taker = self.two.lock_later(self.taker_log, DATE, "+began %s.%N")
        until(lambda: self.watchdogs.resets() > resets or taker.poll() is not None, 300, "a reset")
        if self.watchdogs.resets() > resets:
            self.reset_s = now() - died
        until(lambda: taker.poll() is not None, 300, "a takeover")
        if not (said := re.search(r"^began (\S+)", self.taker_log.read_text(), re.MULTILINE)):
            raise Failed(f"no takeover: {self.taker_log.read_text().strip()}")
        began = float(said[1]) - time.time() + now()
        stamp_ns, = struct.unpack_from("<Q", self.disk.read_bytes(), STAMP_OF_NODE_1_AT)
        self.taken_s, self.silent_s = began - died, began - stamp_ns / 1e9
        self.two.end()


def guarded_takeover(folder: pathlib.Path, watchdogs: ours.Watchdogs) -> Pair:
    """A pair whose lock has a data disk on tgtd, after its takeover."""
    target = Target(folder, [make_file(folder / "data.disk", DISK_MIB)])
    pair = Pair(folder / "guarded", watchdogs, "--guard", f"{ours.LOCK}={target.url(1)}",
                "--drain", f"{DRAIN_S}s")
    pair.take_over()
    target.end()
    return pair


def show_abort(folder: pathlib.Path, watchdogs: ours.Watchdogs, url: str) -> None:
    """The same on a LUN that has PREEMPT AND ABORT, with a new pair each time."""
    samples = []
    for number in range(RUNS):
        pair = Pair(folder / f"abort{number}", watchdogs, "--guard", f"{ours.LOCK}={url}")
        pair.take_over()
        samples.append(pair.silent_s)
        run([BIN / "holdfast", "pr", "clear", "--register", "--key", "0x1", "--for-real", "--yes", url])
    goal = pair.status["member_timeout_ms"] / 1000 + 0.3
    table([f"A guarded disk on LIO, {RUNS} runs", "least", "median", "most", "goal"],
          [["last sign of life to first line of the command",
            *map(seconds, (min(samples), median(samples), max(samples), goal))]], [48, 9, 9, 9, 9])


def acquire(kinds: list) -> list[float]:
    """Medians, taken in turn, so that all meet the same machine."""
    samples = [[kind() for kind in kinds] for _ in range(RUNS)]
    return [median(list(column)) for column in zip(*samples)]


def show_join_and_lock(pair: Pair, guarded: Pair, peer: Sanlock | None,
                       acquired: list[float]) -> None:
    """The last table, because sanlock's takeover comes last."""
    bare, mine, theirs = (*acquired, None)[:3]

    def row(what, one, other):
        return [what, seconds(one), seconds(other), times(other, one)]

    table(["One disk, a file, all by its defaults", "holdfast", "sanlock", "ratio"], [
        row("prepare the disk", pair.init_s, peer and peer.init_s),
        row("join: start of the daemon, or add_lockspace", pair.join_s, peer and peer.join_s),
        row("the same, another node is there", pair.second_s, peer and peer.join_s),
        row(f"free lock, until the command runs ({RUNS} runs)", mine, theirs),
        row("the same without what the bare command takes", mine - bare, theirs and theirs - bare),
        row("takeover: from kill -9 to the command runs", pair.taken_s, peer and peer.taken_s),
        ["  and the dead node was reset after", seconds(pair.reset_s), "-", ""],
        row("the same with a guarded disk on tgtd", guarded.taken_s, peer and peer.taken_s),
        row("last sign of life to first line of the command", pair.silent_s, None),
        row("the same with a guarded disk on tgtd", guarded.silent_s, None),
        row("  its goal: member timeout + drain + 0.3 s",
            guarded.status["member_timeout_ms"] / 1000 + DRAIN_S + 0.3, None),
    ], [48, 12, 12, 9])
    print(f"""Locks are taken in turn by both. Takeover waits for the lease, and for a watchdog to be
sure of it (ours 10 s, theirs 60 s): ours ends {pair.status['dead_ms'] / 1000:.1f} s after the last heartbeat that was
seen. The reset is that of the dead node's watchdogd, which has no real device here. A guarded
disk needs the drain because tgtd has no PREEMPT AND ABORT. The last sign of life is the stamp in
the holder's last heartbeat.
""")


# ---- claims --------------------------------------------------------------------------------------


class Cluster:
    """One LUN and two nodes on it, with a counter in between or without."""

    def __init__(self, folder: pathlib.Path, watchdogs: ours.Watchdogs, counted: bool) -> None:
        self.folder = folder / ("counted" if counted else "timed")
        self.folder.mkdir()
        # In memory: a round trip to the target is to be measured, not this machine's disk.
        self.memory = make_file(memory_folder() / "lun", DISK_MIB)
        # The other unit is for the yardsticks.
        self.target = Target(self.folder, [self.memory, make_file(memory_folder() / "lun", 1)])
        self.counter = Counter(self.target.port) if counted else None
        ours.init([self.target.url(1)])
        path = self.target.url(1, self.counter.port if counted else 0)
        self.nodes = [ours.Node(self.folder, [path], number, watchdogs) for number in (1, 2)]
        for node in self.nodes:
            node.join()
        self.clients = [node.client() for node in self.nodes]
        self.epoch = 0

    def claim(self, node: int, members: list[int]) -> tuple[dict, float]:
        """The answer to a claim of the next epoch, and its time."""
        self.epoch += 1
        answer = self.clients[node - 1].ask("claim", epoch=self.epoch, members=members,
                                            timeout_ms=20000)
        return answer, self.clients[node - 1].took_s

    def quiet(self, mark: int) -> list[str]:
        """Wait until nothing more comes of a claim, which goes on a little behind its answer; what
        the target was told for it."""
        names, since = self.commands(mark), now()
        while now() < since + QUIET_S:
            time.sleep(QUIET_S / 10)
            more = self.commands(mark)
            if len(more) > len(names):
                names, since = more, now()
        return names

    def commands(self, mark: int) -> list[str]:
        """What the claims had done at the target since then: what concerns their area, and all
        that is neither read nor write. A flush belongs to the write before it."""
        raw = self.memory.read_bytes()[:512]
        first, = struct.unpack_from("<Q", raw, 236)
        sector_bytes, = struct.unpack_from("<I", raw, 128)
        length, = struct.unpack_from("<I", raw, 268)
        names, last_write = [], {}
        for command in self.counter.since(mark):
            is_ours = True
            if command.sector is not None:
                is_ours = first <= command.sector * sector_bytes < first + length
            if command.name == "WRITE":
                last_write[command.session] = is_ours
            elif command.name == "SYNCHRONIZE CACHE":
                is_ours = last_write.get(command.session, False)
            if is_ours:
                names.append(command.name)
        return names

    def end(self) -> None:
        """Gone."""
        for client in self.clients:
            client.close()
        for node in self.nodes:
            node.end()
        if self.counter:
            self.counter.end()
        self.target.end()


def outcome(answer: dict) -> str:
    """In a word."""
    word = answer.get("outcome") or answer.get("error", "?")
    return f"{word}: {answer['why']}" if "why" in answer else word


class Yardstick:
    """Commands by libiscsi alone: tests/bench/programs/scsi_round.c."""

    def __init__(self, url: str) -> None:
        self._child = subprocess.Popen([HELPERS / "scsi_round", url, str(ROUNDS)], text=True,
                                       stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.ready_s = self._next()
        self.both_s = self._next() + self._next()

    def _next(self) -> float:
        if not (line := self._child.stdout.readline()):
            raise Failed("scsi_round has ended")
        return float(line) / 1e6

    def both(self) -> float:
        """One write and one read, now."""
        print(file=self._child.stdin, flush=True)
        return self._next()

    def end(self) -> None:
        """Log out."""
        self._child.communicate()


def count_heartbeat(cluster: Cluster) -> str:
    """What one node alone does in an interval, by the counter."""
    mark, begin = cluster.counter.mark(), now()
    time.sleep(HEARTBEAT_S)
    count = {}
    locks_at, = struct.unpack_from("<Q", cluster.memory.read_bytes(), 260)
    for command in cluster.counter.since(mark):
        # Soon after its start lockd reads every named lock, once.
        if (command.sector or 0) * 512 < locks_at:
            count[command.name] = count.get(command.name, 0) + 1
    intervals = (now() - begin) * 1000 / INTERVAL_MS
    return ", ".join(f"{count[name] / intervals:.1f} {name}" for name in sorted(count))


def count_claims(folder: pathlib.Path, watchdogs: ours.Watchdogs) -> tuple[list[list], str]:
    """[what, outcome, commands before the answer, commands] of some claims; the heartbeat."""
    cluster = Cluster(folder, watchdogs, counted=True)
    rows = []

    def claim(what, node, members):
        mark = cluster.counter.mark()
        answer, _ = cluster.claim(node, members)
        said = answer.get("cost", {})
        rows.append([what, outcome(answer), sum(said.get(word, 0) for word in COSTS),
                     cluster.quiet(mark)])

    try:
        claim("first claim of a fresh disk", 1, [1, 2])
        for _ in range(RUNS):
            claim("next epoch, same node", 1, [1, 2])
        rows[1:] = [max(rows[1:], key=lambda row: len(row[3]))]
        cluster.nodes[0].die()
        claim("takeover: next epoch by the other", 2, [2])
        claim("next epoch, same node, alone", 2, [2])
        heartbeat = count_heartbeat(cluster)
    finally:
        cluster.end()
    return rows, heartbeat


def granted(cluster: Cluster, node: int, members: list[int]) -> tuple[float, float]:
    """The time of a claim: for the client, and inside lockd."""
    answer, lasted = cluster.claim(node, members)
    if outcome(answer) != "granted":
        raise Failed(f"claim of node {node}: {outcome(answer)}")
    return lasted, answer["cost"]["took_us"] / 1e6


def time_claims(folder: pathlib.Path, watchdogs: ours.Watchdogs) -> list[list]:
    """Rows: what, its time, and that as a multiple of both yardsticks."""
    cluster = Cluster(folder, watchdogs, counted=False)
    try:
        yardstick = Yardstick(cluster.target.url(2))
        granted(cluster, 1, [1, 2])
        samples = []
        for _ in range(5 * RUNS):
            time.sleep(PAUSE_S)
            both = yardstick.both()
            time.sleep(PAUSE_S)
            claim, inside = granted(cluster, 1, [1, 2])
            time.sleep(PAUSE_S)
            cluster.clients[0].ask("hello")
            samples.append((both, claim, inside, cluster.clients[0].took_s))
        yardstick.end()
        cluster.nodes[0].die()
        takeover, _ = granted(cluster, 2, [2])
    finally:
        cluster.end()
    both, claim, inside, hello = (median(list(column)) for column in zip(*samples))
    return [[what, seconds(took), times(took, both), times(took, yardstick.both_s)]
            for what, took in (("TEST UNIT READY, back to back", yardstick.ready_s),
                               ("write+read, back to back", yardstick.both_s),
                               ("write+read, after a pause", both),
                               ("the incumbent's claim, after a pause", claim),
                               ("  of that, Disk Paxos inside lockd", inside),
                               ("a request that needs no disk, after a pause", hello),
                               ("one claim by the other node", takeover))]


def show_claims(folder: pathlib.Path, watchdogs: ours.Watchdogs) -> None:
    """Their time, and their commands."""
    rows = time_claims(folder, watchdogs)
    counted, heartbeat = count_claims(folder, watchdogs)
    lines = [[what, word, said, len(names), ", ".join(names)] for what, word, said, names in counted]
    lines.append(["a heartbeat", "", "", "", heartbeat])
    table(["Claim of the cluster lock, tgtd on loopback", "time", "of paused", "of back to back"],
          rows, [46, 10, 11, 17])
    table(["Commands for it", "outcome", "to answer", "in all"], lines, [50, 10, 11, 8])
    print(f"""Write+read: a block with FUA and 8 KiB, by libiscsi alone. A claim is timed from the request to
lockd's answer on its socket. What is timed after a pause ({PAUSE_S * 1000:.0f} ms) is timed in turn, {5 * RUNS} times,
and meets cold caches as a real claim does. The goal is {GOAL_TIMES} times a write and a read. Commands in
all are counted between lockd and tgtd, of {RUNS} epochs the most; those before the answer are lockd's
own word. The goal is {GOAL_COMMANDS}. sanlock has nothing like it.
""")


# ---- memory and idleness -------------------------------------------------------------------------


def show_idle(folder: pathlib.Path, watchdogs: ours.Watchdogs, peer: Sanlock | None) -> None:
    """All of them at the same time, on one machine."""
    disks = [make_file(folder / f"idle{number}.disk", DISK_MIB) for number in range(5)]
    target = Target(folder, [disks[4]])
    options = ("--interval", INTERVAL_MS)
    kinds = {"lockd, one file": [disks[0]], "lockd, three files": disks[1:4],
             "lockd, one iSCSI LUN": [target.url(1)]}
    nodes = {}
    for number, (what, urls) in enumerate(kinds.items()):
        ours.init(urls)
        (folder / f"idle{number}").mkdir()
        nodes[what] = ours.Node(folder / f"idle{number}", urls, 1, watchdogs,
                                *options)
    for node in nodes.values():
        node.join()
    watched = {what: node.lockd.pid for what, node in nodes.items()}
    watched["  and its holdfast-iscsi"], = children(watched["lockd, one iSCSI LUN"])
    files = [make_file(folder / f"bare{number}.disk", 1) for number in range(3)]
    bare = start([HELPERS / "bare_beat", INTERVAL_MS, *files], folder / "bare.log")
    watched["the I/O of three files alone"] = bare.pid
    if peer:
        watched["sanlock, one file"] = peer.hosts[1].daemon.pid
    # One lease after its start lockd reads every named lock, once. That is not idleness.
    time.sleep(nodes["lockd, one file"].status()["lease_ms"] / 1000 + 2)
    before = {what: (*effort(pid), now()) for what, pid in watched.items()}
    time.sleep(SECONDS)
    rows = []
    for what, pid in watched.items():
        cpu, runs, took = (new - old for new, old in zip((*effort(pid), now()), before[what]))
        memory = resident_kib(pid)
        rows.append([what, memory["VmRSS"], memory["RssAnon"], memory["Pss"], memory["VmLck"],
                     f"{cpu / took:.3%}", f"{runs / took:.0f}"])
    table([f"Idle for {SECONDS} s, in KiB and of one core", "resident", "anonymous", "share",
           "locked", "processor", "wakes/s"], rows, [34, 10, 11, 9, 9, 11, 10])
    print(f"""The goals for lockd at {INTERVAL_MS} ms are {GOAL_KIB} KiB resident and under {GOAL_CPU:.1%} of a
core. sanlock renews every 20 s, and has locked none of its memory here.
""")
    for node in nodes.values():
        node.end()
    kill(bare)
    target.end()


# ---- all of it -----------------------------------------------------------------------------------


def main() -> int:
    """0, or 1 when something could not be measured."""
    folder = pathlib.Path(sys.argv[1]).resolve()
    parts = sys.argv[2:]
    status, peer = 0, None
    try:
        ours.key_new(folder)
        watchdogs = ours.Watchdogs(folder, WATCHDOGS)
        if parts == ["abort"]:
            show_abort(folder, watchdogs, os.environ["ABORTING_LUN"])
        elif not sanlock.is_installed():
            print("sanlock is not installed: nothing to compare with.\n")
        elif parts != ["claims"]:
            peer = Sanlock(folder)
        if "locks" in parts:
            pair = Pair(folder / "pair", watchdogs)
            acquired = acquire([lambda: until_it_runs(lambda *words: run(words)), pair.acquire,
                                *([peer.acquire] if peer else [])])
            if peer:
                peer.die()
            pair.take_over()
            guarded = guarded_takeover(folder, watchdogs)
        for name, part in (("claims", lambda: show_claims(folder, watchdogs)),
                           ("idle", lambda: show_idle(folder, watchdogs, peer))):
            try:
                if name in parts:
                    part()
            except Failed as fault:
                print(f"not measured: {fault}\n")
                status = 1
        if "locks" in parts:
            if peer:
                peer.end()
            show_join_and_lock(pair, guarded, peer, acquired)
    except Failed as fault:
        print(f"not measured: {fault}\n")
        status = 1
    finally:
        end_all()
    return status


if __name__ == "__main__":
    sys.exit(main())
