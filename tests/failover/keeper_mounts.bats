#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# keeper_mounts.bats - holdfast-keeper with file systems, and its probes.
# shellcheck disable=SC2016

bats_require_minimum_version 1.5.0
load keeper

# Links to disks must lie below /dev.
setup_file() { box_up && inside mount -t tmpfs -o mode=755 links /dev/shm; }
teardown_file() { box_down; }

@test "fsck does not see what this node has read while another wrote" {
	local device held
	truncate -s 4M "$T/old.disk"
	mkfs.ext4 -q "$T/new.disk" 4M
	device=$(losetup --find --show "$T/old.disk") || skip "needs loop devices"
	# The cache lasts while the device is open, and the device goes with its last user.
	exec {held}<"$device"
	losetup --detach "$device"
	inside setsid -f python3 -c 'import mmap, time
kept = mmap.mmap(0, 4 << 20, prot=mmap.PROT_READ); print(len(kept[:]), flush=True); time.sleep(600)' <"$device" &>"$T/mapped"
	eventually grep -x 4194304 "$T/mapped"
	dd if="$T/new.disk" of="$T/old.disk" conv=notrunc
	start "fs_name $device" 'fs_directory /run/fresh' 'fs_type ext4' 'fs_fsck_opt -f'
	await '@(running|halted)*'
	exec {held}<&-
	[[ $(ask read) == running* ]]
}

@test "S11: a mount in another namespace is ended, though the link to its device is gone" {
	local device held
	mkfs.ext4 -q "$T/disk" 4M
	device=$(losetup --find --show "$T/disk") || skip "needs loop devices"
	exec {held}<"$device"
	losetup --detach "$device"
	inside ln -s "$device" /dev/shm/link
	start 'fs_name /dev/shm/link' 'fs_directory /run/linked' 'fs_type ext4'
	await 'running*'
	exec {held}<&-
	inside setsid -f unshare --mount sh -c 'cd /run/linked && exec sleep 1077' &>/dev/null
	eventually pid_of 'sleep 1077'
	inside rm /dev/shm/link
	halt
	run ! inside sh -c 'cat /proc/[0-9]*/mounts 2>/dev/null | grep /run/linked'
}

# twins: two loop devices, $one and $other, with the same file system. They go with their last user.
twins() {
	mkfs.ext4 -q -L "twin$$" "$T/disk" 4M
	cp "$T/disk" "$T/copy"
	one=$(losetup --find --show "$T/disk") || skip "needs loop devices"
	exec {first}<"$one"
	losetup --detach "$one"
	other=$(losetup --find --show "$T/copy")
	exec {second}<"$other"
	losetup --detach "$other"
}

# remounted SOURCE TYPE OPTIONS ARGUMENT...: while the package is detached, the admin mounts that instead
remounted() {
	text "fs_name $1" "fs_directory /run/$P" "fs_type $2" "fs_mount_opt $3" | ask start detached
	await 'detached*ended*'
	inside umount "/run/$P"
	inside mount "${@:4}" "/run/$P"
	ask adopt running
	await '@(running|failing|halted)*'
}

is_left_alone() {
	[[ $(ask read) == *'something else is mounted there'* ]]
	halt 'service none'
	logged 'stays mounted'
	inside umount "/run/$P"
}

@test "S12: a mount of something else is not the package's, and outlasts its stop" {
	local one other first second
	twins
	remounted "$one" ext4 rw "$other"
	is_left_alone
	remounted mine tmpfs rw -t tmpfs theirs
	is_left_alone
	exec {first}<&- {second}<&-
}

@test "the stop of a bind mount ends who has a file mapped there, and spares the mounts of its source" {
	local bind=('fs_name /run/t/srv' 'fs_directory /run/t/out' 'fs_type none' 'fs_mount_opt rbind')
	inside sh -c 'mkdir /run/t && mount -t tmpfs -o mode=755 --make-shared t /run/t &&
		mkdir -p /run/t/srv/own /run/t/srv/other /run/t/out/inner &&
		mount -t tmpfs own /run/t/srv/own && touch /run/t/srv/own/kept && echo x >/run/t/srv/file &&
		mount -t tmpfs inner /run/t/out/inner'
	text "${bind[@]}" | ask start running
	await 'halted*would hide another*'
	inside umount /run/t/out/inner
	# A container has another folder on the same path.
	inside setsid -f unshare --mount sh -c 'mount --bind /run/t/srv/other /run/t/out && cd /run/t/out && exec sleep 1043'
	eventually pid_of 'sleep 1043'
	start "${bind[@]}"
	inside setsid -f python3 -c 'import mmap, os, time; f = open("/run/t/out/file", "r+"); m = mmap.mmap(f.fileno(), 1)
os.closerange(3, 20); open("/run/t/mapped", "w").close(); time.sleep(1042)'
	eventually inside test -e /run/t/mapped
	halt
	logged '(python3) uses /run/t/out'
	pid_of 'sleep 1043'
	inside test -e /run/t/srv/own/kept
}

