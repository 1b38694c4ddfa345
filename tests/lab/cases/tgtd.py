# SPDX-License-Identifier: GPL-2.0-or-later
"""Writes that tgtd still has, behind the kernel's own iSCSI initiator (S5, S7)."""

import lockd
import multipath
from lab import case
from lab.storage import IQN

HELD = "tgtd has not ended an earlier command"
LOCK_DISK, DATA_DISK = "/dev/sda", "/dev/sdb"


def log_in(lab, guest, luns):
    """The targets want CHAP. Only the kernel is told the password."""
    guest.run(f"""set -e
        for m in crc32c_generic sd_mod sg iscsi_tcp; do module $m; done
        mkdir -p /run/lock/iscsi
        echo InitiatorName={IQN}:{guest.name} >/etc/iscsi/initiatorname.iscsi""", within=90)
    guest.start("exec iscsid -f", name="iscsid")
    lab.tgtadm("--op new --mode account --user lab --password twelve-letters")
    for target, (lun, device) in enumerate(luns, 1):
        lab.tgtadm(f"--op bind --mode account --tid {target} --user lab")
        guest.run(f"""set -e
            node="iscsiadm -m node -T {lun.iqn} -p {lun.portal.replace('127.0.0.1', '10.0.2.2')}"
            $node -o new
            $node -o update -n node.session.auth.authmethod -v CHAP
            $node -o update -n node.session.auth.username -v lab
            $node -o update -n node.session.auth.password -v twelve-letters
            $node --login
            until [ -b {device} ]; do usleep 100000; done""", within=90)


@case("a take, and a lock disk after a broken session, wait for the write that tgtd holds", bound=400)
def held_write(lab):
    lock, data = lab.lun(), lab.lun()
    node = lockd.Node(lab, "a", 1, [], device=LOCK_DISK, host_network=True, memory_mib=384,
                      files=multipath.files(lab))
    guest = node.guest
    log_in(lab, guest, [(lock, LOCK_DISK), (data, DATA_DISK)])
    guest.run(f"holdfast disk init --name lab --nodes 4 {LOCK_DISK}", within=60)
    node.options = f"--lease 60s --io-timeout 2s --drain 100 --priority 0 --guard db={DATA_DISK}"
    node.start(watchdog="--timeout 30")

    def write():
        guest.start(f"dd if=/dev/urandom of={DATA_DISK} bs=4096 count=1 oflag=direct", name="dd")

    guest.run("holdfast lock run db -- true", within=60)
    with lab.write_held(data, write):
        take = guest.start("holdfast lock run db -- true", name="take")
        take.wait_line(HELD, within=60)
    lab.check(take.wait(60) == 0, "the take goes on when the write has landed")

    with lab.write_held(lock):
        before = lock.path.read_bytes()
        lab.tgtadm("--op delete --mode conn --tid 1 --sid 1 --cid 0")
        told = lab.now()
        lab.until(lambda: any(line.time > told and HELD in line.text for line in node.lockd.lines),
                  40, "lockd to tell of the write")
        lab.check(lock.path.read_bytes() == before, "no newer write has overtaken it")
    guest.run("holdfast lock run db -- true", within=60)


@case("tgtd lets a stranger's WRITE SAME through, and no kernel with a lockd sends one", bound=300)
def write_same(lab):
    disk, data = lab.disk(), lab.lun()
    lockd.init(lab, disk)
    node = lockd.Node(lab, "a", 1, [disk, data], programs=["blkdiscard"])
    guest = node.guest

    def zeroes():
        with open(data.path, "r+b") as medium:
            medium.write(b"x" * 4096)
        guest.run("/usr/bin/blkdiscard -f -z -l 1M /dev/sda", check=False)
        return data.path.read_bytes()[0] == 0

    url = f"iscsi://{data.portal}/{data.iqn}/1"
    lab.check(lab.host(["holdfast", "pr", "reserve", "--register", "--key", "0x7", url]).status == 0,
              "another initiator reserves it")
    lab.check(zeroes(), "the kernel zeroes blocks of a disk that another has reserved")
    node.start("--guard db=/dev/sda")
    lab.until(lambda: node.ask("status")["guards"][0]["disks"][0]["paths_ok"], 60, "the path")
    guest.run("echo 1 >/sys/block/sda/device/rescan")
    lab.check(not zeroes(), "it cannot any more, not even after a rescan")


@case("a lock disk on a device that is mapped onto tgtd is unfit, and lockd serves it with a warning", bound=300)
def mapped(lab):
    device = "/dev/dm-0"
    node = lockd.Node(lab, "a", 1, [lab.lun()], device=device, files=lab.unpacked(["/sbin/dmsetup"]))
    node.guest.run(f"""set -e
        module dm-round-robin
        dmsetup create --noudevsync lock --table "0 $(cat /sys/block/sda/size) linear /dev/sda 0"
        holdfast disk init --name lab --nodes 4 {device}
        holdfast disk doctor --as lock {device} | grep 'unfit .*behind multipath, a partition'""", within=120)
    node.start()
    lab.check(any("undo a newer one" in line.text for line in node.lockd.lines), "lockd warns")
