# SPDX-License-Identifier: GPL-2.0-or-later
"""A guest with two paths to the LUN of LIO: open-iscsi, dm-multipath, udev and multipathd.

Each path has a network, a portal and a target port of its own. A path fails when its cable is
pulled: commands on it hang until the initiator gives the session up, and fail from then on.

    target = lio.Lio(lab, portals=2)
    guest = lab.guest("a", **multipath.hardware(lab, target))
    paths = multipath.Paths(guest, target)
    paths.fail(0)
"""

import subprocess

import lio
from lab.storage import IQN

MAP = "data"
DEVICE = f"/dev/mapper/{MAP}"

FILES = ["/sbin/multipathd", "/lib/multipath/libchecktur.so", "/lib/multipath/libprioconst.so",
         "/bin/udevadm", "/sbin/dmsetup", "/lib/udev/scsi_id", "/lib/udev/rules.d/55-dm.rules",
         "/lib/udev/rules.d/95-dm-notify.rules", "/sbin/iscsid", "/sbin/iscsiadm"]

RULES = 'KERNEL=="sd?", IMPORT{program}="scsi_id --export --whitelisted -d $devnode"\n'

# Writes take turns on the paths, so that a path without a key is met at once.
MULTIPATH_CONF = f"""
defaults {{
    reservation_key file
    find_multipaths yes
    polling_interval 1
    max_polling_interval 1
}}
blacklist_exceptions {{
    property ID_SERIAL
}}
overrides {{
    path_grouping_policy multibus
    path_selector "round-robin 0"
    path_checker tur
    detect_checker no
    prio const
    detect_prio no
    no_path_retry queue
    fast_io_fail_tmo 1
}}
multipaths {{
    multipath {{
        wwid {lio.WWID}
        alias {MAP}
    }}
}}
"""

ISCSID_CONF = """
node.conn[0].timeo.noop_out_interval = 1
node.conn[0].timeo.noop_out_timeout = 4
node.conn[0].timeo.login_timeout = 5
"""


def files(lab):
    """Of a guest that runs multipathd."""
    # Whoever cancels a thread loads it, and ldd does not know.
    unwinder = subprocess.check_output(["gcc", "-print-file-name=libgcc_s.so.1"], text=True)
    with open(unwinder.strip(), "rb") as library:
        return {**lab.unpacked(FILES), "/lib/libgcc_s.so.1": library.read(),
                "/lib/udev/rules.d/50-serial.rules": RULES, "/etc/multipath.conf": MULTIPATH_CONF,
                "/etc/iscsi/iscsid.conf": ISCSID_CONF}


def hardware(lab, target):
    """Arguments of lab.guest()."""
    return {"memory_mib": 384, "files": files(lab),
            "networks": {net: f"{lio.address(n, 2)}/24" for n, net in enumerate(target.networks)}}


class Paths:
    """The paths of a guest in this boot, numbered from 0. When it is made, DEVICE has them all."""

    def __init__(self, guest, target):
        self.guest, self.target = guest, target
        self.multipathd = None
        self.disks = {}  # path -> "sda"
        guest.run(f"""set -e
            for m in crc32c_generic sd_mod sg scsi_dh_alua iscsi_tcp dm-round-robin; do
                module $m
            done
            mkdir -p /run/lock/iscsi /etc/multipath
            echo InitiatorName={IQN}:{guest.name} >/etc/iscsi/initiatorname.iscsi
            ln -s udevadm /bin/systemd-udevd
            systemd-udevd --daemon >/dev/null 2>&1""", within=90)
        guest.start("exec iscsid -f", name="iscsid")
        for path in range(len(target.networks)):
            self._iscsiadm(path, "-o new")
            self.log_in(path)
        guest.run("udevadm settle", within=60)
        self.start_multipathd()

    def start_multipathd(self):
        """And wait until the map has all paths."""
        self.multipathd = self.guest.start("exec multipathd -d -s", name="multipathd")
        for path in range(len(self.target.networks)):
            self.wait(path, "active ready")
        self.guest.run(f"until [ -b {DEVICE} ]; do usleep 100000; done")

    def ask(self, command):
        """The answer of multipathd."""
        return self.guest.run_quietly(f"multipathd {command}").out.strip()

    def wait(self, path, state):
        """Until the kernel and multipathd's checker say that of a path."""
        line = f"{MAP} {self.disks[path]} {state}"
        self.guest.lab.until(lambda: line in self.ask("show paths raw format '%m %d %t %T'"),
                             90, f"path {path} of {self.guest.name} to be {state}")

    def wait_told(self, has_key):
        """Until multipathd has the key that is on the disk, or none."""
        key = f"{int(self.target.registrations()[0][1], 16):#x}:aptpl" if has_key else "none"
        self.guest.lab.until(lambda: self.ask(f"getprkey map {MAP}") == key and
                             self.ask(f"getprstatus map {MAP}") == str(int(has_key)),
                             60, f"multipathd to have the key {key}")

    def fail(self, path):
        """Pull its cable, and wait until the map does without it."""
        self.target.networks[path].cut(self.guest)
        self.wait(path, "failed faulty")

    def restore(self, path):
        """Put the cable back, and wait until the map uses it."""
        self.target.networks[path].heal(self.guest)
        self.wait(path, "active ready")

    def log_in(self, path):
        """A new session: a new disk of the guest, and a new initiator port."""
        self._iscsiadm(path, "--login")
        self.disks[path] = self.guest.run(f"""
            cd /sys/class/iscsi_connection
            session=$(dirname $(grep -lx {lio.address(path)} */persistent_address))/device/..
            until ls $session/target*/*/block 2>/dev/null | grep sd; do usleep 100000; done""").out

    def log_out(self, path):
        """End its session: its disk is gone."""
        self._iscsiadm(path, "--logout")

    def _iscsiadm(self, path, words):
        self.guest.run(f"iscsiadm -m node -T {lio.TARGET} -p {lio.address(path)}:3261 {words}",
                       within=60)
