# SPDX-License-Identifier: GPL-2.0-or-later
"""Build the initramfs of the guests.

One image holds what all guests share: busybox, our programs, tools with their shared libraries, and
the modules of MODULES. What differs from guest to guest is a small archive that is appended
(guest_part); the kernel unpacks both.
"""

import fcntl
import hashlib
import os
import pathlib
import re
import shutil
import subprocess
import tempfile

from .case import CaseFailed
from .cpio import Cpio
from .kernel import Kernel

GUEST = pathlib.Path(__file__).parent.parent / "guest"

# What a guest can load. A module that Debian builds in may stand here too.
MODULES = (
    # watchdogs, panics
    "watchdog", "i6300esb", "ib700wdt", "softdog", "pretimeout_panic", "pretimeout_noop",
    # that of Intel's chipsets (machine q35); one that rounds
    "lpc_ich", "iTCO_wdt", "sc1200wdt",
    "pvpanic-mmio", "rtc-cmos",
    # IPMI
    "ipmi_si", "ipmi_devintf", "ipmi_watchdog", "ipmi_poweroff",
    # disks
    "virtio_pci", "virtio_scsi", "virtio_blk", "sd_mod", "sg", "loop", "scsi_debug",
    "ext4", "fuse", "dm_mod", "raid1",
    # LIO as a target; its logins want a checksum
    "crc32c_generic",
    "target_core_mod", "target_core_file", "target_core_iblock", "tcm_loop", "iscsi_target_mod",
    "configfs",
    # paths
    "iscsi_tcp", "scsi_dh_alua", "dm-round-robin",
    # networks
    "virtio_net", "e1000", "af_packet", "ipv6",
)

# Programs of ours that a guest has only if its case asks. With them and their libraries the image would not
# fit into a small guest.
ON_REQUEST = ("fence_", "cm", "holdfast-etcd")
# Programs of the host that every guest has, beside ours.
TOOLS = ("busybox", "sg_persist", "sg_inq", "sg_turs", "sg_dd", "sg_raw", "sg_compare_and_write",
         "sg_luns", "sg_reset", "chrt", "taskset")
# 31 MB that libxml2 drags in (ICU's tables, for character sets that nobody uses here), which would
# double the time to boot: an empty library of that name stands in for it.
HOLLOW = re.compile(r"libicudata\.so\.(\d+)$")
# This folder comes first. A compiler may have brought libraries in another, which the loader of a guest does not know.
DEBIAN_LIBRARIES = "/lib/x86_64-linux-gnu"


