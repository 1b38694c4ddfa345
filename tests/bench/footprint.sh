#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# footprint.sh - memory and processor time of all daemons of an idle node, beside corosync and Pacemaker.
#
# A node has two networks, a watchdog, a file as lock disk, and a guarded iscsi:// disk whose lock node a holds.
# $COUNTS are the sizes of the clusters (2 16), $PROFILES their kinds, and $DURATION the seconds for each (20).
set -eu
# shellcheck source=tests/bench/cluster/common.bash
source "$(dirname "$0")/cluster/common.bash"
# shellcheck source=tests/bench/cluster/pacemaker.bash
source "$root/tests/bench/cluster/pacemaker.bash"

echo "Of the median node, and of the one that takes most."
echo "nodes  profile          RSS MiB        PSS MiB    % of a core"
for count in ${COUNTS:-2 16}; do
	for profile in ${PROFILES:-default fast pacemaker}; do
		if [ "$profile" = pacemaker ]; then
			has_pacemaker || continue
			pacemaker "$profile$count" "$count"
		else
			cluster "$profile$count" "$profile" "$count" --guard --packages
			hold a
			# The events of the start go to the log first.
			for node in "${machines[@]:1:count}"; do
				nodes await "$node" '.events.unsent == 0 and all(.arbiters[], .nodes[].channels[]?; .state == "up")'
			done
		fi
		printf '%5d  %-9s' "$count" "$profile"
		nodes room "$root/tests/bench/cluster/usage.py" "${DURATION:-20}"
		nodes down
	done
done

echo "The least that a heartbeat on disk can take here: one read and one write, and nothing else."
head -c 1M /dev/zero >bare.disk
for interval_ms in 500 100; do
	TIMEFORMAT="  every $interval_ms ms: %P %% of a core"
	time timeout "${DURATION:-20}" "$HOLDFAST_BUILD/tests/bare_beat" "$interval_ms" bare.disk || [ $? = 124 ]
done 2>&1
