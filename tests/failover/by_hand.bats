#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# by_hand.bats - a start by hand, and what the cluster makes of its traces.

# shellcheck disable=SC2154,SC2016,SC2030,SC2031 # run sets $output; commands are for another shell

bats_require_minimum_version 1.5.0
load disks

@test "S5: a package that is given back stays detached until it has its lock" {
	cluster 2 --packages --shared db --watchdog none
	db_add
	runs_on a
	on a cmhaltcl -f
	on a holdfast package break-glass -y db </dev/null
	on a cmruncl
	eventually on a holdfast lock run --wait 0 other -- true
	must a pause '"node":"a","paused":true'
	nodes kill a lockd
	run ! on a holdfast package give-back -t 6 db
	db_says b '.nodes[0].state == "detached"'
	nodes start a lockd
	is_back() { holds_lock a || on a holdfast package give-back db; }
	eventually is_back
	runs_on a
	story_is 'a starts,a starts'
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
	eventually on a holdfast package give-back db
	runs_on a
	run ! grep 'cutting the power of a' "$NODES/log"
}

@test "a start by hand and a command under its lock exclude each other, on a halted node and on a frozen one" {
	cluster 2 --packages --bmc --set 'NO_QUORUM_POLICY freeze'
	on a holdfast package add db --set auto_run=no -- sleep 900
	eventually test -e "$NODES/a/state/packages/db.conf" -a -e "$NODES/b/state/packages/db.conf"
	on b cmhaltnode
	on a cmhaltnode
	on b holdfast package break-glass -y db </dev/null
	on a cmruncl -n a --yes </dev/null
	run ! on a holdfast lock run --wait 60 db -- true
	[[ $output == *'it was started by hand on b'* ]]
	on b holdfast package give-back --stop db
	on b cmrunnode
	members a b
	on a setsid --fork holdfast lock run db -- sh -c 'until [ -e end ]; do sleep 0.2; : >began; done' &>/dev/null
	eventually test -e began
	nodes away lock a
	nodes power off b
	await a '.quorate | not'
	nodes kill a lockd clusterd
	run ! on a holdfast package break-glass --preview db
	[[ $output == *'lock db: is still held on this node'* ]]
	: >end
	eventually on a holdfast package break-glass --preview db
	run -0 on a holdfast package break-glass -y db </dev/null
	[[ $output == *'Waiting 0.6 s for the last writes'* ]]
	run ! on a cmdeleteconf --local -t
	[[ $output == *'still runs package db'* ]]
}

@test "S5: break-glass waits for the longest drain that a present node knows" {
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 3s' --set 'IO_DRAIN_TIME 1s'
	on a holdfast package add db -- sleep 900
	eventually test -e "$NODES/b/state/packages/db.conf"
	eventually on b cmhaltnode
	on a cmgetconf | sed 's/^IO_DRAIN_TIME.*/IO_DRAIN_TIME 2s/' | install -m 600 /dev/stdin next.conf
	on a cmapplyconf -f -C "$PWD/next.conf"
	eventually on a cmhaltnode -f
	breaks() { on b holdfast package break-glass -y db </dev/null >said; }
	eventually breaks
	grep 'Waiting 2.. s for the last writes' said
}

@test "S5, S12: break-glass wants a word for a node that has rebooted, and so does a cluster for a copy by hand" {
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 3s'
	on a holdfast package add db -- sleep 900
	eventually test -e "$NODES/a/state/packages/db.conf" -a -e "$NODES/b/state/packages/db.conf"
	on a cmhaltcl -f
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
	# Only the log remembers it now.
	eventually on a cmhaltnode
	# A word on the earlier boot says nothing of a start in this one.
	exec {claim}>"$NODES/a/run/packages/.claim"
	flock "$claim"
	run ! on b holdfast package forget db a <<<a
	[[ $output == *'a may run db: it was started by hand there since'* ]]
	exec {claim}>&-
	nodes power off a
	nodes restart b packaged
	run ! on b holdfast package start db
	on b holdfast package forget db a <<<a
	on b holdfast package start db
}

@test "S5: break-glass refuses if a node has rebooted during its question" {
	cluster 3 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 3s'
	on a holdfast package add db -- sleep 900
	eventually test -e "$NODES/a/state/packages/db.conf"
	on a cmhaltcl -f
	nodes power off c
	await a 'all(.nodes[2].channels[]; .state == "down")'
	meanwhile() {
		rm -f said
		{ asked 'Go and look' && "$@" >&2 && echo c; } |
			on a holdfast package break-glass -y db >said 2>&1 || true
		cat said
	}
	b_reboots() { nodes power off b && nodes power on b && eventually on b cmhaltnode; }
	meanwhile b_reboots
	grep 'b has rebooted meanwhile' said
	run ! on a pgrep -xf 'sleep 900'
}

