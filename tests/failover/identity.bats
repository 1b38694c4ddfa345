#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# identity.bats - the lock remembers its disks (S12). On b the name of db's disk leads to another disk.

bats_require_minimum_version 1.5.0
load disks

two_disks() { cluster 2 --packages --shared db --shared other --watchdog 5 --set 'MEMBER_TIMEOUT 5s'; }

# runs_misnamed [SED]: with that further change of the cluster file
runs_misnamed() {
	on a ln -s shared/db /run/name
	on b ln -s shared/other /run/name
	sed "/GUARDED_DISK other/d; s|/dev/shared/db|/run/name|; ${1:-}" "$NODES/cluster.conf" >new.conf
	must a apply "\"text\":$(jq -Rs . new.conf)"
	eventually guards_name a
	eventually guards_name b
	SOURCE=/run/name db_add
	runs_on a
	eventually says_other_disks b
}

is_decided() { grep -q 'lead to other disks here' db.log || grep -q 'b starts' story; }
move() { on a holdfast package move db b || is_decided; }
b_is_refused() { eventually is_decided && ! grep 'b starts' story; }

move_after_restart_is_refused() {
	nodes restart a lockd
	eventually holds_lock a
	eventually move
	b_is_refused
	runs_on a
}

@test "a restart of the holder's lockd forgets no disk" {
	two_disks
	runs_misnamed
	move_after_restart_is_refused
}

@test "a disk is remembered beside one that cannot reserve" {
	two_disks
	truncate -s 1M plain
	runs_misnamed "1a GUARDED_DISK db $PWD/plain"
	move_after_restart_is_refused
}

thin_disks() {
	two_disks
	for lun in 2 3; do
		nodes room tgtadm --lld iscsi --tid 252 --mode logicalunit --op update --lun $lun --params thin_provisioning=1
	done
}

@test "a thin unit is remembered" {
	thin_disks
	runs_misnamed
	nodes power off a
	b_is_refused
}

@test "but its reservation proves nothing of a lost node" {
	thin_disks
	runs_misnamed
	nodes power off b
	await a '.nodes[1].proof.data != null'
	nodes is a '.nodes[1].proof.data == "watchdog"'
}
