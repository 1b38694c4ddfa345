# SPDX-License-Identifier: GPL-2.0-or-later
"""The keeper with btrfs, FUSE and LVM, which could upset the kernel of a host. One machine, and no daemon."""

import shlex

from lab import case

PATIENCE = 120
FILES = {
    "/etc/fstab": "",
    "/var/lib/holdfast/node-name": "a\n",
    "/var/lib/holdfast/cluster.conf": "CLUSTER_NAME box\nIO_DRAIN_TIME 0\nNODE_NAME a\nHEARTBEAT_IP 10.13.1.1\n"
                                      "NODE_NAME b\nHEARTBEAT_IP 10.13.1.2\nNODE_NAME c\nHEARTBEAT_IP 10.13.1.3\n",
    "/usr/libexec/holdfast/compat/cmcluster.conf": "",
}
# There is no udev. The rest spares an emulated processor.
LVM_CONF = """global { system_id_source = "uname" use_aio = 0 io_memory_size = 4096 }
activation { udev_sync = 0 udev_rules = 0 monitoring = 0 reserved_memory = 0 reserved_stack = 0 }
backup { backup = 0 archive = 0 }
"""
OLD, NEW, COPY = "/dev/vda", "/dev/vdb", "/dev/vdc"


class Machine:
    def __init__(self, lab, programs, files):
        self.lab = lab
        self.guest = lab.guest("a", memory_mib=384, disks=[lab.disk(160) for _ in range(3)], files={**FILES, **files},
                               programs=["keeper_ask", "mount", "umount", "unshare", *programs])
        self.guest.wait_up()
        self.run("mv /usr/bin/keeper_ask /usr/sbin")  # it looks for the keeper beside itself

    def run(self, command):
        return self.guest.run("set -e; export HOLDFAST_STATE_DIR=/var/lib/holdfast\n" + command, within=PATIENCE).out

    def awaits(self, pattern):
        return self.run(f"until keeper_ask read db | grep -E '{pattern}'; do sleep 1; done")

    def start(self, *lines):
        """Returns the keeper's report once the start has ended."""
        text = shlex.join(["package_name db", "node_name *", *lines, "fs_directory /srv/db"])
        self.run(f"printf '%s\\n' {text} | keeper_ask start db running")
        return self.awaits("^running|^halted.*ended")

    def start_with_user(self, *lines):
        """The user works in a mount namespace of its own."""
        self.lab.check(self.start(*lines).startswith("running"), f"it starts with {lines[0]}")
        user = self.guest.start("exec unshare -m sh -c 'cd /srv/db; echo in; exec sleep 1000'", name="user")
        user.wait_line("^in", within=PATIENCE)

    def halt(self):
        self.run("keeper_ask tell db halted")
        return self.awaits("^halted.*ended|^blocked")

    def check_stops(self, claim):
        report = self.halt()
        mounts = self.run("cat /proc/[0-9]*/mounts 2>/dev/null || true")
        self.lab.check(report.startswith("halted none none") and "/srv/db" not in mounts, claim)


@case("S11, S12: a btrfs stops after its devices have changed, and no copy passes for it", bound=900)
def btrfs(lab):
    it = Machine(lab, ["btrfs", "mkfs.btrfs"], lab.modules(["btrfs"]))
    lines = (f"fs_name {OLD}", "fs_type btrfs")
    it.run(f"module btrfs; mkfs.btrfs -qK {OLD}")
    it.start_with_user(*lines)
    it.run(f"btrfs replace start -KB {OLD} {NEW} /srv/db")
    it.run("until grep 'its btrfs has moved' /var/lib/holdfast/packages/db.log; do sleep 1; done")
    it.run(f"btrfs device add -K {OLD} /srv/db; btrfs device remove {NEW} /srv/db")
    it.check_stops("it stops after a replace, an add and a remove")

    it.run(f"dd if={OLD} of={COPY} bs=1M conv=fsync")
    it.start(*lines)
    it.run("keeper_ask tell db detached")
    it.awaits("^detached.*ended")
    it.run(f"umount /srv/db; mount {COPY} /srv/db; keeper_ask adopt db running")
    lab.check("something else is mounted" in it.awaits("^running|^failing|^halted"), "a clone in its place fails it")
    it.halt()

    it.run(f"mkfs.btrfs -qfK {OLD} {NEW}; btrfs device scan --forget {OLD} {NEW}")
    it.start_with_user(f"fs_name {NEW}", "fs_type btrfs")
    it.check_stops("it runs on two devices, of which the kernel knew none")
    it.run(f"dd if={NEW} of={COPY} bs=1M count=1 conv=fsync")
    lab.check("hide the copy" in it.start(*lines), "a copy of one of its devices bars the start")


