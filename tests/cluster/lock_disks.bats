#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# lock_disks.bats - named locks under clusterd when the lock disk is made anew, copied or put back (S12).

# shellcheck disable=SC2154,SC2016 # run sets $output; commands are for another shell

bats_require_minimum_version 1.5.0
load locks

setup() { locks_setup; }
teardown() { locks_teardown; }

@test "S12: lockd does not serve the lock disk of another cluster that has the same key" {
	cluster 2
	nodes stop b lockd
	truncate -s 4M other.disk
	on b holdfast disk init --name other "$PWD/other.disk"
	cp other.disk untouched.disk
	on b mount --bind "$PWD/other.disk" "$NODES/lock.disk"
	rm -f "$NODES/b/run/lockd-2.super"
	on b sh -c 'setsid --fork lockd --cluster' >lockd.said 2>&1 3>&-
	eventually grep -q 'is the lock disk of cluster "other", not of "demo"' lockd.said
	beats_pass a 4
	cmp other.disk untouched.disk
}

@test "a lockd that restarts without its disk lets its node halt, and follows a disk that is made anew" {
	cluster 2 --guard
	holds b db
	mv "$NODES/lock.disk" old.disk
	nodes restart b lockd
	says b db 'lockd is back'
	eventually lockd_is b '.disks[0].state == "missing" and .held_here == ["db"]'
	on b cmhaltnode -f
	ends b db
	nodes is b '.state == "halted" and .lease.dependants == []'
	truncate -s 4M "$NODES/lock.disk"
	on a holdfast disk init --name demo "$NODES/lock.disk"
	logged b 'its lock disks were made anew'
	eventually lockd_is b '.state == "active"'
}

# put IMAGE SECTOR COUNT: these sectors of it over those of the lock disk. The slot of a has 8 to 15.
put() { dd if="$1" of="$NODES/lock.disk" bs=512 skip="$2" seek="$2" count="$3" conv=notrunc,fsync status=none; }

