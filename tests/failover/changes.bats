#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# changes.bats - what changes under a package that runs: its file, the cluster file, and whether it rests on the lease.

# shellcheck disable=SC2154,SC2016 # run sets $output; a command is for another shell

bats_require_minimum_version 1.5.0
load cluster

setup_file() { cluster_begin 2 --bmc --set 'MEMBER_TIMEOUT 3s' --set 'NO_QUORUM_POLICY freeze'; }

# conf_try NODE SED-SCRIPT
conf_try() { op "$1" apply "preview: true, text: $(sed "$2" "$NODES/cluster.conf" | jq -Rs .)"; }

@test "a running package gets no monitored subnet that is down there" {
	package wired
	runs_on a wired
	echo 'monitored_subnet 10.31.1.0' >>wired.conf
	run ! on b holdfast package add --replace wired.conf
	[[ $output == *'where monitored_subnet 10.31.1.0 is not up'* ]]
	sed -i s/10.31/10.13/ wired.conf
	on b holdfast package add --replace wired.conf
}

@test "S5: a version that cannot read a package applies none" {
	package later 'failback_policy automatic'
	runs_on a later
	sed s/failback_policy/failback_polish/ "$HOLDFAST_BIN/packaged" | install /dev/stdin other
	on b mount --bind "$PWD/other" "$HOLDFAST_BIN/packaged"
	nodes restart b packaged
	eventually has_said 'b cannot read a package'
	on a holdfast status >told || true
	sed -i /failback_policy/d later.conf
	run on b holdfast package add --replace later.conf
	on b umount --lazy "$HOLDFAST_BIN/packaged"
	nodes restart b packaged
	[[ $status != 0 && $output == *'b cannot read a package in the log'* ]]
	grep 'b: it cannot read a package in the log' told
	runs_on a later
}

@test "S11: a running package keeps the options by which its mount shows others" {
	mkdir -p source
	package view "fs_name $PWD/source" 'fs_directory /run/view' 'fs_mount_opt "-o rbind"'
	runs_on a view
	for options in bind rw; do
		sed "s/rbind/$options/" view.conf >next.conf
		run ! on a holdfast package add --replace next.conf
		[[ $output == *'runs, and still uses'*'stop it first'* ]]
	done
	sed -i s/rbind/rbind,nosuid/ view.conf
	on a holdfast package add --replace view.conf
}

@test "S5: a package that runs without a lock gets no guarded disk" {
	package db
	runs_on a db
	run ! conf_try a "1a GUARDED_DISK db $PWD/disk"
	[[ $output == *"while package db"* ]]
	conf_try a "1a GUARDED_DISK other $PWD/disk"
	op a package-stop 'name: "db"'
	eventually conf_try a "1a GUARDED_DISK db $PWD/disk"
}

@test "S5: a node that keeps an old cluster file starts nothing, and is not waited for" {
	local file=/var/lib/holdfast/cluster.conf
	package db
	runs_on a db
	op a package-stop 'name: "db"'
	eventually package_is a db '.settled and .on == []'
	on a mount --bind $file $file
	eventually op b apply "text: $(sed '1a # changed' "$NODES/cluster.conf" | jq -Rs .)"
	eventually op b package-start 'name: "db"'
	eventually package_is b db '.on != [] or (.why | contains("a is paused"))'
	eventually op b package-start 'name: "db"'
	runs_on b db
	# S12: nor can it tell that the log has forgotten each node that was removed.
	[[ $(nodes ask a packages-allow '"adds":true') == *'has not forgotten a removed node'* ]]
	on a umount $file
	await a .config.in_force
	started 'db a,db b'
	eventually op b apply "text: $(jq -Rs . "$NODES/cluster.conf")"
	for node in a b; do await "$node" .config.in_force; done
	# The teardown asks only once, and the view may still be changing.
	eventually op a package-stop 'name: "db"'
	eventually package_is a db '.settled and .on == []'
}

