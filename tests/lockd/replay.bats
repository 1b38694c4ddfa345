#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# replay.bats - blocks of Disk Paxos are erased, or older copies put back: nothing is granted twice
# (diskhb/witness_core.h).

# $dir, $others and $output are set by lockd.bash and by run.
# shellcheck disable=SC2154,SC2030,SC2031

bats_require_minimum_version 1.5.0
load lockd

# Of 16 nodes: the sector of node 1's block of the cluster lock, and how many all locks have together.
FIRST=152 ALL=$((65 * 16))

setup() {
	lockd_setup
	export HOLDFAST_KEY_FILE=$dir/key
	holdfast key new
	cluster alpha disk1
	serve disk1
	cp disk1 old
	# A node that a busy machine keeps waiting must not pass for silent.
	timing+=(--member-timeout 20s --lease 40s)
}

teardown() { lockd_teardown; }

lock() { HOLDFAST_LOCKD_SOCKET=$dir/$1.sock holdfast lock "${@:2}"; }

# claim NAME EPOCH: with a value of its own each time
claim() { ask "$1" "{\"op\":\"claim\",\"epoch\":$2,\"value\":\"$RANDOM$RANDOM\",\"timeout_ms\":1000}"; }

# put FILE SECTOR COUNT: these sectors of it over those of the disk
put() { dd if="$1" of=disk1 bs=512 skip="$2" seek="$2" count="$3" conv=notrunc,fsync status=none; }

both() {
	daemon_start a 1
	daemon b 2
	eventually sees a 2 alive
	eventually sees b 1 alive
	eventually is_active a
}

killed() {
	kill -KILL "${pid[$1]}"
	wait "${pid[$1]}" || true
}