@test "a mount that is hidden by one above it fails its check" {
	# Below a shared folder that is bound to itself, each mount has a hidden copy. That is no fault.
	inside sh -c 'mkdir /run/above && mount -t tmpfs --make-shared t /run/above && mount --bind /run/above /run/above'
	text 'fs_name mine' 'fs_directory /run/above/db' 'fs_type tmpfs' | ask start detached
	await 'detached*ended*'
	inside sh -c 'mount -t tmpfs cover /run/above && mkdir /run/above/db'
	ask adopt running
	await '@(running|failing)*'
	[[ $(ask read) == *'is hidden by a mount'* ]]
	inside umount /run/above
	halt 'service none'
}

@test "S11: after the stop of the agent Filesystem, its device is mounted in no namespace" {
	local one other first second
	[ -x /usr/lib/ocf/resource.d/heartbeat/Filesystem ] || skip "needs resource-agents"
	twins
	local agent=('agent_name f' 'agent_type ocf:heartbeat:Filesystem' "agent_parameter directory /run/$P" 'agent_parameter fstype ext4')
	run -1 validate "${agent[@]}" 'agent_parameter device "-L twin"'
	[[ $output == *'only mount knows'* ]]
	run -1 validate "${agent[@]}" "agent_parameter device $one" "agent_parameter device $other"
	[[ $output == *'has that parameter already'* ]]
	# A mount that was there before is not the package's.
	inside setsid -f unshare --mount sh -c "mount --mkdir $one /run/$P.mine && exec sleep 1040"
	pid=$(eventually pid_of 'sleep 1040')
	start "${agent[@]}" "agent_parameter device $one"
	await 'halted start*is mounted or used elsewhere*'
	inside nsenter --target "$pid" --mount umount "/run/$P.mine"
	inside kill "$pid"
	# S12: the agent takes any mount on its directory for its own.
	inside mount --mkdir -t tmpfs none "/run/$P"
	start "${agent[@]}" "agent_parameter device $one"
	await 'halted start*something is mounted there already*'
	inside umount "/run/$P"
	start "${agent[@]}" "agent_parameter device $one" 'agent_monitor_interval 0.2'
	await 'running*'
	inside mount -t tmpfs none "/run/$P"
	await 'failing*something else is mounted there*'
	halt 'service none'
	inside umount "/run/$P" || true
	# The device comes back under another number.
	inside ln -s "$other" "/dev/shm/$P.link"
	text "${agent[@]}" "agent_parameter device /dev/shm/$P.link" | ask start detached
	await 'detached*ended*'
	inside sh -c "umount /run/$P && ln -sfn $one /dev/shm/$P.link && mount $one /run/$P"
	ask adopt running
	await 'running*'
	inside setsid -f unshare --mount sleep 1041
	pid=$(eventually pid_of 'sleep 1041')
	halt
	run ! inside grep "^$one " "/proc/$pid/mounts"
	inside kill "$pid" || true
	exec {first}<&- {second}<&-
}

@test "a file system that fsck cannot mend is not mounted" {
	local one other first second
	twins
	script fsck 'exit 4'
	PATH=$T:$PATH start "fs_name $one" "fs_directory /run/$P" 'fs_type ext4'
	await 'halted start here none ended*fsck has ended with status 4*'
	inside jq -e .is_spared==0 "/run/holdfast/packages/$P/report"
	exec {first}<&- {second}<&-
}

# crash_make [OPTION...]: $device is an ext4 that has 500,000 bytes in its fast commits. It lasts while $held is open.
crash_make() {
	mkfs.ext4 -q -b 4096 -O fast_commit "$@" "$T/disk" 100M
	device=$(losetup --find --show "$T/disk") || skip "needs loop devices"
	exec {held}<"$device"
	losetup --detach "$device"
	inside mount --mkdir "$device" "/run/$P"
	# The last call is EXT4_IOC_SHUTDOWN without a flush.
	inside python3 -c 'import fcntl, os, struct, sys
os.chdir(sys.argv[1])
for i in range(100):
    fd = os.open(f"f{i % 4}", os.O_WRONLY | os.O_CREAT | os.O_APPEND); os.write(fd, b"A" * 5000); os.fsync(fd)
fcntl.ioctl(fd, 0x8004587d, struct.pack("I", 2))' "/run/$P"
	inside umount "/run/$P"
}

# crash_is_survived LINE...
crash_is_survived() {
	start "$@"
	await '@(running|halted)*'
	exec {held}<&-
	[ "$(inside cat "/run/$P/"f{0,1,2,3} | tr -cd A | wc -c)" = 500000 ]
	logged ': clean, '
}

@test "fast commits of an ext4 survive the fsck after a crash" {
	crash_make
	crash_is_survived "fs_name $device" "fs_directory /run/$P"
}

@test "fast commits survive options of fsck that have -- and an n" {
	crash_make
	crash_is_survived "fs_name $device" "fs_directory /run/$P" 'fs_fsck_opt "-- -p -Enodiscard"'
}

@test "fast commits survive a mistyped fs_type" {
	crash_make
	start "fs_name $device" "fs_directory /run/$P" 'fs_type etx4'
	await 'halted start here none ended*'
	crash_is_survived "fs_name $device" "fs_directory /run/$P" 'fs_type auto'
}

@test "fast commits survive though the superblock has lost their feature" {
	crash_make
	debugfs -n -w -R 'feature -fast_commit' "$device" | grep features: | grep -v fast_commit
	crash_is_survived "fs_name $device" "fs_directory /run/$P" 'fs_type ext4'
}

