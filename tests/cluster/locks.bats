#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# locks.bats - named locks under clusterd, with real daemons: the lease of the view, exclusion, restarts, new disks.

# shellcheck disable=SC2154,SC2016 # run sets $output; commands are for another shell

bats_require_minimum_version 1.5.0
load locks

setup() { locks_setup; }
teardown() { locks_teardown; }

@test "lockd takes the drain and the drift of the cluster" {
	nodes up 2 --set 'IO_DRAIN_TIME 500s' --set 'CLOCK_DRIFT_PPM 100000'
	eventually lockd_is a '.drain_ms == 500000 and .drift_ppm == 100000'
}

@test "disks do not change while a member does not tell its locks" {
	cluster 2 --guard --bmc --watchdog none --set 'MEMBER_TIMEOUT 5s'
	holds b db
	nodes signal STOP b lockd
	nodes kill b clusterd
	nodes start b clusterd
	await b '.quorate and .locks == null'
	apply '/GUARDED_DISK/d'
	[[ $output == *'GUARDED_DISK: b does not tell which locks it holds'* ]]
	nodes signal CONT b lockd
	runs b db
}

@test "lockd reads a new cluster file again that it could not read" {
	cluster 2 --watchdog none --bmc --set 'MEMBER_TIMEOUT 10s' --set 'IO_DRAIN_TIME 1s'
	nodes signal STOP a lockd
	apply 's/^IO_DRAIN_TIME.*/IO_DRAIN_TIME 500s/'
	eventually grep -q 500s "$NODES/a/state/cluster.conf"
	chmod o+w "$NODES/a/state"
	nodes signal CONT a lockd
	logged a 'lockd keeps the options that it has'
	chmod o-w "$NODES/a/state"
	eventually lockd_is a '.drain_ms == 500000'
}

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

@test "a lockd that is stopped before its first view leaves no dependant behind" {
	cluster 2 --set 'MEMBER_TIMEOUT 20s'
	holds a web
	waits b web
	await b '.lease.dependants == ["lockd"]'
	nodes signal STOP b clusterd
	nodes restart b lockd
	eventually lockd_is b '.view.epoch == 0'
	nodes signal TERM b lockd
	beats_pass a 2
	nodes signal CONT b clusterd
	await b '.lease.dependants == []'
}

@test "S12: a node that calls itself another does not restart as that one, not even after a crash" {
	cluster 2 --watchdog 60 --set 'MEMBER_TIMEOUT 4s'
	holds b web
	echo a >"$NODES/b/state/node-name"
	apply '1a IO_DRAIN_TIME 100s'
	logged b 'clusterd: this node is b, and now calls itself a'
	logged b 'lockd: this node is b, and now calls itself a'
	runs b web
	nodes kill b clusterd
	run -2 on b timeout 20 clusterd --priority 0
	[[ $output == *'has been a member as node 2'* ]]
}

@test "S8: clusterd does not end for a next one without its lock, and needs no socket for users" {
	cluster 2 --watchdog 60 --set 'MEMBER_TIMEOUT 4s'
	holds b web
	ln -sf /run/x "$NODES/b/state/clusterd.lock"
	on b mount --bind /etc/passwd "$HOLDFAST_BIN/holdfast-users"
	apply '1a USER_NAME bin\nUSER_ROLE MONITOR'
	logged b 'clusterd.lock: Too many levels'
	run ! on a holdfast status --json
	[[ $output == *'postpones its restart'*clusterd.lock* ]]
	rm "$NODES/b/state/clusterd.lock"
	logged b 'only root is served'
	await b '.quorate and .restart_why == null'
	run ! on b holdfast status --json
	[[ $output == *'only root can give commands'* ]]
	on b umount "$HOLDFAST_BIN/holdfast-users"
	await b '.users_why == null'
	[ -S "$NODES/b/run/clusterd.sock.users" ]
	runs b web
}

