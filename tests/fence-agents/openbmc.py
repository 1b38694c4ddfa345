#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""openbmc.py FOLDER - a BMC on loopback that has IPMI cipher suite 17 only, as OpenBMC does.

FOLDER gets the file `port`. Its file `power` holds 1 or 0. The password of every user is "secret".
Like phosphor-net-ipmid, it answers any other suite with "invalid authentication algorithm".
It has one session at a time. Sections are those of IPMI 2.0.
"""

import hmac
import os
import pathlib
import socket
import struct
import subprocess
import sys

FOLDER = pathlib.Path(sys.argv[1])
PASSWORD = b"secret"
RMCP = b"\x06\x00\xff\x07"
SUITE_17 = (3, 4, 1)  # RAKP-HMAC-SHA256, HMAC-SHA256-128, AES-CBC-128
OWN_ID, OWN_RANDOM, GUID = os.urandom(4), os.urandom(16), os.urandom(16)


def mac(key, data):
    return hmac.digest(key, data, "sha256")


def checksummed(data):
    return data + bytes([-sum(data) & 0xFF])


def command_run(message):
    """An IPMI request (13.8), and its response."""
    function, command, data = message[1] >> 2, message[5], message[6:-1]
    result = b"\x00"
    match function, command:
        case 6, 0x38:  # Get Channel Authentication Capabilities: IPMI 2.0 only
            result += b"\x01\x80\x04\x02\x00\x00\x00\x00"
        case 6, 0x3B:  # Set Session Privilege Level
            result += data[:1]
        case 6, 0x3C:  # Close Session
            pass
        case 0, 0x01:  # Get Chassis Status
            result += bytes([int((FOLDER / "power").read_text()), 0, 0])
        case 0, 0x02:  # Chassis Control
            (FOLDER / "power").write_text(str(data[0]))
        case _:
            result = b"\xc1"
    return (checksummed(bytes([message[3], (function + 1) << 2]))
            + checksummed(bytes([message[0], message[4], command]) + result))


class Session:
    def __init__(self):
        self.peer_id = self.peer_random = self.login = self.key = b""
        self.sequence = 0

    def open(self, request):  # 13.17
        self.peer_id = request[4:8]
        if (request[12], request[20], request[28]) != SUITE_17:
            return request[:1] + b"\x04\x00\x00" + self.peer_id + bytes(28)
        self.sequence = 0
        return request[:1] + b"\x00\x04\x00" + self.peer_id + OWN_ID + request[8:32]

    def rakp1(self, request):  # 13.20, 13.31
        self.peer_random, self.login = request[8:24], request[24:25] + request[27:28 + request[27]]
        randoms = self.peer_random + OWN_RANDOM
        self.key = mac(PASSWORD, randoms + self.login)
        return (request[:1] + bytes(3) + self.peer_id + OWN_RANDOM + GUID
                + mac(PASSWORD, self.peer_id + OWN_ID + randoms + GUID + self.login))

    def rakp3(self, request):  # 13.22
        if request[8:] != mac(PASSWORD, OWN_RANDOM + self.peer_id + self.login):
            return request[:1] + b"\x0f\x00\x00" + self.peer_id
        return (request[:1] + bytes(3) + self.peer_id
                + mac(self.key, self.peer_random + OWN_ID + GUID)[:16])

    def aes(self, direction, iv, data):  # 13.29, 13.32
        key = mac(self.key, b"\x02" * 20)[:16]
        return subprocess.run(
            ["openssl", "enc", "-aes-128-cbc", "-nopad", direction, "-K", key.hex(), "-iv", iv.hex()],
            input=data, capture_output=True, check=True).stdout

    def sealed_run(self, payload):
        plain = self.aes("-d", payload[:16], payload[16:])
        response = command_run(plain[:-1 - plain[-1]])
        pad, iv = -(len(response) + 1) % 16, os.urandom(16)
        body = iv + self.aes("-e", iv, response + bytes(range(1, pad + 1)) + bytes([pad]))
        self.sequence += 1
        packet = b"\x06\xc0" + self.peer_id + struct.pack("<IH", self.sequence, len(body)) + body
        pad = -(len(packet) + 2) % 4
        packet += b"\xff" * pad + bytes([pad, 7])
        return packet + mac(mac(self.key, b"\x01" * 20), packet)[:16]

    def answer(self, packet):
        if packet[0] != 6:  # IPMI 1.5, outside a session
            response = command_run(packet[10:10 + packet[9]])
            return bytes(9) + bytes([len(response)]) + response
        kind, payload = packet[1], packet[12:12 + struct.unpack("<H", packet[10:12])[0]]
        if kind == 0xC0:
            return self.sealed_run(payload)
        steps = {0: command_run, 0x10: self.open, 0x12: self.rakp1, 0x14: self.rakp3}
        response = steps[kind](payload)
        return bytes([6, kind and kind + 1]) + bytes(8) + struct.pack("<H", len(response)) + response


listener = socket.socket(type=socket.SOCK_DGRAM)
listener.bind(("127.0.0.1", 0))
(FOLDER / "port").write_text(str(listener.getsockname()[1]))
session = Session()
while True:
    datagram, sender = listener.recvfrom(1024)
    if datagram.startswith(RMCP):
        listener.sendto(RMCP + session.answer(datagram[4:]), sender)
