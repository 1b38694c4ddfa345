#!/usr/bin/python3 -S
# SPDX-License-Identifier: GPL-2.0-or-later
#
# unit_calls.py UNIT COMMAND...: run the command with the system calls that the unit's SystemCallFilter= leaves it;
# all others fail with EPERM. What the names of groups mean is asked of systemd, the filter is made by the
# library that systemd uses.
import ctypes
import os
import re
import subprocess
import sys

ALLOW, REFUSE = 0x7FFF0000, 0x00050000 | 1


def calls_of(group):
    """The system calls of an @group, those of the groups in it too."""
    text = subprocess.run(
        ["systemd-analyze", "--no-pager", "syscall-filter", group], check=True, capture_output=True, text=True
    ).stdout
    for word in re.findall(r"^ +([@\w-]+)$", text, re.MULTILINE):
        if word.startswith("@"):
            yield from calls_of(word)
        else:
            yield word


def main():
    with open(sys.argv[1], encoding="utf-8") as unit:
        groups = re.search(r"^SystemCallFilter=(.*)$", unit.read(), re.MULTILINE).group(1).split()
    library = ctypes.CDLL("libseccomp.so.2")
    library.seccomp_init.restype = ctypes.c_void_p
    context = ctypes.c_void_p(library.seccomp_init(REFUSE))
    for group in groups + ["@default"]:
        for call in set(calls_of(group)) if group.startswith("@") else [group]:
            number = library.seccomp_syscall_resolve_name(call.encode())
            # One that this machine does not have is no loss.
            if number >= 0 and library.seccomp_rule_add(context, ALLOW, number, 0) not in (0, -17):
                sys.exit(f"{call}: no rule")
    if library.seccomp_load(context):
        sys.exit("no filter")
    os.execvp(sys.argv[2], sys.argv[2:])


main()
