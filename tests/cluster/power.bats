#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# power.bats - does holdfast-power tell clusterd that its own command turned a machine off?
# Only then is the machine switched on again: see test_clusterd_parts.c.
# shellcheck disable=SC2016

bats_require_minimum_version 1.5.0
load ../cli/fence

# Exit statuses, from holdfast_power.h.
STAYS_OFF=0 TURNED_OFF=4

# cut_power NODE
cut_power() {
	local expires_ns=$(($(cut -d. -f1 /proc/uptime) + 60))000000000
	# shellcheck disable=SC2094 # both are read
	HOLDFAST_STATE_DIR=$PWD holdfast-power off "$HOLDFAST_CONF" "$1" "$expires_ns" <"$HOLDFAST_CONF"
}

# foreign_node LINE...: node n has a foreign agent at level 1, whose machine is on while the file `on` exists
foreign_node() {
	write_agent fence_other 'case $action in
		off) rm on 2>/dev/null && echo "Success: Powered OFF" || echo "Success: Already OFF" ;;
		status) [ -e on ] && echo "Status: ON" || { echo "Status: OFF"; exit 2; } ;;
		esac'
	sed -i "1a cd $PWD" agents/fence_other
	printf '%s\n' 'FENCE_DEVICE other' 'FENCE_AGENT fence_other' 'FENCE_CUTS_POWER yes' "$@" >>holdfast.conf
}

@test "our own agent: a machine that an admin has switched off stays off" {
	run -$TURNED_OFF cut_power node6
	run -$STAYS_OFF cut_power node6
}

@test "a machine that ran on one of its two outlets was turned off by us" {
	fence_testing --state-file "$PWD/pdu.state" --outlets 1,2,3,4,5,6,7,8 --plug 1 --action off
	run -$TURNED_OFF cut_power node1
}

@test "a foreign agent's trusted 'Already OFF' is proof, and the machine stays off" {
	foreign_node 'FENCE_TRUST_OFF yes' 'NODE_NAME n' 'FENCE_LEVEL 1 other'
	touch on
	run -$TURNED_OFF cut_power n
	run -$STAYS_OFF cut_power n
}

@test "a machine that was off stays off, though a later level has cut its live outlet" {
	foreign_node 'NODE_NAME n' 'FENCE_LEVEL 1 other' 'FENCE_LEVEL 2 pdu:7'
	run -$STAYS_OFF cut_power n
	[[ $output == *'read back from pdu' ]]
}

@test "a level that fails does not keep off what the next level has turned off" {
	printf '%s\n' 'NODE_NAME n' 'FENCE_LEVEL 1 locked:1' 'FENCE_LEVEL 2 pdu:7' >>holdfast.conf
	run -$TURNED_OFF cut_power n
}
