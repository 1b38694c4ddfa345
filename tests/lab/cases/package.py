# SPDX-License-Identifier: GPL-2.0-or-later
"""A package on two machines (pair.py): LVM on a guarded LUN, ext4, an address, and a unit of systemd.

It runs on b first. A client on a never stops sending numbered rows to the address. The server acknowledges a
row when it is on the disk.
"""

import re

import service_manager
from lab import case
from pair import PATIENCE, Pair

PACKAGE = """package_name db
node_name b
node_name a
script_log_file /run/log.txt
disks_only yes
vg shared-data
fs_name /dev/shared-data/rows
fs_directory /srv/db
fs_type ext4
ip_subnet 10.1.0.0/24
ip_address 10.1.0.100
systemd_unit rows.service
unit_start_timeout 240
unit_halt_timeout 240
unit_monitor_interval 60
unit_monitor_timeout 240
systemd_unit user.service
unit_start_timeout 240
unit_halt_timeout 240
unit_monitor_timeout 240
"""
FILES = {
    "/etc/db.conf": PACKAGE,
    "/usr/libexec/holdfast/compat/cmcluster.conf": (service_manager.SOURCE / "failover/compat/cmcluster.conf").read_text(),
    "/etc/fstab": "",
    # There is no udev. The rest spares an emulated processor.
    "/etc/lvm/lvm.conf": 'global { system_id_source = "uname" use_aio = 0 io_memory_size = 4096 }\n'
                         "activation { udev_sync = 0 udev_rules = 0 monitoring = 0 reserved_memory = 0 reserved_stack = 0 }\n"
                         "backup { backup = 0 archive = 0 }\n",
    f"{service_manager.UNITS}/rows.service":
        "[Service]\nWorkingDirectory=/srv/db\n"
        "ExecStart=/bin/sh -c 'echo work begins >/dev/mark; exec nc -ll -p 7000 -e /bin/row'\n",
    # Only the package says that it needs rows.service.
    f"{service_manager.UNITS}/user.service":
        "[Unit]\nAfter=multi-user.target\n[Service]\nExecStart=/bin/sleep 10000\n"
        "ExecStop=/bin/sh -c 'echo its user finds rows $$(systemctl is-active rows) >/dev/mark'\n",
    "/bin/row": """#!/bin/sh
read -r row || exit
if echo $row >>rows && sync rows; then echo stored $row on $HOSTNAME; else echo work fails >/dev/mark; fi
""",
}
CLIENT = "row=0; while sleep 2; do row=$((row + 1)); echo $row | timeout 20 nc 10.1.0.100 7000; done"
DAEMONS = ("packaged", "clusterd", "lockd", "watchdogd")


class Served(Pair):
    """The package runs on b, and the client has answers."""

    def __init__(self, lab, watchdog_seconds, spare_disks=0, spare_luns=0, **options):
        super().__init__(lab, f"--watchdog {watchdog_seconds} --guard db=/dev/sda",
                         luns=[*(lab.lun(64) for _ in range(1 + spare_luns)), *(lab.disk(32) for _ in range(spare_disks))],
                         member_seconds=40,
                         files={**FILES, **lab.unpacked(["/sbin/lvm", "/sbin/dmsetup"]), **lab.modules(["dm_snapshot"])},
                         programs=["fsck", "fsck.ext4", "mkfs.ext4", "mount", "umount", "blkid", "realpath"], **options)

    def booted(self, guest):
        super().booted(guest)
        guest.run("module dm_mod; module dm_snapshot", within=PATIENCE)

    def serve(self):
        self.a.run("lvm vgcreate shared-data /dev/sda && lvm lvcreate -L 32M -n rows shared-data && "
                   "mkfs.ext4 -q /dev/shared-data/rows && lvm vgchange -an shared-data", within=PATIENCE)
        self.a.run("holdfast package add /etc/db.conf", within=2 * PATIENCE)
        self.client = self.a.start(CLIENT, name="client")
        self.wait_stored("b")

    def wait_stored(self, node):
        return self.client.wait_line(f"^stored .* on {node}", within=PATIENCE, after=self.lab.now()).time

    def check_undisturbed(self, what):
        self.wait_stored("b")
        super().check_undisturbed(what)

    def check_rows(self):
        self.wait_stored("a")
        promised = re.findall(r"stored (\d+) on", "\n".join(line.text for line in self.client.lines))
        rows = self.a.fetch("/srv/db/rows").decode().split()
        self.lab.check(all(rows.count(row) == 1 for row in promised),
                       f"each of {len(promised)} acknowledged rows is there, once")

    def check_b_is_out(self):
        for command, claim in (("ls /sys/block/sda/holders | grep .", "b has no volume"),
                               ("ip address | grep 10.1.0.100", "b has not the address"),
                               ("lvm vgchange -ay shared-data", "LVM on b refuses the group"),
                               ("dd if=/dev/zero of=/dev/sda count=1 oflag=direct", "the disk refuses b")):
            self.lab.check(self.b.run(command, within=PATIENCE, check=False).status != 0, claim)
        self.b.run("systemctl start rows 2>&1 | grep 'Assertion failed'", within=PATIENCE)


