# SPDX-License-Identifier: GPL-2.0-or-later
"""The examples that need Debian's kernel: each is installed on two machines (pair.py), and serves a real client."""

import pathlib
import re

from lab import case
from pair import BOOT, Pair
from service_manager import SOURCE

EXAMPLES = "/usr/share/holdfast/examples"
COMPAT = "/usr/libexec/holdfast/compat"
PATIENCE = 600
ADDRESS = "10.1.0.100"
DISK_TOOLS = ["blkid", "cmp", "fsck", "fsck.ext4", "mkfs.ext4", "mount", "umount"]


def host_files(*paths):
    return {path: pathlib.Path(path).read_bytes() for path in paths}


class Example(Pair):
    """The cluster, with the examples where Debian has them. They need no systemd, so the guests save its time."""

    def __init__(self, lab, modules, unpacked, files=(), programs=(), luns=()):
        self.modules = modules
        examples = {f"{EXAMPLES}/{file.parent.name}/{file.name}": file.read_bytes() for file in SOURCE.glob("examples/*/*")}
        files = {**examples, **lab.modules(modules), **lab.unpacked(unpacked), **host_files("/bin/bash"), **dict(files),
                 f"{COMPAT}/cmcluster.conf": (SOURCE / "failover/compat/cmcluster.conf").read_text(), "/etc/fstab": "",
                 "/etc/boot": BOOT + f"ln -s /usr/sbin/holdfast-crm {COMPAT}/crm_master\nln -s holdfast /usr/sbin/cmmodpkg\n"}
        super().__init__(lab, "--watchdog none", member_seconds=30, bmcs=True, luns=luns, files=files, programs=programs)

    def _guest(self, number, lock, luns, bmcs):
        """/dev/vdc is a blank disk of its own."""
        own = self.lab.disk()
        self.lab.host(["/usr/sbin/mkfs.ext4", "-q", str(own.path)])
        return self.lab.guest(
            "ab"[number - 1], modules=["crc32c_generic", "ext4", *self.modules], memory_mib=384, host_network=bmcs,
            disks=[lock, own, self.lab.disk(6), *luns], files=self.files,
            networks={network: f"10.{index}.0.{number}/24" for index, network in enumerate(self.networks, 1)},
            programs=["bash", "sockline", "fence_ipmi", *self.programs])

    def booted(self, guest):
        guest.wait_up(within=PATIENCE)
        guest.start("until [ -e /var/lib/holdfast/cluster.conf ]; do sleep 2; done; exec >/dev/mark 2>&1; "
                    "lockd --cluster --priority 0 & packaged & clusterd --priority 0 & wait", name="daemons")

    def serve(self):
        pass

    def install(self, example, options, logs, check=True):
        for guest in (self.a, self.b) if logs else ():
            guest.start("exec tail -F " + " ".join(f"/var/lib/holdfast/packages/{name}.log" for name in logs), name="packages")
        return self.a.run(f"{EXAMPLES}/{example}/install --address {ADDRESS} {options}", within=3 * PATIENCE, check=check)

    def neighbour(self, name, number, **options):
        guest = self.lab.guest(name, networks={self.networks[0]: f"10.1.0.{number}/24"}, **options)
        guest.wait_up(within=PATIENCE)
        return guest

    def lose(self, guest):
        """It stands still until the other one cuts its power, and then boots."""
        guest.pause()
        guest.wait_down(by="power-cut", within=PATIENCE)


def eventually(guest, command):
    guest.run(f"until {command}; do sleep 2; done", within=PATIENCE)


def wait_next(lab, job, pattern):
    return job.wait_line(pattern, within=PATIENCE, after=lab.now())


@case("NFS: a client keeps its lock and its open file through a move and a power cut", bound=2400, guests=3)
def nfs(lab):
    pair = Example(lab, ["nfsd", "nfsv4"], [f"/usr/sbin/{name}" for name in ("rpc.nfsd", "rpc.mountd", "nfsdcld", "exportfs")]
                   + ["/var/lib/nfs/*tab"], luns=[lab.lun(64)], programs=[*DISK_TOOLS, "unshare", "mountpoint", "flock"],
                   files={**host_files("/etc/netconfig"), "/etc/services": "nfs 2049/tcp\n", "/etc/protocols": "tcp 6 TCP\n"})
    pair.install("nfs", "--disk /dev/sda --clients 10.1.0.0/24", ["nfs"])
    mount = f"mount -t nfs4 -o vers=4.2,addr={ADDRESS} {ADDRESS}:/ /mnt"
    client = pair.neighbour("c", 3, files=lab.modules(["nfsv4"]), modules=["nfsv4"], programs=["flock"])
    client.run(mount, within=PATIENCE)
    # Once a lock is lost, Linux fails each write to that open file.
    holder = client.start("exec 9>/mnt/rows && flock 9 && row=0 && while sleep 1; do row=$((row + 1)); "
                          "echo $row | dd conv=fsync status=none >&9 && echo stored $row || exit; done", name="holder")

    def check_held(server):
        eventually(server, "grep POSIX.*WRITE.*:$(stat -c %i /srv/nfs/export/rows) /proc/locks")
        last = int(wait_next(lab, holder, "^stored").text.split()[1])
        rows = server.run(f"head -n {last} /srv/nfs/export/rows", within=PATIENCE).out.split()
        lab.check(rows == [str(row + 1) for row in range(last)], f"{server.name} has the lock, and all {last} rows")

    check_held(pair.a)
    pair.a.run("holdfast package move nfs", within=PATIENCE)
    check_held(pair.b)
    pair.lose(pair.b)
    check_held(pair.a)
    pair.a.run(f"{mount} && exec 9>>/mnt/rows && ! flock -n 9", within=PATIENCE)
    lab.check(holder.status is None, "another client is refused the lock, and its holder has had no error")
    holder.kill("KILL")
    pair.a.run("exec 9>>/mnt/rows && flock 9", within=PATIENCE)


