#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# logs.bats - the log of a removed package goes with it.

bats_require_minimum_version 1.5.0
load cluster

setup_file() { cluster_begin 2 --watchdog 60 --set 'MEMBER_TIMEOUT 3s'; }

# files_are NODE [NAME...]: of packages, in its state directory
files_are() { [ "$(find "$NODES/$1/state/packages" -type f -printf '%f\n' | sort | xargs)" = "${*:2}" ]; }

@test "the log of a removed package goes from every node, also from one that was down" {
	local node
	package db 'auto_run no'
	package web 'auto_run no'
	# shellcheck disable=SC2034 # for teardown, which has nothing left to remove
	added=()
	for node in a b; do
		eventually files_are "$node" db.conf web.conf
		touch "$NODES/$node"/state/packages/{db.log,db.log.1,web.log}
	done
	on a holdfast package remove --yes db
	eventually files_are a web.conf web.log
	eventually files_are b web.conf web.log

	# The last package goes while b is down, so its next packaged never sees one.
	on b cmhaltnode
	nodes stop b packaged
	on a holdfast package remove --yes web
	eventually files_are a
	on b cmrunnode
	nodes start b packaged
	eventually files_are b
}
