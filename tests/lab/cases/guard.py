# SPDX-License-Identifier: GPL-2.0-or-later
"""lockd --guard on LIO, through the SCSI layer of real kernels (S5, S10).

The lock disk is a plain one. The loser's writer runs outside the lock, so nothing of ours ends it:
only the target can. What has landed is read from the medium, behind the target's back.
"""

import os
import threading

import lio
import lockd
import multipath
from lab import case
from lab.storage import IQN

MEMBER_TIMEOUT = 5
# The lease is long, so that time and watchdog explain no takeover here.
OPTIONS = (f"--watchdog-proof --lease 20s --member-timeout {MEMBER_TIMEOUT}s --io-timeout 2s --drain 2s "
           "--priority 0")
WRITERS = 4
NOT_GOT, LOST = 120, 121  # of holdfast lock run
RESET = ("hardware", "sysrq", "reboot")
# No clock of the guest tells it of a pause, so watchdogd does not reset it for one.
BLIND = ["-rtc", "clock=vm"]


class Cluster:
    """The target and the lock disk."""

    def __init__(self, lab, portals=0):
        self.lab = lab
        self.target = lio.Lio(lab, portals=portals)
        self.disk = lab.disk()
        lockd.init(lab, self.disk)

    def keys(self):
        """The initiator of each registration."""
        return [name for name, _ in self.target.registrations()]

    def wait_keys(self, names, claim):
        """Until exactly these are registered."""
        self.lab.until(lambda: self.keys() == names, 60, claim)
        self.lab.note(f"holds: {claim}")

    def medium(self):
        """All that is on it."""
        return self.target.disk.path.read_bytes()

    def wait_writes(self, writer):
        """Until each of the writers has landed some more, and so has used every path."""
        before = self.target.numbers(WRITERS)
        self.lab.until(lambda: all(abs(new - old) > 8 for old, new in
                                   zip(before, self.target.numbers(WRITERS))), 60, "more writes")
        self.lab.check(len(writer.lines) == 1, "the writer goes on, and none of its writes failed")

    def take_over(self, loser, winner, fault, what):
        """The winner asks for the lock, and fault() happens: the medium when its command began."""
        winner.ask_lock()
        winner.work.wait_line("wait", within=60)
        with Heartbeats(self, loser) as heartbeats:
            fault()
            began = winner.wait_lock()
            medium = self.medium()
        self.lab.measure(f"{what}: last heartbeat to the other's first line "
                         f"(aim {MEMBER_TIMEOUT + 0.3:g} s)", began - heartbeats.last)
        self.lab.check(set(self.keys()) == {winner.name}, f"only {winner.name} has a key")
        return medium

    def check_refused(self, node, since, medium):
        """Its writer has met the reservation, and nothing landed."""
        node.guest.wait_mark("^writer ended 0", within=90, after=since)
        self.lab.check(self.medium() == medium,
                       f"no write of {node.name} landed after the other's command began")


class Heartbeats(threading.Thread):
    """Watches a node's slot on the lock disk. last: when it changed, late by some milliseconds."""

    def __init__(self, cluster, node):
        super().__init__()
        self.cluster, self.node = cluster, node
        self.last = cluster.lab.now()
        self.beat, self.over = threading.Event(), threading.Event()

    def run(self):
        with open(self.cluster.disk.path, "rb") as disk:
            def slot():
                return os.pread(disk.fileno(), 512, 4096 * self.node.number)
            seen = slot()
            while not self.over.wait(0.005):
                if (fresh := slot()) != seen:
                    seen, self.last = fresh, self.cluster.lab.now()
                    self.beat.set()

    def __enter__(self):
        self.start()
        self.beat.wait(MEMBER_TIMEOUT)
        return self

    def __exit__(self, *_):
        self.over.set()
        self.join()


