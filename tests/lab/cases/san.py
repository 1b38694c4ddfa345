# SPDX-License-Identifier: GPL-2.0-or-later
"""A package on two machines (pair.py) that name and map their disks as Debian does: by udev, multipathd and kpartx."""

import multipath
import service_manager
from lab import case
from pair import PATIENCE, Pair

RULES = "/lib/udev/rules.d/"
UDEV = ["/sbin/lvm", "/sbin/dmsetup", "/bin/udevadm", "/lib/udev/scsi_id",
        *(RULES + name for name in ("55-dm*", "56-lvm*", "60-block*", "60-persistent-storage.rules", "60-persistent-storage-dm*", "95-dm*"))]
KPARTX = ["/sbin/kpartx", "/lib/udev/kpartx_id", RULES + "56-dm-*", RULES + "60-kpartx*"]
FILES = {
    "/etc/fstab": "",
    "/etc/lvm/lvm.conf": 'global { system_id_source = "uname" }\nactivation { monitoring = 0 }\n',
    "/usr/libexec/holdfast/compat/cmcluster.conf": (service_manager.SOURCE / "failover/compat/cmcluster.conf").read_text(),
}
FORMAT = "mkfs.ext4 -q /dev/vg/rows && lvm vgchange -an vg"
ADD = "holdfast package add db --node b --node a --vg vg --fs /dev/vg/rows:/srv/db --set script_log_file=/run/log.txt"


class Stock(Pair):
    """udev runs, and no service yet."""

    memory_mib = 640

    def __init__(self, lab, luns, files, programs=()):
        super().__init__(lab, "--watchdog 60", luns=luns, files={**FILES, **lab.unpacked(UDEV), **files},
                         programs=["fsck", "fsck.ext4", "mkfs.ext4", "mount", "umount", "blkid", "realpath", *programs])

    def booted(self, guest):
        super().booted(guest)
        run(guest, """module dm_mod; mkdir -p /run/lock /etc/multipath
            ln -s holdfast /usr/sbin/cmapplyconf; ln -s udevadm /bin/systemd-udevd
            systemd-udevd --daemon >/dev/null 2>&1; udevadm trigger -s block -c add; udevadm settle""")

    def serve(self):
        pass

    def on_both(self, command):
        for guest in (self.a, self.b):
            run(guest, command)

    def maps(self, count):
        """Start multipathd. Returns its devices."""
        for guest in (self.a, self.b):
            guest.start("module dm-round-robin; exec multipathd -d -s", name="multipathd")
        self.on_both(f"until [ $(ls /dev/mapper/3* | wc -l) = {count} ]; do sleep 1; done")
        return run(self.a, "ls /dev/mapper/3*").split()

    def check_moves(self):
        """From b, and back."""
        run(self.b, "echo one >/srv/db/rows && holdfast package move db a")
        run(self.a, "echo two >>/srv/db/rows && holdfast package move db b")
        self.lab.check(self.b.fetch("/srv/db/rows") == b"one\ntwo\n", "it moves there and back with its data")


def run(guest, command):
    return guest.run(command, within=PATIENCE).out


@case("a package on a partition of a multipath device moves, and holdfast pr reads that device", bound=900, guests=2)
def partition(lab):
    pair = Stock(lab, [lab.lun(64)] * 2, {**multipath.files(lab), **lab.unpacked(KPARTX)})
    a, b = pair.a, pair.b
    disk, = pair.maps(1)
    run(a, rf"printf 'n\np\n1\n\n\nw\n' | fdisk {disk}; sync")
    pair.on_both(f"kpartx -a -p -part {disk}")
    run(a, f"lvm vgcreate vg {disk}-part1 && lvm lvcreate -L 32M -n rows vg && {FORMAT}")
    lab.check("keeps no writer out" not in run(a, f"{ADD} --disk {disk} -- /bin/work 2>&1"), "the guard is trusted")
    pair.check_moves()
    run(a, f"""set -e; holdfast status | grep -c 'active volume' | grep -x 0
        dmsetup create user --table '0 8 linear {disk}-part1 0'; holdfast status | grep 'active volume'; dmsetup remove user""")
    run(a, f"holdfast pr keys {disk} && holdfast package stop db")
    lab.check("belongs to one path" in run(a, f"! holdfast pr preempt {disk} 0x2 --key 0x1 --register 2>&1"), "no key is left on one path")
    run(b, f"dmsetup create user --table '0 8 linear {disk}-part1 0'")
    lab.check("is in use" in run(b, "! holdfast lock run db -- true 2>&1"), "a partition that is in use bars the lock")
    run(b, f"dmsetup remove user && holdfast lock run db -- dmsetup create user --table '0 8 linear {disk}-part1 0'")
    left = run(b, "dmsetup ls")
    lab.check("user" not in left and "part1" in left, "a release ends the user of a partition, and not the partition")


