#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# restored.bats - a log from a backup meets a copy that was detached later.

bats_require_minimum_version 1.5.0
load disks

@test "S5: a log from a backup learns of a detached instance from its halted node" {
	cluster 3 --packages --lock none --set 'MEMBER_TIMEOUT 3s' --set 'AUTO_START_TIMEOUT 5s' --set 'STOP_TIMEOUT 3s'
	on a holdfast package add db --node a --node c -- sleep 900
	eventually on b cmhaltnode
	nodes power off b
	eventually on c cmhaltnode
	members a
	eventually cp -aT "$NODES/a/state" backup
	on c cmrunnode
	eventually on a holdfast package stop db
	eventually on a holdfast package start -n c db
	eventually on c cmhaltnode -d
	nodes power off a
	find "$NODES/a/state" -mindepth 1 -delete
	cp -a backup/. "$NODES/a/state"
	nodes power on a b
	eventually db_says a '.on == ["c"] and .state == "detached"'
}
