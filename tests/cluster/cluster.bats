#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# cluster.bats - our agents under a real cluster of corosync and Pacemaker: three nodes in namespaces,
# whose processes end when their power is cut. world.sh has the machine room, cib.sh the configuration.
#
# node1 is never fenced; what is asked is asked there. Each test leaves all nodes running.

# $stderr and $status are set by run.
# shellcheck disable=SC2154
bats_require_minimum_version 1.5.0
# shellcheck source=tests/cluster/cluster.bash
source "$BATS_TEST_DIRNAME/cluster.bash"

setup_file() {
	export room=$BATS_FILE_TMPDIR/room LACKS
	LACKS=$(cluster_lacks)
	[ -n "$LACKS" ] || cluster_start
}

teardown_file() { cluster_end; }

setup() {
	[ -z "$LACKS" ] || skip "$LACKS"
	cluster_settles
}

teardown() {
	[ -n "$LACKS" ] || [ -n "${BATS_TEST_COMPLETED:-}" ] || show_logs
}

# fence ARGUMENT...: stonith_admin on node1; it must succeed.
fence() {
	on_node 1 stonith_admin "$@"
}

# unfence N: Pacemaker would merge it with a like request that is pending, and not carry it out.
unfence() {
	eventually no_fencing_is_pending
	fence --unfence "node$1"
}

# outlets_of_2_are STATE: on both strips; 1 is on, 2 is off.
outlets_of_2_are() {
	local strip
	for strip in a b; do
		[ "$(grep ' state .*\.12\.3\.5\.1\.1\.4\.2 ' "$room/pdu-$strip/log" | tail -1 | cut -d' ' -f4)" = "$1" ]
	done
}

@test "unfencing: every node that joined has registered a key of its own on the disk" {
	local n
	for n in 1 2 3; do
		eventually eval "[ -n \"\$(key_of $n)\" ]"
	done
	run ! grep -h 'assertion' "$room"/node?/log
}

@test "off: its processes are gone; on: it boots, and comes back with another key" {
	local key
	key=$(key_of 2)
	fence --fence node2
	eventually is_off 2
	run ! on_node 2 true
	unfence 2
	cluster_settles
	eventually eval "[ -n \"\$(key_of 2)\" ] && [ \"\$(key_of 2)\" != $key ]"
}

@test "two nodes that die at once are rebooted by the cluster itself" {
	local before2 before3 n
	before2=$(cuts 2) before3=$(cuts 3)
	for n in 2 3; do
		# shellcheck disable=SC2016 # expanded by the inner shell
		on_node $n sh -c 'kill -KILL "$(cat /run/corosync)"'
	done
	eventually eval "[ \$(cuts 2) -gt $before2 ] && [ \$(cuts 3) -gt $before3 ]"
}

@test "levels: with a dead BMC both power strips are cut, and turned on again" {
	in_room "$BATS_TEST_DIRNAME/../fence-agents/bmc.sh" stop "$room/room2"
	fence --fence node2
	eventually is_off 2
	outlets_of_2_are 2
	agents_said | grep -F 'fence_ipmi: 10.77.0.102: nothing listens on UDP port 623'
	unfence 2
	outlets_of_2_are 1
	eventually all_are_online
	in_room env BMC_ADDRESS=10.77.0.102 BMC_PORT=623 "$BATS_TEST_DIRNAME/../fence-agents/bmc.sh" start "$room/room2" 1
}

@test "a power strip that is a black hole: tried twice, its reason is in the log, and the next level has time" {
	fence --fence ghost
	[ "$(agents_said | grep -cF 'fence_pdu: 10.77.0.66 plug 1: no answer')" -ge 2 ]
	[ "$(grep ' state .*\.4 ' "$room/pdu-a/log" | tail -1 | cut -d' ' -f4)" = 2 ]
}

@test "a BMC that is listed for no node is asked for its state, and taken, as that of fence_ipmilan is" {
	fence --fence anybody
	[ "$(<"$room/bmc4/power")" = 0 ]
	agents_said | grep -F 'without pcmk_host_list='
}

@test "an agent that is killed in the middle: the next try cuts the power" {
	local other
	in_room "$BATS_TEST_DIRNAME/../fence-agents/bmc.sh" mode "$room/bmc3" slow 4
	fence --fence node3 &
	other=$!
	eventually test -e "$room/bmc3/off_at"
	# Among the processes of the cluster alone.
	# shellcheck disable=SC2016 # expanded by the inner shell
	in_room sh -c 'for p in /proc/[0-9]*; do
		! grep -qsx fence_ipmi "$p/comm" || kill -KILL "${p#/proc/}"
	done'
	wait "$other"
	eventually is_off 3
	grep -h 'fence_ipmi_off_1of2.*terminated with signal 9' "$room"/node?/log
	in_room "$BATS_TEST_DIRNAME/../fence-agents/bmc.sh" mode "$room/bmc3" normal
	unfence 3
}
