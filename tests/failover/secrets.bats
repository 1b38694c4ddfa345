#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# secrets.bats - a keeper's report quotes a failed program, and becomes an event. No secret may be in it.
# shellcheck disable=SC2016

bats_require_minimum_version 1.5.0
load keeper

setup_file() { box_up; }
teardown_file() { box_down; }

# fails_saying TEXT LINE...: the start of an agent fails with TEXT as its reason; $output is the report
fails_saying() {
	script leaky 'case $1 in' "start) echo \"ocf-exit-reason:$1\" >&2; exit 1 ;;" \
		'monitor) exit 7 ;; esac'
	inside install -Dt /run/ocf/resource.d/test "$T/leaky"
	OCF_ROOT=/run/ocf start 'agent_name x' 'agent_type ocf:test:leaky' "${@:2}"
	await 'halted * ended*'
	run ask read
	echo "$output"
}

@test "an agent's secret parameters and pev_ variables are masked, its other parameters are not" {
	fails_saying '$OCF_RESKEY_user $OCF_RESKEY_test_passwd $PEV_LOGIN $PEV_N ${OCF_RESKEY_options#*=}' \
		'agent_parameter user bob' 'agent_parameter test_passwd abc' 'pev_login hunter2' 'pev_n 1' \
		'agent_parameter options password=open'
	[[ $output == *': bob *** ******* 1 ****'* ]]
	logged 'bob abc hunter2 1 open'
}

@test "a password that an agent has from elsewhere is masked by its form" {
	fails_saying 'cannot reach pg://bob:hunter2@db with token=abc'
	[[ $output == *'pg://bob:*******@db with token=***'* ]]
}

@test "a secret is masked before the quotation is cut to its length" {
	fails_saying "$(printf '%0190d' 0) \$PEV_LOGIN" 'pev_login correct-horse-battery'
	logged 'has failed: .*000 \*\*'
	run ! logged 'has failed: .*correct'
}
