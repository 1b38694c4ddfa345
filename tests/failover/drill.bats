#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# drill.bats - tests/drill/failover.sh in its shortest form, and its judge. `make drill` has the long one.

bats_require_minimum_version 1.5.0

# shellcheck source=tests/cluster/nodes.bash
source "$BATS_TEST_DIRNAME/../cluster/nodes.bash"

drill=$BATS_TEST_DIRNAME/../drill

setup_file() { export BATS_TEST_TIMEOUT=600; }

# judged LINE...: a second apart
judged() { "$drill/check.py" <(printf '%s\n' "$@" | nl); }

@test "the judge allows rows without an answer, and an answer that comes late" {
	judged "sent 1" "acknowledged 1 a@1" "sent 2" "sent 3" "sent 4" "sent 5" "acknowledged 5 b@2" \
		"acknowledged 2 a@1" "found 1 2 3 5"
}

@test "the judge sees rows that are lost, doubled or made up" {
	run -1 judged "sent 1" "acknowledged 1 a@1" "sent 2" "acknowledged 2 a@1" "found 2 2 3"
	[[ $output == *"and lost: 1"*"more than once: 2"*"never sent: 3" ]]
}

@test "the judge sees two writers, even if no row is lost" {
	run -1 judged "sent 1" "acknowledged 1 a@1" "sent 2" "acknowledged 2 b@2" "sent 3" "acknowledged 3 a@1" "found 1 2 3"
	[[ $output == *"two writers"*"a@1 and b@2" ]]
}

@test "the judge passes no history that shows nothing" {
	run -1 judged "sent 1" "found"
	[[ $output == *"nothing was acknowledged" ]]
	run -1 judged "sent 1" "acknowledged 1 a@1"
	[[ $output == UNFINISHED* ]]
}

@test "PostgreSQL survives one failure of each kind" {
	nodes_setup
	needs_database
	TMPDIR=$BATS_TEST_TMPDIR PROFILE=default "$drill/failover.sh" kill:postgres disk:data cut:both pause:daemons power:one 3>&-
}
