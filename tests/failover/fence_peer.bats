#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# fence_peer.bats - the handler of examples/drbd says yes only with a proof. The cluster is real. A file stands for
# /proc/drbd, and a service for the device. The real DRBD calls the handler in tests/lab/cases/example.py.

bats_require_minimum_version 1.5.0
# shellcheck source=tests/failover/cluster.bash
source "$BATS_TEST_DIRNAME/cluster.bash"

setup_file() { cluster_begin 2 --bmc --watchdog none --set 'MEMBER_TIMEOUT 3s' --set 'FENCE_TIMEOUT 40'; }

# mirror_apply [LINE...]
mirror_apply() {
	op a package-apply "texts: [$(printf '%s\n' 'package_name m' 'package_type multi_node' 'service_name m' \
		'service_cmd /bin/sleep 900' "$@" | jq -Rs .)]"
}

mirror() {
	mirror_apply "$@"
	added=(m)
	is_on_both
}

is_on_both() { eventually package_is a m '.settled and .on == ["a", "b"]'; }

# drbd_is CONNECTION ROLE DISK
drbd_is() {
	printf '%s\n' 'version: 8.4.11' '10: cs:Connected ro:Primary/Secondary ds:UpToDate/UpToDate C r-----' \
		" 0: cs:$1 ro:$2/Unknown ds:$3/DUnknown C s-----" >drbd.new
	mv drbd.new drbd
}

# handler PACKAGE PEER
handler() { on a env DRBD_MINOR=0 HOLDFAST_PROC_DRBD="$PWD/drbd" "$BATS_TEST_DIRNAME/../../examples/drbd/fence-peer" "$@"; }

handler_start() {
	: >handler.trace
	{ handler "$@" || echo "exit $?"; } >>handler.trace 2>&1 3>&- &
}

# handler_says PATTERN: before it ends
handler_says() { eventually grep -qE "$1|^exit" handler.trace && grep -qE "$1" handler.trace; }

# never_yes ROLE STATE PACKAGE PEER: it waits with the copy in that state, until the link returns
never_yes() {
	drbd_is WFConnection "$1" UpToDate
	handler_start "${@:3}"
	handler_says "waiting for a proof.* is $2"
	drbd_is Connected "$1" UpToDate
	handler_says '^exit 1$'
}

@test "yes only for the newest data, and a peer whose copy has ended" {
	mirror
	never_yes Secondary running m b
	on a holdfast package stop m --node b
	never_yes Primary unknown m typo
	never_yes Primary unknown typo b
	drbd_is WFConnection Secondary Consistent
	run -1 handler m b
	drbd_is WFConnection Secondary UpToDate
	run -7 handler m b
}

@test "when only the link fails, a Primary stops the peer's copy, and lets it start again" {
	mirror
	drbd_is WFConnection Primary UpToDate
	run -7 handler m b
	is_on_both
}

@test "a stop that has failed is no proof, and its mark stays" {
	printf '%s\n' '#!/bin/sh' "[ \$1\$SG_NODE != stopb ] || [ -e $PWD/mended ]" >script
	chmod 755 script
	mirror "external_script $PWD/script"
	drbd_is WFConnection Primary UpToDate
	handler_start m b
	handler_says 'waiting for a proof.* may have left something'
	drbd_is Connected Primary UpToDate
	handler_says '^exit 1$'
	run -1 on a holdfast package stop m --node b
	package_is a m '.nodes[1].leftovers'
	touch mended
	on a cmmodpkg -e -n b m
}

@test "a stop that is under way is no proof, and is not taken back" {
	printf '%s\n' '#!/bin/sh' "until [ \$1\$SG_NODE != stopb ] || [ -e $PWD/stopped ]; do sleep 0.1; done" >script
	chmod 755 script
	mirror "external_script $PWD/script"
	never_yes Primary halting m b
	touch stopped
	eventually package_is a m '.settled'
	package_is a m '.on == ["a"]'
}

@test "a node without quorum gets no yes" {
	mirror
	on a holdfast package stop m --node b
	op a halt
	never_yes Primary unknown m b
	op a run
	whole a b
}

@test "a silent peer is no proof; the power cut is" {
	mirror
	echo lying >"$NODES/b/bmc1/mode"
	nodes signal STOP b
	await a '.quorate and .lost == ["b"]'
	drbd_is WFConnection Primary UpToDate
	handler_start m b
	handler_says 'waiting for a proof.* is lost'
	echo normal >"$NODES/b/bmc1/mode"
	handler_says '^exit 7$'
	has_said 'b: is off'
	# It stays out, for the first "off" may yet land. That has not held the handler up.
	nodes is a '.lost == ["b"]'
}

@test "S1: a lost copy counts, also when its node has left the list" {
	whole a b
	mirror 'takeover_proof all'
	echo lying >"$NODES/b/bmc1/mode"
	nodes signal STOP b
	await a '.quorate and .lost == ["b"]'
	mirror_apply 'takeover_proof all' 'node_name a'
	run -1 on a holdfast package stop m
	[[ $output == *'m is lost'* ]]
	run ! op a package-delete 'name: "m"'
	run ! mirror_apply 'node_name a'
	echo normal >"$NODES/b/bmc1/mode"
}
