#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Run the commands of the guide on simulated machines. For root.

    tests/cli/transcripts.py [--refresh] [PAGE...]

The pages, by default all of PAGES, run in that order on one cluster, which install.md creates.
A page joins by an entry in PAGES, and must leave the cluster healthy. With --refresh, the output
that the pages quote is replaced by what the commands have printed.

In a block fenced as `console`, a line `a$ COMMAND` runs on machine a and must exit with 0. The
lines below it are its output; a command that is quoted without output is refreshed without it.
Comments on a line of their own do what the text asks the reader to do:

    <!-- test: COMMAND -->   run by bash beside the machines, with the functions of PRELUDE, and
                             with the next fenced block as its input
    <!-- exit: N... -->      the exit statuses that the commands of the next block may have
    <!-- show: FILTER -->    the next block quotes only what this shell command lets through
"""
import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
NODES_SH = ROOT / "tests/cluster/nodes.sh"
PAGES = ["install", "fencing", "services", "addresses", "placement", "daily", "monitoring",
         "troubleshooting", "serviceguard"]

# A path in the guide, and the same on the machines. Disks keep their length, for tables' sake.
PATHS = {"/dev/mapper/": "/dev/shared/", "/usr/share/holdfast/examples": "/srv/examples"}

PRELUDE = f"""
set -eu -o pipefail
nodes() {{ '{NODES_SH}' "$@"; }}
on() {{ nodes on "$1" env -C /srv/root "${{@:2}}"; }}
until_true() {{
    local end=$((SECONDS + 90))
    until "$@" >/dev/null 2>&1; do [ $SECONDS -lt $end ] || {{ "$@"; return; }}; sleep 0.5; done
}}
healthy() {{ until_true on a holdfast status; }}
# The lock disk is a file. A machine forgets its name with each boot, so lockd waits for it.
name_disks() {{ for node; do nodes on "$node" ln -s "$NODES/lock.disk" /dev/shared/lock; done; }}
boot() {{ nodes power on "$1" & until_true name_disks "$1"; wait $!; }}
"""

UP = f"""
nodes up 2 --spares 1 --bare --machines physical --bmc --packages --shared db --watchdog 10 \\
    --cover /srv --owner {os.getpid()}
name_disks a b c
nodes room sh -ec 'mkdir -m 700 /srv/root; cp -r "$0" /srv; chmod -R a+rX,go-w /srv/examples' \\
    '{ROOT}/examples'
"""


def for_machines(text):
    for shown, real in PATHS.items():
        text = text.replace(shown, real)
    return text


def for_reader(text):
    for shown, real in PATHS.items():
        text = text.replace(real, shown)
    return text


def bash(script, text=""):
    subprocess.run(["bash", "-c", PRELUDE + script], input=text, text=True, check=True)


class Command:
    """One line of a transcript, started at once."""

    def __init__(self, node, line, typed):
        print(f"{node}$ {line}", flush=True)
        self.output = ""
        self.process = subprocess.Popen(
            [NODES_SH, "on", node, "env", "-C", "/srv/root", "timeout", "150",
             "bash", "-c", for_machines(line)],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.process.stdin.write(typed)
        self.process.stdin.close()

    def token(self):
        """Read on until an invitation shows its token."""
        for line in self.process.stdout:
            self.output += line
            if re.fullmatch(r" +(\w{4}-)+\w{4}\n", line):
                return line.lstrip()
        sys.exit(f"{self.output}no token was shown")

    def finish(self, statuses):
        self.output += self.process.stdout.read()
        print(self.output, end="", flush=True)
        if self.process.wait() not in statuses:
            sys.exit(f"exit status {self.process.returncode} of: {self.process.args[-1]}")


def transcript_run(text, statuses, show):
    """Run one block, and return it with the new output."""
    steps = re.findall(r"^([a-c])\$ ((?:.*\\\n)*.*)\n((?:(?![a-c]\$ ).*\n)*)", text, re.M)
    if not steps:
        sys.exit(f"no command in this block:\n{text}")
    commands, inviters, token = [], [], ""
    for node, line, _ in steps:
        command = Command(node, line, token)
        commands.append(command)
        if re.match(r"holdfast cluster (create|invite) ", line):
            token = command.token()
            inviters.append(command)
        else:
            token = ""
            command.finish(statuses)
    for command in inviters:
        command.finish(statuses)

    text = ""
    for (node, line, quoted), command in zip(steps, commands):
        text += f"{node}$ {line}\n"
        if quoted:
            # Whether a wait is long enough to be reported depends on the load of the host.
            output = re.sub(r".*: waiting for .* \(up to .*\n", "", command.output)
            shown = subprocess.run(["bash", "-c", show], input=for_reader(output),
                                   stdout=subprocess.PIPE, text=True, check=True).stdout
            if not shown.strip():
                sys.exit(f"the page quotes output, but there is none of: {line}")
            text += re.sub(r" +$", "", shown, flags=re.M).strip("\n") + "\n"
    return text


def page_run(page):
    """Run one page, and return it with the new output."""
    result, end, statuses, show = "", 0, [0], "cat"
    pattern = r"^<!-- (test|exit|show): ([^\n]*) -->$|^```console\n(.*?)^```$"
    for found in re.finditer(pattern, page, re.M | re.S):
        kind, argument, transcript = found.groups()
        if kind == "test":
            print(f"# {argument}", flush=True)
            block = re.search(r"^```\w*\n(.*?)^```$", page[found.end():], re.M | re.S)
            bash(argument, for_machines(block[1]) if block else "")
        elif kind == "exit":
            statuses = [int(word) for word in argument.split()]
        elif kind == "show":
            show = argument
        else:
            result += page[end:found.start(3)] + transcript_run(transcript, statuses, show)
            end, statuses, show = found.end(3), [0], "cat"
    return result + page[end:]


def main():
    names = [word for word in sys.argv[1:] if word != "--refresh"] or PAGES
    with tempfile.TemporaryDirectory(dir="/var") as scratch:  # root trusts nothing below /tmp
        os.environ.setdefault("NODES", f"{scratch}/nodes")
        try:
            bash(UP)
            for name in names:
                path = ROOT / f"docs/guide/{name}.md"
                page = page_run(path.read_text())
                if "--refresh" in sys.argv:
                    path.write_text(page)
        finally:
            bash("nodes down")


main()
