#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# address_lapse.bats - an agent that misses its address until the next lease has not failed.

# shellcheck source=tests/failover/addresses.bash
source "$BATS_TEST_DIRNAME/addresses.bash"
load no_retries

setup() {
	nodes_setup
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	# The file ACTION.lapses has the address lapse once during that action, and says what follows.
	cat >web <<-EOF
		#!/bin/sh
		echo \$1 >>"$PWD/calls"
		if mv "$PWD/\$1.lapses" /run/then 2>/dev/null; then
			sleep 0.1
			ip address del 10.13.1.50/32 dev eth1
			until ip address | grep -q 10.13.1.50; do sleep 0.1; done
			. /run/then
		fi
		case \$1 in
		start) touch /run/on ;;
		stop) rm -f /run/on ;;
		monitor) [ -e /run/on ] || exit 7; touch "$PWD/checked" ;;
		esac
	EOF
	chmod 755 web
}

teardown() { nodes_teardown; }

@test "a start and a check do not count while the address has lapsed" {
	echo 'exit 1' >start.lapses
	add_no_retries a web --node a --address 10.13.1.50 --agent "ocf:$PWD/web" --set agent_monitor_interval=1 --set agent_restart=1
	echo 'exit 1' >monitor.lapses
	eventually test ! -e monitor.lapses
	rm checked
	eventually test -e checked
	[ "$(grep -c 'has failed\|has restarted' "$NODES/log")" = 0 ]
	on a rm /run/on
	logged a 'has restarted .*check has failed'
}

@test "a start with a lapse is made again if it hangs, and if it succeeds" {
	starts_twice() {
		: >calls
		echo "$1" >start.lapses
		add_no_retries a web --node a --address 10.13.1.50 --agent "ocf:$PWD/web" "${@:2}"
		[ "$(grep -c start calls)" -ge 2 ]
		on a holdfast package stop web
		on a holdfast package remove --yes web
	}
	starts_twice true
	starts_twice 'sleep 600' --set run_script_timeout=10
}

@test "an address that never returns holds up a start for a while, and costs it no time" {
	on a sh -c 'ip link add x0 up type veth peer x1 && ip link set x1 up && ip address add 10.77.0.1/24 dev x0'
	add_no_retries a other --node a --address 10.77.0.50
	add_no_retries a base --node a -- sleep 1000
	on a holdfast package maintain other
	on a ip link del x0
	add_no_retries a web --node a --set "external_script=$PWD/web" --set run_script_timeout=8 \
		--set dependency_name=base --set 'dependency_condition=base = up'
}
