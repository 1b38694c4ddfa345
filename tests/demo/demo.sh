#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# demo.sh - the main job on simulated devices: fence a machine and prove it, tell a wrong password
# from a dead BMC, catch a BMC that lies, fall back to two power strips, and to a human. Then a cluster
# forms and is split, and its database moves (cluster.bash).
#
# `make demo` runs it; README.md shows what it prints, and a test compares the two. Everything is
# on loopback or in namespaces, lies in a temporary folder, and ends with the script.
set -eu
cd "$(dirname "$0")/../.."
# shellcheck source=tests/demo/world.bash
source tests/demo/world.bash
# shellcheck source=tests/demo/cluster.bash
source tests/demo/cluster.bash
background=
finish() {
	[ -z "$background" ] || kill "$background" 2>/dev/null || true
	cluster_stop
	world_stop
}
trap finish EXIT
# The demo's own words in bold where that can be seen.
[ -t 1 ] && bold=$'\e[1m' plain=$'\e[0m' || bold='' plain=''

say() { printf '\n%s# %s%s\n' "$bold" "$*" "$plain"; }

# Show a command as it would be typed, then run it; its exit status is part of the story.
try() {
	local status=0
	printf '$ %s\n' "$*"
	"$@" 2>&1 || status=$?
	[ "$status" -eq 0 ] || echo "(exit status $status)"
}

world_start

say "Four machines with a BMC each. Which of them could be fenced? Nothing is switched."
try holdfast fence test 'node[1-4]'

say "node1 is fenced: off, and read back. ipmitool, which is not ours, sees the same."
try holdfast fence off node1
try ipmitool -I lanplus -C 3 -H 127.0.0.1 -p "$(bmc_port 1)" -U admin -P secret chassis power status
try holdfast fence on node1

say "The BMC of node3 accepts the command and does nothing. Whoever trusts it would report success."
try holdfast fence off node3

say "The BMC of node4 is dead, so its two power supplies are cut at their strips: both, and then read."
try holdfast fence off node4
try snmpget -v1 -c public -Oqv "127.0.0.1:$(cat "$dir/pdu-b/port")" .1.3.6.1.4.1.318.1.1.12.3.5.1.1.4.7

say "node5 has no device. A human is asked, must type the name of the machine, and is on record."
holdfast fence off node5 >"$dir/answer" 2>&1 &
background=$!
until holdfast fence ack | grep -q node5; do sleep 0.1; done
try holdfast fence ack
echo '$ holdfast fence ack node5'
python3 tests/fence-agents/operator.py 'as you see it'=off 'exact name'=node5 -- holdfast fence ack node5
wait "$background" || true
background=
echo '$ holdfast fence off node5    # that was waiting'
cat "$dir/answer"

say "What happened is on record."
try holdfast fence history --last 6 node3 node4

cluster_demo
