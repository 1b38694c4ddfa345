# SPDX-License-Identifier: GPL-2.0-or-later
"""systemd in a guest, with our units as they are installed."""

import pathlib

SOURCE = pathlib.Path(__file__).parents[2]
UNITS = "/lib/systemd/system"
OURS = ("watchdog/watchdogd.service.in", "lockd/daemon/lockd.service.in", "lockd/daemon/holdfast-pre.target.in",
        "cluster/daemon/clusterd.service.in", "failover/daemon/packaged.service.in", "quorum/server/arbiterd.service.in",
        "failover/daemon/holdfast-handover.service.in", "watchdog/run-holdfast.mount.in")
BARE = "[Unit]\nDefaultDependencies=no\n"


def files():
    """For a guest's `files`: our units, and as few others as a boot and a poweroff need."""
    units = {f"{name}.target": BARE for name in ("sysinit", "basic", "multi-user", "shutdown")}
    units["lab.target"] = BARE + "Wants=multi-user.target\n"
    for unit in OURS:
        text = (SOURCE / unit).read_text()
        units[(SOURCE / unit).stem] = text.replace("@SBINDIR@", "/usr/sbin").replace("@LIBEXECDIR@", "/usr/libexec")
    units["poweroff.target"] = BARE + "Requires=off.service\n"
    units["off.service"] = (BARE + "Requires=shutdown.target\nAfter=shutdown.target\n"
                            "[Service]\nExecStart=/bin/poweroff -f\n")
    # There is no journal.
    units["service.d/log.conf"] = "[Service]\nStandardOutput=append:/run/log.txt\n"
    # Without this file each boot is a first one, at which systemd enables every unit.
    return {"/etc/machine-id": "",
            "/usr/libexec/holdfast/handover.sh": (SOURCE / "failover/daemon/handover.sh").read_text(),
            **{f"{UNITS}/{name}": text for name, text in units.items()}}


def wait_booted(lab, guest):
    """What services say arrives as marks."""
    lab.until(lambda: guest.run_quietly("systemctl is-active lab.target", within=120).status == 0, 120, "systemd")
    guest.start("touch /run/log.txt; exec tail -n +1 -f /run/log.txt >/dev/mark", name="log")
