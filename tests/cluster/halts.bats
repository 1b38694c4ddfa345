#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# halts.bats - a planned halt takes no vote that another member needs.

# shellcheck disable=SC2154 # run sets $output

bats_require_minimum_version 1.5.0
load nodes

setup() { nodes_setup; }
teardown() { nodes_teardown; }

# edited NODE SED: apply the cluster file with that change
edited() { on "$1" cmgetconf | sed "$2" | install -m 600 /dev/stdin next.conf && on "$1" cmapplyconf -f --timeout 120 -C "$PWD/next.conf"; }
disk_fills() { on "$1" prlimit --pid "$(<"$NODES/$1/run/clusterd.started")" --fsize=0:unlimited; }

@test "a halt fails for a member whose disk turns out to be full, also with -f, and the node joins again" {
	cluster 2 --set 'MEMBER_TIMEOUT 3s'
	for node in a b; do await "$node" '.events.unsent == 0 and all(.arbiters[], .nodes[].channels[]?; .state == "up")'; done
	beats_pass b 10
	disk_fills b
	run on a cmhaltnode -f --timeout 120
	# Unless a write has shown it meanwhile.
	[[ $output != *'no vote that counts stays'* ]] || skip "the full disk was known"
	[[ $status = 1 && $output == *'b would lose quorum'* ]]
	await a '.quorate and .members == ["a", "b"]'
	run ! grep 'b has lost its quorum' "$NODES/log"
	on b prlimit --pid "$(<"$NODES/b/run/clusterd.started")" --fsize=unlimited
	members a b
	on a cmhaltnode --timeout 120
	members b
}

@test "a node whose halt has failed needs no witness, and lends its vote also without a watchdog" {
	cluster 3 --watchdog 60 --set 'MEMBER_TIMEOUT 3s'
	edited a '/^NODE_NAME.b/a NODE_VOTES 0'
	on c cmhaltnode
	members a b
	nodes ask a halt >answer &
	await a '.state == "leaving"'
	nodes stop a watchdogd
	wait $! || true
	grep 'b would lose quorum' answer
	beats_pass b 20
	nodes is a '.state == "leaving" and .held_back'
	on a cmhaltnode -tf 2>&1 | grep 'leave b without quorum'
	nodes start a watchdogd
	nodes restart b clusterd
	members a b
	run ! grep 'b has lost its quorum' "$NODES/log"
}

@test "the last vote stays, also while the other member restarts; -f or SIGTERM takes it away" {
	cluster 2 --set 'MEMBER_TIMEOUT 3s'
	edited a '/^NODE_NAME.b/a NODE_VOTES 0'
	members a b
	nodes ask a halt >answer &
	await a '.state == "leaving"'
	nodes restart b clusterd
	wait $! || true
	jq -e '.error | contains("b would lose quorum")' answer
	members a b
	on b cmmodnode -p b
	run ! grep 'b has lost its quorum' "$NODES/log"
	on a cmhaltnode -f 2>&1 | grep 'no vote that counts stays'
	await b '.quorate == false'
	on a cmrunnode --timeout 120
	members a b
	nodes stop a clusterd
	await b '.quorate == false'
}

@test "cmruncl -n leaves no node behind that turns out to have no vote" {
	cluster 2 --watchdog 60 --set 'MEMBER_TIMEOUT 3s' --set 'NO_QUORUM_POLICY suicide'
	on b cmhaltnode
	edited a '/^NODE_NAME.b/a NODE_VOTES 0'
	on a cmhaltnode
	run -1 on b cmruncl -n b --timeout 120
	[[ $output == *'b would lose quorum'* ]]
	for node in a b; do await "$node" '.state == "halted"'; done
	run -1 edited b '/^NODE_VOTES/d; /^NODE_NAME.a/,/^NODE_NAME.b/{/^NODE_NAME.b/!d}'
	[[ $output == *'b would lose quorum'*'first apply a file that gives it a vote'* ]]
	for node in a b; do await "$node" '.state == "halted"'; done
}
