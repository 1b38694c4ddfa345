#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# btrfs.bats - holdfast-keeper with a btrfs whose devices change while it is mounted (S11).

bats_require_minimum_version 1.5.0
load keeper

setup_file() {
	[[ -d /sys/fs/btrfs && -c /dev/btrfs-control ]] || skip "needs btrfs in the kernel"
	box_up && inside mount -t tmpfs -o mode=755 nodes /dev/shm
}
teardown_file() { box_down; }

# $old has a btrfs, and $new is empty. Both end with the test.
disks_make() {
	local device held
	truncate -s 300M "$T/old" "$T/new"
	mkfs.btrfs -q "$T/old"
	old=$(losetup --find --show "$T/old") || skip "needs loop devices"
	new=$(losetup --find --show "$T/new")
	for device in "$old" "$new"; do
		exec {held}<"$device"
		losetup --detach "/proc/self/fd/$held"
	done
}

# Somebody works in it, in a namespace of his own.
starts_with_user() {
	start "fs_name $1" "fs_directory /run/$P" 'fs_type btrfs'
	await 'running*'
	inside setsid -f unshare --mount sh -c "cd /run/$P && exec sleep 1078" &>/dev/null
	eventually pid_of 'sleep 1078'
}

is_unmounted() { ! inside sh -c "cat /proc/[0-9]*/mounts 2>/dev/null | grep /run/$P"; }

@test "after btrfs replace the package runs on, and a stop at any time ends it" {
	disks_make
	starts_with_user "$old"
	inside btrfs replace start -B "$old" "$new" "/run/$P"
	mkfs.btrfs -qf "$old"
	eventually logged 'its btrfs has moved'
	inside btrfs replace start -fB "$new" "$old" "/run/$P"
	halt
	is_unmounted
}

@test "so it is after btrfs device add and remove" {
	disks_make
	starts_with_user "$old"
	inside btrfs device add "$new" "/run/$P"
	inside btrfs device remove "$old" "/run/$P"
	inside fsfreeze --freeze "/run/$P"
	halt
	is_unmounted
}

@test "a btrfs on two devices stops, and is freed, by the name of either" {
	disks_make
	mkfs.btrfs -qf "$old" "$new"
	for device in "$old" "$new"; do
		starts_with_user "$device"
		halt
		is_unmounted
		inside mount "$device" "/run/$P"
		inside lockd --free "$device"
	done
}

@test "it starts on a node that has never heard of its second device, and never on a half" {
	disks_make
	mkfs.btrfs -qf "$old" "$new"
	btrfs device scan --forget "$old" "$new"
	run ! validate "fs_name $old" "fs_directory /run/$P" 'fs_mount_opt "-o degraded"'
	[[ $output == *"another half"* ]]
	starts_with_user "$old"
	halt
}

@test "S12: an old superblock in the cache does not hide the copy of a device" {
	local clone held
	disks_make
	head -c 1M "$old" "$new" >/dev/null
	mkfs.btrfs -qf "$T/old" "$T/new"
	cp "$T/new" "$T/clone"
	clone=$(losetup --find --show "$T/clone")
	exec {held}<"$clone"
	losetup --detach "/proc/self/fd/$held"
	start "fs_name $old" "fs_directory /run/$P" 'fs_type btrfs'
	await 'halted*hide the copy*'
}

@test "S5: a stop leaves no dirty page of either device" {
	disks_make
	mkfs.btrfs -qf "$old" "$new"
	start "fs_name $old" "fs_directory /run/$P" 'fs_type btrfs'
	await 'running*'
	inside umount "/run/$P"
	echo late | tee "$old" "$new"
	halt
	for disk in old new; do cmp -n 5 "$T/$disk" <(echo late); done
}

@test "it is thawed, and its users are found, though the name in the mount table is gone" {
	disks_make
	inside cp -a "$old" /dev/shm/volume
	starts_with_user /dev/shm/volume
	inside rm /dev/shm/volume
	inside fsfreeze --freeze "/run/$P"
	halt
	is_unmounted
}

@test "S12: a clone in its place fails the package" {
	disks_make
	dd if="$old" of="$new" bs=1M conv=sparse,fsync
	start "fs_name $old" "fs_directory /run/$P" 'fs_type btrfs'
	await 'running*'
	inside sh -ec "umount /run/$P; mount $new /run/$P"
	await 'failing*something else is mounted*'
}

@test "S12: so does another btrfs, even without a name" {
	disks_make
	mkfs.btrfs -q "$new"
	start "fs_name $old" "fs_directory /run/$P" 'fs_type btrfs'
	await 'running*'
	inside sh -ec "umount /run/$P; cp -a $new /dev/shm/other; mount /dev/shm/other /run/$P; rm /dev/shm/other"
	await 'failing*something else is mounted*'
}

@test "S12: the same folder of another btrfs is not the package's bind mount, here or in another namespace" {
	disks_make
	mkfs.btrfs -q "$new"
	inside sh -ec "cd /run; mkdir own backup $P; mount $old own; mount $new backup; mkdir own/data backup/data"
	inside setsid -f unshare --mount sh -c "mount --bind /run/backup/data /run/$P && cd /run/$P && exec sleep 1079" &>/dev/null
	eventually pid_of 'sleep 1079'
	start 'fs_name /run/own/data' "fs_directory /run/$P" 'fs_mount_opt "-o bind"'
	await 'running*'
	inside setsid -f unshare --mount sh -c "cd /run/$P && exec sleep 1078" &>/dev/null
	eventually pid_of 'sleep 1078'
	inside sh -ec "umount /run/$P; mount --bind /run/backup/data /run/$P"
	await 'failing*something else is mounted*'
	halt '*'
	is_gone 'sleep 1078'
	pid_of 'sleep 1079'
	inside mountpoint "/run/$P"
}

@test "S1: a lack of descriptors does not hide that it has moved" {
	disks_make
	starts_with_user "$old"
	inside btrfs replace start -B "$old" "$new" "/run/$P"
	opens_fail "/sys/fs/btrfs/$(blkid -p -o value -s UUID "$new")/devices"
	ask tell halted
	eventually opens_have_failed
	inside pkill -x strace || true
	await 'halted none none*'
	is_unmounted
}
