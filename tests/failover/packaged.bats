#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# packaged.bats - packaged on two machines: the classic drills, and daemons that die under a package.

# shellcheck disable=SC2154 # run sets $output

bats_require_minimum_version 1.5.0
load cluster

setup_file() { cluster_begin 2; }

needs_db=('dependency_name db' 'dependency_condition db = up')

@test "drill: the main process is killed, is restarted, and then the package moves" {
	package db 'service_restart 1'
	runs_on a db
	service_kill a db
	eventually started 'db a,db a'
	runs_on a db
	service_kill a db
	runs_on b db
	package_is b db '.nodes[0] | .failure == "service" and (.switching | not)'
	run ! op b package-move 'name: "db"'
	[[ $output == *"has nowhere to go"*failed* ]]
}

@test "drill: moved by hand, with what needs it; a preview moves nothing" {
	package db
	package web "${needs_db[@]}"
	runs_on a web
	run -0 op b package-move 'name: "db", preview: true'
	[ "$(jq -r '[.steps[] | "\(.action) \(.package)"] | join(",")' <<<"$output")" = "stop web,stop db,start db,start web" ]
	for wrong in 'preview: 1' 'preview: "true"' 'nodes: 2' 'node: "a"'; do
		run ! op b package-stop "name: \"web\", $wrong"
		[[ $output == *'"cause":"config"'* ]]
	done
	package_is a db '.settled and .on == ["a"]'
	run ! op b package-stop 'name: "db"'
	[[ $output == *"is needed by web"* ]]
	op b package-move 'name: "db"'
	runs_on b web
	started 'db a,web a,db b,web b'
}

@test "start and promotion get the view as their fencing token; no package changes its type while it runs" {
	# shellcheck disable=SC2016
	printf '%s\n' '#!/bin/sh' "echo \$1 \$HOLDFAST_EPOCH >>$PWD/tokens" 'exec /usr/lib/ocf/resource.d/heartbeat/Stateful "$1"' >agent
	chmod 755 agent
	printf '%s\n' 'package_name m' 'package_type promotable' 'agent_name m' "agent_type ocf:$PWD/agent" \
		'agent_monitor_timeout 100' >m.conf
	added=(m)
	on a holdfast package add m.conf
	grep -x "start $(status_of a .epoch)" tokens
	local before
	before=$(status_of a .epoch)
	nodes restart b clusterd
	await a ".epoch > $before"
	whole a b
	: >tokens
	on a cmhaltpkg -n "$(nodes ask a packages '"name":"m"' | jq -r '.packages[0].nodes[] | select(.state == "promoted").name')" m
	eventually grep ^promote tokens
	[ "$(sed -n 's/^promote //p' tokens)" -gt "$before" ]
	sed -i s/promotable/multi_node/ m.conf
	run ! on a holdfast package add --replace m.conf
	[[ $output == *'cannot change its type'* ]]
}

@test "S11: a package is not moved from under a dependant in maintenance" {
	package db
	package web "${needs_db[@]}"
	runs_on a web
	op a package-set 'name: "web", maintenance: true'
	run ! op a package-move 'name: "db"'
	[[ $output == *'would take web along'* ]]
	run ! op a package-stop 'name: "db"'
	[[ $output == *'is needed by web'* ]]
	run ! on a holdfast package stop --with-dependants db
	[[ $output == *'by web, which would stay there'* ]]
	op a package-set 'name: "web", maintenance: false'
	op a package-move 'name: "db"'
	runs_on b web
	run -0 on a holdfast package stop --with-dependants db
	[[ $output == *'Package web is '*'Package db is halted'* ]]
}

