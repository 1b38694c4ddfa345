#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# containers.bats - the stop of a package's mount, beside containers and sandboxes. tests/lockd/free.bats has the
# other cases of a block device.
# shellcheck disable=SC2016,SC2154

bats_require_minimum_version 1.5.0
load keeper

setup_file() { box_up; }
teardown_file() { box_down; }

there() { inside sh -ec "cd $R; $1"; }

# The directory $R/srv is shared, as everything is under systemd.
directories_make() {
	R=/run/$P
	inside mkdir -p "$R"/{source,srv,other}
	there 'mount -t tmpfs -o mode=755 srv srv; mount --make-shared srv; mkdir srv/db'
}

# user NUMBER SCRIPT [WRAPPER...]: a process that runs the script, and then sleeps
user() {
	inside setsid -f "${@:3}" sh -ec "cd $R; $2; exec sleep $1" &>/dev/null
	eventually pid_of "sleep $1"
}

# The loop device $device lasts while the descriptor $held is open.
disk_make() {
	mkfs.ext4 -q "$T/disk" 4M
	device=$(losetup --find --show "$T/disk") || skip "needs loop devices"
	exec {held}<"$device"
	losetup --detach "/proc/self/fd/$held"
}

# podman_prepare: it sets $engine, and $job, a container that adds a row to its named volume and waits.
podman_prepare() {
	command -v podman >/dev/null || skip "needs podman"
	engine="podman --root $R/storage --runroot $R/run --tmpdir $R/tmp --storage-driver vfs --events-backend none --cgroup-manager cgroupfs --runtime crun"
	inside mount -t tmpfs shm /dev/shm
	# crun refuses a machine that has controllers in both versions of control groups.
	inside mount --bind /dev/null /sys/fs/cgroup/unified/cgroup.controllers 2>/dev/null || true
	there "mkdir -p root/usr; ln -s usr/bin usr/lib usr/lib64 root; tar -cC root . | $engine import -q - image"
	job="$engine run --replace --name job --cgroups disabled --network none --ulimit host --log-driver none -v /usr:/usr:ro"
	job+=" -v data:/data image sh -c 'echo row >>/data/rows || exit; trap exit TERM; sleep 1301 & wait'"
	there "$engine volume create -o type=none -o o=bind -o device=$R/srv/db data"
}

@test "S11: a container of podman ends with its named volume, which podman mounts again after the next start" {
	local engine job
	directories_make
	disk_make
	podman_prepare
	for _ in 1 2; do
		start "fs_name $device" "fs_directory $R/srv/db" 'fs_type ext4'
		await 'running*'
		inside setsid -f sh -c "$job" &>"$T/trace"
		eventually pid_of 'sleep 1301'
		halt
		is_gone 'sleep 1301'
	done
	[ "$(debugfs -R 'cat rows' "$device" 2>/dev/null | wc -l)" = 2 ]
}

@test "S11: a mount without a device ends its users and volumes, and spares a sandbox that has a copy" {
	directories_make
	start 'fs_name data' "fs_directory $R/srv/db" 'fs_type tmpfs'
	await 'running*'
	user 1011 'cd srv/db'
	user 1012 'mount --bind srv/db other' unshare --mount --propagation slave
	user 1013 : unshare --mount --propagation slave
	halt
	is_gone 'sleep 101[12]'
	run -1 inside grep "$R/srv/db" "/proc/$(pid_of 'sleep 1013')/mounts"
}

@test "S11: a bind mount ends in every namespace with its users; its source and another bind of that stay" {
	directories_make
	there 'mount --bind source other'
	start "fs_name $R/source" "fs_directory $R/srv/db" 'fs_mount_opt "-o bind"'
	await 'running*'
	user 1021 'cd srv/db' unshare --mount
	user 1022 : unshare --mount
	user 1023 'cd source'
	user 1024 'cd other'
	halt
	is_gone 'sleep 1021'
	run -1 inside grep "$R/srv/db" "/proc/$(pid_of 'sleep 1022')/mounts"
	pid_of 'sleep 1023'
	pid_of 'sleep 1024'
}

@test "S11: a user that cannot be found blocks the stop, which names the mount" {
	directories_make
	disk_make
	start "fs_name $device" "fs_directory $R/srv/db" 'fs_type ext4' 'fs_umount_retry_count 0'
	await 'running*'
	inside setsid -f python3 -Sc "import os, socket
kept = socket.socket(socket.AF_UNIX); kept.bind('$R/srv/db/socket'); kept.set_inheritable(True)
os.execvp('sleep', ['sleep', '1031'])" &>/dev/null
	eventually pid_of 'sleep 1031'
	ask tell halted
	await 'blocked*'
	logged "is still in use by the mount on $R/srv/db"
	inside kill "$(pid_of 'sleep 1031')"
	await 'halted * ended*'
}