@test "S5: no resource passes to another package within one apply" {
	package one 'auto_run no' 'fs_name none' 'fs_type tmpfs' 'fs_directory /run/passed'
	package two 'auto_run no'
	grep ^fs_ one.conf >>two.conf
	sed -i /^fs_/d one.conf
	run ! op a package-apply "texts: [$(jq -Rs . two.conf), $(jq -Rs . one.conf)]"
	[[ $output == *'first the file in which one gives it up'* ]]
	op a package-apply "texts: [$(jq -Rs . one.conf)]"
	op a package-apply "texts: [$(jq -Rs . two.conf)]"
}

@test "S12: a file with a device is refused if another has got one since its check" {
	local sum
	printf '%s\n' 'package_name late' 'node_name a' 'auto_run no' >late.conf
	sum=$(op a package-apply "texts: [$(jq -Rs . late.conf)], preview: true" | jq .devices_sum)
	package early 'auto_run no' 'fs_name /dev/one' 'fs_type ext4' 'fs_directory /run/one'
	run ! op a package-apply "texts: [$(jq -Rs . late.conf)], devices_sum: $sum"
	[[ $output == *'have changed since the check'* ]]
	sum=$(op a package-apply "texts: [$(jq -Rs . late.conf)], preview: true" | jq .devices_sum)
	sed -i '/^node_name/d; $a node_name b' early.conf
	op a package-apply "texts: [$(jq -Rs . early.conf)]"
	run ! op a package-apply "texts: [$(jq -Rs . late.conf)], devices_sum: $sum"
	[[ $output == *'have changed since the check'* ]]
}

@test "no dependency is reversed within one apply" {
	package one 'auto_run no'
	package two 'auto_run no' 'dependency_name d' 'dependency_condition one = up'
	sed -n 's/one = up/two = up/; /^dependency/p' two.conf >>one.conf
	sed -i /^dependency/d two.conf
	run ! op a package-apply "texts: [$(jq -Rs . one.conf), $(jq -Rs . two.conf)]"
	[[ $output == *'first remove the old dependency'* ]]
}

@test "an apply that needs several writes is whole when it is answered" {
	local name i texts=
	for name in p{1..6}; do
		printf '%s\n' "package_name $name" 'node_name a' 'auto_run no' >big.conf
		for i in {1..14}; do printf 'pev_x%d %0480d\n' "$i" 0; done >>big.conf
		texts+=$(jq -Rs . big.conf),
	done
	op a package-apply "texts: [${texts%,}]"
	added+=(p{1..6})
	op a packages | jq -e '.packages | length == 6'
}

@test "a service that ends at once is told of by add, and by why" {
	added+=(shaky dud)
	run -0 on a holdfast package add shaky --node a --set service_restart=unlimited -- false
	[[ $output == *'has been restarted already'* ]]
	on a holdfast package stop shaky
	run -1 on a holdfast package add dud --node a -- false
	run -0 on a holdfast package why dud
	[[ $output == *'dud on a: '*'exit'* ]]
}

@test "add watches a service until it has used up its restarts" {
	added+=(brief)
	run -1 on a holdfast package add brief --node a --set service_restart=5 -- sleep 0.3
	[[ $output == *'brief has failed'* ]]
}

@test "values that a user makes up leave room for those of agents" {
	local i
	for i in {1..50}; do
		"$HOLDFAST_BUILD/tests/daemon_ask" "$NODES/a/run/packaged.sock" \
			"$(printf '{"op":"value-set","name":"%0500d","value":"1","as":{"user":"bin"}}' "$i")" | grep '"ok":true' || break
	done
	((i > 1 && i < 50))
	op a value-set "name: \"$(printf %0500d 0)\", value: \"1\""
}

