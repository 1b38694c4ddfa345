#!/usr/bin/python3 -S
# SPDX-License-Identifier: GPL-2.0-or-later
#
# ask.py - a client of lockd that is no friend of it: ask.py SOCKET REQUEST...
#
# A REQUEST that begins with "{" is an object; "v" and "id" are added where it has none, and its
# lines are printed up to the final answer. Others:
#   raw:TEXT     these bytes and a newline (\\xNN escapes), then one line of answer
#   flood:N:TEXT that many times these bytes, no newline
#   rest         print all lines until the end of the connection
#   events:N     print the next N events
#   mark:FILE    make that file: connected, and about to go on
#   deaf:N       send N status requests, read nothing, until the connection is cut
# What the connection's end cuts off prints "closed".
#
# The suites start it thousands of times. The modules socket and json would be most of its cost, so it avoids them.
import _socket
import sys

peer = _socket.socket(_socket.AF_UNIX)
peer.settimeout(30)
peer.connect(sys.argv[1])
unread = b""


def has(text, key):
    """Is it a member of the outermost object?"""
    if f'"{key}"' not in text:
        return False
    import json
    return key in json.loads(text)


def line():
    global unread
    try:
        while b"\n" not in unread and (more := peer.recv(1 << 20)):
            unread += more
    except ConnectionResetError:
        pass
    if not unread:
        print("closed", flush=True)
        sys.exit(0)
    data, unread = unread.split(b"\n", 1)
    print(data.decode(), flush=True)
    return data.decode()


def send(data):
    try:
        peer.sendall(data)
    except (BrokenPipeError, ConnectionResetError):
        pass


for number, word in enumerate(sys.argv[2:]):
    if word.startswith("{"):
        added = [f'"{key}":{value}' for key, value in (("v", 1), ("id", number)) if not has(word, key)]
        given = word.replace("\n", " ").strip()[1:-1]
        send(("{" + ",".join(filter(str.strip, [given, *added])) + "}\n").encode())
        while True:
            answer = line()
            if not has(answer, "progress") and not has(answer, "event"):
                break
    elif word.startswith("raw:"):
        send(word[4:].encode().decode("unicode_escape").encode("latin-1") + b"\n")
        line()
    elif word.startswith("mark:"):
        open(word[5:], "w").close()
    elif word.startswith("flood:"):
        _, count, text = word.split(":", 2)
        send(text.encode() * int(count))
        line()
    elif word == "rest":
        while True:
            line()
    elif word.startswith("events:"):
        for _ in range(int(word[7:])):
            line()
    elif word.startswith("deaf:"):
        try:
            for i in range(int(word[5:])):
                peer.sendall(b'{"v":1,"id":%d,"op":"status"}\n' % i)
        except (BrokenPipeError, ConnectionResetError):
            print("cut off")
            sys.exit(0)
        print("never cut off")
