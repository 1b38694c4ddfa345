#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# status_cluster.bats - what the commands that look at a cluster make of answers that are made up.
# With real daemons: tests/cluster/story.bats.

bats_require_minimum_version 1.5.0
load ../wait.bash

setup() {
	dir=$BATS_TEST_TMPDIR
	export PATH=$HOLDFAST_BIN:$PATH HOLDFAST_STATE_DIR=$dir HOLDFAST_CLUSTERD_SOCKET=$dir/sock \
		HOLDFAST_LOCKD_SOCKET=none HOLDFAST_WATCHDOG_SOCKET=$dir/none
	umask 077
	echo a >"$dir/node-name"
	printf '%s\n' 'CLUSTER_NAME demo' "FENCE_HISTORY $dir/history" 'QS_HOST 10.0.0.9' \
		'NODE_NAME a' 'HEARTBEAT_IP 10.0.0.1' 'NODE_NAME b' 'HEARTBEAT_IP 10.0.0.2' >"$dir/cluster.conf"
	jq -Rs '{text: .}' "$dir/cluster.conf" >"$dir/a.public-config"
	echo '{}' >"$dir/a.subscribe"
	"$BATS_TEST_DIRNAME/clusterd_canned.py" "$dir/sock" "$dir" 3>&- &
	daemon=$!
	eventually test -S "$dir/sock"
}

teardown() {
	kill "$daemon"
	wait "$daemon" || true
}

# canned FILTER [FILTER FOR b]: both answer as in a healthy cluster, changed by the filters
canned() {
	local -A own=([a]=. [b]=${2:-.})
	for node in a b; do
		jq -n --arg me $node '{cluster: "demo", name: $me, state: "member", quorate: true, epoch: 2,
			coordinator: "a", members: ["a", "b"], lost: [], config: {in_force: true},
			watchdog: {state: "renewed", timeout_ms: 2000, proof: "hardware"},
			arbiters: [{kind: "server", name: "qs", state: "up", in_view: true}],
			nodes: [{name: ("a", "b"), votes: 1, state: "member", replica: true, reset_ms: 13000}
				| .channels = [select(.name != $me) | {name: "lan1", state: "up"}]]}'" | $1 | ${own[$node]}" >"$dir/$node.status"
	done
}

