#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# address_proof.bats - the address of a package waits for its own proof, also when the disk has one (S5).

bats_require_minimum_version 1.5.0
load cluster
load addresses

setup() { nodes_setup; }
teardown() { nodes_teardown; }

ip=10.13.1.50

@test "S5: the address of a frozen node is not taken on its ejection" {
	cluster 2 --packages --guard --set 'NO_QUORUM_POLICY freeze' --set 'MEMBER_TIMEOUT 3s'
	printf '%s\n' 'package_name web' 'node_name a' 'node_name b' 'ip_subnet 10.13.1.0' "ip_address $ip" >web.conf
	op a package-apply "texts: [$(jq -Rs . web.conf)]"
	runs_on a web
	nodes pause a
	nodes unplug a 1
	await b '.nodes[0].proof.data == "reservation"'
	b_says() { op b package-here 'name: "web"' | grep -E "$1"; }
	eventually b_says 'waits for proof|"state":"running"'
	sleep 3
	has a $ip
	lacks b $ip
}
