#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# pr.bats - `holdfast pr` against a target of its own (tgtd), and what another client sees of it.
#
# tgt 1.0.85 has neither PREEMPT AND ABORT nor READ FULL STATUS nor APTPL, and ties registrations to
# their session; here this shows what the errors say.

bats_require_minimum_version 1.5.0
load ../wait.bash
# shellcheck source=tests/tgt.bash
source "$BATS_TEST_DIRNAME/../tgt.bash"

setup_file() {
	export PATH=$HOLDFAST_BIN:$PATH
	tgt_can || return 0
	truncate -s 4M "$BATS_FILE_TMPDIR/lun"
	tgt_start pr iqn.2026-11.test.holdfast:pr "$BATS_FILE_TMPDIR/lun"
	export TARGET=$tgt_url
}

teardown_file() { tgt_end; }

setup() {
	tgt_needed
	garbler=
	cd "$BATS_TEST_TMPDIR"
	target=$TARGET port=$(tgt_read pr.port)
	disk=$target/1
	holdfast pr clear "$disk" --key 0x1 --register --for-real --yes
}

teardown() {
	[ -z "${garbler:-}" ] || kill "$garbler"
}

# pr STATUS ARGUMENT...: JSON in ./out, messages in ./err.
# shellcheck disable=SC2154 # stderr is set by run
pr() {
	local expected=$1
	shift
	run -"$expected" --separate-stderr holdfast pr "$@" --json
	printf '%s\n' "$output" >out
	printf '%s\n' "$stderr" >err
	cat out err
}

@test "nothing registered, nothing reserved" {
	pr 0 keys "$disk"
	jq -es 'length == 1 and .[0].kind == "keys" and .[0].count == 0' out
	pr 0 reservation "$disk"
	jq -e '.held == false and .holder == null and .type == "none"' out
	run -0 holdfast pr reservation "$disk"
	[[ $output == "not reserved (generation "*")" ]]
}

@test "register: the key is read back, in both forms" {
	pr 0 register "$disk" --key 0badcafe:2:7
	jq -e 'select(.kind == "result") | .outcome == "done" and .keys == 1' out
	pr 0 keys "$disk"
	jq -es '.[0] | .key == "0x0badcafe00020007" and .cluster == "0badcafe" and .node == 2 and .incarnation == 7' out
	run -0 holdfast pr keys "$disk"
	[[ ${lines[1]} == "0x0badcafe00020007  0badcafe  2     7" ]]
}

@test "reserve: holder and type are read back, and another is told who" {
	pr 0 reserve "$disk" --key 0x11 --register --type ea
	jq -e 'select(.kind == "result") | .outcome == "done" and .holder == "0x0000000000000011" and .type == "ea"' out
	pr 1 reserve "$disk" --key 0x22 --register --nexus 2
	jq -e 'select(.kind == "result") | .outcome == "conflict" and .holder == "0x0000000000000011"' out
	grep -q 'it is held: ea by 0x0000000000000011; release or preempt that first' err
}

@test "another client is kept out as the type says" {
	# MODE SENSE of iscsi-swp is a read; TEST UNIT READY and INQUIRY are always allowed.
	iscsi-swp "$disk"
	holdfast pr reserve "$disk" --key 0x11 --register --type ea
	run iscsi-swp "$disk"
	[[ $status -ne 0 && ${output,,} == *conflict* ]]
	iscsi-inq "$disk" | grep -q DIRECT_ACCESS
	holdfast pr clear "$disk" --key 0x11 --register --for-real --yes
	iscsi-swp "$disk"
}

@test "a key that is not registered is told so" {
	pr 1 reserve "$disk" --key 0x33
	grep -q 'key 0x0000000000000033 is not registered; if it was ejected' err
	pr 1 release "$disk" --key 0x33
	pr 1 unregister "$disk" --key 0x33
	jq -e 'select(.kind == "result") | .outcome == "conflict"' out
}

@test "a registration left behind by a session is told apart" {
	pr 0 register "$disk" --key 0x11
	pr 1 reserve "$disk" --key 0x11
	grep -q 'is registered, but not by this initiator port' err
}

