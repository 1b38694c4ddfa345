#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# daemon.bats - clusterd itself: its dependants, its restarts, its own disk, its configuration, and power that fails.

bats_require_minimum_version 1.5.0

load nodes.bash

setup() { nodes_setup; }

teardown() { nodes_teardown; }

# A dependant that goes away and never detaches.
attach() {
	"$HOLDFAST_BUILD/tests/daemon_ask" "$NODES/$1/run/clusterd.sock" 'raw:{"v":1,"id":1,"op":"attach","name":"db"}' |
		jq -e '.progress == "lease"'
}

# apply NODE SED-SCRIPT: prints the answer
apply() {
	local text
	text=$(sed "$2" "$NODES/$1/state/cluster.conf" | jq -Rs .)
	nodes ask "$1" apply "\"text\":$text"
}

applied() { apply "$@" | jq -e .ok; }

# Its fake device cannot reset the machine after that either.
watchdog_dies() {
	on "$1" pkill -KILL --full --parent 1 devices.py
	logged "$1" 'none of its devices would reset'
}

nobody_was_harmed() { run ! grep -E 'lost: |lost its quorum|reset by' "$NODES/log"; }

@test "clusterd restarts, crashes and halts with a dependant, and nobody is lost" {
	local how epoch
	cluster 2 --set 'MEMBER_TIMEOUT 6s'
	attach a
	for how in restart kill; do
		epoch=$(status_of a .epoch)
		nodes "$how" a clusterd
		nodes start a clusterd
		await a ".epoch > $epoch and .quorate and .lease.dependants == [\"db\"]"
	done
	run -1 on a clusterd --socket /run/holdfast/second.sock
	[[ $output == *"another clusterd runs"* ]]
	"$HOLDFAST_BUILD/tests/daemon_ask" "$NODES/a/run/clusterd.sock" 'raw:{"v":1,"id":1,"op":"run","preview":null}' | grep 'is no boolean'
	"$HOLDFAST_BUILD/tests/daemon_ask" "$NODES/a/run/clusterd.sock" 'raw:{"v":1,"id":1,"op":"create","preview":true}' |
		jq -e '.error | test("has no preview")'

	nodes signal TERM a clusterd
	await a '.state == "stopping" and .lease.stop == "halt"'
	nodes is b '.members == ["a", "b"]'
	nodes ask a detach '"name":"db"'
	members b

	# The last node waits for nobody.
	epoch=$(status_of b .epoch)
	nodes restart b clusterd
	await b ".epoch > $epoch and .quorate"
	nobody_was_harmed
}

@test "a dependant that does not stop costs its machine before the proof, though clusterd restarts" {
	cluster 3 --lock none --set 'STOP_TIMEOUT 3s'
	attach c
	nodes cut a c
	nodes cut b c
	await c '.lease.stop == "no quorum"'
	nodes restart c clusterd || true
	# Its addresses expire sooner.
	logged a 'proof for c: .*everything'
	grep -E 'c: reset by|proof for c: .*everything' "$NODES/log" | head -1 | grep 'reset by'
}

@test "a full disk costs the vote and nothing else; a truncated file is replaced" {
	local pid
	cluster 3 --set 'MEMBER_TIMEOUT 3s'
	pid=$(<"$NODES/b/run/clusterd.started")
	on b prlimit --pid "$pid" --fsize=0:unlimited
	nodes ask a pause '"node":"a","paused":true'
	await b '.quorate and .members == ["a", "b", "c"] and .replicas == ["a", "c"] and .nodes[1].slow'
	logged b 'member: cannot be saved'
	run -1 on b holdfast status
	[[ $output == *DEGRADED* ]]
	run -1 on a cmhaltnode a c
	[[ $output == *"b would lose quorum"* ]]
	[[ $(on a cmhaltnode -tf a c 2>&1) == *warning:*"leave b without quorum"* ]]
	on a cmhaltnode -t a b
	on b prlimit --pid "$pid" --fsize=unlimited
	members a b c

	nodes stop b clusterd
	truncate -s 100 "$NODES/b/state/member"
	nodes start b clusterd
	logged b 'member: is damaged'
	members a b c
	await b '.nodes[0].paused'
	nobody_was_harmed
}

