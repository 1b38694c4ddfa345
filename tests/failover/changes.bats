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

@test "S11: a standby closes the empty mount points of a disk, though the package has never run there" {
	on b sh -ec 'mkdir -p /run/bare/full /run/bare/mounted; touch /run/bare/full/file; mount -t tmpfs admin /run/bare/mounted'
	package idle 'auto_run no' 'fs_name /dev/idle1' 'fs_directory /run/bare/full' 'fs_name /dev/idle2' 'fs_directory /run/bare/mounted' \
		'fs_name /dev/idle3' 'fs_directory /run/bare/full/inner' 'fs_name /dev/idle4' 'fs_directory /run/bare/new'
	is_closed() { on b lsattr -d /run/bare/new | grep -q '^-*i'; }
	eventually is_closed
	on b sh -ec 'touch /run/bare/full/more /run/bare/mounted/file; test ! -e /run/bare/full/inner; umount /run/bare/mounted'
}

@test "status tells of a seal that is left, unless a mount covers it" {
	package boxed
	on b mount --mkdir -t tmpfs -o ro holdfast-seal /run/volume/_data
	on a holdfast status >sealed || true
	on b mount -t tmpfs data /run/volume/_data
	on a holdfast status >covered || true
	on b umount /run/volume/_data /run/volume/_data
	grep -E 'volume +b +sealed +/run/volume/_data' sealed
	run ! grep sealed covered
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
	# These machines have no systemd, and a start first asks whether the unit runs.
	sed -i '1a case $1 in show) exec printf "LoadState=loaded\\nActiveState=inactive\\nJob=\\n" ;; esac' "$NODES/bin/systemctl"
	package db 'service_name slow' 'service_cmd "/bin/sleep 900"' 'service_ready_cmd /bin/false' 'systemd_unit one'
	eventually started 'db a'
	run ! op a package-apply "texts: [$(sed 's/unit one/unit two/' db.conf | jq -Rs .)]"
	[[ $output == *"still uses one"* ]]
}

