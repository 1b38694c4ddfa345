#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# removed_files.bats - the files of a package that runs are removed, or cannot be read.

bats_require_minimum_version 1.5.0
load ../cluster/nodes

setup() {
	nodes_setup
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	on a holdfast package add db --node a --node b -- sh -c "echo >>$PWD/starts; exec sleep 900"
}

teardown() { nodes_teardown; }

is_unkept() { on a holdfast status | grep 'keeps exiting'; }

ran_once() {
	eventually is_unkept
	on a holdfast package log db | grep 'reboot this node'
	[ "$(wc -l <starts)" = 1 ]
	nodes powered a
}

@test "S11: a packaged that runs notices a removed folder" {
	on a rm -r /run/holdfast/packages/db
	ran_once
	on a holdfast package log db | grep 'was removed'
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

by_hand() {
	eventually test -e "$NODES/b/state/packages/db.conf"
	on a cmhaltcl -f
	on b holdfast package break-glass -y db </dev/null
}

is_detached_on() { on "$1" holdfast package list --json db | jq -e ".state == \"detached\" and .on == [\"$2\"]"; }

# unread NODE FILE: a new packaged cannot read that for a while, and must change nothing.
unread() {
	local folder=$NODES/$1/run/packages/db
	nodes stop "$1" packaged
	cp "$folder"/{order,report} .
	: >"$folder/$2"
	nodes start "$1" packaged
	eventually has_given_up "$1"
	[ ! -s "$folder/$2" ]
	cp "$2" "$folder"
	cmp order "$folder/order"
	on "$1" pgrep -xf 'sleep 900'
}

has_given_up() { nodes ask "$1" packages-here | jq -e '.unkept == ["db"]'; }

@test "S1: an unread order does not end a copy by hand" {
	by_hand
	unread b order
}

@test "S1: an unread report does not end a detached copy" {
	on a holdfast package detach
	unread a report
}

@test "S1: a copy is the cluster's again once its order can be read" {
	unread a order
	eventually on a holdfast package move db b
}

@test "S5: a cluster that forms learns of a copy by hand without a folder" {
	by_hand
	on b rm -r /run/holdfast/packages/db
	nodes restart b packaged
	eventually has_given_up b
	nodes ask b packages-by-hand | jq -e '.names == ["db"]'
	on a cmruncl -f -n a --timeout 15 </dev/null || true
	eventually is_detached_on a b
	[ "$(wc -l <starts)" = 2 ]
}

@test "S5: the end of its node proves nothing of a copy without a report" {
	on a rm -r /run/holdfast/packages/db
	eventually is_detached_on b a
}