@test "fast commits survive the fsck of the agent Filesystem" {
	[ -x /usr/lib/ocf/resource.d/heartbeat/Filesystem ] || skip "needs resource-agents"
	crash_make
	crash_is_survived 'agent_name x' 'agent_type ocf:heartbeat:Filesystem' "agent_parameter device $device" \
		"agent_parameter directory /run/$P" 'agent_parameter fstype ext4' 'agent_parameter run_fsck force'
}

@test "fast commits survive the agent Filesystem without a type" {
	script Filesystem 'case $1 in start) fsck -p $OCF_RESKEY_device; mount $OCF_RESKEY_device $OCF_RESKEY_directory ;;' \
		'stop) umount $OCF_RESKEY_directory || true ;; monitor) mountpoint -q $OCF_RESKEY_directory || exit 7 ;; esac'
	crash_make
	crash_is_survived 'agent_name x' "agent_type ocf:$T/Filesystem" "agent_parameter device $device" "agent_parameter directory /run/$P"
}

@test "fast commits are left alone where the agent Filesystem refuses, or runs no fsck" {
	[ -x /usr/lib/ocf/resource.d/heartbeat/Filesystem ] || skip "needs resource-agents"
	crash_make
	local agent=('agent_name x' 'agent_type ocf:heartbeat:Filesystem' "agent_parameter device $device" "agent_parameter directory /run/$P")
	start 'package_type multi_node' "${agent[@]}" 'agent_parameter fstype ext4' 'agent_parameter run_fsck force'
	await 'halted start*'
	logged 'NOT cluster-aware'
	start "${agent[@]}" 'agent_parameter fstype xfs'
	await 'halted start*'
	dumpe2fs -h "$device" | grep needs_recovery
	exec {held}<&-
}

@test "fast commits stay in the journal if neither fsck nor mount may write" {
	crash_make
	start "fs_name $device" "fs_directory /run/$P" 'fs_fsck_opt -N' 'fs_mount_opt ro,noload'
	await 'running*'
	exec {held}<&-
	dumpe2fs -h "$device" | grep needs_recovery
}

@test "fast commits that the kernel cannot replay get no fsck" {
	crash_make
	debugfs -n -w -R 'feature FEATURE_I30' "$device"
	script fsck
	PATH=$T:$PATH start "fs_name $device" "fs_directory /run/$P" 'fs_type ext4'
	await 'halted start here none ended*the kernel cannot replay its journal*'
	exec {held}<&-
	[ ! -e "$T/trace" ]
}

@test "without fast commits, fsck mends what the kernel refuses to replay" {
	crash_make -O ^fast_commit
	debugfs -n -w -R 'set_bg 0 checksum 0' "$device"
	start "fs_name $device" "fs_directory /run/$P" 'fs_fsck_opt -y'
	await 'running*'
	exec {held}<&-
	logged 'the kernel cannot replay'
}

@test "fast commits survive in an external journal that has another device number here" {
	local there here first second
	mke2fs -q -O journal_dev -b 4096 "$T/journal" 32M
	there=$(losetup --find --show "$T/journal") || skip "needs loop devices"
	exec {first}<"$there"
	losetup --detach "$there"
	crash_make -J "device=$there"
	here=$(losetup --find --show "$T/journal")
	exec {second}<"$here" {first}<&-
	losetup --detach "$here"
	eventually test ! -e "/sys/block/${there#/dev/}/loop"
	crash_is_survived "fs_name $device" "fs_directory /run/$P"
	exec {second}<&-
}

@test "fast commits get no fsck after a replay that was killed, whatever the superblock says" {
	local block
	crash_make -O mmp,^metadata_csum
	debugfs -n -w -R 'feature -fast_commit' "$device"
	# This sequence number says that it is in use. So the kernel first waits 20 s for a sign of another node.
	block=$(dumpe2fs -h "$device" | sed -n 's/^MMP block number: *//p')
	printf '\1\0\0\0' | dd of="$device" bs=1 seek=$((block * 4096 + 4)) conv=notrunc,fsync
	script fsck
	PATH=$T:$PATH start "fs_name $device" "fs_directory /run/$P"
	eventually inside pkill -KILL -f "^/proc/self/exe --replay $device"
	await 'halted start here none ended*the replay ended with signal 9*'
	exec {held}<&-
	[ ! -e "$T/trace" ]
}

@test "fast commits stay in the journal with fsck -n, and with run_fsck no" {
	crash_make
	start "fs_name $device" "fs_directory /run/$P" 'fs_fsck_opt -n' 'fs_mount_opt ro,noload'
	await 'running*'
	halt
	script Filesystem '[ $1 = stop ] || exit 7'
	start 'agent_name x' "agent_type ocf:$T/Filesystem" "agent_parameter device $device" "agent_parameter directory /run/$P" \
		'agent_parameter run_fsck no'
	await 'halted start*'
	dumpe2fs -h "$device" | grep needs_recovery
	exec {held}<&-
}

@test "an XFS with the bytes of a crashed ext4 among its unlinked inodes gets no replay" {
	local device held
	# The header of the inodes of its first allocation group, at the place of the superblock of an ext4.
	python3 -c 'import struct, sys
sys.stdout.buffer.write(b"XFSB".ljust(1024, b"\0") + struct.pack(">4s9I", b"XAGI", 1, 0, 19200, 64, 3, 1, 61, 128, 0) +
    b"\xff" * 16 + b"\x53\xef" + b"\xff" * 238 + bytes(65536))' >"$T/disk"
	device=$(losetup --find --show "$T/disk") || skip "needs loop devices"
	exec {held}<"$device"
	losetup --detach "$device"
	script fsck
	script mount 'exit 32'
	PATH=$T:$PATH start "fs_name $device" "fs_directory /run/$P"
	await 'halted start*mount ended*'
	exec {held}<&-
	run ! logged 'replays its journal'
}

