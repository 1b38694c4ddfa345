# SPDX-License-Identifier: GPL-2.0-or-later
"""What the take of a disk finds out: that a LUN and its partition have grown, or that its cache keeps old pages.

The LUN is one of scsi_debug, whose size can be changed. The table is written by a SCSI command, past kernel and udev.
"""

import struct

import lockd
import multipath
from lab import case

RULES = "/lib/udev/rules.d/"
KPARTX = ["/sbin/multipath", "/sbin/kpartx", "/lib/udev/kpartx_id", RULES + "56-dm-*", RULES + "60-kpartx*"]
# The handler for ALUA fails the second path of scsi_debug.
MULTIPATH_CONF = multipath.MULTIPATH_CONF + 'devices {\n device {\n vendor Linux\n product scsi_debug\n hardware_handler "0"\n }\n}\n'
GIB = 1 << 21  # in sectors
PATIENCE = 120


def machine(lab, paths, files, sector_bytes=512):
    disk = lab.disk()
    lockd.init(lab, disk)
    node = lockd.Node(lab, "a", 1, [disk], memory_mib=384, files=files)
    node.options = "--watchdog off --lease 120s --member-timeout 60s --priority 0"
    node.guest.run(f"""set -e
        module sd_mod; module sg; module scsi_debug dev_size_mb=8 virtual_gb=1 vpd_use_hostno=0 add_host={paths} sector_size={sector_bytes}
        until [ $(ls /dev/sd? | wc -l) = {paths} ]; do usleep 100000; done""", within=PATIENCE)
    node.start(watchdog=None)
    return node.guest


def grow(guest, gib):
    """The LUN, and its one partition."""
    entry = struct.pack("<4xB3xII", 0x83, 2048, gib * GIB - 2048)
    guest.put("/tmp/table", bytes(446) + entry + bytes(48) + b"\x55\xaa")
    guest.run(f"""echo {gib} >/sys/bus/pseudo/drivers/scsi_debug/virtual_gb
        until sg_raw -s 512 -i /tmp/table /dev/sg0 2a 00 00 00 00 00 00 00 01 00; do :; done""", within=PATIENCE)


def size_under_lock(guest, device, partition):
    said = guest.run(f"holdfast lock run --device {device} x -- blockdev --getsz {partition}", within=PATIENCE).out
    return int(next(line for line in said.splitlines() if line.isdigit()))


def check_growth(lab, guest, disk, partition):
    grow(guest, 1)
    lab.check(size_under_lock(guest, disk, partition) == GIB - 2048, "a take finds a new partition")
    for gib, device in ((2, disk), (3, partition)):
        grow(guest, gib)
        lab.check(int(guest.run(f"blockdev --getsz {disk}").out) < gib * GIB, "the kernel has not noticed by itself")
        lab.check(size_under_lock(guest, device, partition) == gib * GIB - 2048, f"a take of {device} finds the new size")


@case("a SCSI disk that has grown is rescanned", bound=400)
def scsi(lab):
    check_growth(lab, machine(lab, 1, {}), "/dev/sda", "/dev/sda1")


@case("a multipath map that has grown is resized, with its partition of kpartx", bound=600)
def multipath_map(lab):
    guest = machine(lab, 2, {**multipath.files(lab), **lab.unpacked(KPARTX), "/etc/multipath.conf": MULTIPATH_CONF})
    guest.run("""module dm_mod; module dm-round-robin; mkdir -p /run/lock /etc/multipath; ln -s udevadm /bin/systemd-udevd
        systemd-udevd --daemon >/dev/null 2>&1; udevadm trigger -s block -c add; udevadm settle""", within=PATIENCE)
    guest.start("exec multipathd -d -s", name="multipathd")
    disk = guest.run("until ls /dev/mapper/3* 2>/dev/null; do sleep 1; done; udevadm settle", within=PATIENCE).out.strip()
    check_growth(lab, guest, disk, f"{disk}-part1")
    events = guest.start("exec udevadm monitor -k", name="events")
    events.wait_line("KERNEL - ", within=PATIENCE)
    size_under_lock(guest, disk, f"{disk}-part1")
    guest.run("echo change >/sys/class/mem/null/uevent")
    events.wait_line("/null", within=PATIENCE)
    lab.check(not any("/block/" in line.text for line in events.lines), "a take of an unchanged disk causes no event")


@case("with sectors of 4 KiB, a reader that holds old pages bars the take and is named", bound=400)
def old_pages(lab):
    guest = machine(lab, 1, {}, sector_bytes=4096)
    take = "holdfast lock run --device /dev/sda x -- true"
    guest.start("exec sleep 1000 </dev/sda", name="opener")
    guest.run(take, within=PATIENCE)
    # The cat of busybox puts the cache's own pages into the pipe, by sendfile.
    reader = guest.start("cat /dev/sda | { head -c 1 >/dev/null; echo holds; sleep 1000; }", name="reader")
    reader.wait_line("holds")
    lab.check("(cat)" in guest.run(f"! {take}", within=PATIENCE).out, "the take fails, and names the reader")
    reader.kill("KILL")
    guest.run(f"until {take}; do :; done", within=PATIENCE)
