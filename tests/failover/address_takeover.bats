#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# address_takeover.bats - the addresses of a lost node end by their lifetime alone (S5). No watchdog and no power
# device helps, and an observer on the LAN never sees two owners.

# shellcheck source=tests/failover/addresses.bash
source "$BATS_TEST_DIRNAME/addresses.bash"

ips=(10.13.1.50 fd13:1::50)

setup() {
	nodes_setup
	cluster 2 --guard --watchdog none --set "MEMBER_TIMEOUT 3s"
	for ip in "${ips[@]}"; do
		nodes room setsid --fork "$lan" owners "$ip" >"owners.$ip" 2>&1
		driver b start "$ip"
		eventually grep -qx 2 "owners.$ip"
	done
}

teardown() { nodes_teardown; }

a_takes_over() {
	await a '.nodes[1].proof.addresses == "lifetime"'
	for ip in "${ips[@]}"; do
		eventually driver a start "$ip"
		eventually grep -qx 1 "owners.$ip"
		lacks b "$ip"
	done
}

owner_changed_once() { [ "$(cat owners.* | xargs)" = "2 1 2 1" ]; }

@test "all daemons are killed: the kernel drops the addresses, and waiting clients are reset" {
	for ip in "${ips[@]}"; do
		serves b "$ip"
		client_waits "$ip"
	done
	two_are_known() { nodes ask a connections '"node":"b"' | jq -e '.known >= 2'; }
	eventually two_are_known
	nodes kill b
	a_takes_over
	for ip in "${ips[@]}"; do client_is_reset "$ip"; done
	nodes start b
	await b '.lease.dependants == []'
	owner_changed_once
}

@test "all daemons stand still: they do not bring the addresses back when they wake" {
	nodes signal STOP b
	a_takes_over
	nodes signal CONT b
	await b '.lease.dependants == []'
	owner_changed_once
}

@test "the heartbeats are cut, and clients reach both: the loser gives the addresses up" {
	nodes away lock b
	nodes cut a b
	a_takes_over
	owner_changed_once
}
