#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# upgrade.bats - `holdfast disk upgrade`, on three lock disks that commit 6063c86 wrote. Nodes 1
# and 2 had stopped in order; node 3 had crashed while it held the lock "web".
# shellcheck disable=SC2154 # set by lockd.bash

bats_require_minimum_version 1.5.0

# shellcheck source=tests/lockd/lockd.bash
source "$BATS_TEST_DIRNAME/../lockd/lockd.bash"
# shellcheck source=tests/tgt.bash
source "$BATS_TEST_DIRNAME/../tgt.bash"

setup() {
	lockd_setup
	tar -xf "$BATS_TEST_DIRNAME/format1.tar.xz"
	serve disk1 disk2 disk3
	export HOLDFAST_LOCKD_SOCKET=$dir/a.sock
}

teardown() {
	lockd_teardown
	tgt_end
}

# edit FILE OFFSET FIELD WIDTH VALUE: change a field of the record at OFFSET, with its checksum
edit() { "$BATS_TEST_DIRNAME/edit_record.py" "$@"; }

# Node 3 has said goodbye, so nobody has to watch whether it still writes.
all_stopped() { edit "$1" $((3 * 4096)) 140 1 3; }

same_locks() {
	local members='{name, slot, term, state, node, since_s, by, command}'
	diff <(jq -c "$members" expected/locks) <(holdfast lock list --json | jq -c "$members")
}

@test "a disk of format 1 is refused with the command that converts it" {
	refused 2 'of format version 1, this program knows version 4' a 1
	logged a 'holdfast disk upgrade'
	run -2 holdfast disk show disk1
	[[ $output == *'holdfast disk upgrade'* ]]
	run -2 holdfast disk init --name alpha --nodes 4 --locks 8 disk1
	[[ $output == *'holdfast disk upgrade'* ]]
}

@test "names, terms, holders, epochs and last words stay, and lockd goes on from them" {
	export HOLDFAST_KEY_FILE=$dir/key
	holdfast key new
	holdfast disk upgrade --json disk1 disk2 disk3 | jq -es 'length == 3 and all(.upgraded and .key)'
	holdfast disk lastwords --json disk1 | diff expected/lastwords -

	daemon a 1
	state_is a '.incarnation == 2'
	same_locks
	holdfast lock record --json | jq -e '.epoch == 7 and .value == "value 7" and .members == [1, 2]'
	run -1 holdfast lock claim --epoch 7 'another value'
	holdfast lock claim --epoch 8
	holdfast lock run db -- true
	holdfast lock run new -- true
	holdfast lock list --json | jq -es 'any(.name == "db" and .term == 26)'
	# Nothing proves that the crashed holder has ended.
	run -120 holdfast lock run --wait 0 web -- touch ran
	[ ! -e ran ]
	stop a

	sha256sum disk? >before
	holdfast disk upgrade --json disk1 disk2 disk3 | jq -es 'all(.upgraded | not)'
	sha256sum --check before
}

@test "killed at any write, it is finished by a second run" {
	local write
	all_stopped disk1
	cp disk1 original
	holdfast disk upgrade disk1
	cp disk1 whole
	for write in 1 2 3 4; do
		cat original >disk1
		run -137 strace -f -o /dev/null -P "$dir/disk1" -e trace=pwrite64 \
			-e inject=pwrite64:signal=KILL:when=$write holdfast disk upgrade disk1
		run -2 holdfast disk show disk1
		[[ $output == *'holdfast disk upgrade'* ]]
		# From the first write on, the superblock has a feature that old programs refuse.
		[ "$(od -An -j 12 -N 1 -tu1 disk1)" -eq $((write > 1)) ]
		holdfast disk upgrade disk1
		cmp whole disk1
	done
}

@test "a disk on which only every other sector was converted is finished without loss" {
	local sector
	all_stopped disk1
	cp disk1 torn
	holdfast disk upgrade disk1
	cp disk1 whole
	for ((sector = 9; sector < 160; sector += 2)); do
		dd if=whole of=torn skip=$sector seek=$sector count=1 conv=notrunc status=none
	done
	cat torn >disk1
	holdfast disk upgrade disk1
	# From the claims on; the lines of last words may be spread otherwise.
	cmp --ignore-initial=$((5 * 4096)) whole disk1
	holdfast disk show --json disk1 | jq -es 'map(select(.kind == "node").incarnation) == [1, 1, 1]'
}

@test "nothing is written while a node writes heartbeats" {
	cp disk1 before
	"$BATS_TEST_DIRNAME/edit_record.py" disk2 $((3 * 4096)) 24 8 count 3>&- &
	others+=($!)
	eventually test -e counting
	run -2 holdfast disk upgrade disk1 disk2
	[[ $output == *'disk2: node 3 of cluster "alpha" is writing heartbeats'* ]]
	cmp before disk1
}

@test "the reservation of a crashed lockd is named, with the command that removes it" {
	all_stopped disk1
	tgt_start old iqn.2026-12.test.holdfast:old disk1
	holdfast pr reserve --register --key 0xabc "$tgt_url/1"
	run -1 holdfast disk upgrade "$tgt_url/1"
	[[ $output == *'holdfast pr clear --register --key 0x1 --for-real URL' ]]
	holdfast pr clear --register --key 0x1 --for-real --yes "$tgt_url/1"
	holdfast disk upgrade "$tgt_url/1"
	holdfast disk lastwords --json "$tgt_url/1" | diff expected/lastwords -
}

@test "what does not fit format 4 is refused before any write, with the limit" {
	all_stopped disk1
	all_stopped disk2
	all_stopped disk3
	truncate -s $((19 * 4096)) disk1
	edit disk2 $((6 * 4096)) 90 2 208
	edit disk3 $((6 * 4096)) 44 8 5000
	sha256sum disk? >before
	run -2 holdfast disk upgrade disk1
	[[ $output == *'has 77824 bytes, and format 4 needs 81920; enlarge the disk' ]]
	run -2 holdfast disk upgrade disk2
	[[ $output == *'node 1 in the cluster lock has a value longer than the limit of 200 bytes'* ]]
	run -2 holdfast disk upgrade disk3
	[[ $output == *'more than 1000 ahead'* ]]
	sha256sum --check before
}
