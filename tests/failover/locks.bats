#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# locks.bats - packages and lockd: who stops what at the end of the lease, and `lock run` inside a service.
# shellcheck disable=SC2016

bats_require_minimum_version 1.5.0
load ../cluster/nodes
load no_retries

setup() { nodes_setup; }
teardown() { nodes_teardown; }

@test "a service under a lock of its own stops while lockd is away, and the next lockd releases that lock" {
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	add_no_retries a db --node a -- "$HOLDFAST_BIN/holdfast" lock run job -- sh -c "touch $PWD/got; exec sleep 900"
	eventually test -e got
	nodes kill a lockd
	on a holdfast package stop db
	nodes start a lockd
	on b holdfast lock run --wait 120 job -- true
	nodes powered a
}

@test "S11: its stop waits for lockd if that lock has a device" {
	cluster 2 --packages --shared data --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	add_no_retries a db --node a -- "$HOLDFAST_BIN/holdfast" lock run data -- sh -c "touch $PWD/got; exec sleep 900"
	eventually test -e got
	nodes kill a lockd
	run ! on a holdfast package stop --timeout 3 db
	nodes start a lockd
	on a holdfast package stop db
}

# plain_add: db has a guarded disk that cannot reserve, so only a release or the watchdog passes its lock on.
plain_add() {
	on a holdfast package add db --node b --node a --set "script_log_file=$PWD/db.log" -- sleep 900
}

@test "H4: at the end of the lease packaged stops a package, and lockd ends nothing" {
	truncate -s 1M plain
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 3s' --set "GUARDED_DISK db $PWD/plain"
	plain_add
	nodes cut a b
	logged b 'package db has stopped on b'
	logged a 'package db runs on a'
	run ! grep -E 'lock db: its command is|package db has failed' "$NODES/log"
	nodes powered b
}

@test "H3: if packaged and the keeper hang at the end of the lease, the watchdog resets the node before the next start" {
	truncate -s 1M plain
	cluster 2 --packages --set 'MEMBER_TIMEOUT 3s' --set 'STOP_TIMEOUT 2s' --set "GUARDED_DISK db $PWD/plain"
	plain_add
	on b sh -c 'kill -STOP $(pidof holdfast-keeper packaged)'
	nodes cut a b
	logged a 'package db runs on a'
	run ! nodes powered b
	grep 'proof: watchdog' db.log
}

@test "a stop of lockd ends a lock run inside a service like any other, and its package fails over" {
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	add_no_retries a db --node b --node a -- "$HOLDFAST_BIN/holdfast" lock run job -- sh -c "touch $PWD/got; exec sleep 900"
	eventually test -e got
	nodes signal TERM b lockd
	logged b 'lockd: left'
	logged a 'lock job: taken'
	nodes powered b
}

@test "a daemon behind wrappers and a lock keeps its time in a halt of the node, while lockd restarts" {
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	# Its save outlasts the time that runuser gives, and that of a plain "lock run".
	echo "trap 'trap - TERM; touch $PWD/saving; sleep 6; touch $PWD/saved; exit' TERM; touch $PWD/got; sleep 900 & wait" >daemon
	add_no_retries a db --node b --node a --set "script_log_file=$PWD/db.log" -- \
		"$HOLDFAST_BIN/holdfast" lock run job -- sh -c "runuser -u root -- sh $PWD/daemon; echo over"
	eventually test -e got
	on b cmhaltnode -f 3>&- &
	halt=$!
	eventually test -e saving
	nodes restart b lockd
	wait $halt
	[ -e saved ]
	grep 'lockd is back' db.log
}

@test "an apply does not wait for a node that has halted meanwhile" {
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	add_no_retries a db --node b -- sh -c "trap 'touch $PWD/saving' TERM; until [ -e $PWD/go ]; do sleep 0.1; done"
	truncate -s 1M more.disk
	sed "1a GUARDED_DISK more $PWD/more.disk" "$NODES/cluster.conf" | install -m 600 /dev/stdin new.conf
	on b cmhaltnode -f 3>&- &
	eventually test -e saving
	on a cmapplyconf -f --timeout 90 -C "$PWD/new.conf" &>said 3>&- &
	eventually grep 'waiting for b to put' said
	touch go
	wait $!
	grep 'in force on a\.' said
}
