#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# defaults.bats - with no settings a service runs exactly once, and comes back whenever a healthy node can run it.

bats_require_minimum_version 1.5.0
# shellcheck source=tests/cluster/nodes.bash
source "$BATS_TEST_DIRNAME/../cluster/nodes.bash"

setup() { nodes_setup; }
teardown() { nodes_teardown; }

package_is() { nodes ask "$1" packages "\"name\":\"$2\"" | jq -e ".quorate and (.packages[0] | $3)" >/dev/null; }
runs_on() { eventually package_is "$1" "$2" ".settled and .state == \"running\" and .on == [\"$1\"]"; }
add() { on a holdfast package add "$@"; }

# A job that acts beyond its disks, and ignores SIGTERM: it notes the name of its node again and again.
job_write() { printf '%s\n' 'trap "" TERM' "while :; do echo \$SG_NODE >>$PWD/acts; sleep 0.05; done" >job.sh; }

@test "S5: a command with a guarded disk starts elsewhere only when the former one has ended" {
	cluster 2 --packages --shared job --lock tgtd
	job_write
	add job -n a -n b --disk /dev/shared/job --fs /dev/shared/job:/run/job -- sh "$PWD/job.sh"
	nodes away lock a
	nodes cut a b
	eventually grep -q b acts
	logged a '(package job has stopped|reset by its watchdog)'
	[ "$(uniq acts | paste -sd '')" = ab ]
}

@test "S5: virtual machines refuse what could never be taken over, and take over what says disks-only" {
	cluster 2 --packages --shared db --machines virtual
	run ! add job -- sleep 900
	[[ $output == *'could never be taken over from a'*'a is a virtual machine'*'fence device'*--disks-only*'WATCHDOG_PROOF yes'* ]]
	run ! add db --disk /dev/shared/db --fs /dev/shared/db:/run/db -- sleep 900
	run ! add open --disks-only --fs /dev/shared/db:/run/open -- sleep 900
	[[ $output == *'could never be taken over'* ]]
	add pinned -n b -- sleep 900
	add db -n a -n b --disks-only --disk /dev/shared/db --fs /dev/shared/db:/run/db -- sleep 900
	add web -n a -n b --disks-only --address 10.13.1.100 -- sleep 900
	run -1 on b holdfast status

	# One that is stored already.
	nodes ask a package-apply '"texts":["package_name job\nnode_name a\nnode_name b\nservice_name job\nservice_cmd \"sleep 900\"\n"]'
	runs_on a job
	run -4 on b holdfast status
	[[ $output == *UNPROTECTED*'package job'*'is a virtual machine'*--disks-only* ]]
	[[ $output == *'db would be back on b in 2 s'*'web would be back on b in 5 s'*'job would wait for an operator'* ]]

	nodes pause a
	runs_on b db
	runs_on b web
	await b '.lost == ["a"] and .nodes[0].reset_ms == null'
	package_is b job '.state == "lost"'
}

@test "a virtual machine that has booted again is confirmed while it runs, and then joins" {
	cluster 2 --machines virtual
	nodes power off a
	await b '.lost == ["a"]'
	nodes power on a
	await b '.nodes[0].rejoining'
	run -4 on b holdfast status
	[[ $output == *'if its earlier boot has ended: holdfast cluster confirm a'* ]]
	run -1 on b holdfast cluster confirm a </dev/null
	on b holdfast cluster confirm a <<<a
	members a b
}

@test "S5: time is no proof with softdog" {
	cluster 2 --packages --machines softdog
	run ! add job -- sleep 900
	[[ $output == *'a has only a software watchdog'* ]]
	await b '.nodes[0].reset_ms == null'
}

@test "WATCHDOG_PROOF yes lets the watchdog of a virtual machine prove its end" {
	cluster 2 --packages --machines virtual --set 'WATCHDOG_PROOF yes'
	add job -n a -n b -- sleep 900
	nodes power off a
	runs_on b job
}

@test "a crashed service restarts in place three times and then moves; when both nodes have failed it is tried again" {
	cluster 2 --packages --bmc
	add shop -n a -n b -- sh -c "echo \$SG_NODE >>$PWD/starts; [ ! -e $PWD/broken ] && echo \$\$ >$PWD/pid && exec sleep 900"
	touch broken
	on a kill -KILL "$(<pid)"
	eventually grep -q b starts
	[[ $(paste -sd '' starts) == aaaab* ]]
	eventually package_is a shop '.state == "failed"'
	rm broken
	eventually package_is a shop '.settled and .state == "running"'
	[[ $(paste -sd '' starts) == aaaabbbb?* ]]
}

@test "a package follows the link of its address without a reset, unless its file says no" {
	cluster 2 --packages --bmc --set 'NETWORK_POLLING_INTERVAL 200000'
	add shop -n a -n b --address 10.13.1.100 --set node_fail_fast_enabled=yes
	add stays -n a -n b --address 10.13.1.101 --set ip_link_failover=no
	add standby -n a -n b --address 10.13.1.102 --set ip_standby_interface=eth2
	nodes unplug a 1
	runs_on b shop
	runs_on a stays
	runs_on a standby
	run ! grep -q 'a resets itself' "$NODES/log"
}
