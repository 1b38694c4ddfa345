#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# twins.bats - a disk has the identifier of db's, but not the key of its lock (S12).

bats_require_minimum_version 1.5.0
load disks

twins() {
	two_disks
	nodes room tgtadm --lld iscsi --tid 252 --mode logicalunit --op update --lun 3 --params 'scsi_id=IET     00fc0002,scsi_sn=beaf2522'
	named "$@"
}

runs_beside_twin() {
	twins db other
	SOURCE=/run/name db_add
	runs_on a
}

has_no_keys() { on "$1" holdfast lock show --json db | jq -e .keyless >/dev/null; }
is_refused() { noted 'lacks its key here'; }

@test "a twin gets no package, and proves nothing, however soon the holder dies" {
	runs_beside_twin
	nodes power off a
	is_refused
	await b '.nodes[0].proof.data != null'
	nodes is b '.nodes[0].proof.data == "watchdog"'
	story_is 'a starts'
	on b ln -sfn shared/db /run/name
	nodes restart b lockd
	eventually on b holdfast package start db
	runs_on b
	nothing_is_lost b
}

@test "status tells of a twin, and no move stops the package for it, also after a restart of the holder's lockd" {
	runs_beside_twin
	eventually status_says b 'a data disk lacks its key'
	run ! status_says a 'lacks its key'
	nodes restart a lockd
	eventually holds_lock a
	eventually db_says a .settled
	eventually lacks_disk b
	eventually status_says a "its guarded disk of db is not the disk that the lock's holder uses"
	run ! on a holdfast package move db b
	[[ $output == *'lockd on b does not reach'* ]]
	story_is 'a starts'
	# The lock refuses by itself, where nobody holds it.
	on a holdfast package stop db
	eventually lock_is_refused b 'lacks its key here'
	on b ln -sfn shared/db /run/name
	nodes restart b lockd
	eventually on a holdfast package start db -n a
	eventually on a holdfast package move db b
	nothing_is_lost b
}

@test "an old key on a twin does not count" {
	twins db other
	nodes power off a
	is_excluded b a
	nodes power on a
	on a ln -s shared/db /run/name
	members a b
	eventually on a holdfast lock run --wait 5 db -- true
	eventually lock_is_refused b 'lacks its key here'
	SOURCE=/run/name db_add
	runs_on a
	on a cmhaltcl -f
	for option in --preview -y; do
		run ! on b holdfast package break-glass $option db
		[[ $output == *'lacks its key here'*--trust-disks* ]]
	done
	# Without lockd, only the operator can tell.
	nodes stop b lockd
	run ! on b holdfast package break-glass -y db </dev/null
	[[ $output == *'may be copies'* ]]
	story_is 'a starts'
}

# ---- the right disk looks like a twin ----

keys_are_lost() { nodes room holdfast pr clear "$(nodes url data | sed 's|/[0-9]*$|/2|')" --key 0x1 --register --for-real --yes; }

stopped_and_keyless() {
	cluster 2 --packages --shared db --watchdog 5 --set 'MEMBER_TIMEOUT 5s'
	db_add
	runs_on a
	on a holdfast package stop db
	keys_are_lost
}

@test "a target that has lost its keys needs the admin's word" {
	stopped_and_keyless
	eventually has_no_keys b
	eventually status_says a 'holdfast lock break db'
	run ! on a holdfast package start db
	[[ $output == *'holdfast lock break db'* ]]
	[[ $(on a holdfast package why db) == *'it could not acquire its lock on a; see holdfast package log -n a db'* ]]
	[[ $(on a holdfast package log -n a db) == *'holdfast lock break db'* ]]
	on a holdfast lock break db
	on a holdfast package start db -n a
	runs_on a
	on a holdfast package move db b
	runs_on b
	nothing_is_lost b
}

@test "GUARDED_DISK_TRUST_ID accepts a target that has lost its keys" {
	stopped_and_keyless
	eventually has_no_keys a
	must a apply "\"text\":$(sed '1a GUARDED_DISK_TRUST_ID yes' "$NODES/cluster.conf" | jq -Rs .)"
	eventually on a holdfast package start db -n a
	runs_on a
	keys_are_lost
	runs_on b
}

@test "break-glass --trust-disks accepts a target that has lost its keys" {
	stopped_and_keyless
	on a cmhaltcl -f
	run ! on b holdfast package break-glass -y db
	on b holdfast package break-glass -y --trust-disks db
	writes b
	on b holdfast package give-back --stop db
	on a cmruncl
	eventually on a holdfast package start db -n a
	runs_on a
}

@test "a reboot of all nodes loses no key" {
	cluster 2 --packages --shared db --watchdog 5 --set 'MEMBER_TIMEOUT 5s'
	db_add
	runs_on a
	nodes power off a b
	nodes power on a b
	eventually db_says a '.state == "running"'
}
