#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# placement.bats - the planner beside Pacemaker's crm_simulate (docs/internals/placement.md). CASES=3000 asks more.

@test "placement: the ten classic cases have Pacemaker's steps" {
	"$BATS_TEST_DIRNAME/placement_oracle.py" "$HOLDFAST_BUILD" classic
}

@test "placement: generated cases differ only by a named rule" {
	"$BATS_TEST_DIRNAME/placement_oracle.py" "$HOLDFAST_BUILD" "${CASES:-200}"
}