@test "S11: systemd on each node demands a permit for a package's unit, before the package starts" {
	local file=/run/systemd/system.attached/orders.service.d/zz-holdfast.conf
	sed -i "1a case \$1 in show) exec printf 'LoadState=loaded\\\\nActiveState=inactive\\\\nJob=\\\\n' ;; daemon-reload) \\
		echo \$HOSTNAME >>$PWD/reloads; while [ -e $PWD/slow ]; do sleep 0.05; done; exit ;; esac" "$NODES/bin/systemctl"
	touch slow
	on a mkdir -p /run/systemd/system
	on b mkdir -p /run/systemd/system
	package db 'service_name slow' 'service_cmd "/bin/sleep 900"' 'service_ready_cmd /bin/false' 'systemd_unit orders'
	package other
	eventually started 'other a'
	eventually grep -qx b reloads
	run ! has_said 'package db starts'
	rm slow
	eventually started 'other a,db a'
	on b grep -Fx 'AssertPathExists=|/run/holdfast/units/%n' $file
	on b grep -Fx 'AssertPathExists=|!/var/lib/holdfast/cluster.conf' $file
	on a holdfast package stop db
	op a package-delete 'name: "db"'
	added=(other)
	eventually on b test ! -e "${file%/*}"
	eventually on b test ! -e /run/holdfast/units/.unread
	on a rm -r /run/systemd
	on b rm -r /run/systemd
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

# b halts last, so it forms the cluster before a is in.
@test "S5: a cluster that forms does not start what another node runs by hand" {
	package db
	package web
	runs_on a web
	eventually test -e "$NODES/a/state/packages/db.conf" -a -e "$NODES/b/state/packages/web.conf"
	op a halt
	runs_on b db
	runs_on b web
	op b halt
	on a holdfast package break-glass -y db </dev/null
	on b holdfast package break-glass -y web </dev/null
	on a cmruncl
	eventually package_is b db '.settled and .state == "detached" and .on == ["a"]'
	eventually package_is a web '.settled and .state == "detached" and .on == ["b"]'
	run ! on b holdfast package maintain db
	[[ $output == *'is not attached on a'* ]]
	rm "$NODES/b/state/packages/db.conf"
	for node in a b; do
		run ! on $node holdfast lock run db -- true
		[[ $output == *'its package may run: it was started by hand on a'* ]]
	done
	on a holdfast package give-back db
	on b holdfast package give-back web
	on b holdfast lock run db -- true
	runs_on a db
}

# glass_ready [LINE...]: db is known on both nodes, and they are halted
glass_ready() {
	package db "$@"
	runs_on a db
	eventually test -e "$NODES/a/state/packages/db.conf" -a -e "$NODES/b/state/packages/db.conf"
	on a cmhaltcl -f
}

@test "S1: what runs by hand on a member without packaged is not started again" {
	glass_ready
	on a holdfast package break-glass -y db </dev/null
	nodes kill a packaged
	on b cmruncl
	eventually package_is b db '.settled and .on != []'
	nodes start a packaged
	package_is b db '.state == "detached" and .on == ["a"]'
	eventually on a holdfast package give-back db
	started 'db a,db a'
}

@test "S11: nothing starts beside what a stop by hand has left on a member without packaged" {
	printf '%s\n' '#!/bin/sh' "! rm $PWD/fail.\$1" >hook
	chmod 755 hook
	glass_ready "external_script $PWD/hook"
	on b holdfast package break-glass -y db </dev/null
	touch fail.stop
	run ! on b holdfast package give-back --stop db
	nodes ask a run
	run ! on b holdfast package break-glass -y db </dev/null
	local refusal=$output
	nodes kill b packaged
	on a cmruncl
	eventually package_is a db '.settled and (.nodes[1].leftovers or .state == "running")'
	nodes start b packaged
	started 'db a,db b'
	[[ $refusal == *'a may run db'* ]]
}

@test "S11: a start by hand asks about the leftovers of a package that excludes it" {
	printf '%s\n' '#!/bin/sh' '[ "$1" != stop ]' >stubborn
	chmod 755 stubborn
	package db 'priority 1' "external_script $PWD/stubborn"
	runs_on a db
	package trial 'auto_run no' 'dependency_name db' 'dependency_condition db = down' 'dependency_location all_nodes'
	eventually test -e "$NODES/b/state/packages/trial.conf"
	run ! on a holdfast package stop db
	on a cmhaltcl -f || true
	run on b holdfast package break-glass -y trial </dev/null
	on a cmruncl
	whole a b
	[[ $output == *'may have left something on a'* ]]
}

@test "S12: a node has rebooted without its detached package: a start by hand needs a word, and is not forgotten for it" {
	package db
	runs_on a db
	on a cmhaltnode -d
	nodes power off a
	nodes power on a
	whole a b
	forget_says() { op b package-forget 'name: "db", node: "a", preview: true' | grep "$1"; }
	eventually forget_says '"unseen":true'
	eventually test -e "$NODES/b/state/packages/db.detached" -a -e "$NODES/a/state/packages/db.conf"
	on b cmhaltcl -f
	run ! on b holdfast package break-glass -y db </dev/null
	[[ $output == *'no proof that the earlier boot of a has ended'* ]]
	on a holdfast package break-glass -y db <<<a
	nodes kill a packaged
	on b cmruncl
	eventually forget_says 'is not detached'
	nodes start a packaged
	eventually on a holdfast package give-back db
}

@test "S5: a start by hand claims first, and then yields to the claim of another node" {
	glass_ready
	exec {on_a}>"$NODES/a/run/packages/.claim" {on_b}>"$NODES/b/run/packages/.claim"
	flock -x "$on_b"
	on b holdfast package break-glass -y db </dev/null >refusal 2>&1 {on_a}>&- {on_b}>&- &
	local glass=$!
	is_held_up() { on b sh -c 'ls -l /proc/[0-9]*/fd' 2>&1 {on_a}>&- {on_b}>&- | grep /.claim || ! kill -0 $glass; }
	eventually is_held_up
	flock -s "$on_a"
	flock -u "$on_b"
	wait $glass || true
	exec {on_a}>&- {on_b}>&-
	on a cmruncl
	grep 'somebody is starting a package by hand' refusal
	runs_on a db
}

@test "S5: a start by hand is refused if a node falls silent before the last look" {
	glass_ready
	exec {on_b}>"$NODES/b/run/packages/.claim"
	flock -x "$on_b"
	on b holdfast package break-glass -y db </dev/null >refusal 2>&1 {on_b}>&- &
	local glass=$!
	is_at_claim() { on b sh -c 'ls -l /proc/[0-9]*/fd' 2>&1 {on_b}>&- | grep /.claim || ! kill -0 "$glass"; }
	eventually is_at_claim
	nodes stop a clusterd
	flock -u "$on_b"
	exec {on_b}>&-
	! wait "$glass" || on b holdfast package give-back --stop db
	nodes start a clusterd
	await a true
	on a cmruncl
	grep 'a has fallen silent meanwhile' refusal
	grep 'gives up starting package db by hand on b: a has fallen silent' "$NODES/b/state/events"*
	runs_on a db
}

@test "S5: a cluster that forms during a start by hand waits for its outcome" {
	glass_ready
	exec {claim}>"$NODES/a/run/packages/.claim"
	flock -s "$claim"
	on b cmruncl
	is_decided() { ! started 'db a' || { has_said 'nothing starts on a: somebody' && has_said 'nothing starts on b: somebody'; }; }
	eventually is_decided
	run on a "$HOLDFAST_BUILD/tests/keeper_ask" start db running by_hand=1 <db.conf
	flock -u "$claim"
	exec {claim}>&-
	whole a b
	[ "$status" = 0 ]
	eventually on a holdfast package give-back db
	runs_on a db
	started 'db a,db a'
}

@test "S5: nothing starts while a member has yet to tell the log what runs there by hand" {
	package db 'auto_run no'
	nodes signal STOP a packaged
	on a "$HOLDFAST_BUILD/tests/keeper_ask" start db running by_hand=1 <db.conf
	nodes kill b packaged
	nodes start b packaged
	eventually package_is b db true
	op b package-start 'name: "db", nodes: ["b"]' || true
	is_settled() { has_said 'package db starts|nothing starts on b' || package_is b db '.on != []'; }
	eventually is_settled
	nodes signal CONT a packaged
	eventually on a holdfast package give-back db
	started 'db a'
}

@test "S5: the entry of a former copy does not hide one that runs by hand" {
	local ask=$HOLDFAST_BUILD/tests/keeper_ask
	package db
	runs_on a db
	nodes signal STOP a packaged
	on a "$ask" tell db halted
	starts_by_hand() { on a "$ask" start db running by_hand=1 <db.conf; }
	eventually starts_by_hand
	nodes kill b packaged
	nodes start b packaged
	eventually has_said 'nothing starts on b'
	nodes signal CONT a packaged
	eventually on a holdfast package give-back db
	started 'db a,db a'
}

# glass_unheard: a is halted and runs db by hand, and b goes on without knowing that. break-glass would refuse.
glass_unheard() {
	op a halt
	whole b
	on a "$HOLDFAST_BUILD/tests/keeper_ask" start db running by_hand=1 <db.conf
	eventually started 'db a'
}

@test "S5: nothing starts until a node that joins has told what it runs" {
	package db 'auto_run no'
	glass_unheard
	nodes kill a packaged
	op a run
	members a b
	op b package-start 'name: "db", nodes: ["b"]' || true
	eventually package_is b db '.settled and .on != []'
	nodes start a packaged
	eventually on a holdfast package give-back db
	started 'db a'
}

@test "S5: a package that the cluster has started too is not given back" {
	package db 'auto_run no'
	glass_unheard
	op b package-start 'name: "db", nodes: ["b"]'
	runs_on b db
	rm twice
	# It would stop its copy.
	nodes kill b packaged
	op a run
	whole a b
	eventually package_is a db '.nodes[0].state == "detached"'
	run op a package-adopt 'name: "db"'
	nodes start b packaged
	[[ $output == *'runs on b too'* ]]
	on a holdfast package give-back --stop db
}

@test "S5: a copy that uses what the log does not name is not given back" {
	package db 'auto_run no'
	printf '%s\n' 'fs_name none' 'fs_directory /run/former' 'fs_type tmpfs' | cat db.conf - |
		on a "$HOLDFAST_BUILD/tests/keeper_ask" start db running by_hand=1
	eventually started 'db a'
	run on a holdfast package give-back db
	on a holdfast package give-back --stop db
	[[ $status == 1 && $output == *'from an old file'*'give-back --stop db'* ]]
}

@test "S5: nor is one that needs more proof than the log says" {
	package db 'auto_run no'
	sed '1a takeover_proof all' db.conf | on a "$HOLDFAST_BUILD/tests/keeper_ask" start db running by_hand=1
	eventually started 'db a'
	run on a holdfast package give-back db
	on a holdfast package give-back --stop db
	[[ $status == 1 && $output == *'uses takeover_proof'* ]]
}

@test "S5: nor one of another type" {
	package db 'auto_run no'
	sed '1a package_type multi_node' db.conf | on a "$HOLDFAST_BUILD/tests/keeper_ask" start db running by_hand=1
	eventually started 'db a'
	run on a holdfast package give-back db
	on a holdfast package give-back --stop db
	[[ $status == 1 && $output == *'another package_type'* ]]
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

@test "S5: nothing starts beside a copy that runs by hand from a file that the log lacks" {
	package db 'auto_run no'
	op a halt
	whole b
	sed s/package_name.db/package_name\ former/ db.conf | on a "$HOLDFAST_BUILD/tests/keeper_ask" start former running by_hand=1
	eventually started 'db a'
	nodes kill b packaged
	nodes start b packaged
	eventually op b package-start 'name: "db", nodes: ["b"]'
	eventually has_said 'nothing starts on b: package former runs by hand on a'
	run on b holdfast status
	[[ $output == *'held up'*'package former runs by hand'* ]]
	started 'db a'
	on a holdfast package give-back --stop former
	runs_on b db
	op a run
	whole a b
}

@test "S5: a copy with another lock, or with an address of cmmodnet, is not given back" {
	printf '%s\n' '#!/bin/sh' 'case $1 in start) o=-a ;; stop) o=-r ;; *) exit ;; esac' 'cmmodnet $o -i 10.13.1.61 10.13.1.0' >script
	chmod 755 script
	package db 'auto_run no' "external_script $PWD/script"
	for cause in '1 another lock' '0 cmmodnet'; do
		on a "$HOLDFAST_BUILD/tests/keeper_ask" start db running by_hand=1 "lock_sum=${cause%% *}" <db.conf
		on a "$HOLDFAST_BUILD/tests/keeper_ask" await db 'running*'
		run on a holdfast package give-back db
		on a holdfast package give-back --stop db
		[[ $status == 1 && $output == *"${cause#* }"*'give-back --stop db'* ]]
		eventually package_is a db '.settled and .on == []'
	done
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
