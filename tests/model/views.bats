#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# views.bats - spin visits every state of views.pml within the bounds of each case, and finds each
# seeded error. Unless a case says otherwise: two nodes, two changes of view, two ballots in all.
# MODEL_LARGE=1 adds a case of five minutes and 8 GB.

setup_file() {
	cd "$BATS_FILE_TMPDIR"
	cp "$BATS_TEST_DIRNAME/views.pml" .
	spin -a views.pml
	"${CC:-gcc}" -O2 -w -DSAFETY -DNOREDUCE -DNOFAIR -DMEMLIM=10000 -o pan pan.c
}

search() {
	cd "$BATS_TEST_TMPDIR"
	run env "$@" "$BATS_FILE_TMPDIR/pan" -n -w22
	echo "$output"
}

# holds BOUND...
holds() {
	search "$@"
	[[ $output == *'errors: 0'* ]]
	[[ $output != *'not completed'* && $output != *'too small'* ]]
	echo "# $(grep -o '[0-9.e+]* states, stored' <<<"$output"): $*" >&3
}

# breaks PROPERTY BOUND...
breaks() {
	search "${@:2}"
	[[ $output == *"assertion violated $1 "* ]]
}

@test "two nodes: crash, lost store or arbiter, change of arbiter and an entry, all together" {
	holds crash=1 loss=1 swap=1 entry=1
}

@test "two nodes: the second joins" {
	holds replicas=1 crash=1 loss=1 swap=1 entry=1
}

@test "two nodes: three ballots" {
	holds ballots=3 crash=1
}

@test "three nodes: two ballots race" {
	holds nodes=3
}

@test "three nodes: two votes against two, and the arbiter is changed" {
	holds nodes=3 votes_of_first=2 swap=1
}

@test "three nodes: two ballots race for one view, with each fault" {
	for fault in crash loss swap entry; do
		holds nodes=3 duel=1 changes=1 "$fault=1"
	done
}

@test "three nodes: each of those races can find two successors" {
	breaks one_successor nodes=3 duel=1 changes=1 loss=1 error=5
	for fault in crash loss swap entry; do
		breaks one_successor nodes=3 duel=1 changes=1 "$fault=1" error=11
		breaks one_successor nodes=3 duel=1 changes=1 "$fault=1" error=12
	done
}

@test "three nodes: log and lease with one ballot and all faults" {
	holds nodes=3 ballots=1 crash=1 loss=1 swap=1 entry=1
	holds nodes=3 ballots=1 crash=1 loss=1 swap=1 entry=1 replicas=2
}

@test "three nodes: the third joins, with two ballots and a crash" {
	holds nodes=3 crash=1 entry=1 replicas=2
}

@test "three nodes: two ballots and all faults" {
	[ -n "${MODEL_LARGE-}" ] || skip "MODEL_LARGE=1 runs it"
	holds nodes=3 crash=1 loss=1 swap=1
}

@test "without rule 1: the proposer goes on committing" { breaks entry_is_safe error=1 entry=1 replicas=1; }
@test "without rule 2: a newcomer lacks the log" { breaks entry_is_safe error=2 entry=1 replicas=1; }
@test "without rule 3: an old log replaces a new one" { breaks entry_is_safe error=3 entry=1; }
@test "without rule 4: a restarted coordinator commits" { breaks entry_is_safe error=4 entry=1 replicas=1 crash=1; }
@test "without rule 5: a new store counts as the old one" { breaks one_successor error=5 loss=1; }
@test "without rule 6: a late write erases a value" { breaks one_successor error=6; }
@test "without rule 7: a reinstalled member claims" { breaks one_successor error=7 loss=1; }
@test "without rule 8: a restarted node may not claim" { breaks can_go_on error=8 crash=1; }
@test "without rule 9: the old arbiter is wiped too early" { breaks can_go_on error=9 swap=1 loss=1; }
@test "error: half of the votes decide without the arbiter" { breaks lease_is_sound error=10; }
@test "error: a value that was found is not adopted" { breaks one_successor error=11; }
@test "error: a higher ballot is ignored" { breaks one_successor error=12; }
@test "error: a lease ignores undecided values" { breaks lease_is_sound error=13 nodes=3 ballots=1; }
