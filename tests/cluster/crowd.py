# SPDX-License-Identifier: GPL-2.0-or-later
#
# crowd.py NODE - fills this clusterd's room for remote commands with requests for a node that hangs, for two minutes at most.
# It prints a line when the first one is refused.
import json
import select
import socket
import sys
import time

REQUEST = json.dumps({"v": 1, "id": 1, "op": "status", "on": sys.argv[1]}).encode() + b"\n"
clients = [socket.socket(socket.AF_UNIX) for _ in range(16)]
for client in clients:
    client.connect("/run/holdfast/clusterd.sock")
    client.sendall(8 * REQUEST)
until, has_told = time.monotonic() + 120, False
while time.monotonic() < until:
    for client in select.select(clients, [], [], 1)[0]:
        answers = client.recv(65536)
        if b'"busy"' in answers and not has_told:
            has_told = True
            print("full", flush=True)
        client.sendall(answers.count(b"\n") * REQUEST)
    time.sleep(0.005)