# says STATE [TEXT...]: the headline and its exit status; the texts follow in this order
says() {
	local -A exits=([OK]=0 [DEGRADED]=1 [UNPROTECTED]=4 [DOWN]=4)
	run holdfast status
	echo "$output"
	[ "${lines[0]}" = " state:  $1" ]
	[ "$status" -eq "${exits[${1%% *}]}" ]
	output=$(tr -s ' ' <<<"$output")
	for text in "${@:2}"; do
		[[ $output == *"$text"* ]]
		output=${output#*"$text"}
	done
}

lost='.members = ["a"] | .lost = ["b"] | .nodes[1].state = "lost"'
# What follows the verdict while a is alone, if nothing else is as bad.
alone='if a died: it is the only member'

@test "an arbiter that answers with another store is named" {
	canned . '.arbiters[0].in_view = false'
	says UNPROTECTED 'on b it is not the same disk or server'
}

@test "what if a node died: who goes on, by which proof, and when" {
	canned '.watchdog.doubt = "is a virtual machine"'
	says OK 'IF IT DIED NOW' 'a takeover b would keep quorum' 'fenced by its watchdog' 'on a timeout alone'
	[ "$(holdfast status | sed -n '/^IF IT DIED NOW/,/^$/p' | wc -L)" -le 100 ]
	holdfast status --json | jq -e '.parts[-1].proofs[0] | .least_ms > 13000 and .most_ms > .least_ms'
}

@test "no takeover is promised by a watchdog that the view does not rely on" {
	canned '.nodes[].reset_ms = null'
	says UNPROTECTED 'if one of a,b died: nothing could fence it' 'a waits'
}

@test "faults that only the other node sees" {
	canned . '.arbiters[0] += {state: "down", why: "refused"}'
	says UNPROTECTED 'if a died:' 'arbiter 1: it cannot be reached from b: refused' 'other nodes reach it; on b' 'a outage' 'b takeover'
	canned '.members = ["a"] | .nodes[1].state = "joining"' '.state = "joining" | .quorate = false | .arbiters[0].state = "down"'
	run holdfast status
	[[ $output == *'node b: it is joining'* && $output != *'arbiter 1:'* ]]
	canned . '.nodes[0].channels[0].state = "degraded"'
	says DEGRADED 'channel lan1: heartbeats are lost: degraded from b to a'
	canned . '.nodes[0] += {just_met: true} | .nodes[0].channels[0].state = "degraded"'
	says OK
	canned . '.nodes[0] += {just_met: true} | .nodes[0].channels[0].state = "down"'
	says DEGRADED 'channel lan1: heartbeats are lost: down from b to a'
	canned . '.interfaces = [{name: "eth1", state: "down", why: "no carrier"}]'
	says DEGRADED 'interface b:eth1: it is down: no carrier'
	rm "$dir/b.status"
	says UNPROTECTED 'node b: it does not answer commands'
}

@test "a standby that has lost its vote leaves the cluster UNPROTECTED" {
	canned '.nodes[1] += {slow: true, replica: false}'
	says UNPROTECTED 'if a died:' 'on b: free space' 'node b: its own disk is slow or full' 'a outage' 'b takeover'
}

@test "a member whose vote waits for the arbiter is not said to lag" {
	canned '.nodes[1].replica = false'
	says UNPROTECTED 'node b: it lags behind the log'
	canned '.nodes[1].replica = false | .arbiters[0] += {state: "down", why: "refused"}'
	run holdfast status
	[[ $output == *'node b: it gets its vote when the arbiter is back'* ]]
}

@test "a lost node shows what is unproven, and whether that ends by itself" {
	canned "$lost"' | .nodes[1].proof = {data: "reservation"}'
	says UNPROTECTED "$alone" 'given up its addresses, processes' 'data by reservation'
	canned "$lost"' | .nodes[1].fencing = [{means: "power", failures: 0}]'
	says UNPROTECTED "$alone" 'fencing by power is under way'
	canned "$lost"' | .nodes[1].reset_in_ms = 17200'
	says UNPROTECTED "$alone" 'its watchdog will have reset it in 18 s'
	canned "$lost"' | .nodes[1] += {reset_ms: null, fencing: [{means: "power", failures: 3, why: "no answer"}]}'
	says UNPROTECTED 'data, addresses, processes; fencing by power has failed 3 time(s): no answer' 'holdfast cluster confirm b'
}

@test "status tells of the view that was made while it waited for a dead member" {
	canned "$lost | .epoch = 3"
	mv "$dir/a.status" "$dir/a.status.next"
	canned .
	rm "$dir/b.status"
	says UNPROTECTED "$alone" 'node b: it was lost'
}

@test "a member that is back after a crash is UNPROTECTED once its ejection keeps failing" {
	local back='.lost = ["b"] | .guards = 1 | .nodes[1].fencing = [{means: "reservation", failures: 2, why: "no path"}]'
	canned "$back"
	run holdfast status --json
	jq -e '.findings[] | select(.cause | test("back after a crash")) | .level == "DEGRADED"' <<<"$output"
	canned "$back | .nodes[1].fencing[0].failures = 6"
	says UNPROTECTED 'back after a crash; fencing by reservation has failed 6 time(s): no path' 'until its old key is ejected'
	[[ $output != *'switch it off'* ]]
	canned '.lost = ["a", "b"] | .nodes[].reset_ms = null'
	says UNPROTECTED 'no watchdog proves that it has really rebooted' 'holdfast cluster confirm a'
	[[ $output != *'confirm a,b'* ]]
}

@test "a node that is gone is one cause: its channels are none, and its fence tests are not denied" {
	sed -i '/^HEARTBEAT_IP 10.0.0.1/a FENCE_LEVEL 1 bmc' "$dir/cluster.conf"
	printf '%s\n' 'FENCE_DEVICE bmc' 'FENCE_AGENT fence_testing' >>"$dir/cluster.conf"
	echo '{"records": []}' >"$dir/a.fences"
	canned '.quorate = false | .why = "a waits for b" | .nodes[0].has_power = true | .nodes[].channels[].state = "down"'
	rm "$dir/b.status"
	says UNPROTECTED 'a waits for b'
	[[ $output == *'no node answers that could have tested it'* && $output != *'check cables'* ]]
}

@test "a new node has to test the fence devices itself" {
	sed -i '/^HEARTBEAT_IP 10.0.0.2/a FENCE_LEVEL 1 bmc' "$dir/cluster.conf"
	printf '%s\n' 'FENCE_DEVICE bmc' 'FENCE_AGENT fence_testing' 'FENCE_OPTION outlets b' "FENCE_OPTION state_file $dir/power" >>"$dir/cluster.conf"
	HOLDFAST_AGENT_PATH=$HOLDFAST_BIN holdfast fence test b
	jq -s '{records: .}' "$dir/history" >"$dir/a.fences"
	echo '{"records": []}' >"$dir/c.fences"
	canned '.nodes[1].has_power = true | .nodes += [.nodes[1] | .name = "c"]'
	jq '.name = "c"' "$dir/b.status" >"$dir/c.status"
	says DEGRADED 'fence b: a device was never tested from c'
	cp "$dir"/{a,c}.fences
	says OK
}

@test "without quorum, and without clusterd" {
	canned '.quorate = false | .why = "a waits for b; start it"'
	says UNPROTECTED 'a waits for b' 'next: start it'
	canned '.quorate = false | .state = "halted" | .why = "a is halted; cmrunnode"'
	says UNPROTECTED 'all nodes are halted' 'next: cmruncl'
	[[ $output != *cmrunnode* ]]
	HOLDFAST_CLUSTERD_SOCKET=$dir/none says UNPROTECTED 'systemctl start clusterd'
	HOLDFAST_CLUSTERD_SOCKET=$dir/none run -1 --separate-stderr holdfast cluster metrics
	[[ $output == *$'\nholdfast_up 0\n# EOF' ]]
	HOLDFAST_CLUSTERD_SOCKET=$dir/none run -1 holdfast cluster events
}

# package FILTER: db runs on b
package() {
	canned '.packages = true'
	echo '{"steps": [], "stranded": []}' >"$dir/a.package-plan"
	jq -n '{quorate: true, packages: [{name: "db", type: "failover", status: "up", state: "running", on: ["b"],
		auto_run: true} | '"$1"']}' >"$dir/a.packages"
}