def retire(lab, pair, sound, dead, fault):
    """The fault is a command in the dead disk's folder of sysfs."""
    a, b = pair.a, pair.b
    pair.on_both("module raid1; module dm_raid")
    run(a, f"lvm vgcreate vg {sound} {dead} && lvm lvcreate --type raid1 --nosync -L 32M -n rows vg && {FORMAT}")
    run(a, f"{ADD} --disk {sound} --disk {dead} -- /bin/work")
    began = lab.now()
    pair.on_both(f"cd /sys/block/$(basename $(realpath {dead})) && {fault}")
    for guest in (a, b):
        guest.wait_mark("data disk .* is lost", within=PATIENCE, after=began)
    run(b, "lvm vgreduce --removemissing --force vg && lvm lvconvert -y -m0 vg/rows && holdfast package stop db")
    lab.check(b"is dead, and counts as free" in b.fetch("/run/log.txt"), "the package's log tells of the dead disk")
    pair.on_both(f"udevadm settle; test -b {dead}")
    run(b, f"umask 077; grep -v {dead} /var/lib/holdfast/cluster.conf >/root/next.conf && cmapplyconf -f -C /root/next.conf")
    run(b, "until holdfast package start db -n b; do sleep 5; done")
    pair.check_moves()


@case("a disk keeps its name through an outage; a dead half of a mirror is retired without a reset", bound=900, guests=2)
def mirror(lab):
    pair = Stock(lab, [lab.lun(64), lab.lun(64)], lab.modules(["dm_raid", "raid1"]))
    retire(lab, pair, *run(pair.a, "ls /dev/disk/by-id/wwn-*").split(), "echo offline >device/state")


@case("so is a multipath device without a path, which still opens", bound=900, guests=2)
def pathless(lab):
    pair = Stock(lab, [lab.lun(64), lab.lun(64)] * 2, {**multipath.files(lab), **lab.modules(["dm_raid", "raid1"])})
    retire(lab, pair, *pair.maps(2), "echo offline | tee slaves/*/device/state; multipathd disablequeueing map $(cat dm/name)")


@case("status tells of a broken mirror, and only the admin starts on its stale half", bound=900, guests=2)
def stale(lab):
    pair = Stock(lab, [lab.lun(64), lab.lun(64)], lab.modules(["dm_raid", "raid1"]))
    b = pair.b
    pair.on_both("module raid1; module dm_raid")
    run(b, "lvm vgcreate vg /dev/sda /dev/sdb && lvm lvcreate --type raid1 -L 16M -n rows vg && "
           f"until dmsetup status vg-rows | grep ' AA '; do sleep 1; done && {FORMAT} && {ADD} -- /bin/work")
    lab.check("mirror" not in run(b, "holdfast status; true"), "status is silent on a sound mirror")
    run(b, """echo one >/srv/db/rows; sync; echo offline >/sys/block/sdb/device/state
        echo two >>/srv/db/rows; sync; echo running >/sys/block/sdb/device/state""")
    lab.check("mirror" in run(pair.a, "! holdfast status"), "and tells of a broken one")
    run(b, "holdfast package stop db && echo 1 >/sys/block/sda/device/delete")
    lab.check("newest data" in run(b, "holdfast package maintain db; ! holdfast package start db -n b 2>&1"), "its last node refuses it")
    run(b, "lvm vgreduce --removemissing --force vg && holdfast package start db -n b")
    lab.check(b.fetch("/srv/db/rows") == b"one\n", "the admin can go on with what is left")


@case("a move waits while another volume writes its cache, and needs no room for LVM's archive", bound=900, guests=2)
def flush(lab):
    pair = Stock(lab, [lab.disk(512)], {})
    a, b = pair.a, pair.b
    run(b, f"""set -e; echo 80 >/proc/sys/vm/dirty_ratio; echo 70 >/proc/sys/vm/dirty_background_ratio
        echo 16 >/sys/block/vdc/queue/max_sectors_kb; lvm vgcreate vg /dev/vdc; lvm lvcreate -L 16M -n rows vg
        lvm lvcreate -L 400M -n dumps vg; mkfs.ext4 -q -b 4096 /dev/vg/dumps; {FORMAT}
        {ADD} -- /bin/work; mkdir /dumps; mount /dev/vg/dumps /dumps""")
    run(a, "mkdir -p /etc/lvm/archive && mount -t tmpfs -o size=4k full /etc/lvm/archive && ! cat /dev/zero >/etc/lvm/archive/full")
    b.throttle(2, 1000000)
    run(b, "dd if=/dev/zero of=/dumps/big bs=1M count=150")
    a.run("holdfast package move db a --timeout 450", within=500)
    lab.check(str(150 << 20) in run(a, "mkdir /dumps && mount /dev/vg/dumps /dumps && ls -l /dumps"), "the file is whole")
    b.stays_up(10)