# start_stuck NODE [DAEMON]: its clusterd, or that daemon, whose flushes hang until the folder of its state loses the sticky bit
start_stuck() {
	chmod +t "$NODES/$1/state"
	LD_PRELOAD=$HOLDFAST_BUILD/tests/faulty_sync.so ASAN_OPTIONS=${ASAN_OPTIONS:-}:verify_asan_link_order=0 \
		nodes start "$1" "${2:-clusterd}"
}

@test "a restart waits for a slow save, and the next clusterd does not wait for the disk" {
	cluster 1 --lock none --set 'MEMBER_TIMEOUT 3s'
	# It writes these two at its start.
	on a holdfast key rotate
	rm "$NODES"/a/state/{machine,has-network-keys}
	nodes signal USR1 a clusterd
	eventually test ! -e "$NODES/a/run/clusterd.started"
	start_stuck a
	NODES_PATIENCE=30 await a '.quorate and .nodes[0].slow'
	nodes signal USR1 a clusterd
	nodes is a .quorate
	chmod -t "$NODES/a/state"
	eventually test ! -e "$NODES/a/run/clusterd.started"
	start_stuck a
	await a '.quorate and .nodes[0].slow'

	# Likewise for the file of events. A halted node writes no other.
	chmod -t "$NODES/a/state"
	nodes ask a halt
	nodes ask a history
	chmod +t "$NODES/a/state/events"
	nodes ask a run
	nodes ask a halt
	nodes signal USR1 a clusterd
	[[ $(nodes ask a history) == *"about to restart"* ]]
	chmod -t "$NODES/a/state/events"
	eventually test ! -e "$NODES/a/run/clusterd.started"
	nobody_was_harmed

	# SIGTERM calls a waiting restart off.
	start_stuck a
	chmod -t "$NODES/a/state"
	nodes ask a run
	await a .quorate
	attach a
	chmod +t "$NODES/a/state"
	nodes ask a pause '"node":"a","paused":true' >/dev/null 2>&1 3>&- &
	await a '.nodes[0].slow'
	nodes signal USR1 a clusterd
	nodes signal TERM a clusterd
	await a '.lease.stop == "halt"'
	chmod -t "$NODES/a/state"
	await a '.nodes[0].slow | not'
	nodes ask a detach '"name":"db"'
	eventually test ! -e "$NODES/a/run/clusterd.started"
	wait $! || :
	[[ $(on a holdfast watchdog status) != *clusterd-* ]]
}

@test "S3: before a restart the member's file is saved again, if it is gone or another node's" {
	cluster 2 --set 'MEMBER_TIMEOUT 3s'
	on b cmhaltnode -f
	for deed in rm "cp $NODES/b/state/member"; do
		await a '.quorate and .members == ["a"] and .events.unsent == 0'
		beats_pass a 3
		$deed "$NODES/a/state/member"
		nodes restart a clusterd
	done
	await a .quorate
	logged a 'member: .*saves its own again'
}

@test "a restart is put off while the next clusterd would not trust its memory" {
	cluster 2
	chmod 777 "$NODES/b/run"
	nodes signal USR1 b clusterd
	eventually grep 'b: .*others may write to this folder' "$NODES/log"
	await b .quorate
}

@test "a restart of lockd waits for its own files, and it serves meanwhile" {
	cluster 1 --set 'MEMBER_TIMEOUT 6s'
	nodes stop a lockd
	start_stuck a lockd
	on a holdfast lock run --wait 60 web -- true
	nodes signal USR1 a lockd
	logged a 'lockd: ends for a restart'
	on a holdfast lock run --wait 10 web -- true
	chmod -t "$NODES/a/state"
	eventually test ! -e "$NODES/a/run/lockd.started"
}

@test "SIGTERM while clusterd executes itself anew halts the node in order" {
	local program=$HOLDFAST_BUILD/bin/clusterd
	cluster 1 --lock none --set 'MEMBER_TIMEOUT 6s'
	cp "$program" "$NODES/clusterd"
	install /dev/stdin "$NODES/between" <<-END
		#!/usr/bin/python3 -S
		import os, sys
		if "--socket" in sys.argv: os.kill(os.getpid(), 15)
		os.execv("$NODES/clusterd", sys.argv)
	END
	on a mount --bind "$NODES/between" "$program"
	eventually applied a '1i # new'
	eventually test ! -e "$NODES/a/run/clusterd.started"
	run ! grep 'clusterd has ended with status [1-9]' "$NODES/log"
	[[ $(on a holdfast watchdog status) != *clusterd-* ]]
}

