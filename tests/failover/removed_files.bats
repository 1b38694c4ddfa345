#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# removed_files.bats - root removes the files of a package that runs.

bats_require_minimum_version 1.5.0
load ../cluster/nodes

setup() {
	nodes_setup
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	on a holdfast package add db --node a --node b -- sh -c "echo >>$PWD/starts; exec sleep 900"
}

teardown() { nodes_teardown; }

is_unkept() { on a holdfast status | grep 'keeps ending'; }

ran_once() {
	eventually is_unkept
	on a holdfast package log db | grep 'reboot this node'
	[ "$(wc -l <starts)" = 1 ]
	nodes powered a
}

@test "S11: a packaged that runs notices a removed folder" {
	on a rm -r /run/holdfast/packages/db
	ran_once
}

@test "S11: a packaged that starts finds a package without a folder" {
	nodes kill a packaged
	on a rm -r /run/holdfast/packages
	nodes start a packaged
	ran_once
}

@test "S11: no keeper starts anew for want of a memory" {
	on a sh -c 'pkill -STOP holdfast-keeper; rm /run/holdfast/packages/db/memory; pkill -KILL holdfast-keeper'
	ran_once
}
