# SPDX-License-Identifier: GPL-2.0-or-later
#
# nodes.bash - nodes.sh for suites: a room for each test. Call nodes_setup and nodes_teardown.

# shellcheck source=tests/lockd/control.bash
source "$BATS_TEST_DIRNAME/../lockd/control.bash"
# shellcheck source=tests/wait.bash
source "$BATS_TEST_DIRNAME/../wait.bash"

nodes() { "$BATS_TEST_DIRNAME/../cluster/nodes.sh" "$@" 3>&-; }

on() { nodes on "$@"; }

# keeper_of NODE PACKAGE: its pid
keeper_of() { on "$1" "$BATS_TEST_DIRNAME/../failover/keeper_of.sh" "$2"; }

await() { nodes await "$@"; }

nodes_setup() {
	[ "$(id -u)" -eq 0 ] || skip "needs root"
	unshare --net ip link add lan type bridge 2>/dev/null || skip "no networks can be made here"
	needs_groups
	export NODES=$BATS_TEST_TMPDIR/nodes
	cd "$BATS_TEST_TMPDIR" || return
}

# bats shows the log of a test that has failed.
nodes_teardown() {
	[ -e "${NODES:-}/log" ] || return 0
	nodes down
	cat "$NODES/log"
}

# cluster COUNT [OPTION...]: up, and formed
cluster() { nodes up "$@" && nodes form; }

# typed_into NODE COMMAND: run it at a terminal, whose keys are the input. The file `said` gets what it shows.
typed_into() { on "$1" script -qec "$2" /dev/null >said 2>&1 || cat said; }

# asked PATTERN: for whoever types
asked() { eventually grep -qs "$1" said; }

# logged NODE PATTERN: wait for such a line of its daemons
logged() { eventually grep -qE "^[0-9.,]+ $1: .*$2" "$NODES/log"; }

# status_of NODE FILTER
status_of() { nodes ask "$1" status | jq -rc "$2"; }

# members NODE...: wait until each is quorate in a view of just these, in which all have their vote
members() {
	local node
	for node; do await "$node" ".quorate and (.members | join(\" \")) == \"$*\" and .replicas == .members"; done
}

# is_off NODE
is_off() { ! nodes powered "$1"; }

# beats_pass NODE COUNT: wait until it has sent so many more packets on lan2
beats_pass() { await "$1" ".packets[1].sent >= $(($(status_of "$1" '.packets[1].sent') + $2))"; }

# For tests/drill/database.sh.
needs_database() {
	[ "$(grep -cwE "fuse|loop-control" /proc/misc)" = 2 ] || skip "needs FUSE and loop devices"
	"$BATS_TEST_DIRNAME/../drill/database.sh" programs || skip "PostgreSQL is not installed"
}