@test "S5: a node whose file has a change that was taken back proves nothing until it has restarted" {
	cluster 2 --watchdog 60 --set 'MEMBER_TIMEOUT 4s'
	ln -sf /run/x "$NODES/b/state/clusterd.lock"
	await a .config.in_force
	sed '1a IO_DRAIN_TIME 100ms' "$NODES/cluster.conf" | install -m 600 /dev/stdin next.conf
	run -1 on a cmapplyconf -f --timeout 10 -C "$PWD/next.conf"
	[[ $output == *'is in the log, and stands'*'in vain for b'*clusterd.lock* ]]
	await a '.timing.drain_ms == 100 and .config.in_force and .quorate'
	eventually applied "$(jq -Rs . "$NODES/cluster.conf")"
	await a '.timing.drain_ms != 100 and .config.in_force and .quorate'
	await b .config.in_force
	nodes is b .config.log_differs
	eventually eval "on a holdfast status --json | grep -q 'no other node has the newest configuration'"
	rm "$NODES/b/state/clusterd.lock"
	await b '.quorate and .config.in_force and (.config.log_differs | not)'
	cmp "$NODES"/{a,b}/state/cluster.conf
}

@test "S8: lockd does not end for a next one that could not start" {
	cluster 2
	holds b web
	printf '#!/bin/sh\necho lacks a library >&2; exit 127\n' >broken
	chmod 755 broken
	on b mount --bind "$PWD/broken" "$HOLDFAST_BIN/lockd"
	apply '1a IO_DRAIN_TIME 1s'
	logged b 'would not start: lacks a library'
	on b sh -c 'echo other >/var/lib/holdfast/machine'
	on b umount "$HOLDFAST_BIN/lockd"
	logged b 'lockd: .*a copy of another'
	nodes signal USR1 b lockd
	beats_pass b 5
	lockd_is b '.held_here == ["web"]'
	on b rm /var/lib/holdfast/machine
	logged b 'lockd has ended|lockd: restarting'
}

@test "a command outlasts a restart of clusterd that could not save its view" {
	cluster 2 --set 'MEMBER_TIMEOUT 3s'
	on b prlimit --pid "$(<"$NODES/b/run/clusterd.started")" --fsize=0:unlimited
	nodes restart a clusterd
	await b '.replicas == ["a"]'
	holds b db
	nodes kill b clusterd
	nodes start b clusterd
	members a b
	runs b db
}

@test "a member that lacks the log takes no lock by its old file" {
	cluster 2 --set 'MEMBER_TIMEOUT 3s'
	# Either may be the coordinator, which gets the file by TCP.
	for node in a b; do on "$node" iptables -A INPUT -p udp -m length --length 1000: -j DROP; done
	apply "1a $(printf '# %0100d\\n' {1..20})"
	await a '.replicas | length == 1'
	node=$(status_of a '(.members - .replicas)[0]')
	await "$node" '(.replicas | length == 1) and (.config.in_force | not)'
	want "$node" db
	says "$node" db 'lacks a part of the log'
}

@test "no lease is told while lockd is not attached, and no waiver counts from other lock disks" {
	cluster 2
	nodes ask a lock-lease "\"epoch\":$(status_of a .epoch)" | grep 'does not rest on'
	lockd_says a '{"op":"waived","node":2,"epoch":1,"asked_ns":1,"cluster":1}' | grep 'has other lock disks'
	on a cmhaltnode
	nodes ask a lock-lease "\"epoch\":$(status_of b .epoch)" | grep 'this node halts'
}