class Node(lockd.Node):
    """A node that guards the LUN with the lock "db". work: its last `holdfast lock run`."""

    def __init__(self, cluster, name, number, data="/dev/sda", **hardware):
        luns = [] if data == multipath.DEVICE else [cluster.target.lun("ab"[number - 1])]
        super().__init__(cluster.lab, name, number, [cluster.disk, *luns], ["seqwrite"], **hardware)
        self.data = data
        self.options = f"{OPTIONS} --guard db={data}"
        self.work = None

    def join(self):
        """What a machine does when it boots."""
        self.start(watchdog="--timeout 8")

    def ask_lock(self, first="true"):
        """For a command that does that first, and then waits for release()."""
        self.work = self.guest.start(
            "rm -f /tmp/end; mkfifo /tmp/end; holdfast lock run db -- "
            f"sh -ec '{first}; echo at work >/dev/mark; read x </tmp/end'; "
            "status=$?; echo lock ended >/dev/mark; exit $status", name="work")

    def wait_lock(self):
        """When its command was at work."""
        return self.guest.wait_mark("^at work", within=90, after=self.work.started).time

    def take(self, first="true"):
        """Ask and wait."""
        self.ask_lock(first)
        self.wait_lock()

    def release(self):
        """Its command ends by itself."""
        self.guest.run("echo >/tmp/end")
        self.lab.check(self.work.wait(60) == 0, f"{self.name} has released the lock")

    def write(self):
        """Start the writer."""
        job = self.guest.start(f"seqwrite {self.data} {WRITERS}; echo writer ended $? >/dev/mark",
                               name="writer")
        job.wait_line("^writing$")
        return job

    def can_write(self):
        """Try it."""
        return self.guest.run(f"dd if=/dev/urandom of={self.data} bs=4096 count=1 conv=fsync",
                              check=False).status == 0

    def guard(self):
        """What its status says."""
        return self.ask("status")["guards"][0]

    def wait_problem(self, part):
        """Until its disk has a problem with these words; None: until it has none."""
        def has_it():
            problem = self.guard()["disks"][0].get("problem")
            return part in (problem or "") if part else not problem
        self.lab.until(has_it, 60, f"the problem of {self.name}'s disk to be: {part}")
        self.lab.note(f"{self.name}: {self.guard()}")

    def check_out(self):
        """It was ejected, and knows."""
        self.lab.check(self.work.wait(90) == LOST, f"{self.name}'s command was ended")
        self.wait_state("active")
        self.lab.until(lambda: self.guard()["state"] == "ejected", 60, "its status to say ejected")
        again = self.guest.run("holdfast lock run db -- true", within=60, check=False)
        self.lab.check(again.status == NOT_GOT and "reboot" in again.out,
                       f"{self.name} is refused: {again.out}")


def pair(lab, **hardware):
    """A cluster, and two nodes with one path each."""
    cluster = Cluster(lab)
    a, b = Node(cluster, "a", 1, **hardware), Node(cluster, "b", 2, **hardware)
    a.join()
    b.join()
    return cluster, a, b


@case("a standby cannot write; a handover shows fresh data; a holder whose lockd is killed is "
      "stopped by the target", bound=300, guests=3)
def handover(lab):
    cluster, a, b = pair(lab)
    lab.check(cluster.keys() == [], "no key without a holder")
    # The last close of a device would write and forget its cache, without any help.
    for node in (a, b):
        node.guest.start("exec </dev/sda; head -c 5 >/dev/null; echo read; exec sleep 999",
                         name="opener").wait_line("read")
    a.take("printf fresh >/dev/sda")
    lab.check(cluster.keys() == ["a"], "the holder alone has a key")
    lab.check(not b.can_write(), "the standby cannot write")
    a.release()
    cluster.wait_keys([], "the release takes the key away")
    lab.check(cluster.medium().startswith(b"fresh"), "and wrote the cache before")
    b.take("head -c 5 /dev/sda >/tmp/seen")
    lab.check(b.guest.fetch("/tmp/seen") == b"fresh", "the next holder reads what a wrote")

    # Each write waits at the target, so that some are under way at the ejection.
    cluster.target.slow(20)
    writer = b.write()
    medium = cluster.take_over(b, a, lambda: b.lockd.kill("KILL"), "lockd killed")
    cluster.check_refused(b, writer.started, medium)
    a.release()
    lab.check(not b.can_write(), "the disk stays reserved, and b stays out")


@case("ten takeovers from a holder that lost its power, measured", bound=600, guests=3)
def takeover_times(lab):
    cluster, holder, other = pair(lab)
    holder.take()
    for _ in range(10):
        cluster.take_over(holder, other, holder.guest.power_cut, "power cut")
        holder.guest.wait_down(by="power-cut")
        holder.guest.power_on()
        holder.join()
        holder, other = other, holder


@case("an ejected node with a dirty ext4 loses its lock, is not reset, stays out, and returns by a "
      "reboot", bound=400, guests=3)
