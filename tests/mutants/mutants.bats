#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# mutants.bats - every mutant still fits the code, and the runner counts only what a test has caught.

# $output is set by run.
# shellcheck disable=SC2154

bats_require_minimum_version 1.5.0

mutants() { MAKEFLAGS=$HOLDFAST_MAKEFLAGS "$BATS_TEST_DIRNAME/run" "$HOLDFAST_BUILD" "$@"; }

@test "every mutant applies, and its test exists" {
	mutants --check
}

# entry NAME OLD NEW [TEST]
entry() {
	printf '%s\n' "== $1" 'file watchdog/watch_core.c' "- $2" "+ $3" "test tests/watchdog/test_watch_core.c${4:+: $4}"
}

@test "only a mutant that applies, builds, and fails a sound test is caught" {
	local source=$BATS_TEST_DIRNAME/../../watchdog/watch_core.c old='core->state = WATCH_STATE_EXPIRED;' before
	before=$(stat -c %y "$source" "$HOLDFAST_BUILD/tests/test_watch_core")
	{
		entry harmful "$old" ''
		entry harmless "$old" "$old"
		entry broken "$old" '}{'
		entry stale 'no such text' ''
		entry ambiguous 'return' ''
		entry renamed "$old" '' 'no such test'
		entry untested "$old" '' 'SPDX'
	} >"$BATS_TEST_TMPDIR/runner.mutants"
	run -1 mutants "$BATS_TEST_TMPDIR/runner.mutants"
	echo "$output"
	grep -q 'ok .*harmful' <<<"$output"
	grep -q 'FAIL .*harmless .* survives' <<<"$output"
	grep -q 'FAIL .*broken .* does not build' <<<"$output"
	grep -q 'FAIL .*stale .* stands 0 times' <<<"$output"
	grep -q 'FAIL .*ambiguous .* not once' <<<"$output"
	grep -q 'FAIL .*renamed .* has no test' <<<"$output"
	grep -q 'FAIL .*untested .* fails without it' <<<"$output"
	[ "${lines[-1]}" = '1 passed, 6 failed' ]
	[ "$(stat -c %y "$source" "$HOLDFAST_BUILD/tests/test_watch_core")" = "$before" ]
}