@test "a device that is protected against writes is mounted without fsck" {
	local device held
	mkfs.ext4 -q "$T/disk" 4M
	device=$(losetup --find --show --read-only "$T/disk") || skip "needs loop devices"
	exec {held}<"$device"
	losetup --detach "$device"
	start "fs_name $device" "fs_directory /run/$P" 'fs_type ext4' 'fs_mount_opt ro'
	await '@(running|halted)*'
	exec {held}<&-
	[[ $(ask read) == running* ]]
}

@test "S1: a file system fails its check if its disk cannot be read" {
	local one other first second
	twins
	text "fs_name $one" "fs_directory /run/$P" 'fs_type ext4' 'fs_mount_opt ro' | ask start detached
	await 'detached*ended*'
	inside strace -f -o /dev/null -P "$one" -e trace=read -e inject=read:error=EIO \
		"$HOLDFAST_BUILD/tests/keeper_ask" adopt "$P" running &>/dev/null &
	await '@(failing|halted)*cannot be read*'
	halt 'service none'
	wait $!
	exec {first}<&- {second}<&-
}

@test "S12: another disk under the same number is not the package's" {
	local one other first second mark
	twins
	[ -e "/sys/block/${one##*/}/diskseq" ] || skip "needs Linux 5.15"
	inside ln -s "$one" "/dev/shm/$P.link"
	text "fs_name /dev/shm/$P.link" "fs_directory /run/$P" 'fs_type ext4' | ask start detached
	await 'detached*ended*'
	# Others could take a loop device that is free. So the disk stays, and the mark tells of a former one.
	mark=/run/holdfast/packages/$P/state.1
	inside sed -i '3s/.*/99999999/' "$mark"
	inside ln -sfn "$other" "/dev/shm/$P.link"
	ask adopt running
	await '@(running|failing|halted)*'
	is_left_alone
	exec {first}<&- {second}<&-
}

@test "what the admin has mounted again is the package's, also under a new number, and under another mount" {
	local one other first second
	twins
	remounted "$one" ext4 rw "$one"
	[[ $(ask read) == running* ]]
	halt
	inside ln -s "$one" "/dev/shm/$P.link"
	script mount "[ \$# != 2 ] || ln -sfn $other /dev/shm/$P.link" 'exec /bin/mount "$@"' # the admin's has two arguments
	PATH=$T:$PATH remounted "/dev/shm/$P.link" ext4 rw "$other"
	[[ $(ask read) == running* ]]
	halt
	remounted mine tmpfs rw -t tmpfs mine
	[[ $(ask read) == running* ]]
	inside mount -t tmpfs theirs "/run/$P"
	ask tell halted
	await 'halted * none ended*'
	run ! inside mountpoint "/run/$P"
	exec {first}<&- {second}<&-
}

@test "the device of a file system may come with a package that it depends on" {
	local mount=('fs_name /dev/none-yet' 'fs_directory /run/data')
	run ! validate "${mount[@]}"
	validate "${mount[@]}" 'dependency_name m' 'dependency_condition m = up'
}

probe() { printf '%s\n' "package_name $P" "$@" | inside holdfast-keeper --probe; }

# finds WORDS LINE...; no words: nothing
finds() {
	run -0 probe "${@:2}"
	echo "$output"
	if [ -n "$1" ]; then [[ $output == *"$1"* ]]; else [ -z "$output" ]; fi
}

@test "a probe finds a device that is mounted" {
	[ -e /dev/loop-control ] || skip "needs loop devices"
	local agent=('agent_name x' 'agent_type ocf:heartbeat:Filesystem') device uuid
	uuid=$(</proc/sys/kernel/random/uuid)
	mkfs.ext4 -q -U "$uuid" "$T/disk" 4M
	inside mount --mkdir -o loop "$T/disk" /run/by-hand
	device=$(inside findmnt -no SOURCE /run/by-hand)
	finds "$device is mounted" "fs_name $device" 'fs_directory /run/other'
	finds "$device is mounted" "${agent[@]}" "agent_parameter device $device"
	finds '' 'package_type multi_node' "${agent[@]}" "agent_parameter device $device"
	# On a node that is not the package's, the same name may be another disk.
	finds '' 'node_name b' "fs_name $device" 'fs_directory /run/other'
	finds "$uuid is mounted" 'node_name b' "fs_name UUID=$uuid" 'fs_directory /run/other'
	inside umount /run/by-hand
	finds '' "fs_name UUID=$uuid" 'fs_directory /run/other'
}