def dirty_ext4(lab):
    cluster, a, b = pair(lab)
    lab.host(["mke2fs", "-q", "-t", "ext4", "-E", "lazy_itable_init=0,nodiscard",
              str(cluster.target.disk.path)])
    mount = "module crc32c_generic; module ext4; mount -t ext4 -o commit=600 /dev/sda /mnt"
    a.guest.run("echo 0 >/proc/sys/vm/dirty_writeback_centisecs")
    a.take(f"{mount}; echo first >/mnt/log; sync; yes STALE | head -c 1000000 >>/mnt/log")
    medium = cluster.take_over(a, b, a.guest.hang, "lock disk hung")
    a.guest.unhang()
    a.check_out()
    lab.until(lambda: "/mnt" not in a.guest.run_quietly("sync; mount").out, 60, "a to unmount")
    lab.check(cluster.medium() == medium and b"STALE" not in medium, "no dirty page of a landed")
    b.guest.run(f"{mount} && echo second >>/mnt/log")
    b.release()

    a.lockd.kill()
    lab.check(a.lockd.wait(60) == 0, "a's lockd stops in order: nothing calls for a reset")
    a.start_lockd()
    a.check_out()
    lab.check(not a.can_write(), "a cannot write, though nobody holds the lock")

    a.lockd.kill()
    a.lockd.wait(60)
    a.guest.reset()
    a.guest.wait_down(by="qmp")
    a.join()
    a.take(mount)
    lab.check(a.guest.fetch("/mnt/log") == b"first\nsecond\n", "a is back, and sees what b wrote")
    a.release()
    lab.check(lab.host(["e2fsck", "-fn", str(cluster.target.disk.path)]).status == 0,
              "the file system is sound")


def cut(guest):
    """Power off a guest that may have reset itself, as a copy does that finds itself out (S12)."""
    guest.power_cut()
    while guest.wait_down(by=(*RESET, "power-cut")).by != "power-cut":
        pass


def wake(node):
    """Let a restored guest run until its writer and its lock have ended, or it has reset itself."""
    guest, since, downs = node.guest, node.lab.now(), len(node.guest.downs)
    guest.resume()
    node.lab.until(lambda: len(guest.downs) > downs or
                   {"writer ended 0", "lock ended"} <=
                   {mark.text for mark in guest.marks if mark.time > since},
                   90, f"the writer and the lock of {node.name} to end")


@case("a holder that was paused, restored from its memory, or cloned writes nothing once the other "
      "has begun", bound=500, guests=4)
def copies(lab):
    cluster, a, b = pair(lab, devices=BLIND)
    cluster.target.slow(100)
    a.take()
    writer = a.write()
    medium = cluster.take_over(a, b, a.guest.pause, "paused")
    memory = a.guest.snapshot()
    a.guest.resume()
    cluster.check_refused(a, writer.started, medium)
    a.check_out()

    lab.note("a comes back as the holder that it was, while nobody holds the lock")
    b.release()
    cut(a.guest)
    a.guest.restore(memory)
    wake(a)
    cut(a.guest)
    lab.check(cluster.medium() == medium and "a" not in cluster.keys(),
              "the restored machine neither wrote nor registered")

    lab.note("b is cloned while it holds the lock")
    a.guest.power_on()
    a.join()
    b.take()
    b.write()
    clone = Node(cluster, "clone", 2, devices=BLIND, power="off")
    clone.guest.restore(b.guest.snapshot())
    medium = cluster.medium()
    wake(clone)
    lab.check(cluster.medium() == medium and cluster.keys() == ["b"],
              "the clone has b's key in memory, and neither wrote nor registered")
    a.take()
    medium = cluster.medium()
    wake(b)
    cut(b.guest)
    cut(clone.guest)
    lab.check(cluster.medium() == medium and cluster.keys() == ["a"],
              "neither of the two wrote after a's command began")


def multipath_pair(lab):
    """A cluster, a with two paths, these, and b with one."""
    cluster = Cluster(lab, portals=2)
    a = Node(cluster, "a", 1, multipath.DEVICE, **multipath.hardware(lab, cluster.target))
    b = Node(cluster, "b", 2)
    paths = multipath.Paths(a.guest, cluster.target)
    a.options = a.options.replace("--lease 20s", "--lease 60s")  # it is stopped for a while
    b.join()
    a.join()
    cluster.target.slow(50)
    return cluster, a, paths, b


@case("multipath: a path fails during an ejection, of the winner and of the loser; an "
      "ejected key stays out", bound=400, guests=3)