@test "a command outlasts the lock disk, and restarts of all daemons without it" {
	cluster 2 --lock tgtd --guard --set 'MEMBER_TIMEOUT 4s'
	holds a db
	waits b db
	nodes away lock a
	logged a 'lease.* lost'
	nodes restart a lockd
	logged a 'waiting for the lock disks'
	nodes restart a watchdogd
	# A restart waits while the next clusterd could not start.
	on a chmod 640 /etc/holdfast/key
	nodes signal USR1 a clusterd
	logged a 'clusterd: /etc/holdfast/key'
	nodes is a .quorate
	on a chmod 600 /etc/holdfast/key
	eventually test ! -e "$NODES/a/run/clusterd.started"
	on a mount --bind -o ro /var/lib/holdfast /var/lib/holdfast
	nodes start a clusterd
	await a .quorate
	on a umount --lazy /var/lib/holdfast
	nodes back lock a
	says a db 'lockd is back'
	eventually lockd_is a '.state == "active"'
	runs a db
	[ ! -e b.db.pid ]
	nodes ask a lock-lease "\"epoch\":$(status_of a .epoch)" |
		jq -e ".until_ns / 1e9 < $(on a cut -d ' ' -f 1 /proc/uptime) + 3600"
	nodes ask a lock-lease '"epoch":0' | grep 'does not rest on'
	nodes restart b lockd
	on a kill "$(<a.db.pid)"
	starts b db
	await a '.lease.dependants == []'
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

@test "a halt hands over, and a paused node takes nothing" {
	cluster 2 --guard
	on b holdfast lock run db -- true
	holds a db
	run ! grep 'ejected key' "$NODES/log"
	waits b db
	nodes ask a pause '"node":"a","paused":true'
	want a web
	says a web 'this node is paused'
	runs a db
	nodes ask a halt
	says a db 'this node halts'
	says a web 'this node halts'
	starts b db
	run ! grep proof b.db.said
	logged a 'asked to end \(this node halts\)'
	logged b 'lock db: taken by root@b'
	# Its disk is an iscsi:// one, and the command was ended by a signal.
	says b db 'writes under way were waited for'
	nodes ask a run
	members a b
	[ ! -e a.web.pid ]
	nodes ask a pause '"node":"a","paused":false'
	starts a web
}

@test "H3: a halt waits for a command that ignores SIGTERM" {
	cluster 2 --set 'STOP_TIMEOUT 300s'
	on a holdfast lock run web -- sh -c 'trap ": >asked" TERM; : >began; until [ -e go ]; do sleep 0.1; done' >/dev/null 2>&1 3>&- &
	clients+=($!)
	eventually test -e began
	on a cmhaltnode -f >/dev/null 2>&1 3>&- &
	clients+=($!)
	eventually test -e asked
	beats_pass b 4
	nodes is a '.state == "stopping"'
	touch go
	await a '.state == "halted"'
}

@test "clusterd knows of each further lock when its command runs" {
	cluster 2 --set 'MEMBER_TIMEOUT 10s'
	for lock in one two three four; do
		holds b $lock
		nodes is b ".locks | index(\"$lock\")"
	done
}

@test "a node that is cut off stops in time, and is not reset" {
	cluster 3
	holds c web
	waits b web
	# Or it would release the lock.
	nodes away lock c
	nodes cut a c
	nodes cut b c
	starts b web
	run ! on c kill -0 "$(<c.web.pid)"
	says b web 'proof: (time|the cluster)'
	await c '.lease.dependants == []'
	nodes powered c
}

@test "S4: under the policy freeze a command ends when its node learns that it was dropped" {
	cluster 3 --guard --set 'NO_QUORUM_POLICY freeze'
	holds c web
	nodes away lock c
	nodes cut a c
	nodes cut b c
	await a '.lost == ["c"]'
	runs c web
	nodes heal a c
	nodes heal b c
	ends c web
	await c '.state == "joining"'
}

@test "a holder that is cut off is ejected, reboots and returns" {
	cluster 3 --guard --reboot --set 'STOP_TIMEOUT 2s'
	holds c db
	waits b db
	# It must still be dirty when its key goes.
	nodes signal STOP c lockd
	nodes cut a c
	nodes cut b c
	says b db 'proof: reservation'
	nodes signal CONT c lockd || true
	proof_is a c reservation
	nodes heal a c
	nodes heal b c
	members a b c
	nodes is c '.ejected == false'
	runs b db
}

@test "an exclusion spares a member that holds the lock, and needs no waiter" {
	cluster 3 --guard --watchdog none
	holds b db
	nodes cut a c
	nodes cut b c
	logged a 'c is alive, cut off'
	proof_is a c reservation
	runs b db
	nodes power off b
	proof_is a b reservation
	logged a 'lock db: ejected key'
	holds a db
}

@test "a node that is ejected as a member leaves" {
	cluster 2 --guard --watchdog none
	holds b db
	lockd_says a '{"op":"eject","name":"db","node":2,"wait_ms":20000}'
	await b '.ejected'
	members a
	on a cmhaltcl -f
	run -1 on a cmruncl -n a --timeout 20 </dev/null
	[[ $output == *"b was ejected from its data disks; reboot it"* ]]
	nodes kill b lockd
	nodes restart b clusterd
	await b .ejected
}

@test "the watchdog proves a data disk without reservations" {
	truncate -s 1M plain.disk
	cluster 2 --set "GUARDED_DISK db $PWD/plain.disk" --set 'STOP_TIMEOUT 1s'
	run on a holdfast status
	[[ $output == *'cannot reserve'* && $output != *'wait for an operator'* && $output == *'remove its GUARDED_DISK'* ]]
	nodes power off b
	await a '.members == ["a"]'
	run on a holdfast status
	[[ $output != *'cluster confirm'* ]]
	proof_is a b watchdog
	await a '.lost == []'
}

@test "lockd follows a new configuration, but no disk is taken from under a lock" {
	cluster 2 --guard
	holds b db
	truncate -s 4M new.disk
	on a holdfast disk init --name demo "$PWD/new.disk"
	apply '/GUARDED_DISK/d'
	[[ $output == *'GUARDED_DISK: cannot change while b holds lock db'* ]]
	apply "s|LOCK_LUN .*|LOCK_LUN $PWD/new.disk|"
	[[ $output == *'CLUSTER_LOCK_LUN: cannot change while b holds lock db'* ]]
	on b chmod 640 /etc/holdfast/key
	apply '1a MEMBER_TIMEOUT 3s'
	logged b 'lockd: /etc/holdfast/key.*keeps the options that it has until then'
	on b chmod 600 /etc/holdfast/key
	eventually lockd_is b '.io_timeout_ms == 3000 and .state == "active" and .view.attached'
	await a '.timing.member_ms == 3000 and .config.in_force'
	runs b db
	on b kill "$(<b.db.pid)"
	await b '.locks == []'
	on b holdfast lock list | grep 'BY    COMMAND'
	on a cmgetconf | sed "s|LOCK_LUN .*|LOCK_LUN $PWD/new.disk|" | install -m 600 /dev/stdin new.conf
	run -0 on a cmapplyconf -f -C "$PWD/new.conf"
	[[ $output == *"warning: with a new lock disk"*"pr clear --for-real --register --key KEY $(nodes url data)"* ]]
	eventually lockd_is a '.disks[0].url | endswith("new.disk")'
	run -120 on a holdfast lock run db -- true
	on a sh -c "$(grep -o 'holdfast pr clear .*' <<<"$output")"
	holds a db
}

@test "S5: a lockd that cannot restart for other data disks does not give out their lock" {
	cluster 2 --guard
	eventually chmod o+w "$NODES/b/run/lockd-2.super"
	apply '/GUARDED_DISK/d'
	logged b 'lockd: .*keeps the options that it has until then'
	want b db
	says b db 'has other data disks now'
}

@test "disks do not change while a node is lost; a command ends if they do; an old view is refused" {
	cluster 2 --guard --watchdog none
	holds a db
	[[ $(lockd_says a '{"op":"view","node":1,"at_ns":1,"epoch":1,"members":1,"lost":0,"stop_ms":0,"until_ns":0,"stop_by_ns":0}') == \
		*'a later one has come first'* ]]
	nodes power off b
	await a '.quorate and .lost == ["b"]'
	truncate -s 1M more.disk
	apply "1a GUARDED_DISK more $PWD/more.disk"
	[[ $output == *'GUARDED_DISK: cannot change while b is lost'* ]]
	runs a db
	# As if the lock had been taken after the members were asked.
	nodes signal STOP a clusterd
	sed -i "1a GUARDED_DISK db $PWD/more.disk" "$NODES/a/state/cluster.conf"
	python3 -c 'import struct, sys
text = open(sys.argv[1], "rb").read()
with open(sys.argv[2], "r+b") as memory:
    memory.seek(804)  # CLUSTERD_FILE_AT
    memory.write(struct.pack("I", len(text)) + text)' "$NODES/a/state/cluster.conf" "$NODES/a/run/clusterd.sock.memory"
	logged a 'the cluster file names other disks'
	nodes signal CONT a clusterd
	ends a db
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

# orphan_is_ended COMMAND...: that runs before the next lockd starts
orphan_is_ended() {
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
	"$@"
	nodes start b lockd
	eventually on a holdfast lock run web -- true
	flock -n running true
}

@test "S11: a lockd that starts on a new lock disk first ends what the former one has left" {
	orphan_is_ended test -e "$NODES/b/run/lockd-2.super"
}

@test "S11: it does so without the former superblock too" {
	orphan_is_ended rm "$NODES/b/run/lockd-2.super"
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

@test "S12: the heartbeat of a copy on a new lock disk does not pass for the holder's" {
	cluster 2 --spares 1
	holds b web
	cp -p "$NODES/key" "$NODES/c/etc"
	cp -p "$NODES/b/state/cluster.conf" "$NODES/c/state"
	echo b >"$NODES/c/state/node-name"
	nodes stop a lockd
	disk_renew
	nodes start a lockd
	nodes start c lockd
	want a web
	eventually lockd_is a 'any(.peers[]; .node == 2 and .was_alive) and .view.closed == "the lock disk shows no lockd of b yet"'
	beats_pass a 10
	[ ! -e a.web.pid ]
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

@test "a confirmation of the lock disk outlasts clusterd" {
	cluster 2
	on a holdfast lock run web -- true
	nodes stop b lockd
	nodes restart a clusterd
	holds a web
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

@test "a lockd without room for its files restarts, and serves its locks" {
	cluster 2 --guard
	on b holdfast lock run web -- true
	nodes kill b lockd
	on b sh -c 'mount --mkdir -t tmpfs -o size=64k,mode=755 full /run/full && cp -p /run/holdfast/*.super /run/full
		cat /dev/zero >/run/full/fill; setsid --fork lockd --cluster --run-dir /run/full' >lockd.said 2>&1 3>&-
	eventually on b holdfast lock run --wait 5 web -- true
	await b .unreached.db
	run ! on b holdfast lock run db -- true
	on b rm /run/full/fill
	eventually on b holdfast lock run db -- true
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

@test "S12: a removed node leaves no proof to its number, and after its override no lock is taken beside it" {
	cluster 3 --bmc --set 'POWER_ON_AFTER_FENCE no'
	nodes power off c
	await a '.members == ["a", "b"] and .lost == []'
	apply '/^NODE_NAME c/,$d'
	await a '.config.in_force and (.nodes | length) == 2'
	apply '$a NODE_NAME d\nHEARTBEAT_IP 10.13.1.4\nHEARTBEAT_IP 10.13.2.4'
	await a '.config.in_force and .nodes[2].node == 3'
	nodes is a '.nodes[2].proof.processes != "power"'
	apply '/^NODE_NAME d/,$d'
	await a '.config.in_force and (.nodes | length) == 2 and .replicas == .members'
	nodes power off a b
	nodes power on c
	await c '.arbiters[0].state != "unknown"'
	printf '%s\n' a b | on c holdfast cluster override
	on c holdfast lock run db -- true
	nodes power off c
	nodes power on a b
	members a b
	await a '.arbiters[0].why // "" | test("another history")'
	eventually lockd_is a '.state == "active"'
	run ! on a holdfast lock run --wait 2 other -- touch "$PWD/ran"
	[ ! -e ran ]
}

@test "a lock disk that returns just after lockd's lease has ended counts again" {
	cluster 2 --watchdog 60 --set 'MEMBER_TIMEOUT 3s'
	nodes away lock b
	logged b 'lockd: lease lost'
	nodes back lock b
	logged b 'lockd: active, incarnation 2'
	await b '.arbiters[0].state == "up"'
}
