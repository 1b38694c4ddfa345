# SPDX-License-Identifier: GPL-2.0-or-later
"""LIO, the kernel's own SCSI target, in a guest: what the cases with reservations share.

Its LUN is a disk of the guest, so that it outlives the guest's reset and can be slowed down from
outside. Reservations that are to survive (APTPL) lie on a second disk, written through; LIO leaves
it to whoever sets it up to read them back, so RESTORE does what targetcli would do. No package of
Debian 12 creates the directory for them, so it is missing here too unless a case asks for it. LIO
then carries out each REGISTER, and answers that it failed.
"""

import os
import re

from lab.storage import IQN

TARGET = f"{IQN}:lio"
CONFIGFS = "/sys/kernel/config/target"
STORE = f"{CONFIGFS}/core/iblock_0/lun"
SERIAL = "lab0"
# LIO makes it of the hexadecimal digits of the serial number.
WWID = "36001405ab0".ljust(33, "0")

# portal NUMBER ADDRESS INITIATOR...: a target port. An ACL for each initiator: with those that LIO
# makes up at login, registrations would go with the session.
PORTAL = f"""
portal() {{
    group={CONFIGFS}/iscsi/{TARGET}/tpgt_$1
    mkdir -p {CONFIGFS}/iscsi $group/lun/lun_0 $group/np/$2
    ln -s {STORE} $group/lun/lun_0/port
    echo 0 >$group/attrib/authentication
    echo 0 >$group/attrib/demo_mode_write_protect
    shift 2
    for name; do
        mkdir -p $group/acls/$name/lun_0
        ln -s $group/lun/lun_0 $group/acls/$name/lun_0/port
    done
    echo 1 >$group/enable
}}
"""

# The fields of the file that LIO writes, as its configfs wants them.
RESTORE = f"""
file=/var/target/pr/aptpl_{SERIAL}
[ ! -s $file ] || awk '
    /^PR_REG_START/ {{ line = ""; next }}
    /^PR_REG_END/ {{ print line; next }}
    {{ line = line (line == "" ? "" : ",") $0 }}' $file |
while read -r line; do
    echo "$line" >{STORE}/pr/res_aptpl_metadata || exit 1
    echo "restored: $line"
done
"""


def address(network, host=1):
    """In one of Lio.networks; host 1 is the target."""
    return f"10.0.{10 + network}.{host}"


class Lio:
    """The target guest. names: initiators that may log in; size_mib: of its LUN; portals: how many
    it has beside the one for the host, each at port 3261 in a network of its own; saves: it has
    the directory for APTPL."""

    def __init__(self, lab, names=("a", "b"), size_mib=16, portals=0, saves=False):
        self.lab = lab
        self.saves = saves
        self.names = [name if name.startswith("iqn.") else f"{IQN}:{name}" for name in names]
        self.disk = lab.disk(size_mib)
        self.notes = lab.disk(8)
        lab.host(["mke2fs", "-q", "-t", "ext4", str(self.notes.path)])
        self.networks = [lab.network(f"path{n}") for n in range(portals)]
        self.guest = lab.guest(
            "target", memory_mib=256, host_network=True, forwards=[3260],
            disks=[self.disk, self.notes],
            networks={net: f"{address(n)}/24" for n, net in enumerate(self.networks)},
            modules=["crc32c_generic", "ext4", "target_core_iblock", "iscsi_target_mod"])
        self.offer()

    def offer(self):
        """Set it up, as after each boot: reservations first, then the door."""
        addresses = ["0.0.0.0:3260", *(f"{address(n)}:3261" for n in range(len(self.networks)))]
        portals = "".join(f"portal {n} {where} {' '.join(self.names)}\n"
                          for n, where in enumerate(addresses, 1))
        self.guest.run(f"""{PORTAL}
            set -e
            mkdir -p /var/target {STORE}
            mount -t ext4 -o sync /dev/vdb /var/target
            {"mkdir -p /var/target/pr" if self.saves else ""}
            echo udev_path=/dev/vda >{STORE}/control
            echo {SERIAL} >{STORE}/wwn/vpd_unit_serial
            echo 1 >{STORE}/enable
            {RESTORE}
            {portals}
        """)

    def restart(self):
        """The reset button: what was only in memory is gone."""
        self.guest.reset()
        self.guest.wait_down(by="qmp")
        self.guest.wait_up()
        self.offer()

    def lun(self, initiator=None):
        """For guests' disks."""
        return self.lab.lun_of(self.guest, TARGET, initiator=initiator)

    def url(self):
        """For programs of the host."""
        return f"iscsi://127.0.0.1:{self.guest.forwarded(3260)}/{TARGET}/0"

    def numbers(self, writers):
        """What seqwrite's writers have on the medium, read behind the target's back."""
        with open(self.disk.path, "rb") as medium:
            return [int.from_bytes(os.pread(medium.fileno(), 8, 4096 * n), "little")
                    for n in range(writers)]

    def registrations(self):
        """(initiator, key) of each, in order, as the target itself has them."""
        listed = self.guest.run_quietly(f"cat {STORE}/pr/res_pr_registered_i_pts").out
        return sorted(re.findall(rf"Node: {IQN}:(\w+)\S* Key: (0x\w+)", listed))

    def port_state(self, portal, state):
        """Put a portal (0: the host's) into an ALUA group of its own: "active" or "standby"."""
        self.guest.run(f"""set -e
            group={STORE}/alua/group{portal}
            if [ ! -d $group ]; then
                mkdir $group
                echo {portal + 1} >$group/tg_pt_gp_id
                echo group{portal} >{CONFIGFS}/iscsi/{TARGET}/tpgt_{portal + 1}/lun/lun_0/alua_tg_pt_gp
            fi
            echo {dict(active=0, standby=2)[state]} >$group/alua_access_state""")

    def slow(self, iops):
        """So many reads and writes a second on the medium; 0: as fast as it goes."""
        self.lab.note(f"the medium of the target does {iops or 'all the'} operations a second")
        self.guest.qmp("block_set_io_throttle", device="disk0", bps=0, bps_rd=0, bps_wr=0,
                       iops=iops, iops_rd=0, iops_wr=0)
