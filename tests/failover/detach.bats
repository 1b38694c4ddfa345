#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# detach.bats - a detach, an attach, a give-back or a move that is disturbed on its way.

# shellcheck disable=SC2154,SC2016 # run sets $output; commands are for another shell

bats_require_minimum_version 1.5.0
load disks

lock_is() { on "$1" holdfast lock show --json db | jq -e ".state == \"$2\"" >/dev/null; }

# lockd on a has begun the detach, and cannot write it.
detach_hangs() {
	cluster 2 --packages --shared db --lock tgtd --watchdog none --set 'MEMBER_TIMEOUT 10s'
	db_add
	runs_on a
	nodes away lock a
	run ! on a holdfast package detach -t 3
	logged a 'its package is detached'
}

@test "S5: the next lockd finishes a detach, also without the keeper" {
	detach_hangs
	on a sh -c 'kill -STOP $(pidof holdfast-keeper)'
	nodes restart a lockd
	nodes back lock a
	eventually lock_is b detached
	must a pause '"node":"a","paused":true'
	on a sh -c 'kill -CONT $(pidof holdfast-keeper)'
	eventually on a holdfast package attach
	runs_on a
	holds_lock a
	story_is 'a starts'
}

@test "S5: no maintenance begins while a move waits, and a move that has failed does not come later" {
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 10s'
	on a holdfast package add db --node a --node b -- sleep 900
	on b pkill -STOP -x packaged
	run ! on a holdfast package move -t 2 db b
	run -1 on a holdfast package maintain db
	[[ $output == *'package db: is still to start on b'* ]]
	nodes kill b packaged
	eventually db_says a '.on == ["a"] and .settled'
	eventually on a holdfast package maintain db
	nodes start b packaged
	eventually on b holdfast package add web --node b -- sleep 901
	[[ $(on a holdfast package plan) != *db* ]]
	run ! on b pgrep -xf 'sleep 900'
}

@test "a halt during an attach frees the package" {
	cluster 2 --packages --shared db --watchdog none
	db_add
	runs_on a
	must a package-detach
	nodes kill a lockd
	must a package-attach
	logged a 'is being attached again'
	must a halt
	runs_on b
}

@test "S8: a detach that waits for the lock disk holds up no halt" {
	detach_hangs
	detach_is_refused() { [[ $(nodes ask a package-detach '"preview":true') == *'a lacks lockd, the lock disk'* ]]; }
	eventually detach_is_refused
	on a cmhaltnode -f --timeout 120
	runs_on b
	nodes back lock a
	eventually on a cmrunnode
	eventually on b holdfast package move db a
	runs_on a
	nothing_is_lost a
	run ! grep 'was ejected' "$NODES/log"
}

@test "S5: the lock of a detached package without guarded disks is not waived" {
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	mkdir common
	on a holdfast package add db --node a --set "fs_name=$PWD/common" --set fs_directory=/run/db --set fs_type=none \
		--set 'fs_mount_opt=-o bind' -- sleep 1000
	must a package-detach
	nodes ask a waive '"names":["db","other"]' | jq -e '.names == ["other"]'
}

@test "S5: forget waits for the drain" {
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 3s' --set 'IO_DRAIN_TIME 600s'
	on a holdfast package add db -- sleep 900
	on a holdfast package detach
	nodes power off a
	await b 'all(.nodes[0].channels[]; .state == "down")'
	on b cmgetconf | sed 's/^IO_DRAIN_TIME.*/IO_DRAIN_TIME 1s/' | install -m 600 /dev/stdin next.conf
	run ! on b cmapplyconf -f -C "$PWD/next.conf"
	[[ $output == *'cannot be lowered while package db is detached on a'* ]]
	on b holdfast package forget db a >said 2>&1 <<<a &
	eventually grep -s 'for the last writes to land' said
	beats_pass b 8
	on b pkill -x holdfast
	wait $! || true
	nodes ask b package-forget '"name":"db","node":"a"' | jq -e '.cause == "busy"'
	nodes ask b packages | jq -e '.packages[0].state == "detached"'
}

@test "S5: forget takes no word for a node that answers again during the question" {
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 3s'
	on a holdfast package add db -- sleep 900
	on a cmhaltnode -d
	nodes stop a clusterd lockd
	await b 'all(.nodes[0].channels[]; .state == "down")'
	returns() { asked 'Go and look' && nodes start a clusterd && await a true; }
	{ returns >&2 && echo a; } | on b holdfast package forget db a >said 2>&1 || cat said
	grep 'a is not off: its clusterd answers' said
}

@test "S1: a halted node that hears nobody calls no package down" {
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 3s'
	on a holdfast package add db --node a --node b -- sleep 900
	on a holdfast package stop db
	on a cmhaltnode -f
	nodes cut a b
	run on a cmviewcl
	[[ $output =~ db\ +unknown\ +unknown ]]
	run on a holdfast status
	[[ $output =~ db\ +unknown ]]
	on a holdfast package list | grep -E 'db +unknown'
	on a holdfast package show db | grep 'db: unknown'
}

@test "cmhaltcl leaves no node of three waiting for the others" {
	cluster 3 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 3s'
	on a holdfast package add db -- sleep 900
	for _ in 1 2 3 4 5; do
		run -0 on a cmhaltcl -f
		[[ $output != *'did not confirm'* ]]
		on a cmruncl
		members a b c
	done
}

@test "S4: a late give-back --stop takes no attached copy off the lease" {
	local late
	cluster 2 --packages --set 'MEMBER_TIMEOUT 3s'
	on a holdfast package add db --node a -- sleep 900
	on a holdfast package detach
	on a strace -o trace -e trace=fsync,fdatasync -e inject=fsync,fdatasync:signal=STOP:when=1 \
		holdfast package give-back --stop db >said 2>&1 3>&- &
	late=$!
	eventually grep -s 'stopped by' trace
	on a holdfast package attach
	goes_on() { on a pkill -CONT -x holdfast; grep -q 'exited with' trace; }
	eventually goes_on
	wait $late || true
	grep 'does not run by hand' said
	on a pgrep -xf 'sleep 900'
}

@test "a halt with -f names what stays: detached, or by hand" {
	cluster 2 --packages --set 'MEMBER_TIMEOUT 3s'
	on a holdfast package add db --node b -- sleep 900
	on b holdfast package detach
	run -0 on a cmhaltcl -f -t
	[[ $output == *'package db would stay on b'* ]]
	run -0 on a cmhaltcl -f
	[[ $output == *'package db stays on b'*'holdfast package give-back --stop db'* ]]
	on b holdfast package give-back --stop db
	run -0 on a cmhaltcl -f
	[[ $output != *warning* ]]
	on b holdfast package break-glass --yes db
	run -0 on b cmhaltnode -f
	[[ $output == *'package db stays on b'* ]]
}
