#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# doubles.bats - a second machine with a node's name, and a second disk with the lock disk's identifier (S12).

# shellcheck disable=SC2154,SC2016 # run sets $output; commands are for another shell

bats_require_minimum_version 1.5.0
load locks

setup() { locks_setup; }
teardown() { locks_teardown; }

@test "S12: a second machine gives the slot back to the member, which can then take over" {
	cluster 2 --spares 1
	cp -p "$NODES/key" "$NODES/c/etc"
	cp -p "$NODES/b/state/cluster.conf" "$NODES/c/state"
	echo b >"$NODES/c/state/node-name"
	nodes stop b clusterd lockd
	members a
	nodes start c lockd
	eventually lockd_is c '.state == "active"'
	nodes start b lockd clusterd
	members a b
	await b '.arbiters[0].why | test("another machine writes in its slot")'
	logged c 'another machine seems to be the member b'
	await b '.arbiters[0].state == "up"'
	holds b web
	beats_pass a 16
	run ! grep -E ' [ab]: .*another machine seems' "$NODES/log"
	nodes power off a
	members b
	runs b web
}

@test "S12: it gives it back even if a node outside the cluster takes it for the member" {
	cluster 3 --spares 1
	nodes cut c a
	nodes cut c b
	nodes cut d a
	members a b
	cp -p "$NODES/key" "$NODES/d/etc"
	cp -p "$NODES/b/state/cluster.conf" "$NODES/d/state"
	echo b >"$NODES/d/state/node-name"
	for lan in 1 2; do
		on d ip address add "10.13.$lan.2/24" dev "eth$lan"
		on c ip neighbour replace "10.13.$lan.2" lladdr "02:13:00:00:$lan:4" nud permanent dev "eth$lan"
	done
	nodes start d clusterd
	await d '.nodes[2].channels[0].state == "up"'
	nodes stop b lockd
	nodes start d lockd
	logged d 'another machine seems to be the member b'
}

@test "a node that has rebooted keeps its slot while its peers cannot save a view" {
	cluster 3
	for node in a b; do on "$node" sh -c 'prlimit --fsize=0 --pid "$(cat /run/holdfast/clusterd.started)"'; done
	nodes power off c
	nodes power on c
	eventually lockd_is c '.state == "active"'
	beats_pass a 48
	nodes is a '.quorate and .members == ["a", "b", "c"]'
	run ! grep 'another machine seems' "$NODES/log"
}

@test "S2: a twin of the lock disk breaks no tie, until the members see each other on one disk" {
	local node admin=(on b tgtadm -C 1 --lld iscsi --tid 251)
	is_told() { await "$1" ".arbiters[0] | .state == \"down\" and (.why | test(\"$2 writes to a twin\"))"; }
	cluster 2 --lock tgtd
	nodes stop b lockd
	cp "$NODES/lock.disk" twin.disk
	on b ip address add 10.13.0.251/32 dev lo
	on b sh -c 'mkdir -p /run/tgtd && exec setsid --fork tgtd -f -C 1 --iscsi portal=10.13.0.251:3260' >tgtd.said 2>&1
	eventually "${admin[@]}" --op new --mode target -T iqn.2026-12.test.holdfast:lock
	"${admin[@]}" --op new --mode logicalunit --lun 1 -b "$PWD/twin.disk"
	"${admin[@]}" --op bind --mode target -I ALL
	nodes start b lockd
	is_told a b
	is_told b a
	run ! on a holdfast status
	[[ $output == *'b writes to a twin of it'* ]]

	# The next clusterd knows it too.
	nodes restart a clusterd
	members a b
	nodes cut a b
	for node in a b; do await "$node" '.quorate | not'; done
	beats_pass a 8
	for node in a b; do nodes is "$node" '(.quorate | not) and .members == ["a", "b"]'; done

	nodes heal a b
	nodes stop b lockd
	on b ip address del 10.13.0.251/32 dev lo
	nodes start b lockd
	for node in a b; do await "$node" '.quorate and .arbiters[0].state == "up"'; done
}
