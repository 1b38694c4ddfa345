#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# lun_lockd.bats - fence_lun on disks that lockd guards.

# shellcheck disable=SC2154,SC2034

bats_require_minimum_version 1.5.0
load ../lockd/guard

setup_file() { export BATS_TEST_TIMEOUT=150; }

setup() {
	guard_setup
	here=$BATS_TEST_DIRNAME/../lockd
	nodes a b
	eventually state_is a '.guards[0].disks | all(.reserves)'
	eventually state_is b '.guards[0].disks | all(.reserves)'
}

teardown() { guard_teardown; }

# agent NODE ACTION PLUG; $devices and $names change the options
agent() {
	printf '%s\n' "node=$1" "action=$2" "plug=$3" "socket=$dir/$1.sock" "state_dir=$dir/lun" cluster=1 drain=0 \
		"nodes=${names:-a:1,b:2}" "devices=${devices:-$tgt_url/1 $tgt_url/2}" | fence_lun
}

@test "off takes the lock from a holder that lives, and the ejected node ejects nobody" {
	agent a on a
	keys_are 1
	holds a
	writes a 2
	run -0 agent b status a
	agent a off b
	told a2 good write
	agent b off a
	told a2 reservation-conflict write
	run -2 agent b status a
	ran a 121
	run -1 agent a on a
	[[ $output == *"this node was ejected from the data disks of lock db; restart this machine"* ]]
	run -1 agent a off b
	lock b run db -- true
}

@test "off reserves the disks of a lock that nobody holds" {
	writer stray 1
	told stray good write
	agent b off a
	told stray reservation-conflict write
}

@test "other numbers than lockd's, and disks of both kinds, are refused" {
	names=a:3,b:2 run -1 agent b off a
	[[ $output == *"knows the node a:1, which nodes= lacks"* ]]
	devices="$tgt_url/1 $tgt_url/3" run -1 agent b off a
	[[ $output == *"lockd guards $tgt_url/1, but not $tgt_url/3"* ]]
	devices=$tgt_url/3 agent b on b
	run -1 keys_are 3
}

@test "without its lockd the agent says nothing of guarded disks, and registers nothing" {
	holds a
	stop b
	run -1 agent b status a
	[[ $output == *"does lockd guard the disks?"* ]]
	run -1 fence_lun -o on -n b --node b --state-dir "$machines/b" --cluster 1 --nodes a:1,b:2 --devices "$tgt_url/1"
	[[ $output == *"does lockd guard the disks?"* ]]
}

@test "a fenced holder that hears of it first stays out all the same" {
	holds a
	eventually eval "lock b list --json db | jq -e .by_ejection"
	mapfile -t sessions < <(pgrep -P "${pid[b]}")
	others+=("${sessions[@]}")
	# b decides, and cannot eject.
	kill -STOP "${sessions[@]}"
	"$HOLDFAST_BUILD/tests/daemon_ask" "$dir/b.sock" '{"op":"eject","name":"db","node":1,"wait_ms":60000}' >eject.log 3>&- &
	others+=($!)
	has_decided() { ! guard_is a held || state_is b '.guards[0].disks | any(.paths_ok == 0)'; }
	eventually has_decided
	kill -CONT "${sessions[@]}" || true
	ran a 121
	guard_is a ejected
}

@test "off waits for the drain where another holder may just have ejected the node" {
	holds b
	printf '%s\n' node=b action=off plug=a "socket=$dir/b.sock" "state_dir=$dir/lun" cluster=1 nodes=a:1,b:2 \
		"devices=$tgt_url/1 $tgt_url/2" drain=600 power_timeout=700 verbose=1 >options
	fence_lun <options >off.log 2>&1 3>&- &
	off=$!
	others+=("$off")
	has_answered() { logged off "may still be on their way" || is_over "$off"; }
	eventually has_answered
	logged off "may still be on their way"
}
