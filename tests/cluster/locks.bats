#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# locks.bats - named locks under clusterd, with real daemons: the lease of the view, halts, exclusion, restarts.

# shellcheck disable=SC2154,SC2016 # run sets $output; commands are for another shell

bats_require_minimum_version 1.5.0
load locks

setup() { locks_setup; }
teardown() { locks_teardown; }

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

@test "a lock disk that returns just after lockd's lease has ended counts again" {
	cluster 2 --watchdog 60 --set 'MEMBER_TIMEOUT 3s'
	nodes away lock b
	logged b 'lockd: lease lost'
	nodes back lock b
	logged b 'lockd: active, incarnation 2'
	await b '.arbiters[0].state == "up"'
}
