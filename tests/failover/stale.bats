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

@test "a maintenance outlasts a restart of clusterd on a full disk" {
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 6s'
	small_disk b
	members a b
	add_no_retries a db --node b --set "script_log_file=$PWD/db.log" -- sleep 901
	disk_fills b
	on a holdfast package maintain db
	on b sh -c 'kill $(pidof sleep)'
	eventually on b sh -c '! pidof sleep'
	unheard_begin a
	unheard_end a
	run ! on b pgrep -xf 'sleep 901'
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

@test "so does the removal of an address that a script has left" {
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 30s'
	printf '%s\n' '#!/bin/sh' 'case $1 in start) cmmodnet -a -i 10.13.1.150 10.13.1.0 ;;' \
		"stop) touch $PWD/began; until [ -e $PWD/go ]; do sleep 0.1; done ;; esac" | install /dev/stdin script
	add_no_retries a db --node a --node b --set "external_script=$PWD/script" -- sleep 901
	nodes ask a package-move '"name":"db"'
	eventually test -e began
	nodes signal STOP a clusterd
	touch go
	sleep 13 # longer than KEEP_KILL_MS
	nodes signal CONT a clusterd
	logged b 'package db runs on b'
	run ! grep -E 'resets itself|did not stop in order' "$NODES/log"
}

@test "a lapse of an address within a lease that was raised is no failure" {
	cluster 3 --packages --lock none --watchdog 60 --set 'MEMBER_TIMEOUT 2s'
	printf '%s\n' '#!/bin/sh' 'case $1 in start) touch /run/up ;; stop) rm -f /run/up ;;' \
		'monitor) [ -e /run/up ] || exit 7; ip -o address | grep -q 10.13.1.150 ;; esac' | install /dev/stdin agent
	add_no_retries a db --node a --address 10.13.1.150 --agent "ocf:$PWD/agent" --set agent_monitor_interval=1
	sed 's/MEMBER_TIMEOUT .*/MEMBER_TIMEOUT 20s/' "$NODES/cluster.conf" | install -m 600 /dev/stdin new.conf
	on a cmapplyconf -f -C "$PWD/new.conf"
	for node in a b c; do await $node '.quorate and .timing.member_ms == 20000'; done
	await a '.lease.left_ms > 40000'
	nodes pause b
	nodes pause c
	eventually on a sh -c '! ip -o address | grep -q 10.13.1.150'
	sleep 7.5 # longer than the former lease
	nodes resume b
	nodes resume c
	eventually on a sh -c 'ip -o address | grep -q 10.13.1.150'
	run ! grep 'db has failed' "$NODES/log"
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
score_is() { [ "$(nodes ask "$1" values '"name":"score"' | jq -c '[.values[].value]')" = "$2" ]; }

# The request for packaged has arrived, and waits in its socket.
packaged_is_asked() { on "$1" ss -Hxa src '*packaged*' | awk '$3 { found = 1 } END { exit !found }'; }

log_sum() { cksum <"$NODES/$1/state/member"; }

@test "a value that a node repeats is written only if another has changed it, also unseen" {
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 10s'
	add_no_retries a db --node b -- sleep 901
	score a a '"1"'
	# Late events of the start may change the log too.
	repeat_is_free() { before=$(log_sum a) && score a a '"1"' && [ "$(log_sum a)" = "$before" ]; }
	PATIENCE=20 eventually repeat_is_free
	nodes signal STOP a packaged
	score b a '"2"'
	score a a '"1"' &
	asking=$!
	eventually packaged_is_asked a
	nodes signal CONT a packaged
	wait "$asking"
	eventually score_is b '["1"]'
}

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

is_current() { nodes ask "$1" packages | grep -q '"quorate":true'; }

# score_begin VALUE: b has read the request when this returns; sets `asking`
score_begin() {
	nodes signal STOP b packaged
	score b b "$1" >answer &
	asking=$!
	eventually packaged_is_asked b
	nodes signal CONT b packaged
	nodes ask b packages >/dev/null
}

nothing_is_deferred() { eventually grep -qx '{}' "$NODES/$1"/run/packaged*.values; }

@test "a deferred value outlasts an older write that is still on its way" {
	cluster 3 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 20s'
	add_no_retries a db --node a -- sleep 901
	score b b '"0"'
	nodes signal STOP c clusterd
	score b b '"1","may_defer":true' | grep deferred
	score b b '"0","may_defer":true' | grep deferred
	nodes restart b packaged
	# Its first turn sees a log that seems to have the value.
	eventually is_current b
	nodes signal CONT c clusterd
	nothing_is_deferred b
	# Another write of b is committed after all of those.
	on b cmsetresource -r other 1
	score_is b '["0"]'
}

@test "a deferred value does not undo a later one of its own node" {
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 20s'
	add_no_retries a db --node a -- sleep 901
	nodes signal STOP a clusterd
	for value in 1 2; do score b b "\"$value\",\"may_defer\":true" | grep deferred; done
	score_begin '"3"'
	nodes signal CONT a clusterd
	wait "$asking"
	nothing_is_deferred b
	score_is b '["3"]'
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

@test "a deferred value replaces what its node knew, and one that cannot fit is refused" {
	cluster 3 --packages --lock none --watchdog 60
	add_no_retries a db --node a -- sleep 901
	score b b '"0","forever":true'
	nodes signal STOP a clusterd
	nodes signal STOP c clusterd
	await b '.quorate | not'
	score b b '"1","may_defer":true' | grep deferred
	score_begin "\"$(printf %0700d 2)\",\"may_defer\":true"
	nodes signal CONT a clusterd
	nodes signal CONT c clusterd
	wait "$asking" || true
	[ ! -s answer ]
	nothing_is_deferred b
	score_is b '["1"]'
}

@test "a repeated value is written while an older write of its node may be on its way" {
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 20s'
	add_no_retries a db --node a -- sleep 901
	score b b '"1"'
	nodes signal STOP a clusterd
	score_begin '"2"'
	nodes restart b packaged
	eventually is_current b
	before=$(log_sum b)
	score_begin '"1"'
	nodes signal CONT a clusterd
	wait "$asking"
	[ "$(log_sum b)" != "$before" ]
	on b cmsetresource -r other 1
	score_is b '["1"]'
}

@test "a value that is deferred during the write of the one before is kept" {
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 20s'
	add_no_retries a db --node a -- sleep 901
	score b b '"0"'
	nodes signal STOP a clusterd
	for value in 1 0; do score b b "\"$value\",\"may_defer\":true" | grep deferred; done
	nodes restart b packaged
	eventually is_current b
	score b b '"2","may_defer":true' | grep deferred
	nodes signal CONT a clusterd
	nothing_is_deferred b
	score_is b '["2"]'
}

@test "a deferred value yields to one that was set back meanwhile, and waits for room" {
	cluster 3 --packages --lock none --watchdog 10
	add_no_retries a db --node a -- sleep 901
	long=$(printf %0500d 0)
	set_long() { nodes ask "$1" value-set "\"name\":\"$2\",\"value\":\"$long\"${3:-}" | grep -q '"ok":true'; }
	score b b '"0","forever":true'
	for i in $(seq 120); do set_long a "fill$i" || break; done
	nodes ask a value-set '"name":"fill1","value":null'
	nodes cut a b
	nodes cut b c
	await b '.quorate | not'
	score b b '"1","may_defer":true' | grep deferred
	for name in one1 two1; do set_long b "$name" ',"may_defer":true'; done
	members a c
	for value in 2 0; do score a b "\"$value\",\"forever\":true"; done
	nodes heal a b
	nodes heal b c
	logged b 'value two1: the log has no room for it'
	nodes ask a value-set '"name":"fill2","value":null'
	nothing_is_deferred b
	score_is b '["0"]'
	nodes ask b values '"name":"two1"' | grep -q "$long"
}

@test "a value can be repeated while a full disk keeps a dead node in the view" {
	cluster 3 --packages --lock none --watchdog 60 --set 'MEMBER_TIMEOUT 4s'
	add_no_retries a db --node a -- sleep 901
	members a b c
	on b cmsetresource -r score 1
	on a prlimit --pid "$(<"$NODES/a/run/clusterd.started")" --fsize=0:unlimited
	nodes power off c
	await b 'all(.nodes[2].channels[]; .state == "down")'
	eventually on b timeout 5 cmsetresource -r score 1
	nodes is b '.members == ["a", "b", "c"]'
}