@test "S1: break-glass takes no node for silent that could not be asked" {
	cluster 3 --packages --bmc --lock none --watchdog 60 --set 'MEMBER_TIMEOUT 20s'
	on a holdfast package add db -- sleep 900
	eventually test -e "$NODES/a/state/packages/db.conf"
	on a cmhaltcl -f
	nodes signal STOP c clusterd
	on a python3 "$BATS_TEST_DIRNAME/../cluster/crowd.py" c >crowd 2>&1 3>&- &
	eventually grep -s full crowd
	run ! on a holdfast package break-glass -y db </dev/null
	[[ $output == *'remote commands under way'* ]]
}

@test "break-glass cuts no node that answers with another key" {
	cluster 3 --packages --bmc --lock none --watchdog 60 --set 'MEMBER_TIMEOUT 3s'
	on a holdfast package add db -- sleep 900
	eventually test -e "$NODES/a/state/packages/db.conf"
	on a cmhaltcl -f
	nodes stop b clusterd
	rm "$NODES/b/etc/key"
	on b holdfast key new
	nodes start b clusterd
	run ! on a holdfast package break-glass -y db </dev/null
	[[ $output == *'b seems to be up, with another key'*'no proof that b is off'* ]]
	nodes powered b
}

@test "S5: break-glass refuses if the package with its guarded disk has gone during the question" {
	cluster 2 --packages --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	on a holdfast package add db --set auto_run=no -- sleep 900
	on a holdfast package add app --set auto_run=no --set dependency_name=db --set 'dependency_condition=db = up' -- sleep 901
	on a holdfast package add web --set auto_run=no --set dependency_name=app --set 'dependency_condition=app = up' -- sleep 902
	eventually test -e "$NODES/a/state/packages/web.conf"
	on a cmhaltcl -f
	run -1 on a holdfast package break-glass -y web </dev/null
	[[ $output == *'web needs db here'* ]]
	chmod o+w "$NODES/a/state/packages/app.conf"
	run ! on a holdfast package break-glass -y web </dev/null
	[[ $output == *app.conf* ]]
	run ! on a pgrep -xf 'sleep 902'
	chmod o-w "$NODES/a/state/packages/app.conf"
	on a holdfast package break-glass -y --trust-disks db </dev/null
	{ asked 'this risk' && on a holdfast package give-back --stop db >&2 && echo y; } |
		typed_into a 'holdfast package break-glass app'
	grep 'package app needs db here' said
}

@test "S5, S12: break-glass looks again after its question: at the names of disks, and at its files" {
	add() { on a holdfast package add "$1" --set auto_run=no --set "fs_name=/dev/shared/$1" --set "fs_directory=/run/$1"; }
	cluster 2 --packages --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 3s'
	for node in a b; do on "$node" sh -c 'mknod /dev/shared/x b 60 0 && mknod /dev/shared/y b 60 1'; done
	add x
	add y
	on a holdfast package add web --set auto_run=no -- sleep 900
	eventually test -e "$NODES/a/state/packages/web.conf"
	on a cmhaltcl -f
	{ asked 'this risk' && on a ln -sf x /dev/shared/y && echo y; } | typed_into a 'holdfast package break-glass x'
	grep 'is the same device as /dev/shared/y' said
	rm said
	{ asked 'this risk' && echo 'priority 7' >>"$NODES/a/state/packages/web.conf" && echo y; } |
		typed_into a 'holdfast package break-glass web'
	grep 'the files of package web have changed meanwhile' said
	run ! on a pgrep -x sleep
}

@test "S5: break-glass refuses if a rival has been started on its node during its question" {
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 3s'
	on a holdfast package add db --set auto_run=no --set priority=1 -- sleep 901
	on a holdfast package add test --set auto_run=no --set priority=2 --set dependency_name=x \
		--set 'dependency_condition=db = down' --set dependency_location=all_nodes -- sleep 902
	eventually test -e "$NODES/a/state/packages/test.conf"
	on a cmhaltcl -f
	{ asked 'this risk' && on a holdfast package break-glass -y test </dev/null >&2 && echo y; } |
		typed_into a 'holdfast package break-glass db'
	grep 'package test still runs on a, and excludes db' said
	run ! on a pgrep -xf 'sleep 901'
}