@case("LVM, ext4, an address and a unit move to the other node, and no row is lost", bound=1200, guests=2)
def moves(lab):
    pair = Served(lab, 30)
    pair.a.run("holdfast package move db", within=PATIENCE)
    pair.check_rows()
    pair.check_b_is_out()
    pair.a.run("lvm vgs --binary -o systemid,vg_autoactivation shared-data | grep '^ *a  *0$'", within=PATIENCE)


@case("a backup of a snapshot does not cost the node; a second group of the name is told apart; a volume that is not guarded blocks",
      bound=1500, guests=2)
def volumes(lab):
    pair = Served(lab, 30, spare_disks=1)
    a, b = pair.a, pair.b
    b.run("lvm lvcreate -s -L 8M -n backup shared-data/rows && mkdir /backup && mount -o ro /dev/shared-data/backup /backup",
          within=PATIENCE)
    b.start("cd /backup && exec sleep 1000", name="tar")
    b.start("exec sleep 1000 </dev/shared-data/backup", name="dd")
    a.run("lvm vgcreate --yes --systemid b --devices /dev/vdc shared-data /dev/vdc", within=PATIENCE)
    b.run("lvm pvscan --cache; holdfast package stop db", within=PATIENCE)
    lab.check(not any("has failed" in line.text for line in b.marks), "the stop succeeds")
    b.run("sed 's/^package_name db/package_name unguarded/' /etc/db.conf | holdfast-keeper --validate 2>&1 | grep 'two of that name'",
          within=PATIENCE)
    a.run("holdfast package start --node a db", within=PATIENCE)
    b.run("lvm vgremove --devices /dev/vdc shared-data", within=PATIENCE)
    pair.check_rows()
    pair.check_b_is_out()
    a.run("lvm vgextend shared-data /dev/vdc && lvm lvcreate -L 8M -n more shared-data /dev/vdc && "
          "mkswap /dev/shared-data/more && swapon /dev/shared-data/more", within=PATIENCE)
    fault = lab.now()
    b.start("holdfast package move db", name="move")
    a.wait_down(within=2 * PATIENCE)
    lab.check(not any(line.time > fault and line.text == "work begins" for line in b.marks), "b waits for the end of a")
    lab.check(not any("takes the disks away" in line.text for line in a.marks), "a keeps its lock to the end")


@case("a group moves after vgextend, once LVM has its answer; a suspended volume stops", bound=1200, guests=2)
def upkeep(lab):
    pair = Served(lab, 30, spare_disks=2)
    a, b = pair.a, pair.b
    a.run("mkdir -p /run/lvm; lvm vgs; lvm vgs; grep sda /run/lvm/hints", within=PATIENCE)
    b.run("lvm vgextend shared-data /dev/vdc && lvm lvcreate -L 8M -n old shared-data /dev/vdc && "
          "lvm vgcreate other /dev/vdd && lvm lvcreate -L 8M -n old other", within=PATIENCE)
    for command, group in (("lvremove shared-data/old", "shared-data"), ("vgremove other", "other")):
        b.start(f"until [ -e /run/{group}.answer ]; do sleep 1; done | lvm {command}", name=group)
        b.run(f"until [ -e /run/lock/lvm/V_{group} ]; do sleep 1; done", within=PATIENCE)
    move = a.start("holdfast package move db", name="move")
    b.run("until grep 'waits for a command of LVM' /run/log.txt; do sleep 1; done", within=PATIENCE)
    lab.check(not any(line.text == "work begins" for line in a.marks), "the move waits for the question about its group")
    b.run("touch /run/shared-data.answer")
    lab.check(move.wait(within=PATIENCE) == 0, "it goes on when that command has ended")
    pair.check_rows()
    lab.check(not any("has failed" in line.text or "timed out" in line.text for line in b.marks), "the stop succeeds")
    b.run("pidof lvm")
    a.run("dmsetup suspend shared--data-rows && holdfast package stop db", within=PATIENCE)
    lab.check(any("is resumed" in line.text for line in a.marks), "a volume that is suspended is resumed for the stop")


@case("S11: a group that the admin has made anew is stopped, and so is the old one", bound=1200, guests=2)
def regroup(lab):
    pair = Served(lab, 30, spare_disks=1)
    b = pair.b
    b.run("holdfast package maintain db && systemctl stop rows && umount /srv/db && lvm vgrename shared-data old && "
          "lvm vgcreate shared-data /dev/vdc && lvm lvcreate -L 8M -n raw shared-data", within=PATIENCE)
    user = b.start("exec 3<>/dev/shared-data/raw; echo open; exec sleep 1000", name="user")
    user.wait_line("^open", within=PATIENCE)
    b.run("holdfast package stop db && ! ls /sys/block | grep dm-", within=PATIENCE)


