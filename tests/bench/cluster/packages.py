#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""packages.py - what packages.sh measures on a machine: packages.py idle | plan NODE"""

import json
import pathlib
import socket
import subprocess
import sys
import time

IDLE_S = 20
PROGRAMS = ("clusterd", "lockd", "packaged", "holdfast-keeper")


def plan(node):
    with socket.socket(socket.AF_UNIX) as link:
        link.connect("/run/holdfast/clusterd.sock")
        answers = link.makefile()
        for _ in range(20):
            began = time.monotonic()
            link.sendall(json.dumps({"v": 1, "id": 1, "op": "package-plan", "lose": [node]}).encode() + b"\n")
            answer = answers.readline()
            print((time.monotonic() - began) * 1000)
            assert json.loads(answer)["steps"], answer


def lasting(name):
    """The folders in /proc of such processes, without their short-lived children."""
    found = subprocess.check_output(["pgrep", "--older", "3", "--exact", name], text=True)
    return [pathlib.Path("/proc", pid) for pid in found.split()]


def used_s(processes):
    """Their own time, and that of their children that have ended, which the kernel tells in ticks."""
    own_ns = sum(int(task.read_text().split()[0]) for it in processes for task in it.glob("task/*/schedstat"))
    ticks = sum(int(word) for it in processes for word in (it / "stat").read_text().split()[15:17])
    return own_ns / 1e9 + ticks / 100


def idle():
    time.sleep(5)
    processes = {name: lasting(name) for name in PROGRAMS}
    before = {name: used_s(some) for name, some in processes.items()}
    time.sleep(IDLE_S)
    print("idle             processes     MiB  % of a processor")
    for name, some in processes.items():
        kib = sum(int((it / "smaps_rollup").read_text().split("Pss:")[1].split()[0]) for it in some)
        print(f"{name:15}  {len(some):9}  {kib / 1024:6.1f}  {(used_s(some) - before[name]) * 100 / IDLE_S:5.2f}")


{"idle": idle, "plan": plan}[sys.argv[1]](*sys.argv[2:])