@test "a configuration reaches a node that was away, and one that would split the cluster is refused" {
	cluster 3 --lock none --set 'MEMBER_TIMEOUT 4s'
	attach b
	[[ $(apply b 's/10\.13\./10.14./') == *"no heartbeat subnet would stay"* ]]
	[[ $(apply b 's/eth\([12]\)/other\1/') == *"no heartbeat subnet would stay"* ]]
	[[ $(apply b 's/^CLUSTER_NAME.*/CLUSTER_NAME other/') == *cmdeleteconf* ]]
	nodes cut b c 1
	await b '.nodes[2].channels[0].state == "down"'
	[[ $(apply a 's/10\.13\.2/10.14.2/') == *"b is not known to hear c on a channel that would stay"* ]]
	nodes heal b c 1
	nodes stop c clusterd
	members a b
	eventually applied b 's/MEMBER_TIMEOUT 4s/MEMBER_TIMEOUT 3s/'
	await b '.timing.member_ms == 3000 and .config.in_force and .lease.dependants == ["db"]'
	nodes start c clusterd
	await c '.timing.member_ms == 3000 and .config.in_force'
	members a b c
	cmp "$NODES"/{a,c}/state/cluster.conf
	# The watchdog has the new deadline, and no other.
	[ "$(on b holdfast watchdog status | grep -o 'clusterd-[0-9-]*')" = clusterd-2-12500 ]
	nobody_was_harmed
}

@test "a node that cannot take a configuration yields, takes no lock and proves nothing until it can" {
	local file=/var/lib/holdfast/cluster.conf
	cluster 2 --set 'MEMBER_TIMEOUT 3s' --set 'STOP_TIMEOUT 1s'
	on a mount --bind "$file" "$file"
	eventually applied a '1i # new'
	logged a 'keeps its old configuration'
	await b '.config.in_force and .coordinator == "b"'
	members a b
	run ! on a holdfast lock run --wait 0 web -- true
	[[ $output == *"has not taken the new configuration"* ]]
	[[ $(apply b 's/10\.13\.2\./10.14.2./') == *"a has not taken the last configuration"* ]]

	nodes power off b
	await a '.lost == ["b"] and .quorate'
	[[ $(nodes ask a confirm "\"node\":\"b\",\"epoch\":$(status_of a .epoch)") == *"proves nothing"* ]]
	on a umount "$file"
	await a '.config.in_force'
}

@test "a node whose log was made with another key says so" {
	cluster 1 --lock none --set 'MEMBER_TIMEOUT 6s'
	eventually grep -q CLUSTER_NAME "$NODES/a/state/member"
	rm "$NODES/a/etc/key"
	on a holdfast key new
	nodes signal USR1 a clusterd
	logged a 'is not the key of this cluster any more'
	nodes kill a clusterd
	nodes start a clusterd
	logged a 'made with another key.*man holdfast-key'
	[[ $(apply a '1i # new') == *"made with another key"* ]]
}

@test "a member does not restart on another key; after a crash it lets its peer go on" {
	cluster 2 --watchdog 60 --set 'MEMBER_TIMEOUT 4s'
	rm "$NODES/a/etc/key"
	on a holdfast key new
	nodes signal USR1 a clusterd
	logged a 'key: has not the keys by which this node talks to b'
	members a b
	nodes kill a clusterd
	nodes start a clusterd
	members b
}

@test "that restart stays put off when the peer dies" {
	cluster 2 --bmc --watchdog 60 --set 'MEMBER_TIMEOUT 3s' --set 'POWER_ON_AFTER_FENCE no'
	rm "$NODES/a/etc/key"
	on a holdfast key new
	nodes signal USR1 a clusterd
	logged a 'has not the keys'
	nodes power off b
	await a '.members == ["a"] and .lost == []'
	beats_pass a 5
	run ! grep 'made with another key' "$NODES/log"
}

@test "a node that is cut off while it halts lets its peer go on" {
	cluster 2 --watchdog 60 --set 'MEMBER_TIMEOUT 4s'
	attach a
	nodes signal TERM a clusterd
	await a '.state == "stopping" and .nodes[1].channels[-1].state == "up"'
	nodes mute b a
	members b
}

@test "a node that halts goes on if its peer has lost its clusterd" {
	cluster 2 --watchdog 60 --set 'MEMBER_TIMEOUT 3s' --set 'STOP_TIMEOUT 60s'
	attach a
	nodes signal TERM a clusterd
	await a '.state == "stopping" and .nodes[1].channels[-1].state == "up"'
	nodes kill b clusterd
	await a '.members == ["a"]'
}

