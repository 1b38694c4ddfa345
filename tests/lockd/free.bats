#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# free.bats - host/device_free.h, through `lockd --free`: who is ended, who is spared, and how it
# fails. Each test has processes and mounts of its own.
# shellcheck disable=SC2016,SC2154,SC2317

bats_require_minimum_version 1.5.0
load lockd

setup() {
	lockd_setup
	[ "$EUID" = 0 ] || skip "needs root"
	mkdir -p image/files srv other
	cp /bin/sleep image/program
	mkfs.ext4 -q -d image data 8M
	device=$(losetup --find --show data 2>/dev/null) || skip "no loop devices"
}

teardown() {
	[ -z "${device:-}" ] || losetup --detach "$device"
}

# apart: run the script on stdin, with the device mounted on srv/db. srv is shared, as under systemd.
apart() {
	{
		declare -f nap eventually is_over idle pid_of python_idle container writes_rows free is_free
		echo 'mount -t tmpfs srv srv; mount --make-shared srv; mkdir srv/db; mount "$device" srv/db'
		cat
	} >script
	PATIENCE=30 device=$device dir=$dir unshare --pid --fork --kill-child --mount-proc bash -ex script 3>&-
}

pid_of() { cat "$1.pid"; }

# idle NAME SCRIPT [WRAPPER...]: a process that runs the script, and then sleeps
idle() {
	"${@:3}" sh -ec "$2; echo \$\$ >$dir/$1.pid; exec sleep 300" &
	eventually test -s "$1.pid"
}

# python_idle NAME STATEMENTS
python_idle() {
	python3 -Sc "import ctypes, os, signal, socket, time
told = open('$1.pid', 'w'); $2; print(os.getpid(), file=told, flush=True); time.sleep(300)" &
	eventually test -s "$1.pid"
}

# writes_rows NAME FILE STATEMENTS [PROPAGATION]: a process in a mount namespace of its own that ignores SIGTERM.
# It opens the file only for a moment, and counts in NAME.rows each row that it has written there.
writes_rows() {
	unshare --mount --propagation "${4:-slave}" python3 -Sc "import ctypes, os, signal, time
told, rows = open('$1.pid', 'w'), open('$1.rows', 'wb', 0)
signal.signal(signal.SIGTERM, signal.SIG_IGN); $3
print(os.getpid(), file=told, flush=True)
while '$2':
    with open('$2', 'ab', 0) as file: file.write(b'x')
    rows.write(b'x'); time.sleep(0.01)
time.sleep(300)" &
	eventually test -s "$1.pid"
}

# container NAME FILE SCRIPT [PROPAGATION]: the same with a root of its own, below which the script mounts
container() {
	local root=${ROOT:-$1}
	mkdir -p "$root"/{data,old}
	writes_rows "$1" "$2" "assert not os.system('mount --bind $root $root && cd $root && $3 && pivot_root . old'); \
os.chdir('/'); libc = ctypes.CDLL(None); libc.mount(None, b'/old', None, 0x44000, None); libc.umount2(b'/old', 2)" "${4-}"
}

free() { lockd --free --lease=2s "$device"; }
is_free() { python3 -Sc 'import os, sys; os.open(sys.argv[1], os.O_EXCL)' "$device" 2>/dev/null; }

@test "users by descriptor, directory, root, program and map are ended, and a bystander is not" {
	apart <<-'SH'
		idle descriptor 'trap "" TERM; exec 5>srv/db/file'
		idle directory 'cd srv/db'
		idle sandboxed 'cd srv/db' unshare --mount --propagation slave
		python_idle root 'os.chroot("srv/db")'
		python_idle map 'fd = os.open("srv/db/program", 0); ctypes.CDLL(None).mmap(None, 4096, 1, 2, fd, None); os.close(fd)'
		srv/db/program 300 &
		echo $! >program.pid
		eventually grep -x program /proc/$!/comm
		idle bystander 'cd srv'
		free 2>log
		is_free
		for name in descriptor directory sandboxed root map program; do eventually is_over "$(pid_of $name)"; done
		grep "process $(pid_of descriptor) .*: killed" log
		[ "$(grep -c "process $(pid_of directory) .*: SIGTERM" log)" = 1 ]
		! is_over "$(pid_of bystander)"
	SH
}

