#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# demo.sh - one story: fence devices are tested, two machines become a cluster, and their database survives a death
# and a split (cluster.bash).
#
# `make demo` runs it; README.md shows what it prints, and a test compares the two. Everything is
# on loopback or in namespaces, lies in a temporary folder, and ends with the script.
set -eu
cd "$(dirname "$0")/../.."
# shellcheck source=tests/demo/world.bash
source tests/demo/world.bash
# shellcheck source=tests/demo/cluster.bash
source tests/demo/cluster.bash
finish() {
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

say "A takeover rests on proof. Which of these simulated machines could be fenced? Nothing is switched."
try holdfast fence test node1 node2 node4

say "Off counts only when it was read back. The BMC of node3 accepts the command, and does nothing."
try holdfast fence off node1
try holdfast fence off node3

cluster_demo
