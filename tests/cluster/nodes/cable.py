#!/usr/bin/python3 -S
# SPDX-License-Identifier: GPL-2.0-or-later
"""cable.py LINK LINK - a serial cable of two ptys for root alone.
It begins with noise, and ends when the first link is removed."""
import os
import select
import sys
import tty

ends = []
for link in sys.argv[1:]:
    master, slave = os.openpty()
    tty.setraw(slave)
    os.fchmod(slave, 0o600)
    os.symlink(os.ttyname(slave), link)
    ends.append(master)
noise = dict.fromkeys(ends, b"login: " * 300 + b"\0")
while os.path.lexists(sys.argv[1]):
    for end in select.select(ends, [], [], 0.2)[0]:
        os.write(end, noise.pop(end, b""))
        os.write(ends[1 - ends.index(end)], os.read(end, 4096))
os.remove(sys.argv[2])
