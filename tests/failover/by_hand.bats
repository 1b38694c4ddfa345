#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# by_hand.bats - break-glass, give-back, and a cluster that forms in between.
# test_hand_io.c has what packaged makes of each answer of a node.

# shellcheck disable=SC2154,SC2016,SC2030,SC2031 # run sets $output; commands are for another shell

bats_require_minimum_version 1.5.0
load disks

is_saved() { eventually test -e "$NODES/a/state/packages/$1.conf" -a -e "$NODES/b/state/packages/$1.conf"; }
holds_up() { nodes ask b packages | jq -r .held_up | grep "$1"; }

halted_cluster() {
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 3s'
	on a holdfast package add db --node a --node b -- sleep 900
	is_saved db
	on a cmhaltcl -f
}

@test "S5: a cluster that forms leaves the package alone, and give-back restarts it under the lock" {
	cluster 2 --packages --shared db --watchdog none
	db_add
	runs_on a
	on a cmhaltcl -f
	on a holdfast package break-glass -y db </dev/null
	writes a
	is_shut_out b
	run -1 on b holdfast package break-glass -y db
	[[ $output == *'db still runs on a'* ]]
	run -1 on a holdfast package give-back db
	[[ $output == *'no quorum'* ]]
	# Without its packaged, a cannot write to the log itself.
	nodes stop a packaged
	on b cmruncl -n b
	eventually db_says b '.state == "detached" and .on == ["a"]'
	run ! on b holdfast lock run --wait 60 db -- true
	[[ $output == *'by hand on'* ]]
	nodes start a packaged
	on a cmrunnode
	story_is 'a starts,a starts'
	on a holdfast package give-back db
	runs_on a
	holds_lock a
	story_is 'a starts,a starts,a starts'
	nothing_is_lost a
	[ ! -e "$NODES/a/state/packages/db.by-hand" ]
}

@test "a node that runs a package by hand is not fenced for its former boot" {
	cluster 2 --packages --shared db --bmc --watchdog none
	db_add
	runs_on a
	nodes power off a b
	nodes power on a
	eventually on a holdfast package break-glass -y db </dev/null
	eventually on a holdfast cluster override -y </dev/null
	nodes power on b
	await b '.replicas == ["a", "b"]'
	beats_pass b 6
	run -1 on a cmhaltnode
	[[ $output == *'would be fenced'* ]]
	run -1 on a holdfast package give-back db
	[[ $output == *'the end of its former boot is not proven'* ]]
	on b holdfast cluster confirm a <<<a
	await a '.lost == []'
	on a holdfast package give-back db
	db_says a '.state == "running"'
	run ! grep 'cutting the power of a' "$NODES/log"
}

@test "S12: a node that has rebooted needs a confirmation, for break-glass and for the cluster" {
	halted_cluster
	nodes power off b
	nodes power on b
	eventually on b cmhaltnode
	run ! on a holdfast package break-glass -y db </dev/null
	[[ $output == *'no proof that the earlier boot of b has ended'* ]]
	on a holdfast package break-glass -y db <<<b
	nodes power off a
	nodes power on a
	eventually on a cmhaltnode
	run ! on a holdfast package break-glass -y db <<<b
	[[ $output == *'no proof that the earlier boot of a has ended'* ]]
	on a cmruncl
	eventually db_says b '.nodes[0].unseen'
	eventually test ! -e "$NODES/a/state/packages/db.by-hand"
	run ! on b holdfast package start db
	forgets() { on b holdfast package forget db a <<<a; }
	eventually forgets
	eventually db_says b '.state == "running"'
}

@test "S5: break-glass checks again after its questions" {
	halted_cluster
	{ asked 'this risk' && on b holdfast package break-glass -y db </dev/null >&2 && echo y; } |
		typed_into a 'holdfast package break-glass db'
	grep 'db still runs on b' said
	run ! on a pgrep -xf 'sleep 900'
}

@test "S5: the claim of a node outlasts its silence, until the operator confirms that it is off" {
	halted_cluster
	exec {claim}>"$NODES/a/run/packages/.claim"
	flock "$claim"
	run -1 on b holdfast package break-glass -y db
	[[ $output == *'somebody starts a package by hand'* ]]
	on b cmruncl -n b
	eventually holds_up 'somebody is starting a package by hand on a'
	run ! on b holdfast package forget a <<<a
	[[ $output == *'a is not off'* ]]
	nodes power off a
	nodes restart b packaged
	eventually holds_up 'switch it off and confirm that: holdfast package forget a'
	await b 'all(.nodes[].channels[]; .state == "down")'
	db_says b '.on == []'
	on b holdfast package forget a <<<a | grep 'for the last writes to land'
	eventually db_says b '.state == "running" and .on == ["b"]'
}

@test "S11: an unclean stop by hand holds up all starts, until the operator confirms the cleanup" {
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 3s'
	printf '#!/bin/sh\n[ "$1" != stop ] || [ ! -e %s/stuck ]\n' "$PWD" | install /dev/stdin script
	on a holdfast package add db --set "external_script=$PWD/script" -- sleep 900
	is_saved db
	on a cmhaltcl -f
	on a holdfast package break-glass -y db </dev/null
	: >stuck
	run -1 on a holdfast package give-back --stop db
	rm stuck
	nodes stop a packaged
	on b cmruncl -n b
	eventually holds_up 'db did not stop cleanly on a'
	run ! on a holdfast package give-back --stop db <<<'b is clear'
	db_says b '.on == []'
	on a holdfast package give-back --stop db <<<'a is clear'
	eventually db_says b '.state == "running" and .on == ["b"]'
}