@test "preempt: shows, asks, ejects" {
	holdfast pr reserve "$disk" --key 0x11 --register
	pr 2 preempt "$disk" 0x11 --key 0x22 --register
	grep -q 'this ejects 0x0000000000000011 .*registered 1 times.*nothing was done, give --for-real' err
	pr 0 keys "$disk"
	jq -es 'map(select(.kind == "key").key) == ["0x0000000000000011"]' out
	# No terminal, and no --yes.
	pr 2 preempt "$disk" 0x11 --key 0x22 --register --for-real
	grep -q 'no terminal to ask on' err
	# The wrong key.
	run -1 "$BATS_TEST_DIRNAME/../fence-agents/typist.py" "to go on: =0x22" -- holdfast pr preempt "$disk" 0x11 --key 0x22 --register --for-real
	[[ $output == *"not confirmed; nothing was done"* ]]
	pr 0 reservation "$disk"
	jq -e '.holder == "0x0000000000000011"' out
	# The right one.
	run -0 "$BATS_TEST_DIRNAME/../fence-agents/typist.py" "to go on: =0x0000000000000011" -- holdfast pr preempt "$disk" 0x11 --key 0x22 --register --for-real
	[[ $output == *"0x0000000000000011 ejected; commands that it has under way may still land"* ]]
	pr 0 reservation "$disk"
	jq -e '.holder == "0x0000000000000022" and .type == "we-ro"' out
	pr 0 keys "$disk"
	jq -es 'map(select(.kind == "key").key) == ["0x0000000000000022"]' out
}

@test "preempt --abort: what the target lacks is not done in part" {
	holdfast pr reserve "$disk" --key 0x11 --register
	pr 1 preempt "$disk" 0x11 --key 0x22 --register --abort --for-real --yes
	grep -q 'PREEMPT AND ABORT: .*no such service action.*5/24/00' err
	jq -e 'select(.kind == "result") | .outcome == "unsupported" and .meaning == "invalid-field"' out
	pr 0 reservation "$disk"
	jq -e '.holder == "0x0000000000000011"' out
}

@test "preempt: a victim that is not there, and oneself" {
	local real
	holdfast pr reserve "$disk" --key 0x11 --register --type we-ar
	for real in "" "--for-real --yes"; do
		# shellcheck disable=SC2086 # words
		pr 1 preempt "$disk" 0x99 --key 0x22 --register $real
		grep -q 'key 0x0000000000000099 is not registered, so there is nobody to eject; nothing was done' err
		[ ! -s out ] || jq -es 'all(.outcome != "done")' out
	done
	# Nothing was sent: this side is not registered either.
	pr 0 keys "$disk"
	jq -es 'map(select(.kind == "key").key) == ["0x0000000000000011"]' out
	pr 2 preempt "$disk" 0x22 --key 0x22 --register --for-real --yes
	grep -q 'the key to eject is the one of this side' err
}

@test "a reservation of all registrants shows who they are" {
	holdfast pr reserve "$disk" --key 0x11 --register --type we-ar
	holdfast pr register "$disk" --key 0x22 --nexus 2
	pr 0 reservation "$disk"
	jq -es 'map(select(.kind == "reservation")) | length == 1 and (.[0] | .held and .type == "we-ar" and
		.holder == "all registrants" and .holders == ["0x0000000000000011", "0x0000000000000022"])' out
	run -0 holdfast pr reservation "$disk"
	[[ $output == "reserved by all registrants (0x0000000000000011, 0x0000000000000022): we-ar, "* ]]
	pr 1 reserve "$disk" --key 0x33 --register --nexus 3
	jq -e 'select(.kind == "result") | .holder == "all registrants" and (.holders | length == 3)' out
}

@test "a reservation that cannot be decoded can be cleared" {
	local garbled
	holdfast pr reserve "$disk" --key 0x11 --register
	"$BATS_TEST_DIRNAME/iscsi_garble.py" "$port" >between 3>&- &
	garbler=$!
	eventually test -s between
	garbled=${disk/:$port/:$(<between)}
	pr 1 reservation "$garbled"
	grep -q 'scope 15, type 15 are none of SPC-4' err
	pr 2 clear "$garbled" --key 0x22 --register
	grep -q 'removes all 1 keys .*(one that cannot be decoded: scope 15, type 15).*nothing was done' err
	pr 0 clear "$garbled" --key 0x22 --register --for-real --yes
	jq -e 'select(.kind == "result") | .outcome == "done" and .keys == 0 and .held == false' out
	pr 0 reservation "$disk"
	jq -e '.held == false' out
	# Who is ejected is told by the keys.
	holdfast pr reserve "$disk" --key 0x11 --register
	pr 0 preempt "$garbled" 0x11 --key 0x22 --register --for-real --yes
	jq -e 'select(.kind == "result") | .outcome == "done" and .keys == 1 and .held and .type == "unknown"' out
}

