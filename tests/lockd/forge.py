#!/usr/bin/python3 -S
# SPDX-License-Identifier: GPL-2.0-or-later
#
# forge.py - what somebody writes who can write the disk and knows docs/internals/format-disk.md, but has no key:
#
#   forge.py DISK pill FROM TO    in the slot of node FROM a pill that resets node TO
#   forge.py DISK alive NODE      a heartbeat of a node that is not there, again and again until it is ended
#   forge.py DISK copy NODE       that node's last heartbeat, as a copy of its machine would write it
#   forge.py DISK claim NODE      a claim of another machine on that node's slot
#   forge.py DISK decision NODE   in that node's block: epoch 5 of the cluster lock is its own
import struct
import sys
import time

sys.dont_write_bytecode = True  # nothing generated in the source folders
from record import RECORD_BYTES, seal  # noqa: E402

VERSION, SLOT_BYTES, NONCE = 4, 4096, 0x5eed


def header(disk, magic, node, at, incarnation, sequence=1):
    """A record without a body."""
    disk.seek(16)
    cluster = disk.read(8)
    record = bytearray(RECORD_BYTES)
    struct.pack_into("<4sHHII8sQIII", record, 0, magic, VERSION, node, 0, 0, cluster,
                     sequence, incarnation, NONCE, at // RECORD_BYTES)
    return record


def write(disk, record, at):
    seal(record)
    disk.seek(at)
    disk.write(record)


def incarnation_of(disk, node):
    disk.seek(SLOT_BYTES * node + 32)
    return struct.unpack("<I", disk.read(4))[0]


def pill(disk, sender, to):
    at = SLOT_BYTES * sender + 512
    record = header(disk, b"HFob", sender, at, 1000)
    struct.pack_into("<IHB", record, 44 + 7 * (to - 1), incarnation_of(disk, to), 77, 4)
    write(disk, record, at)


def alive(disk, node):
    at = SLOT_BYTES * node
    for sequence in range(1, 1 << 32):
        record = header(disk, b"HFhb", node, at, 1000, sequence)
        record[76:81] = b"ghost"
        struct.pack_into("<BBxxIIIII", record, 140, 2, 0, 50, 300, 2000, 0, 0)
        write(disk, record, at)
        time.sleep(0.02)


def copy(disk, node):
    disk.seek(SLOT_BYTES * node)
    record = bytearray(disk.read(RECORD_BYTES))
    struct.pack_into("<I", record, 36, NONCE)
    write(disk, record, SLOT_BYTES * node)


def claim(disk, node):
    disk.seek(228)
    at = struct.unpack("<Q", disk.read(8))[0] + 512 * (node - 1)
    record = header(disk, b"HFcl", node, at, 1000)
    record[76:81] = b"ghost"
    write(disk, record, at)


def decision(disk, node):
    disk.seek(236)
    at = struct.unpack("<Q", disk.read(8))[0] + 512 * (node - 1)
    record = header(disk, b"HFar", node, at, 1000)
    struct.pack_into("<QQQQQHHHH8s", record, 44, 5, 0, 0, 5, 63 + node, 0, node, 0, 8, bytes(8))
    struct.pack_into("<Q", record, 292, 1 << (node - 1))
    write(disk, record, at)


with open(sys.argv[1], "r+b", buffering=0) as medium:
    forgeries = {"pill": pill, "alive": alive, "copy": copy, "claim": claim, "decision": decision}
    forgeries[sys.argv[2]](medium, *map(int, sys.argv[3:]))
