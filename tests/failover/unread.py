#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""unread.py - a closed TCP connection with data that its peer has not taken. The files are in FOLDER.

unread.py peer FOLDER PORT     makes PORT.ready; reads once `go` is there, and writes "all" or "reset" to PORT.end
unread.py sender FOLDER PORT   sends more than the peer's window, closes, makes PORT.sent, and stays
unread.py once FOLDER PORT     the same, but it ends
"""
import os
import socket
import sys
import time
from pathlib import Path

role, folder, port = sys.argv[1:]
os.chdir(folder)
address = ("127.0.0.1", int(port))
if role != "peer":
    with socket.create_connection(address) as link:
        link.setblocking(False)
        link.send(bytes(1 << 24))
    Path(f"{port}.sent").touch()
    time.sleep(600 if role == "sender" else 0)
    sys.exit()
server = socket.create_server(address)
Path(f"{port}.ready").touch()
link = server.accept()[0]
while not Path("go").exists():
    time.sleep(0.05)
try:
    while link.recv(1 << 20):
        pass
    end = "all"
except ConnectionResetError:
    end = "reset"
Path(f"{port}.end").write_text(end + "\n")