@test "live detach keeps the promoted copy, and the address that follows it" {
	local first other
	added=(ip m)
	on a holdfast package add m --set package_type=promotable --agent ocf:heartbeat:Stateful
	on a holdfast package add ip --address 10.13.1.150 --set dependency_name=m --set 'dependency_condition=m = promoted'
	first=$(op a packages 'name: "ip"' | jq -r '.packages[0].on[0]')
	other=$(tr ab ba <<<"$first")
	on "$first" holdfast package detach
	whole "$other"
	package_is "$other" m '.settled and ([.nodes[].state] | sort) == ["detached", "running"]'
	package_is "$other" ip ".settled and .on == [\"$first\"]"
	on "$first" holdfast package attach
	on a cmhaltcl -d
	on a cmruncl
	runs_on "$first" ip
	eventually package_is a m '.settled and ([.nodes[].state] | sort) == ["promoted", "running"]'
	[ "$(said | grep -c 'package m is being promoted')" = 1 ]
	run ! has_said 'package (m|ip) (is being demoted|stops|has failed)'
}

@test "drill: a node is halted, and its packages move in order and stay there" {
	package db
	package web "${needs_db[@]}"
	runs_on a web
	op a halt
	runs_on b web
	op a run
	whole a b
	runs_on b db
	started 'db a,web a,db b,web b'
	run ! has_said 'is lost|reset'
}

@test "drill: a node dies, and its package waits for the proof" {
	package db
	runs_on a db
	nodes power off a
	runs_on b db
	said | grep -E 'watchdog has reset|db starts on b' | head -1 | grep watchdog
	nodes power on a
	whole a b
	started 'db a,db b'
}

@test "drill: the network is pulled, and the loser stops by itself" {
	package db
	runs_on a db
	nodes away lock a
	nodes cut a b
	runs_on b db
	has_said 'package db stops on a'
	nodes back lock a
	nodes heal a b
	nodes power on a
	whole a b
}

db_with_bad_stop() {
	# shellcheck disable=SC2016
	printf '%s\n' '#!/bin/sh' '[ $1$SG_NODE != stopa ]' >script
	chmod +x script
	package db "external_script $PWD/script"
	runs_on a db
}

@test "S5: a loser whose halt script fails is reset before its package moves" {
	db_with_bad_stop
	nodes away lock a
	nodes cut a b
	runs_on b db
	nodes back lock a
	nodes heal a b
	nodes power on a
	whole a b
	said | grep -E 'a: reset by|db starts on b' | head -1 | grep reset
}

@test "a halt script that fails while its node halts moves nothing, and the command says so" {
	db_with_bad_stop
	run on a cmhaltnode -f
	op a run
	whole a b
	[[ $status == 1 && $output == *'db did not stop in order'* ]]
	package_is b db '.state == "failed" and (.auto_run | not)'
	on a holdfast package start db
	run on b cmhaltcl -f
	on a cmruncl
	whole a b
	[[ $status == 1 && $output == *'db did not stop in order'* ]]
	started 'db a,db a'
}

@test "S11: what a failed halt has left holds a rival back, until the admin clears it" {
	local next='cmmodpkg -e -n a db'
	db_with_bad_stop
	package rival 'priority 1' 'dependency_name db' 'dependency_condition db = down' 'dependency_location all_nodes'
	eventually package_is b db '.nodes[0].leftovers'
	package_is b rival '.settled and .on == []'
	on b holdfast package why rival | grep "$next"
	on b holdfast package list db | grep "$next"
	run on b holdfast status
	[[ $output == *'it did not stop cleanly on a'* ]]
	on b cmmodpkg -e -n b db
	package_is b db '.nodes[0].leftovers'
	on b cmmodpkg -e -n a db
	eventually started 'db a,rival a'
}

