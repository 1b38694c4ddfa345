#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# deaths.bats - daemons and machines end or stand still under a cluster of real daemons.

bats_require_minimum_version 1.5.0

# shellcheck source=tests/cluster/scenario.bash
source "$BATS_TEST_DIRNAME/scenario.bash"

@test "three nodes: kill -9 of all daemons of a node; its watchdog has fired before anybody counts on that" {
	scenario 3 file
	serves a b
	nodes kill a
	members b c
	writes b
	proven c a data reservation
	proven c a processes watchdog
	is_off a
	logged a "reset by its watchdog"
}

@test "two nodes: SIGSTOP beyond the lease, then SIGCONT; without a watchdog only the disk stops the writer" {
	scenario 2 file --watchdog none
	serves a b
	nodes signal STOP a
	writes b
	is_refused a
	beats_pass b 10
	nodes signal CONT a
	await a '(.quorate | not) and .ejected and .lease.dependants == []'
	beats_pass b 4
	is_refused a
	members b
	writes b
}

@test "two nodes: both are power-cycled, and form again by themselves" {
	scenario 2 tgtd
	serves a
	epoch=$(status_of a .epoch)
	nodes power off a b
	nodes power on a b
	members a b
	nodes is b ".epoch > $epoch"
	serves b
}

@test "without watchdogs, the operator confirms that the earlier boot of a member has ended" {
	scenario 2 tgtd --watchdog none
	nodes power off a b
	nodes power on a b
	await a '.quorate and .members == ["a", "b"] and .lost == ["a", "b"]'
	run -1 on a holdfast cluster confirm a </dev/null
	[[ $output == *"no proof that the earlier boot of a has ended"* ]]
	on a holdfast cluster confirm b <<<b
	await a '.lost == ["a"]'
	on a holdfast cluster confirm a <<<a
	await a '.lost == []'
}

@test "S5: a halt is not clean while the end of the earlier boot is unproven" {
	cluster 2 --guard --watchdog none
	nodes power off a b
	nodes power on a b
	await b '.quorate and .members == ["a", "b"] and .lost == ["a", "b"]'
	on b cmhaltnode
	nodes is b '.state == "halted" and (.halted_clean | not)'
}

told_twice() { [ "$(grep -c "$1: clusterd: proof for $2: its lease has expired" "$NODES/log")" -ge 2 ]; }

@test "S5: a node that is lost again while its first loss is open needs new proofs, and they are told" {
	cluster 2 --guard --watchdog 2 --set 'MEMBER_TIMEOUT 2s'
	nodes power off a b
	nodes away data
	nodes power on a b
	await a '.quorate and .members == ["a", "b"]'
	eventually logged a 'proof for b: its lease has expired'
	nodes power off b
	eventually told_twice a b
	# The watchdog's time is longer than that in which the lock disk shows the silence.
	tac "$NODES/log" | sed '/b: is off/q' | grep -E 'a: .*(for b: its lease has expired|b is no longer seen)' | tail -n 1 | grep 'no longer'
}

@test "a node that is halted right after its reboot keeps its power" {
	cluster 2 --bmc --watchdog 4 --set 'MEMBER_TIMEOUT 2s'
	nodes power off a b
	nodes power on a b
	members a b
	[[ $(on b cmhaltnode 2>&1) == *'Node b is halted.' ]]
	await a '.members == ["a"] and .lost == []'
	run ! grep 'cutting the power' "$NODES/log"
}

@test "a halt that the others do not confirm is told" {
	cluster 3 --lock none --watchdog 60 --set 'MEMBER_TIMEOUT 3s'
	nodes signal STOP a clusterd
	nodes signal STOP c clusterd
	run -0 on b cmhaltnode
	[[ $output == *'did not confirm that b has left'* ]]
}

@test "that halt ends when the quorum does, also under the policy suicide" {
	cluster 2 --bmc --watchdog 20 --set 'MEMBER_TIMEOUT 2s' --set 'NO_QUORUM_POLICY suicide'
	nodes power off a b
	nodes power on a b
	members a b
	run ! on b cmhaltnode --timeout 1
	nodes away lock b
	nodes power off a
	await b '.state == "halted"'
	nodes powered b
}

@test "S5: with WATCHDOG_PROOF no the watchdog runs, and only power proves the end of a paused machine" {
	cluster 2 --bmc --set 'WATCHDOG_PROOF no' --set 'POWER_ON_AFTER_FENCE no'
	await b '.watchdog.state == "renewed" and all(.nodes[]; .reset_ms == null)'
	run on a holdfast status --json
	jq -e '[.parts[].proofs[]?.means] | index("power") and (index("watchdog") | not)' <<<"$output"
	nodes pause b
	await a '.nodes[1].proof.processes == "power"'
}

@test "S1: a foreign agent's \"already off\" proves nothing, to the cluster and in an override" {
	# shellcheck disable=SC2016 # for the agent's shell
	printf '%s\n' '#!/bin/sh' 'case $(cat) in' '*action=off*) echo "Success: Already OFF" ;;' \
		'*action=status*) echo "Status: OFF"; exit 2 ;;' '*) exit 1 ;;' 'esac' | install /dev/stdin fence_site
	cluster 2 --bmc --watchdog none --set 'POWER_ON_AFTER_FENCE no' --set 'MEMBER_TIMEOUT 2s'
	sed "s/FENCE_LEVEL 1 bmc-b.*/FENCE_LEVEL 1 site/
		\$a FENCE_DEVICE site\nFENCE_AGENT $PWD/fence_site\nFENCE_CUTS_POWER yes" "$NODES/cluster.conf" |
		install -m 600 /dev/stdin next.conf
	on a cmapplyconf -f --timeout 120 -C "$PWD/next.conf" | grep 'the foreign agent of site may take'
	nodes power off b
	logged a 'attempt 2.*off already, says its agent alone'
	nodes is a '.nodes[1].proof.processes == null'
	nodes power off a
	nodes power on a
	await a 'all(.nodes[].channels[]; .state == "down") and .arbiters[0].state == "up"'
	run -1 on a holdfast cluster override --yes </dev/null
	[[ $output == *'says its agent alone'*'no proof that b is off'* ]]
}
