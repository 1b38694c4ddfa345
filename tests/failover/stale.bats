#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# stale.bats - a node may have a lease and an old log: after a restart on a full disk, or when it was just cut off.
# Its cluster file may be old too.

# shellcheck disable=SC2154,SC2016 # run sets $output; commands are for another shell

bats_require_minimum_version 1.5.0
load ../cluster/nodes
load no_retries

setup() { nodes_setup; }
teardown() { nodes_teardown; }

# small_disk NODE: its state folder gets a file system of its own
small_disk() {
	on "$1" cmhaltnode -f
	nodes stop "$1" packaged clusterd
	on "$1" sh -ec 'd=/var/lib/holdfast; cp -a $d /run/kept; mount -t tmpfs -o size=4m small $d; cp -a /run/kept/. $d; rm $d/machine'
	nodes start "$1" clusterd packaged
	eventually on "$1" cmrunnode
}

disk_fills() { ! on "$1" dd if=/dev/zero of=/var/lib/holdfast/fill bs=4k 2>/dev/null; }

# unheard_begin COORDINATOR: the new clusterd of b has only its file. Well within MEMBER_TIMEOUT, unheard_end follows.
unheard_begin() {
	nodes signal STOP "$1" clusterd
	nodes restart b clusterd
}

# The pause gives packaged the time to do wrong.
unheard_end() {
	sleep 0.5
	nodes signal CONT "$1" clusterd
	eventually b_is_current
}

b_is_current() { [ "$(nodes ask b packages | jq .quorate)" = true ]; }

@test "S5: a clusterd that restarts on a full disk proves nothing of a lost node" {
	cluster 3 --packages --guard --watchdog 60 --set 'MEMBER_TIMEOUT 6s' --set 'STOP_TIMEOUT 40s'
	small_disk b
	members a b c
	# An agent that acts beyond the disks. Its daemon holds a lock that all machines share.
	install /dev/stdin agent <<-EOF
		#!/bin/bash
		case \$1 in
		start)
			exec 9>$PWD/lock
			flock -n 9 || echo "\$HOSTNAME runs it twice" >>$PWD/story
			echo "\$HOSTNAME starts" >>$PWD/story
			touch /run/is-on
			sleep 901 & ;;
		stop) rm -f /run/is-on; kill \$(pidof sleep) 2>/dev/null; true ;;
		monitor) [ -e /run/is-on ] || exit 7 ;;
		esac
	EOF
	add_no_retries a db --node b --node a --set "script_log_file=$PWD/db.log" --set agent_name=x --set "agent_type=ocf:$PWD/agent" --set agent_after_crash=ignore
	disk_fills b
	on a holdfast package move db a
	await a '.replicas == ["a", "c"]'
	# The daemons of a hang. Its agent runs on until the watchdog bites, in a minute.
	nodes signal STOP a clusterd lockd packaged
	eventually grep -s 'waits for proof that the previous node runs nothing' db.log
	[ "$(grep -c starts story)" = 2 ]
	unheard_begin c
	unheard_end c
	on a pgrep -xf 'sleep 901'
	jq -e '.proven != 7' "$NODES/b/run/packages/db/order"
	run ! grep twice story
}

@test "S1: a member that is cut off acknowledges no stop that it has not made" {
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 8s'
	add_no_retries a db --node a --node b -- sleep 901
	on a holdfast package stop db
	on b prlimit --pid "$(<"$NODES/b/run/clusterd.started")" --fsize=0:unlimited
	add_no_retries a other -- sleep 902
	await a '.replicas == ["a"]'
	nodes cut a b
	nodes ask a package-start '"name":"db","nodes":["a"],"enable":true'
	eventually on a pgrep -xf 'sleep 901'
	run -1 on b holdfast package stop -t 5 db
	[[ $output != *'is halted'* ]]
}

@test "S5: packaged and a keeper go by the cluster file of clusterd, and not by the one on disk" {
	local file=$NODES/a/state/cluster.conf
	truncate -s 1M plain
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 20s' --set "GUARDED_DISK db $PWD/plain"
	add_no_retries a db --node a --set auto_run=no -- sleep 901
	# A clusterd that stands still does not put the file back.
	nodes signal STOP a clusterd
	mv "$file" kept.conf
	echo garbage >"$file"
	on a holdfast-keeper --validate <<<$'package_name p\nnode_name a'
	nodes kill a packaged
	nodes start a packaged
	mv kept.conf "$file"
	nodes signal CONT a clusterd
	eventually on a holdfast package start --preview db
	grep -v GUARDED_DISK "$file" | install -m 600 /dev/stdin "$file.old"
	on a sh -c "mv $file.old $file; holdfast package start db" || eventually on a holdfast package start db
	eventually on a sh -c "holdfast lock list | grep 'db .*packaged'"
}

@test "an address waits for a clusterd that is away for less than its lease" {
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 30s'
	printf '%s\n' '#!/bin/sh' "[ \$1 != start ] || { touch $PWD/began; until [ -e $PWD/go ]; do sleep 0.1; done; }" |
		install /dev/stdin slow
	add_no_retries a db --node a --set auto_run=no --set node_fail_fast_enabled=yes --address 10.13.1.150 \
		--set run_script_timeout=15 --set "external_pre_script=$PWD/slow" -- sleep 901
	nodes ask a package-start '"name":"db"'
	eventually test -e began
	nodes signal STOP a clusterd
	touch go
	sleep 17 # longer than CLUSTERD_PATIENCE_MS
	nodes signal CONT a clusterd
	logged a 'package db runs on a'
}

@test "S11: leftovers outlast a restart of clusterd on a full disk" {
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 6s'
	small_disk b
	members a b
	add_no_retries a first --node a -- sleep 902
	disk_fills b
	printf '%s\n' '#!/bin/sh' '[ $1$SG_NODE = stopb ] || exit 0' "touch $PWD/began" \
		"until [ -e $PWD/go ]; do sleep 0.02; done; exit 1" | install /dev/stdin script
	add_no_retries a db --node b --node a --set "script_log_file=$PWD/db.log" --set "external_script=$PWD/script" -- sleep 901
	nodes ask a package-move '"name":"db"'
	eventually test -e began
	unheard_begin a
	touch go
	unheard_end a
	eventually on a sh -c 'holdfast package list --json | grep -q leftovers'
	run ! on a pgrep -xf 'sleep 901'
}

score() { nodes ask "$1" value-set "\"name\":\"score\",\"node\":\"$2\",\"value\":$3" | grep '"ok":true'; }

@test "S1: a member that has lost its log acknowledges no value that it has not written" {
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 8s'
	add_no_retries a db --node a -- sleep 901
	on b cmsetresource -r score 1
	on b prlimit --pid "$(<"$NODES/b/run/clusterd.started")" --fsize=0:unlimited
	on b cmmodnode -p
	await b '.replicas == ["a"]'
	eventually on b cmsetresource -r score 1
	nodes cut a b
	score a b '"2"'
	run ! on b timeout 2 cmsetresource -r score 1
}

@test "S1: a node that was dropped vouches for no version of its table, though its lease goes on" {
	cluster 3 --lock none --watchdog 60 --set 'MEMBER_TIMEOUT 4s'
	members a b c
	seen=$(nodes ask b table-get | jq -c '.facts | {epoch, version}' | tr -d '{}')
	vouches() { nodes ask b table-check "$seen" | grep '"ok":true'; }
	eventually vouches
	nodes cut a b
	nodes cut b c
	members a c
	nodes ask b table-check "$seen" | grep 'may have changed'
}
