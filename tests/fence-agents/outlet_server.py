#!/usr/bin/python3 -S
# SPDX-License-Identifier: GPL-2.0-or-later
#
# outlet_server.py - a power strip of one outlet, by TCP: outlet_server.py FILE
#
# Prints its port. A client sends a line, "status", "on" or "off", and is answered "outlet 1 is ON"
# or "outlet 1 is OFF"; FILE holds the state. Ends when it is killed.
import socketserver
import sys


class Client(socketserver.StreamRequestHandler):
    def handle(self):
        for line in self.rfile:
            word = line.decode().strip()
            if word in ("on", "off"):
                with open(sys.argv[1], "w") as file:
                    file.write(word)
            with open(sys.argv[1]) as file:
                self.wfile.write(f"outlet 1 is {file.read().strip().upper()}\n".encode())


class Server(socketserver.ThreadingTCPServer):
    daemon_threads = True


with Server(("127.0.0.1", 0), Client) as server:
    print(server.server_address[1], flush=True)
    server.serve_forever()
