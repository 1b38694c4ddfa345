#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# caches.bats - a mere reader keeps a node's cache of a shared disk. No old block may come of that (S5).
#
# Each node has its own loop device on a common file: one disk, and two caches.

# shellcheck disable=SC2016

bats_require_minimum_version 1.5.0
load disks

# share NAME: the file NAME.disk becomes /dev/shared/NAME. The test is the reader, and the loop devices end with it.
share() {
	local node loop held major minor
	for node in a b; do
		loop=$(losetup --find --show "$1.disk")
		exec {held}<"$loop"
		losetup --detach "/proc/self/fd/$held"
		read -r major minor < <(stat -c '%Hr %Lr' "$loop")
		on "$node" mknod "/dev/shared/$1" b "$major" "$minor"
		on "$node" sh -c "touch $loop && mount --bind /dev/shared/$1 $loop" # for blkid
	done
}

@test "a standby that has read an external journal replays what is on the disk" {
	cluster 2 --packages --shared db --watchdog 4 --set 'MEMBER_TIMEOUT 5s'
	mke2fs -q -O journal_dev -b 4096 journal.disk 32M
	share journal
	on a holdfast lock run db -- mkfs.ext4 -qF -b 4096 -E nodiscard -J device=/dev/shared/journal /dev/shared/db
	on b blkid -p /dev/shared/journal
	db_add 'takeover_proof all'
	runs_on a
	eventually has_rows a 40
	# EXT4_IOC_SHUTDOWN without a flush, for the end of a namespace would unmount in order.
	on a python3 -c 'import fcntl, os, struct; fcntl.ioctl(os.open("/run/db", 0), 0x8004587d, struct.pack("I", 2))'
	nodes power off a
	runs_on b
	nothing_is_lost b
}

# This fsck writes into the unused first bytes, and hangs.
@test "what an fsck has written before it was killed is on the disk before the release" {
	cluster 2 --packages --shared other --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	mkfs.ext4 -q -b 4096 data.disk 16M
	share data
	printf '#!/bin/sh\nprintf repaired 1<>/dev/shared/data; touch %s/repairing; exec sleep 600\n' "$PWD" >slow
	chmod +x slow
	on a mount --bind "$PWD/slow" /usr/sbin/e2fsck
	SOURCE=/dev/shared/data db_add
	eventually test -e repairing
	on a holdfast package stop db
	cmp -n 8 data.disk <(echo repaired)
}

@test "S5: a stop flushes the device that the admin has mounted in maintenance" {
	cluster 2 --packages --shared other --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	mkfs.ext4 -q -b 4096 data.disk 16M
	ln data.disk again.disk
	share data
	share again
	on a ln -s data /dev/shared/name
	on a holdfast package add db --node a --fs /dev/shared/name:/run/db
	on a holdfast package maintain db
	on a sh -ec 'umount /run/db; ln -sfn again /dev/shared/name; mount /dev/shared/name /run/db'
	on a holdfast package maintain --off db
	eventually on a sh -c 'head -n 1 /run/holdfast/packages/db/state.1 | grep -x "$(stat -c %Hr:%Lr /dev/shared/again)"'
	on a holdfast package maintain db
	on a sh -ec 'umount /run/db; printf repaired 1<>/dev/shared/name'
	on a holdfast package stop db
	cmp -n 8 data.disk <(echo repaired)
}

mapped_on_b() {
	cat >bare.py <<-EOF
		import os, socket, time
		disk, name = os.open("/dev/shared/db", os.O_RDWR | os.O_SYNC), socket.gethostname()
		found = os.pread(disk, 1, 512).decode().strip("\0")
		os.pwrite(disk, name.encode(), 512)
		print(name, "finds", found or "nothing", file=open("$PWD/story", "a"), flush=True)
		time.sleep(600)
	EOF
	cluster 2 --packages --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	on b setsid -f python3 -c 'import mmap, os, time
kept = mmap.mmap(os.open("/dev/shared/db", 0), 4096, prot=mmap.PROT_READ); print(kept[0], flush=True); time.sleep(600)' &>mapped
	eventually grep -x 0 mapped
}

@test "S5: cmhaltserv of the first service, while the package waits for its lock, leaves no old page" {
	mapped_on_b
	on a setsid -f holdfast lock run db -- sh -c "printf a | dd of=/dev/shared/db bs=1 seek=512 conv=fsync
		touch $PWD/held; until [ -e $PWD/go ]; do sleep 0.1; done" &>run.log
	eventually test -e held
	printf '%s\n' 'package_name db' 'node_name b' "script_log_file $PWD/db.log" 'service_name s' 'service_cmd /bin/sleep 900' \
		'service_name t' "service_cmd /usr/bin/python3 -S $PWD/bare.py" >db.conf
	must a package-apply "\"texts\":[$(jq -Rs . db.conf)]"
	noted 'is held by a'
	on b cmhaltserv s
	touch go
	eventually grep -q ^b story
	story_is 'b finds a'
}

@test "a reader on the standby has mapped a guarded disk: the service sees what the other node has written" {
	mapped_on_b
	on a holdfast package add db --node a --node b -- /usr/bin/python3 -S "$PWD/bare.py"
	eventually story_is 'a finds nothing'
	on a holdfast package move db b
	eventually grep -q ^b story
	story_is 'a finds nothing,b finds a'
}

