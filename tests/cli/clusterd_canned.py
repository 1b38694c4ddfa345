#!/usr/bin/python3 -S
# SPDX-License-Identifier: GPL-2.0-or-later
#
# clusterd_canned.py SOCKET FOLDER - a clusterd of node a. It answers an op on a node with the object in FOLDER/NODE.OP.
# NODE.OP.next takes its place after one answer. While NODE.OP.mute exists, the op gets no answer.
# Each request is appended to FOLDER/requests.
import json
import os
import socket
import sys
import threading
from contextlib import suppress
from pathlib import Path


def serve(peer):
    with suppress(OSError), peer, peer.makefile() as lines:
        for request in map(json.loads, lines):
            file = Path(sys.argv[2], f"{request.get('on', 'a')}.{request['op']}")
            with open(Path(sys.argv[2], "requests"), "a") as requests:
                requests.write(json.dumps(request) + "\n")
            if os.path.exists(f"{file}.mute"):
                continue
            answer = dict(ok=False, cause="unreachable", error="no answer")
            if file.exists():
                answer = dict(ok=True) | json.loads(file.read_text())
                with suppress(FileNotFoundError):
                    os.rename(f"{file}.next", file)
            peer.sendall(json.dumps(dict(answer, v=1, id=request["id"])).encode() + b"\n")


server = socket.socket(socket.AF_UNIX)
server.bind(sys.argv[1] + "~")
server.listen()
os.rename(sys.argv[1] + "~", sys.argv[1])
while True:
    threading.Thread(target=serve, args=(server.accept()[0],), daemon=True).start()
