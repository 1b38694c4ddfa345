#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# guide.bats - the commands of docs/guide work, and its lists agree with the product.
#
# transcripts.py tells how a page joins, and how to refresh the output that the pages quote.

bats_require_minimum_version 1.5.0

# shellcheck source=tests/cluster/nodes.bash
source "$BATS_TEST_DIRNAME/../cluster/nodes.bash"

root=$BATS_TEST_DIRNAME/../..
guide=$root/docs/guide

teardown() { nodes_teardown; }

@test "the commands of the guide run" {
	nodes_setup
	needs_database
	"$BATS_TEST_DIRNAME/transcripts.py" 3>&-
}

@test "the commands of the README are those of the first cluster" {
	# shellcheck disable=SC2016 # marks of code
	sed -n '/^```console$/,/^```$/p' "$root/README.md" >"$BATS_TEST_TMPDIR/commands"
	grep -q 'cluster create' "$BATS_TEST_TMPDIR/commands"
	run -1 grep -Fxv -f "$guide/install.md" "$BATS_TEST_TMPDIR/commands"
}

@test "When it fails has exactly the causes that holdfast status can print" {
	"$BATS_TEST_DIRNAME/causes.py"
}

@test "Requirements has each device profile, and says on what it was tested" {
	local profile evidence
	for profile in "$root"/fence-agents/devices/*.conf; do
		case $(awk '$1 == "TESTED" { print $2 }' "$profile" | sort -u | xargs) in
		walk) evidence='recording |' ;;
		hand-made) evidence=emulation ;;
		'hand-made walk') evidence='recording in part' ;;
		*) evidence=real ;;
		esac
		echo "$profile: $evidence"
		grep -F "\`$(basename "$profile" .conf)\`" "$guide/requirements.md" | grep -qF "| $evidence"
	done
}