@test "S11: break-glass needs a word for what a failed halt has left, and give-back waits for the log" {
	local glass=(on b holdfast package break-glass -y db) mark=$NODES/b/state/packages/db.left
	db_with_bad_stop
	op a package-stop 'name: "db"'
	eventually test -e "$mark" -a -e "$NODES/a/state/packages/db.left"
	on a cmhaltcl -f
	# Fresh daemons know nothing of the log. First b knows nothing at all, and then it alone knows.
	nodes stop a
	nodes start a
	mv "$mark" .
	nodes stop b
	nodes start b
	is_warned() { "${glass[@]}" --preview 2>&1 | grep -E 'left something|Would start'; }
	await a true && await b true
	eventually is_warned >told
	mv db.left "$mark"
	rm "$NODES/a/state/packages/db.left"
	run "${glass[@]}" <<<a
	local refusal="$status $output"
	[ "$status" = 0 ] || "${glass[@]}" <<<'a is clear'
	on a cmruncl
	whole a b
	run on b holdfast package give-back db
	on b cmmodpkg -e -n a db
	on b holdfast package give-back db
	grep 'left something on a' told
	[[ $refusal == 1*'db, or one that may clash with it, may have left something on a'* ]]
	[[ $status == 1 && $output == *'still runs by hand'*'cmmodpkg -e -n'* ]]
	eventually package_is b db '.state == "running"'
	eventually test ! -e "$mark"
}

@test "S11: a stop by hand that fails is told, and reaches the log" {
	db_with_bad_stop
	on a cmhaltnode -d
	run on a holdfast package give-back --stop db
	op a run
	whole a b
	[[ $status == 1 && $output == *'db did not stop in order'*'exit status 1'* ]]
	eventually package_is b db '.state == "failed" and .nodes[0].leftovers'
}

@test "packaged is killed at any point, and takes up what runs" {
	package db
	for node in b a b a; do
		eventually op a package-move "name: \"db\", node: \"$node\""
		for victim in a b; do nodes kill $victim packaged && nodes start $victim packaged; done
		runs_on $node db
	done
	: >services.trace
	nodes kill a packaged
	nodes start a packaged
	nodes restart a clusterd
	runs_on a db
	started ''
	on a kill -0 "$(<db.a.pid)"
}

@test "also between an order and its bell" {
	package db
	runs_on a db
	folder=$NODES/a/run/packages/db
	mv "$folder"/bell{,.away}
	op a package-move 'name: "db"'
	eventually has_said 'package db stops on a'
	nodes kill a packaged
	mv "$folder"/bell{.away,}
	nodes start a packaged
	runs_on b db
}

@test "S1: a package whose keepers keep ending is not OK" {
	package db
	runs_on a db
	echo nobody >"$NODES/a/state/node-name"
	on a pkill -KILL -x holdfast-keeper
	run eventually eval "on b holdfast status --json | grep -q 'its keeper on a keeps exiting'"
	rm "$NODES/a/state/node-name"
	[ "$status" = 0 ]
	eventually eval "nodes ask a packages-here | jq -e '.unkept == []'"
}

@test "no daemon stays in the folder in which it was started, for a stop there would kill it" {
	local name
	nodes stop b packaged
	nodes kill b clusterd
	on b env --chdir=/run "$BATS_TEST_DIRNAME/../cluster/nodes.sh" daemons start clusterd packaged
	await b .quorate
	eventually on b holdfast package list
	for name in clusterd packaged; do
		[ "$(on b readlink "/proc/$(on b pgrep -ox "$name")/cwd")" = / ]
	done
}

@test "S12: packaged is the node of its clusterd, whatever the machine calls itself now" {
	package db
	runs_on a db
	echo a >"$NODES/b/state/node-name"
	nodes restart b packaged
	eventually package_is b db true
	rm "$NODES/b/state/node-name"
	eventually has_said 'b: packaged: this node is b, and now calls itself a'
	op b package-move 'name: "db"'
	runs_on b db
	started 'db a,db b'
}

@test "a node without packaged keeps what it runs, and is planned without" {
	package db
	runs_on a db
	nodes kill a packaged
	run on b holdfast package maintain db
	local early="$status $output"
	op b package-set 'name: "db", maintenance: false'
	op b package-apply 'texts: ["package_name web\nnode_name a\nnode_name b\nservice_name w\nservice_cmd \"/bin/sleep 900\"\n"]'
	added+=(web)
	runs_on b web
	has_said 'packaged does not answer'
	run op b package-set 'name: "db", maintenance: true'
	nodes start a packaged
	[[ $output == *'is on a, whose packaged does not answer'* && $early == 1*packaged* ]]
	eventually package_is b db '.nodes[0].untold | not'
	runs_on a db
	started 'db a'
}