@case("S8: a group moves beside its clone, a disk that hangs, and broken settings of LVM", bound=1200, guests=2)
def neighbours(lab):
    pair = Served(lab, 30, spare_luns=1, spare_disks=1)
    a, b = pair.a, pair.b
    b.run("lvm lvcreate -s -L 8M -n backup shared-data/rows && lvm vgcreate other /dev/vdc && "
          "dd if=/dev/sda of=/dev/sdb bs=1M count=2 iflag=direct oflag=direct", within=PATIENCE)
    for guest in (a, b):
        guest.hang(4)
        guest.start("dd if=/dev/vdc of=/dev/null iflag=direct bs=64k")  # qemu lets the first read through
        guest.start("sleep 2; lvm pvs --readonly")
    a.run("sleep 5; holdfast package move db", within=PATIENCE)
    pair.check_rows()
    lab.check(all(guest.run("pidof lvm", check=False).status == 0 for guest in (a, b)), "LVM hangs if it reads all disks")
    lab.check(not any("without LVM" in line.text for line in b.marks), "LVM has stopped the group")
    a.put("/etc/lvm/lvmlocal.conf", "devices { filter = [ }\n")
    a.run("holdfast package stop db && [ ! -e /dev/shared-data/rows ] && ! ls /sys/block/sda/holders | grep .", within=PATIENCE)
    a.run("rm /etc/lvm/lvmlocal.conf && holdfast package start --node a db", within=PATIENCE)
    pair.check_rows()
    lab.check(not any("has failed" in line.text for line in a.marks + b.marks), "nothing has failed")


@case("a disk is known by its identifier: under names that no node sees together, and as /dev/sgN",
      bound=1200, guests=2)
def names(lab):
    pair = Served(lab, 30, spare_luns=1)
    a, b = pair.a, pair.b
    add = "holdfast package add {0} --node {1} --set auto_run=no --set fs_name={2} --set fs_directory=/srv/{0}"
    a.run("ln -s sdb /dev/one && " + add.format("x", "a", "/dev/one"), within=PATIENCE)
    b.run("module sg; ln -s sdb /dev/two && ln -s sda /dev/three", within=PATIENCE)
    for command, words in ((add.format("y", "b", "/dev/two"), "same device as /dev/one of package x on a (naa"),
                           ("holdfast package add raw --node b --disk /dev/sg1 -- sleep 900", "package x uses that disk"),
                           (add.format("z", "b", "/dev/three"), "is guarded for db")):
        b.run(f"{command} 2>&1 | tee /dev/stderr | grep -F '{words}'", within=PATIENCE)
    pair.check_undisturbed("the refusals")


@case("a node stands still, its BMC cuts its power, the package moves with all rows, and the node returns",
      bound=1200, guests=2)
def power(lab):
    pair = Served(lab, 300, bmcs=True)
    fault = lab.now()
    pair.b.pause()
    pair.b.wait_down(by="power-cut", within=PATIENCE)
    lab.measure("from the fault to the first row on a", pair.wait_stored("a") - fault)
    lab.until(lambda: pair.b.power == "on", PATIENCE, "a to switch b on")
    pair.check_return()
    pair.check_b_is_out()
    pair.check_rows()


@case("the package outlives a restart of each daemon, and a live detach; a poweroff hands it over",
      bound=1500, guests=2)
def detached(lab):
    pair = Served(lab, 30)
    b = pair.b
    for daemon in DAEMONS:
        b.run(f"systemctl restart {daemon}", within=PATIENCE)
        pair.check_undisturbed(f"a restart of {daemon}")
    b.run(f"holdfast package detach && systemctl stop {' '.join(DAEMONS)}", within=PATIENCE)
    # Not watchdogd: the kernel has a thread of that name.
    b.run("! pidof holdfast-keeper packaged clusterd lockd && ip address | grep -A1 10.1.0.100 | grep 'valid_lft forever'")
    pair.wait_stored("b")
    b.run("systemctl start clusterd && holdfast package attach", within=PATIENCE)
    b.run("holdfast lock show db | grep held", within=PATIENCE)
    pair.check_undisturbed("a live detach")
    b.start("systemctl start --no-block poweroff.target", name="poweroff")
    b.wait_down(by="poweroff", within=PATIENCE)
    lab.check("its user finds rows active" in [line.text for line in b.marks], "the units stop in the order of the package")
    pair.check_rows()
    lab.check(not pair.status(pair.a)["nodes"][1].get("proof"), "b has left, and was never lost")
