# SPDX-License-Identifier: GPL-2.0-or-later
#
# scenario.bash - for suites that break a cluster while nodes/writer.py writes to its data disk.
#
# Each test names the kind of its lock disk. LOCK=file or LOCK=tgtd takes one kind for all.

# shellcheck source=tests/cluster/nodes.bash
source "$BATS_TEST_DIRNAME/nodes.bash"

setup() { nodes_setup; }

# Whatever a test was about: no two nodes wrote in overlap.
teardown() {
	nodes_teardown
	[ ! -e writes ] || "$BATS_TEST_DIRNAME/nodes/writer.py" judge writes
}

# scenario COUNT LOCK [OPTION...]
scenario() {
	cluster "$1" --lock "${LOCK:-$2}" --guard --watchdog 4 --set "MEMBER_TIMEOUT ${member:-3s}" "${@:3}"
	: >writes
}

# wants NODE...: until its power goes
wants() {
	local node
	for node; do
		on "$node" setsid --fork "$BATS_TEST_DIRNAME/nodes/writer.py" run "$(nodes url data)" "$PWD/writes" \
			>>"$NODES/log" 2>&1
	done
}

has_line_after() { tail -n "+$(($1 + 1))" writes | grep -q "$2"; }

# writes NODE, is_refused NODE: wait for a new write of that kind
writes() { eventually has_line_after "$(wc -l <writes)" "^$1 good"; }
is_refused() { eventually has_line_after "$(wc -l <writes)" "^$1 [a-z-]*conflict"; }

# serves NODE OTHER...: the first holds the lock, and the others wait for it
serves() { wants "$1" && writes "$1" && wants "${@:2}"; }

# undisturbed NODE: it writes, nobody else ever did, and it has never lost lock or disk
undisturbed() { writes "$1" && [ "$(cut -d ' ' -f 1-3 writes | sort -u | wc -l)" -eq 1 ]; }

# proven BY NODE RESOURCE MEANS
proven() { await "$1" ".nodes[] | select(.name == \"$2\") | .proof.$3 == \"$4\""; }

# channel NODE NAME STATE: to some peer
channel() { await "$1" "any(.nodes[].channels[]; .name == \"$2\" and .state == \"$3\")"; }

has_winner() {
	for winner in a b; do
		! nodes is "$winner" ".quorate and (.members | length) == $1" || return 0
	done
	return 1
}

# decided COUNT: a or b goes on in a view of so many; sets winner and loser
decided() {
	eventually has_winner "$1"
	# shellcheck disable=SC2034 # for the suite
	loser=$(tr ab ba <<<"$winner")
}