@test "a package in maintenance is a fault, unless the admin has stopped it" {
	package .
	says OK
	package '.maintenance = true'
	says DEGRADED 'package db: it is in maintenance' 'holdfast package maintain --off db'
	package '. + {maintenance: true, status: "down", state: "halted", on: []}'
	says 'DOWN (package db)' 'package db: it is in maintenance, and is not running' 'holdfast package maintain --off db'
	package '. + {maintenance: true, status: "down", state: "halted", on: [], auto_run: false}'
	says OK 'it is in maintenance'
}

# forecast FILTER: jq finds this true of the `failover` of db
forecast() {
	run holdfast status --json
	jq -e '.parts[] | select(.part == "package" and .name == "db").failover | '"$1" <<<"$output"
}

@test "a package that should run and does not is DOWN; a stopped, starting or moving one is not" {
	local verdict members
	while read -r verdict members; do
		package ". + {status: \"down\", on: []} + {$members}"
		run holdfast status --json
		echo "$members: $output"
		if [ "$verdict" = down ]; then
			[ "$status" -eq 4 ]
			jq -e '.state == "DOWN" and .down == ["db"] and .findings[0].names == ["db"]' <<<"$output"
		else
			jq -e '.state != "DOWN" and .down == []' <<<"$output"
		fi
	done <<-'END'
		down state: "halted"
		down state: "failed", auto_run: false
		down state: "failing", on: ["b"]
		down state: "blocked", on: ["b"]
		down state: "lost", nodes: [{name: "b", state: "lost"}]
		down state: "start_wait", awaits: "b"
		down state: "start_wait", nodes: [{name: "b", state: "halted", leftovers: true}]
		down state: "starting", on: ["a"], nodes: [{name: "a", state: "starting"}, {name: "b", state: "lost"}]
		down state: "running", status: "up", on: ["b"], type: "promotable", settled: true
		fine state: "halted", auto_run: false
		fine state: "failed", halted: true, auto_run: false
		fine state: "halted", type: "multi_node", nodes: [{name: ("a", "b"), state: "halted", halted: true}]
		fine state: "blocked", on: ["a", "b"], nodes: [{name: "a", state: "running"}, {name: "b", state: "blocked"}]
		fine state: "start_wait"
		fine state: "starting", on: ["b"]
		fine state: "halting", on: ["b"]
	END
	package '. + {status: "down", state: "halted", on: []}'
	says 'DOWN (package db)' 'package db: it should run' 'holdfast package why db'
	canned '.packages = true | .quorate = false | .state = "halted"'
	says UNPROTECTED 'all nodes are halted'
}

