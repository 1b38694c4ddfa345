#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# locks.bats - packages beside a lockd that is full, or away.
# shellcheck disable=SC2016

bats_require_minimum_version 1.5.0
load ../cluster/nodes
load no_retries

setup() { nodes_setup; }
teardown() { nodes_teardown; }

@test "a node with more packages than locks warns, stops one that waits, and restarts its lockd" {
	count_is() { [ "$(on a holdfast package list --json | jq -r .state | grep -cx "$1")" = "$2" ]; }
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 10s'
	for i in {1..67}; do
		printf '%s\n' "package_name p$i" 'node_name a' "fs_name t$i" "fs_directory /run/p$i" 'fs_type tmpfs' |
			install -m 600 /dev/stdin "p$i.conf"
		files+=(-P "$PWD/p$i.conf")
	done
	on a cmapplyconf -f --timeout 1 "${files[@]}" >said 2>&1 || cat said
	grep 'more than 64 packages with a disk may run on a' said
	eventually count_is running 64
	waiter=$(on a holdfast package list --json | jq -r 'select(.state == "starting").name' | head -1)
	on a holdfast package stop "$waiter"
	nodes restart a lockd
	eventually on a holdfast lock status
	on a holdfast package stop "$(on a holdfast package list --json | jq -r 'select(.state == "running").name' | head -1)"
	count_is running 63
	run ! grep -E 'Assertion|resets itself' "$NODES/log"
}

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

# fast_add PACKAGE LOCK COMMAND: a service under that lock, whose failure resets the node.
fast_add() {
	add_no_retries a "$1" --node b --node a --set service_fail_fast_enabled=yes \
		--set "script_log_file=$PWD/$1.log" -- "$HOLDFAST_BIN/holdfast" lock run --wait 900 "$2" -- sh -c "$3"
}

@test "a stop of lockd stops a package in order whose service holds a lock, or waits for one" {
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	# Its save outlasts the five seconds that a command has.
	fast_add db job "trap 'trap \"\" TERM; sleep 6; touch $PWD/saved; exit' TERM; touch $PWD/got; sleep 900 & wait"
	eventually test -e got
	fast_add next job 'sleep 900'
	eventually grep -q 'held by' next.log
	nodes signal TERM b lockd
	logged b 'lockd: left'
	[ -e saved ]
	run ! grep 'it has ended' db.log next.log
	logged a 'lock job: taken'
	nodes powered b
}

@test "a service whose lock ends with the lease has not failed" {
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	fast_add db job "touch $PWD/got; exec sleep 900"
	eventually test -e got
	nodes signal STOP b packaged
	nodes cut a b
	eventually grep -E 'db is (halted|failing)' db.log
	run ! grep failing db.log
}

@test "S8: a service that cannot have its lock does not fail fast" {
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	add_no_retries a db --node b --node a --set service_fail_fast_enabled=yes -- \
		sh -c "until [ -e $PWD/go ]; do sleep 0.1; done; exec $HOLDFAST_BIN/holdfast lock run job -- sleep 900"
	eventually on a holdfast lock run job -- true
	nodes signal TERM b lockd
	eventually on b sh -c '! pidof lockd'
	touch go
	logged a 'package db runs on a'
	run ! grep -E 'gives-up|resets itself' "$NODES/log"
}

@test "a daemon behind wrappers and a lock keeps its time in a halt of the node, while lockd restarts" {
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	# Its save outlasts the time that runuser gives, and that of a plain "lock run".
	echo "trap 'trap - TERM; touch $PWD/saving; sleep 6; touch $PWD/saved; exit' TERM; touch $PWD/got; sleep 900 & wait" >daemon
	fast_add db job "runuser -u root -- sh $PWD/daemon; echo over"
	eventually test -e got
	on b cmhaltnode -f 3>&- &
	halt=$!
	eventually test -e saving
	nodes restart b lockd
	wait $halt
	[ -e saved ]
	grep 'lockd is back' db.log
	run ! grep 'ends with the lease' db.log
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

@test "S8: without the lock disk a service under a lock stops, and its next start costs no node" {
	cluster 2 --packages --lock tgtd --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	# A plain "lock run" waits ten seconds for its release.
	add_no_retries a db --node b --set node_fail_fast_enabled=yes --set halt_script_timeout=9 \
		--set "service_ready_cmd=rm $PWD/got" -- \
		sh -c "[ ! -e $PWD/away ] || set -- --wait 1; exec $HOLDFAST_BIN/holdfast lock run \$* job -- sh -c 'touch $PWD/got; exec sleep 900'"
	nodes away lock
	touch away
	on a holdfast package stop db
	run ! on a holdfast package start db
	run ! grep -E 'gives-up|resets itself' "$NODES/log"
}

@test "a dependant that has used a lock still blocks when its agent cannot stop" {
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	printf '%s\n' '#!/bin/sh' 'case $1 in start) touch /run/on ;; stop) [ ! -e /run/on ] ;; monitor) [ -e /run/on ] || exit 7 ;; esac' |
		install /dev/stdin stuck
	add_no_retries a base --node b -- sleep 900
	add_no_retries a db --node b --set dependency_name=d --set 'dependency_condition=base = up' \
		--set agent_halt_timeout=2 --agent "ocf:$PWD/stuck" -- \
		sh -c "$HOLDFAST_BIN/holdfast lock run job -- true; until [ -e $PWD/go ]; do sleep 0.1; done"
	touch go
	logged b 'resets itself'
}

@test "S11: a server that runs under a lock, and in no package, is a stray" {
	printf '%s\n' '#!/bin/sh' 'case $1 in start) sleep 902 >/dev/null 2>&1 & echo $! >/run/web.pid ;;' \
		'stop) kill "$(cat /run/web.pid)"; rm /run/web.pid ;; monitor) kill -0 "$(cat /run/web.pid)" || exit 7 ;; esac' |
		install /dev/stdin web
	printf '%s\n' 'package_name web' 'node_name a' 'agent_name x' "agent_type ocf:$PWD/web" 'agent_parameter pidfile /run/web.pid' |
		install -m 600 /dev/stdin web.conf
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	on a holdfast lock run job -- sh -c 'sleep 901 & echo $! >/run/web.pid; wait' 3>&- &
	eventually on a test -s /run/web.pid
	on a cmapplyconf -f -P "$PWD/web.conf"
	on a holdfast package start web
	grep 'stopped first' "$NODES/a/state/packages/web.log"
	wait $!
}