runs_not() { ! grep -h ^State "/proc/$1"/task/*/status | grep -qv stopped; }

stands() {
	kill -STOP "${pid[$1]}"
	eventually runs_not "${pid[$1]}"
}

# hold NAME: it runs a command under the lock db
hold() {
	HOLDFAST_LOCKD_SOCKET=$dir/$1.sock holdfast lock run --no-cgroup db -- \
		sh -c "echo \$\$ >$1.runs; exec sleep 1000" 2>"$1.err" 3>&- &
	others+=($!)
}

holds() {
	hold "$1"
	eventually test -s "$1.runs"
	others+=("$(cat "$1.runs")")
}

@test "zeros over a decision are damage, also without a key; its node writes the block anew" {
	unset HOLDFAST_KEY_FILE
	rm disk1
	cluster alpha disk1
	both
	lock a claim --epoch 1
	lock a record
	put /dev/zero $FIRST 1
	HOLDFAST_LOCKD_SOCKET=$dir/b.sock holdfast status --json | grep 'cannot win the cluster lock'
	claim b 1 | grep 'damaged, that of node 1'
	holdfast disk show "$dir/disk1" 2>&1 | grep empty
	lock a record
	run -1 lock b claim --epoch 1
	[[ $output == lost:* ]]
}

@test "an older block is put back right after a grant: the epoch is not granted again" {
	both
	lock a claim --epoch 1
	put old $FIRST 1
	claim b 1 | grep 'the disks have lost a decision'
	run -1 lock b record
	lock a record
	lock b record | grep 'epoch 1: node 1'
}

@test "the incumbent does not get an epoch that another has won, though that block is put back" {
	both
	lock a claim --epoch 1
	lock b claim --epoch 2
	put old $((FIRST + 1)) 1
	claim a 2 | grep 'the disks have lost a decision'
}

@test "the incumbent's claim waits for nobody, and is one write and one read; another's waits for all who live" {
	both
	lock a claim --epoch 1
	lock a record # as holdfast status does
	stands b
	claim a 2 | jq -e '.outcome == "granted" and .cost.reads == 1 and .cost.writes == 1'
	claim a 4 | grep '"unknown".*node 2'
}

@test "the whole disk is put back: lockd knows better after it was killed, and after a reboot; init is the way out" {
	daemon a 1
	lock a run --no-cgroup db -- true
	lock a claim --epoch 1
	killed a
	rm -f state/*.decisions
	cp old disk1
	daemon a 1
	claim a 1 | grep 'the disks have lost a decision'
	stop a
	rm -r run
	cp old disk1
	daemon a 1
	claim a 1 | grep 'the disks have lost a decision.*holdfast-disk(8)'
	run -120 lock a run --no-cgroup --wait 0.2 db -- true
	logged a 'lock slot'
	stop a
	holdfast disk init --name alpha --force alpha "$dir/disk1"
	daemon a 1
	lock a run --no-cgroup db -- true
}

@test "a named lock is erased or put back while its holder's lockd is dead: a new node does not get it" {
	both
	holds a
	stop b
	killed a
	for source in old /dev/zero; do
		put $source $FIRST $ALL
		[ -n "${pid[c]:-}" ] || daemon c 3
		run -120 lock c run --no-cgroup --wait 0.2 db -- true
	done
	logged c 'the disks have lost a decision'
}

@test "a term is decided twice before any heartbeat told of it: the second is not granted, the first is ended" {
	both
	lock a run --no-cgroup db -- true
	stop b
	stands a
	cp disk1 old
	kill -CONT "${pid[a]}"
	holds a
	stands a
	put old 0 $((FIRST + ALL))
	daemon b 2
	hold b
	eventually logged b 'has not confirmed'
	kill -CONT "${pid[a]}"
	eventually is_over "$(cat a.runs)"
	eventually logged b 'two decisions of one epoch differ'
	[ ! -e b.runs ]
}

@test "a damaged block of a node that never took part hinders nobody, nor that node when it comes" {
	put /dev/urandom $((FIRST + 1)) 1
	put /dev/zero $((FIRST + 8)) 1
	daemon a 1
	lock a claim --epoch 1
	daemon b 2
	lock a claim --epoch 2
	lock b claim --epoch 3
}

@test "a lock whose blocks stay damaged keeps neither lock run nor lockd from ending" {
	both
	holds a
	stop b
	put /dev/zero $FIRST $ALL
	kill "$(cat a.runs)"
	eventually is_over "${others[0]}"
	stop a
	holdfast disk init --name alpha --force alpha "$dir/disk1"
}

@test "a node is erased with its heartbeat: after a reboot that is still damage, and status tells of it" {
	both
	stop b
	stop a
	rm -r run
	put /dev/zero 16 8
	put /dev/zero $((FIRST + 1)) 1
	daemon a 1
	HOLDFAST_LOCKD_SOCKET=$dir/a.sock run holdfast status --json
	[[ $output == *"a block of the cluster lock"* ]]
}

@test "an image from before the last init is refused; a wiped disk is not" {
	daemon a 1
	stop a
	holdfast disk init --name beta --force alpha "$dir/disk1"
	daemon a 1
	stop a
	cp old disk1
	refused 2 'is an old image' a 1
	: >disk1
	cluster alpha disk1
	daemon a 1
}

@test "a disk that has become another is written neither by a repair nor by a claim" {
	# The look comes before the heartbeat notices, unless the machine is busy.
	daemon a 1 --interval 1s
	lock a claim --epoch 1
	lock a record
	put /dev/zero 0 $((FIRST + ALL))
	ask a '{"op":"record","timeout_ms":300}' | grep unknown
	eventually logged a 'not written'
	claim a 2 | grep unknown
	cmp -i $((FIRST * 512)) -n $((ALL * 512)) disk1 /dev/zero
}

# Node 1's slot has the sectors 8 to 15.
@test "a heartbeat of this boot that lockd has forgotten is put back: that is no copy" {
	daemon a 1
	killed a
	cp disk1 first
	rm -r run state
	put old 0 "$FIRST"
	daemon a 1
	eventually eval 'put first 8 8; grep -qE "never wrote|was taken" a.log'
	run ! logged a 'never wrote'
}

# Node 1's claim has the sector 136.
@test "a node that is installed anew on an erased slot keeps its lock" {
	both
	stop a
	daemon a 1
	stop a
	eventually state_is b '.peers | any(.state == "left" and .incarnation == 2)'
	put old 8 8
	put old 136 1
	mkdir new
	daemon a 1 --state "$dir/new" --run-dir "$dir/new"
	logged a 'active, incarnation 1'
	holds a
	run -120 lock b run --no-cgroup --wait 1 db -- true
}
