#!/usr/bin/python3 -S
# SPDX-License-Identifier: GPL-2.0-or-later
#
# lockd_canned.py SOCKET FILE - a lockd that answers each client's one request with the object in FILE.
import json
import os
import socket
import sys

server = socket.socket(socket.AF_UNIX)
server.bind(sys.argv[1] + "~")
server.listen()
os.rename(sys.argv[1] + "~", sys.argv[1])
while True:
    with server.accept()[0] as peer, peer.makefile("rw") as stream, open(sys.argv[2]) as file:
        request = json.loads(stream.readline())
        print(json.dumps(dict(json.load(file), v=1, ok=True, id=request["id"])), file=stream)
