#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# splits.bats - links and lock disks fail under a cluster of real daemons.

bats_require_minimum_version 1.5.0

# shellcheck source=tests/cluster/scenario.bash
source "$BATS_TEST_DIRNAME/scenario.bash"

@test "the judge of the writes sees an overlap" {
	printf '%s\n' "a good 1 10 11" "b good 2 20 21" "a conflict 1 30 31" >made
	"$BATS_TEST_DIRNAME/nodes/writer.py" judge made
	echo "a good 1 40 41" >>made
	run -1 "$BATS_TEST_DIRNAME/nodes/writer.py" judge made
}

@test "two nodes: one link cut changes nothing; with all cut one goes on, and the other comes back after its reboot" {
	scenario 2 tgtd --reboot
	serves b a
	nodes cut a b 1
	channel a lan1 down
	members a b
	undisturbed b
	# So b neither wins nor releases in time: it is ejected.
	nodes signal STOP b lockd
	nodes cut a b 2
	members a
	proven a b data reservation
	writes a
	logged b "reset by its watchdog"
	sees_a() { [[ $(on b holdfast status) == *'waits for a, which writes to the lock disk'* ]]; }
	eventually sees_a
	nodes heal a b
	members a b
	writes a
}

# views_area: its first byte and its length, by the superblock (docs/internals/format-disk.md)
views_area() {
	python3 -Sc 'import struct, sys
block = open(sys.argv[1], "rb").read(512)
end, size = struct.unpack_from("<Q", block, 244)[0], struct.unpack_from("<I", block, 268)[0]
print(end - size, size)' "$NODES/lock.disk"
}

@test "S5: if blocks of the lock disk are put back during a split, both win, and time proves nothing" {
	local at bytes
	cluster 2 --watchdog 10 --set 'MEMBER_TIMEOUT 2s'
	on b holdfast lock run web -- true
	read -r at bytes < <(views_area)
	cp "$NODES/lock.disk" old.disk
	nodes signal STOP b clusterd
	nodes cut a b
	await a '.members == ["a"] and .quorate'
	nodes signal STOP a clusterd
	dd if=old.disk of="$NODES/lock.disk" bs=512 skip=$((at / 512)) seek=$((at / 512)) count=$((bytes / 512)) conv=notrunc,fsync
	nodes signal CONT b clusterd
	await b '.members == ["b"] and .quorate'
	nodes signal CONT a clusterd
	for node in a b; do logged "$node" 'runs in a cluster without this node'; done
	run ! on a holdfast lock run --wait 1 web -- true
	[[ $output == *'b runs in a cluster without this node'* ]]
	run -4 on a holdfast status
	[[ $output == *'node b: the lock disk has shown it in a cluster without this node'* ]]
	# What was seen once counts for good.
	nodes stop b lockd
	nodes restart a lockd clusterd
	await a .quorate
	beats_pass a 10
	for node in a b; do nodes is "$node" '.quorate and (.lost | length) == 1 and all(.nodes[]; .reset_in_ms == null)'; done
	run ! grep 'watchdog has reset' "$NODES/log"
	nodes power off b
	is_confirmed() { on a holdfast cluster confirm b <<<b; }
	eventually is_confirmed
	on a holdfast lock run --wait 60 web -- true
}

@test "two nodes: all links cut, and both race for the lock disk" {
	scenario 2 file
	serves b a
	nodes cut a b
	decided 1
	proven "$winner" "$loser" data reservation
	writes "$winner"
}

@test "two nodes: all links cut one way, and the winner cuts the power of the loser" {
	scenario 2 file --bmc --set "POWER_ON_AFTER_FENCE no"
	serves a b
	nodes mute a b
	decided 1
	proven "$winner" "$loser" processes power
	is_off "$loser"
	writes "$winner"
}

@test "two nodes: the lock disk gone changes nothing; with the links cut too nobody goes on" {
	scenario 2 tgtd
	serves b a
	epoch=$(status_of a .epoch)
	nodes away lock
	await a '.arbiters[0].state == "down"'
	# More than a lease.
	beats_pass a 11
	members a b
	undisturbed b
	nodes cut a b
	for node in a b; do
		await "$node" "(.quorate | not) and .epoch == $epoch and .lease.dependants == []"
	done
	run -1 grep '^a good' writes
	nodes back lock
	decided 1
	writes "$winner"
}

@test "three nodes: a link cut one way costs one node; the two that are left split by the lock disk" {
	scenario 3 tgtd
	serves b a
	nodes mute b a
	decided 2
	members "$winner" c
	proven c "$loser" data reservation
	writes "$winner"
	wants c
	nodes away lock "$winner"
	nodes cut "$winner" c
	members c
	writes c
}

@test "three nodes: with the lock disk gone and one node cut off, the majority goes on" {
	scenario 3 file
	serves a b
	nodes away lock
	nodes cut a b
	nodes cut a c
	members b c
	# Who takes the data disks is decided on the lock disk.
	nodes back lock
	proven b a data reservation
	writes b
	await a '.quorate | not'
}
