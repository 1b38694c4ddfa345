# SPDX-License-Identifier: GPL-2.0-or-later
"""The units as they are installed, under a real systemd: what they take away leaves what the daemons need."""

import lio
import lockd
import multipath
import service_manager
from lab import case

# The kernel makes an array without mdadm: a mirror of one disk, with no superblock.
ARRAY = """echo md0 >/sys/module/md_mod/parameters/new_array; cd /sys/block/md0/md
echo none >metadata_version; echo raid1 >level; echo 1 >raid_disks; cat /sys/block/$1/dev >new_dev
echo 0 >dev-$1/slot; echo 8192 >component_size; echo active >array_state; cd /"""
VOLUME = "dmsetup --noudevsync create data --table '0 8192 linear /dev/md0 0'"


def machine(lab, data="/dev/sg1", files=None, memory_mib=320, programs=(), **hardware):
    """A guest in which both units run. Its first LUN is the lock disk, the second is for data."""
    files = {**service_manager.files(), **(files or {})}
    files["/etc/default/watchdogd"] = 'WATCHDOGD_OPTIONS="--timeout 10"\n'
    files["/etc/default/lockd"] = f'LOCKD_OPTIONS="--node 1 --disk /dev/sg0 --guard db={data} --expiry node --lease 20s"\n'
    node = lockd.Node(lab, "a", 1, [lab.lun(), lab.lun()], files=files, memory_mib=memory_mib,
                      programs=["systemd", "systemctl", "dmsetup", *programs], **hardware)
    a = node.guest
    a.run("mkdir -p /var/tmp /etc/holdfast; chmod 755 /; module dm_mod && module raid1 && module ext4")
    a.run("holdfast key new && holdfast disk init --name lab --nodes 2 --locks 4 /dev/sg0")
    service_manager.wait_booted(lab, a)
    a.run("systemctl start lockd", within=90)
    return node


@case("under systemd: a reserved LUN, an array and a volume that its command leaves behind, a restart of lockd "
      "under a command, and an orderly stop", bound=300)
def serve(lab):
    a = machine(lab).guest
    a.run("grep '^Seccomp:.2' /proc/$(pidof lockd)/status")
    data = a.run("ls /sys/class/scsi_generic/sg1/device/block").out
    a.put("/tmp/service", f"set -e\n{ARRAY}\n{VOLUME}\nmke2fs /dev/dm-0; mount -t ext4 /dev/dm-0 /mnt\n"
                          "echo mounted; exec sleep 1000")
    command = a.start(f"exec holdfast lock run db -- sh /tmp/service {data}", name="command")
    command.wait_line("mounted", within=60)
    a.run("sg_persist --read-reservation /dev/sg1 | grep 'Write Exclusive'")
    a.run("kill -KILL $(pidof lockd)")
    a.wait_mark("lock db: taken over from a former lockd")
    a.run("systemctl start lockd", within=60)
    a.run("systemctl restart watchdogd lockd", within=60)
    lab.check(command.status is None, "the command goes on under the lockd that systemd started anew")
    a.run(f"kill -KILL {command.pid}")
    a.wait_mark("volume data: removed")
    a.wait_mark("array md0: stopped")
    lab.until(lambda: a.run("holdfast lock run db -- true", check=False).status == 0, 60, "the disk to be free")
    a.run(f"! ls /sys/block/{data}/holders | grep .")
    a.run("systemctl stop lockd watchdogd", within=60)
    a.run("grep -x inactive /sys/class/watchdog/watchdog0/state")


@case("under systemd: lockd guards a multipath device that appears after it, and reaches multipathd",
      bound=300, guests=2)
def paths(lab):
    target = lio.Lio(lab, portals=2)
    a = machine(lab, multipath.DEVICE, **multipath.hardware(lab, target)).guest
    both = multipath.Paths(a, target)
    command = a.start("exec holdfast lock run db -- sh -c 'echo held; exec sleep 1000'", name="command")
    command.wait_line("^held", within=60)
    lab.check(len(target.registrations()) == 2, "both paths have the key")
    both.wait_told(True)
    a.run(f"kill {command.pid}")
    both.wait_told(False)
    lab.until(lambda: not target.registrations(), 60, "the key to go")


@case("under systemd: a multipath device is the lock disk, and loses a path", bound=400, guests=2)
def lock_paths(lab):
    target = lio.Lio(lab, portals=2)
    a = machine(lab, **multipath.hardware(lab, target)).guest
    both = multipath.Paths(a, target)
    data = "/dev/" + a.run("ls /sys/class/scsi_generic/sg1/device/block").out
    a.run(f"systemctl stop lockd && holdfast disk init --name lab --nodes 2 --locks 4 {multipath.DEVICE} && "
          f"sed -i s,/dev/sg0,{multipath.DEVICE}, /etc/default/lockd && systemctl start lockd", within=120)
    both.fail(0)
    command = a.start(f"exec holdfast lock run db -- sh -ec 'mke2fs {data}; mount -t ext4 {data} /mnt; "
                      "echo mounted; exec sleep 1000'", name="command")
    command.wait_line("^mounted", within=90)
    a.run(f"kill -KILL {command.pid}")
    lab.until(lambda: a.run("holdfast lock run db -- true", check=False).status == 0, 120, "the disk to be free")


@case("under systemd: lockd thaws a mount, ends its writer and a sandbox that has bound it, and spares one with a copy",
      bound=300)
def frees(lab):
    a = machine(lab, programs=["fsfreeze", "systemd-run"]).guest
    data = "/dev/" + a.run("ls /sys/class/scsi_generic/sg1/device/block").out
    command = a.start(f"exec holdfast lock run db -- sh -ec 'mke2fs {data}; mount -t ext4 {data} /mnt; "
                      "echo mounted; exec sleep 1000'", name="command")
    command.wait_line("^mounted", within=90)
    a.run("mkdir /run/volume && systemd-run --unit copy -p ProtectSystem=strict -p Type=exec sleep 1000 && "
          "systemd-run --unit volume -p BindPaths=/mnt:/run/volume -p Type=exec sleep 1000 && fsfreeze --freeze /mnt",
          within=60)
    writer = a.start("cd /mnt; echo writes; echo row >row; exec sleep 1000", name="writer")
    writer.wait_line("^writes", within=60)
    a.run(f"kill -KILL {command.pid}")
    a.wait_mark("was frozen, and is thawed", within=90)
    lab.until(lambda: a.run("holdfast lock run db -- true", check=False).status == 0, 120, "the disk to be free")
    lab.until(lambda: writer.status is not None, 30, "the writer to end")
    a.run("systemctl is-active copy && ! systemctl is-active volume")


@case("under systemd: lockd stands still, and watchdogd resets the machine itself", bound=200)
def reset(lab):
    node = machine(lab)
    node.kill("STOP")
    node.guest.wait_down(by=("sysrq", "reboot"), within=60)


@case("under systemd: arbiterd, as a user of its own, keeps a cluster over a restart", bound=300)
def arbiter(lab):
    a = lab.guest("a", files=service_manager.files(), memory_mib=320, programs=["systemd", "systemctl"])
    a.run("mkdir -p /var/tmp /etc/holdfast; chmod 755 /")
    service_manager.wait_booted(lab, a)
    a.run("systemctl start arbiterd && holdfast key new && holdfast arbiter key alpha | holdfast arbiter add", within=90)
    a.run("systemctl restart arbiterd && holdfast arbiter list | grep alpha", within=90)
