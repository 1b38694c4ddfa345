#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# targets.bats - each target of `make help` works as the first command in a clone where nothing was
# built: it builds all that its own scripts run.
#
# Nothing is compiled here. `make -n` tells what a target would build in an empty folder; that alone is
# taken from the build under test.

setup() {
	root=$(cd "$BATS_TEST_DIRNAME/../.." && pwd)
}

# would_build TARGET [NAME=VALUE...]: bin/NAME and tests/NAME of every program that TARGET links.
would_build() {
	MAKEFLAGS='' make -n -C "$root" B="$BATS_TEST_TMPDIR/none" "$@" >"$BATS_TEST_TMPDIR/plan" || return
	sed -nE 's,^[^"]*"  LD    .*/((bin|tests)/[^"]*)"$,\1,p' "$BATS_TEST_TMPDIR/plan" | sort -u
}

# only_what TARGET: a clone of which nothing is there but what TARGET builds.
only_what() {
	local program
	clone=$BATS_TEST_TMPDIR/clone
	mkdir -p "$clone/build/bin" "$clone/build/tests"
	ln -s "$root/fence-agents" "$clone/fence-agents"
	for program in $(would_build "$1"); do
		cp "$HOLDFAST_BUILD/$program" "$clone/build/$program"
	done
}

@test "every target of make help is one, where nothing was built" {
	local target
	local -a targets
	mapfile -t targets < <(make -s -C "$root" help | sed -nE 's/^  make ([a-z_.-]+).*/\1/p' | sort -u)
	[ "${#targets[@]}" -ge 15 ]
	for target in "${targets[@]}"; do
		run would_build "$target" T=timing
		echo "$target: $output"
		[ "$status" -eq 0 ]
	done
}

@test "make demo builds what the demo runs" {
	only_what demo
	cp -a "$HOLDFAST_BUILD/libexec" "$clone/build"
	export DEMO_DATABASE=ledger DEMO_PROFILE=default
	run env HOLDFAST_BIN="$clone/build/bin" HOLDFAST_BUILD="$clone/build" "$root/tests/demo/demo.sh" 3>&-
	echo "$output"
	[ "$status" -eq 0 ]
	[[ $output == *"node1  off, proven"*@(Skipped|"each is there, once")* ]]
}

@test "make shell builds what its machines need" {
	only_what shell
	run env HOLDFAST_BIN="$clone/build/bin" HOLDFAST_BUILD="$clone/build" "$root/tests/demo/shell.sh" \
		3>&- <<<'holdfast fence test node[1-5]'
	echo "$output"
	[[ $output == *"node4 can be fenced by level 2"* ]]
}

@test "make bench and make lab build every program of the tests" {
	would_build test-programs >"$BATS_TEST_TMPDIR/all"
	grep -q tests/watchdogd "$BATS_TEST_TMPDIR/all"
	for target in bench lab; do
		would_build "$target" | diff "$BATS_TEST_TMPDIR/all" -
	done
}

# A tree with two suites of one name; one of them fails.
two_suites() {
	mkdir -p "$BATS_TEST_TMPDIR/tree/tests"/{a,b}
	cd "$BATS_TEST_TMPDIR/tree"
	cp "$root"/tests/{run,inputs,leftovers,scratch} tests
	printf '%s\n' '#!/usr/bin/env bats' '@test "good" { true; }' >tests/a/x.bats
	printf '%s\n' '#!/usr/bin/env bats' '@test "bad" { false; }' >tests/b/x.bats
}

# run_suites [VARIABLE=VALUE...]: run both, apart from the bats that runs this, and its PATH.
run_suites() {
	local path
	path=$(tr : '\n' <<<"$PATH" | grep -v libexec | paste -sd:)
	run env -i PATH="$path" "$@" tests/run build tests/a/x.bats tests/b/x.bats
	echo "$output"
}

@test "suites of one name in two folders are both counted" {
	two_suites
	run_suites
	[ "$status" -eq 1 ]
	[ "${lines[-1]}" = "1 passed, 1 failed" ]
	run_suites TEST_ONLY=goo
	[[ $output == *"ok    a-x.bats"* ]]
}

@test "make quick leaves out what has passed, until something changes for it" {
	two_suites
	run_suites TEST_CHANGED=1
	[ "${lines[-1]}" = "1 passed, 1 failed" ]
	run_suites TEST_CHANGED=1
	[ "${lines[-1]}" = "0 passed, 1 failed" ]
	sed -i s/false/true/ tests/b/x.bats
	run_suites TEST_CHANGED=1
	[ "$status" -eq 0 ]
	[ "${lines[-1]}" = "1 passed, 0 failed" ]
	run_suites TEST_CHANGED=1
	[ "$status" -eq 0 ]
	[ "${lines[-1]}" = "0 passed, 0 failed" ]

	# A helper that a suite names belongs to it, and so does what the helper names.
	echo 'data.txt' >tests/a/helper.sh
	echo one >tests/a/data.txt
	echo '# helper.sh' >>tests/a/x.bats
	run_suites TEST_CHANGED=1
	[ "${lines[-1]}" = "1 passed, 0 failed" ]
	echo two >tests/a/data.txt
	run_suites TEST_CHANGED=1
	[ "${lines[-1]}" = "1 passed, 0 failed" ]
}

@test "a suite that leaves a process behind has failed, and the process is ended" {
	two_suites
	printf '%s\n' '#!/usr/bin/env bats' '@test "fine" { setsid sleep 1077 >/dev/null 2>&1 3>&- & }' >tests/b/x.bats
	run_suites
	[ "$status" -eq 1 ]
	[[ $output == *"left behind: process "*": sleep 1077"* ]]
	[ "${lines[-1]}" = "2 passed, 1 failed" ]
	[ -z "$(pgrep -xf 'sleep 1077')" ]
}