@test "a probe asks the agent of a server, and no other" {
	script nginx 'echo chatter' '[ -n "$OCF_RESKEY_up" ] || exit 7'
	script other
	inside install -D "$T/nginx" /run/ocf/resource.d/heartbeat/nginx
	OCF_ROOT=/run/ocf finds 'the server of agent x runs' 'agent_name x' 'agent_type ocf:heartbeat:nginx' 'agent_parameter up 1'
	[ -z "$(probe 'node_name b' 'agent_name x' "agent_type ocf:$T/nginx" 'agent_parameter up 1')" ]
	finds 'the server of agent x runs' 'agent_name x' "agent_type ocf:$T/nginx" 'agent_parameter up 1'
	[ -z "$(probe 'node_name *' 'agent_name x' "agent_type ocf:$T/nginx" 'agent_name y' "agent_type ocf:$T/other")" ]
}

@test "a probe finds active volumes, and addresses but for those on lo" {
	local lvm=('agent_name x' 'agent_type ocf:heartbeat:LVM-activate' 'agent_parameter vgname my-vg')
	inside mount -t tmpfs none /sys/block
	inside sh -c 'mkdir -p /sys/block/dm-0/dm; echo my--vg-a--b >/sys/block/dm-0/dm/name; echo LVM-1 >/sys/block/dm-0/dm/uuid'
	finds 'my-vg is active' 'vg /dev/my-vg'
	finds 'my-vg is active' 'agent_name x' 'agent_type ocf:heartbeat:LVM' 'agent_parameter volgrpname my-vg'
	finds 'my-vg is active' "${lvm[@]}"
	finds 'my-vg/a-b is active' "${lvm[@]}" 'agent_parameter lvname a-b'
	finds '' "${lvm[@]}" 'agent_parameter lvname a'
	finds '' 'vg my'
	inside umount /sys/block
	inside ip link add probed type veth
	inside ip address add fd00::7/64 dev probed
	finds 'is up on probed' 'agent_name x' 'agent_type ocf:heartbeat:IPv6addr' 'agent_parameter ipv6addr fd00:0::7'
	inside ip link del probed
	finds '' 'agent_name x' 'agent_type ocf:heartbeat:IPaddr2' 'agent_parameter ip 127.0.0.1'
	inside ip link add name other type bridge
	inside ip address add fe80::1/64 dev other
	finds '' 'agent_name x' 'agent_type ocf:heartbeat:IPaddr2' 'agent_parameter '{'ip fe80::1','nic eth9'}
}

@test "the stop of the agent Filesystem ends its users, whatever force_unmount says" {
	local one other first second
	[ -x /usr/lib/ocf/resource.d/heartbeat/Filesystem ] || skip "needs resource-agents"
	twins
	start 'agent_name f' 'agent_type ocf:heartbeat:Filesystem' "agent_parameter directory /run/$P" 'agent_parameter fstype ext4' \
		"agent_parameter device $one" 'agent_parameter force_unmount false' 'agent_halt_timeout 4'
	await 'running*'
	inside setsid -f sh -c "cd /run/$P && exec sleep 1080" &>/dev/null
	eventually pid_of 'sleep 1080'
	halt
	is_gone 'sleep 1080'
}

@test "nothing is mounted over the log of its package, not even through a link" {
	inside sh -c 'mkdir /run/logged; ln -s logged/in /run/logs'
	start 'script_log_file /run/logs/log' 'fs_name scratch' 'fs_directory /run/logged' 'fs_type tmpfs'
	await 'halted start*log would lie inside*'
}

@test "nothing is mounted over the directories of Holdfast" {
	inside sh -c 'mkdir -p /run/holdfast && ln -s holdfast /run/ours'
	start 'fs_name scratch' 'fs_directory /run/ours/in' 'fs_type tmpfs'
	await 'halted start*would hide files in /run/holdfast*'
}

@test "a file system is refused whose device or folder is in fstab" {
	inside sh -c 'echo "/dev/data/db /run/listed ext4 noauto" >>/etc/fstab'
	run -1 validate 'fs_name tmpfs' 'fs_type tmpfs' 'fs_directory /run/listed'
	[[ $output == *'/etc/fstab has /dev/data/db on /run/listed'* ]]
	script Filesystem
	run -1 validate 'agent_name x' "agent_type ocf:$T/Filesystem" 'agent_parameter '{'device /dev/data/db','directory /run/unlisted'}
	[[ $output == *'/etc/fstab has'* ]]
	printf '%s\n' 'UUID="12-34" /run/tagged ext4 noauto' 'none /run/slash/ tmpfs noauto' | inside tee -a /etc/fstab
	run -1 validate 'fs_name tmpfs' 'fs_type tmpfs' 'fs_directory /run/slash'
	[[ $output == *'/etc/fstab has none'* ]]
	run -1 validate "external_pre_script $T/Filesystem" 'fs_name UUID=12-34' 'fs_directory /run/unlisted'
	[[ $output == *'/etc/fstab has UUID'* ]]
	inside mknod /dev/shm/listed b 60 0
	inside ln -s listed /dev/shm/alias
	printf '%s\n' '[Mount]' What=/dev/shm/alias Where=/old | inside install -D /dev/stdin /run/systemd/system/old.mount
	run -1 validate 'fs_name /dev/shm/listed' 'fs_directory /run/unlisted'
	[[ $output == *'old.mount has /dev/shm/alias'* ]]
	inside ln -s /dev/null /etc/systemd/system/old.mount
	validate 'fs_name /dev/shm/listed' 'fs_directory /run/unlisted'
}

@test "S1: a mount unit that cannot be read does not pass" {
	inside mkdir -p /run/systemd/system/unread.mount
	run validate 'fs_name tmpfs' 'fs_type tmpfs' "fs_directory $T/data"
	inside rm -r /run/systemd
	[[ $status = 1 && $output == *'unread.mount: cannot be read'* ]]
}

