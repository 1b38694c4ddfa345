#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# lock_config.bats - named locks while the configuration of the cluster changes.

# shellcheck disable=SC2154,SC2016 # run sets $output; commands are for another shell

bats_require_minimum_version 1.5.0
load locks

setup() { locks_setup; }
teardown() { locks_teardown; }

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

@test "S5: a node whose file has a change that was taken back proves nothing until it has restarted" {
	cluster 2 --watchdog 60 --set 'MEMBER_TIMEOUT 4s'
	ln -sf /run/x "$NODES/b/state/clusterd.lock"
	await a .config.in_force
	sed '1a IO_DRAIN_TIME 100ms' "$NODES/cluster.conf" | install -m 600 /dev/stdin next.conf
	run -1 on a cmapplyconf -f --timeout 10 -C "$PWD/next.conf"
	[[ $output == *'is in the log, and stands'*'waiting for b'*clusterd.lock* ]]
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
	await a '.arbiters[0].why // "" | test("diverged cluster history")'
	eventually lockd_is a '.state == "active"'
	run ! on a holdfast lock run --wait 2 other -- touch "$PWD/ran"
	[ ! -e ran ]
}
