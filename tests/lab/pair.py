# SPDX-License-Identifier: GPL-2.0-or-later
"""Two machines become a cluster as the README says, under systemd and with our units.

Each has a watchdog, two networks, the lock disk, and a disk of its own for what outlives a boot. A service
runs under `holdfast lock run`, first on b. After a boot the cases only look: the node must return by itself.
"""

import json
import time

import service_manager

# A guest on a busy host needs many seconds to start a unit.
MEMBER_SECONDS = 20
PATIENCE = 240
BOOT = """#!/bin/sh -e
chmod 755 /
mkdir -p /var/tmp /own
mount -t ext4 /dev/vdb /own
for folder in /etc/holdfast /etc/systemd/system /var/lib/holdfast; do
    mkdir -p $folder /own$folder
    mount --bind /own$folder $folder
done
[ ! -e /usr/bin/fence_ipmi ] || mv /usr/bin/fence_ipmi /usr/sbin
"""
WORK = """#!/bin/sh
trap 'echo work ends >/dev/mark; exit' TERM
echo work begins >/dev/mark
sleep 10000 & wait
"""
# No default dependencies, so that no shutdown stops it: that is left to clusterd.
SERVICE = service_manager.BARE + "[Service]\nExecStart=/usr/sbin/holdfast lock run db -- /bin/work\n"
# In place of the services that a node stands on.
BELOW = ("networking", "iscsid", "open-iscsi", "multipathd")
BELOW_UNIT = """[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/sh -c 'while [ -e /run/slow ]; do sleep 1; done'
ExecStop=/bin/sh -c 'echo "%N stops, daemons: [$$(pidof clusterd lockd)]" >/dev/mark'
"""


class Pair:
    """The cluster, formed. The service runs on b, and waits on a."""

    memory_mib = 384

    def __init__(self, lab, options, member_seconds=MEMBER_SECONDS, bmcs=False, luns=(), files=(), programs=()):
        self.lab, self.files, self.programs = lab, dict(files), programs
        self.networks = [lab.network("one"), lab.network("two")]
        lock = lab.disk()
        self.a, self.b = a, b = [self._guest(number, lock, luns, bmcs) for number in (1, 2)]
        self.booted(a)
        self.booted(b)
        if bmcs:
            self._bmcs_add()
        # The LUNs are tgtd's behind qemu: without --drain each move would wait for their command timeout.
        create = a.start("holdfast cluster create a=10.1.0.1,10.2.0.1 b=10.1.0.2,10.2.0.2 --lock /dev/vda --drain 0.5 "
                         f"--member-timeout {member_seconds} --timeout {PATIENCE} --watchdog-proof {options}",
                         name="create")
        token = create.wait_line(r"(\w{4}-){5}\w{4}$", within=PATIENCE).text.split()[-1]
        b.run(f"echo {token} | holdfast cluster join 10.1.0.1", within=PATIENCE)
        lab.check(create.wait(within=PATIENCE) == 0, "one command on each node makes the cluster")
        self.wait_whole()
        self.serve()

    def serve(self):
        self.b.run("systemctl start db", within=PATIENCE)
        self.b.wait_mark("^work begins", within=PATIENCE)
        self.a.run("systemctl start db", within=PATIENCE)

    def _guest(self, number, lock, luns, bmcs):
        own = self.lab.disk()
        self.lab.host(["/usr/sbin/mkfs.ext4", "-q", str(own.path)])
        units = {"db.service": SERVICE, "network.target": "[Unit]\n", **{f"{name}.service": BELOW_UNIT for name in BELOW}}
        units["networking.service"] += "[Unit]\nWants=network.target\nBefore=network.target\n"
        files = {"/etc/boot": BOOT, "/bin/work": WORK, **service_manager.files(),
                 **{f"{service_manager.UNITS}/{name}": text for name, text in units.items()}, **self.files}
        return self.lab.guest(
            "ab"[number - 1], watchdogs=["i6300esb"], modules=["i6300esb", "crc32c_generic", "ext4"], memory_mib=self.memory_mib,
            disks=[lock, own, *luns], files=files, host_network=bmcs,
            networks={network: f"10.{index}.0.{number}/24" for index, network in enumerate(self.networks, 1)},
            programs=["systemd", "systemctl", "sockline", *["fence_ipmi"] * bmcs, *self.programs])

    def _bmcs_add(self):
        devices = nodes = ""
        for guest in (self.a, self.b):
            bmc = self.lab.bmc(guest)
            options = {"ip": "10.0.2.2", "ipport": bmc.port, "username": bmc.user, "password": bmc.password}
            devices += f"FENCE_DEVICE bmc-{guest.name}\nFENCE_AGENT fence_ipmi\n"
            devices += "".join(f"FENCE_OPTION {name} {value}\n" for name, value in options.items())
            nodes += f"NODE_NAME {guest.name}\nFENCE_LEVEL 1 bmc-{guest.name}\n"
        self.a.put("/etc/holdfast/holdfast.conf", devices + nodes)
        self.a.run("chmod 600 /etc/holdfast/holdfast.conf")

    def booted(self, guest):
        guest.wait_up(within=PATIENCE)
        service_manager.wait_booted(self.lab, guest)

    def status(self, guest, holds=lambda status: True, what="clusterd to answer"):
        """The first status of its clusterd of which this holds."""
        def look():
            result = guest.run_quietly("""sockline /run/holdfast/clusterd.sock '{"v":1,"id":1,"op":"status"}' """
                                       ">/tmp/status && cat /tmp/status", within=PATIENCE)
            if result.status == 0 and holds(status := json.loads(result.out)):
                return status
            time.sleep(1)  # each question costs the guest much
            return None
        return self.lab.until(look, PATIENCE, f"{guest.name}: {what}")

    def wait_whole(self):
        for guest in (self.a, self.b):
            self.status(guest, lambda s: s["quorate"] and s["replicas"] == ["a", "b"] and not s["lost"],
                        "both to be members")
        self.lab.note("holds: both are members")

    def check_undisturbed(self, what):
        self.wait_whole()
        work = [(guest.name, line.text) for guest in (self.a, self.b) for line in guest.marks
                if line.text.startswith("work ")]
        self.lab.check(work == [("b", "work begins")], f"the service goes on after {what}")

    def cut_off_b(self):
        """Without the lock disk it is sure to lose."""
        self.b.hang(0)
        for network in self.networks:
            network.drop(self.a, self.b)
            network.drop(self.b, self.a)

    def heal(self):
        for network in self.networks:
            network.pass_(self.a, self.b)
            network.pass_(self.b, self.a)

    def check_takeover(self, fault, end):
        began = self.a.wait_mark("^work begins", within=PATIENCE).time
        self.lab.check(began > end, "the service begins on a after its end on b")
        self.lab.measure("from the fault to the service on a", began - fault)

    def check_proof(self, means):
        proof = self.status(self.a, lambda s: (s["nodes"][1].get("proof") or {}).get("data"), "a proof")
        self.lab.check(proof["nodes"][1]["proof"]["data"] == means, f"the proof for the data is: {means}")

    def check_return(self):
        self.booted(self.b)
        self.wait_whole()
