#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""measure.py 4|6 ADDRESSES SECONDS quiet|disturbed RUNS - one row of lifetime.sh, in a network namespace of its own."""
import random
import socket
import struct
import sys
import time

NEW, GONE, ADDRESS_GROUPS, CREATE_OR_REPLACE = 20, 21, 0x110, 0x501
version, count, seconds, mode, runs = (int(word) if word.isdigit() else word for word in sys.argv[1:])
kernel = socket.socket(socket.AF_NETLINK, socket.SOCK_RAW)
kernel.setsockopt(socket.SOL_SOCKET, 33, 1 << 23)  # SO_RCVBUFFORCE
kernel.bind((0, ADDRESS_GROUPS))


def put(number, lifetime):
    family, head = (socket.AF_INET, b"\x0a\0\0") if version == 4 else (socket.AF_INET6, b"\xfd" + bytes(14))
    ip = head + bytes([number])
    body = struct.pack("BBBBIHH", family, 8 * len(ip), 2, 0, 1, 4 + len(ip), 2) + ip
    body += struct.pack("HHIIII", 20, 6, lifetime if version == 4 else 0, lifetime, 0, 0)
    kernel.send(struct.pack("IHHII", 16 + len(body), NEW, CREATE_OR_REPLACE, 0, 0) + body)


def late_ms():
    time.sleep(random.random())
    for number in 2 * list(range(1, count + 1)):
        put(number, seconds)
    due = time.monotonic() + seconds
    if mode == "disturbed":
        time.sleep(seconds - 0.08)
        put(250, 3600)
    left = count
    while left:
        left -= struct.unpack_from("IH", kernel.recv(4096))[1] == GONE
    return round(1000 * (time.monotonic() - due))


late = sorted(late_ms() for _ in range(runs))
print(f"IPv{version} {count:9} {seconds:8} s  {mode:9} {late[0]:6} {late[runs // 2]:6} {late[-1]:6}")