@test "S1: a probe tells of a monitor that fails, and still finds the next server" {
	local ailing=('agent_name x' "agent_type ocf:$T/nginx")
	script nginx 'exit 1'
	script redis
	run -1 probe 'node_name *' "${ailing[@]}"
	[[ $output == *'agent x does not tell'* ]]
	finds 'the server of agent y runs' "${ailing[@]}" 'agent_name y' "agent_type ocf:$T/redis"
	finds 'the server of agent y runs' 'agent_name y' "agent_type ocf:$T/redis" "${ailing[@]}"
}

# mounts_one LINE...: though the start has led $link to the other twin
mounts_one() {
	inside ln -sf "$one" "$link"
	PATH=$T:$PATH start "$@"
	await '@(running|halted)*'
	[ "$(inside findmnt -no SOURCE /run/twin)" = "$one" ]
	[ "$(inside readlink "$link")" = "$other" ]
	halt
}

@test "S12: a start fails if the agent has mounted another disk than the one that was checked" {
	local one other first second
	twins
	script Filesystem "case \$1 in start) mount $other /run/$P ;; stop) umount /run/$P ;; *) mountpoint -q /run/$P || exit 7 ;; esac"
	start 'agent_name f' "agent_type ocf:$T/Filesystem" "agent_parameter device $one" "agent_parameter directory /run/$P"
	await '@(running|halted*ended)*'
	[[ $(ask read) == 'halted start here none'*'something else is mounted'* ]]
	run ! inside mountpoint "/run/$P"
	exec {first}<&- {second}<&-
}

@test "S11: a disk whose link comes late is checked and freed as any other" {
	local one other first second
	twins
	start 'fs_mount_retry_count 60' "fs_name /dev/shm/$P" "fs_directory /run/$P" 'fs_type ext4'
	eventually logged 'is not there'
	inside ln -s "$one" "/dev/shm/$P"
	await 'running*'
	inside mount --mkdir --bind "/run/$P" "/run/$P.export"
	halt
	run ! inside findmnt "$one"
	exec {first}<&- {second}<&-
}

@test "S1: the agent Filesystem is not called without its device" {
	script Filesystem
	start 'agent_name f' "agent_type ocf:$T/Filesystem" 'agent_start_timeout 1' 'agent_parameter '{'device /dev/shm/absent',"directory /run/$P"}
	await 'halted start here none ended*/dev/shm/absent: No such file*'
	[ ! -e "$T/trace" ]
}

@test "S12: a probe sees the mounted disk beside its copy" {
	local one other first second disk
	twins
	for disk in "$one" "$other"; do
		inside mount --mkdir "$disk" /run/hand
		finds 'is mounted' "fs_name UUID=$(blkid -p -o value -s UUID "$one")" "fs_directory /run/$P"
		inside umount /run/hand
	done
	exec {first}<&- {second}<&-
}

@test "S12: the device that was checked is mounted though its link changes, also for a script of Heartbeat 1" {
	local one other first second link=/dev/shm/$P
	twins
	script fsck "ln -sf $other $link"
	script Filesystem 'case $3 in start) ./fsck && mount $1 $2 ;; stop) umount $2 ;;' \
		'*) mountpoint -q $2 && echo running || echo stopped ;; esac'
	inside install -Dt /etc/ha.d/resource.d "$T/Filesystem"
	mounts_one "fs_name $link" 'fs_directory /run/twin'
	mounts_one 'agent_name f' 'agent_type heartbeat:Filesystem' "agent_parameter a $link" 'agent_parameter b /run/twin'
	exec {first}<&- {second}<&-
}

@test "S11: a bind mount of the agent Filesystem ends in other namespaces too" {
	mkdir "$T/data"
	script Filesystem "case \$1 in start) mount --bind data /run/$P ;; stop) umount /run/$P ;; *) mountpoint -q /run/$P || exit 7 ;; esac"
	start 'agent_name f' "agent_type ocf:$T/Filesystem" "agent_parameter device $T/data" "agent_parameter directory /run/$P"
	await 'running*'
	inside setsid -f unshare --mount sleep 1081 &>/dev/null
	eventually pid_of 'sleep 1081'
	halt
	run ! inside sh -c "cat /proc/[0-9]*/mounts 2>/dev/null | grep ' /run/$P '"
}

@test "the stop of the agent Filesystem spares a mount whose source begins like its own" {
	local one other first second
	[ -x /usr/lib/ocf/resource.d/heartbeat/Filesystem ] || skip "needs resource-agents"
	twins
	inside cp -a "$one" /dev/shm/vg-data
	inside cp -a "$other" /dev/shm/vg-data2
	inside mount --mkdir /dev/shm/vg-data2 /run/second
	start 'agent_name f' 'agent_type ocf:heartbeat:Filesystem' 'agent_parameter '{'device /dev/shm/vg-data',"directory /run/$P",'fstype ext4'}
	await 'running*'
	halt
	inside umount /run/second
	exec {first}<&- {second}<&-
}

