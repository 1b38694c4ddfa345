#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# drivers.bats - watchdogd with its default options, against models of real watchdog drivers.

# What jail.bash sets is known there.
# shellcheck disable=SC2154

bats_require_minimum_version 1.5.0

# shellcheck source-path=SCRIPTDIR
load jail.bash

setup_file() { export BATS_TEST_TIMEOUT=150; }

setup() { jail_start; }

teardown() { jail_end; }

# drivers/watchdog/hpwdt.c of Linux 6.1
hpwdt() {
	device 0 "identity=HPE iLO2+ HW Watchdog Timer" driver=hpwdt timeout=30 pretimeout=9 "$@"
	devices_start
}

# drivers/watchdog/iTCO_wdt.c on QEMU's hw/acpi/ich9_tco.c
itco() {
	device 0 identity=iTCO_wdt driver=iTCO_wdt options=0x8180 timeout=30 min=0 takes_from=3 \
		expiries=2
	devices_start
}

@test "hpwdt: the default pretimeout is cleared before the timeout is shortened" {
	hpwdt
	daemon
	run grep -E 'set |pretimeout' "$dir/trace"
	[ "$output" = $'watchdog0 pretimeout set 0\nwatchdog0 set 10 -> 10' ]
	[ "$(in_jail cat /sys/class/watchdog/watchdog0/pretimeout)" = 0 ]
	status_of '.device_ms == 10000 and .devices[0].pretimeout_ms == 0'
}

@test "a pretimeout that cannot be cleared sets the pet interval, or is refused" {
	hpwdt clears=no
	daemon_fails 1 "keeps a pretimeout of 9 s, which leaves no time" --timeout 9
	daemon --timeout 13
	status_of '.devices[0].pretimeout_ms == 9000 and .pet_interval_ms == 1000'
}

@test "iTCO: two expiries fit into the default timeout, and the pets come in time for the first" {
	itco
	daemon
	traced '^watchdog0 set 5 -> 5$'
	status_of '.device_ms == 10000 and .pet_interval_ms == 1250'
	client a keep db 5000 50
	[ "$(head -n 1 "$dir/a")" = "terms 5000 10000 16000 2 0" ]
}

@test "iTCO: an odd timeout is rounded down, and one that is too short is refused unopened" {
	itco
	daemon_fails 1 "timeout of 5 s is out of its range, 6 to" --timeout 5
	[ ! -s "$dir/trace" ]
	daemon --timeout 7
	status_of '.device_ms == 6000'
}

@test "ipmi_watchdog: the default device is /dev/watchdog, and query finds it" {
	device 0 identity=IPMI options=0 legacy=yes
	devices_start
	run -0 in_jail "$HOLDFAST_BIN/holdfast" watchdog query
	[[ $output == *"Recommended: watchdogd --device /dev/watchdog --timeout 10"* ]]
	daemon
	status_of '.proof == 2 and .devices[0].path == "/dev/watchdog"'
}