def paths_fail(lab):
    cluster, a, paths, b = multipath_pair(lab)
    b.take()
    writer = b.write()
    failed = []

    def both_fail():
        # PREEMPT AND ABORT waits for b's writes, and these wait for the medium.
        cluster.target.slow(1)
        b.guest.hang()
        holder = cluster.target.guest.run(
            f"until grep {IQN}:a {lio.STORE}/pr/res_holder; do usleep 50000; done", within=60)
        # The path of that command: an ISID ends with the number of the session, from 1.
        failed.append(int(holder.out.strip()[-1]) - 1)
        cluster.target.networks[failed[0]].cut(a.guest)
        cluster.target.slow(50)
    medium = cluster.take_over(b, a, both_fail, "a path of the winner fails")
    cluster.check_refused(b, writer.started, medium)
    b.guest.unhang()
    b.check_out()
    b.lockd.kill()
    b.lockd.wait(60)
    b.guest.reset()
    b.guest.wait_down(by="qmp")
    paths.wait_told(True)

    paths.wait(failed[0], "failed faulty")
    writer = a.write()
    paths.restore(failed[0])
    cluster.wait_writes(writer)
    lab.check(cluster.keys() == ["a", "a"], "both paths have it")

    lab.note("a is ejected while one of its paths is down")
    b.join()
    key = paths.ask(f"getprkey map {multipath.MAP}")
    paths.fail(1)
    medium = cluster.take_over(a, b, a.guest.hang, "a path of the loser is down")
    a.guest.unhang()
    cluster.check_refused(a, writer.started, medium)
    a.check_out()
    paths.wait_told(False)

    lab.note("the path returns as if lockd had not taken the key back")
    paths.ask(f"setprkey map {multipath.MAP} key {key}")
    paths.ask(f"setprstatus map {multipath.MAP}")
    b.release()  # a holder would eject what comes late, and so hide it
    paths.restore(1)
    paths.multipathd.wait_line("not authorised for registration")
    lab.check(cluster.keys() == ["b"] and not a.can_write(), "the ejected key stays out")


@case("multipath: keys on every path, also on one that is new or returns; multipathd absent, "
      "wrongly set up and restarted; a release with a path down", bound=400, guests=3)
def paths_change(lab):
    cluster, a, paths, b = multipath_pair(lab)
    a.take()
    lab.check(cluster.keys() == ["a", "a"], "both paths have the key")
    paths.wait_told(True)
    a.release()
    cluster.wait_keys([], "the release takes it from both")
    paths.wait_told(False)

    paths.multipathd.kill()
    paths.multipathd.wait()
    a.take()
    writer = a.write()
    a.wait_problem("start multipathd")
    a.guest.run("sed -i s/reservation_key/#reservation_key/ /etc/multipath.conf")
    paths.start_multipathd()
    a.wait_problem("reservation_key file")
    a.guest.run("sed -i s/#// /etc/multipath.conf; multipathd reconfigure")
    a.wait_problem(None)
    paths.wait_told(True)

    lab.note("a new session is a new path")
    paths.log_out(1)
    paths.log_in(1)
    paths.wait(1, "active ready")
    cluster.wait_writes(writer)
    lab.until(lambda: a.guard()["disks"][0]["paths_ok"] == 2, 60, "lockd to find the new path")
    writer.kill()
    writer.wait()

    paths.fail(0)
    a.release()
    cluster.wait_keys([], "the release also clears the path that is down, and the one that is gone")
    b.take()
    lab.check(cluster.keys() == ["b"] and not a.can_write(), "a is a standby")
    b.release()

    lab.note("a path returns that was down when the lock was taken")
    a.take()
    lab.check(cluster.keys() == ["a"], "one path has the key")
    writer = a.write()
    paths.wait_told(True)
    a.lockd.kill("STOP")
    paths.restore(0)
    cluster.wait_writes(writer)
    lab.check(cluster.keys() == ["a", "a"], "multipathd has registered it, for lockd stands still")


@case("multipath: a path in ALUA standby gets the key, from a target that fails each REGISTER",
      bound=300, guests=2)
def standby_path(lab):
    cluster = Cluster(lab, portals=2)
    a = Node(cluster, "a", 1, multipath.DEVICE, **multipath.hardware(lab, cluster.target))
    paths = multipath.Paths(a.guest, cluster.target)
    standby = f"/dev/{paths.disks[1]}"
    # multipathd would register the path too, and so hide it.
    paths.multipathd.kill()
    paths.multipathd.wait()
    cluster.target.port_state(2, "standby")
    # LIO still answers READ CAPACITY there; test_scsi_block has a port that does not.
    read = f"sg_raw -r 512 {standby} 28 0 0 0 0 0 0 0 1 0 2>&1"
    lab.until(lambda: "standby" in a.guest.run(read, check=False).out, 60,
              "the standby port to refuse a READ")
    said = a.guest.run(f"holdfast pr register --key 0xa1 {standby}").out
    lab.check("dbroot" in said and cluster.keys() == ["a"], "holdfast pr registers by it, and warns")
    a.guest.run(f"holdfast pr unregister --key 0xa1 {standby}")
    a.join()
    a.take()
    cluster.wait_keys(["a", "a"], "both paths have the key")
    cluster.target.port_state(2, "active")
    cluster.target.port_state(1, "standby")
    a.guest.run(f"dd if=/dev/zero of={standby} bs=4096 count=1 oflag=direct")
    a.release()
    cluster.wait_keys([], "the release takes it from both")
