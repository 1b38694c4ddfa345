#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""proxmox.py FOLDER - as much of the API of Proxmox VE as fence_pve uses, on loopback.

FOLDER has cert.pem and key.pem, and gets the file `port`. Guest 101 lives on the second of two
hosts. The file `guest` holds its state: running, stopped or hibernated. While the file
`host-down` exists, the first host does not answer. Each command is appended to `commands`.

As in qemu-server's API2/Qemu.pm, an id is a number, and a hibernated guest reads "stopped".
"""

import http.server
import json
import pathlib
import ssl
import sys

FOLDER = pathlib.Path(sys.argv[1])
GUEST = "nodes/pve2/qemu/101/status/"


def guest():
    state = (FOLDER / "guest").read_text().strip()
    if state == "hibernated":
        return {"vmid": 101, "name": "n", "status": "stopped", "lock": "suspended"}
    return {"vmid": 101, "name": "n", "status": state}


def answer(path):
    if path in (GUEST + "stop", GUEST + "start"):
        with open(FOLDER / "commands", "a") as commands:
            print(path.removeprefix(GUEST), file=commands)
        (FOLDER / "guest").write_text("stopped" if path.endswith("stop") else "running")
        return "UPID:pve2:task"
    return {
        "access/ticket": {"ticket": "ticket", "CSRFPreventionToken": "token"},
        "nodes": [{"node": "pve1"}, {"node": "pve2"}],
        "nodes/pve1/qemu": None if (FOLDER / "host-down").exists() else [],
        "nodes/pve2/qemu": [guest()],
        GUEST + "current": guest(),
    }.get(path)


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        data = answer(self.path.removeprefix("/api2/json/"))
        body = json.dumps({"data": data}).encode()
        self.send_response(500 if data is None else 200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_POST = do_GET


server = http.server.HTTPServer(("127.0.0.1", 0), Handler)
context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain(FOLDER / "cert.pem", FOLDER / "key.pem")
server.socket = context.wrap_socket(server.socket, server_side=True)
(FOLDER / "port").write_text(str(server.server_port))
server.serve_forever()