@test "old records that look like another machine's do not end lockd" {
	cluster 1
	eventually lockd_is a '.state == "active"'
	for image in first second; do
		nodes stop a lockd
		cp "$NODES/lock.disk" "$image"
		[ "$image" = first ] || { put first 0 152 && rm "$NODES"/a/run/*.last "$NODES"/a/state/*.incarnation; }
		nodes start a lockd
		eventually lockd_is a '.state == "active" and .incarnation == 2'
	done
	eventually eval 'put second 8 8; grep -q "slot 1 was taken" "$NODES/log"'
	put second 8 8
	eventually lockd_is a '.state == "active" and .incarnation == 3'
}

@test "heartbeats with its name in another slot do not end lockd" {
	cluster 1
	nodes stop a lockd
	# As if it had once had another number, and these were put back.
	on a lockd --disk "$NODES/lock.disk" --node 3 --name a --watchdog off --interval 20 --socket "$PWD/3.sock" \
		--state "$PWD/3" --run-dir "$PWD/3" 2>3.said 3>&- &
	clients+=($!)
	eventually grep -q 'active, incarnation' 3.said
	nodes start a lockd
	logged a 'is called "a" too'
	eventually eval 'lockd_is a ".state == \"active\"" || grep "name is taken" "$NODES/log"'
	run ! grep 'name is taken' "$NODES/log"
}

@test "a lock disk that is made anew gives out no lock that is held on the old one" {
	cluster 2
	holds b web
	nodes stop a lockd
	disk_renew
	nodes start a lockd
	eventually lockd_is a '.state == "active"'
	# A waiter is told only the first reason.
	eventually lockd_is a '.view | tostring | contains("shows no lockd of b")'
	want a web
	says a web 'shows no lockd of b'
	runs b web
	nodes stop b lockd
	nodes start b lockd
	starts a web
	# S12: a goodbye that was only found may be that on a former lock disk.
	nodes stop b lockd
	nodes restart a lockd
	eventually lockd_is a '.state == "active" and (.view | tostring | contains("shows no lockd of b"))'
	runs a web
	nodes start b lockd
	holds a other
	# Nor does a record count that no longer changes.
	nodes kill b lockd
	nodes restart a lockd
	eventually lockd_is a '.state == "active" and (.view | tostring | contains("shows no lockd of b"))'
	want a third
	says a third 'shows no lockd of b'
	nodes start b lockd
	starts a third
}

disk_renew() {
	mv "$NODES/lock.disk" old.disk
	truncate -s 4M "$NODES/lock.disk"
	on a holdfast disk init --name demo "$NODES/lock.disk"
}

@test "S11: a lockd that starts on a new lock disk, without the former superblock, first ends what is left" {
	cluster 2
	eventually rm "$NODES/b/run/lockd-2.super"
	on b holdfast lock run web -- sh -c 'setsid -f flock running sh -c ": >began; exec sleep 600"; exec sleep 600' \
		>/dev/null 2>&1 3>&- &
	clients+=($!)
	eventually test -e began
	nodes kill b lockd
	on b sh -c 'kill -KILL $(pgrep -x holdfast)'
	disk_renew
	nodes restart a lockd
	rm "$NODES/b/run/lockd-2.super"
	nodes start b lockd
	eventually on a holdfast lock run web -- true
	flock -n running true
}

@test "S11: without the former superblock it does not start while devices are left" {
	[[ -e /dev/fuse && -e /dev/loop-control ]] || skip "needs FUSE and loop devices"
	cluster 2 --shared db
	on b holdfast lock run db -- sh -c ': >began; exec sleep 600' >/dev/null 2>&1 3>&- &
	clients+=($!)
	eventually test -e began
	nodes kill b lockd
	on b sh -c 'kill -KILL $(pgrep -x holdfast)'
	disk_renew
	rm "$NODES/b/run/lockd-2.super"
	run ! on b timeout 60 lockd --cluster
	[[ $output == *'its devices are not freed'* ]]
}

# slot_copy FROM TO: the slot of b
slot_copy() { dd if="$1" of="$2" bs=4096 skip=2 seek=2 count=1 conv=notrunc,fsync status=none; }
disk_init() { on b holdfast disk init --yes --force demo --name demo "$NODES/lock.disk"; }
disk_put() { dd if="$1" of="$NODES/lock.disk" conv=notrunc,fsync status=none; }
slot_recorded() { slot_copy "$NODES/lock.disk" "beat.$1" && ! cmp -s "beat.$1" "beat.$(($1 - 1))"; }

@test "S12: an image of an earlier initialisation, with the heartbeats of its time, gives out no lock" {
	cluster 2
	for node in a b; do nodes stop "$node" lockd; done
	disk_init
	nodes start b lockd
	eventually lockd_is b '.state == "active"'
	cp "$NODES/lock.disk" old.disk
	for i in {1..8}; do eventually slot_recorded "$i"; done
	nodes stop b lockd
	disk_init
	for node in a b; do nodes start "$node" lockd; done
	holds b web
	cp "$NODES/lock.disk" new.disk
	disk_put old.disk
	nodes restart a lockd
	eventually lockd_is a '.state == "active" and .view.closed == "the lock disk shows no lockd of b yet"'
	want a web
	for i in {1..8}; do
		slot_copy "beat.$i" "$NODES/lock.disk"
		beats_pass a 2
	done
	says a web 'b has not confirmed'
	beats_pass a 10
	lockd_is a '.view.closed | startswith("b has not confirmed")'
	[ ! -e a.web.pid ]
	runs b web
	# The image has not made the real disk an old one.
	disk_put new.disk
	nodes restart a lockd
	says a web 'held by'
}

@test "S8: a superblock that no node has served ends no command" {
	cluster 2
	holds b web
	cp "$NODES/lock.disk" old.disk
	nodes stop a lockd
	nodes kill b lockd
	disk_init
	nodes start b lockd
	logged b 'is not the lock disk on which this node holds'
	runs b web
	on b kill "$(<b.web.pid)"
	logged b 'its lock disks were made anew'
	nodes start a lockd
	on b holdfast lock run web -- true
	# Nor does lockd stop for an image that the next one would refuse.
	disk_put old.disk
	nodes restart b lockd
	logged b 'is an old image'
	beats_pass b 5
	lockd_is b '.disks[0].why | contains("is an old image")'
}

@test "S12: an old copy of the lock disk that is rebound gives out no lock of a lost node" {
	cluster 3 --set 'STOP_TIMEOUT 120s'
	on b holdfast lock run other -- true
	holds a db
	nodes away lock a c
	for node in a c; do nodes kill "$node" lockd; done
	cp "$NODES/lock.disk" copy.disk
	holds b web
	nodes away lock b
	mv "$NODES/lock.disk" old.disk
	mv copy.disk "$NODES/lock.disk"
	on a holdfast disk rebind -y "$NODES/lock.disk"
	for node in a c; do nodes start "$node" lockd; done
	eventually lockd_is c '.view.closed == "the lock disk shows no lockd of b yet"'
	nodes stop c
	nodes power off c
	nodes power on c
	members a b c
	eventually lockd_is c '.view.closed == "the lock disk shows no lockd of b yet"'
	nodes cut a b
	nodes cut b c
	await c '.lost == ["b"]'
	beats_pass c 5
	lockd_is c '.view.closed == "the lock disk shows no lockd of b yet"'
}

@test "S12: the heartbeat of a copy does not pass for a lost holder's, on a node that has rebooted" {
	cluster 3 --spares 1 --set 'STOP_TIMEOUT 120s'
	holds b web
	holds a db
	cp -p "$NODES/key" "$NODES/d/etc"
	cp -p "$NODES/b/state/cluster.conf" "$NODES/d/state"
	echo b >"$NODES/d/state/node-name"
	for node in a c; do nodes stop "$node" lockd; done
	disk_renew
	for node in a c d; do nodes start "$node" lockd; done
	eventually lockd_is c 'any(.peers[]; .node == 2 and .was_alive) and .view.closed == "the lock disk shows no lockd of b yet"'
	nodes stop c
	nodes power off c
	nodes power on c
	members a b c
	eventually lockd_is c 'any(.peers[]; .node == 2 and .was_alive) and .view.closed == "the lock disk shows no lockd of b yet"'
	want c web
	nodes cut a b
	nodes cut b c
	await c '.lost == ["b"]'
	# The copy takes its addresses too.
	on d ip address add 10.13.1.2/24 dev eth1
	on c ip neighbour replace 10.13.1.2 lladdr 02:13:00:00:1:4 nud permanent dev eth1
	nodes start d watchdogd clusterd
	await c '.nodes[1].channels[0].state == "up"'
	beats_pass c 5
	lockd_is c '.view.closed == "the lock disk shows no lockd of b yet"'
	[ ! -e c.web.pid ]
}

@test "S12: a node that has kept the former lock disk open gives out no lock that is held on the new one" {
	cluster 3
	on b holdfast lock run web -- true
	on b cmhaltnode
	disk_renew
	for node in a c; do nodes restart "$node" lockd; done
	holds c web
	on b cmrunnode
	await a '.replicas == ["a", "b", "c"]'
	on a cmhaltnode
	eventually lockd_is b '.view | tostring | contains("shows no lockd of c")'
	runs c web
	nodes cut b c
	holds b web
	nodes is b '.nodes[2].proof.processes != null'
	run ! on c kill -0 "$(<c.web.pid)"
}
