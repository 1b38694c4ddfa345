#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# failover.sh - PostgreSQL with a file system and an address: from the last answer of a node that loses its power to the
# first answer of the other. A client writes every 5 ms; it alone tells the times, and its history is checked.
#
# Each cluster has $TRIALS failures (20) at random moments. One runs at a time: else the boot of one would take the
# processors from the takeover of another. $SERIES chooses among these:
#   own-fast, own-default        Holdfast's own resources, on a guarded disk. No fence device.
#   bmc-fast, bmc-default        The same with BMCs, which answer at once. The address need not wait for its lifetime.
#   agents-fast, agents-default  The OCF agents Filesystem, IPaddr2 and pgsql, with BMCs.
#   pacemaker                    The same agents and BMCs, with all times at their defaults.
# "handed over" ends when the address is there and the database's process has begun. The rest is its "recovery".
# shellcheck disable=SC2317 # the functions of each stack are called by name
set -eu
# shellcheck source=tests/bench/cluster/common.bash
source "$(dirname "$0")/cluster/common.bash"
# shellcheck source=tests/bench/cluster/pacemaker.bash
source "$root/tests/bench/cluster/pacemaker.bash"
drill=$root/tests/drill
programs=$("$drill/database.sh" programs) || { echo "not measured: it needs PostgreSQL" && exit 0; }
declare -A number=([a]=1 [b]=2 [node1]=1 [node2]=2)
agents=(
	"Filesystem device=/dev/shared/db directory=/run/db fstype=ext4"
	"IPaddr2 ip=10.13.1.100"
	"pgsql pgctl=$programs/pg_ctl psql=$programs/psql pgdata=/run/db/pg socketdir=/run/db/sockets"
)

holdfast_begin() {
	local options=() package=("$work/$1.conf") agent
	"$drill/database.sh" package >"${package[0]}"
	[[ $1 == own-* ]] || options=(--bmc --set "POWER_ON_AFTER_FENCE no")
	if [[ $1 == agents-* ]]; then
		package=(db --set takeover_proof=all)
		for agent in "${agents[@]}"; do package+=(--agent "ocf:heartbeat:${agent// /,}"); done
	fi
	cluster "$1" "${1#*-}" 2 --packages --shared db "${options[@]}"
	nodes on a holdfast lock run db -- "$drill/database.sh" create
	nodes on a holdfast package add "${package[@]}"
}

pacemaker_begin() {
	local agent group
	pacemaker pacemaker 2 --shared db
	nodes on a "$drill/database.sh" create
	group="<group id='db'><meta_attributes id='stays'>$(pairs stays resource-stickiness=100)</meta_attributes>"
	for agent in "${agents[@]}"; do
		# shellcheck disable=SC2086 # a list of words
		set -- $agent
		group+="<primitive id='$1' class='ocf' provider='heartbeat' type='$1'>"
		group+="<instance_attributes id='of$1'>$(pairs "$@")</instance_attributes></primitive>"
	done
	nodes on a cibadmin --create --scope resources --xml-text "$group</group>"
	pacemaker_settles 2
}

# holdfast_return NUMBER, pacemaker_return NUMBER
holdfast_return() {
	nodes await "${machines[3 - $1]}" '.lost == []'
	nodes power on "${machines[$1]}"
	for node in a b; do nodes await "$node" '.quorate and .replicas == ["a", "b"] and .arbiters[0].state == "up"'; done
}

pacemaker_return() { nodes power on "${machines[$1]}" && pacemaker_boot "$1" && pacemaker_settles 2; }

# is_served NUMBER: by another machine than this one? Sets $holder.
is_served() {
	[[ $(tail -n 2 "$NODES/history") =~ ([a-z0-9]+)@ ]] && holder=${number[${BASH_REMATCH[1]}]} && [ "$holder" != "$1" ]
}

series() {
	local stack=${1/*-*/holdfast} i client victim holder
	"${stack}_begin" "$1" >&2
	bmcs_unwire
	nodes room env PAUSE_MS=5 "$drill/client.py" postgres "$NODES/history" 10.13.1.100 &
	client=$!
	for ((i = 0; i < ${TRIALS:-20}; i++)); do
		any_moment
		patiently is_served 0
		victim=$holder
		nodes power off "${machines[victim]}"
		patiently is_served "$victim"
		"${stack}_return" "$victim"
	done
	: >"$NODES/history.end"
	wait $client
	"$drill/check.py" "$NODES/history" >&2
}

# seconds SERIES: for each change of the writer, a line with the three columns
seconds() { awk -f "$drill/gaps.awk" "$1/history" | awk '{ over = $1 > $2 ? $1 : $2; print over, $3 - over, $3 }'; }

status=0
read -ra chosen <<<"${SERIES:-$(echo {own,bmc,agents}-{fast,default}) $(! has_pacemaker || echo pacemaker)}"
echo "seconds: least, median, most"
echo "series          trials      handed over           recovery         first answer"
for name in "${chosen[@]}"; do
	# In the background, because `set -e` does not hold before `||`.
	series "$name" 2>"$name.log" &
	has_failed=
	wait $! || has_failed=1
	NODES=$work/$name nodes down
	[ -z "$has_failed" ] || { tail -n 40 "$name.log" "$name"/{log,?/state/packages/db.log} || true; status=1; continue; }
	printf '%-14s  %6d' "$name" "$(seconds "$name" | wc -l)"
	for column in 1 2 3; do printf '   %s' "$(seconds "$name" | cut -d ' ' -f $column | spread)"; done
	echo
done
exit $status
