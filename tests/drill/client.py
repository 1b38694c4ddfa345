#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""client.py - clients that never stop writing numbered rows: client.py postgres|ledger HISTORY ADDRESS...

Each address gets one client. They end when the file HISTORY.end appears. Then all rows are read at the first address.
check.py has the format of the history. No row is sent twice.
A client rests for $PAUSE_MS (20) between two tries. A gap in its history is too long by up to three of those.
"""

import concurrent.futures
import contextlib
import errno
import itertools
import os
import socket
import struct
import sys
import time

PORT = 5432
PAUSE_S = int(os.environ.get("PAUSE_MS", 20)) / 1000
CONNECT_S = PAUSE_S  # the kernel answers that, however busy the machine is
FIRST_ANSWER_S = 5
ANSWER_S = 0.5
READ_S = 120
ZERO = time.time() - time.monotonic()


class Postgres:
    """As much of its protocol as a trusted client needs."""

    def __init__(self, stream):
        self.stream = stream
        self.ask(b"", b"\0\3\0\0user\0postgres\0")

    def take(self, count):
        data = self.stream.read(count)
        if len(data) < count:
            raise ConnectionError("closed")
        return data

    def ask(self, kind, body):
        """Rows of one column. They count once the server is ready again: then it has committed."""
        self.stream.write(kind + struct.pack("!I", len(body) + 5) + body + b"\0")
        self.stream.flush()
        rows = []
        while kind != b"Z":
            kind, length = struct.unpack("!cI", self.take(5))
            body = self.take(length - 4)
            if kind == b"E":
                raise ConnectionError(body)
            if kind == b"D":
                rows.append(body[6:].decode())
        return rows

    def write(self, number):
        return self.ask(b"Q", b"INSERT INTO rows VALUES (%d) RETURNING rtrim(pg_read_file('/proc/sys/kernel/hostname'), "
                        b"chr(10)) || '@' || extract(epoch FROM pg_postmaster_start_time())" % number)[0]

    def read(self):
        return self.ask(b"Q", b"SELECT number FROM rows")


class Ledger:
    """tests/demo/ledger.py"""

    def __init__(self, stream):
        self.stream = stream

    def write(self, word):
        self.stream.write(f"{word}\n".encode())
        self.stream.flush()
        line = self.stream.readline().decode()
        if not line.endswith("\n"):
            raise ConnectionError("closed")
        return line.strip()

    def read(self):
        return self.write("all").split()


def note(*words):
    os.write(history, f"{ZERO + time.monotonic():.6f} {' '.join(map(str, words))}\n".encode())


def goes_on():
    time.sleep(PAUSE_S)
    return not os.path.exists(sys.argv[2] + ".end")


def session(link, address):
    link.settimeout(FIRST_ANSWER_S)
    with link.makefile("rwb") as stream:
        server = protocol(stream)
        for number in numbers:
            note("sent", number)
            note("acknowledged", number, server.write(number), address)
            link.settimeout(ANSWER_S)
            if not goes_on():
                return


def write_on(address):
    was_there = True
    while goes_on():
        with socket.socket() as link:
            link.settimeout(CONNECT_S)
            error = link.connect_ex((address, PORT))
            is_there = error in (0, errno.ECONNREFUSED)
            if is_there and not was_there:
                note("reached", address)
            was_there = is_there
            if not error:
                with contextlib.suppress(OSError):
                    session(link, address)
                # The next try may last until the address is back.
                was_there = False


def read_all(address):
    end = time.monotonic() + READ_S
    while True:
        try:
            with socket.create_connection((address, PORT), 20) as link:
                return protocol(link.makefile("rwb")).read()
        except OSError as error:
            if time.monotonic() > end:
                sys.exit(f"client.py: {address}: {error}")
            time.sleep(0.2)


protocol = {"postgres": Postgres, "ledger": Ledger}[sys.argv[1]]
history = os.open(sys.argv[2], os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o644)
numbers = itertools.count(1)
with concurrent.futures.ThreadPoolExecutor(len(sys.argv)) as clients:
    list(clients.map(write_on, sys.argv[3:]))
note("found", *read_all(sys.argv[3]))
