#!/usr/bin/python3 -S
# SPDX-License-Identifier: GPL-2.0-or-later
#
# clusterd_canned.py SOCKET FOLDER - a clusterd of node a. It answers an op on a node with the object in FOLDER/NODE.OP.
# NODE.OP.next takes its place after one answer.
import json
import os
import socket
import sys
from contextlib import suppress
from pathlib import Path

server = socket.socket(socket.AF_UNIX)
server.bind(sys.argv[1] + "~")
server.listen()
os.rename(sys.argv[1] + "~", sys.argv[1])
while True:
    with suppress(OSError), server.accept()[0] as peer, peer.makefile() as lines:
        for request in map(json.loads, lines):
            file = Path(sys.argv[2], f"{request.get('on', 'a')}.{request['op']}")
            answer = dict(ok=False, cause="unreachable", error="no answer")
            if file.exists():
                answer = dict(json.loads(file.read_text()), ok=True)
                with suppress(FileNotFoundError):
                    os.rename(f"{file}.next", file)
            peer.sendall(json.dumps(dict(answer, v=1, id=request["id"])).encode() + b"\n")