@test "S5: or if a command has got its lock meanwhile, and keeps it without the daemons" {
	cluster 2 --packages --bmc --set 'NO_QUORUM_POLICY freeze'
	on a holdfast package add db --set auto_run=no -- sleep 900
	eventually test -e "$NODES/a/state/packages/db.conf"
	on a cmhaltcl -f
	nodes power off b
	nodes stop a clusterd
	command_freezes() {
		nodes start a clusterd
		await a 'all(.nodes[1].channels[]; .state == "down")'
		on a cmruncl -n a --yes </dev/null
		on a setsid --fork holdfast lock run db -- sh -c ': >began; exec sleep 901' &>/dev/null
		eventually test -e began
		nodes kill a lockd clusterd
	}
	{ asked 'this risk' && echo y && asked 'power of b' && command_freezes >&2 && echo y; } |
		typed_into a 'holdfast package break-glass db'
	grep 'lock db: is still held on this node' said
}

@test "break-glass without clusterd cuts no node that has started during its question" {
	cluster 2 --packages --bmc --watchdog 60 --set 'MEMBER_TIMEOUT 3s'
	on a holdfast package add db -- sleep 900
	eventually test -e "$NODES/a/state/packages/db.conf"
	on a cmhaltcl -f
	nodes stop a clusterd
	nodes stop b clusterd
	{
		asked 'this risk' && echo y
		asked 'power of b'
		{ nodes start b clusterd && await b true; } >&2
		echo y
	} | typed_into a 'holdfast package break-glass db'
	grep 'b may run the package: its clusterd is up' said
	nodes powered b
}

@test "a start by hand costs no word after its stop, its give-back, or a start elsewhere" {
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 3s'
	on a holdfast package add db --node a --node b -- sleep 900
	record=$NODES/a/state/packages/db.by-hand
	eventually test -e "$NODES/a/state/packages/db.conf"
	on a cmhaltcl -f
	on a holdfast package break-glass -y db </dev/null
	[ -e "$record" ]
	on a holdfast package give-back --stop db
	[ ! -e "$record" ]
	on a holdfast package break-glass -y db </dev/null
	on a cmruncl
	eventually on a holdfast package give-back db
	eventually test ! -e "$record"
	on a cmhaltcl -f
	on a holdfast package break-glass -y db </dev/null
	nodes power off a
	await b 'all(.nodes[0].channels[]; .state == "down")'
	on b cmruncl -n b --yes <<<a
	eventually db_says b '.nodes[1].state == "running"'
	nodes power on a
	eventually test ! -e "$record"
	eventually on b holdfast package move db a
}

