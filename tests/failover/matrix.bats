#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# matrix.bats - the failure matrix of docs/guide/serviceguard.md, row by row, with real processes on two machines.
#
# Each test makes its failure happen on node a, writes the row that it has seen, and looks for it in that table.

bats_require_minimum_version 1.5.0
load cluster

setup_file() { cluster_begin 2 --bmc --set 'POWER_ON_AFTER_FENCE no' --set 'NETWORK_POLLING_INTERVAL 200000'; }

# begin FAIL_FAST ON_START ON_STOP [LINE...]: what its script does on a
begin() {
	fast=$1
	cat >script <<-SCRIPT
		#!/bin/bash
		echo "\$1 \$HOSTNAME" >>$PWD/script.trace
		case \$1.\$HOSTNAME in start.a) $2 ;; stop.a) $3 ;; esac
	SCRIPT
	chmod +x script
	package db "${@:4}" "external_script $PWD/script" "node_fail_fast_enabled $fast"
	[ "$2" != : ] || runs_on a db
}

yes_if() { if "$@"; then echo yes; else echo no; fi; }

# row FAILURE
row() {
	local machine=running allowed=- seen
	eventually package_is b db '.settled and (.on == ["b"] or .state == "failed" or (.halted and .on == []))'
	if has_said 'a resets itself'; then
		machine=reset
		is_off a
	else
		allowed=$(yes_if package_is b db '.nodes[0].switching')
	fi
	seen="| $1 | $fast | $machine | $(yes_if grep -q 'stop a' script.trace) | $allowed | $(yes_if package_is b db '.on == ["b"]') |"
	await b '.lost == []'
	nodes power on a
	whole a b
	echo "$seen"
	grep -Fx "$seen" "$BATS_TEST_DIRNAME/../../docs/guide/serviceguard.md"
}

service_fails() {
	begin no : : "service_fail_fast_enabled $1"
	fast=$1
	service_kill a db
	row 'a service fails'
}

run_exits() { begin "$1" "exit $2" : && row "the run script exits with $2"; }

run_hangs() { begin "$1" 'sleep 900' : 'run_script_timeout 3' && row 'the run script times out'; }

halt_fails() {
	begin "$1" : "$2" 'halt_script_timeout 3'
	op b "package-${4:-move}" 'name: "db"'
	row "the halt script $3"
}

network_fails() {
	begin "$1" : : 'monitored_subnet 10.13.2.0'
	nodes unplug a 2
	runs_on b db
	is_off a || nodes plug a 2
	row 'a monitored subnet is lost'
}

# b has the address by hand, until the package comes there.
address_is_taken() {
	on b ip address add 10.13.1.77/24 dev eth1
	printf '#!/bin/sh\nip address del 10.13.1.77/24 dev eth1 || true\n' | install /dev/stdin yield
	begin "$1" true : "external_pre_script $PWD/yield" 'ip_subnet 10.13.1.0' 'ip_address 10.13.1.77'
	runs_on b db
	package_is b db '.nodes[0].failure == "address"'
	row 'an address cannot be added'
}

resource_fails() {
	begin "$1" : : "generic_resource_name free$1" 'generic_resource_up_criteria ">= 10"'
	op b value-set "name: \"free$1\", node: \"a\", value: \"9\""
	row 'a generic resource is down'
}

@test "a generic resource that went down in maintenance does not fail fast" {
	begin yes : : 'generic_resource_name kept'
	on b holdfast package maintain db
	op b value-set 'name: "kept", node: "a", value: "down"'
	on b holdfast package maintain --off db
	runs_on b db
	run ! is_off a
}

