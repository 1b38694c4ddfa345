#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# address_proof.bats - no node takes an address that another may still have (S5).

# shellcheck disable=SC2154 # run sets $output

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

@test "S1: cmmodnet adds nothing while a member does not tell whether it has the address" {
	cluster 2 --set 'MEMBER_TIMEOUT 30s'
	nodes signal STOP a clusterd
	run -1 on b cmmodnet -a -i $ip 10.13.1.0
	[[ $output == *"a does not tell whether it has it"* ]]
	lacks b $ip
}

@test "S5: the peers count on the former lifetime until the kernel has the new one" {
	local text
	cluster 2 --packages --guard --watchdog none --set 'NO_QUORUM_POLICY freeze'
	nodes kill b clusterd
	LD_PRELOAD=$HOLDFAST_BUILD/tests/held_address.so ASAN_OPTIONS=${ASAN_OPTIONS:-}:verify_asan_link_order=0 nodes start b clusterd
	printf '%s\n' 'package_name web' 'node_name b' 'node_name a' 'ip_subnet 10.13.1.0' "ip_address $ip" >web.conf
	eventually op a package-apply "texts: [$(jq -Rs . web.conf)]"
	runs_on b web
	touch "$NODES/b/run/held"
	text=$(sed s/freeze/stop/ "$NODES/a/state/cluster.conf" | jq -Rs .)
	eventually op a apply "text: $text"
	for node in a b; do await "$node" '.quorate and .timing.policy == "stop" and .config.in_force'; done
	beats_pass a 4
	nodes kill b clusterd packaged lockd
	nodes unplug b 1
	await a '.nodes[1].proof.data == "reservation"'
	beats_pass a 16
	has b $ip forever
	nodes is a '.nodes[1].proof.addresses == null'
	lacks a $ip
}

@test "a package does not take its address from a member that the LAN does not reach" {
	cluster 3 --packages --set 'MEMBER_TIMEOUT 3s'
	printf '%s\n' 'package_name web' 'node_name b' 'ip_subnet 10.13.1.0' "ip_address $ip" >web.conf
	on a cmmodnet -a -i $ip 10.13.1.0
	nodes unplug a 1
	op a package-apply "texts: [$(jq -Rs . web.conf)]"
	eventually grep -qs 'is in use by a' "$NODES/b/state/packages/web.log"
	lacks b $ip
}

@test "cmmodnet adds the address of a package only for a script of that package" {
	cluster 2 --packages --set 'MEMBER_TIMEOUT 3s'
	on a holdfast package add web --node a --address $ip
	on a cmmodnet -a -i $ip 10.13.1.0
	# The copy that runs knows nothing of the new one, and would leave it behind.
	on a holdfast package add web --replace --node a --address $ip --address 10.13.1.52
	run -1 on a cmmodnet -a -i 10.13.1.52 10.13.1.0
	on a env SG_PACKAGE_NAME=web cmmodnet -a -i 10.13.1.52 10.13.1.0
	on a holdfast package stop web
	lacks a 10.13.1.52
	run -1 on a env SG_PACKAGE_NAME=web cmmodnet -a -i $ip 10.13.1.0
	for node in a b; do
		run -1 on $node cmmodnet -a -i $ip 10.13.1.0
		[[ $output == *"belongs to package web"* ]]
		lacks $node $ip
	done
	on b cmmodnet -a -i 10.13.1.51 10.13.1.0
}

@test "S5: cmmodnet changes the life of no address that is here already" {
	cluster 2 --packages --set 'MEMBER_TIMEOUT 3s'
	on a holdfast package add web --node a --address $ip
	on a holdfast package add hand --node a --set auto_run=no -- sleep 900
	on a "$HOLDFAST_BUILD/tests/keeper_ask" start hand running by_hand=1 <"$NODES/a/state/packages/hand.conf"
	on a "$HOLDFAST_BUILD/tests/keeper_ask" await hand 'running*'
	run -1 on a env SG_PACKAGE_NAME=hand cmmodnet -a -i $ip 10.13.1.0
	[[ $output == *'rests on the lease'* ]]
	has a $ip 'valid_lft [0-9]'
	for _ in 1 2; do on a env SG_PACKAGE_NAME=hand cmmodnet -a -i 10.13.1.51 10.13.1.0; done
	run -1 on a cmmodnet -a -i 10.13.1.51 10.13.1.0
	has a 10.13.1.51 'valid_lft forever'
}

@test "S5: cmmodnet adds nothing for a copy by hand that has stopped" {
	cluster 2 --packages --set 'MEMBER_TIMEOUT 3s'
	on a holdfast package add web --address $ip
	on a cmhaltcl -f
	on a holdfast package break-glass -y web </dev/null
	on a holdfast package give-back --stop web
	run -1 on a env SG_PACKAGE_NAME=web cmmodnet -a -i $ip 10.13.1.0
	[[ $output == *'is halted here'* ]]
	lacks a $ip
}

