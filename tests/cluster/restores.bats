#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# restores.bats - machines and files that come back from a backup (S3, S12), and nodes that start without their witnesses.

bats_require_minimum_version 1.5.0
load nodes

setup() { nodes_setup; }
teardown() { nodes_teardown; }

# The folder itself stays, as after the restore of a whole disk. cp fails if clusterd replaces a file meanwhile.
backup() { mkdir backup && eventually cp -p "$NODES/$1/state"/{member,cluster.conf} backup; }
restore() { cp -p backup/* "$NODES/$1/state"; }

answers_ok() { [[ $(nodes ask "$@") == *'"ok":true'* ]]; }
never_quorate() { beats_pass "$1" 16 && nodes is "$1" '.quorate | not'; }

@test "a backup from before nodes were added forms no second cluster" {
	cluster 1 --spares 2 --lock none
	backup a
	cp backup/cluster.conf grown.conf
	printf 'NODE_NAME %s\nHEARTBEAT_IP 10.13.1.%s\nHEARTBEAT_IP 10.13.2.%s\n' b 2 2 c 3 3 >>grown.conf
	eventually answers_ok a apply "\"text\":$(jq -Rs . grown.conf)"
	for node in b c; do
		cp -p "$NODES/key" "$NODES/$node/etc"
		cp -p grown.conf "$NODES/$node/state/cluster.conf"
		nodes start "$node"
	done
	members a b c
	nodes power off a
	members b c
	restore a
	nodes power on a
	logged a 'has gone on with nodes that the configuration of a lacks'
	nodes cut a b
	nodes cut a c
	sleep 4 # longer than it would wait for the others
	nodes heal a b
	nodes heal a c
	await a '.packets[0].received.foreign > 24'
	nodes is a '(.quorate | not) and (.why | test("has gone on"))'
	# Nor by cmruncl, when it has no view.
	nodes power off a
	rm "$NODES/a/state/member"
	nodes power on a
	run ! on a cmruncl
	[[ $output == *'the cluster may run there'* ]]
	nodes is a '(.quorate | not) and (.why | test("may run there"))'
	cp -p "$NODES"/{b,a}/state/cluster.conf
	nodes restart a clusterd
	members a b c
}

@test "a backup that has the only log gives up its vote, and an override goes on with that log" {
	cluster 2
	on a cmmodnode --pause b
	backup a
	on b cmhaltnode
	on b cmrunnode
	members a b
	nodes power off a b
	restore a
	nodes power on a
	logged a 'older than the version that other nodes have seen'
	never_quorate a
	on a holdfast cluster override b <<<b
	await a '.quorate and .nodes[1].paused'
}

@test "a file that is replaced under a member is put back, and the fencer does not read it" {
	cluster 2 --bmc --watchdog none
	# In place, and of the same size.
	sed s/10.13.0.102/10.13.0.101/ "$NODES/cluster.conf" 1<>"$NODES/a/state/cluster.conf"
	logged a 'somebody has changed it'
	eventually cmp -s "$NODES"/{a,b}/state/cluster.conf
	members a b
	await a '.config.log_differs | not'
	[ ! -e "$NODES/a/state/cluster.conf.old" ]
	chmod 666 "$NODES/a/state/cluster.conf"
	nodes power off b
	await a '.nodes[1].proof.processes == "power"'
}

@test "a file that is removed under a member is put back, and lockd goes on" {
	cluster 2 --set 'MEMBER_TIMEOUT 10s'
	rm "$NODES/a/state/cluster.conf"
	eventually cmp -s "$NODES"/{a,b}/state/cluster.conf
	await a '.config.log_differs | not'
	on a holdfast lock run job -- true
	run ! grep 'lockd: stopping' "$NODES/log"
}

@test "a clusterd that restarts on a replaced file keeps its peer, and says that it differs until the file is back" {
	cluster 2 --set 'MEMBER_TIMEOUT 5s'
	sed '/HEARTBEAT_IP/s/2$/9/' "$NODES/cluster.conf" | install -m 600 /dev/stdin other.conf
	on a mount --bind other.conf /var/lib/holdfast/cluster.conf
	nodes restart a clusterd
	await a '.config.log_differs and .nodes[1].channels[0].state == "up"'
	on a umount /var/lib/holdfast/cluster.conf
	await a '.config.log_differs | not'
	members a b
	run ! grep 'lost: ' "$NODES/log"
}

@test "a member that has lost its quorum takes the file that an admin brings" {
	cluster 3 --lock none
	nodes cut a b
	nodes cut c b
	await b '.quorate | not'
	sed -i '1a MEMBER_TIMEOUT 3s' "$NODES/b/state/cluster.conf"
	logged b 'somebody has changed it'
	beats_pass b 12
	nodes restart b clusterd
	await b '.timing.member_ms == 3000'
}

# junk PORT: b sends it to a, until the file "enough" is there
junk() {
	on b python3 -c 'import os, socket, sys, time
s = socket.socket(type=socket.SOCK_DGRAM)
s.bind(("10.13.1.2", int(sys.argv[1])))
for _ in range(3000):
    if os.path.exists("enough"):
        break
    s.sendto(b"x", ("10.13.1.1", 290))
    time.sleep(0.1)' "$1"
}

@test "AUTO_START_TIMEOUT waits for a node whose packets cannot be read, but not for its users" {
	cluster 2 --watchdog none --guard --set 'AUTO_START_TIMEOUT 5s'
	nodes kill b
	nodes power off a
	junk 290 &
	nodes power on a
	await a '.why | test("waits for b, and cannot read the packets")'
	never_quorate a
	nodes power off a
	touch enough
	wait $!
	rm enough
	junk 2900 &
	nodes power on a
	await a .quorate
	touch enough
	wait $!
}

@test "AUTO_START_TIMEOUT does not end the wait for a node that writes to the lock disk" {
	cluster 2 --watchdog none --guard --set 'AUTO_START_TIMEOUT 5s'
	nodes kill b clusterd
	nodes power off a
	nodes power on a
	await a '.arbiters[0].state == "up"'
	never_quorate a
	nodes power off b
	members a
}
