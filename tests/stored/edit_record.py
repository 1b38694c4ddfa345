#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Change one field of a record without a keyed hash, and make its checksum fit.

    edit_record.py FILE OFFSET FIELD WIDTH VALUE

With the value "count" it counts upwards for a minute at most, like a node that writes
heartbeats, and makes the file "counting" after the first write.
"""

import os
import sys
import time
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "lockd"))
from record import crc32c  # noqa: E402


def field_write(disk, offset, field, value):
    record = bytearray(os.pread(disk, 508, offset))
    record[field : field + len(value)] = value
    os.pwrite(disk, record + crc32c(record).to_bytes(4, "little"), offset)


def main():
    disk = os.open(sys.argv[1], os.O_RDWR)
    offset, field, width = map(int, sys.argv[2:5])
    if sys.argv[5] != "count":
        field_write(disk, offset, field, int(sys.argv[5]).to_bytes(width, "little"))
        return
    for count in range(1000, 4000):
        field_write(disk, offset, field, count.to_bytes(width, "little"))
        Path("counting").touch()
        time.sleep(0.02)


main()
