#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# guard_status.bats - what an admin is told about a lock with data disks, also when --guard is wrong or missing.

# shellcheck disable=SC2154,SC2030,SC2031,SC2034

bats_require_minimum_version 1.5.0
load guard

setup_file() { export BATS_TEST_TIMEOUT=150; }

setup() {
	guard_setup
	export HOLDFAST_CONF=$dir/holdfast.conf HOLDFAST_WATCHDOG_SOCKET=$dir/none
	: >"$HOLDFAST_CONF"
}

teardown() { guard_teardown; }

# tells NODE TEXT: its `holdfast status`, which stays in $output
tells() {
	output=$(HOLDFAST_LOCKD_SOCKET=$dir/$1.sock holdfast status | tee status.log)
	[[ $output == *"$2"* ]]
}

@test "an ejection holds without --guard, even before the node has noticed it" {
	nodes a b
	holds a
	crash a
	lock b run db -- true
	daemon a 1
	eventually is_over "${runner[a]}"
	run -120 lock a run db -- true
	[[ $output == *"may have been ejected; start lockd with its former --guard and --node, or reboot"* ]]
	tells a "guard db: this node has not released the data disks"
	[[ $(lock a status) == *"lock db needs its former --guard and --node"* ]]
	stop a
	nodes a
	eventually guard_is a ejected
	stop a
	daemon a 1
	run -120 lock a run db -- true
	[[ $output == *"this node was ejected from its data disks; reboot this machine"* ]]
	tells a "guard db: this node was ejected"
	lock a run other -- true
}

@test "a node without --guard is warned when it follows a holder with data disks" {
	nodes a
	lock a run db -- true
	stop a
	daemon a 1
	run -0 lock a run db -- true
	[[ $output == *"warning: its former holder guarded data disks"* ]]
}

@test "lost data disks are logged, and the survivor learns that its partner is ejected" {
	nodes a b
	holds a
	state_is b '.peers[0].ejected == false'
	tgt_kill data
	eventually logged b "data disk $tgt_url/1 is lost"
	eventually logged a.run "db: data disk $tgt_url/1 is lost"
	tgt_start data iqn.2026-01.test:data data1 data2 data3
	eventually logged b "data disk $tgt_url/1 is back"
	eventually tells b "node a: it was ejected"
	[[ $output == *"on a: systemctl reboot"* ]]
	stop a
	eventually sees b 1 left
	tells b "number 1"
	[[ $output != *"number 1; protected"* ]]
}

@test "status promises no reservations when the holder guards other disks, or none" {
	nodes a
	daemon b 2 --nexus 2 --guard "db=$tgt_url/3"
	daemon c 3
	eventually state_is b '.guards[0].disks | all(.reserves)'
	holds a
	for node in b c; do
		tells "$node" "its holder a (1) guards other data disks"
		[[ $output != *"protected by reservations"* ]]
	done
	releases a
	holds c
	tells b "its holder c (3) guards no data disks"
	[[ $output != *"protected by reservations"* ]]
}

@test "status, show and break tell what a waiter here would conclude" {
	nodes a b
	holds a
	eventually tells b "number 1; protected by reservations"
	crash a
	eventually sees b 1 suspect
	tells b "holdfast lock run db"
	[[ $output == *"no command waits for it"* && $output != *"lock break"* ]]
	run -1 lock b break db </dev/null
	[[ $output == *"holdfast lock run db"* ]]
	holds b
	nodes c
	wants c
	eventually tells c "this node waits"
	run -0 lock c show db
	[[ $output == *"proof      reservation"*"waiting    1 on this node"* ]]
}

@test "the doctor knows a data disk, and does not take a missing disk for another cluster's" {
	nodes a
	export HOLDFAST_LOCKD_SOCKET=$dir/a.sock
	run holdfast disk doctor "$tgt_url/1"
	echo "$output"
	[[ $output == *"a data disk of lock db"* && $output != *"disk init"* ]]
	run ! holdfast disk doctor "$tgt_url/9"
	[[ $output != *"serves other disks"* ]]
}