@test "S5: a write from an old table or an old view is refused" {
	package db
	runs_on a db
	nodes kill b packaged
	facts=$(op b table-get | jq -c '.facts | {epoch, version, entries: "001f0000"}')
	nodes start b packaged
	for stale in epoch version; do
		members=$(jq -c ".$stale -= 1" <<<"$facts")
		run ! op b table-put "${members:1:-1}"
		[[ $output == *"has changed"* ]]
	done
}

table_facts() { op b table-get | jq -c '.facts | {op: "table-put", epoch, version, entries: "001f0000"}'; }

@test "live detach: all daemons stop, the service goes on, and nobody takes it over" {
	package db
	runs_on a db
	op a package-detach
	eventually package_is b db '.state == "detached"'
	run ! op b package-forget 'name: "db", node: "a"'
	[[ $output == *'that is down, or has rebooted'* ]]
	nodes stop a
	whole b
	package_is b db '.settled and .state == "detached"'
	nodes start a
	whole a b
	runs_on a db
	started 'db a'
	service_kill a db
	runs_on b db
}

@test "S12: a node that comes back without its detached package needs an operator's word" {
	package db
	runs_on a db
	on a cmhaltnode -d
	nodes power off a
	nodes power on a
	eventually op a run
	whole a b
	eventually package_is b db '.nodes[0].unseen'
	on b holdfast package why db | grep 'holdfast package forget'
	on b holdfast package list db | grep ' unknown .*before a rebooted; to confirm its end: holdfast package forget'
	on b holdfast status | tr -s ' \n' ' ' | grep 'holdfast package forget db a'
	on a holdfast package attach 2>&1 | grep 'holdfast package forget db a'
	run ! on b holdfast package forget db a <<<yes
	started 'db a'
	on b holdfast package forget db a <<<a
	runs_on a db
}

@test "in maintenance a dead service moves nothing, and is started again afterwards" {
	package db
	runs_on a db
	op a package-set 'name: "db", maintenance: true'
	op a package-set 'name: "db", maintenance: null, enabled: null'
	service_kill a db
	is_down() { op a package-here 'name: "db"' | grep '"status":"down"'; }
	eventually is_down
	package_is a db '.settled and .on == ["a"]'
	op a package-set 'name: "db", maintenance: false'
	eventually started 'db a,db a'
}

@test "a cluster that starts waits for the first node of a package" {
	package db
	runs_on a db
	op a halt
	runs_on b db
	op b halt
	op a run
	op b run
	runs_on a db
	whole a b
	started 'db a,db b,db a'
}

@test "files and flags outlast a power cut of all nodes" {
	package db
	package web
	runs_on a web
	op a package-stop 'name: "web"'
	nodes power off a b
	nodes power on a b
	whole a b
	eventually package_is a db '.state == "running" and .settled'
	package_is b web '.halted and .on == []'
	eventually grep 'package_name.db' "$NODES/b/state/packages/db.conf"
}

@test "S5: a detached package stays detached when the halted nodes meet for cmapplyconf" {
	package db
	runs_on a db
	on a cmhaltcl -d
	printf '%s\n' 'package_name later' 'node_name b' 'auto_run no' >later.conf
	on a cmapplyconf -f -P later.conf
	added+=(later)
	# Without its packaged, a cannot correct what the log says.
	nodes kill a packaged
	on a cmruncl
	op a halt
	whole b
	eventually package_is b db '.settled and (.nodes[0].up | not)'
	package_is b db '.state == "detached"'
	nodes start a packaged
	op a run
	whole a b
	runs_on a db
	started 'db a'
}
