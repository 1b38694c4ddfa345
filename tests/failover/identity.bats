#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# identity.bats - the lock remembers its disks (S12). The name of db's disk leads to another disk on some node.

bats_require_minimum_version 1.5.0
load disks

runs_misnamed() {
	named db other
	SOURCE=/run/name db_add
	runs_on a
	eventually says_other_disks b
}

is_decided() { grep -q 'lead to other disks here' db.log || grep -q 'b starts' story; }
start_on_b() { on a holdfast package start db -n b || is_decided; }
b_is_refused() { eventually is_decided && ! grep 'b starts' story; }

move_after_restart_is_refused() {
	nodes restart a lockd
	eventually holds_lock a
	eventually lacks_disk b
	run ! on a holdfast package move db b
	story_is 'a starts'
	on a holdfast package stop db
	eventually start_on_b
	b_is_refused
	runs_on a
}

@test "a restart of the holder's lockd forgets no disk" {
	two_disks
	runs_misnamed
	move_after_restart_is_refused
}

thin_disks() {
	two_disks
	for lun in 2 3; do
		nodes room tgtadm --lld iscsi --tid 252 --mode logicalunit --op update --lun $lun --params thin_provisioning=1
	done
}

@test "the reservation of a thin unit proves nothing of a lost node, nor of a failed stop" {
	thin_disks
	runs_misnamed
	[[ $(revoke_ask) == *'no reservation can keep this node'* ]]
	nodes power off b
	await a '.nodes[1].proof.data != null'
	nodes is a '.nodes[1].proof.data == "watchdog"'
}

@test "other disks need --trust-disks for break-glass, and at most a broken lock for the cluster" {
	two_disks
	truncate -s 1M plain
	named db db "1a GUARDED_DISK db $PWD/plain"
	SOURCE=/run/name db_add
	runs_on a
	on a cmhaltcl -f
	for node in a b; do
		on $node ln -sfn shared/other /run/name
		nodes restart $node lockd
	done
	is_other() { [[ $(on a holdfast package break-glass --preview db 2>&1) == *'is another one here'* ]]; }
	eventually is_other
	on a holdfast package break-glass -y --trust-disks db
	on a cmruncl
	# The lock may still believe the key that was set by hand. If not, the admin must break it.
	run on a holdfast package give-back db
	if ((status != 0)); then
		[[ $output == *'holdfast lock break db'* ]]
		story_is 'a starts,a starts'
		eventually on a holdfast lock break db
		eventually on a holdfast package start db -n a
	fi
	runs_on a
	story_is 'a starts,a starts,a starts'
}

@test "a key by hand of an earlier boot overrules nothing, and proves nothing" {
	two_disks
	runs_misnamed
	on b lockd --by-hand take --trust-disks db
	nodes power off b
	nodes power on b
	on b ln -s shared/other /run/name
	await b '.quorate and .replicas == ["a", "b"] and .lost == []'
	eventually says_other_disks b
	nodes power off a
	b_is_refused
	await b '.nodes[0].proof.data != null'
	nodes is b '.nodes[0].proof.data == "watchdog"'
}

conf_apply() { must a apply "\"text\":$(sed "$1" "$NODES/cluster.conf" | jq -Rs .)"; }
is_called_old() { [[ $(on b holdfast package break-glass --preview db 2>&1) == *'had other GUARDED_DISK lines'*--trust-disks* ]]; }

@test "break-glass refuses a disk that the cluster has retired behind its node's back" {
	two_disks
	conf_apply '/GUARDED_DISK other/d'
	db_add
	runs_on a
	on a holdfast package stop db
	on b cmhaltnode
	nodes stop b
	conf_apply '/GUARDED_DISK other/d; s|/dev/shared/db|/dev/shared/other|'
	SOURCE=/dev/shared/other db_add
	eventually on a holdfast package start db
	runs_on a
	nodes power off a
	nodes start b
	eventually is_called_old
	run ! on b holdfast package break-glass -y db <<<$'a\nc'
	story_is 'a starts,a starts'
}
