#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# takeover.sh - from the last sign of life of one of two nodes to the proof in the survivor's log, by each method.
#
# Each cluster has $TRIALS failures (20) at random moments, of the coordinator and of the other node in turn.
# The clusters run side by side. $METHODS chooses among these:
#   reservation  The holder of a guarded lock loses its power. The row "command" ends when the survivor's runs.
#   power        The daemons hang. The BMC takes 1 s to cut, and exactly that second is taken off.
#   watchdog     The node loses its power, and nothing but a watchdog of 2 s proves it.
#   pacemaker    As power. It counts from the hang, which comes after the last sign of life.
set -eu
# shellcheck source=tests/bench/cluster/common.bash
source "$(dirname "$0")/cluster/common.bash"
# shellcheck source=tests/bench/cluster/pacemaker.bash
source "$root/tests/bench/cluster/pacemaker.bash"
trials=${TRIALS:-20}
declare -A other=([a]=b [b]=a) options=([reservation]=--guard [power]="--bmc --watchdog none" [watchdog]="")

bmcs_slow() {
	for node in a b; do "$root/tests/fence-agents/bmc.sh" mode "$NODES/$node/bmc1" slow 1; done
	bmcs_unwire
}

power_cycle() { nodes power off "$1" && nodes power on "$1"; }

# trial METHOD VICTIM SURVIVOR: prints rows and milliseconds
trial() {
	local events=$NODES/$3.events listener last proven
	listen "$3"
	listener=$!
	if [ "$1" = reservation ]; then
		hold "$2"
		nodes on "$3" holdfast lock run db -- date +%s%3N >"$NODES/started" 2>>"$NODES/log" &
	fi
	any_moment
	if [ "$1" = power ]; then nodes signal STOP "$2" clusterd lockd; else nodes power off "$2"; fi
	patiently grep "\"event\":\"proof\".*\"means\":\"$1\"" "$events"
	last=$(jq -es 'map(select(.silent_ms and .channel != "disk") | .time_ms - .silent_ms) | max' "$events")
	proven=$(jq -es "map(select(.event == \"proof\" and .means == \"$1\"))[0].time_ms" "$events")
	[ "$1" != power ] || proven=$((proven - 1000))
	echo "$1 $((proven - last))"
	if [ "$1" = reservation ]; then
		patiently test -s "$NODES/started"
		echo "command $(($(<"$NODES/started") - last))"
	fi
	# A later listener gets a file of its own.
	mv "$events" "$events.$listener"
	power_cycle "$2"
	# After a crash lockd watches its slot first (S12). Until then the node has no arbiter, and cannot go on alone.
	for node in "$2" "$3"; do
		nodes await "$node" '.quorate and .replicas == ["a", "b"] and .arbiters[0].state == "up"'
	done
}

# series METHOD PROFILE
series() {
	local i victim
	# shellcheck disable=SC2086 # a list of words
	cluster "$1-$2" "$2" 2 ${options[$1]} --set "POWER_ON_AFTER_FENCE no"
	[ "$1" != power ] || bmcs_slow
	nodes on a cmcheckconf -k -j -C "$NODES/cluster.conf" | jq "select(.method == \"$1\").most_ms" >"$NODES/bound"
	for ((i = 0; i < trials; i++)); do
		victim=$(nodes ask a status | jq -r .coordinator)
		((i % 2)) || victim=${other[$victim]}
		trial "$1" "$victim" "${other[$victim]}" >>"$NODES/times"
	done
}

pacemaker_series() {
	local i victim log hung proven
	pacemaker pacemaker 2
	bmcs_slow
	for ((i = 0; i < trials; i++)); do
		victim=$(nodes on a cibadmin --query | sed -n '1s/.* dc-uuid="\(.\)".*/\1/p')
		((i % 2)) || victim=$((3 - victim))
		log=$NODES/node$((3 - victim))/log
		: >"$log"
		any_moment
		hung=$(nodes on "${machines[victim]}" sh -c 'xargs kill -STOP </run/corosync; date +%s%3N')
		patiently grep "Peer node$victim was terminated" "$log"
		proven=$(date +%s%3N -d "$(awk '/Peer node. was terminated/ { print $1, $2, $3; exit }' "$log")")
		echo "power $((proven - 1000 - hung))" >>"$NODES/times"
		power_cycle "${machines[victim]}"
		pacemaker_boot "$victim"
		pacemaker_settles 2
	done
}

# row FOLDER NAME
row() {
	local bound=0
	[ ! -e "$1/bound" ] || [ "$2" = command ] || bound=$(<"$1/bound")
	sed -n "s/^$2 //p" "$1/times" | sort -n | awk -v name="$2" -v profile="${1#*-}" -v bound="$bound" '
		{ s[NR] = $1 / 1000; over += $1 > bound }
		END {
			printf "%-11s  %-9s  %6d  %7.2f  %8.2f  %6.2f", name, profile, NR, s[1],
				(s[int((NR + 1) / 2)] + s[int(NR / 2) + 1]) / 2, s[NR]
			print bound ? sprintf("  %7.2f  %8d", bound / 1000, over) : ""
		}'
}

running=() status=0
for method in ${METHODS:-reservation power watchdog pacemaker}; do
	if [ "$method" != pacemaker ]; then
		for profile in default fast; do
			series "$method" $profile &
			running+=($!)
		done
	elif has_pacemaker; then
		pacemaker_series &
		running+=($!)
	fi
done
for job in "${running[@]}"; do wait "$job" || status=1; done
echo "method       profile    trials  least s  median s  most s  bound s  exceeded"
for times in */times; do
	cut -d ' ' -f 1 "$times" | sort -ru | while read -r name; do row "${times%/*}" "$name"; done
done
exit $status
