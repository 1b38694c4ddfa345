#!/usr/bin/python3 -S
# SPDX-License-Identifier: GPL-2.0-or-later
#
# iscsi_garble.py - a target whose reservation nobody can decode: iscsi_garble.py PORT
#
# Passes iSCSI connections on to 127.0.0.1:PORT and prints its own port. In answers to READ
# RESERVATION the scope and type of a reservation become FFh, which SPC-4 does not know; all else goes
# through as it is. Ends when it is killed.
import socket
import struct
import sys
import threading

SCSI_COMMAND, DATA_IN = 0x01, 0x25
PERSISTENT_RESERVE_IN, READ_RESERVATION = 0x5E, 0x01


def read_all(stream, count):
    data = b""
    while len(data) < count:
        more = stream.recv(count - len(data))
        if not more:
            raise EOFError
        data += more
    return data


def pass_on(source, sink, tags, is_answer):
    try:
        while True:
            header = read_all(source, 48)
            extra, length = header[4] * 4, struct.unpack(">I", b"\0" + header[5:8])[0]
            data = bytearray(read_all(source, extra + (length + 3) // 4 * 4))
            opcode, tag = header[0] & 0x3F, header[16:20]
            if not is_answer and opcode == SCSI_COMMAND:
                if header[32] == PERSISTENT_RESERVE_IN and header[33] & 0x1F == READ_RESERVATION:
                    tags.add(tag)
                else:
                    tags.discard(tag)
            if is_answer and opcode == DATA_IN and tag in tags and length >= 24:
                data[21] = 0xFF
            sink.sendall(header + data)
    except (EOFError, OSError):
        for end in source, sink:
            try:
                end.shutdown(socket.SHUT_RDWR)
            except OSError:
                pass


listener = socket.create_server(("127.0.0.1", 0))
print(listener.getsockname()[1], flush=True)
while True:
    client, _ = listener.accept()
    target = socket.create_connection(("127.0.0.1", int(sys.argv[1])))
    commands = set()
    for way in (client, target, commands, False), (target, client, commands, True):
        threading.Thread(target=pass_on, args=way, daemon=True).start()
