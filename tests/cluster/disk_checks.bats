#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# disk_checks.bats - disks of tgtd behind a hypervisor: refused as lock disks, drained for their
# command timeout as data disks (S5, S7).

# shellcheck disable=SC2154,SC2016 # run sets $output; commands are for another shell

bats_require_minimum_version 1.5.0
load nodes

setup() {
	nodes_setup
	[ "$(grep -cwE "fuse|loop-control" /proc/misc)" = 2 ] || skip "needs FUSE and loop devices"
}

teardown() {
	nodes_teardown
	[ -z "${creator:-}" ] || wait "$creator" || cat created
}

# A guest sees the disk, but not the iSCSI session of its hypervisor.
session_hide() { on "$1" sh -c 'cd /run/shared/.session-* && mv iscsi_session hidden'; }
session_show() { on "$1" sh -c 'cd /run/shared/.session-* && mv hidden iscsi_session'; }

# status_has NODE TEXT
status_has() { [[ $(on "$1" holdfast status --json) == *"$2"* ]]; }
status_lacks() { ! status_has "$@"; }

# next_conf SED-SCRIPT
next_conf() { on a cmgetconf | sed "$1" | install -m 600 /dev/stdin next.conf; }

cause='tgtd behind a hypervisor can let an old write undo a newer one'

@test "S7: create, join and apply refuse an unsafe lock disk, and status reports one in use" {
	nodes up 2 --bare --shared lock
	local disk=/dev/shared/lock
	local create=(holdfast cluster create a=10.13.1.1 b=10.13.1.2 --lock "$disk" --force ext4
		--member-timeout 4 --watchdog 30 --drain 1.5 --timeout 120 --token-file "$PWD/token")
	local join=(holdfast cluster join 10.13.1.1 --timeout 120 --token-file "$PWD/token")

	session_hide a
	run -2 on a "${create[@]}"
	[[ $output == *"on a, lock disk $disk: $cause"*iscsi://* ]]
	[ "$(blkid -po value -s TYPE "$NODES/lock.shared")" = ext4 ]
	session_show a
	on a "${create[@]}" >created 2>&1 3>&- &
	creator=$!
	eventually test -s token
	session_hide b
	run -2 on b "${join[@]}"
	[[ $output == *"on b, lock disk $disk: $cause"* ]]
	session_show b
	on b "${join[@]}"
	wait "$creator"
	creator=
	await a '.timing.drain_ms == 1500'
	status_lacks b "$cause"

	# The cluster runs on, and takes other changes.
	session_hide b
	nodes restart b lockd
	eventually status_has b "$cause"
	status_has b 'change CLUSTER_LOCK_LUN'
	run -1 on b holdfast disk doctor "$disk"
	[[ $output == *"write order"*unfit* ]]
	next_conf 's/^IO_DRAIN_TIME.*/IO_DRAIN_TIME 2s/'
	on a cmcheckconf -C "$PWD/next.conf"

	# A new path is checked on each node.
	next_conf "s,$disk,/run/shared/lock,"
	run ! on a cmcheckconf -C "$PWD/next.conf"
	[[ $output == *"on b, lock disk /run/shared/lock: $cause"* ]]
	run ! on a cmapplyconf -f -C "$PWD/next.conf"
	[[ $output == *"on b, lock disk /run/shared/lock: $cause"* ]]

	# The repair that status names.
	next_conf "s,$disk,$(nodes url data | sed 's,1$,2,'),"
	on a cmapplyconf -f -C "$PWD/next.conf"
	eventually status_has b '/2'
	eventually status_lacks b "$cause"
	members a b
}

@test "S5: without abort or reset a takeover waits for the command timeout, or for IO_DRAIN_TIME" {
	nodes up 2 --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 3s'
	session_hide b
	on b sh -c 'cd /run/shared/.device-* && echo 2 >timeout'
	nodes restart b lockd
	nodes form
	next_conf 's,/dev/shared/db,/run/shared/db,'
	run -0 on a cmcheckconf -C "$PWD/next.conf"
	[[ $output == *"warning: on b, /run/shared/db: tgtd cannot abort"* && $output != *"on a, "* ]]

	on a holdfast lock run --wait 60 db -- true
	on b holdfast lock run --wait 60 db -- true
	logged b 'waits for its command timeout of 2 s'
	status_has b 'a takeover waits 2 s'
	status_lacks a 'a takeover waits'

	next_conf '/^IO_DRAIN_TIME/d; 1a IO_DRAIN_TIME 700ms'
	on a cmapplyconf -f -C "$PWD/next.conf"
	eventually on a holdfast lock run --wait 60 db -- true
	eventually on b holdfast lock run --wait 60 db -- true
	status_lacks b 'a takeover waits'
	[ "$(grep -c 'waits for its command timeout' "$NODES/log")" = 1 ]
}
