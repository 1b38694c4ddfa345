# shellcheck shell=bash disable=SC2154
# SPDX-License-Identifier: GPL-2.0-or-later
#
# cluster.bash - the second half of the demo: two machines become a cluster, run a database, and are split.
#
# Sourced by demo.sh, which has $dir and say. cluster_demo, and in the end cluster_stop. The machines are those of
# tests/cluster/nodes.sh: real daemons in namespaces.

# shellcheck source=tests/lockd/control.bash
source tests/lockd/control.bash

export NODES=$dir/nodes

nodes() { tests/cluster/nodes.sh "$@"; }

cluster_stop() { nodes down; }

cluster_can() {
	[ "$(id -u)" -eq 0 ] && unshare --net --mount --pid --fork ip link add lan type bridge && in_hierarchy true
} 2>/dev/null

# awaited COMMAND...: poll, bounded
awaited() {
	local end=$((SECONDS + 90))
	until "$@"; do
		[ "$SECONDS" -lt "$end" ] || { echo "demo: never true: $*" && tail -n 60 "$NODES/log" && exit 1; }
		sleep 0.2
	done
}

# The names of the disks are long, and differ from run to run.
short() { sed -u "s|$lock|LOCK|g; s|$data|DATA|g; s|^holdfast lock run: ||; s|$dir/||g; s|$HOLDFAST_BUILD/tests/||"; }

# typed NODE COMMAND...: show it, and run it there
typed() { { echo "$1\$ ${*:2}" && nodes on "$@" </dev/null; } 2>&1 | short; }

cluster_form() {
	say "Machines a and b share two disks, LOCK and DATA. One command on each makes them a cluster."
	typed a holdfast cluster create a=10.13.1.1 b=10.13.1.2 --lock "$lock" --guard "db=$data" --watchdog 2 \
		--token-file "$dir/token" >"$dir/create" &
	local creator=$!
	awaited test -s "$dir/token"
	typed b holdfast cluster join 10.13.1.1 --token-file "$dir/token" >"$dir/join"
	nodes await b .quorate
	wait "$creator"
	cat "$dir/create" "$dir/join"
}

# database_start NODE TEXT: until it says that
database_start() {
	typed "$1" holdfast lock run db -- "$HOLDFAST_BUILD/tests/ledger" "$data" >>"$dir/$1.said" 2>/dev/null &
	awaited grep -qs "$2" "$dir/$1.said"
	cat "$dir/$1.said"
	: >"$dir/$1.said"
}

is_well() { nodes on a holdfast status >/dev/null; }

# Sets $winner.
is_decided() {
	for winner in a b; do
		! nodes is $winner ".quorate and .members == [\"$winner\"]" || return 0
	done
	return 1
}

is_told() { [[ $(nodes on "$winner" holdfast explain) == *'in short'* ]]; }

cluster_demo() {
	local lock data winner since
	if ! cluster_can; then
		say "Skipped: a cluster that forms, is split, and tells its story. That needs root, namespaces and control groups."
		return
	fi
	nodes up 2 --bare --guard --owner $$
	lock=$(nodes url lock) data=$(nodes url data)
	cluster_form

	say "Both want to run the database. Is it protected?"
	database_start b 'ledger: open'
	database_start a 'held by'
	awaited is_well
	typed a holdfast status

	# By these events a knows the clock of b.
	awaited grep -q '"event":"quorum","from":"b"' "$NODES/a/state/events"
	say "The network between them fails. Both live, and both reach the disks. Only one may go on."
	since=$SECONDS
	# One way a moment before the other: so a notices first, and the database has to move.
	nodes mute b a && sleep 1 && nodes mute a b
	awaited is_decided
	[ "$winner" = b ] || awaited grep -q 'ledger: open' "$dir/a.said"
	sed 's/^/b: /' "$dir/b.said"
	sed 's/^/a: /' "$dir/a.said"

	say "The data was safe at once. The watchdog proves the end of all else, in about 15 s. Then: what has happened?"
	nodes await "$winner" '.lost == []'
	awaited is_told
	typed "$winner" holdfast explain --since "$((SECONDS - since))s"
}