@test "S11: the stop of the agent Filesystem on a bind mount spares the other users of its source" {
	[ -x /usr/lib/ocf/resource.d/heartbeat/Filesystem ] || skip "needs resource-agents"
	inside mount --mkdir -t tmpfs base /run/base
	inside mkdir /run/base/share
	inside setsid -f env -C /run/base sleep 1091 &>/dev/null
	eventually pid_of 'sleep 1091'
	start 'agent_name f' 'agent_type ocf:heartbeat:Filesystem' 'agent_parameter '{'device /run/base/share',"directory /run/$P",'fstype none','options bind'}
	await 'running*'
	inside setsid -f env -C "/run/$P" sleep 1092 &>/dev/null
	eventually pid_of 'sleep 1092'
	halt
	run ! pid_of 'sleep 1092'
	run ! inside mountpoint -q "/run/$P"
	pid_of 'sleep 1091'
	inside kill "$(pid_of 'sleep 1091')"
}

@test "the stop of the agent Filesystem on a bind mount spares the mounts inside its source" {
	[ -x /usr/lib/ocf/resource.d/heartbeat/Filesystem ] || skip "needs resource-agents"
	inside mount --mkdir -t tmpfs --make-shared tree /run/tree
	inside mkdir -p /run/tree/share/sub "/run/$P"
	for force in true false; do
		start 'agent_name f' 'agent_type ocf:heartbeat:Filesystem' "agent_parameter force_unmount $force" \
			'agent_parameter '{'device /run/tree/share',"directory /run/$P",'fstype none','options bind'}
		await 'running*'
		inside mount -t tmpfs sub /run/tree/share/sub
		halt
		run ! inside mountpoint -q "/run/$P"
		inside umount /run/tree/share/sub
	done
}

@test "S12: nothing starts while a copy of its journal is there, not by the agent either" {
	local one other first second data third
	twins
	mke2fs -qF -b 1024 -O journal_dev "$one"
	truncate -s 4M "$T/data"
	data=$(losetup --find --show "$T/data")
	exec {third}<"$data"
	losetup --detach "$data"
	mkfs.ext4 -q -b 1024 -J "device=$one" "$data"
	start "fs_name $data" "fs_directory /run/$P"
	await 'running*'
	halt
	dd if="$one" of="$other" conv=fsync
	start "fs_name $data" "fs_directory /run/$P"
	await 'halted start*ended*hide the copy*'
	script Filesystem 'exit 7'
	start 'agent_name f' "agent_type ocf:$T/Filesystem" "agent_parameter device $data" "agent_parameter directory /run/$P"
	await 'halted start*hide the copy*'
	exec {first}<&- {second}<&- {third}<&-
}

@test "S11: nothing starts on a mount whose record cannot be saved" {
	local record=/run/holdfast/packages/$P/state.1
	script mount "/bin/mount --bind $record $record" 'exec /bin/mount "$@"'
	PATH=$T:$PATH start 'fs_name none' "fs_directory /run/$P" 'fs_type tmpfs'
	await '@(running|halted*ended)*'
	inside umount "$record"
	[[ $(ask read) == 'halted start'* ]]
	run ! inside findmnt "/run/$P"
}

@test "S12: a missing name with a colon is no union" {
	run ! validate 'fs_name /srv/lun:1' "fs_directory /run/$P"
	[[ $output == *'No such file'* ]]
}

@test "a check of the agent Filesystem sees what covers a mount without a device" {
	inside mkdir "/run/$P.source"
	for cover in "/run/$P/db" "/run/$P"; do
		start 'agent_name x' 'agent_type ocf:heartbeat:Filesystem' "agent_parameter device /run/$P.source" \
			"agent_parameter directory /run/$P/db" 'agent_parameter fstype none' 'agent_parameter options bind' \
			'agent_monitor_interval 1' 'agent_restart none'
		await 'running*'
		inside mount -t tmpfs other "$cover"
		await 'failing*@(something else|is hidden)*'
		inside umount "$cover"
		ask tell halted
		await 'halted*'
	done
}

@test "S5: the option bind, by which many nodes may mount, lets no fsck touch a disk" {
	local device held
	mkfs.ext4 -q "$T/disk" 4M
	device=$(losetup --find --show "$T/disk") || skip "needs loop devices"
	exec {held}<"$device"
	losetup --detach "$device"
	start 'package_type multi_node' "fs_name $device" "fs_directory /run/$P" 'fs_mount_opt "-o bind"'
	await 'halted*ended*'
	exec {held}<&-
	logged 'is a disk, which cannot be bound'
	run ! logged 'clean,'
}

@test "a mount point is an ordinary directory after the stop" {
	local one other first second
	twins
	start "fs_name $one" "fs_directory /run/$P"
	await 'running*'
	halt
	inside touch "/run/$P/file"
	start "fs_name $one" "fs_directory /run/$P"
	await 'running*'
	logged 'is not empty'
	exec {first}<&- {second}<&-
}

@test "a mount that has vanished fails its package, whose service then ends" {
	local one other first second
	twins
	start "fs_name $one" "fs_directory /run/$P" "${SLEEPER[@]}"
	await 'running*'
	inside umount "/run/$P"
	await '@(failing|halted)*is not mounted*'
	halt 'service none'
	is_gone '/bin/sleep 1001'
	exec {first}<&- {second}<&-
}

