#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# stalls.bats - a machine is paused, or its disk is frozen, within its lease. Each sleep outlasts the timeout under test.

# shellcheck disable=SC2016 # commands are for another shell

bats_require_minimum_version 1.5.0
load ../cluster/nodes
load no_retries

folder=/var/lib/holdfast/packages

setup() {
	nodes_setup
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 20s'
}

teardown() {
	[ ! -e image ] || on a fsfreeze --unfreeze $folder || true
	nodes_teardown
}

# program NAME LINE...
program() { printf '%s\n' '#!/bin/sh' "cd $PWD" "${@:2}" | install /dev/stdin "$1"; }

flag_agent() {
	program agent 'echo "$1" | tee -a calls' \
		'case $1 in start) touch /run/up ;; stop) rm -f /run/up ;; monitor) [ -e /run/up ] || exit 7 ;; esac'
}

# The logs and records of a get a file system of their own.
folder_mount() {
	local loop
	mkfs.ext4 -q image 16M
	loop=$(losetup --find --show image) || skip "no loop devices"
	run on a sh -c "mknod /run/state b $(stat -c '%Hr %Lr' "$loop") && mount --mkdir /run/state $folder"
	losetup --detach "$loop"
	[ "$status" = 0 ]
}

# pause_at FILE: once that is there. The file `go` comes during the pause.
pause_at() {
	eventually test -e "$1"
	nodes pause a
	sleep 8
	touch go
	nodes resume a
}

is_unharmed() { ! grep -E 'resets itself|has failed|did not stop in order' "$NODES/log"; }

@test "a pause is no timeout of a script" {
	program slow '[ $1 = validate ] || { touch $1; until rm go; do sleep 0.1; done; sleep 0.5; }'
	add_no_retries a db --node a --set auto_run=no --set node_fail_fast_enabled=yes \
		--set run_script_timeout=6 --set halt_script_timeout=6 --set "external_script=$PWD/slow"
	nodes ask a package-start '"name":"db"'
	pause_at start
	logged a 'package db runs on a'
	nodes ask a package-stop '"name":"db"'
	pause_at stop
	logged a 'package db has stopped on a'
	is_unharmed
}

@test "nor of a service that saves" {
	program saver "trap 'touch began; until [ -e go ]; do sleep 0.1; done; sleep 0.5; touch saved; exit' TERM" \
		'touch ready' 'while :; do sleep 0.1; done'
	add_no_retries a db --node a --set service_halt_timeout=6 -- "$PWD/saver"
	eventually test -e ready
	nodes ask a package-stop '"name":"db"'
	pause_at began
	logged a 'package db has stopped on a'
	[ -e saved ]
}

@test "nor of an agent whose daemon comes after its start" {
	program agent 'case $1 in start) touch started ;; stop) rm -f started ;;' \
		'monitor) [ -e started ] && touch looked && [ -e go ] && [ -e again ] || { [ ! -e go ] || touch again; exit 7; } ;; esac'
	add_no_retries a db --node a --set auto_run=no --agent "ocf:$PWD/agent" --set agent_monitor_timeout=5
	nodes ask a package-start '"name":"db"'
	pause_at looked
	logged a 'package db runs on a'
	is_unharmed
}

@test "a frozen log is no timeout of a monitor that prints" {
	folder_mount
	flag_agent
	add_no_retries a db --node a --agent "ocf:$PWD/agent" --set agent_monitor_interval=1 --set agent_monitor_timeout=5
	on a fsfreeze --freeze $folder
	sleep 9
	: >calls
	on a fsfreeze --unfreeze $folder
	eventually awk '/monitor/ { n++ } END { exit n < 3 }' calls
	is_unharmed
}

@test "nor of a service that prints while it saves" {
	folder_mount
	program saver "trap 'touch began; until [ -e go ]; do sleep 0.1; done; echo saves; sleep 0.5; touch saved; exit' TERM" \
		'touch ready' 'while :; do sleep 0.1; done'
	add_no_retries a db --node a --set service_halt_timeout=6 -- "$PWD/saver"
	eventually test -e ready
	nodes ask a package-stop '"name":"db"'
	eventually test -e began
	on a fsfreeze --freeze $folder
	touch go
	sleep 8
	on a fsfreeze --unfreeze $folder
	logged a 'package db has stopped on a'
	[ -e saved ]
}

