# SPDX-License-Identifier: GPL-2.0-or-later
"""Debian's packages that guests need and the host must not run: [unpacked] of packages.txt.

They are downloaded and unpacked below the build folder when a case first asks for them.
"""

import fcntl
import os
import pathlib
import re
import shutil
import subprocess

from .case import CaseFailed
from .image import DEBIAN_LIBRARIES

LIST = pathlib.Path(__file__).parents[3] / "packages.txt"
LIBRARY_FOLDERS = ("lib", "lib/x86_64-linux-gnu", "usr/lib/x86_64-linux-gnu")


def unpacked_files(root: pathlib.Path, patterns: list[str]) -> dict[str, bytes]:
    """Path in a guest -> content, of the files that match and of their shared libraries."""
    _unpack(root)
    files = []
    for pattern in patterns:
        found = list(root.glob(pattern.lstrip("/")))
        if not found:
            raise CaseFailed(f"no package of [unpacked] in {LIST} has {pattern}")
        files += found
    search = ":".join([*(str(root / folder) for folder in LIBRARY_FOLDERS), DEBIAN_LIBRARIES])
    shown = subprocess.run(["ldd", *files], capture_output=True, text=True,
                           env={**os.environ, "LD_LIBRARY_PATH": search}).stdout
    if missing := set(re.findall(r"(\S+) => not found", shown)):
        raise CaseFailed(f"add the packages of {' '.join(missing)} to [unpacked] in {LIST}")
    files += map(pathlib.Path, set(re.findall(r"(/\S+) \(0x", shown)))
    return {str(file).removeprefix(str(root)): file.read_bytes() for file in files}


def _unpack(root: pathlib.Path) -> None:
    section = LIST.read_text().split("\n[unpacked]\n")[1].split("\n[")[0]
    packages = re.sub("#.*", "", section).split()
    stamp = root / "packages"
    with open(root.with_suffix(".lock"), "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if stamp.exists() and stamp.read_text().split() == packages:
            return
        shutil.rmtree(root, ignore_errors=True)
        root.mkdir()
        # The list may be older than what the mirror still has.
        done = subprocess.run(
            ["sh", "-c", 'apt-get download "$@" || { apt-get update && apt-get download "$@"; }',
             "sh", *packages], cwd=root, capture_output=True, text=True, stdin=subprocess.DEVNULL)
        if done.returncode:
            raise CaseFailed(f"could not download {' '.join(packages)}: {done.stderr[-600:]}"
                             "next: connect this machine to a Debian mirror")
        for archive in list(root.glob("*.deb")):
            subprocess.run(["dpkg", "--extract", archive, root], check=True)
            archive.unlink()
        stamp.write_text(" ".join(packages))