@test "S5: a move waits for a process that has the guarded disk open for writing, and names it" {
	cluster 2 --packages --shared db --watchdog none --set 'MEMBER_TIMEOUT 5s'
	db_add
	runs_on a
	on a sh -c 'exec 5<>/dev/shared/db; setsid -f sleep 901' &>/dev/null 3>&-
	must a package-move '"name":"db"'
	noted 'open for writing in process [0-9]+ \(sleep\)'
	story_is 'a starts'
	on a kill "$(on a pgrep -xf 'sleep 901')"
	runs_on b
	run ! grep 'did not stop in order' "$NODES/log"
}

@test "a journal on the guarded disk of another package is refused" {
	cluster 2 --packages --shared db --shared other --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	is_refused() {
		printf '%s\n' 'package_name db' 'node_name a' 'takeover_proof all' 'fs_name /dev/shared/db' 'fs_directory /run/db' "$@" >db.conf
		run -1 on a cmcheckconf -P db.conf
		[[ $output == *"is guarded for other"* ]]
	}
	is_refused 'fs_mount_opt "-o logdev=/dev/shared/other,noatime"'
	on a holdfast package add other --node a -- /bin/sleep 900
	on a sh -c 'loop=/dev/loop$(stat -Lc %Lr /dev/shared/other); [ -b $loop ] || { touch $loop && mount --bind /dev/shared/other $loop; }'
	on a mke2fs -qF -O journal_dev -b 4096 -E nodiscard /dev/shared/other 32M
	on a holdfast lock run db -- mkfs.ext4 -qF -b 4096 -E nodiscard -J device=/dev/shared/other /dev/shared/db
	is_refused
}

# bars_during_the_wait WORDS COMMAND...
bars_during_the_wait() {
	cluster 2 --packages --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	on a setsid -f holdfast lock run db -- sh -c "cd $PWD; touch held; until [ -e go ]; do sleep 0.1; done" &>run.log
	eventually test -e held
	printf '%s\n' 'package_name db' 'node_name b' "script_log_file $PWD/db.log" 'service_name s' 'service_cmd "/bin/sleep 600"' >db.conf
	must a package-apply "\"texts\":[$(jq -Rs . db.conf)]"
	noted 'is held by a'
	"${@:2}"
	touch go
	noted "$1"
	run ! grep 'is running' db.log
}

@test "S11: a mount that is made while the package waits for its lock bars the start" {
	bars_during_the_wait 'is in use on this node' on b mount -o ro,noload /dev/shared/db /mnt
}

# It ends with the test.
loop_on_b() {
	local disk loop held
	disk=/dev/loop$(on b stat -Lc %Lr /dev/shared/db)
	on b sh -c "[ -e $disk ] || mknod $disk b $(stat -c '%Hr %Lr' "$disk")"
	loop=$(losetup --find --show --read-only "$disk")
	exec {held}<"$loop"
	losetup --detach "$loop"
	on b sh -c "mknod $loop b $(stat -c '%Hr %Lr' "$loop")"
}

@test "S11: so does a loop device" { bars_during_the_wait 'loop' loop_on_b; }

@test "a stop ends the admin's fsck, and not lockd" {
	cluster 2 --packages --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 10s'
	device_node_make a
	db_add
	runs_on a
	on a holdfast package maintain db
	eventually on a sh -c 'fuser -km /run/db; umount /run/db'
	# Nobody reads its output. So it lasts, as on a large disk.
	on a sh -c '{ head -c 65536 /dev/zero; e2fsck -fy /dev/shared/db; } | sleep 900' &>/dev/null 3>&- &
	eventually on a sh -c 'ls -l /proc/$(pidof e2fsck)/fd | grep shared/db'
	must a package-set '"name":"db","maintenance":false'
	runs_on b
	grep '(e2fsck) uses' db.log
	run ! grep -E 'lockd has ended|did not stop in order' "$NODES/log"
}

@test "the release of a guarded disk that no resource names ends the admin's fsck" {
	cluster 2 --packages --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 10s'
	device_node_make a
	on a holdfast package add db -- sleep 900
	on a sh -c '{ head -c 65536 /dev/zero; e2fsck -fy /dev/shared/db; } | sleep 901' &>/dev/null 3>&- &
	eventually on a sh -c 'ls -l /proc/$(pidof e2fsck)/fd | grep shared/db'
	on b holdfast package move db b
	run ! grep -E 'lockd has ended|did not stop in order' "$NODES/log"
}

@test "a mount by hand ends with the package: after umount -l, without lockd, and in a stop by hand" {
	cluster 2 --packages --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 10s'
	device_node_make a
	on a holdfast package add db -- sleep 900
	on a mount --mkdir /dev/shared/db /run/db
	on a sh -c 'cd /run/db && setsid -f sleep 901' &>/dev/null 3>&-
	on a umount -l /run/db
	on b holdfast package move db b
	on b mount --mkdir /dev/shared/db /run/db
	nodes kill b lockd
	on b holdfast package stop db
	nodes start b lockd
	eventually on a holdfast package start -n a db
	on a cmhaltcl -f
	on a holdfast package break-glass -y db </dev/null
	on a mount /dev/shared/db /run/db
	on a holdfast package give-back --stop db
	run ! grep 'did not stop in order' "$NODES/log"
}
