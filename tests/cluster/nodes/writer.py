#!/usr/bin/python3 -S
# SPDX-License-Identifier: GPL-2.0-or-later
"""writer.py - a witness of the data disk that believes no daemon.

    writer.py run URL FILE    on a machine of nodes.sh: want the lock "db", for ever
    writer.py judge FILE      fail if two nodes wrote in overlap

It stands for the kernel of a node. It has a session of its own, and registers the key once when the lock is granted.
From then on it writes, whatever becomes of lock and daemons. Only the disk or the power can stop it.
FILE gets a line for each write: node, what the disk said, term of the lock, begin and end.
"""
import os
import select
import subprocess
import sys
import time


def run(url, path):
    node = os.uname().nodename
    record = open(path, "a", buffering=1)
    grants = subprocess.Popen(
        ["sh", "-c", 'while :; do holdfast lock run db -- sh -c "$0"; sleep 1; done',
         'echo "$HOLDFAST_LOCK_TERM $HOLDFAST_LOCK_KEY"; exec sleep infinity'],
        stdout=subprocess.PIPE, bufsize=0).stdout
    nexus = subprocess.Popen([os.environ["HOLDFAST_BUILD"] + "/tests/nexus", url, "iqn.2026-12.test:writer-" + node],
                             stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1)
    nexus.stdout.readline()

    def tell(command):
        print(command, file=nexus.stdin)
        return nexus.stdout.readline().split()[-1]

    term = None
    while True:
        if select.select([grants], [], [], 0.03 if term else None)[0]:
            term, key = grants.readline().decode().split()
            tell("register 0 " + key)
        begin = time.monotonic_ns()
        said = tell("write")
        record.write(f"{node} {said} {term} {begin} {time.monotonic_ns()}\n")


def judge(path):
    first, last = {}, {}
    for node, said, term, begin, end in map(str.split, open(path)):
        if said == "good":
            first.setdefault((int(term), node), int(end))
            last[int(term), node] = int(begin)
    for old in first:
        for new in first:
            if old[1] != new[1] and old[0] <= new[0] and last[old] > first[new]:
                sys.exit(f"{old[1]} wrote in term {old[0]} after {new[1]} had written in term {new[0]}")


{"run": run, "judge": judge}[sys.argv[1]](*sys.argv[2:])
