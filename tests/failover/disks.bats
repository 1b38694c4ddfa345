#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# disks.bats - a package with ext4 on a guarded disk: its lock, its mount, live detach, a start by hand.

# shellcheck disable=SC2154,SC2016 # run sets $output; commands are for another shell

bats_require_minimum_version 1.5.0
load disks

@test "a package outlasts its keeper, each daemon and a new guarded disk, and a halt waits for it" {
	cluster 2 --packages --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	run ! on a holdfast package add other --fs /dev/shared/db:/run/other
	[[ $output == *"/dev/shared/db: is guarded for db"* ]]
	run ! on a holdfast package add other --agent ocf:heartbeat:Filesystem,device=/dev/shared/db,directory=/run/other,fstype=ext4
	[[ $output == *"/dev/shared/db: is guarded for db"* ]]
	printf '#!/bin/sh\n[ $1 != stop ] || touch /run/db/stopped\n' >script
	chmod +x script
	db_add "external_script $PWD/script"
	runs_on a
	is_shut_out b
	nodes kill a packaged
	on a sh -c 'kill -KILL $(pidof holdfast-keeper) || true'
	writes a
	nodes restart a lockd
	nodes start a packaged
	nodes restart a clusterd
	truncate -s 1M more.disk
	must a apply "\"text\":$(sed "1a GUARDED_DISK more $PWD/more.disk" "$NODES/cluster.conf" | jq -Rs .)"
	logged a 'lockd: restarting'
	eventually holds_lock a
	runs_on a
	must a halt
	runs_on b
	story_is 'a starts,b starts'
	on b test -e /run/db/stopped
	run ! grep 'its command is' "$NODES/log"
	nothing_is_lost b
}

@test "a refused mount on the standby does not fail the next start there" {
	cluster 2 --packages --shared db --set 'MEMBER_TIMEOUT 5s'
	db_add
	runs_on a
	run ! on b mount /dev/shared/db /mnt
	[[ $(on a env -C /run/db holdfast package move --preview db b 2>&1) == *'and your shell'* ]]
	on a holdfast package move db b
	runs_on b
	nothing_is_lost b
	# S7: tgtd cannot abort a write that a has given up.
	noted '/dev/shared/db: drained'
}

@test "a file system in use is refused, its users end with it, and its loss is noticed" {
	cluster 2 --packages --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	device_node_make a
	mkdir common
	on a sh -c 'mkdir /run/mine && mount -o ro /dev/shared/db /run/mine'
	db_add "fs_name $PWD/common" 'fs_directory /run/common' 'fs_type none' 'fs_mount_opt "-o bind"' 'fs_umount_opt "-vl --l --lazy"'
	runs_on b
	noted '/dev/shared/db: is in use'
	# An open descriptor keeps what a has read.
	on a sh -c 'umount /run/mine && exec 5</dev/shared/db && head -c 40M <&5 >/dev/null && setsid -f sleep 600' &>/dev/null
	on b sh -c '(cd /run/db; exec unshare --mount sleep 600) & echo $! >users
		(cd /run/common; trap "" TERM; exec sleep 600) & echo $! >>users
		(cd common; exec sleep 600) & echo $! >bystander' &>/dev/null
	must a package-set '"name":"db","enabled":true,"nodes":["a"]'
	writes b
	on b mount -o remount,bind,ro /run/common
	runs_on a
	noted '/run/common: is read-only'
	on b sh -c 'for user in $(cat users); do [ ! -e /proc/$user/cwd ] || exit 1; done; [ -e /proc/$(cat bystander)/cwd ]'
	nothing_is_lost a
	on a sh -c 'cd /run/db && setsid -f tail -f /dev/null' &>/dev/null
	on a umount --lazy /run/db
	noted '/run/db: is not mounted'
	eventually db_says a '.on == []'
	noted 'tail. uses '
}

@test "a detached package keeps its disk through the loss of another node" {
	cluster 3 --packages --shared db --watchdog none
	db_add
	runs_on a
	must a pause '"node":"a","paused":true'
	must a package-detach
	nodes stop a
	members b c
	nodes power off c
	is_excluded b c
	run ! on b holdfast lock run --wait 0 db -- true
	[[ $output == *'runs detached on a'* ]]
	is_shut_out b
	writes a
	nodes start a
	runs_on a
	holds_lock a
	story_is 'a starts'
	must a package-move '"name":"db"'
	runs_on b
	nodes is a '.ejected == false'
}

