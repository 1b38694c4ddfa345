#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""usage.py SECONDS - in a room of nodes.sh: what the daemons of each machine take, with their threads and children.

It prints RSS and PSS in MiB and the percent of a core, each as median and most. The machines share the pages of
their programs, so PSS is less than on a machine alone. RSS counts a library once for each process, so it is more.
"""
import collections
import ctypes
import os
import re
import statistics
import sys
import time
from pathlib import Path

DAEMONS = {"clusterd", "lockd", "packaged", "watchdogd", "corosync", "pacemakerd"}


def field(pid, file, name):
    return re.search(rf"^{name}:\s*(\S+)", Path(f"/proc/{pid}/{file}").read_text("ascii"), re.M)[1]


def is_counted(pid):
    try:
        return field(pid, "status", "Name") in DAEMONS or is_counted(field(pid, "status", "PPid"))
    except OSError:
        return False


def processor_seconds(pid):
    clock = ctypes.c_int()
    if ctypes.CDLL(None).clock_getcpuclockid(int(pid), ctypes.byref(clock)):
        sys.exit(f"usage.py: process {pid} has ended, so the cluster is not idle")
    return time.clock_gettime(clock.value)


before = {pid: processor_seconds(pid) for pid in os.listdir("/proc") if pid.isdigit() and is_counted(pid)}
began = time.monotonic()
time.sleep(int(sys.argv[1]))
shares = {pid: 100 * (processor_seconds(pid) - was) / (time.monotonic() - began) for pid, was in before.items()}
rss, pss, percent = (collections.Counter() for _ in range(3))
for process, share in shares.items():
    machine = os.readlink(f"/proc/{process}/ns/uts")
    rss[machine] += int(field(process, "smaps_rollup", "Rss")) / 1024
    pss[machine] += int(field(process, "smaps_rollup", "Pss")) / 1024
    percent[machine] += share
for sums, digits in (rss, 1), (pss, 1), (percent, 2):
    print(f"  {statistics.median(sums.values()):6.{digits}f} {max(sums.values()):6.{digits}f}", end="")
print()
