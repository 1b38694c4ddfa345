#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# packages.sh - 300 packages with a service each, 200 of them with an address, all on one of two nodes.
#
#   preview   A client asks what would happen without that node: the whole way there and back. plan.sh has the planner alone.
#   idle      Proportional memory, and processor time over 20 s, on that node.
#   takeover  From its loss of power until the last package runs on the other; $TRIALS times (20). A BMC gives the proof.
# $PROFILE is the timing profile (default).
set -eu
# shellcheck source=tests/bench/cluster/common.bash
source "$(dirname "$0")/cluster/common.bash"
packages=300 addresses=200
probe=$root/tests/bench/cluster/packages.py

# all_run NODE: since the line $from of the log
all_run() { [ "$(tail -n "+$from" "$NODES/log" | grep -o "package p[0-9]* runs on $1" | sort -u | wc -l)" = $packages ]; }

# The kernel must say the same.
all_are_there() {
	[ "$(nodes on "$1" pgrep --count --full '^(/usr)?/bin/sleep infinity')" = $packages ] &&
		[ "$(nodes on "$1" ip -4 -oneline address show dev eth1 dynamic | wc -l)" = $addresses ]
}

cluster many "${PROFILE:-default}" 2 --packages --bmc --set "POWER_ON_AFTER_FENCE no"
bmcs_unwire
files=() from=1 holder=a heir=b
for ((i = 1; i <= packages; i++)); do
	printf '%s\n' "package_name p$i" "node_name a" "node_name b" "service_name s$i" 'service_cmd "/bin/sleep infinity"' >"p$i.conf"
	((i > addresses)) || echo "ip_address 10.13.1.$((10 + i))" >>"p$i.conf"
	files+=(-P "p$i.conf")
done
nodes on a cmapplyconf -f "${files[@]}" >>"$NODES/log"
patiently all_run a
all_are_there a

nodes on a "$probe" idle
echo "            least median  most"
echo "preview ms  $(nodes on b "$probe" plan a | spread)"
for ((i = 0; i < ${TRIALS:-20}; i++)); do
	any_moment
	from=$(wc -l <"$NODES/log")
	nodes power off "$holder"
	patiently all_run "$heir"
	all_are_there "$heir"
	tail -n "+$from" "$NODES/log" |
		awk '/room: power off/ && !off { off = $1 } /package p[0-9]* runs on/ { last = $1 } END { print last - off }' >>seconds
	nodes power on "$holder"
	nodes await "$holder" '.quorate and .replicas == ["a", "b"] and .arbiters[0].state == "up"'
	read -r holder heir <<<"$heir $holder"
done
echo "takeover s  $(spread <seconds)"
