#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# dependants.bats - top needs app, and app works in the mount of base. They stop when the usual order cannot be kept.

bats_require_minimum_version 1.5.0
load ../cluster/nodes
load no_retries

setup() {
	nodes_setup
	# A node that was cut off returns only after the time of its watchdog.
	local seconds=60
	[[ $BATS_TEST_DESCRIPTION != *deferred* ]] || seconds=5
	cluster 2 --packages --watchdog $seconds --set 'MEMBER_TIMEOUT 5s'
}

teardown() { nodes_teardown; }

add() { add_no_retries a "$2" --node "$1" "${@:3}"; }

# chain_add NODE [OPTION OF base...]
chain_add() {
	add "$1" base --set fs_name=none --set fs_type=tmpfs --set fs_directory=/run/base "${@:2}"
	add "$1" app --set dependency_name=d --set 'dependency_condition=base = up' -- \
		sh -c "cd /run/base && echo \$\$ >$PWD/app.pid && exec sleep 1000"
	eventually test -s app.pid
	add "$1" top --set dependency_name=d --set 'dependency_condition=app = up' -- \
		sh -c "trap 'until [ -e $PWD/go ]; do sleep 0.1; done; exit' TERM; while :; do sleep 1; done"
}

app_says() { nodes ask a packages '"name":"app"' | jq -e ".packages[0].nodes[0] | $1" >/dev/null; }

# It ignores SIGTERM, and has a file of the base open only for a moment.
writer_add() {
	add a writer --set dependency_name=d --set 'dependency_condition=app = up' -- \
		sh -c 'trap "" TERM; while :; do echo row >>/run/base/rows; sleep 0.05; done'
	eventually on a test -s /run/base/rows
}

@test "S11: after successor_halt_timeout a base kills its dependants before it unmounts, and they have not failed" {
	chain_add a --set successor_halt_timeout=0
	writer_add
	nodes ask a package-stop '"name":"base","with_dependants":true'
	logged a 'package base has stopped'
	on a test ! -e /run/base/rows
	eventually app_says '.state == "halted"'
	app_says '.failures == 0'
}

@test "S11: at the end of the lease a base unmounts only after its dependants have ended" {
	chain_add a
	writer_add
	nodes away lock a
	nodes cut a b
	for name in base writer; do logged a "package $name has stopped"; done
	on a test ! -e /run/base/rows
	run ! grep 'resets itself' "$NODES/log"
}

@test "an agent that cannot stop without its indirect base resets no node" {
	install /dev/stdin agent <<-END
		#!/bin/sh
		case \$1 in
		start) touch /run/started ;;
		stop) until [ -e $PWD/go ]; do sleep 0.1; done; false ;;
		monitor) mountpoint -q /run/base || exit 1; [ -e /run/started ] || exit 7 ;;
		esac
	END
	add a base --set fs_name=none --set fs_type=tmpfs --set fs_directory=/run/base --set successor_halt_timeout=0
	add a middle --set dependency_name=d --set 'dependency_condition=base = up' -- sleep 1000
	add a app --set dependency_name=d --set 'dependency_condition=middle = up' --set dependency_location=any_node \
		--set agent_name=r --set "agent_type=ocf:$PWD/agent"
	nodes ask a package-stop '"name":"base","with_dependants":true'
	logged a 'package base has stopped'
	touch go
	eventually app_says '.state == "halted" and .leftovers'
	run ! grep 'resets itself' "$NODES/log"
}

@test "S12: dependants are down while their base restarts an agent" {
	install /dev/stdin agent <<-END
		#!/bin/sh
		case \$1 in
		start) touch /run/\$SG_PACKAGE_NAME.up ;;
		stop) rm -f /run/\$SG_PACKAGE_NAME.up ;;
		monitor) [ -e /run/\$SG_PACKAGE_NAME.up ] && exit || exit 7 ;;
		*) exit ;;
		esac
		echo \$1 \$SG_PACKAGE_NAME >>$PWD/trace
	END
	local agent=(--agent "ocf:$PWD/agent")
	add a base "${agent[@]}" --set agent_restart=2 --set agent_monitor_interval=1
	add a app --set dependency_name=d --set 'dependency_condition=base = up' "${agent[@]}"
	add a top --set dependency_name=d --set 'dependency_condition=app = up' "${agent[@]}"
	is_back() { [ "$(grep -c "a: clusterd: package top runs" "$NODES/log")" = "$1" ]; }
	for starts in 2 3; do
		: >trace
		on a rm /run/base.up
		eventually is_back "$starts"
		[ "$(paste -sd, trace)" = 'stop top,stop app,stop base,start base,start app,start top' ]
	done
}

