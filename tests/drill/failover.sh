#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# failover.sh - clients write to PostgreSQL in a package, through random failures. For root.
#
#	failover.sh COUNT [SEED]	each five failures have one of each kind, on either node, for up to 8 s
#	failover.sh KIND:HOW...		just these, on the node of the database, for no longer than it takes
#	failover.sh hang:data		its disk hangs until the database has moved
#
# Two clients use the package's address. One more knocks at each node's own, to find a database that should not be there.
# A failure is only undone: no operator helps. Then the cluster must become whole, and answer. check.py judges the rest.
# $PROFILE is the timing profile (fast). The folder of a run that fails is kept.
# shellcheck disable=SC2317 # the failures are called by name
set -eu
here=$(cd "$(dirname "$0")" && pwd)
work=$("$here/../scratch")
export NODES=$work/nodes LC_ALL=C
history=$work/history address=10.13.1.100
declare -A other=([a]=b [b]=a) ways=(
	[kill]="postgres holdfast-keeper packaged clusterd lockd watchdogd"
	[cut]="both one-way cables all"
	[pause]="machine daemons"
	[power]="one one both"
	[disk]="data lock both"
)

nodes() { "$here/../cluster/nodes.sh" "$@"; }

finish() {
	local status=$?
	nodes down
	wait
	[ "$status" != 0 ] || { rm -rf "$work" && return; }
	tail -n 80 "$NODES/log"
	[ ! -e "$history" ] || "$here/check.py" "$history" || true
	echo "FAILED; the logs and the history are in $work"
}
trap finish EXIT

patiently() {
	local end=$((SECONDS + ${patience_s:-120}))
	until "$@"; do
		[ "$SECONDS" -lt "$end" ] || { echo "never true: $*" && return 1; }
		sleep 0.3
	done
}

# answers [NODE]: has the address answered since the last mark? Sets $holder.
answers() {
	[[ $(tail -c "+$marked" "$history" | grep "@.* $address" | tail -n 1) =~ (${1:-.})@ ]] && holder=${BASH_REMATCH[1]}
}

mark() { marked=$(stat -c %s "$history"); }

is_whole() {
	local node
	for node in a b; do
		nodes is $node '.quorate and .replicas == ["a", "b"] and .lost == [] and .arbiters[0].state == "up"' || return
		# Else a cut that has just healed may yet cost a node.
		nodes is $node 'all(.nodes[].channels[]; .name == "disk" or .state == "up")' || return
		# Else its reset is still to come.
		nodes on $node holdfast watchdog status >/dev/null || return
	done
	nodes ask a packages | jq -e '.absent == [] and (.packages[0] | .status == "up" and .settled)' >/dev/null
} 2>/dev/null

recovers() { patiently is_whole && mark && patiently answers; }

# ---- the failures: fail_KIND HOW, on $victim ----

lasts() { sleep "${lasts_ms}e-3"; }

# The service must go on while the failure lasts. Only a short one may pass unnoticed.
is_survived() {
	[ -z "$is_random" ] || lasts
	[ -z "$is_random" ] || [ "$lasts_ms" -gt 2000 ] || return 0
	mark && patiently answers "${other[$victim]}"
}

# The machine may have been reset meanwhile.
if_up() { nodes "$@" 2>/dev/null || true; }

# A daemon that waits for a disk takes its time to die, and a start would pass it over. "nodes kill" waits for its end.
fail_kill() {
	# shellcheck disable=SC2016 # for the machine's shell
	case $1 in
	postgres | holdfast-keeper) if_up on "$victim" sh -c 'kill -KILL "$(pgrep --oldest --exact "$0")"' "$1" ;;
	*) if_up kill "$victim" "$1" ;;
	esac
	lasts
	[ ! -e "$NODES/$victim/run/booted" ] || if_up start "$victim"
}

fail_cut() {
	local lan lans=
	case $1 in
	both) nodes cut a b ;;
	one-way) nodes mute "$victim" "${other[$victim]}" ;;
	cables) lans="1 2" ;;
	all) lans="0 1 2" ;;
	esac
	for lan in $lans; do nodes unplug "$victim" "$lan"; done
	if [ -n "$lans" ]; then is_survived; else lasts; fi
	for lan in $lans; do nodes plug "$victim" "$lan"; done
	nodes heal a b
}

# The watchdog stands still too. The database wakes first, or never sleeps: only the disk can stop it.
fail_pause() {
	local spared='postgres|adapter'
	if [ "$1" = machine ]; then nodes pause "$victim"; else nodes pause "$victim" "$spared"; fi
	is_survived
	nodes resume "$victim" "$spared"
	sleep 1
	nodes resume "$victim"
}

fail_power() {
	if [ "$1" = one ]; then nodes power off "$victim"; else nodes power off a b; fi
	if [ "$1" = one ]; then is_survived; else lasts; fi
	nodes power on a b
}

fail_disk() {
	local disk
	for disk in ${1/both/lock data}; do nodes away "$disk" "$victim"; done
	lasts
	for disk in ${1/both/lock data}; do nodes back "$disk" "$victim"; done
}

# On request only: a disk gets a minute.
fail_hang() {
	nodes away "$1" "$victim"
	patience_s=150 is_survived
	nodes back "$1" "$victim"
}

# ---- the run ----

# draw COUNT: fills $failures
draw() {
	local kinds=() hows i
	while [ ${#failures[@]} -lt "$1" ]; do
		[ ${#kinds[@]} -gt 0 ] || kinds=(kill cut pause power disk)
		i=$((RANDOM % ${#kinds[@]}))
		read -ra hows <<<"${ways[${kinds[i]}]}"
		failures+=("${kinds[i]}:${hows[RANDOM % ${#hows[@]}]}")
		kinds=("${kinds[@]:0:i}" "${kinds[@]:i+1}")
	done
}

failures=() is_random='' count=0
if [[ ${1:?how many failures?} == *:* ]]; then
	failures=("$@")
else
	seed=${2:-$((SRANDOM % 100000))} is_random=1
	RANDOM=$seed
	echo "seed $seed"
	draw "$1"
fi

nodes up 2 --packages --shared db --lock tgtd --reboot --set "TIMING_PROFILE ${PROFILE:-fast}" --owner $$
nodes form
nodes on a holdfast lock run db -- "$here/database.sh" create
"$here/database.sh" package >"$work/db.conf"
nodes on a holdfast package add "$work/db.conf" >>"$NODES/log"
: >"$history"
nodes room "$here/client.py" postgres "$history" $address $address 10.13.1.{1,2} &
clients=$!
recovers

echo "Each line: a failure, its node, its least length, and what became of db. Some last until db has moved."
for failure in "${failures[@]}"; do
	victim=$holder lasts_ms=1000 began=$SECONDS
	if [ -n "$is_random" ]; then
		lasts_ms=$((RANDOM % 8000))
		((RANDOM % 5)) || [[ $failure == *:@(postgres|holdfast-keeper) ]] || victim=${other[$holder]}
	fi
	printf '%3d  %-20s  on %s  %4d ms  ' $((count += 1)) "$failure" "$victim" $lasts_ms
	echo "$EPOCHREALTIME drill: $count, $failure on $victim" >>"$NODES/log"
	before=$holder
	"fail_${failure%:*}" "${failure#*:}"
	recovers
	echo "db $before -> $holder, whole after $((SECONDS - began)) s"
done
: >"$history.end"
wait $clients
"$here/check.py" "$history"
