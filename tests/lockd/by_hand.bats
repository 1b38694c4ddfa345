#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# by_hand.bats - `lockd --by-hand` and the daemon know of each other's ejections (S10).

# shellcheck disable=SC2154,SC2034

bats_require_minimum_version 1.5.0
load guard

setup_file() { export BATS_TEST_TIMEOUT=150; }
setup() { guard_setup; }
teardown() { guard_teardown; }

# by_hand DEED LOCK LUN [OPTION]: on node a, in a cluster that guards only this disk
by_hand() {
	echo a >state/node-name
	cat >state/cluster.conf <<-END
		CLUSTER_NAME alpha
		WATCHDOG_TIMEOUT 10s
		${drain:+IO_DRAIN_TIME $drain}
		CLUSTER_LOCK_LUN $dir/disk1
		GUARDED_DISK $2 $tgt_url/$3
		NODE_NAME a
		HEARTBEAT_IP 127.0.0.1
		NODE_NAME b
		HEARTBEAT_IP 127.0.0.2
	END
	HOLDFAST_STATE_DIR=$dir/state HOLDFAST_LOCKD_SOCKET=$machines/a/lockd.sock timeout "${patience:-100}" lockd --by-hand "$1" "$2" "${@:4}"
}

target_forgets() {
	tgt_kill data
	tgt_start data iqn.2026-01.test:data data1 data2 data3
}

@test "an ejected machine cannot take its disks by hand under another lock's name" {
	nodes a
	holds a
	target_forgets
	ran a 121
	run -2 by_hand take renamed 2
	[[ $output == *"$tgt_url/2: this machine was ejected from it"*"reboot"* ]]
	keys_are 2
	by_hand take web 3 --trust-disks
}

@test "S5: a take by hand does not end before its drain" {
	nodes a
	drain=60s patience=4 run -124 by_hand take db 1 --trust-disks
}

@test "a running lockd learns of an ejection that was found by hand, and the next one of its disks" {
	nodes a
	by_hand take db 1 --trust-disks
	by_hand check db 1
	target_forgets
	run -1 by_hand check db 1
	run -120 lock a run db -- true
	[[ $output == *"was ejected from its data disks; reboot"* ]]
	stop a
	daemon a 1 --guard "renamed=$tgt_url/1"
	run -120 lock a run renamed -- true
}

@test "disks that were taken by hand may be lost after their release, but not before" {
	nodes a
	by_hand take db 1 --trust-disks
	by_hand release db 1
	target_forgets
	by_hand take db 1 --trust-disks
	target_forgets
	by_hand release db 1
	run -1 by_hand take db 1
	[[ $output == *"was ejected from its data disks; reboot"* ]]
	eventually guard_is a ejected
}

@test "S5: a release by hand leaves a disk alone that another node holds" {
	nodes a b
	holds b
	by_hand release db 1
	keys_are 1 "$(cat b.key)"
}
