#!/usr/bin/python3 -S
# SPDX-License-Identifier: GPL-2.0-or-later
#
# twin.py - what a machine writes that goes on from the same memory as node 1: twin.py DISK [other]
#
# Heartbeats of node 1 with its incarnation and nonce, by numbers that node 1 has not come to, until it is
# ended (docs/internals/format-disk.md). With "other" they have another nonce and boot: another machine has taken the slot.
import struct
import sys
import time

sys.dont_write_bytecode = True  # nothing generated in the source folders
from record import RECORD_BYTES, seal  # noqa: E402

with open(sys.argv[1], "r+b", buffering=0) as disk:
    disk.seek(4096)
    record = bytearray(disk.read(RECORD_BYTES))
    sequence = struct.unpack_from("<Q", record, 24)[0] + 1000
    if sys.argv[2:] == ["other"]:
        record[36] ^= 1
        record[60] ^= 1
    while True:
        struct.pack_into("<Q", record, 24, sequence)
        seal(record)
        disk.seek(4096)
        disk.write(record)
        sequence += 1
        time.sleep(0.02)
