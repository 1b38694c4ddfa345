#!/usr/bin/python3 -S
# SPDX-License-Identifier: GPL-2.0-or-later
"""statuses.py FOLDER SECONDS - print the status of the clusterd there again and again, while somebody reads it.

To start python and jq for each look would cost more than all daemons together.
"""
import os
import select
import socket
import sys
import time

reader_gone = select.poll()
reader_gone.register(1, 0)
end = time.monotonic() + int(sys.argv[2])
while time.monotonic() < end:
    try:
        os.chdir(sys.argv[1])
        with socket.socket(socket.AF_UNIX) as daemon:
            daemon.settimeout(10)
            daemon.connect("clusterd.sock")
            daemon.sendall(b'{"v":1,"id":0,"op":"status"}\n')
            line = daemon.makefile("rb").readline()
        if line.endswith(b"\n"):
            os.write(1, line)
    except OSError:
        pass
    if reader_gone.poll(150):
        break
