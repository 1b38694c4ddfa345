# SPDX-License-Identifier: GPL-2.0-or-later
#
# locks.bash - commands under named locks, on the machines of nodes.bash. Call locks_setup and locks_teardown.
# shellcheck shell=bash disable=SC2016

# shellcheck source=tests/cluster/nodes.bash
source "$BATS_TEST_DIRNAME/nodes.bash"

locks_setup() {
	clients=()
	nodes_setup
}

locks_teardown() {
	nodes_teardown
	for client in "${clients[@]}"; do wait "$client" || true; done
	tail -n 20 ./*.said 2>/dev/null || true
}

# want NODE LOCK: a command that runs until it is ended. NODE.LOCK.* tell of it.
want() {
	local it=$PWD/$1.$2
	rm -f "$it".*
	{
		on "$1" holdfast lock run "$2" -- sh -c 'echo $$ >"$0.pid"; exec sleep 600' "$it" || true
		touch "$it.over"
	} >"$it.said" 2>&1 3>&- &
	clients+=($!)
}

starts() { eventually test -s "$1.$2.pid"; }
holds() { want "$@" && starts "$@"; }
says() { eventually grep -qsE "$3" "$1.$2.said"; }
waits() { want "$@" && says "$1" "$2" 'held by'; }
ends() { eventually test -e "$1.$2.over"; }
runs() { [ ! -e "$1.$2.over" ] && ! grep 'is ended' "$1.$2.said"; }

lockd_says() { (cd "$NODES/$1/run" && "$HOLDFAST_BUILD/tests/daemon_ask" lockd.sock "$2" 2>/dev/null); }
lockd_is() { [ "$(lockd_says "$1" '{"op":"status"}' | jq "$2")" = true ]; }

proof_is() { await "$1" ".nodes[] | select(.name == \"$2\") | .proof.data == \"$3\""; }

# apply SED: the answer goes to $output
applied() { output=$(nodes ask a apply "\"text\":$1") && [[ $output != *'"busy"'* ]]; }
apply() { eventually applied "$(sed "$1" "$NODES/a/state/cluster.conf" | jq -Rs .)"; }
