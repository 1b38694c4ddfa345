#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# returns.bats - a node comes back that has missed a view (S3), or that is not what it claims (S12).

bats_require_minimum_version 1.5.0

# shellcheck source=tests/cluster/scenario.bash
source "$BATS_TEST_DIRNAME/scenario.bash"

# a dies, b goes on alone, b dies, a boots.
old_node_waits() {
	serves a b
	nodes power off a
	members b
	writes b
	nodes power off b
	nodes power on a
	wants a
	await a '.members == ["b"] and .waiting_for == ["b"]'
	beats_pass a 5
	nodes is a '(.quorate | not) and (.why | test("waits for b"))'
	[[ $(tail -n 1 writes) == "b "* ]]
}

@test "the old node alone first waits, and goes on when the other is back" {
	member=2s scenario 2 file
	old_node_waits
	nodes power on b
	members a b
	writes a
}

@test "the old node alone starts only by an override that vouches for the end of the other" {
	member=2s scenario 2 tgtd
	old_node_waits
	run ! on a holdfast cluster override b </dev/null
	[[ $output == *"no proof that b is off"* ]]
	nodes is a '.quorate | not'
	on a holdfast cluster override b <<<b
	members a
	writes a
}

@test "a copy of a member halts itself, and displaces nobody; nor does a node with a wrong key" {
	scenario 2 file --spares 1
	serves b a
	cp -a "$NODES"/b/{etc,state} "$NODES/c"
	echo b >"$NODES/c/state/node-name"
	sed -i 's/\(HEARTBEAT_IP .*\)2$/\13/' "$NODES/c/state/cluster.conf"
	nodes start c
	logged a "b is alive, and a second machine uses its name, from 10.13...3; "
	logged c "a hears another machine with the name b, so this one halts"
	await c '.state == "halted"'
	members a b
	undisturbed b

	nodes stop a clusterd lockd
	rm "$NODES/a/etc/key"
	on a holdfast key new
	nodes start a clusterd
	nodes ask a run
	logged b "a sends with a key that this node does not have.*holdfast key show"
	await b '.packets[0].received.wrong_key > 8'
	[ "$(grep -c 'a sends with a key' "$NODES/log")" -le 2 ]
	nodes is a '.quorate | not'
	members b
	undisturbed b
}