@test "a watchdogd that stalls while the watchdog is given up gets its goodbye later" {
	cluster 1 --lock none --bmc --watchdog 60 --set 'MEMBER_TIMEOUT 20s'
	attach a
	nodes signal STOP a watchdogd
	eventually applied a 's/^WATCHDOG_TIMEOUT.*/WATCHDOG_TIMEOUT none/'
	await a '.watchdog.state == "off" and .config.in_force'
	nodes kill a clusterd
	nodes start a clusterd
	nodes signal CONT a watchdogd
	logged a 'has now taken the goodbye of clusterd-1'
}

@test "an override cuts no node that another one hears" {
	cluster 3 --lock none --bmc --watchdog 60 --set 'MEMBER_TIMEOUT 4s'
	nodes stop c clusterd
	members a b
	nodes cut a c
	nodes start c clusterd
	await c '.nodes[1].channels[0].state == "up"'
	run ! on c holdfast cluster override --yes --timeout 20
	[[ $output == *'a is not off: b hears it'* ]]
	nodes powered a
}

@test "nor is an operator's word taken for such a node" {
	cluster 3 --lock none --watchdog 300 --set 'MEMBER_TIMEOUT 3s'
	nodes kill c clusterd
	members a b
	nodes cut a c
	nodes start c clusterd
	await b '.nodes[2].channels[0].state == "up"'
	run ! on a holdfast cluster confirm c <<<c
	[[ $output == *'c is not off: b hears it'* ]]
	# S1: nor while that peer cannot be asked.
	on a iptables -A OUTPUT -p tcp -j REJECT --reject-with tcp-reset || skip "needs iptables"
	run ! on a holdfast cluster confirm c <<<c
	[[ $output == *'b does not tell whether it hears c'* ]]
}

@test "S5: an operator's word is about the view that he saw" {
	cluster 3 --watchdog 300 --set 'MEMBER_TIMEOUT 3s'
	nodes power off c
	await a '.lost == ["c"] and .members == ["a", "b"] and all(.nodes[2].channels[]; .state == "down")'
	await b 'all(.nodes[2].channels[]; .state == "down")'
	goes_to_look() {
		eventually grep -qs 'Go and look' said
		on b cmhaltnode >&2
		await a '.members == ["a"]'
		echo c
	}
	goes_to_look | on a holdfast cluster confirm c >said 2>&1 && false
	grep -i view said
	on a holdfast cluster confirm c <<<c
}

@test "nor for one that only a peer sees on the lock disk" {
	cluster 3 --lock tgtd --watchdog 300 --set 'MEMBER_TIMEOUT 3s'
	nodes away lock a
	nodes cut a b
	nodes cut c b
	await a '.lost == ["b"] and all(.nodes[1].channels[]; .state == "down")'
	await c 'any(.nodes[1].channels[]; .name == "disk" and .state == "up")'
	run ! on a holdfast cluster confirm b <<<b
	[[ $output == *'b is not off: c hears it'* ]]
}

@test "nor for one that a peer comes to hear while the operator goes to look" {
	cluster 3 --lock none --watchdog 300 --set 'MEMBER_TIMEOUT 3s'
	nodes kill c clusterd
	members a b
	nodes cut a c
	goes_to_look() {
		eventually grep -qs 'Go and look' said
		nodes start c clusterd
		await b '.nodes[2].channels[0].state == "up"'
		echo c
	}
	goes_to_look | on a holdfast cluster confirm c >said 2>&1 || true
	grep 'c is not off: b hears it' said
}

would_fence() { [[ $(apply a "$1") == *'would have it fenced'* ]]; }

@test "no change has a member fenced that waits for the watchdog's proof of its earlier boot" {
	cluster 2 --bmc --watchdog 300 --set 'MEMBER_TIMEOUT 3s'
	nodes power off a b
	nodes power on a b
	await a '.quorate and .lost == ["a", "b"]'
	eventually would_fence '1a WATCHDOG_PROOF no'
	eventually would_fence '1a NO_QUORUM_POLICY freeze'
	eventually applied a '1a STOP_TIMEOUT 9s'
}

