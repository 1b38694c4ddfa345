# SPDX-License-Identifier: GPL-2.0-or-later
#
# linger.py PID - sends that holdfast-users sockets whose release waits for an hour. Root must be served after each.
import os
import re
import signal
import socket
import struct
import sys

PID, REQUEST = int(sys.argv[1]), b'{"v":1,"id":1,"op":"status"}\n'
KERNEL = tuple(int(part) for part in re.findall(r"\d+", os.uname().release)[:2])
deaf = socket.create_server(("127.0.0.1", 0))


def connect(uid, suffix):
    peer = socket.socket(socket.AF_UNIX)
    peer.settimeout(60)
    os.seteuid(uid)
    peer.connect("/run/holdfast/clusterd.sock" + suffix)
    os.seteuid(0)
    return peer


# The first is released by a read. The second lies behind a line that is too long, and is released by the close.
for before in (b"", b" " * 4096):
    slow = socket.create_connection(deaf.getsockname())
    slow.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 3600))
    slow.send(bytes(1 << 23), socket.MSG_DONTWAIT)
    os.kill(PID, signal.SIGSTOP)  # so that its reference is the last
    while "(stopped)" not in open(f"/proc/{PID}/status").read():
        os.sched_yield()
    user = connect(65534, ".users")
    user.send(before)
    try:
        socket.send_fds(user, [REQUEST], [slow.fileno()])
        assert KERNEL < (6, 16), "a descriptor was let in"
    except PermissionError:
        slow.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        user.send(REQUEST)
    slow.close()
    os.kill(PID, signal.SIGCONT)
    assert b'"ok":false' in user.recv(4096)
    root = connect(0, "")
    root.send(REQUEST)
    assert b'"ok":true' in root.recv(4096)