@test "a detached package keeps its node, and outlasts a change of the halted cluster" {
	package db
	runs_on a db
	on a cmhaltnode -d
	whole b
	run ! conf_try b '/^NODE_NAME a/,/^NODE_NAME b/c NODE_NAME b\nNODE_ID 2'
	[[ $output == *"package db is detached there"* ]]
	on b cmhaltnode
	sed '1a NETWORK_POLLING_INTERVAL 3s' "$NODES/cluster.conf" >next.conf
	chmod 600 next.conf
	on a cmapplyconf -f -C "$PWD/next.conf"
	on a cmruncl
	whole a b
	runs_on a db
	started 'db a'
}

@test "a detached package keeps its lock disk" {
	package db 'fs_name none' 'fs_type tmpfs' 'fs_directory /run/db'
	runs_on a db
	on a cmhaltnode -d
	whole b
	run conf_try b "1a GUARDED_DISK db $PWD/disk"
	[[ $output == *"GUARDED_DISK: cannot change while package db is detached"* ]]
	run conf_try b 's/lock.disk/next.disk/'
	on a cmrunnode
	whole a b
	runs_on a db
	[[ $output == *"while package db is detached on a"* ]]
}

@test "a node is not removed while a package may have left something there" {
	printf '%s\n' '#!/bin/sh' '[ "$1" != stop ]' >stubborn
	chmod 755 stubborn
	package q 'package_type multi_node' 'copies 1' "external_script $PWD/stubborn"
	runs_on a q
	on a cmhaltnode -f || true
	whole b
	run ! conf_try b '/^NODE_NAME a/,/^NODE_NAME b/c NODE_NAME b\nNODE_ID 2'
	echo '#!/bin/sh' >stubborn
	on a cmrunnode
	whole a b
	[[ $output == *"package q may have left something there"* ]]
}

@test "a node is not removed while a package names it, nor added with the address of one" {
	package web 'ip_subnet 10.13.1.0' 'ip_address 10.13.1.3'
	run ! conf_try a "1a GUARDED_DISK other $PWD/disk"$'\n''$a NODE_NAME c\nHEARTBEAT_IP 10.13.1.3\nHEARTBEAT_IP 10.13.2.3'
	[[ $output == *"is an address of package web"* ]]
	on a cmhaltnode -f
	whole b
	runs_on b web
	run ! conf_try b '/^NODE_NAME a/,/^NODE_NAME b/c NODE_NAME b\nNODE_ID 2'
	on a cmrunnode
	whole a b
	[[ $output == *"package web names it"* ]]
}

@test "S5: a node that starts alone learns what a halted one has detached since" {
	package db
	runs_on a db
	on b cmhaltnode
	whole a
	on a cmhaltnode -d
	nodes ask b run
	run -1 on b holdfast cluster override </dev/null
	[[ $output == *"a is not off: its clusterd answers"* ]]
	run -1 on a cmruncl -n a </dev/null
	[[ $output == *"b is not off: its clusterd answers"* ]]
	on b cmruncl -n b </dev/null
	whole b
	nodes is a '.state == "halted"'
	eventually package_is b db '.settled and .state == "detached"'
	on a cmrunnode
	whole a b
	runs_on a db
	started 'db a'
}

@test "a unit stays in the file of a package that has started with it" {
	package db 'service_name slow' 'service_cmd "/bin/sleep 900"' 'service_ready_cmd /bin/false' 'systemd_unit one'
	eventually started 'db a'
	run ! op a package-apply "texts: [$(sed 's/unit one/unit two/' db.conf | jq -Rs .)]"
	[[ $output == *"still uses one"* ]]
}

@test "S5: an agent or a whole control script does not yield to one that needs less proof while its package runs" {
	printf '%s\n' '#!/bin/sh' >control
	chmod 755 control
	package db "run_script $PWD/control" 'service_name slow' 'service_cmd "/bin/sleep 900"' 'service_ready_cmd /bin/false' \
		'takeover_proof all' 'agent_name x' 'agent_type ocf:heartbeat:IPaddr2'
	eventually started 'db a'
	for change in s/IPaddr2/Dummy/ s/run_script/external_script/ /takeover_proof/d '/agent_type/a agent_disks_only yes' 's/agent_name x/agent_name y/'; do
		run ! op a package-apply "texts: [$(sed "$change" db.conf | jq -Rs .)]"
		[[ $output == *"runs, and still"* ]]
	done
	op a package-apply "texts: [$(sed '/agent_type/a agent_parameter nic eth1' db.conf | jq -Rs .)]"
}