@test "nor one that is spared for being the last vote" {
	cluster 2 --bmc --watchdog none --set 'MEMBER_TIMEOUT 3s'
	eventually applied a '/^NODE_NAME b/a NODE_VOTES 0'
	await a '.nodes[1].votes == 0 and .config.in_force'
	nodes power off a
	nodes power on a
	await a '.quorate and .lost == ["a"]'
	eventually would_fence '/NODE_VOTES/d'
}

@test "power that fails is asked again and proves nothing; a human comes last; an operator's word ends it" {
	cluster 2 --bmc --watchdog none --set 'MEMBER_TIMEOUT 3s' --set 'FENCE_RETRIES 0' --set 'FENCE_TIMEOUT 15'
	eventually applied a "s/FENCE_LEVEL\s*1/FENCE_LEVEL 1 human\nFENCE_LEVEL 2/
		/fence_ipmi/a FENCE_OPTION power_timeout 1
		\$a FENCE_DEVICE human\nFENCE_AGENT fence_meatware\nFENCE_OPTION power_timeout 1"
	logged a 'has the new configuration'
	members a b
	"$BATS_TEST_DIRNAME/../fence-agents/bmc.sh" mode "$NODES/b/bmc1" refuse
	nodes kill b clusterd
	await a '.nodes[1].fencing[0].failures >= 2'
	nodes is a '.lost == ["b"] and .nodes[1].proof.processes == null'
	nodes is a '.nodes[1].fencing[0].why | test("level 2: bmc-b.*level 1: human")'
	[[ $(apply a 's/MEMBER_TIMEOUT 3s/MEMBER_TIMEOUT 2s/') == *"cannot be lowered while b is lost"* ]]
	[[ $(apply a '/^IO_DRAIN_TIME/d; 1a IO_DRAIN_TIME 100ms') == *"IO_DRAIN_TIME: cannot be lowered"* ]]
	[[ $(apply a '/^CLOCK_DRIFT_PPM/d; 1a CLOCK_DRIFT_PPM 100') == *"CLOCK_DRIFT_PPM: cannot be lowered"* ]]
	[[ $(apply a '/^\s*FENCE_LEVEL/d; s/^WATCHDOG_TIMEOUT.*//') == *"cannot lose its last one while b is lost"* ]]
	run -1 on a "$HOLDFAST_BIN/holdfast-power" off cluster.conf b 1 <"$NODES/a/state/cluster.conf"
	[[ $output == *"the request has expired"* ]]
	[[ $(nodes ask a confirm '"node":"b","epoch":1') == *"view has changed"* ]]
	nodes ask a confirm "\"node\":\"b\",\"epoch\":$(status_of a .epoch)"
	await a '.lost == [] and .nodes[1].proof.processes == "operator"'
}

@test "a watchdog that is slower than the cluster counts on keeps the node out" {
	nodes up 1 --lock none --watchdog 5
	nodes stop a clusterd
	sed -i 's/^WATCHDOG_TIMEOUT.*/WATCHDOG_TIMEOUT 2s/' "$NODES/a/state/cluster.conf"
	nodes start a clusterd
	await a '.why | test("takes 5000 ms, and the cluster counts on 2000")'
	[[ $(nodes ask a create) == *'"ok":false'* ]]
}

@test "a new WATCHDOG_TIMEOUT that the watchdogs do not meet ends no member" {
	local reset_ms
	cluster 2 --watchdog 5 --set 'MEMBER_TIMEOUT 6s'
	reset_ms=$(status_of a '.nodes[1].reset_ms')
	eventually applied a 's/^WATCHDOG_TIMEOUT.*/WATCHDOG_TIMEOUT 2s/'
	logged b 'takes 5000 ms, and the cluster counts on 2000'
	await b '.config.in_force and .quorate and .watchdog.state == "renewed"'
	# S5: the others still count on the time that was read back.
	beats_pass b 3
	await a ".nodes[1].reset_ms == $reset_ms"
	nobody_was_harmed
}

@test "under the policy freeze a member outlasts a new configuration without its watchdogd" {
	cluster 2 --bmc --set 'MEMBER_TIMEOUT 6s' --set 'NO_QUORUM_POLICY freeze'
	nodes stop b watchdogd
	eventually applied a 's/^MEMBER_TIMEOUT.*/MEMBER_TIMEOUT 7s/'
	logged b 'clusterd.*watchdogd'
	await b '.config.in_force and .quorate and .watchdog.state == "idle"'
	nobody_was_harmed
	# S9: nobody begins to count on a watchdog that is not there.
	sed '/^NO_QUORUM_POLICY/d' "$NODES/a/state/cluster.conf" | install -m600 /dev/stdin new.conf
	run -1 on a cmapplyconf -f -C "$PWD/new.conf"
	[[ $output == *'b could not keep it'* ]]
	nodes start b watchdogd
	on a cmapplyconf -f -C "$PWD/new.conf"
	await b '.watchdog.state == "renewed"'
	nobody_was_harmed
}

