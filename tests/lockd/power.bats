#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# power.bats - a proven power cut frees the locks of a node, and nothing less does. Node a holds lock x
# and has no watchdog, so time alone never frees it. All commands are given on b.

# shellcheck disable=SC2154 # set by lockd.bash

bats_require_minimum_version 1.5.0
load lockd

setup_file() { export BATS_TEST_TIMEOUT=150; }

setup() {
	lockd_setup
	needs_groups
	export HOLDFAST_CONF=$dir/holdfast.conf HOLDFAST_LOCKD_SOCKET=$dir/b.sock
	configure fence_testing
	cluster alpha disk1
	serve disk1
	daemon_start a 1
	daemon b 2
	HOLDFAST_LOCKD_SOCKET=$dir/a.sock holdfast lock run x -- sh -c ': >began; exec sleep 150' 2>run.log 3>&- &
	others+=($!)
	eventually test -e began
	eventually sees b 1 alive
}

teardown() { lockd_teardown; }

# configure AGENT [OPTION...]: the fence device of a
configure() {
	{
		printf 'FENCE_RETRIES 0\nFENCE_OFF_TIME 0\nFENCE_HISTORY %s\nFENCE_DEVICE pdu\nFENCE_AGENT %s\n' "$dir/history" "$1"
		printf 'FENCE_OPTION %s\n' "state_file $dir/plugs" "${@:2}"
		printf 'NODE_NAME a\nFENCE_LEVEL 1 pdu:1\n'
	} >"$HOLDFAST_CONF"
}

a_dies() {
	kill -KILL "${pid[a]}"
	eventually sees b 1 suspect
}

@test "who waits for a lock gets it when its holder is fenced" {
	holdfast lock run --wait 60 x -- touch taken 2>wait.log 3>&- &
	others+=($!)
	a_dies
	[ ! -e taken ]
	run -0 holdfast fence off a
	[[ $output == *"a: its locks are free once"* ]]
	wait "${others[-1]}"
	[ -e taken ]
	eventually logged b "node 1 (a) is off and silent"
}

@test "a confirmed power cut still counts when the node has booted again" {
	a_dies
	holdfast fence off a
	eventually logged b "node 1 (a) is off and silent"
	eventually is_over "${others[0]}"
	groups_clean "$dir"
	rm run/*-1.*
	daemon a 1
	eventually sees b 1 alive
	HOLDFAST_LOCKD_SOCKET=$dir/a.sock run -120 holdfast lock run --wait 0 x -- true
	without_proof=$output
	run -0 holdfast lock run --wait 0 x -- true
	[[ $output == *"power was read as off"* ]]
	[[ $without_proof == *"has restarted"* && $without_proof != *silent* ]]
}

@test "a power cut proves nothing of a node that has a copy" {
	a_dies
	"$here/forge.py" disk1 copy 1
	eventually state_is b '.peers[0].duplicate'
	holdfast fence off a
	state_is b '.peers[0].power_off == "void"'
}

@test "the outlet of another machine frees nothing, not even when the holder falls silent later" {
	holdfast fence reboot a
	eventually logged b "check which machine its fence device switches"
	run -4 holdfast status
	[[ $output == *"its fence device may switch another machine"* ]]
	stop b
	daemon b 2
	eventually sees b 1 alive
	a_dies
	run -0 holdfast fence off a
	[[ $output == *"has outlived a proven power cut before"* ]]
	eventually state_is b '.peers[0] | .unchanged_ms > 3000 and .power_off == "void"'
	run -120 holdfast lock run --wait 0 x -- true
	rm state/*.outlived-by-1
	holdfast fence off a
	holdfast lock run --wait 60 x -- true
}

@test "a proof does not count while the lease of the node lasts" {
	daemon c 3 --lease 300s
	eventually sees b 3 alive
	kill -KILL "${pid[c]}"
	ask b '{"op":"power-off","node":3,"incarnation":1}' | jq -e .ok
	a_dies
	holdfast fence off a
	eventually logged b "node 1 (a) is off and silent"
	state_is b '.peers[1].power_off == "checking"'
}

@test "no proof: a cut that was only accepted, a fabric, another incarnation, a name that two nodes have" {
	configure fence_testing 'lie 1' 'power_timeout 1'
	run -1 holdfast fence off a
	printf '#!/bin/bash\nset -o pipefail\n%s "$@" | sed /abi=/s/testing/fabric/\n' "$HOLDFAST_BIN/fence_testing" >fence_port
	chmod 755 fence_port
	configure "$dir/fence_port"
	run -0 holdfast fence off a
	[[ $output == *"not known to cut power"* ]]
	ask b '{"op":"power-off","node":1,"incarnation":99}' | jq -e '.cause == "state"'
	ask b '{"op":"power-off","node":2,"incarnation":1}' | jq -e '.cause == "state"'
	configure fence_testing
	a_dies
	lockd "${disks[@]}" --node 3 --name a --socket "$dir/c.sock" "${place[@]}" "${watchdog[@]}" "${timing[@]}" 2>c.log 3>&- &
	pid[c]=$!
	eventually is_active c
	eventually sees b 3 alive
	run -0 holdfast fence off a
	[[ $output == *"several nodes have that name"* ]]
	state_is b '.peers | all(.power_off == null)'
}

# answering TEXT: lock break on a terminal. Its second question gets an empty line.
answering() {
	: >shown
	{
		eventually grep -q yes/no shown && echo "$1"
		eventually grep -qE 'Type|broken' shown && echo
	} | script -qefc "holdfast lock break x" shown
}

@test "lock break offers to fence first, and then nobody has to vouch" {
	a_dies
	run -1 holdfast lock break x </dev/null
	[[ $output == *"holdfast fence off a"* ]]
	run -1 answering no
	run -0 holdfast fence status a
	run -0 answering yes
	[[ $output == *"off, proven"*"x: broken; its holder was a (node 1)"* ]]
	holdfast lock list --json x | jq -e '.state == "broken" and (.vouched | not)'
}