@case("a release ends a mounted origin before its snapshot, which so stays as it was", bound=900, guests=2)
def snapshot(lab):
    a = Stock(lab, [lab.lun(64), lab.lun(64)], lab.modules(["dm_snapshot"])).a
    before = run(a, """set -e; { module dm_snapshot; mkdir /rows; lvm vgcreate vg /dev/sda /dev/sdb
        lvm lvcreate -L 8M -n rows vg /dev/sda; mkfs.ext4 -q /dev/vg/rows
        lvm lvcreate -s -pr -L 12M -n old vg/rows /dev/sdb; } >/dev/null 2>&1; md5sum /dev/vg/old""").strip()
    for first, second in (("sda", "sdb"), ("sdb", "sda")):
        run(a, f"lvm vgchange -an vg && holdfast lock run --device /dev/{first} --device /dev/{second} job -- "
               "sh -c 'lvm vgchange -ay vg && mount /dev/vg/rows /rows && head -c 1000000 /dev/urandom >>/rows/new'")
        lab.check("vg-" not in run(a, "dmsetup ls"), "no volume is left")
        lab.check(before in run(a, "lvm vgchange -ay vg && md5sum /dev/vg/old"), f"it is unchanged if {first} is freed first")


def btrfs_pair(lab):
    """Returns the pair, and the command that replaces its disk."""
    pair = Stock(lab, [lab.lun(16384), lab.lun(16384)], lab.modules(["btrfs"]), ["btrfs", "mkfs.btrfs", "fallocate"])
    pair.on_both("module btrfs")
    old, new = run(pair.a, "ls /dev/disk/by-id/wwn-*").split()
    run(pair.b, f"mkfs.btrfs -qK -L rows {old}")
    pair.on_both("udevadm trigger -s block; udevadm settle")
    run(pair.b, f"""set -e
        holdfast package add db --node b --node a --disk {old} --disk {new} --fs LABEL=rows:/srv/db:btrfs \\
            --set script_log_file=/run/log.txt -- /bin/work
        fallocate -l 2500M /srv/db/big; sync; cd /sys/fs/cgroup; echo +io >cgroup.subtree_control; mkdir slow
        echo "$(cat /sys/block/$(basename $(realpath {old}))/dev) rbps=4000000" >slow/io.max
        echo +io >slow/cgroup.subtree_control; mkdir slow/in""")
    return pair, f"replace start -KB {old} {new}"


def upkeep_begin(guest, command):
    """It reads slowly, as if the disk were large."""
    count = "$(sed -n 's/.*rbytes=\\([0-9]*\\).*/\\1+/p' /sys/fs/cgroup/slow/io.stat) 0"
    before = int(run(guest, f"echo $(({count}))"))
    guest.start(f"echo 0 >/sys/fs/cgroup/slow/in/cgroup.procs; exec btrfs {command} /srv/db", name=command.split()[0])
    run(guest, f"until [ $(({count})) -gt {before + (16 << 20)} ]; do sleep 1; done")


@case("a move cancels a scrub and a replace of btrfs, which no signal ends", bound=900, guests=2)
def scrub(lab):
    pair, replacing = btrfs_pair(lab)
    for command in ("scrub start -B", replacing):
        upkeep_begin(pair.b, command)
        pair.check_moves()
    lab.check("replace is cancelled" in run(pair.b, "cat /run/log.txt"), "the package's log says so")


@case("a btrfs is taken over in the midst of a replace", bound=900, guests=2)
def replace(lab):
    pair, replacing = btrfs_pair(lab)
    upkeep_begin(pair.b, replacing)
    run(pair.b, "echo one >/srv/db/rows; sync")
    began = lab.now()
    pair.b.power_cut()
    pair.b.wait_down()
    pair.a.wait_mark("^work begins", within=PATIENCE, after=began)
    lab.check(pair.a.fetch("/srv/db/rows") == b"one\n", "it has its data")