@test "a start by hand ejects a detached package for good, and is given back" {
	cluster 2 --packages --shared db --watchdog none
	db_add
	runs_on a
	must a package-detach
	nodes stop a
	nodes stop b
	mv "$NODES/lock.disk" away.disk
	on b holdfast package break-glass -y db <<<$'same disks\na'
	on b holdfast package give-back --stop db
	on b holdfast package break-glass -y db <<<$'same disks\na'
	writes b
	eventually grep -q 'a refused' story
	mv away.disk "$NODES/lock.disk"
	: >story
	nodes start b
	eventually on b holdfast lock show db
	must b override '"declared_off":["a"]'
	members b
	[[ $(nodes ask b exclude '"name":"db","node":"a","epoch":1') == *'"excluded"'* ]]
	eventually must b package-forget '"name":"db","node":"a"'
	eventually on b holdfast package give-back db
	eventually holds_lock b
	nodes start a
	await a .ejected
	nodes stop a
	run ! on a lockd --by-hand take db
	sed -i 's/GUARDED_DISK db/GUARDED_DISK renamed/' "$NODES/a/state/cluster.conf"
	run ! on a lockd --by-hand take renamed
	[[ $output == *'was ejected from it'* ]]
	runs_on b
	story_is 'b starts'
	nothing_is_lost b
}

@test "S10: the stop of a detached copy that was ejected meanwhile does not make its machine clean" {
	cluster 2 --packages --shared db --watchdog none
	db_add
	runs_on a
	must a package-detach
	nodes stop a
	nodes stop b
	on b lockd --by-hand take db
	on a lockd --by-hand release db
	on b lockd --by-hand release db
	run ! on a lockd --by-hand take db
	[[ $output == *'was ejected'* ]]
}

@test "a node that loses its storage gives the package up, but not while all have lost it" {
	cluster 2 --packages --shared db --watchdog 60
	db_add 'disk_timeout 2'
	runs_on a
	nodes away data b
	eventually db_says a '.nodes[1].lacks == "disk"'
	nodes away data a
	await a .unreached.db
	status_says b 'it does not reach a guarded disk of db'
	beats_pass a 20
	db_says a '.state == "running" and .on == ["a"] and .nodes[0].lacks == null'
	nodes back data b
	runs_on b
	noted 'takes the disks away'
	nothing_is_lost b
}

@test "a node that loses all storage stops its package, and waives the lock" {
	# No block device: a blkid of another suite could read it, and the flush of the release would hang behind that.
	cluster 2 --packages --guard --lock tgtd --watchdog 60
	on a holdfast package add db --set disk_timeout=2 -- sleep 1000
	nodes away lock a
	nodes away data a
	logged a 'package db has stopped on a'
	logged b 'package db runs on b'
	members a b
}

@test "S8: a node without the lock disk waives only what has ended, and is not ejected" {
	cluster 2 --packages --shared db --lock tgtd --watchdog 60
	db_add
	runs_on a
	on a setsid --fork holdfast lock run web -- sh -c ': >began; exec sleep 600' &>/dev/null 3>&-
	eventually test -e began
	nodes away lock a
	await a '.unreached["*"]'
	nodes ask a waive '"names":["db","web","other",1]' | jq -e '.names == ["other"]'
	nodes restart a lockd
	eventually is_done a waive
	nodes ask a waive '"names":["db"]' | jq -e '.names == []'
	on a cmhaltpkg db
	on b cmrunpkg -n b db
	runs_on b
	nodes back lock a
	eventually on a holdfast package move db a
	runs_on a
	nothing_is_lost a
	run ! grep 'was ejected' "$NODES/log"
}

@test "a stop of lockd lets a package and its dependant save their data" {
	cluster 2 --packages --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	db_add 'service_name saver' "service_cmd \"trap 'echo db >>$PWD/saved; exit' TERM; sleep 900 & wait\""
	runs_on a
	# Its save outlasts the five seconds that a command has.
	on a holdfast package add web --node b --set dependency_name=d --set 'dependency_condition=db = up' \
		--set dependency_location=any_node -- sh -c "trap 'sleep 6; echo web >>$PWD/saved; exit' TERM; sleep 900 & wait"
	nodes restart a lockd
	logged a 'lock db: taken over from a former lockd'
	eventually holds_lock a
	nodes signal TERM a lockd
	logged a 'lockd: left'
	runs_on b
	[ "$(xargs <saved)" = 'web db' ]
}

@test "lockd can stop while packaged is away" {
	cluster 2 --packages --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	db_add
	runs_on a
	nodes kill a packaged
	nodes signal TERM a lockd
	logged a 'lockd: left'
	nodes start a packaged
	runs_on b
	nothing_is_lost b
}

