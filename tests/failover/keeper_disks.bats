#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# keeper_disks.bats - what a keeper checks when it takes and releases a disk that is not guarded.

bats_require_minimum_version 1.5.0
load keeper

setup_file() { box_up; }
teardown_file() { box_down; }

# attach OPTION...: $T/disk becomes $device, which ends with the test
attach() {
	device=$(losetup --find --show "$@" "$T/disk") || return
	exec {held}<"$device"
	losetup --detach "/proc/self/fd/$held"
}

@test "S5: a cache that cannot be emptied fails the start, and names its reader" {
	mkfs.ext4 -q -b 4096 "$T/disk" 8M
	attach --sector-size 65536 || attach --sector-size 4096 || skip "needs loop devices"
	inside setsid -f python3 -Sc 'import mmap, time
kept = mmap.mmap(0, 4096, prot=mmap.PROT_READ); print(kept[0], flush=True); time.sleep(600)' <"$device" &>"$T/mapped"
	eventually test -s "$T/mapped"
	start "fs_name $device" "fs_directory /run/$P" 'fs_type ext4'
	await 'halted*'
	logged 'cache cannot be emptied.*process [0-9]* (python3)'
}

@test "S5: the stop waits for a process that has the device open for writing" {
	mkfs.ext4 -q "$T/disk" 8M
	attach || skip "needs loop devices"
	start "fs_name $device" "fs_directory /run/$P" 'fs_type ext4'
	await 'running*'
	inside setsid -f sleep 1092 5<>"$device" &>/dev/null
	eventually pid_of 'sleep 1092'
	ask tell halted
	eventually logged "open for writing in process $(pid_of 'sleep 1092') (sleep)"
	[[ $(ask read) == halting* ]]
	inside kill "$(pid_of 'sleep 1092')"
	await 'halted none none ended*'
}

@test "a file system mounts that another node has grown with its partition" {
	truncate -s 16M "$T/disk"
	echo 2048,4096 | sfdisk -q "$T/disk"
	attach --partscan || skip "needs loop devices"
	partx --update "$device"
	[ -b "${device}p1" ] || skip "partitions get no nodes here"
	echo 2048,16384 | sfdisk -q "$T/disk"
	mkfs.ext4 -qF -E offset=1048576 "$T/disk" 8M
	start "fs_name ${device}p1" "fs_directory /run/$P" 'fs_type ext4'
	await '@(running|halted)*'
	[[ $(ask read) == running* ]]
}