@test "a record on a frozen disk does not block a stop, and the next start has its own" {
	folder_mount
	flag_agent
	add_no_retries a db --node a --agent "ocf:$PWD/agent" --set agent_after_crash=stop --set "script_log_file=$PWD/db.log"
	on a fsfreeze --freeze $folder
	on b holdfast package stop db
	nodes ask b package-start '"name":"db"'
	eventually awk '/db-agent: start$/ { n++ } END { exit n != 2 }' db.log
	on a fsfreeze --unfreeze $folder
	eventually on a test -e /run/up
	on a sh -c "ls $folder/*.started"
	is_unharmed
}

@test "a start that waits for a frozen disk before it asks its agent does not fail fast" {
	folder_mount
	flag_agent
	add_no_retries a db --node a --set auto_run=no --set node_fail_fast_enabled=yes --agent "ocf:$PWD/agent" \
		--set run_script_timeout=3 --set "script_log_file=$PWD/db.log"
	on a fsfreeze --freeze $folder
	run ! on b holdfast package start db
	[[ $output == *run_script_timeout* ]]
	run ! grep 'resets itself' "$NODES/log"
}

@test "a frozen log is no timeout of the monitor that confirms a stop" {
	folder_mount
	program agent 'case $1 in start) touch /run/up ;; monitor) echo looks; [ -e /run/up ] || exit 7 ;;' \
		'stop) touch began; until [ -e go ]; do sleep 0.1; done; rm -f /run/up ;; esac'
	add_no_retries a db --node a --agent "ocf:$PWD/agent" --set agent_monitor_timeout=5
	nodes ask a package-stop '"name":"db"'
	eventually test -e began
	on a fsfreeze --freeze $folder
	touch go
	sleep 8
	on a fsfreeze --unfreeze $folder
	logged a 'package db has stopped on a'
	run ! on a grep 'in time' $folder/db.log
}

@test "a pause does not count against successor_halt_timeout" {
	program saver "trap 'touch began; until [ -e go ]; do sleep 0.1; done; sleep 1; exit' TERM" 'touch ready' 'while :; do sleep 0.1; done'
	add_no_retries a base --node a --set successor_halt_timeout=6 -- sleep 901
	add_no_retries a app --node a --set dependency_name=d --set 'dependency_condition=base = up' -- "$PWD/saver"
	eventually test -e ready
	nodes ask a package-stop '"name":"base","with_dependants":true'
	pause_at began
	logged a 'package base has stopped'
	grep -m 1 'has stopped' "$NODES/log" | grep 'package app'
}

subnet_is() { nodes ask a package-here '"name":"db"' | jq -e ".subnets[0].status == \"$1\""; }

@test "nor does it make a short loss of a subnet last" {
	add_no_retries a db --node a --node b --set node_fail_fast_enabled=yes --set monitored_subnet=10.13.2.0 -- sleep 901
	eventually subnet_is up
	nodes unplug a 2
	eventually subnet_is down
	nodes pause a
	nodes plug a 2
	sleep 6
	nodes resume a
	eventually subnet_is up
	on a holdfast package start db
	run ! grep -E 'resets itself|db stops' "$NODES/log"
}

@test "a subnet that is down for all resets no node, though the standby was paused" {
	add_no_retries a db --node a --node b --set node_fail_fast_enabled=yes --set monitored_subnet=10.13.2.0 -- sleep 901
	eventually subnet_is up
	nodes pause b
	nodes unplug a 2
	nodes unplug b 2
	eventually subnet_is down
	sleep 9 # the change has lasted after 4 s, and its write is stale 2 s later
	nodes resume b
	logged a 'package db has stopped|resets itself'
	run ! grep 'resets itself' "$NODES/log"
}
