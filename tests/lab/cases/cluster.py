# SPDX-License-Identifier: GPL-2.0-or-later
"""A cluster of two machines (pair.py) through restarts, splits and deaths."""

from lab import case
from pair import BELOW, PATIENCE, Pair


@case("create and join; the service outlives restarts of all daemons; a poweroff hands over", bound=900, guests=2)
def orderly(lab):
    pair = Pair(lab, "--watchdog 30", member_seconds=40)
    a, b = pair.a, pair.b
    b.run("grep -x 30 /sys/class/watchdog/watchdog0/timeout")
    b.run(f"systemctl start {' '.join(BELOW)}", within=PATIENCE)
    daemons = ("watchdogd", "lockd", "clusterd")

    def processes():
        return b.run(f"systemctl show --value -p MainPID {' '.join(daemons)}", within=PATIENCE).out.split()

    after = processes()
    for names in (*daemons, " ".join(daemons)):
        b.run(f"systemctl restart {names}", within=PATIENCE)
        pair.check_undisturbed(f"a restart of {names}")
        before, after = after, processes()
        lab.check([name for name, old, new in zip(daemons, before, after) if old != new] == names.split(),
                  "no other daemon was restarted")
    b.run(f"kill -KILL {after[2]}")
    pair.check_undisturbed("a crash of clusterd")
    b.run("touch /run/slow; systemctl restart --no-block multipathd && systemctl restart lockd clusterd && "
          "rm /run/slow && systemctl start multipathd", within=PATIENCE)
    pair.check_undisturbed("a restart beside a slow one of multipathd")

    asked = lab.now()
    b.start("systemctl start --no-block poweroff.target", name="poweroff")
    b.wait_down(by="poweroff", within=PATIENCE)
    said = {line.text: line.time for line in b.marks if line.time > asked}
    for name in BELOW:
        lab.check(f"{name} stops, daemons: []" in said, f"{name} stops after clusterd and lockd")
    pair.check_takeover(asked, said["work ends"])
    status = pair.status(a)
    lab.check(status["members"] == ["a"] and not status["lost"] and not status["nodes"][1].get("proof"),
              "b has left, and was never lost")


@case("a network fails; then a node stands still, its BMC cuts its power, and it returns", bound=900, guests=2)
def power(lab):
    pair = Pair(lab, "--watchdog 300", bmcs=True)
    pair.networks[0].cut(pair.b)
    pair.status(pair.a, lambda s: s["nodes"][1]["channels"][0]["state"] != "up", "the first network to fail")
    pair.check_undisturbed("the loss of one network")
    pair.networks[0].heal(pair.b)
    fault = lab.now()
    # Its watchdog stands still with it, so only the BMC can end it.
    pair.b.pause()
    down = pair.b.wait_down(by="power-cut", within=PATIENCE)
    pair.check_takeover(fault, down.time)
    pair.check_proof("power")
    lab.until(lambda: pair.b.power == "on", PATIENCE, "a to switch b on")
    pair.check_return()


@case("no BMC: a kernel hangs, its watchdog resets it, and it returns", bound=900, guests=2)
def hung(lab):
    pair = Pair(lab, "--watchdog 10")
    fault = lab.now()
    pair.b.start("echo 0 >/proc/sys/kernel/panic; echo c >/proc/sysrq-trigger", name="hang")
    down = pair.b.wait_down(by="hardware", within=PATIENCE)
    pair.check_takeover(fault, down.time)
    pair.check_return()


@case("no BMC: the loser of a split is ejected from the data disk, resets itself, and returns", bound=900, guests=2)
def ejected(lab):
    pair = Pair(lab, "--watchdog 10 --guard db=/dev/sda", luns=[lab.lun()])
    write = "dd if=/dev/zero of=/dev/sda bs=4096 count=1 oflag=direct"
    pair.b.run(write)
    fault = lab.now()
    pair.cut_off_b()
    pair.check_takeover(fault, fault)
    pair.check_proof("reservation")
    pair.a.run(write)
    pair.b.unhang(0)
    pair.heal()
    pair.b.wait_down(by=("sysrq", "reboot"), within=PATIENCE)
    pair.check_return()
    lab.check(pair.b.run(write, check=False).status != 0, "b is back, and cannot write what a holds")