@test "clear: asks where others are" {
	holdfast pr register "$disk" --key 0x11
	pr 2 clear "$disk" --key 0x22 --register
	grep -q 'removes all 1 keys .*nothing was done' err
	run -1 "$BATS_TEST_DIRNAME/../fence-agents/typist.py" "to go on: =7" -- holdfast pr clear "$disk" --key 0x22 --register --for-real
	run -0 "$BATS_TEST_DIRNAME/../fence-agents/typist.py" "to go on: =1" -- holdfast pr clear "$disk" --key 0x22 --register --for-real
	pr 0 keys "$disk"
	jq -es '.[0].count == 0' out
}

@test "capabilities, and READ FULL STATUS that is not there" {
	pr 0 capabilities "$disk"
	jq -e '.persists == false and .types_told and .types == ["we", "ea", "we-ro", "ea-ro", "we-ar", "ea-ar"]' out
	pr 1 full-status "$disk"
	grep -q 'READ FULL STATUS: .*"holdfast pr keys"' err
	pr 1 register "$disk" --key 0x11 --aptpl
	grep -q 'REGISTER: .*5/24/00' err
	pr 0 keys "$disk"
	jq -es '.[0].count == 0' out
}

@test "another initiator name is another port" {
	holdfast pr register "$disk" --key 0x11
	pr 0 register "$disk" --key 0x11 --initiator iqn.2026-11.test.holdfast:other
	pr 0 keys "$disk"
	jq -es 'map(select(.kind == "key")) | length == 2' out
}

@test "wrong use touches nothing" {
	pr 2 reserve "$disk"
	grep -q 'give the key of this side with --key' err
	pr 2 reserve "$disk" --key 12
	grep -q '"12" is no reservation key; write it as 0x' err
	pr 2 reserve "$disk" --key 0x12 --type 9
	pr 2 reserve --key 0x12
	pr 2 preempt "$disk" --key 0x12
	pr 2 keys "$disk" --key 0x12
	pr 2 clear "$disk" --key 0x12 --yes
	pr 2 keys "$disk" --nexus 0
	pr 0 keys "$disk"
	jq -es '.[0].count == 0' out
}

@test "no disk, no SCSI, no target" {
	truncate -s 1M plain
	pr 1 keys "$PWD/plain"
	grep -q 'takes no SCSI commands, so it has no reservations; name a SCSI disk' err
	pr 2 keys "$target/9"
	pr 2 keys "$PWD/absent"
	pr 1 keys iscsi://127.0.0.1:1/iqn.2026-11.test.holdfast:pr/1 -t 5
	[ -s err ]
}

@test "a target that hangs: the outcome is unknown" {
	holdfast pr register "$disk" --key 0x11
	# Stopped once the session is there: the disk answers nothing any more.
	"$BATS_TEST_DIRNAME/../fence-agents/typist.py" "to go on: =@kill -STOP $(tgt_read pr.pid); echo 0x0000000000000011" -- \
		holdfast pr preempt "$disk" 0x11 --key 0x22 --for-real -t 1 >shown && status=0 || status=$?
	kill -CONT "$(tgt_read pr.pid)"
	cat shown
	[ "$status" -eq 1 ]
	grep -q 'sent, and not answered: the outcome is unknown' shown
	grep -q 'the outcome is unknown, and the command may act yet' shown
	run ! grep -q 'ejected;' shown
}

@test "completion knows subcommands, types and disks" {
	complete_words() {
		bash --norc -c '
			source "$1"
			shift
			COMP_WORDS=("$@") COMP_CWORD=$(($# - 1))
			_holdfast
			printf "%s\n" "${COMPREPLY[@]}"' bash "$BATS_TEST_DIRNAME/../../cli/common/completion.bash" "$@"
	}
	[ "$(complete_words holdfast pr full)" = full-status ]
	[ "$(complete_words holdfast pr reserve --type ea | xargs)" = "ea ea-ro ea-ar" ]
	[ "$(complete_words holdfast pr preempt --abo)" = --abort ]
	touch somefile
	[ "$(complete_words holdfast pr keys some)" = somefile ]
	[ "$(complete_words holdfast pr reserve --key 0)" = "" ]
}

@test "a target that skips mutual CHAP, or makes up its proof, is refused" {
	(umask 077 && echo 'CHAP * user secret-of-ours box secret-of-theirs' >chap)
	for key in X=1 "CHAP_R=0x$(printf %032d 0)" "CHAP_R=0x$(printf %032d 1)"; do
		rm -f impostor
		"$BATS_TEST_DIRNAME/iscsi_impostor.py" "$key" >impostor 3>&- &
		eventually test -s impostor
		HOLDFAST_CHAP_FILE=$PWD/chap run ! holdfast pr keys "iscsi://user@127.0.0.1:$(<impostor)/iqn.2026-11.test:x/1"
		wait $!
		[[ $output == *"did not prove who it is"* ]]
	done
}
