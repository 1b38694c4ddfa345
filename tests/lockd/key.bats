#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# key.bats - clusters with a key: what somebody writes to the disk who has no key is reported and not obeyed, and
# nodes and disks of other keys, or of none, refuse one another.

# $dir, $here, $others and $stderr are set by lockd.bash and by run.
# shellcheck disable=SC2154,SC2030,SC2031

bats_require_minimum_version 1.5.0
load lockd

setup() {
	lockd_setup
	export HOLDFAST_KEY_FILE=$dir/key
}

teardown() { lockd_teardown; }

keyed() {
	holdfast key new
	cluster alpha disk1
	serve disk1
}

unkeyed() {
	unset HOLDFAST_KEY_FILE
	cluster alpha disk1
	serve disk1
}

forge() { "$here/forge.py" "$dir/disk1" "$@"; }

@test "without a key whoever can write the disk can send a pill, and play a node" {
	unkeyed
	daemon a 1
	forge pill 3 1
	eventually logged a 'pill received from node 3: reset'
	"$here/forge.py" "$dir/disk1" alive 4 3>&- &
	others+=($!)
	eventually sees a 4 alive
}

@test "with a key a forged pill and a forged node are told of, and not obeyed" {
	keyed
	daemon a 1
	daemon b 2
	eventually sees a 2 alive
	eventually sees b 1 alive
	forge pill 3 1
	eventually logged a 'disk 1: slot 3 holds a forged record'
	"$here/forge.py" "$dir/disk1" alive 4 3>&- &
	others+=($!)
	eventually logged a 'disk 1: slot 4 holds a forged record'
	eventually logged b 'disk 1: slot 4 holds a forged record'
	# In the slot of a node that lives: it is written over at once.
	for _ in {1..20}; do forge pill 2 1; done
	run ! logged a 'pill received'
	state_is a '.state == "active" and (.peers | all(.node != 4 or .state != "alive"))'
	# Once a minute, not with each of 20 reads a second.
	[ "$(grep -c 'slot 3 holds a forged record' a.log)" -lt 10 ]
	[ "$(grep -c 'slot 4 holds a forged record' a.log)" -lt 10 ]
	# What has the key is obeyed as ever.
	ask b '{"op":"send","to":1,"pill":"test"}' | grep -q '"accepted"'
	logged a 'pill received from node 2: test'
}

@test "with a key a forged claim does not take a slot away" {
	keyed
	forge claim 1
	daemon a 1
	logged a 'disk 1: slot 1 holds a forged record'
	forge claim 1
	eventually state_is a '.state == "active"'
	holdfast disk show "$dir/disk1" | grep -q 'sealed with the key'
}

@test "a forged decision of the cluster lock is believed without a key, and not with one" {
	unkeyed
	daemon a 1
	forge decision 3
	ask a '{"op":"record"}' | grep -q '"epoch":5'
	stop a
	rm -rf disk1 state
	export HOLDFAST_KEY_FILE=$dir/key
	keyed
	daemon c 3
	stop c
	daemon a 1
	forge decision 3
	ask a '{"op":"record","timeout_ms":1000}' >record || true
	run ! grep '"epoch":5' record
	grep -q 'disk 1: a block on it is forged.*that of node 3' record
}

@test "locks are held and passed on with a key" {
	keyed
	daemon a 1
	daemon b 2
	export HOLDFAST_LOCKD_SOCKET=$dir/a.sock
	holdfast lock run --no-cgroup db -- true
	HOLDFAST_LOCKD_SOCKET=$dir/b.sock holdfast lock run --no-cgroup db -- true
	HOLDFAST_LOCKD_SOCKET=$dir/b.sock holdfast lock list | grep -q db
}

@test "a node without the key, with another one, or with one that the disk has not, is refused" {
	keyed
	unset HOLDFAST_KEY_FILE
	refused 2 'was prepared with a key' none 1
	holdfast key new "$dir/other"
	refused 2 'but this node has the key' other 1 --key "$dir/other"
	run -2 --separate-stderr env HOLDFAST_KEY_FILE="$dir/other" holdfast disk show "$dir/disk1"
	[[ $stderr == *'copy the key file of another node'* ]]
	chmod 644 other
	refused 2 'other' open 1 --key "$dir/other"
	refused 2 'No such file' missing 1 --key "$dir/missing"
	rm disk1
	unkeyed
	refused 2 'was prepared without a key' late 1 --key "$dir/key"
}

@test "without a key init, lockd and the doctor say what that means; with one they do not" {
	local warning='has no key: whoever can write its disks can take its locks and reset its nodes'
	unkeyed
	daemon a 1
	grep -F "$warning" init.log
	logged a "$warning"
	state_is a '.key == null and has("key")'
	run holdfast disk doctor "$dir/disk1"
	[[ $output == *"$warning"* ]]
	stop a
	rm disk1 a.log
	export HOLDFAST_KEY_FILE=$dir/key
	keyed
	daemon a 1
	state_is a ".key == $(holdfast disk show --json "$dir/disk1" | jq -s '.[0].key') and .key != null"
	holdfast disk doctor "$dir/disk1" >doctor.log || true
	run ! grep -F "$warning" init.log a.log doctor.log
}

@test "init --force sees the goodbye in a sealed heartbeat, and cannot with another key" {
	keyed
	daemon a 1
	stop a
	holdfast key new "$dir/other"
	HOLDFAST_KEY_FILE=$dir/other run -2 holdfast disk init --name beta --force alpha "$dir/disk1"
	[[ $output == *'node 1 of cluster "alpha" is not known to have stopped'* ]]
	holdfast disk init --name beta --force alpha "$dir/disk1"
}

@test "with a key a forged record of a newer version takes no slot away, and status tells of it" {
	keyed
	"$here/record.py" disk1 4096 48466862ff00 4096
	daemon a 1
	logged a 'slot 1 holds a forged record'
	HOLDFAST_LOCKD_SOCKET=$dir/a.sock run holdfast status --json
	[[ $output == *damaged* && $output == *"somebody without"* ]]
}