@case("a stop lets a FUSE daemon write back its cache", bound=600)
def fuse(lab):
    it = Machine(lab, ["fuse2fs", "mount.fuse", "mkfs.ext4", "fsck", "fsck.ext4"], {})
    it.run(f"module fuse; module ext4; mkdir -p /sbin; cp /usr/bin/mount.fuse /sbin; mkfs.ext4 -q {OLD}")
    it.start_with_user(f"fs_name {OLD}", "fs_type fuse.fuse2fs")
    it.run("mkdir /srv/db/kept; kill -STOP $(pidof fuse2fs); keeper_ask tell db halted")
    it.run("until grep 'its FUSE daemon' /var/lib/holdfast/packages/db.log; do sleep 1; done; kill -CONT $(pidof fuse2fs)")
    it.check_stops("it stops once the daemon has ended")
    lab.check("kept" in it.run(f"mount -t ext4 {OLD} /srv/db; ls /srv/db"), "the disk has the last change")


@case("a volume group stops with a snapshot in use, after the admin's command, and under a new name", bound=900)
def lvm(lab):
    it = Machine(lab, ["mkfs.ext4", "fsck", "fsck.ext4"],
                 {**lab.unpacked(["/sbin/lvm"]), **lab.modules(["dm_snapshot"]), "/etc/lvm/lvm.conf": LVM_CONF})
    lines = ("vg shared-data", "fs_name /dev/shared-data/rows")
    it.run(f"""module dm_mod; module dm_snapshot; module ext4; mkdir -p /run/lock /backup
        lvm vgcreate shared-data {OLD} {NEW}; lvm lvcreate -L 32M -n rows shared-data; mkfs.ext4 -q /dev/shared-data/rows
        lvm lvcreate -L 8M -n spare shared-data; lvm vgchange -an shared-data
        lvm vgchange --yes --systemid b shared-data""")
    it.start_with_user(*lines)
    it.run("lvm vgs --binary -o systemid,vg_autoactivation shared-data | grep '^ *a  *0$'")
    it.run("lvm lvcreate -s -L 8M -n backup shared-data/rows; mount -t ext4 -o ro /dev/shared-data/backup /backup")
    it.guest.start("cd /backup && exec sleep 1000", name="tar")
    it.guest.start("exec sleep 1000 </dev/shared-data/backup", name="dd")
    question = it.guest.start("until [ -e /run/answer ]; do sleep 1; done | lvm lvremove shared-data/spare",
                              name="question")
    it.run("""until [ -e /run/lock/lvm/V_shared-data ]; do sleep 1; done; keeper_ask tell db halted
        until grep 'waits for a command of LVM' /var/lib/holdfast/packages/db.log; do sleep 1; done""")
    lab.check(question.status is None and it.awaits("").startswith("halting"), "the stop waits for that command")
    it.run("touch /run/answer")
    it.check_stops("it stops once that has ended")
    it.run("! ls /sys/block | grep dm-")

    it.start_with_user(*lines)
    it.run("lvm vgrename shared-data old")
    it.check_stops("it stops under a new name")
    it.run("! ls /sys/block | grep dm-")
    lab.check("does not find it" in it.start(*lines), "the former name starts nothing")