@test "nor does one whose monitor stops, and the package runs on" {
	[ -x /usr/lib/ocf/resource.d/pacemaker/attribute ] || skip "needs the agents of Pacemaker"
	added+=(probe)
	on a holdfast package add probe --node a --agent ocf:pacemaker:attribute,name=load,active_value=0.5,inactive_value=unknown
	begin yes : : 'generic_resource_name load' 'generic_resource_evaluation_type before_package_start' 'generic_resource_up_criteria ">0"'
	on a holdfast package stop probe
	[ "$(on a cmgetresource -r load -n a)" = unknown ]
	package_is a db '.settled and .on == ["a"]'
	echo 'priority 7' >>db.conf
	on a cmapplyconf -f -P "$PWD/db.conf"
	printf '%s\n' 'generic_resource_name san' 'generic_resource_evaluation_type before_package_start' >>db.conf
	run ! on a cmapplyconf -f -P "$PWD/db.conf"
	[[ $output == *'generic resource san is not up'* ]]
	on a holdfast package stop db
	run ! on a holdfast package start db
	run ! has_said 'a resets itself'
}

fail_fast_set() {
	sed -i "s/^node_fail_fast_enabled.*/node_fail_fast_enabled $1/" db.conf
	op b package-apply "texts: [$(jq -Rs . db.conf)]"
}

@test "nor does a subnet that was down when an earlier file came back" {
	begin yes : : 'monitored_subnet 10.13.2.0'
	fail_fast_set no
	nodes unplug b 2
	eventually package_is b db '.nodes[1].lacks == "network"'
	nodes unplug a 2
	eventually package_is b db '.nodes[0].lacks == "network"'
	fail_fast_set yes
	nodes plug b 2
	runs_on b db
	run ! is_off a
	nodes plug a 2
}

@test "nor does a halt that has timed out in maintenance, and ends after it" {
	install /dev/stdin first <<-SCRIPT
		#!/bin/sh
		[ "\$1" != stop ] || until [ -e $PWD/go ]; do sleep 0.1; done
	SCRIPT
	begin yes : 'sleep 900' 'halt_script_timeout 3' "external_pre_script $PWD/first"
	on b holdfast package maintain db
	op b package-stop 'name: "db"'
	eventually has_said 'db did not stop in order'
	op b package-set 'name: "db", maintenance: false'
	touch go
	eventually package_is b db '.settled and .on == []'
	run ! has_said 'a resets itself'
}

@test "a service fails" { service_fails no; }
@test "a service fails fast" { service_fails yes; }
@test "run script, exit 1" { run_exits no 1; }
@test "run script, exit 1, fail fast" { run_exits yes 1; }
@test "run script, exit 2" { run_exits no 2; }
@test "run script, exit 2, fail fast" { run_exits yes 2; }
@test "run script, timeout" { run_hangs no; }
@test "run script, timeout, fail fast" { run_hangs yes; }
@test "halt script, exit 1" {
	halt_fails no 'exit 1' 'exits with 1'
	[[ $(on b cmviewcl -v -f line -p db) == *'node:a|last_halt_failed=yes'*'node:b|last_halt_failed=no'* ]]
}
@test "halt script, exit 1, fail fast" { halt_fails yes 'exit 1' 'exits with 1'; }
@test "halt script, timeout" { halt_fails no 'sleep 900' 'times out'; }
@test "halt script, timeout, fail fast" { halt_fails yes 'sleep 900' 'times out'; }
@test "halt script, timeout after cmhaltpkg, fail fast" { halt_fails yes 'sleep 900' 'times out after cmhaltpkg' stop; }
@test "loss of network, fail fast" { network_fails yes; }
@test "loss of network" { network_fails no; }
@test "an address in use, fail fast" { address_is_taken yes; }
@test "loss of a resource" { resource_fails no; }
@test "loss of a resource, fail fast" { resource_fails yes; }

# Each state is shorter than twice NETWORK_POLLING_INTERVAL.
flap() {
	nodes room sh -c 'for i in 1 2 3 4 5 6 7 8; do ip link set a2 down; sleep 0.2; ip link set a2 up; sleep 0.2; done'
	package_is b db '.on == ["b"]'
}

@test "a link that keeps flapping counts as lost" {
	begin no : : 'monitored_subnet 10.13.2.0'
	eventually flap
}
