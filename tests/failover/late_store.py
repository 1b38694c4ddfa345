#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""A helper of mount(8): late_store.py HOST:FILE POINT. It mounts an empty FUSE file system.

After the unmount its daemon makes FILE.unmounted, waits for FILE.go, and only then writes FILE.
"""
import contextlib
import ctypes
import errno
import os
import struct
import sys
import time
from pathlib import Path

INIT, GETATTR = 26, 3
ANSWERS = {INIT: struct.pack("4I8x40x", 7, 26, 0, 0), GETATTR: struct.pack("16xQ52xII20x", 1, 0o40755, 2)}

store, point = sys.argv[1].partition(":")[2], sys.argv[2]
fuse = os.open("/dev/fuse", os.O_RDWR)
options = f"fd={fuse},rootmode=40000,user_id=0,group_id=0"
if ctypes.CDLL(None).mount(sys.argv[1].encode(), point.encode(), b"fuse.store", 0, options.encode()):
    sys.exit(32)
if os.fork():
    sys.exit(0)
with contextlib.suppress(OSError):
    while True:
        _, op, unique = struct.unpack_from("IIQ", os.read(fuse, 1 << 18))
        answer = ANSWERS.get(op, b"")
        with contextlib.suppress(OSError):
            os.write(fuse, struct.pack("IiQ", 16 + len(answer), 0 if answer else -errno.ENOSYS, unique) + answer)
Path(store + ".unmounted").touch()
while not Path(store + ".go").exists():
    time.sleep(0.05)
Path(store).touch()