@test "each package has one figure: the time of the slowest thing that its start waits for" {
	settings() { jq -n --arg more "$1" '{text: "package_name db\nnode_name *\n\($more)\n"}' >"$dir/a.package-public-config"; }
	moves() {
		package "$1"
		echo '{"steps": [{"action": "start", "package": "db", "node": "a"}], "stranded": []}' >"$dir/a.package-plan"
	}
	moves '.needs_end_proof = true'
	forecast '.from == "b" and .to == "a" and .result == "takeover" and .back_ms > 13000'
	says OK "If b died now, db would be back on a in $(jq '.parts[].failover.back_ms | values / 1000 | ceil' <<<"$output") s."
	moves .
	settings ''
	forecast '.back_ms == 2000'
	settings 'ip_address 10.0.0.50'
	forecast '.back_ms > 2000 and .back_ms < 6000'
	moves '.needs_end_proof = true'
	canned '.packages = true | .nodes[].reset_ms = null'
	forecast '.result == "waits" and .back_ms == null'
}

@test "a package that no other node could run leaves the cluster UNPROTECTED" {
	package '.nodes = [{name: "a", state: "halted"}, {name: "b", state: "running"}]'
	echo '{"steps": [], "stranded": ["db"]}' >"$dir/a.package-plan"
	says UNPROTECTED 'no other node could run db' 'b partial' 'If b died now, db would stay down.'
	echo '{"steps": [{"action": "start", "package": "db", "node": "a"}], "stranded": []}' >"$dir/a.package-plan"
	says OK
	for trouble in '{"unlinked": {"db": "10.0.0.50"}}' '{"full": "/run"}' '{"unwritten": "no answer"}'; do
		echo "$trouble" >"$dir/a.packages-here"
		says UNPROTECTED 'if b died: no other node could run db' 'db would fail to start on a.'
	done
	echo '{"strays": {"db": "unit db runs"}}' >"$dir/a.packages-here"
	says UNPROTECTED 'two nodes may write its data'
}

@test "a network that drops large packets is named with its MTU, also by the advice for its symptoms" {
	canned '.mtu_faults = [{channel: "lan1", node: "b", mtu: 1000, expected: 1500}]'
	rm "$dir/b.status"
	says UNPROTECTED 'next: first fix the MTU' 'channel lan1: it drops large packets' 'MTU is 1000 bytes'
	[[ $output != *firewall* ]]
	run holdfast status --json
	jq -e '.parts[] | select(.name == "lan1") | .state == "degraded" and .mtu == 1000' <<<"$output"
}

