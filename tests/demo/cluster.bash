# shellcheck shell=bash disable=SC2154
# SPDX-License-Identifier: GPL-2.0-or-later
#
# cluster.bash - the second half of the demo: two machines become a cluster, run a database, and fail.
#
# Sourced by demo.sh and cluster_shell.sh, which have $dir and say. cluster_demo, and in the end cluster_stop. The machines are those of
# tests/cluster/nodes.sh: real daemons in namespaces. DEMO_DATABASE=ledger does without PostgreSQL, and
# DEMO_PROFILE=default suits a machine that is busy.

# shellcheck source=tests/lockd/control.bash
source tests/lockd/control.bash

export NODES=$dir/nodes
rows=$dir/rows fast=--fast
[ "${DEMO_PROFILE:-fast}" = fast ] || fast=
declare -A other=([a]=b [b]=a)

nodes() { tests/cluster/nodes.sh "$@"; }

cluster_stop() { nodes down && wait; }

cluster_can() {
	[ "$(id -u)" -eq 0 ] && unshare --net --mount --pid --fork ip link add lan type bridge && in_hierarchy true &&
		grep -qw fuse /proc/misc && grep -qw loop-control /proc/misc
} 2>/dev/null

# awaited COMMAND...: poll, bounded
awaited() {
	local end=$((SECONDS + 90))
	until "$@"; do
		[ "$SECONDS" -lt "$end" ] || { echo "demo: never true: $*" && tail -n 60 "$NODES/log" && exit 1; }
		sleep 0.2
	done
}

# Paths are long, and differ from run to run.
short() { sed -u "s|$lock|LOCK|g; s|/dev/shared/db|DATA|g; s|$dir/||g; s|$PWD/||; s|/usr/lib/postgresql/[0-9]*/bin/||"; }

# typed NODE COMMAND...: show it, and run it there
typed() {
	local word line="$1\$"
	for word in "${@:2}"; do
		[[ $word != *' '* ]] || word="'$word'"
		line+=" $word"
	done
	{ echo "$line" && nodes on "$@" </dev/null; } 2>&1 | short
	return "${PIPESTATUS[0]}"
}

is_whole() {
	local node
	for node in a b; do
		nodes is $node '.quorate and .replicas == ["a", "b"] and .lost == [] and .arbiters[0].state == "up"' || return
	done
}

cluster_form() {
	local creator
	say "Machines a and b have BMCs that work, and share two disks, LOCK and DATA. One command on each makes a cluster."
	(umask 077 && grep -E 'FENCE_|NODE_NAME' "$NODES/cluster.conf" >"$NODES/a/etc/holdfast.conf")
	typed a holdfast cluster create a=10.13.2.1 b=10.13.2.2 --lock "$lock" $fast --watchdog 2 \
		--token-file "$dir/token" >"$dir/create" &
	creator=$!
	awaited test -s "$dir/token"
	typed b holdfast cluster join 10.13.2.1 --token-file "$dir/token" >"$dir/join" || { cat "$dir"/{create,join} && false; }
	wait "$creator"
	cat "$dir/create" "$dir/join"
	awaited is_whole
}

# is_served [NODE]: did the last answer come from there? Sets $holder.
is_served() { [[ $(tail -n 2 "$rows") =~ (${1:-.})@ ]] && holder=${BASH_REMATCH[1]}; }

# Sets $database.
database_add() {
	database=${DEMO_DATABASE:-postgres}
	local programs service=(-- /usr/bin/python3 "$PWD/tests/demo/ledger.py" /run/db/rows)
	programs=$(tests/drill/database.sh programs) || database=ledger
	if [ "$database" = postgres ]; then
		nodes on a tests/drill/database.sh create
		service=(--user postgres -- sh -c "rm -f /run/db/pg/postmaster.pid /run/db/sockets/.s.*; exec $programs/postgres -D /run/db/pg")
	fi
	typed a holdfast package add db --disks-only --disk /dev/shared/db --fs /dev/shared/db:/run/db --address 10.13.1.100 "${service[@]}"
}

database_start() {
	local database
	say "A database with its disk and its address is a package. A client writes numbered rows to it, and never stops."
	database_add
	: >"$rows"
	nodes room tests/drill/client.py "$database" "$rows" 10.13.1.100 2>>"$NODES/log" &
	client=$!
	awaited is_served
	awaited is_whole
}

# gap_tell FROM TO
gap_tell() {
	local began reached answered
	awaited is_served "$2"
	read -r began reached answered < <(awk -f tests/drill/gaps.awk "$rows" | tail -n 1)
	LC_ALL=C printf 'client: %5.2f s  %s\n' 0 "the last answer of $1" "$reached" "the address is on $2" \
		"$began" "$2 has the lock and the disk, and starts the database" \
		"$answered" "the database has recovered: the first answer of $2" | LC_ALL=C sort -s -k 2,2n
}

death() {
	local victim=$holder heir=${other[$holder]}
	say "What if $victim died?"
	typed "$heir" holdfast package plan --lose "$victim"
	say "It dies."
	nodes power off "$victim"
	gap_tell "$victim" "$heir"
	nodes await "$heir" '.lost == []'
	nodes power on "$victim"
	awaited is_whole
}

# Sets $winner.
is_decided() {
	for winner in a b; do
		! nodes is $winner ".quorate and .members == [\"$winner\"]" || return 0
	done
	return 1
}

is_told() { [[ $(nodes on "$winner" holdfast explain --since "$((SECONDS - since + 1))s") == *'proven stopped'* ]]; }

split() {
	local winner since=$SECONDS
	say "${other[$holder]} is back. Now the network between them fails. Both live, and both reach the disks. Only one may go on."
	# One way first: so the other node notices first, and most often the database has to move.
	nodes mute "$holder" "${other[$holder]}"
	if [ -n "$fast" ]; then sleep 0.15; else sleep 1; fi
	nodes cut a b
	awaited is_decided
	[ "$winner" = "$holder" ] || gap_tell "$holder" "$winner"
	awaited is_told
	say "What has happened?"
	typed "$winner" holdfast explain --since "$((SECONDS - since + 1))s"
}

cluster_demo() {
	local lock holder client
	if ! cluster_can; then
		say "Skipped: a database that moves. That needs root, namespaces, control groups, FUSE and loop devices."
		return
	fi
	! chrt --rr 50 true 2>/dev/null || export NODES_PRIORITY=50
	nodes up 2 --bare --machines physical --bmc --packages --shared db --owner $$
	lock=$(nodes url lock)
	cluster_form
	database_start
	death
	split
	say "Was anything lost? The client reads all rows back."
	: >"$rows.end"
	wait "$client"
	tests/drill/check.py "$rows"
}
