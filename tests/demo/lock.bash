# shellcheck shell=bash disable=SC2154
# SPDX-License-Identifier: GPL-2.0-or-later
#
# lock.bash - the second half of the demo: two nodes, a database on a guarded disk, and a node that is killed.
#
# Sourced by demo.sh, which has $dir, say and try. lock_demo, and in the end lock_stop.

# shellcheck source=tests/tgt.bash
source tests/tgt.bash
# shellcheck source=tests/lockd/control.bash
source tests/lockd/control.bash

# Where tgt.bash keeps its files.
# shellcheck disable=SC2034
BATS_FILE_TMPDIR=$dir
declare -A lockd=() runner=()

lock_stop() {
	kill -KILL "${lockd[@]}" "${runner[@]}" 2>/dev/null || true
	groups_clean "$dir"
	tgt_end
}

# awaited FILE TEXT: poll, bounded
awaited() {
	local tries=0
	until grep -qs -- "$2" "$dir/$1"; do
		[ $((tries += 1)) -lt 1200 ] || { echo "demo: never seen in $1: $2" && tail "$dir"/*.log && exit 1; }
		sleep 0.05
	done
}

# stamped NODE: each line of stdin goes to the story, with its moment in microseconds
stamped() {
	local line
	while IFS= read -r line; do echo "${EPOCHREALTIME/[.,]/} $1 ${line#holdfast lock run: }"; done >>"$dir/story"
}

# step NODE WHAT: a new story begins
step() { : >"$dir/story" && stamped "$1" <<<"$2"; }

# told TEXT: the story up to that line. Whether a wait is told depends on the moment of a look.
told() {
	awaited story "$1"
	grep -v 'will be ejected\|not open yet' "$dir/story" | LC_ALL=C awk 'NR == 1 { zero = $1 }
		{ printf "%6.2f s  %s ", ($1 - zero) / 1e6, $2; sub(/^[^ ]+ [^ ]+/, ""); print }'
}

# node_start NAME NUMBER
node_start() {
	lockd --disk "$dir/disk" --guard "db=$tgt_url/1" --node "$2" --name "$1" --nexus "$2" --watchdog off \
		--member-timeout 3s --io-timeout 1s --drain 1s --state "$dir/$1" --run-dir "$dir/$1" --priority 0 \
		--socket "$dir/$1.sock" >"$dir/$1.log" 2>&1 &
	lockd[$1]=$!
	disown
	awaited "$1.log" active
}

database_start() {
	step "$1" "\$ holdfast lock run db -- ledger $tgt_url/1"
	HOLDFAST_LOCKD_SOCKET=$dir/$1.sock setsid holdfast lock run db -- "$HOLDFAST_BUILD/tests/ledger" "$tgt_url/1" \
		</dev/null > >(stamped "$1") 2>&1 &
	runner[$1]=$!
	disown
}

lock_demo() {
	if ! tgt_can || ! in_hierarchy true 2>/dev/null; then
		say "The rest, a database that moves to another node, needs root and control groups."
		return
	fi
	export HOLDFAST_KEY_FILE=$dir/key
	truncate -s 8M "$dir/disk" "$dir/data"
	holdfast key new >/dev/null
	holdfast disk init --name demo "$dir/disk" >/dev/null
	tgt_start data iqn.2026-01.example:data "$dir/data"
	node_start a 1
	node_start b 2

	say "Nodes a and b share a lock disk and a data disk (lockd --guard db=URL). Both want to run the database."
	database_start a
	told 'a ledger: open'
	database_start b
	told 'b db: waiting; held'

	say "Node a is killed in the worst way: its database writes on. Member timeout 3 s, drain 1 s, no watchdog."
	step a "lockd and lock run get SIGKILL"
	# Neither may see the other end.
	kill -STOP "${lockd[a]}" "${runner[a]}"
	kill -KILL "${lockd[a]}" "${runner[a]}"
	unset 'lockd[a]' 'runner[a]'
	told 'b ledger: open'
}