@test "the user of a mount that umount -l has detached is ended" {
	apart <<-'SH'
		idle user 'cd srv/db'
		umount --lazy srv/db
		free
		is_free
	SH
}

@test "S11: a container or sandbox that has the disk as a volume ends before it can write beside it" {
	apart <<-'SH'
		container part /data/part "mount --bind $dir/srv/db/files data"
		container same "$dir/srv/db/files/same" "mount --mkdir --bind $dir/srv/db .$dir/srv/db"
		container above /data/db/files/above "mount --rbind $dir/srv data" private
		ROOT=srv/db/root container rooted /data/rooted "mount --bind $dir/srv/db/files data"
		writes_rows bound other/bound 'assert not os.system("mount --bind srv/db/files other")'
		free
		for name in part same above rooted bound; do
			eventually is_over "$(pid_of $name)"
			[ "$(debugfs -R "cat files/$name" "$device" | wc -c)" -ge "$(wc -c <$name.rows)" ]
		done
	SH
}

@test "a process that only has a copy of the mount is not disturbed" {
	apart <<-'SH'
		sandbox=(unshare --mount --propagation slave)
		idle plain : "${sandbox[@]}"
		idle inner 'mount --bind srv/db/files srv/db/files' "${sandbox[@]}"
		idle hidden 'mount -t tmpfs cover srv/db; touch srv/db/cover' "${sandbox[@]}"
		idle rootless : "${sandbox[@]}" --map-root-user
		idle private : unshare --mount
		container monitor '' "mount --rbind $dir/srv data"
		idle user 'trap "" TERM; cd srv/db'
		free
		is_free
		for name in plain inner hidden rootless private monitor; do kill -0 "$(pid_of $name)"; done
		test -e "/proc/$(pid_of hidden)/cwd/srv/db/cover"
	SH
}

@test "a private copy that outlasts the machine's mount is unmounted; a locked one ends with its namespace" {
	apart <<-'SH'
		idle private : unshare --mount
		idle locked : unshare --mount --map-root-user
		umount srv/db
		free
		is_free
		eventually is_over "$(pid_of locked)"
		! is_over "$(pid_of private)"
	SH
}

@test "mounts on and below the file system go first, and what they were bound from stays" {
	apart <<-'SH'
		mount -t tmpfs --make-shared none other
		mount --mkdir -t tmpfs none other/inner
		mount --rbind other srv/db/files
		idle user 'exec 5>srv/db/files/inner/file'
		mount -t tmpfs cover srv/db
		free
		is_free
		test -e other/inner/file
	SH
}

@test "S11: a holder that /proc does not show keeps the device busy, and nobody is killed on suspicion" {
	apart <<-'SH'
		python_idle socket 'kept = socket.socket(socket.AF_UNIX); kept.bind("srv/db/socket")'
		free 2>log && exit 1
		grep "is still in use by the mount on $dir/srv/db" log
		is_free && exit 1
		kill "$(pid_of socket)"
		free
	SH
}

@test "S11: an overlay on the file system keeps the device busy, and the error says where to look" {
	apart <<-'SH'
		mount -t overlay -o lowerdir=srv/db/files:image none other
		free 2>log && exit 1
		grep 'is still in use by the kernel; look for .*overlay' log
		mountpoint other
	SH
}

@test "S1: a device is not free while a mount table cannot be read" {
	apart <<-'SH'
		idle private : unshare --mount
		strace -f -qq -o /dev/null -P "/proc/$(pid_of private)/mountinfo" -e inject=openat:error=ENOMEM \
			lockd --free "$device" 2>log && exit 1
		grep 'a mount table that cannot be read' log
	SH
}

@test "a process that claims the device may write back, and is ended then" {
	apart <<-'SH'
		umount srv/db
		python3 -S - "$device" <<-'PY' &
		import os, signal, sys, time
		disk = os.open(sys.argv[1], os.O_EXCL | os.O_RDWR | os.O_SYNC)
		os.mkdir("began")
		for _ in range(40):
		    os.pwrite(disk, bytes(512), 0)
		    time.sleep(0.1)
		signal.signal(signal.SIGTERM, signal.SIG_IGN)
		os.mkdir("written")
		time.sleep(300)
		PY
		eventually test -e began
		free 2>log
		test -e written
		[[ $(<log) == *SIGTERM*killed* ]]
	SH
}
