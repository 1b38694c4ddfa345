#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# lifetime.sh [RUNS] - how many milliseconds late this kernel drops addresses. base/timing_cluster.h rests on it.
# "disturbed": another address of the machine changes just before. For root.
set -eu
unshare --net true 2>/dev/null || { echo "lifetime.sh: no network namespace can be made here" && exit 0; }
echo "     addresses   lifetime             least median   most"
for row in {4,6}\ {1,200}\ {1,2}\ {quiet,disturbed}; do
	# shellcheck disable=SC2086 # the words of the row
	unshare --net sh -c 'ip link set lo up && exec "$@"' - "${0%.sh}/measure.py" $row "${1:-20}" &
done | sort
