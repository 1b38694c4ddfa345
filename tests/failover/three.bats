#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# three.bats - packages on three machines, when a node lives and yet cannot do its part. The package db has a guarded disk.

# shellcheck disable=SC2154,SC2016 # run sets $output; commands are for another shell

bats_require_minimum_version 1.5.0
load cluster

setup_file() { cluster_begin 3 --guard --watchdog 60 --set 'MEMBER_TIMEOUT 3s' --set 'STOP_TIMEOUT 15s'; }

# lacking NODES: wait until just these lack a disk of db
lacking() { eventually package_is a db "[.nodes[] | select(.lacks == \"disk\") | .name] | join(\" \") == \"$1\""; }

db_on_a() {
	package db 'auto_run no' "$@"
	eventually op a package-start 'name: "db", nodes: ["a"], enable: true'
	runs_on a db
}

now() { cut -d . -f 1 /proc/uptime; }
is_past() { [ "$(now)" -gt "$1" ]; }

@test "a package runs on while lockd stalls beyond the lease, also if its keeper is replaced" {
	db_on_a 'service_fail_fast_enabled yes'
	op a package-set 'name: "db", enabled: false, nodes: ["b", "c"]'
	nodes signal STOP a lockd
	on a sh -c 'kill -KILL $(pidof holdfast-keeper)'
	eventually is_past $(($(status_of a '.timing.lease_ms / 1000 | ceil') + $(now) + 1))
	nodes signal CONT a lockd
	eventually on a holdfast lock run other -- true
	runs_on a db
	started 'db a'
	package_is a db '.nodes[0].failures == 0'
	run ! has_said 'has failed|resets itself|did not stop'
}

@test "a takeover passes a node by that does not reach the data disk" {
	db_on_a
	nodes away data b
	service_kill a db
	runs_on c db
	nodes back data b
	lacking ''
	started 'db a,db c'
}

@test "while the lock disk is away, a move is refused" {
	db_on_a
	nodes away lock a b c
	await b '.unreached["*"] == "cut off"'
	run -1 on a holdfast package move --preview db b
	[[ $output == *"does not reach the lock disk"* ]]
	lacking 'b c'
	is_doubted() { on b holdfast package plan --lose a 2>&1 | grep 'may lose quorum'; }
	eventually is_doubted
	run ! op a package-move 'name: "db"'
	[[ $output == *"has nowhere to go"*"lock disk"* ]]
	run ! on a holdfast package detach --timeout 2 a
	nodes back lock a b c
	lacking ''
	eventually on a holdfast package detach --preview a
	eventually op a package-move 'name: "db", node: "b"'
	runs_on b db
	started 'db a,db b'
}

@test "S5: a package is detached for the others until its address has a lifetime again" {
	db_on_a 'ip_subnet 10.13.1.0' 'ip_address 10.13.1.100'
	op a package-detach
	nodes away lock a
	op a package-attach
	waits() { op a package-here 'name: "db"' | grep 'waits for its lock'; }
	eventually waits
	# Turns and requests alternate, so a has told the log what it knows.
	op a package-set 'name: "db", enabled: false, nodes: ["b"]'
	op a package-set 'name: "db", enabled: false, nodes: ["c"]'
	run package_is b db '.state == "detached"'
	nodes back lock a
	runs_on a db
	[ "$status" = 0 ]
	on a ip -o address show to 10.13.1.100 | grep -E 'valid_lft [0-9]+sec'
}

@test "S5: with the lock won, a file system on no guarded disk still waits for its proof" {
	db_on_a 'fs_name scratch' 'fs_directory /run/scratch' 'fs_type tmpfs'
	on b holdfast package plan --lose a >foretold
	nodes power off a
	b_says() { op b package-here 'name: "db"' | grep -E "$1"; }
	eventually b_says 'waits for proof|"state":"running"'
	on b holdfast package list db >listed
	run b_says 'scratch waits for proof'
	eventually on b holdfast cluster confirm a <<<a
	runs_on b db
	nodes power on a
	whole a b c
	[ "$status" = 0 ]
	grep 'Would wait for the watchdog of a: scratch of db' foretold
	grep 'starting .*scratch waits for proof' listed
}

@test "S4: nothing starts before packaged is attached to the lease" {
	local n others=()
	await a '.lease.dependants == []'
	for n in {1..16}; do
		nodes ask a attach "\"name\":\"other$n\"" >/dev/null &
		others+=($!)
	done
	await a '.lease.dependants | length == 16'
	package web
	eventually package_is b web '.on == ["a"]'
	op a package-set 'name: "web", enabled: false, nodes: ["b"]'
	op a package-set 'name: "web", enabled: false, nodes: ["c"]'
	run op a package-here 'name: "web"'
	for n in {1..16}; do nodes ask a detach "\"name\":\"other$n\""; done
	wait "${others[@]}"
	runs_on a web
	[[ $output == *'"state":"halted"'* ]]
}

@test "an agent that must set an attribute stops without quorum, and the log learns of it later" {
	[ -x /usr/lib/ocf/resource.d/pacemaker/attribute ] || skip "needs the agents of Pacemaker"
	added=(p)
	on a holdfast package add p --node a --agent ocf:pacemaker:attribute,name=mark
	op a package-set 'name: "p", enabled: false'
	for node in b c; do nodes signal STOP "$node" clusterd; done
	eventually has_said 'package p (has stopped|cannot be stopped)'
	nodes restart a packaged
	for node in b c; do nodes signal CONT "$node" clusterd; done
	run ! has_said 'package p (did not stop|cannot be stopped)'
	is_cleared() { [[ $(op b values 'name: "mark"') == *'"value":"0"'* ]]; }
	eventually is_cleared
	members a b c
}

@test "a keeper that hangs is replaced, and its package is watched again" {
	package web 'service_restart 1'
	package other
	runs_on a web
	on a kill -STOP "$(keeper_of a web)"
	eventually has_said 'package web: its keeper on a hangs'
	service_kill a web
	eventually has_said 'package web has restarted a service'
	run ! has_said 'package other: its keeper'
}

@test "without quorum an agent that sets its score stops, a keeper that hangs is killed, and neither costs a reset" {
	package web
	runs_on a web
	# shellcheck disable=SC2034 # the teardown has no cluster to remove it from
	added=()
	on a kill -STOP "$(keeper_of a web)"
	printf '%s\n' 'package_name m' 'package_type promotable' 'agent_name m' 'agent_type ocf:heartbeat:Stateful' \
		'agent_monitor_timeout 100' >m.conf
	on a holdfast package add m.conf
	nodes power off b c
	eventually has_said 'package m has stopped on a|a: reset by'
	eventually has_said 'package web has stopped on a|a: reset by'
	run ! has_said 'a: reset by'
}
