#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# outages.bats - the daemons report each fault that `holdfast explain` counts an outage from.
# tests/cli/explain.bats tests the counting.

bats_require_minimum_version 1.5.0
load disks

# The latest outage that explain shows on a matches this expression.
last_outage() { on a holdfast explain --json | jq -se --arg text "$1" 'map(select(has("down_ms"))) | last | .text | test($text)'; }

@test "a crash, a lost disk and a lost subnet are outages, also if the package does not move" {
	cluster 2 --packages --guard --watchdog 60
	mkfifo crash
	on a holdfast package add db -n a --address 10.13.1.100 -- cat "$PWD/crash"
	echo >crash
	eventually last_outage 'was down for .*restarted a service'
	on a holdfast package stop db
	on a holdfast package start db
	eventually last_outage 'was down for .*db stops'
	nodes away data a
	eventually last_outage 'has not come back .*guarded disk'
	nodes back data a
	eventually last_outage 'was down for .*guarded disk'
	on a holdfast package stop db
	on a holdfast package start db
	eventually last_outage 'was down for .*db stops'
	nodes unplug a 1
	eventually last_outage 'has not come back .*lost a subnet'
}