@test "S11: a mount that a namespace without processes holds blocks the stop, and its directory stays" {
	local one other first second before
	twins
	inside mkdir "/run/$P"
	before=$(inside stat -c %i "/run/$P")
	start "fs_name $one" "fs_directory /run/$P" 'fs_umount_retry_count 0'
	await 'running*'
	exec {first}<&- {second}<&-
	inside setsid -f unshare --mount sh -c 'exec nsenter --mount=/proc/1/ns/mnt sleep 1084 7</proc/self/ns/mnt' &>/dev/null
	eventually pid_of 'sleep 1084'
	ask tell halted
	await 'blocked*is still in use*'
	inside kill "$(pid_of 'sleep 1084')"
	await 'halted*'
	[ "$(inside stat -c %i "/run/$P")" = "$before" ]
}

@test "S1: a reader who keeps the cache of an offline disk blocks the stop, and is named" {
	local one other first second
	twins
	start "fs_name $one" "fs_directory /run/$P" 'fs_type ext4'
	await 'running*'
	inside setsid -f sleep 1091 <"$one" &>/dev/null
	exec {first}<&- {second}<&-
	opens_fail "$one" ENXIO
	ask tell halted
	await 'blocked*is open in process*(sleep)*'
	inside kill "$(pid_of 'sleep 1091')"
	await 'halted*'
}

@test "fs_umount_opt reaches umount, but for a lazy unmount" {
	script umount
	PATH=$T:$PATH start 'fs_name none' "fs_directory /run/$P" 'fs_type tmpfs' 'fs_umount_opt -fl'
	await 'running*'
	halt
	trace_is "umount --no-mtab -f /run/$P"
	run ! inside mountpoint "/run/$P"
}

@test "S12: a label must mean one disk, to which udev's link leads" {
	local one other first second label=twin$$ at="fs_directory /run/$P"
	twins
	refuses() { run ! validate "fs_name $1" "$at" && [[ $output == *"$2"* ]]; }
	inside mount --mkdir -t tmpfs -o mode=755 links /dev/disk
	inside mkdir /dev/disk/by-label
	inside ln -s "$one" "/dev/disk/by-label/$label"
	inside ln -s "../disk/by-label/$label" "/dev/shm/$P"
	refuses "LABEL=$label" "LABEL=$label: both"
	refuses "/dev/disk//by-label/$label" "LABEL=$label: both"
	refuses "/dev/shm/$P" "LABEL=$label: both"
	start "fs_name LABEL=$label" "$at"
	await "halted*ended*LABEL=$label: both*"
	# This node's cache still has the former label.
	e2label "$T/copy" "copy$$"
	validate "fs_name /dev/shm/$P" "$at"
	start "fs_name LABEL=$label" "$at"
	await 'running*'
	halt
	inside ln -sf "$other" "/dev/disk/by-label/$label"
	refuses "LABEL=$label" 'udevadm trigger'
	refuses "/dev/shm/$P" 'no longer has that tag'
	refuses "LABEL=none$$" 'no device of this node has it'
	inside umount /dev/disk
	rmdir --ignore-fail-on-non-empty /dev/disk
	exec {first}<&- {second}<&-
}

@test "S11: after the admin has mounted a tmpfs again, the copies of the former mount end too" {
	text 'fs_name mine' "fs_directory /run/$P" 'fs_type tmpfs' | ask start detached
	await 'detached*ended*'
	inside setsid -f unshare --mount sleep 1085 &>/dev/null
	eventually pid_of 'sleep 1085'
	inside sh -ec "umount /run/$P; mount -t tmpfs mine /run/$P"
	ask adopt running
	await 'running*'
	halt
	run ! inside grep " /run/$P " "/proc/$(pid_of 'sleep 1085')/mounts"
}

@test "a bind mount ends though its source was renamed" {
	inside mkdir -p /run/renamed/before
	start 'fs_name /run/renamed/before' 'fs_directory /run/renamed.bound' 'fs_mount_opt "-o bind"'
	await 'running*'
	inside mv /run/renamed/{before,after}
	halt '* none'
	run ! inside mountpoint /run/renamed.bound
}

@test "no later mount passes between a bind mount and its source" {
	inside mount --mkdir -t tmpfs -o mode=755 --make-shared tree "/run/$P"
	inside mkdir -p "/run/$P/source/"{one,two}
	start "fs_name /run/$P/source" "fs_directory /run/$P/bound" 'fs_mount_opt "-o bind"'
	await 'running*'
	inside mount -t tmpfs one "/run/$P/source/one"
	inside mount -t tmpfs two "/run/$P/bound/two"
	run ! inside mountpoint "/run/$P/bound/one"
	run ! inside mountpoint "/run/$P/source/two"
	halt
	inside mountpoint "/run/$P/source/one"
}

@test "S11: a loop device on its disk bars a start, and blocks a stop while it is open" {
	local one other first second loop above
	twins
	loop_put() {
		loop=$(unshare --mount losetup --find --show "$one")
		exec {above}<"$loop"
		losetup --detach "$loop"
	}
	loop_put
	start "fs_name $one" "fs_directory /run/$P"
	await 'halted*ended*loop device*'
	finds 'in use' "fs_name $one" "fs_directory /run/$P"
	exec {above}<&-
	start "fs_name $one" "fs_directory /run/$P" 'fs_umount_retry_count 0'
	await 'running*'
	loop_put
	ask tell halted
	await 'blocked*loop device*'
	exec {above}<&- {first}<&- {second}<&-
	await 'halted*'
}