def build_image(target: pathlib.Path, kernel: Kernel, programs: pathlib.Path) -> pathlib.Path:
    """Make target (unless it is up to date) with the programs of a folder; its path."""
    target.parent.mkdir(parents=True, exist_ok=True)
    with open(target.with_suffix(".lock"), "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        binaries = _binaries(programs)
        inputs = [*binaries.values(), *sorted(GUEST.iterdir()), kernel.image,
                  *sorted(pathlib.Path(__file__).parent.glob("*.py"))]
        key = _key(inputs)
        stamp = target.with_suffix(".key")
        if target.exists() and stamp.exists() and stamp.read_text() == key:
            return target
        fresh = target.with_suffix(".new")
        fresh.write_bytes(_base(kernel, binaries))
        fresh.rename(target)
        stamp.write_text(key)
    return target


def guest_part(settings: list[str], files: dict[str, str | bytes], extras: list[str],
               programs: pathlib.Path) -> bytes:
    """The archive of one guest: its /etc/lab, files of the case, and more programs."""
    archive = Cpio()
    archive.file("/etc/lab", "".join(line + "\n" for line in settings).encode())
    for path, content in files.items():
        data = content.encode() if isinstance(content, str) else content
        archive.file(path, data, 0o755 if data[:2] == b"#!" or data[:4] == b"\x7fELF" else 0o644)
    _add_programs(archive, {f"/usr/bin/{name}": _which(name, programs) for name in extras})
    return archive.bytes()


def modules_part(kernel: Kernel, names) -> dict[str, bytes]:
    """Path in a guest -> content, of what guest/module needs to load these."""
    files = {}
    for name in names:
        needed = {f"/lib/modules/{file.name}": file.read_bytes() for file in kernel.module_files(name)}
        files |= {**needed, f"/lib/lab-modules/{name}": "".join(path + "\n" for path in needed).encode()}
    return files


def _binaries(programs: pathlib.Path) -> dict[str, pathlib.Path]:
    """Path in the guest -> file of the host, for every program of the common image."""
    found = {f"/usr/sbin/{file.name}": file for file in sorted(programs.glob("*"))
             if not file.name.startswith(ON_REQUEST)}
    if not found:
        raise CaseFailed(f"no programs in {programs}; run make first")
    for name in TOOLS:
        found[f"/bin/{name}" if name == "busybox" else f"/usr/bin/{name}"] = _which(name, programs)
    return found


def _which(name: str, programs: pathlib.Path) -> pathlib.Path:
    """A program of ours, a helper of the tests, or a program of the host."""
    for ours in (programs / name, programs.parent / "tests" / name):
        if ours.exists():
            return ours
    file = shutil.which(name, path="/usr/sbin:/usr/bin:/sbin:/bin")
    if not file:
        raise CaseFailed(f"{name} is not installed; tests/deps.sh lab gets what all guests have")
    return pathlib.Path(file)


def _key(files: list[pathlib.Path]) -> str:
    digest = hashlib.sha256()
    for file in files:
        state = file.stat()
        digest.update(f"{file} {state.st_mtime_ns} {state.st_size}\n".encode())
    return digest.hexdigest()


def _base(kernel: Kernel, binaries: dict[str, pathlib.Path]) -> bytes:
    archive = Cpio()
    for folder in ("/proc", "/sys", "/dev", "/run", "/tmp", "/mnt", "/var/lib", "/etc", "/root"):
        archive.folder(folder)
    archive.link("/var/run", "/run")
    archive.device("/dev/console", 5, 1)
    archive.device("/dev/null", 1, 3)
    archive.file("/etc/passwd", b"root:x:0:0:root:/root:/bin/sh\n"
                                b"nobody:x:65534:65534:nobody:/:/bin/false\n")
    archive.file("/etc/group", b"root:x:0:\nnogroup:x:65534:\n")
    archive.file("/init", (GUEST / "init").read_bytes(), 0o755)
    archive.file("/bin/module", (GUEST / "module").read_bytes(), 0o755)

    _add_programs(archive, binaries)
    applets = subprocess.run([binaries["/bin/busybox"], "--list"], check=True,
                             capture_output=True, text=True).stdout.split()
    for applet in applets:
        archive.link(f"/bin/{applet}", "busybox")

    for path, content in modules_part(kernel, MODULES).items():
        archive.file(path, content)
    return archive.bytes()


def _add_programs(archive: Cpio, programs: dict[str, pathlib.Path]) -> None:
    """Programs with their shared libraries, by the names under which the loader looks for them."""
    if not programs:
        return
    for inside, file in programs.items():
        archive.file(inside, _stripped(file), 0o755)
    shown = subprocess.run(["ldd", *programs.values()], capture_output=True, text=True,
                           env={**os.environ, "LD_LIBRARY_PATH": DEBIAN_LIBRARIES}).stdout
    missing = re.findall(r"(\S+) => not found", shown)
    if missing:
        raise CaseFailed(f"shared libraries are missing on this machine: {' '.join(missing)}")
    for library in set(re.findall(r"(/\S+) \(0x", shown)):
        hollow = HOLLOW.search(library)
        data = _hollow_icu(hollow[1]) if hollow else _stripped(pathlib.Path(library))
        archive.file(library, data, 0o755)


def _stripped(program: pathlib.Path) -> bytes:
    """Without what only a debugger reads, which is most of a program of ours, and of GCC 16's libstdc++."""
    data = program.read_bytes()
    if b".debug_info" not in data:
        return data
    with tempfile.TemporaryDirectory() as folder:
        copy = pathlib.Path(folder) / "program"
        subprocess.run(["strip", "--strip-debug", "-o", copy, program], check=True)
        return copy.read_bytes()


def _hollow_icu(version: str) -> bytes:
    """A libicudata without data; ICU takes it for tables that it cannot read."""
    with tempfile.NamedTemporaryFile(suffix=".so") as library:
        subprocess.run([os.environ.get("CC", "cc"), "-shared", "-nostdlib", "-x", "c", "-", "-o",
                        library.name, f"-Wl,-soname,libicudata.so.{version}"], check=True,
                       input=f"const char icudt{version}_dat[64];".encode())
        return pathlib.Path(library.name).read_bytes()