@test "S5: a package that runs gives up nothing that its agents use" {
	package db 'service_name slow' 'service_cmd "/bin/sleep 900"' 'service_ready_cmd /bin/false'
	eventually started 'db a'
	printf '%s\n' 'fs_name none' 'fs_directory /run/zero' 'fs_type tmpfs' \
		'agent_name f' 'agent_type ocf:heartbeat:Filesystem' 'agent_parameter device /dev/one' 'agent_parameter directory /two' \
		'agent_name l' 'agent_type ocf:heartbeat:LVM-activate' 'agent_parameter vgname three' 'agent_parameter lvname four' \
		'agent_name i' 'agent_type ocf:heartbeat:IPaddr2' 'agent_parameter ip fd13::101' 'agent_parameter cidr_netmask 64' \
		'agent_name d' 'agent_type ocf:heartbeat:Dummy' 'agent_name last' 'agent_type ocf:heartbeat:Dummy' \
		'agent_name p' 'agent_type ocf:heartbeat:anything' 'agent_parameter pidfile /run/five' \
		'agent_name h' 'agent_type heartbeat:Own' 'agent_parameter is one' \
		'agent_name twin' 'agent_type heartbeat:Own' 'agent_parameter is two' >>db.conf
	op a package-apply "texts: [$(jq -Rs . db.conf)]"
	for change in s:/run/zero:/other: s:/dev/one:/dev/other: 's:/two$:/other:' 's/ three/ other/' 's/ four/ other/' \
		s/five/other/ /five/d '/five/a agent_parameter worker_pid /run/six' \
		s/::101/::102/ '/agent_name last/,+1d' '/agent_name twin/,+2d' '/service_name slow/,+3d'; do
		run ! op a package-apply "texts: [$(sed "$change" db.conf | jq -Rs .)]"
		[[ $output == *"still uses"* ]]
	done
	op a package-apply "texts: [$(sed 's/::101/::0101/; s/netmask 64/netmask 96/' db.conf | jq -Rs .)]"
}

# Its own file stands for one that a log from a backup has lost.
@test "S5: a copy is attached only when the file in the log names all that it uses" {
	package db
	runs_on a db
	op a package-detach
	sed -i '1a takeover_proof all' "$NODES/a/run/packages/db/text"
	op a package-attach
	eventually has_said 'db stays detached on a: it uses takeover_proof'
	package web
	runs_on a web
	package_is b db '.state == "detached"'
	run on b holdfast status
	[[ $output == *'it cannot be attached'* ]]
	added=(web)
	package db 'takeover_proof all'
	runs_on a db
	started 'db a,web a'
	op a package-detach
	echo '#/dev/former' >>"$NODES/a/run/packages/db/text"
	op a package-attach
	eventually has_said 'it uses other guarded disks'
	on a holdfast package give-back --stop db
}

@test "S5: a node that has halted in order is not lost to an override, and keeps its power" {
	package db
	runs_on a db
	on a cmhaltnode -d
	whole b
	nodes power off b
	eventually on a cmruncl -n a --yes </dev/null
	run ! has_said 'lost: a'
	runs_on a db
	started 'db a'
	nodes power on b
	whole a b
}

@test "a node that is frozen without quorum can be halted" {
	package db
	runs_on a db
	nodes away lock a
	nodes power off b
	await a '.quorate | not'
	op a halt 'wait_ms: 1' || true
	eventually has_said 'package db has stopped on a'
	await a '.state == "halted"'
	# shellcheck disable=SC2034 # the teardown has no cluster to remove it from
	added=()
}
