#!/usr/bin/python3 -S
# SPDX-License-Identifier: GPL-2.0-or-later
#
# says.py - a lockd that says what it is told to: says.py SOCKET LINE...
#
# The first request of its one client is printed and answered with the lines, objects that "v" and the
# request's "id" are added to; now(MS) in them is a moment of CLOCK_BOOTTIME in nanoseconds, so many
# ms from then. The line "next" waits for the next request, which is printed too. After the last line it
# only prints what the client sends, until that ends. "after:FILE" waits for that file; "read:FILE" makes
# it once the client has read all that was said. Clients that ask for the status get an empty one.
import fcntl
import json
import os
import re
import socket
import sys
import termios
import time


def moment(match):
    return str(time.clock_gettime_ns(time.CLOCK_BOOTTIME) + int(match[1]) * 1000000)


def wait_until(condition):
    end = time.monotonic() + 60
    while not condition():
        assert time.monotonic() < end
        time.sleep(0.01)


server = socket.socket(socket.AF_UNIX)
# It gets its name only when it listens.
server.bind(sys.argv[1] + "~")
server.listen(1)
os.rename(sys.argv[1] + "~", sys.argv[1])
while True:
    peer = server.accept()[0]
    lines = peer.makefile("r")
    request = lines.readline()
    if json.loads(request)["op"] != "status":
        break
    peer.sendall(b'{"v":1,"id":%d,"ok":true}\n' % json.loads(request)["id"])
print(request, end="", flush=True)
for text in sys.argv[2:]:
    if text == "next":
        request = lines.readline()
        print(request, end="", flush=True)
        continue
    if text.startswith("after:"):
        wait_until(lambda: os.path.exists(text[6:]))
        continue
    if text.startswith("read:"):
        wait_until(lambda: not any(fcntl.ioctl(peer, termios.TIOCOUTQ, bytes(4))))
        open(text[5:], "w").close()
        continue
    answer = json.loads(re.sub(r"now\((-?\d+)\)", moment, text))
    answer.update(v=1, id=json.loads(request)["id"])
    peer.sendall((json.dumps(answer) + "\n").encode())
for line in lines:
    print(line, end="", flush=True)
