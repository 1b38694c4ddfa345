#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# daily.bats - the test of all fence devices that a timer starts once a day: what it warns of, and the
# units that the Makefile installs for it.

# stderr is set by run --separate-stderr
# shellcheck disable=SC2154

bats_require_minimum_version 1.5.0

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	umask 077
	export HOLDFAST_CONF=$PWD/holdfast.conf
	configure
}

# node1 by its BMC and, where that fails, by a strip; OPTION... are those of the strip.
configure() {
	{
		printf 'FENCE_RETRIES 0\nFENCE_HISTORY %s/history.jsonl\n' "$PWD"
		printf 'FENCE_DEVICE %s\nFENCE_AGENT fence_testing\nFENCE_OPTION state_file '"$PWD"'/%s\n' bmc bmc pdu pdu
		[ $# -eq 0 ] || printf 'FENCE_OPTION %s\n' "$@"
		printf 'NODE_NAME node1\nFENCE_LEVEL 1 bmc:1\nFENCE_LEVEL 2 pdu:1\n'
	} >holdfast.conf
}

try() {
	run --separate-stderr "$HOLDFAST_BIN/holdfast" fence "$@"
	echo "$status: $output"
	echo "$stderr"
}

@test "a device that worked when it was last tried and does not now is warned of, once" {
	try test --all
	[ "$status" -eq 0 ]
	[ -z "$stderr" ]
	configure 'refuse auth'
	try test --all
	[ "$status" -eq 1 ]
	grep -qE '^holdfast fence test: warning: node1 by pdu:1 worked at [0-9: -]{19} and does not any more: auth: ' \
		<<<"$stderr"
	[[ $stderr != *' by bmc'* ]]
	# The verdict goes on to say it; it is no news any more.
	try test --all
	[ "$status" -eq 1 ]
	[ -z "$stderr" ]
	configure
	try test --all
	configure 'refuse auth'
	try test --all
	[[ $stderr == *'node1 by pdu:1 worked at'* ]]
}

@test "what a fencing has shown counts as well; what never worked is no news" {
	configure 'refuse auth'
	try test --all
	[ -z "$stderr" ]
	configure
	try off node1
	configure 'refuse auth'
	try test --all
	[ -z "$stderr" ]
	printf 'FENCE_HISTORY %s/other\n%s\n' "$PWD" "$(grep -v HISTORY holdfast.conf)" >other.conf
	sed -e '/LEVEL 1/d' -e '/refuse/d' other.conf >works.conf
	try off -c works.conf node1
	[ "$status" -eq 0 ]
	try test -c other.conf --all
	[[ $stderr == *'node1 by pdu:1 worked at'* ]]
}

@test "in the journal it is a warning" {
	try test --all
	configure 'refuse auth'
	: >journal
	run env JOURNAL_STREAM="$(stat -c %d:%i journal)" bash -c '"$@" >/dev/null 2>journal' - \
		"$HOLDFAST_BIN/holdfast" fence test --all
	cat journal
	[[ $(<journal) == '<4>holdfast fence test: warning: node1 by pdu:1 worked at'* ]]
}
