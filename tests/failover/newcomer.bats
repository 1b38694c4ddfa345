#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# newcomer.bats - a node that has just joined or restarted does not know yet what it lacks. Nothing stops for it meanwhile (S1).

bats_require_minimum_version 1.5.0
load cluster

setup() { nodes_setup; }
teardown() { nodes_teardown; }

POLLED=(--set 'SUBNET 10.13.1.0' --set 'IP_MONITOR ON' --set 'POLLING_TARGET 10.13.1.254')

reboots() { nodes stop "$1" && nodes power off "$1" && nodes power on "$1"; }
lacks() { package_is "$1" db "any(.nodes[]; .name == \"$1\" and .lacks == \"$2\")"; }
has_polled() { nodes ask "$1" status | jq -e '.interfaces[0].state == "down"'; }

@test "a subnet that is down for all costs no owner when a standby restarts or reboots" {
	cluster 2 --packages "${POLLED[@]}"
	package db 'monitored_subnet 10.13.1.0' 'node_fail_fast_enabled yes'
	runs_on a db
	nodes cut a b 1
	nodes room sysctl -qw net.ipv4.icmp_echo_ignore_all=1
	eventually lacks a network
	nodes restart b clusterd
	eventually has_polled b
	reboots b
	eventually has_polled b
	eventually lacks b network
	run ! has_said 'resets itself|package db stops'
}

@test "a package fails back only when the subnet of its node answers" {
	cluster 2 --packages "${POLLED[@]}"
	package db 'monitored_subnet 10.13.1.0' 'failback_policy automatic'
	runs_on a db
	nodes room ip link set a1 nomaster
	runs_on b db
	reboots a
	eventually has_polled a
	eventually lacks a network
	started 'db a,db b'
	nodes room ip link set a1 master lan1
	runs_on a db
}

# returns_without DISK NODE...: it is away for those
returns_without() {
	cluster 3 --packages --shared db --lock tgtd
	package db 'failback_policy automatic' 'fs_name /dev/shared/db' 'fs_directory /run/db' 'fs_type ext4'
	runs_on a db
	on a cmhaltnode -f
	runs_on b db
	nodes away "$@"
	eventually lacks c disk
	on a cmrunnode
	eventually lacks a disk
	run ! has_said 'db stops on b'
	nodes back "$@"
	runs_on a db
}

@test "and only when its node has the lock disk" { returns_without lock a b c; }
@test "and its guarded disk" { returns_without data a c; }

@test "a node that cannot poll lacks the subnet in the end, and takes other packages" {
	cluster 2 --packages "${POLLED[@]}"
	package db 'monitored_subnet 10.13.1.0'
	package web
	runs_on a db
	runs_on a web
	nodes cut a b 1
	nodes stop b clusterd
	on b setsid -f setpriv --bounding-set -net_raw clusterd &>/dev/null 3>&-
	await b '.interfaces[0].why | test("no socket")'
	eventually on b cmrunnode
	eventually lacks b network
	on a holdfast package move web b
	runs_on a db
}
