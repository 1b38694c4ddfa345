#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# glass.bats - break-glass on a node that has only lost its quorum. lockd may not have seen its last release.

bats_require_minimum_version 1.5.0
load disks

key_is_by_hand() { on a holdfast pr keys --json /dev/shared/db | jq -se 'map(select(.kind == "key").key[10:]) == ["00010000"]'; }
guard_is() { on a holdfast lock status --json | grep -q "\"$1\""; }

stops_unseen() {
	cluster 2 --packages --shared db --lock tgtd --watchdog none --set 'MEMBER_TIMEOUT 3s'
	db_add
	runs_on a
	nodes kill a lockd
	nodes away lock
	nodes power off b
	logged a 'package db has stopped'
}

glass_breaks() {
	on a timeout 60 holdfast package break-glass -y db <<<$'same disks\nb'
	writes a
	key_is_by_hand
	nodes back lock
	nodes start a lockd
	eventually guard_is standby
}

@test "the copy gets a key by hand, and is given back without an ejection" {
	stops_unseen
	glass_breaks
	members a
	eventually on a holdfast package give-back -t 30 db
	runs_on a
	story_is 'a starts,a starts,a starts'
	run ! grep -E 'a: .*was ejected' "$NODES/log"
}

@test "a lockd that has yet to finish that release takes the new key for no ejection" {
	stops_unseen
	nodes kill a clusterd
	nodes back lock
	nodes start a lockd
	eventually guard_is held
	nodes signal STOP a lockd
	on a lockd --by-hand take db
	nodes signal CONT a lockd
	nodes start a clusterd
	eventually guard_is standby
	key_is_by_hand
	on a lockd --by-hand check db
}

b_takes_by_hand() {
	nodes kill a clusterd
	nodes back lock
	nodes power on b
	nodes stop b
	on b lockd --by-hand take db
	on b lockd --by-hand release db
}

a_stays_out() { [[ $(on a lockd --by-hand take db 2>&1) == *'was ejected'* ]]; }

@test "S10: an ejection of that copy is remembered" {
	stops_unseen
	glass_breaks
	b_takes_by_hand
	eventually grep -q 'a refused' story
	on a timeout 60 holdfast package give-back --stop db || true
	a_stays_out
}

# a has an old file of db, with the address that web has now.
@test "S5: a copy from an old file holds up all starts, though its node has stayed a member" {
	local ip=(--set ip_subnet=10.13.1.0 --set ip_address=10.13.1.100) spares=/var/lib/holdfast/packages
	cluster 2 --packages --lock tgtd --watchdog 5 --set 'MEMBER_TIMEOUT 3s'
	on a holdfast package add db --node a --set auto_run=no "${ip[@]}" -- sleep 901
	eventually test -s "$NODES/a/state/packages/db.conf"
	on a mount -t tmpfs -o size=16k,mode=700 none $spares
	on a cp "$NODES/a/state/packages/db.conf" $spares
	run ! on a cp /dev/zero $spares/filler
	on a holdfast package show --file db | grep -v '^ip_' | install -m 600 /dev/stdin new.conf
	on a holdfast package add --replace "$PWD/new.conf"
	on a holdfast package add web --node a "${ip[@]}" -- sleep 902
	nodes away lock
	nodes power off b
	logged a 'package web has stopped'
	await a 'all(.nodes[1].channels[]; .state == "down")'
	on a holdfast package break-glass -y db <<<b
	nodes back lock
	logged a 'nothing starts on a: package db was started by hand on a, from a file'
	run ! on a pgrep -xf 'sleep 902'
}