@test "no command gets the lock of a package that has started before there was a lock disk" {
	cluster 1 --packages --lock none --watchdog 60 --set 'MEMBER_TIMEOUT 3s'
	on a holdfast package add db --fs none:/run/db:tmpfs -- sleep 900
	on a cmgetconf next.conf
	sed -i "1a CLUSTER_LOCK_LUN $NODES/lock.disk" next.conf
	on a cmapplyconf -f -C next.conf &
	logged a 'has the new configuration'
	nodes start a lockd
	wait $!
	is_refused() { [[ $(on a holdfast lock run --wait 5 db -- touch ran 2>&1) == *'it is running on a'* || -e ran ]]; }
	eventually is_refused
	[ ! -e ran ]
	on a holdfast package stop db
	on a holdfast lock run db -- true
}

@test "status tells of a disk that is mounted on the standby too" {
	cluster 2 --packages --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 3s'
	db_add
	runs_on a
	run ! status_says a 'outside the cluster'
	on b mount --mkdir -o ro,noload /dev/shared/db /run/stray
	eventually status_says a 'its disk /dev/shared/db is mounted on b too'
}

@test "status tells of a standby without room, and a start there costs no node" {
	cluster 2 --packages
	on a holdfast package add db --node a --node b --set node_fail_fast_enabled=yes -- sleep 900
	on b mount -t tmpfs -o size=64k,mode=711 small /run/holdfast/packages
	run -4 on a holdfast status
	[[ $output == *'no room for a package'*'on b: see df'* ]]
	run ! on a holdfast package move db b
	eventually db_says a '.state == "running" and .on == ["a"] and .nodes[1].failure == "start here"'
	run ! grep 'resets itself' "$NODES/log"
}

@test "a daemon without room for its socket ends so that systemd tries again" {
	cluster 2 --packages
	nodes kill b packaged
	on b mount --mkdir -t tmpfs -o nr_inodes=1,mode=711 small /run/small
	run -1 on b env HOLDFAST_PACKAGED_SOCKET=/run/small/p.sock timeout 20 packaged
	[[ $output == *'p.sock: No space left'* ]]
}

@test "S6: break-glass makes its key for the lock disk in force, whatever the times of files" {
	cluster 2 --packages --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 3s'
	eventually on a holdfast lock run x -- true
	touch -c -d '+1 hour' "$NODES"/?/state/lockd-*
	install -m 600 /dev/null second.disk
	truncate -r "$NODES/lock.disk" second.disk
	on a cmgetconf | sed "s|^CLUSTER_LOCK_LUN.*|CLUSTER_LOCK_LUN $PWD/second.disk|" | install -m 600 /dev/stdin new.conf
	eventually on a cmapplyconf -f -C "$PWD/new.conf"
	db_add
	runs_on a
	nodes stop b
	nodes power off a
	on b holdfast package break-glass -y db <<<$'same disks\na'
	writes b
}

@test "a lockd that restarts on an old cluster file keeps its guard, and costs no node" {
	cluster 2 --packages --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 20s'
	local file=$NODES/a/state/cluster.conf
	db_add
	runs_on a
	# A clusterd that stands still does not put the file back.
	nodes signal STOP a clusterd
	sed -i /GUARDED_DISK/d "$file"
	nodes restart a lockd
	eventually on a sh -c 'holdfast lock status --json | grep -q /dev/shared/db'
	nodes signal CONT a clusterd
	eventually grep -q GUARDED_DISK "$file"
	eventually on a holdfast package move db b
	run ! grep -E 'was ejected|names other disks' "$NODES/log"
	nothing_is_lost b
}

@test "a keeper that cannot read its disks for a tag still stops when it is told to" {
	cluster 2 --packages --shared db --watchdog none --set 'MEMBER_TIMEOUT 5s'
	local uuid
	uuid=$(on a blkid -c /dev/null -o value -s UUID /dev/shared/db)
	device_node_make a
	device_node_make b
	on a holdfast package add db --disks-only --node a --node b --fs "UUID=$uuid:/run/db" -- sleep 900
	nodes away data b
	on a holdfast package move -t 1 db b || true
	logged b 'package db starts on b'
	eventually db_says a '.state == "running" and .on == ["a"]'
	run ! grep 'hangs, and gets SIGKILL' "$NODES/log"
	nodes back data b
}

@test "S6: no restart of packaged prolongs the lease" {
	cluster 2 --packages --watchdog none --bmc --set 'MEMBER_TIMEOUT 5s'
	on a holdfast package add web --node a -- sleep 901
	nodes signal STOP b
	nodes signal STOP a clusterd
	has_ended() {
		nodes kill a packaged
		nodes start a packaged
		! on a pgrep -xf '(/[a-z/]*)?sleep 901'
	}
	eventually has_ended
}
