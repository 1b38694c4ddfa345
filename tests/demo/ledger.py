#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""ledger.py - the database of the demo where PostgreSQL is not installed: ledger.py FILE

It appends each line of a client to the file, and answers once that is on the disk. "all" reads them back.
"""

import os
import socketserver
import sys
import time

WRITER = f"{os.uname().nodename}@{time.time():.6f}\n".encode()
rows = os.open(sys.argv[1], os.O_RDWR | os.O_CREAT | os.O_APPEND | os.O_SYNC, 0o600)


class Client(socketserver.StreamRequestHandler):
    def handle(self):
        for line in self.rfile:
            if line == b"all\n":
                self.wfile.write(b" ".join(os.pread(rows, os.fstat(rows).st_size, 0).split()) + b"\n")
            elif line.endswith(b"\n") and os.write(rows, line) == len(line):
                self.wfile.write(WRITER)


socketserver.ThreadingTCPServer.allow_reuse_address = True
socketserver.ThreadingTCPServer(("", 5432), Client).serve_forever()
