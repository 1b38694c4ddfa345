#!/usr/bin/python3 -Su
# SPDX-License-Identifier: GPL-2.0-or-later
"""lan.py - machines that share no code with Holdfast, for the suites about addresses.

owners IP   ask on lan1 who has it, for ever; print the number of the machine whenever another one answers
serve IP    greet each client on port 7, and then keep silent
greet IP    get that greeting
wait IP     get it, and wait for more; print how that ends
stall IP    keep the kernel's lock of a socket on that address, for two minutes
"""
import ctypes
import mmap
import os
import select
import signal
import socket
import sys
import threading


def owners(ip):
    if ":" in ip:
        address = socket.inet_pton(socket.AF_INET6, ip)
        lan = socket.socket(socket.AF_INET6, socket.SOCK_RAW, socket.IPPROTO_ICMPV6)
        lan.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_MULTICAST_HOPS, 255)
        lan.bind(("fd13:1::254", 0))
        question = b"\x87" + bytes(7) + address + bytes.fromhex("0101 021300000198")
        to, at, card = ("ff02::1", 0, 0, socket.if_nametoindex("lan1")), 8, 31
    else:
        address = socket.inet_aton(ip)
        lan = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM)
        lan.bind(("lan1", 0x806))
        question = bytes.fromhex("0001 0800 0604 0001 021300000198") + bytes(10) + address
        to, at, card = ("lan1", 0x806, 0, 0, b"\xff" * 6), 14, 13
    last = None
    while True:
        lan.sendto(question, to)
        while select.select([lan], [], [], 0.03)[0]:
            answer = lan.recv(200)
            if answer[0] in (0, 136) and answer[at:].startswith(address) and len(answer) > card and answer[card] != last:
                last = answer[card]
                print(last)


def serve(ip):
    server = socket.create_server((ip if ":" in ip else "::ffff:" + ip, 7), family=socket.AF_INET6, dualstack_ipv6=True)
    print("listens")
    clients = []
    while True:
        clients.append(server.accept()[0])
        clients[-1].send(b"greeted")


def greet(ip):
    server = socket.create_connection((ip, 7), 2)
    print(server.recv(7).decode())
    return server


def wait(ip):
    while True:
        try:
            server = greet(ip)
            break
        except OSError:
            select.select([], [], [], 0.1)
    server.settimeout(None)
    try:
        print("closed", server.recv(1))
    except ConnectionResetError:
        print("reset")


def stall(ip):
    """It sends a page that nobody serves, by userfaultfd(2). A user does the same with slow page faults."""
    libc, page = ctypes.CDLL(None), mmap.mmap(-1, 4096, flags=mmap.MAP_PRIVATE)
    words, at = ctypes.c_uint64 * 4, ctypes.addressof(ctypes.c_char.from_buffer(page))
    faults = libc.syscall(323, 0) if os.uname().machine == "x86_64" else -1
    if faults < 0 or libc.ioctl(faults, 0xC018AA3F, words(0xAA)) or libc.ioctl(faults, 0xC020AA00, words(at, 4096, 1)):
        return print("cannot")
    server = socket.create_server(("127.0.0.1", 0))
    client = socket.create_connection(server.getsockname(), source_address=(ip, 0))
    signal.alarm(120)
    threading.Thread(target=client.send, args=(page,)).start()
    os.read(faults, 32)
    print("stalls")


globals()[sys.argv[1]](sys.argv[2])
