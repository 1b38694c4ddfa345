#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# twins.bats - a node has another disk with the identifier of db's (S12).

bats_require_minimum_version 1.5.0
load disks

# Without a question to lockd, which must find it by itself.
has_found() { on "$1" sh -c 'test -e /var/lib/holdfast/lockd-twin-*'; }

twins() {
	two_disks
	nodes room tgtadm --lld iscsi --tid 252 --mode logicalunit --op update --lun 3 --params 'scsi_id=IET     00fc0002,scsi_sn=beaf2522'
	named "$@"
}

@test "a twin gets no package, and proves nothing, also under the next lockd" {
	twins db other
	SOURCE=/run/name db_add
	runs_on a
	eventually has_found b
	eventually db_says a '.nodes[1].lacks == "disk"'
	run ! on a holdfast package move db b
	nodes power off a
	await b '.nodes[0].proof.data != null'
	nodes is b '.nodes[0].proof.data == "watchdog"'
	nodes kill b lockd
	nodes start b lockd
	eventually status_says b 'another disk with the same identifier'
	eventually lock_is_refused b 'the same identifier'
	[[ $(on b lockd --by-hand take db 2>&1) == *'the same identifier'* ]]
	story_is 'a starts'
	on b sh -c 'ln -sfn shared/db /run/name; rm /var/lib/holdfast/lockd-twin-*'
	nodes restart b lockd
	runs_on b
	nothing_is_lost b
}

@test "a twin that comes in the place of a failed disk is found" {
	twins db db
	SOURCE=/run/name db_add
	runs_on a
	eventually could_eject b
	on b pkill -KILL -of 'adapter db '
	eventually db_says a '.nodes[1].lacks == "disk"'
	on b ln -sfn shared/other /run/name
	eventually has_found b
}

leaves_its_primary() {
	twins db db
	SOURCE=/run/name db_add 'failback_policy automatic'
	runs_on a
	nodes power off a
	runs_on b
}

boots_with_twin() { nodes power on a && on a ln -s shared/other /run/name; }

@test "no package fails back to a node that boots with a twin" {
	leaves_its_primary
	boots_with_twin
	eventually has_found a
	story_is 'a starts,b starts'
}

@test "nor one that was detached then" {
	leaves_its_primary
	must b package-detach
	eventually db_says b '.state == "detached"'
	boots_with_twin
	await a '.quorate and .unreached == {db: true}'
	on b holdfast package attach
	eventually has_found a
	story_is 'a starts,b starts'
}