@test "S4: a watchdogd that comes after its WATCHDOG_TIMEOUT is taken" {
	cluster 1 --lock none --bmc
	eventually applied a 's/^WATCHDOG_TIMEOUT.*/WATCHDOG_TIMEOUT none/'
	await a '.config.in_force and .quorate and .nodes[0].reset_ms == null'
	nodes stop a watchdogd
	eventually applied a 's/^WATCHDOG_TIMEOUT.*/WATCHDOG_TIMEOUT 2s/'
	await a '.watchdog.state == "refused"'
	nodes start a watchdogd
	await a '.watchdog.state == "renewed" and .nodes[0].reset_ms > 0'
}

@test "a coordinator whose watchdog device dies leaves in order, and its package moves" {
	cluster 2 --packages --bmc --set 'MEMBER_TIMEOUT 4s'
	on a holdfast package add one --node a --node b -- sleep 1000
	watchdog_dies a
	eventually applied b 's/^MEMBER_TIMEOUT.*/MEMBER_TIMEOUT 7s/'
	logged b 'package one runs'
	eventually grep -q 'MEMBER_TIMEOUT 7s' "$NODES/b/state/cluster.conf"
	members b
	await a '.why | test("none of its devices")'
	run ! grep -E 'lost: |LATE' "$NODES/log"
}

@test "S4: when the watchdog device dies, a dependant that does not stop has its machine reset" {
	cluster 1 --lock none --set 'STOP_TIMEOUT 1s'
	attach a
	watchdog_dies a
	logged a 'clusterd-1.*LATE'
}

@test "a clusterd that has forgotten the dependants does not renew their watchdog" {
	cluster 1 --lock none --set 'STOP_TIMEOUT 1s'
	attach a
	nodes signal KILL a clusterd
	rm -f "$NODES/a/run/clusterd.sock.memory"
	eventually test ! -e "$NODES/a/run/clusterd.started"
	# On a slow machine the reset comes first.
	nodes start a clusterd || true
	logged a 'reset by its watchdog'
}

@test "files of the state that have lost owner or mode are not believed, and give no user the lock" {
	local state=/var/lib/holdfast
	cluster 1 --lock none
	nodes stop a clusterd
	on a chmod 644 $state/member $state/clusterd.lock
	on a chown 65534 $state/member
	on a setsid -f flock $state/clusterd.lock sleep 600 >/dev/null 2>&1 3>&-
	eventually on a sh -c "! flock -n $state/clusterd.lock true"
	nodes start a clusterd
	logged a "$state/member.*chown"
	nodes is a '.quorate | not'
	on a chown 0 $state/member
	logged a 'member: others could read it'
	await a .quorate
	[ "$(on a stat -c %a $state/member $state/clusterd.lock | xargs)" = '600 600' ]
}

@test "what clusterd remembers of a boot does not outlast it" {
	cluster 1 --lock none
	nodes ask a halt
	nodes stop a clusterd
	# Another boot has left the file, as in a folder that is no tmpfs.
	# shellcheck disable=SC2016 # for the node's shell
	on a sh -c 'sed -i "s/$(cut -c-8 /proc/sys/kernel/random/boot_id)/00000000/" /run/holdfast/clusterd.sock.memory'
	nodes start a clusterd
	await a '.state != "halted"'
}

@test "a halt tells what it waits for, and a goodbye that watchdogd has missed is said again" {
	cluster 1 --lock none --watchdog 60 --set 'STOP_TIMEOUT 120s'
	attach a
	run -1 on a cmhaltnode -f --timeout 1
	[[ $output == *"a still waits for db; the halt goes on"* ]]
	nodes signal STOP a watchdogd
	nodes ask a detach '"name":"db"'
	logged a 'has not taken the goodbye of clusterd-1'
	nodes signal CONT a watchdogd
	logged a 'has now taken the goodbye of clusterd-1'
	await a '.state == "halted"'
	[[ $(on a holdfast watchdog status) != *clusterd-* ]]
}
