#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# hangs.bats - the configuration changes while a lock disk hangs in the kernel (S8). That disk is a file on a frozen file system.

# shellcheck disable=SC2154 # run sets $output

bats_require_minimum_version 1.5.0
load locks

setup() {
	locks_setup
	truncate -s 32M image
	mkfs.ext4 -q -b 4096 image
	mkdir point
	mount -o loop image point 2>/dev/null || skip "no loop devices"
	truncate -s 4M one two new point/disk
}

teardown() {
	if mountpoint -q "$BATS_TEST_TMPDIR/point"; then
		fsfreeze --unfreeze point 2>/dev/null || true
		locks_teardown
		umount point
	fi
}

# lock_disks FILE...: they become those of the cluster
lock_disks() {
	on a cmgetconf | sed "/LOCK_LUN/d; /^CLUSTER_NAME/a $(printf "CLUSTER_LOCK_LUN $PWD/%s\\\\n" "$@")" |
		install -m 600 /dev/stdin new.conf
	on a cmapplyconf -f -C "$PWD/new.conf"
}

hang() {
	fsfreeze --freeze point
	for node in a b; do
		eventually lockd_is $node '.disks[-1].state == "hangs"'
		await $node '.lock_disk_hangs'
	done
}

@test "one of three hangs: lockd serves on, and restarts afterwards" {
	cluster 2
	lock_disks one two point/disk
	holds b web
	hang
	apply "1a GUARDED_DISK db /dev/sdz"
	[[ $output == *'GUARDED_DISK: cannot change while a lock disk hangs on a'* ]]
	apply '1a MEMBER_TIMEOUT 3s\nIO_DRAIN_TIME 7s'
	logged b 'the new cluster file waits for a disk'
	holds b other
	fsfreeze --unfreeze point
	eventually lockd_is b '.io_timeout_ms == 3000 and .drain_ms == 7000 and .state == "active"'
	runs b web
}

@test "the only one hangs, and is replaced; S7: its slot stays locked until the hang ends" {
	cluster 2
	lock_disks point/disk
	await a '.config.in_force'
	eventually lockd_is b '.state == "active" and (.disks[0].url | endswith("point/disk"))'
	slot=$(on b sh -c 'ls -t /run/holdfast/lockd-*.lock | head -n 1')
	hang
	lock_disks new
	holds b web
	run ! on b flock -n "$slot" true
	fsfreeze --unfreeze point
	eventually on b flock -n "$slot" true
	nodes restart b lockd
	says b web 'lockd is back'
	nodes kill a lockd
	eventually eval '! on a pgrep -x lockd'
}
