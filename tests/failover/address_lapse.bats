#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# address_lapse.bats - an agent that misses its address until the next lease has not failed.

# shellcheck source=tests/failover/addresses.bash
source "$BATS_TEST_DIRNAME/addresses.bash"

setup() { nodes_setup; }
teardown() { nodes_teardown; }

@test "a start and a check do not count while the address has lapsed" {
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	# The file ACTION.lapses has that action fail once. The address is back before it ends.
	cat >web <<-EOF
		#!/bin/sh
		if rm "$PWD/\$1.lapses" 2>/dev/null; then
			sleep 0.1
			ip address del 10.13.1.50/32 dev eth1
			until ip address | grep -q 10.13.1.50; do sleep 0.1; done
			exit 1
		fi
		case \$1 in
		start) touch /run/on ;;
		stop) rm -f /run/on ;;
		monitor) [ -e /run/on ] || exit 7; touch "$PWD/checked" ;;
		esac
	EOF
	chmod 755 web
	touch start.lapses
	on a holdfast package add web --node a --address 10.13.1.50 --agent "ocf:$PWD/web" --set agent_monitor_interval=1
	touch monitor.lapses
	eventually test ! -e monitor.lapses
	rm checked
	eventually test -e checked
	[ "$(grep -c 'has failed\|has restarted' "$NODES/log")" = 0 ]
	on a rm /run/on
	logged a 'has (failed|restarted)'
}