@test "a standby does not pass for the promoted base that was lost" {
	install /dev/stdin agent <<-'END'
		#!/bin/sh
		case $1 in
		start) touch /run/started ;;
		stop) false ;;
		monitor) [ -e /run/started ] || exit 7 ;;
		esac
	END
	add b base --node a --set package_type=promotable --agent ocf:heartbeat:Stateful
	nodes ask a value-set '"name":"promotion:base","value":"0"'
	logged b 'package base is promoted on b'
	add a app --set dependency_name=d --set 'dependency_condition=base = promoted' --set dependency_location=any_node --agent "ocf:$PWD/agent"
	nodes power off b
	logged a 'package app has stopped|resets itself'
	run ! grep 'resets itself' "$NODES/log"
}

@test "a value that a stop has deferred does not undo one that was set meanwhile" {
	nodes away lock b
	nodes cut a b
	members a
	await b '.quorate | not'
	for name in x y; do nodes ask b value-set "\"name\":\"$name\",\"value\":\"old\",\"may_defer\":true" | grep deferred; done
	nodes ask a value-set '"name":"x","node":"b","value":"new"' | grep '"ok":true'
	nodes back lock b
	nodes heal a b
	value_is() { nodes ask a values "\"name\":\"$1\"" | grep "\"$2\""; }
	eventually value_is y old
	value_is x new
}

@test "S12: a new node inherits neither value nor flag of a removed one with its number" {
	add_no_retries a app -- sleep 1000
	on a cmmodpkg -d -n b app
	nodes ask b value-set '"name":"promotion:app","value":"100","forever":true' | grep '"ok":true'
	on b cmhaltnode -f
	on a cmgetconf | sed '/^NODE_NAME\s*b/,$d' | install -m 600 /dev/stdin next.conf
	eventually on a cmapplyconf -f -C "$PWD/next.conf"
	printf '%s\n' 'NODE_NAME c' 'HEARTBEAT_IP 10.13.1.3' 'HEARTBEAT_IP 10.13.2.3' >>next.conf
	eventually on a cmapplyconf -f -C "$PWD/next.conf"
	may_go_to_c() { nodes ask a packages | jq -e '.packages[0].nodes[1] | .name == "c" and .switching'; }
	eventually may_go_to_c
	nodes ask a values | jq -e '.values == []'
}

# The keeper of the package late goes on only when the lease of a is over, and packaged even later.
wakes_late() {
	eventually test -e begun
	nodes signal STOP a packaged
	nodes away lock a
	nodes cut a b
	await a '.quorate | not'
	touch go
	eventually grep -q "$1" "$NODES/a/state/packages/late.log"
	beats_pass a 1
	nodes signal CONT a packaged
	logged a 'package late has stopped'
	[ ! -e ran ]
}

@test "S6: a keeper that wakes after the lease starts nothing" {
	printf '%s\n' '#!/bin/sh' "[ \$1 != start ] || { touch $PWD/begun; until [ -e $PWD/go ]; do sleep 0.1; done; }" >gate
	chmod 755 gate
	add a late --set "external_script=$PWD/gate" -- sh -c "touch $PWD/ran; exec sleep 1000" 3>&- &
	wakes_late 'service .*: start'
}

@test "a packaged that stands still while clusterd restarts stops nothing" {
	add a app -- sleep 1000
	nodes signal STOP a packaged
	nodes restart a clusterd
	members a b
	# A lease lasts for twelve heartbeats, each with an answer.
	beats_pass a 28
	nodes signal CONT a packaged
	await a '.lease.dependants == ["packaged"]'
	on a holdfast package start app
	run ! grep 'package app stops' "$NODES/log"
}

@test "S5: outside a package, cmmodnet waits for the addresses of every lost node" {
	nodes power off b
	await a '.lost == ["b"]'
	on a cmmodnet -a -i 10.13.1.50 10.13.1.0
	nodes is a '.nodes[1].proof.addresses'
}

@test "a node halts in order while its log takes nothing" {
	touch go
	chain_add b
	for node in a b; do on "$node" prlimit --fsize=0: --pid "$(<"$NODES/$node/run/clusterd.started")"; done
	nodes ask b halt-anyway '"wait_ms":1'
	await b '.state == "halted"'
	[ "$(sed -n 's/.*b: clusterd: package \(.*\) has stopped.*/\1/p' "$NODES/log" | xargs)" = 'top app base' ]
}
