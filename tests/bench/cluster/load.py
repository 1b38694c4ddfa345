#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""load.py SECONDS NICE MIB - keep processors, memory and the disk of this folder busy, and say how busy.

Two workers for each processor spin, and one maps, fills and frees MIB again and again; these run at NICE. Two more
write 1 MiB, fsync it, and rest for 50 ms. All end with this process.
"""
import mmap
import os
import sys
import time

seconds, nice, mib = map(int, sys.argv[1:])
end = time.monotonic() + seconds
parent = os.getpid()


def goes_on():
    return time.monotonic() < end and os.getppid() == parent


def spin():
    while goes_on():
        sum(range(100000))


def fill():
    filled, block = 0, b"x" * 2**20
    while goes_on():
        with mmap.mmap(-1, mib * 2**20, mmap.MAP_PRIVATE) as memory:
            while memory.tell() < len(memory) and goes_on():
                filled += memory.write(block)
    print(f"load: {filled >> 30} GiB of memory filled")


def sync():
    times, block = [], os.urandom(2**20)
    fd = os.open(".", os.O_WRONLY | os.O_TMPFILE)
    while goes_on():
        if len(times) % 64 == 0:
            os.ftruncate(fd, 0)
        os.pwrite(fd, block, len(times) % 64 * 2**20)
        before = time.monotonic()
        os.fsync(fd)
        times.append(1000 * (time.monotonic() - before))
        time.sleep(0.05)
    print(f"load: {len(times)} fsyncs, median {sorted(times)[len(times) // 2]:.0f} ms, most {max(times):.0f} ms")


def start(worker, niceness):
    child = os.fork()
    if child:
        return child
    # With autogroups the kernel shares the processors among sessions, and each has a nice value of its own.
    os.setsid()
    os.nice(niceness)
    if os.path.exists("/proc/self/autogroup"):
        with open("/proc/self/autogroup", "w", encoding="ascii") as group:
            group.write(str(niceness))
    worker()
    sys.exit()


workers = [(spin, nice)] * 2 * len(os.sched_getaffinity(0)) + [(fill, nice), (sync, 0), (sync, 0)]
sys.exit(any([os.waitpid(child, 0)[1] for child in [start(*worker) for worker in workers]]))