@test "cmviewcl says of each node, interface and package what status knows of it" {
	view() {
		run -0 cmviewcl -v -f line
		for line; do grep -xF "$line" <<<"$output"; done
	}
	local healthy='.packages = true | .nodes |= (to_entries | map(.value + {node: (.key + 1)}))
		| .interfaces = [{name: "eth1", state: "up", subnet: "10.0.0.0", address: "10.0.0.\(if .name == "a" then 1 else 2 end)"}]'
	package '.nodes = [{name: "a", state: "halted"}, {name: "b", state: "running"}] | .nodes[] += {up: true, switching: true}'
	canned "$healthy"
	view summary=ok member_timeout=2000000 'node:b|subnet:10.0.0.0|status=up' 'node:b|summary=ok' 'package:db|summary=ok' 'package:db|highly_available=yes'
	[ "$(grep ^node: <<<"$output" | grep -vE 'interface:|subnet:' | grep name= | cut -d= -f2 | xargs)" = 'a b' ]
	canned "$healthy" '.interfaces[0].state = "down"'
	view summary=degraded 'node:b|interface:eth1|status=down' 'node:b|subnet:10.0.0.0|status=down' 'node:a|interface:eth1|status=up' 'node:a|summary=ok'
	canned "$healthy" '.watchdog.state = "refused"'
	view 'node:b|summary=degraded' 'node:a|summary=ok' 'package:db|summary=ok'
	canned "$healthy"
	echo '{"unlinked": {"db": "10.0.0.50"}}' >"$dir/a.packages-here"
	view summary=degraded 'package:db|summary=degraded' 'package:db|highly_available=no' 'node:a|summary=ok'
	run -1 cmviewcl -p typo
	cmviewconf | grep -E '^ +package name: +db$'
}

@test "a detached copy may be the promoted one" {
	package '. + {type: "promotable", settled: true, nodes: [{name: "a", state: "detached"}, {name: "b", state: "running"}]}'
	says DEGRADED 'it runs on a without the cluster'
	run holdfast status
	[[ $output != *'no instance is promoted'* ]]
}

@test "a lock disk is not called away while lockd watches its slot" {
	canned '.arbiters[0] += {kind: "disk", state: "down", why: "node 1: is not active on its disks (watching)"}'
	says UNPROTECTED 'would stop' 'next: wait: lockd' 'arbiter 1:' 'next: wait: lockd has just started'
	canned '.arbiters[0] += {kind: "disk", state: "down", why: "node 1: is not active on its disks (watching)"}' '.arbiters[0].why = "gone"'
	says UNPROTECTED 'would stop' 'next: bring back' 'arbiter 1:' 'next: bring qs back'
	canned . '.arbiters[0] += {kind: "disk", state: "down", why: "node 2: is not active on its disks (watching)"}'
	says UNPROTECTED 'arbiter 1:' 'next: wait: lockd has just started'
}

@test "events begin with the proofs that hold, and none of a node that is back" {
	proofs() { holdfast cluster events --once | jq -sc 'map(select(.event == "proof") | [.means, .complete])'; }
	canned "$lost"' | .nodes[1].proof = {data: "reservation"}'
	[ "$(proofs)" = '[["reservation",false]]' ]
	local all='.nodes[1].proof = {data: "reservation", addresses: "power", processes: "power"}'
	canned "$lost | $all"
	[ "$(proofs)" = '[["reservation",false],["power",true]]' ]
	canned "$all"
	[ "$(proofs)" = '[]' ]
}

@test "explain corrects the clock of a node that answers" {
	canned . '.clock = {boot: "x", boot_us: 9000000000, time_ms: 9000000}'
	jq -n '{events: [{event: "key", from: "b", epoch: 2, text: "then", boot: "x", boot_us: 5400000000, time_ms: 5400000}]}' >"$dir/b.history"
	holdfast explain --json | jq -se '(now - 3600 - .[0].time_ms / 1000 | fabs) < 600 and any(.text | test("clock of b is .* behind"))'
}
