#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# endurance.sh - does load break a healthy cluster? Two nodes of each profile, with watchdogs and a held guarded lock.
#
# $DURATION is in seconds (120; the goal speaks of 3600). $LOAD_NICE (0) and $LOAD_MIB (1024) are for cluster/load.py.
# The load writes to the folder from tests/scratch, where the lock disk and the nodes' own files are too.
set -eu
# shellcheck source=tests/bench/cluster/common.bash
source "$(dirname "$0")/cluster/common.bash"

# Both nodes tell of a view; it counts once.
tally() {
	jq -rs '(map(select(.event == "view")) | unique_by(.epoch)) as $views
		| def dropped(set): [range(1; $views | length) | (($views[. - 1] | set) - ($views[.] | set))[]];
		  [dropped(.members), map(select(.event == "quorum" and (.quorate | not))), dropped(.replicas),
		   map(select(.event == "arbiter" and .state == "down"))]
		| map(length) | @tsv' "$NODES"/?.events
}

row() { printf '%-8s  %13s  %11s  %10s  %14s  %6s  %7s  %s\n' "$@"; }

for profile in default fast; do
	cluster $profile $profile 2 --guard
	listen a
	listen b
	hold a
done
"$root/tests/bench/cluster/load.py" "${DURATION:-120}" "${LOAD_NICE:-0}" "${LOAD_MIB:-1024}" &
wait $!
row profile "left the view" "leases lost" "votes lost" "lock disk late" resets quorate command
for profile in default fast; do
	NODES=$work/$profile
	read -ra counts < <(tally)
	quorate=0 command=runs
	for node in a b; do ! nodes is $node .quorate || quorate=$((quorate + 1)); done
	[ ! -e "$NODES/ended" ] || command=ended
	row $profile "${counts[@]}" "$(grep -c 'reset by its watchdog (' "$NODES/log")" "$quorate of 2" $command
done