@test "of two that add an address at once, the later one gives it up" {
	local home=$NODES/b/run/clusterd.sock late
	cluster 2 --set 'MEMBER_TIMEOUT 3s'
	# b has asked everybody, and waits for its turn with clusterd until the file is removed.
	python3 -c 'import fcntl, os, sys, time
fcntl.lockf(os.open(sys.argv[1], os.O_WRONLY | os.O_CREAT), fcntl.LOCK_EX)
open("held", "w")
while os.path.exists("held"): time.sleep(0.05)' "$home.turns" 3>&- &
	eventually test -e held
	on b cmmodnet -a -i $ip 10.13.1.0 >said 2>&1 3>&- &
	late=$!
	is_saved() { find "$NODES/b/run" -name "*$ip*" | grep .; }
	eventually is_saved || { rm held && false; }
	on a cmmodnet -a -i $ip 10.13.1.0 || true
	rm held
	wait $late || true
	grep 'is in use by a' said
	has a $ip
	lacks b $ip
}

@test "S8: no ip_route may take over the way to a disk, a peer or a fence device" {
	cluster 2 --packages --lock tgtd --guard --bmc
	for host in 10.13.0.252 10.13.2.2 10.13.0.102; do
		run ! on a holdfast package add web --address $ip --set "ip_route=$host 10.13.1.253"
		[[ $output == *"take over the way to $host"* ]]
	done
	run ! on a holdfast package add web --address 10.13.0.50 --set ip_route=10.13.0.0/24
	[[ $output == *'ip_route 10.13.0.0/24'*10.13.0.251* ]]
	on a holdfast package add wide --address 10.13.0.51 --set ip_route=10.13.0.0/16
	for node in a b; do on "$node" ip route add 10.13.0.248/29 dev eth0; done
	on a holdfast package add web --address 10.13.0.50 --set ip_route=10.13.0.0/24
	on a ip route get 10.13.0.251 | grep 'src 10.13.0.1 '
}

@test "a start on a frozen node waits for the lease, and that is no failure" {
	cluster 2 --packages --guard --set 'NO_QUORUM_POLICY freeze'
	printf '%s\n' '#!/bin/sh' "[ \$1 != start ] || { touch $PWD/begun; until [ -e $PWD/go ]; do sleep 0.1; done; }" >gate
	chmod 755 gate
	printf '%s\n' 'package_name web' 'node_name a' "external_pre_script $PWD/gate" "ip_address $ip" >web.conf
	op a package-apply "texts: [$(jq -Rs . web.conf)]"
	eventually test -e begun
	nodes away lock
	nodes pause b
	await a '.quorate | not'
	touch go
	eventually grep -q "address $ip waits for quorum" "$NODES/a/run/packages/web/report"
	run ! grep "address $ip: start" "$NODES/a/state/packages/web.log"
	nodes power off b
	nodes back lock a
	runs_on a web
}

@test "S11: the address of a script that gets no stop ends with its package" {
	cluster 2 --packages
	printf '%s\n' '#!/bin/sh' "[ \$1 != start ] || { cmmodnet -a -i $ip 10.13.1.0 && [ \$SG_NODE = b ] || exit 2; }" >script
	chmod 755 script
	printf '%s\n' 'package_name web' 'node_name a' 'node_name b' "external_script $PWD/script" >web.conf
	op a package-apply "texts: [$(jq -Rs . web.conf)]"
	runs_on b web
	[ -z "$(on a ip address show to $ip)" ]
	[ -n "$(on b ip address show to $ip)" ]
}

# The service of a package of many copies calls cmmodnet whenever the test says so.
leads() { echo >"lead.$1"; }

@test "S5: a copy takes no address from another copy, be that on a member or on a lost node" {
	cluster 2 --packages --guard --set 'NO_QUORUM_POLICY freeze' --set 'MEMBER_TIMEOUT 3s'
	mkfifo lead.a lead.b
	cat >leader <<-EOF
		cd $PWD
		while read -r <lead.\$SG_NODE; do
			timeout 5 $HOLDFAST_BIN/cmmodnet -a -i $ip 10.13.1.0
			echo \$SG_NODE \$?
		done &>>story
	EOF
	printf '%s\n' 'package_name many' 'package_type multi_node' 'node_name *' 'service_name s' "service_cmd \"/bin/bash $PWD/leader\"" >many.conf
	op a package-apply "texts: [$(jq -Rs . many.conf)]"
	eventually package_is a many 'all(.nodes[]; .state == "running")'
	leads a
	eventually has a $ip
	nodes unplug a 1
	leads b
	eventually grep 'is in use by a' story
	nodes pause a
	await b '.quorate and .lost == ["a"]'
	leads b
	eventually grep -x 'b 124' story
	lacks b $ip
}
