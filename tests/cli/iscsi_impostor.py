#!/usr/bin/python3 -S
# SPDX-License-Identifier: GPL-2.0-or-later
"""iscsi_impostor.py [KEY=VALUE] - a target that knows no secret, for one connection. It prints its port.

It answers the first login as if the security stage were long over (RFC 7143, 11.13), and says KEY=VALUE.
"""
import socket
import struct
import sys

LOGIN_RESPONSE, ON_TO_FULL_FEATURE = 0x23, 0x87

with socket.create_server(("127.0.0.1", 0)) as server:
    server.settimeout(60)
    print(server.getsockname()[1], flush=True)
    with server.accept()[0] as peer:
        request = peer.recv(65536)
        keys = "".join(f"{key}\0" for key in ["HeaderDigest=None", *sys.argv[1:]]).encode()
        command = int.from_bytes(request[24:28], "big")
        peer.sendall(struct.pack(">BBxxI6sH4s4xIII12x", LOGIN_RESPONSE, ON_TO_FULL_FEATURE, len(keys), request[8:14], 1,
                                 request[16:20], 0, command, command + 32) + keys + bytes(-len(keys) % 4))
        peer.settimeout(60)
        try:
            peer.recv(65536)
        except OSError:
            pass
