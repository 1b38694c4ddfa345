#!/usr/bin/python3 -S
# SPDX-License-Identifier: GPL-2.0-or-later
#
# record.py - change a record on a cluster's disk and make its checksum right again (docs/internals/format-disk.md):
# record.py DISK OFFSET HEX [RECORD]
#
# RECORD is where the record begins that the bytes at OFFSET belong to; without it no checksum is touched.
# Suites run it as a program, what is written in Python imports it.
import sys

RECORD_BYTES = 512


def crc32c(data):
    crc = 0xffffffff
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82f63b78 if crc & 1 else 0)
    return crc ^ 0xffffffff


def seal(record):
    """Make the checksum of a record, a bytearray, that of its content."""
    record[-4:] = crc32c(record[:-4]).to_bytes(4, "little")


def poke(path, offset, data, at=None):
    """Write data at offset, and seal the record that begins at `at`."""
    with open(path, "r+b") as disk:
        disk.seek(offset)
        disk.write(data)
        if at is None:
            return
        disk.seek(at)
        record = bytearray(disk.read(RECORD_BYTES))
        seal(record)
        disk.seek(at)
        disk.write(record)


if __name__ == "__main__":
    poke(sys.argv[1], int(sys.argv[2]), bytes.fromhex(sys.argv[3]), *map(int, sys.argv[4:]))
