#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# exclusions.bats - the planner acts on an apply of which the log has only a part. No exclusion lapses meanwhile.

# shellcheck disable=SC2154 # run sets $output

bats_require_minimum_version 1.5.0
load ../cluster/nodes

setup() {
	nodes_setup
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 10s'
}

teardown() { nodes_teardown; }

# package NAME NODE [RIVAL]: a file of 6 kB, which is another at each call
package() {
	printf '%s\n' "package_name $1" "node_name $2" "service_name $1" 'service_cmd "/bin/sleep 900"' >"$1.conf"
	[ -z "${3:-}" ] || printf '%s\n' 'dependency_name x' "dependency_condition $3 = down" 'dependency_location all_nodes' >>"$1.conf"
	for v in {1..14}; do printf 'pev_v%d %05d%0400d\n' "$v" $RANDOM 0; done >>"$1.conf"
}

# apply_with COUNT [RIVAL]: so many other packages stand between spare and live
apply_with() {
	echo spare.conf >list
	for n in $(seq "$1"); do
		package "p$n" a "${2:-}"
		echo 'auto_run no' >>"p$n.conf"
		echo "p$n.conf" >>list
	done
	echo live.conf >>list
	on a cmapplyconf -f -p list
}

spare_has_never_started() {
	on a holdfast package why spare | grep 'same time as live'
	run ! grep 'package spare starts' "$NODES/log"
}

# With 5 others the files take two writes, and with 10 two requests.
exclusion_moves() {
	package spare a
	echo 'auto_run no' >>spare.conf
	package live b
	apply_with "$1"
	package spare a live
	on a cmapplyconf -f -P spare.conf
	on a cmmodpkg -e spare
	package spare a
	package live b spare
	apply_with "$1"
	spare_has_never_started
}

@test "an exclusion holds while it moves to the other file" { exclusion_moves 5; }

@test "also if the files are too many for one request" { exclusion_moves 10; }

@test "a new package does not start beside the rival that the same command gives it" {
	package live b
	on a cmapplyconf -f -P live.conf
	package spare a
	package live b spare
	apply_with 10
	spare_has_never_started
}

@test "nor does a small file overtake the exclusion for which a write has no room" {
	package live b
	for n in 1 2 3 4; do package "p$n" a && on a cmapplyconf -f -P "p$n.conf"; done
	on a cmapplyconf -f -P live.conf
	package spare a
	sed -i /^pev_/d spare.conf
	package live b spare
	printf 'pev_w%d %0400d\n' 1 0 2 0 3 0 4 0 >>live.conf
	apply_with 4
	spare_has_never_started
}

@test "files that have no safe order are refused, and none is applied" {
	package spare a live
	package live b p1
	run ! apply_with 1 spare
	[[ $output == *'new exclusions that form a circle'* ]]
	run ! apply_with 10 spare
	[[ $output == *'exclusions tie it to 11 others'* ]]
	run ! grep 'applies package' "$NODES/log"
	package live b spare
	apply_with 1 spare
}