@case("LVS: a connection outlives a power cut of the director; a dead real server gets the weight 0", bound=2400, guests=4)
def lvs(lab):
    pair = Example(lab, ["ip_vs", "ip_vs_rr"], ["/sbin/ipvsadm"])
    server, client = pair.neighbour("r", 11), pair.neighbour("c", 3)
    server.start("sysctl -w net.ipv4.conf.all.arp_ignore=1 net.ipv4.conf.all.arp_announce=2 && "
                 f"ip address add {ADDRESS}/32 dev lo && exec nc -ll -p 80 -e /bin/cat")
    pair.install("lvs", "--servers 10.1.0.11,10.1.0.12 --scheduler rr --check 60", ["lvs-director"])
    eventually(pair.a, "ipvsadm -Ln | grep -cE '11:80 +Route +1|12:80 +Route +0' | grep -x 2")
    talker = client.start(f"while sleep 3; do echo hello; done | nc {ADDRESS} 80", name="talker")
    wait_next(lab, talker, "^hello")
    eventually(pair.b, "ipvsadm -Lnc | grep ESTABLISHED")
    pair.a.run(f"ip address | grep {ADDRESS}", within=PATIENCE)
    pair.lose(pair.a)
    lab.check(wait_next(lab, talker, ".").text == "hello", "the same connection goes on through b")
    client.run(f"for try in 1 2; do echo new | nc {ADDRESS} 80 | grep new || exit; done", within=PATIENCE)
    pair.b.run("holdfast package stop --with-dependants lvs-director && ! ipvsadm -Ln | grep TCP", within=PATIENCE)


def wait_mirrored(pair):
    for guest in (pair.a, pair.b):
        eventually(guest, "grep UpToDate/UpToDate /proc/drbd")


@case("DRBD: no row is lost through a broken link, a move and a power cut; old data is never promoted", bound=3000, guests=3)
def drbd(lab):
    pair = Example(lab, ["drbd"], ["/sbin/drbd[as]*", "/sbin/drbdmeta", "/lib/drbd/*-84", "/etc/drbd.conf", "/etc/drbd.d/*"],
                    programs=[*DISK_TOOLS, "jq", "logger"], files={
        "/var/lib/drbd/empty": "", "/var/lock/empty": "",
        # A guest on a busy host is too slow for DRBD's timeouts.
        "/etc/drbd.d/global_common.conf": "global { usage-count no; cmd-timeout-short 120; }\ncommon { net { ping-timeout 50; } }\n",
        "/bin/rows": "#!/bin/sh\ncd /srv/data && exec nc -ll -p 7000 -e /bin/row\n",
        "/bin/row": "#!/bin/sh\nread -r row && echo $row >>rows && sync rows && echo stored $row on $HOSTNAME\n"})
    a, b, link = pair.a, pair.b, pair.networks[1]
    for guest in (a, b):
        guest.highlight("fence-peer|[Ss]plit")
    options = "--nodes a=10.2.0.1,b=10.2.0.2 --disk /dev/vdc --program /bin/rows"
    b.run("echo precious >/dev/vdc", within=PATIENCE)
    lab.check("of b has data" in pair.install("drbd", options, [], check=False).out, "data on the other node is refused")
    b.run("dd if=/dev/zero of=/dev/vdc count=1", within=PATIENCE)
    pair.install("drbd", options, ["data", "data-mirror"])
    client = pair.neighbour("c", 3).start(
        f"row=0; while sleep 2; do row=$((row + 1)); echo $row | timeout 10 nc {ADDRESS} 7000; done", name="client")

    def check_rows(server):
        wait_next(lab, client, f"^stored .* on {server.name}")
        promised = set(re.findall(r"stored (\d+)", "\n".join(line.text for line in client.lines)))
        rows = set(server.run("cat /srv/data/rows", within=PATIENCE).out.split())
        lab.check(promised <= rows, f"{server.name} serves, and has all {len(promised)} acknowledged rows")

    check_rows(a)
    wait_mirrored(pair)
    link.drop(a, b)
    a.wait_console("fence-peer helper returned 7", within=PATIENCE, after=lab.now())
    check_rows(a)
    eventually(b, "grep -E 'cs:WFConnection.*ds:(Consistent|Outdated)' /proc/drbd")
    for command in ("holdfast package move data", "drbdadm primary data"):
        lab.check(b.run(command, within=PATIENCE, check=False).status != 0, "b has old data, and is refused")
    link.pass_(a, b)
    wait_mirrored(pair)
    eventually(a, "holdfast package move data")
    check_rows(b)
    fault = lab.now()
    pair.lose(b)
    fenced = a.wait_console("fence-peer helper returned 7", within=PATIENCE, after=fault)
    lab.check(fenced.time > b.downs[-1].time, "fence-peer says yes only after the power cut")
    check_rows(a)
    lab.until(lambda: b.power == "on", PATIENCE, "a to switch b on")
    pair.check_return()
    wait_mirrored(pair)