# a runs "old" by hand, which the cluster has replaced by "new". With an argument the cluster keeps that name, for another file.
old_runs_by_hand() {
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 3s'
	printf '#!/bin/sh\n[ "$1" != stop ] || [ ! -e %s/stuck ]\n' "$PWD" | install /dev/stdin script
	on a holdfast package add old --set "external_script=$PWD/script" -- sleep 900
	eventually test -e "$NODES/a/state/packages/old.conf"
	on a holdfast package stop old
	eventually on a cmhaltnode
	on b holdfast package remove --yes old
	[ $# = 0 ] || on b holdfast package add old --set auto_run=no -- sleep 902
	on b holdfast package add new -- sleep 901
	eventually test -e "$NODES/b/state/packages/new.conf"
	on b cmhaltnode -f
	on a holdfast package break-glass -y old </dev/null
}

new_waits() {
	run ! on b holdfast package break-glass -y new <<<a
	[[ $output == *'package old was started by hand on a, from a file that this node does not have'* ]]
	on b cmruncl
	logged b 'nothing starts on b: package old was started by hand on a'
	on b cmgetconf | sed '/^IO_DRAIN_TIME/d; 1a IO_DRAIN_TIME 100ms' | install -m 600 /dev/stdin next.conf
	run ! on b cmapplyconf -f -C "$PWD/next.conf"
	[[ $output == *'cannot be lowered: package old'* ]]
	run ! on a holdfast package give-back --stop old <<<'b is clear'
	run ! on b pgrep -xf 'sleep 901'
	run ! on b holdfast lock run --wait 60 new -- true
	[[ $output == *'old was started by hand on a'* ]]
	on a holdfast package give-back --stop old <<<'a is clear' | grep 'for the last writes to land'
	new_runs() { nodes ask b packages '"name":"new"' | jq -e '.packages[0].state == "running"'; }
	eventually new_runs
}

@test "S12: a crashed copy by hand from an old file holds up all packages" {
	old_runs_by_hand
	nodes power off a
	nodes power on a
	eventually on a cmhaltnode
	new_waits
}

@test "S11: so do its leftovers, and they stay on record" {
	old_runs_by_hand under-the-same-name
	: >stuck
	run ! on a holdfast package give-back --stop old
	[ -e "$NODES/a/state/packages/old.by-hand" ]
	new_waits
}

@test "S12: the record of a start by hand stays until the mark that replaces it is written" {
	local spares=$NODES/a/state/packages
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 3s'
	on a holdfast package add db -- sleep 900
	eventually test -e "$spares/db.conf"
	on a cmhaltcl -f
	on a holdfast package break-glass -y db </dev/null
	nodes power off a
	mkdir "$spares/db.detached"
	nodes power on a
	eventually on a cmhaltnode
	on b cmruncl
	logged a 'a start by hand would find an old file'
	[ -e "$spares/db.by-hand" ]
}

@test "a node that returns with an old record stops no detached copy" {
	cluster 3 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 3s'
	on a holdfast package add db --node a --node b --node c -- sleep 900
	eventually test -e "$NODES/a/state/packages/db.conf"
	on a cmhaltcl -f
	on a holdfast package break-glass -y db </dev/null
	nodes power off a
	for node in b c; do await $node 'all(.nodes[0].channels[]; .state == "down")'; done
	on b cmruncl -n b -n c --yes <<<a
	eventually db_says b '.nodes[1].state == "running"'
	eventually on b cmhaltnode -d
	nodes power on a
	members a c
	eventually test ! -e "$NODES/a/state/packages/db.by-hand"
	on b holdfast package attach
	db_says b '.on == ["b"] and .state == "running"'
	[ "$(grep -c 'package db starts on' "$NODES/log")" = 2 ]
}

@test "S11: leftovers keep their resources in the file, and count for a node that lacks that file" {
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 3s'
	printf '#!/bin/sh\n[ "$1" != stop ]\n' | install /dev/stdin script
	on a holdfast package add old --set auto_run=no -- sleep 900
	eventually test -e "$NODES/b/state/packages/old.conf"
	eventually on b cmhaltnode
	on a holdfast package add new --set "external_script=$PWD/script" -- sleep 901
	run ! on a holdfast package stop new
	on a holdfast package show --file new | grep -v external_script >new.conf
	run ! on a holdfast package add --replace "$PWD/new.conf"
	[[ $output == *'may have left something on a, so it cannot give up'* ]]
	on a holdfast package show --file new | sed '/^package_type/d; 1a package_type multi_node' >new.conf
	run ! on a holdfast package add --replace "$PWD/new.conf"
	[[ $output == *'cannot give up its type'* ]]
	nodes ask a packages-allow '"guards":{"new":true}' | jq -e '.error | test("may have left something on a")'
	eventually test -e "$NODES/a/state/packages/new.left"
	on a cmhaltnode -f
	run ! on b holdfast package break-glass -y old </dev/null
	[[ $output == *'may have left something on a'* ]]
	on b holdfast package break-glass -y old <<<'a is clear'
}

@test "S11: break-glass asks for leftovers that a full disk has kept out of the state folder" {
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 3s'
	printf '#!/bin/sh\n[ "$1" != stop ]\n' | install /dev/stdin script
	on a holdfast package add db --set "external_script=$PWD/script" -- sleep 900
	for node in a b; do
		eventually test -e "$NODES/$node/state/packages/db.conf"
		mkdir "$NODES/$node/state/packages/db.left"
	done
	run ! on a holdfast package stop db
	logged b 'a start by hand would find an old file'
	on a cmhaltcl -f || true
	nodes power off a
	nodes kill b packaged
	rmdir "$NODES/b/state/packages/db.left"
	# A reboot ends the first flag, and a failed disk refuses the second.
	on b mv /run/holdfast/packages/.{unsaved,away}
	run ! on b holdfast package break-glass -y db </dev/null
	[[ $output == *'may have left something on a'* ]]
	on b mv /run/holdfast/packages/.{away,unsaved}
	chmod -t "$NODES/b/state/packages"
	run ! on b holdfast package break-glass -y db </dev/null
	[[ $output == *'may have left something on a'* ]]
}

@test "S11: break-glass asks for leftovers whose mark has waited for a slow disk" {
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 3s'
	printf '#!/bin/sh\n[ "$1" != stop ]\n' | install /dev/stdin script
	on a holdfast package add db --node a --set "external_script=$PWD/script" -- sleep 900
	for node in a b; do eventually test -e "$NODES/$node/state/packages/db.conf"; done
	eventually on b cmhaltnode
	on a sh -c 'exec strace -f -o /dev/null -P "$0" -e inject=openat:delay_enter=600s -p $(pidof packaged)' \
		/var/lib/holdfast/packages/db.left 2>traced 3>&- &
	eventually grep attached traced
	on a cmhaltnode -f || true
	eventually test ! -e "$NODES/a/run/packages/db/report"
	on a sh -c 'kill -KILL $(pidof packaged) $(pidof strace)'
	[ ! -e "$NODES/a/state/packages/db.left" ]
	eventually on a sh -c 'holdfast package break-glass --preview db 2>&1 | grep "may have left something on a"'
}

@test "S12: break-glass wants a word for a detached copy whose file it lacks" {
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 3s'
	on a holdfast package add old --set auto_run=no -- sleep 900
	eventually test -e "$NODES/b/state/packages/old.conf"
	eventually on b cmhaltnode
	on a holdfast package add new -- sleep 901
	on a cmhaltnode -d
	eventually test -e "$NODES/a/state/packages/new.detached"
	nodes power off a
	nodes power on a
	eventually on a cmhaltnode
	asks() { [[ $(on b holdfast package break-glass -y old </dev/null 2>&1) == *'was detached or started by hand on a'* ]]; }
	eventually asks
}

@test "S5: a node that runs an old file by hand is not removed" {
	old_runs_by_hand
	on b cmruncl -n b
	logged b 'nothing starts on b: package old runs by hand on a'
	nodes ask b packages-allow '"removed":{"a":true}' | jq -e '.error | test("a cannot be removed")'
}

@test "a package does not fail back to a node that starts nothing" {
	cluster 3 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 3s'
	on a holdfast package add db --node a --node b --set failback_policy=automatic -- sleep 900
	eventually on c cmhaltnode
	on a cmhaltnode -f
	eventually db_says b '.nodes[1].state == "running"'
	# b does not ask c again, so only a learns of this.
	echo 1 >"$NODES/c/state/packages/old.by-hand"
	on c install -D /dev/null /run/holdfast/packages/.claim
	on a cmrunnode
	logged a 'nothing starts on a: package old was started by hand on c'
	[ "$(grep -c 'package db starts on' "$NODES/log")" = 2 ]
	db_says b '.on == ["b"] and .state == "running"'
	run ! on a holdfast package move db a
	[[ $output == *'could not start again: package old was started by hand on c'* ]]
	on c holdfast package give-back --stop old <<<'c is clear'
	eventually db_says b '.on == ["a"] and .state == "running"'
}

holds_up() { nodes ask b packages | jq -r .held_up | grep "$1"; }

@test "S1: a question that is lost with this node's clusterd is asked again" {
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	on a holdfast package add db -- sleep 900
	eventually test -e "$NODES/a/state/packages/db.conf"
	on a cmhaltcl -f
	on a holdfast package break-glass -y db </dev/null
	nodes stop b packaged
	on b cmruncl -n b </dev/null || true
	await b .quorate
	nodes signal STOP a clusterd
	nodes start b packaged
	eventually on b sh -c 'ss -Htn state established | grep " 10\.13\.[12]\.1:"'
	nodes restart b clusterd
	nodes signal CONT a clusterd
	eventually db_says b '.state == "running" or .state == "detached"'
	db_says b '.on == ["a"]'
}

@test "a start by hand that finds no room leaves no copy" {
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 3s'
	on a holdfast package add db -- sleep 900
	eventually test -e "$NODES/a/state/packages/db.conf"
	on a cmhaltcl -f
	nodes stop a packaged
	on a mount -t tmpfs -o size=64k,mode=700 full /run/holdfast/packages
	run -1 on a holdfast package break-glass -y db </dev/null
	nodes ask a packages-by-hand | jq -e '.names == []'
}

@test "S5: a start by hand is on record though the state folder is full" {
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 3s'
	on a holdfast package add db -- sleep 900
	eventually test -e "$NODES/a/state/packages/db.conf"
	on a cmhaltcl -f
	nodes stop a packaged
	on a mount -t tmpfs -o size=256k,mode=700 full /var/lib/holdfast/packages
	on a cp "$NODES/a/state/packages/db.conf" /var/lib/holdfast/packages
	run ! on a dd if=/dev/zero of=/var/lib/holdfast/packages/.fill
	on a holdfast package break-glass -y db </dev/null
	[ "$(on a stat -c %s /var/lib/holdfast/packages/db.by-hand)" = 0 ]
}

@test "S1: a claim of a halted node outlasts its silence" {
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 3s'
	on a holdfast package add db -- sleep 900
	on a cmhaltcl -f
	exec {claim}>"$NODES/a/run/packages/.claim"
	flock "$claim"
	on b cmruncl -n b
	eventually holds_up 'somebody is starting a package by hand on a'
	nodes stop a clusterd
	eventually holds_up 'a may have started a package by hand, and no longer answers'
	exec {claim}>&-
	nodes start a clusterd
	eventually db_says b '.state == "running" and .on == ["b"]'
}

@test "S5: such a claim outlasts a restart of packaged, and ends with the word that its node is off" {
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 3s'
	on a holdfast package add db -- sleep 900
	on a cmhaltcl -f
	exec {claim}>"$NODES/a/run/packages/.claim"
	flock "$claim"
	on b cmruncl -n b
	eventually holds_up 'somebody is starting a package by hand on a'
	run ! on b holdfast package forget a <<<a
	[[ $output == *'a is not off'* ]]
	nodes power off a
	nodes kill b packaged
	nodes start b packaged
	eventually holds_up 'switch it off and confirm that: holdfast package forget a'
	await b 'all(.nodes[].channels[]; .state == "down")'
	run ! on b holdfast package forget a <<<b
	db_says b '.on == []'
	run ! on b holdfast lock run --wait 0 db -- true
	[[ $output == *'a may have started a package by hand'* ]]
	on b holdfast package forget a <<<a | grep 'for the last writes to land'
	eventually db_says b '.state == "running" and .on == ["b"]'
	run ! on b holdfast package forget a <<<a
	[[ $output == *'is no silent or rebooted node'* ]]
}

@test "S5: a node that returns during the drain voids the word that it is off" {
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 3s'
	on a holdfast package add db -- sleep 900
	on a cmhaltcl -f
	exec {claim}>"$NODES/a/run/packages/.claim"
	flock "$claim"
	on b cmruncl -n b
	eventually holds_up 'somebody is starting a package by hand on a'
	nodes stop a
	eventually holds_up 'switch it off and confirm that'
	await b 'all(.nodes[].channels[]; .state == "down")'
	on b strace -o trace -e trace=write -P "$PWD/drains" -e inject=write:signal=STOP:when=1 \
		holdfast package forget a <<<a >drains 2>said 3>&- &
	eventually grep -s 'stopped by' trace
	nodes start a
	await a true
	on b pkill -CONT -x holdfast
	wait $! || true
	grep 'a is not off' said
}

b_forms_alone() { on b cmruncl -n b -f <<<a; }

@test "S5: a copy by hand is entered when its silent node answers again, though that does not join" {
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 3s'
	on a holdfast package add db --set auto_run=no -- sleep 900
	on a cmmodpkg -d -n a db
	eventually test -e "$NODES/a/state/packages/db.conf"
	on a cmhaltcl -f
	on a holdfast package break-glass -y db </dev/null
	nodes stop a packaged clusterd lockd
	eventually b_forms_alone
	on b holdfast package add web --node b -- sleep 901
	nodes start a lockd clusterd packaged
	eventually db_says b '.state == "detached" and .on == ["a"]'
	# Its give-back changes no flag.
	on a cmrunnode
	eventually on a holdfast package give-back db
	eventually db_says b '.state == "running" and .on == ["a"] and .settled'
	db_says b '.nodes[0].switching == false'
}

@test "S5, S12: a member logs its own copy from an old file, and another boot that shows nothing does not end that" {
	cluster 2 --packages --watchdog 3 --set 'MEMBER_TIMEOUT 3s'
	on a holdfast package add old --set auto_run=no -- sleep 901
	eventually test -e "$NODES/a/state/packages/old.conf"
	eventually on a cmhaltnode
	on b holdfast package remove --yes old
	on b holdfast package add db -- sleep 900
	on b cmhaltnode -f
	on a holdfast package break-glass -y old </dev/null
	nodes stop b packaged
	nodes ask a run
	nodes ask b run
	members a b
	is_doubted() { nodes ask a packages | jq -e .doubt; }
	eventually is_doubted
	nodes ask a package-forget-node '"node":"a","preview":true' | grep 'is no silent or rebooted node'
	nodes power off a
	# As a clone from before that start.
	rm "$NODES/a/state/packages/old.by-hand"
	nodes start b packaged
	eventually holds_up 'a may have started a package by hand, and no longer answers'
	nodes power on a
	eventually holds_up 'an earlier boot of a may have started'
	db_says b '.on == []'
	run ! on b holdfast package forget a </dev/null
	nodes ask b package-forget-node '"node":"a","doubt":{"boot":"another","rebooted":true}' | grep 'has changed meanwhile'
	eventually test -e "$NODES/b/state/packages/.any.detached"
	members a b
	on b cmhaltcl -f
	run ! on b holdfast package break-glass -y db </dev/null
	[[ $output == *'no proof that the earlier boot of a has ended'* ]]
	on b cmruncl --timeout 120
	eventually holds_up 'an earlier boot of a may have started'
	on b holdfast package forget a <<<a
	eventually db_says b '.state == "running"'
}

# a runs db by hand, and cannot list its state folder. b forms the cluster.
a_cannot_tell() {
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 3s'
	on a holdfast package add db -- sleep 900
	eventually test -e "$NODES/a/state/packages/db.conf"
	on a cmhaltcl -f
	on a holdfast package break-glass -y db </dev/null
	nodes kill a packaged
	mv "$NODES/a/state/packages" kept
	ln -s packages "$NODES/a/state/packages"
	on b cmruncl -n b
}

@test "S1: a halted node that cannot tell what runs there holds up all starts" {
	a_cannot_tell
	logged b 'nothing starts on b: a cannot list the packages that were started there by hand'
	run ! on b holdfast lock run --wait 60 db -- true
	[[ $output == *'a cannot tell'* ]]
	nodes stop a clusterd
	eventually holds_up 'a may have started a package by hand, and no longer answers'
	rm "$NODES/a/state/packages"
	mv kept "$NODES/a/state/packages"
	nodes start a clusterd
	eventually db_says b '.state == "detached" and .on == ["a"]'
}

@test "S12: another boot does not end that" {
	a_cannot_tell
	eventually test -e "$NODES/b/state/packages/.any.detached"
	nodes power off a
	rm "$NODES/a/state/packages"
	nodes power on a
	eventually holds_up 'an earlier boot of a may have started'
}

@test "S11: an old entry of the log hides no leftovers of a stop by hand" {
	cluster 2 --packages --lock tgtd --watchdog 60 --set 'MEMBER_TIMEOUT 3s'
	printf '#!/bin/sh\n[ "$1" != stop ] || [ ! -e %s/stuck ]\n' "$PWD" | install /dev/stdin script
	on a holdfast package add db --node a --node b --set "external_script=$PWD/script" -- sleep 900
	eventually test -e "$NODES/a/state/packages/db.conf"
	nodes away lock
	nodes cut a b
	logged a 'package db has stopped on a'
	for node in a b; do on $node cmhaltnode -f; done
	nodes heal a b
	nodes back lock
	eventually on a holdfast package break-glass -y db </dev/null
	: >stuck
	run ! on a holdfast package give-back --stop db
	nodes kill a packaged
	on b cmruncl
	eventually db_says b '.nodes[0].leftovers'
}

@test "break-glass obeys an exclusion that only the file of a running package has" {
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 3s'
	on a holdfast package add one --set auto_run=no -- sleep 900
	on a holdfast package add two --set auto_run=no -- sleep 901
	eventually test -e "$NODES/a/state/packages/two.conf" -a -e "$NODES/b/state/packages/two.conf"
	on a cmhaltcl -f
	printf '%s\n' 'dependency_name apart' 'dependency_condition one = DOWN' 'dependency_location all_nodes' \
		>>"$NODES/a/state/packages/two.conf"
	on a holdfast package break-glass -y two </dev/null
	run ! on b holdfast package break-glass -y one </dev/null
	[[ $output == *'package two still runs on a, with a file or guarded disks'* ]]
}

@test "S12: what another boot has started and stopped by hand ends no detached copy" {
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 3s'
	on a holdfast package add db -- sleep 900
	eventually test -e "$NODES/a/state/packages/db.conf"
	on a cmhaltcl -f
	on a holdfast package break-glass -y db </dev/null
	on a holdfast package give-back --stop db
	cp -a "$NODES/a/run/packages" trace
	on a cmruncl --timeout 120
	eventually db_says b '.state == "running" and .on == ["a"]'
	on a cmhaltnode -d
	# As a clone with that trace.
	nodes power off a
	nodes power on a
	members a b
	eventually db_says b '.nodes[0].unseen'
	nodes stop a packaged
	cp -a trace/. "$NODES/a/run/packages"
	nodes start a packaged
	eventually db_says a '.nodes[0].unseen and .settled'
	on a cmhaltcl -f
	run ! on a holdfast package break-glass -y db </dev/null
	[[ $output == *'no proof that the earlier boot of a has ended'* ]]
}

@test "S11: the tool that takes the disks by hand dies with its keeper, and the next keeper takes none" {
	cluster 2 --packages --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 3s'
	db_add
	runs_on a
	on a cmhaltcl -f
	# It waits for the disk.
	nodes away data a
	on a holdfast package break-glass -y --trust-disks --timeout 120 db </dev/null &>said 3>&- &
	eventually on a pgrep -f 'lockd --by-hand take'
	tool=$(on a pgrep -f 'lockd --by-hand take')
	on a kill -STOP "$tool"
	on a pkill -KILL -x holdfast-keeper
	nodes back data a
	eventually on a test ! -e "/proc/$tool"
	wait $! || true
	on a holdfast package give-back --stop db
	run ! grep 'by hand, take: done' db.log
	on a cmruncl
	runs_on a
}

@test "S11, S12: break-glass refuses if leftovers, or a detached copy, become known during its question" {
	meanwhile() {
		rm -f said
		{ asked 'this risk' && printf %s "$2" >"$NODES/a/state/packages/db.$1" && echo y; } |
			typed_into a 'holdfast package break-glass db'
		rm "$NODES/a/state/packages/db.$1"
	}
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 3s'
	on a holdfast package add db --set auto_run=no -- sleep 900
	eventually test -e "$NODES/a/state/packages/db.conf"
	on a cmhaltcl -f
	nodes stop a packaged
	meanwhile left 2
	grep 'a stop has failed on b meanwhile' said
	meanwhile detached 2
	grep 'b is back without a detached copy meanwhile' said
}

@test "S5: break-glass refuses if a node that was vouched for shows on the lock disk before the last look" {
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 3s'
	on a holdfast package add db -- sleep 900
	eventually test -e "$NODES/a/state/packages/db.conf"
	on a cmhaltcl -f
	nodes cut a b
	nodes stop b
	await a 'all(.nodes[1].channels[]; .state == "down")'
	exec {claim}>"$NODES/a/run/packages/.claim"
	flock -x "$claim"
	on a holdfast package break-glass -y db <<<b >said 2>&1 {claim}>&- 3>&- &
	eventually grep -s 'starts package db by hand' "$NODES/a/state/events"*
	nodes start b {claim}>&-
	await a 'any(.nodes[1].channels[]; .state != "down")'
	flock -u "$claim"
	eventually grep 'b is not off' said
	run ! on a pgrep -xf 'sleep 900'
}

@test "S1: give-back --stop tells of a halt that has failed, also after packaged has taken its report" {
	cluster 2 --packages --watchdog 60
	printf '%s\n' '#!/bin/sh' "[ ! -e $PWD/now ] || trap '' TERM" 'exec sleep 900' >deaf
	chmod 755 deaf
	on a holdfast package add db --node a --set halt_script_timeout=1 -- "$PWD/deaf"
	eventually on a pgrep -xf 'sleep 900'
	on a holdfast package stop db
	touch now
	on a cmhaltcl -f
	on a holdfast package break-glass -y db </dev/null
	eventually on a pgrep -xf 'sleep 900'
	on a cmruncl
	eventually db_says b '.nodes[0].state == "detached"'
	# It looks again only when all is over.
	run -1 on a strace -o /dev/null -e inject=clock_nanosleep:delay_exit=5s holdfast package give-back --stop db
	[[ $output == *'did not stop in order: service db has not stopped within'* ]]
}

@test "S12: a slow disk loses no change from before a halt, and no record of a start by hand" {
	local spares=$NODES/a/state/packages
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	on a holdfast package add db -- sleep 900
	eventually test -e "$spares/db.conf"
	# The disk answers when strace ends.
	on a sh -c 'exec timeout 300 strace -f -o /dev/null -e trace=fsync -e inject=fsync:delay_enter=300s -p $(pidof packaged)' 2>traced 3>&- &
	eventually grep -q attached traced
	on a holdfast package add first --set auto_run=no -- sleep 900
	eventually compgen -G "$spares/first.conf.*"
	on a holdfast package add second --set auto_run=no -- sleep 900
	on a cmhaltcl -f
	on a holdfast package break-glass -y db </dev/null
	on a pkill -x strace
	wait $! || true
	eventually test -e "$spares/second.conf"
	[ -e "$spares/db.by-hand" ]
}
