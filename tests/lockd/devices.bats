#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# devices.bats - a lock that names devices is free only when nothing on its node uses them: file systems that
# its command has mounted, and who has files open there.

# $output, $status by run; expressions for eventually expand when they are tried.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031

bats_require_minimum_version 1.5.0
load lockd

setup_file() { export BATS_TEST_TIMEOUT=150; }

setup() {
	lockd_setup
	needs_groups
	truncate -s 16M data
	mkfs.ext4 -q data
	device=$(losetup --find --show data 2>/dev/null) || skip "no loop devices"
	mkdir point
	cluster alpha disk1
	serve disk1
	daemon a 1
	daemon b 2
}

teardown() {
	[ ! -e "$dir/disk4" ] || chmod 600 "$dir/disk4"
	lockd_teardown
	for point in point home home/user/data host/user/data host/data host; do
		while mountpoint -q "$dir/$point"; do umount --lazy "$dir/$point" || break; done
	done
	[ -z "${device:-}" ] || losetup --noheadings --output NAME --associated "$device" | xargs -r losetup --detach
	[ -z "${device:-}" ] || losetup --detach "$device"
	[ -z "${spare:-}" ] || losetup --detach "$spare"
}

run_on() { HOLDFAST_LOCKD_SOCKET=$dir/$1.sock holdfast lock run "${@:2}"; }

# hold: a mounts the device under lock x, and goes on
hold() {
	HOLDFAST_LOCKD_SOCKET=$dir/a.sock holdfast lock run --device "$device" x -- sh -c '
		mount "$0" point && echo mine >point/file && chmod 644 point/file && touch mounted && exec sleep 1000' \
		"$device" 2>run.err 3>&- &
	runner=$!
	others+=("$runner")
	eventually test -e mounted
}

# users: somebody else has a file open there, stands there, has it mapped, and in a namespace of his own
users() {
	local nobody=(setpriv --reuid 65534 --regid 65534 --clear-groups)
	chmod 755 "$BATS_RUN_TMPDIR" 2>/dev/null || true
	"${nobody[@]}" sh -c 'trap "" TERM; echo >&6; while :; do sleep 0.1; done' 5<point/file 6>>ready 3>&- &
	others+=("$!")
	(cd point && exec "${nobody[@]}" sh -c 'echo >&6; exec sleep 1000' 6>>../ready 3>&-) &
	others+=("$!")
	python3 - >>ready 3>&- <<-'PY' &
		import mmap, time
		with open("point/file", "rb") as file:
		    kept = mmap.mmap(file.fileno(), 0, prot=mmap.PROT_READ)
		print(flush=True)
		time.sleep(1000)
	PY
	others+=("$!")
	unshare --user --map-root-user --mount --propagation private sh -c 'echo; exec sleep 1000' >>ready 3>&- &
	others+=("$!")
	eventually eval '[ "$(wc -l <ready)" -eq 4 ]'
}

# free_on_b: b gets the lock, and finds the device free
free_on_b() {
	run_on b --wait 60 x -- python3 -c 'import os, sys; os.open(sys.argv[1], os.O_RDONLY | os.O_EXCL)' "$device"
}

@test "a file system that the command has left mounted is unmounted before the lock is released" {
	hold
	kill -TERM "$runner"
	free_on_b
	logged a "$dir/point: unmounted"
}

@test "lock run is killed, and others use the file system: they are ended, the node is not" {
	hold
	users
	kill -KILL "$runner"
	free_on_b
	is_active a
	logged a "uses $dir/point: SIGTERM"
	logged a "uses $dir/point: killed"
}

@test "the path of the mount leads to another file system: that one stays, and status tells of the lock" {
	mkdir -p home/user/data host/data
	mount -t tmpfs none host/data
	hold
	mount --bind --make-private point home/user/data
	# As if its owner swapped the folder for a link, just after lockd has read the mount table.
	mount -t tmpfs none home
	ln -s ../host home/user
	kill -KILL "$runner"
	eventually logged a "not free yet"
	# The next lockd still finds the note of the lock.
	crash a
	: >a.log
	daemon a 1
	eventually logged a "not free yet"
	mountpoint host/data
	run env HOLDFAST_LOCKD_SOCKET="$dir/a.sock" holdfast status --json
	jq -e '.findings[] | select(.names == ["x"]) | .cause | test("devices are still in use")' <<<"$output"
	umount home
	# A mount namespace that another suite has made meanwhile still has the mount covered.
	mv home/user host/user
	free_on_b
}

@test "all are killed: the next lockd knows the devices too" {
	hold
	crash a
	kill -KILL "$runner"
	daemon a 1
	free_on_b
	logged a "$dir/point: unmounted"
}

@test "one lock disk of three hangs: a restart waits, and keeps the command" {
	cluster beta disk2 disk3 disk4
	serve disk2 disk3 disk4
	timing+=(--member-timeout 10s --lease 30s)
	LD_PRELOAD=$HOLDFAST_BUILD/tests/held_write.so daemon c 1
	run_on c x -- sh -c 'touch begun; exec sleep 1000' 2>run.err 3>&- &
	others+=("$!")
	eventually test -e begun
	chmod +t disk4
	eventually state_is c '.disks[2].state == "hangs"'
	kill -USR1 "${pid[c]}"
	eventually logged c 'the restart waits for a disk'
	state_is c '.held_here == ["x"]'
	chmod 600 disk4
	ends c 0
	daemon c 1
	eventually grep -q 'lockd is back, and the lock still held' run.err
}

@test "a device that is in use already, and what is none: refused" {
	mount "$device" point
	run -125 run_on a --device "$device" x -- touch ran
	[[ $output == *"$device: is in use on this node; unmount it"* ]]
	umount point
	run -125 run_on a --device "$dir/data" x -- touch ran
	[[ $output == *"$dir/data: is no block device"* ]]
	run -125 run_on a --device data x -- touch ran
	[[ $output == *"--device data: is no absolute path"* ]]
	# More than can be noted for the next lockd.
	long=$dir/$(printf "%0.s/." {1..1600})/device
	ln -s "$device" device
	run -120 run_on a --device "$long" x -- touch ran
	[[ $output == *"the paths of \"devices\" are too long"* ]]
	run -0 run_on a --device "$device" x -- true
	[ ! -e ran ]
}

# block TEXT: 4 KiB of it
block() { yes "$1" | head -c 4096; }

@test "somebody has the device open: it is written before the release, and read anew under the next lock" {
	sleep 1000 5<"$device" 3>&- &
	others+=("$!")
	block 1 >first
	run_on a --device "$device" x -- dd if=first of="$device" bs=4k seek=100 conv=notrunc status=none
	# The file is what another machine would see.
	dd if=data bs=4k skip=100 count=1 status=none | cmp - first
	dd if="$device" bs=4k skip=100 count=1 status=none | cmp - first
	block 2 >second
	dd if=second of=data bs=4k seek=100 conv=notrunc status=none
	run_on a --device "$device" x -- dd if="$device" of=seen bs=4k skip=100 count=1 status=none
	cmp seen second
}

@test "loop devices on the device: refused before the lock, unmounted and detached after it" {
	run_on a --device "$device" x -- sh -c 'mount -o loop "$0" point && losetup --find --offset 4096 "$0"' "$device"
	run ! mountpoint -q point
	[ -z "$(losetup --associated "$device")" ]
	losetup --find "$device"
	run -125 run_on a --device "$device" x -- true
	[[ $output == *"$device: a loop device uses it"* ]]
}

@test "the path of the device vanishes: it is unmounted, but another disk with its number is not" {
	[ -e "/sys/block/${device#/dev/}/diskseq" ] || skip "disks have no sequence numbers here"
	ln -s "$device" link
	device=$dir/link hold
	rm link
	kill -KILL "$runner"
	eventually logged a "$dir/point: unmounted"
	free_on_b
	mount "$device" point
	run -1 lockd --free "$(mountpoint --devno "$device")@999999999:$dir/link"
	[[ $output == *"may be another disk now"* ]]
	mountpoint point
}

@test "somebody has a partition open: it is written before the release" {
	losetup --detach "$device"
	device=$(losetup --find --show --partscan data)
	addpart "$device" 1 2048 20000
	[ -b "${device}p1" ] || skip "partitions get no nodes here"
	sleep 1000 5<"${device}p1" 3>&- &
	others+=("$!")
	block 1 >first
	run_on a --device "$device" x -- dd if=first of="${device}p1" bs=4k status=none
	dd if=data bs=4k skip=256 count=1 status=none | cmp - first
	losetup --find "${device}p1"
	lockd --free "$device"
	[ -z "$(losetup --associated "${device}p1")" ]
}

@test "somebody has mapped a partition: the command reads what is on the disk" {
	losetup --detach "$device"
	device=$(losetup --find --show --partscan data)
	addpart "$device" 1 2048 20000
	[ -b "${device}p1" ] || skip "partitions get no nodes here"
	python3 -c 'import mmap, time
kept = mmap.mmap(0, 4096, prot=mmap.PROT_READ); print(kept[0], flush=True); time.sleep(600)' <"${device}p1" >mapped 3>&- &
	others+=("$!")
	eventually test -s mapped
	block 1 >first
	dd if=first of=data bs=4k seek=256 conv=notrunc status=none
	run_on a --device "$device" x -- cmp -n 4096 first "${device}p1"
}

# With the largest sectors the kernel cannot take pages from their readers.
largest_sectors() {
	losetup --detach "$device"
	truncate -s 3G data
	device=$(losetup --find --show --sector-size 65536 data || losetup --find --show --sector-size 4096 data)
}

# background SCRIPT: Python with the device on its standard input. It closes that, and stays.
background() {
	python3 -Sc "import ctypes, os, time
libc = ctypes.CDLL(None)
libc.mmap.restype = ctypes.c_void_p
def mapped(protection, offset): return libc.mmap(None, 65536, protection, 1, 0, ctypes.c_long(offset))
$1
os.close(0); os.mkdir('ready'); time.sleep(600)" <&0 3>&- &
	others+=("$!")
	eventually test -e ready
}

@test "S5: a mapped page that the kernel cannot drop bars the command, and its reader is named" {
	largest_sectors
	background 'ctypes.string_at(mapped(1, 3 << 29), 1)' <"$device"
	run -125 run_on a --device "$device" x -- touch ran
	[[ $output == *"process ${others[-1]} (python3)"* && ! -e ran ]]
	kill "${others[-1]}"
	eventually run_on a --device "$device" x -- true
}

@test "S5: a page in a pipe bars the command, though its reader has closed the device" {
	largest_sectors
	# It keeps the cache alive, as the real lockd does with a guarded disk.
	cp /bin/sleep lockd
	./lockd 1000 5<"$device" 3>&- &
	others+=("$!")
	background 'os.splice(0, os.pipe()[1], 4096)' <"$device"
	run -125 run_on a --device "$device" x -- true
	[[ $output == *"held by a pipe"* ]]
}

@test "with the largest sectors a reader that holds no page bars nothing" {
	largest_sectors
	background 'kept = os.dup(0); os.read(kept, 4096)' <"$device"
	block 1 >first
	dd if=first of=data conv=notrunc status=none
	run_on a --device "$device" x -- cmp -n 4096 first "$device"
}

@test "S5: the release waits for a process that has the device open for writing, and names it" {
	run_on a --device "$device" x -- sh -c 'touch held; until [ -e go ]; do sleep 0.05; done' 2>run.err 3>&- &
	runner=$!
	eventually test -e held
	background 'kept = os.dup(0)' <>"$device"
	touch go
	eventually grep "open for writing in process ${others[-1]} (python3)" run.err
	run ! run_on b --wait 0 x -- true
	kill "${others[-1]}"
	wait "$runner"
	run_on b x -- true
}

@test "S5: a device is not free while a process has mapped it for writing" {
	background 'mapped(3, 0)' <>"$device"
	run -1 lockd --free "$device"
	[[ $output == *"process ${others[-1]} (python3)"* ]]
}

@test "a lockd that has the device open for writing holds up no release" {
	cp /bin/sleep lockd
	./lockd 1000 5<>"$device" 3>&- &
	others+=("$!")
	eventually grep -x lockd "/proc/$!/comm"
	"$HOLDFAST_BIN/lockd" --free "$device"
}

@test "a redirection to the device is refused, for the release would wait for lock run itself" {
	# shellcheck disable=SC2094
	run -125 run_on a --device "$device" x -- touch ran 5>"$device"
	[[ $output == *"outside the lock"* && ! -e ran ]]
}

# partitions LINE...: another node writes this table
partitions() { printf '%s\n' "$@" | sfdisk -q --no-reread --no-tell-kernel --wipe always data; }
known_partitions() { (cd "/sys/block/${device#/dev/}" && cat loop*/{start,size} | paste -sd ' '); }

partitioned() {
	losetup --detach "$device"
	partitions "label: $1" 2048,2048 4096,2048 8192,2048
	device=$(losetup --find --show --partscan data)
	partx --update "$device"
	[ -b "${device}p1" ] || skip "partitions get no nodes here"
}

@test "a take learns of partitions that another node has grown, moved, removed and added" {
	partitioned gpt
	partitions 'label: gpt' 2048,4096 6144,2048 'data4: start=8192, size=8192'
	run_on a --device "$device" x -- true
	[ "$(known_partitions)" = '2048 6144 8192 4096 2048 8192' ]
	[[ -b ${device}p4 && ! -b ${device}p3 ]]
}

@test "the take of a partition resizes that one, though it is open, and no other" {
	partitioned dos
	background 'kept = os.dup(0); os.read(os.open("'"$device"'", 0), 4096)' <"${device}p2"
	partitions 'label: dos' 2048,1024 4096,4096 8192,2048
	run_on a --device "${device}p2" x -- true
	[ "$(known_partitions)" = '2048 4096 8192 2048 4096 2048' ]
}

@test "a partition that has moved, and that a reader keeps at its old place, bars the command" {
	partitioned gpt
	background 'kept = os.dup(0)' <"${device}p2"
	partitions 'label: gpt' 2048,2048 6144,2048 8192,2048
	run -125 run_on a --device "$device" x -- touch ran
	[[ $output == *"partition 2 has moved"* && ! -e ran ]]
}

@test "a loop device on the whole disk counts for the partition in which it begins" {
	losetup --detach "$device"
	device=$(losetup --find --show --partscan data)
	for part in 1 2 3; do addpart "$device" "$part" $((part * 2048)) 2048; done
	[ -b "${device}p1" ] || skip "partitions get no nodes here"
	losetup --find --offset 2M "$device"
	run_on a --device "${device}p1" --device "${device}p3" x -- true
	run -125 run_on a --device "${device}p2" x -- true
	[[ $output == *"a loop device uses it"* ]]
	lockd --free "${device}p2"
	[ -z "$(losetup --associated "$device")" ]
}

@test "S1: the caller hears of a flush that has failed" {
	mount -t tmpfs -o size=64k none point
	truncate -s 4M point/thin
	spare=$(losetup --find --show point/thin)
	run -0 run_on a --device "$spare" x -- true
	[[ $output != *flushed* ]]
	sleep 1000 5<"$spare" 3>&- &
	others+=("$!")
	run -0 run_on a --device "$spare" x -- dd if=/dev/urandom of="$spare" bs=1M count=1
	[[ $output == *"could not be flushed"* ]]
	run ! logged a "is dead"
}

@test "a device that was mounted during the wait: the command does not begin" {
	run_on b x -- sh -c 'touch held; until [ -e go ]; do sleep 0.05; done' 3>&- &
	eventually test -e held
	run_on a --device "$device" x -- touch ran 2>run.err 3>&- &
	runner=$!
	eventually grep -q waiting run.err
	mount "$device" point
	touch go
	wait "$runner" || true
	[ ! -e ran ]
	grep "is in use on this node" run.err
}

@test "the disk comes back under another number during the wait: it is unmounted all the same" {
	run_on b x -- sh -c 'touch held; until [ -e go ]; do sleep 0.05; done' 3>&- &
	eventually test -e held
	truncate -s 1M before
	spare=$(losetup --find --show before)
	ln -s "$spare" link
	run_on a --device "$dir/link" x -- mount link point 2>run.err 3>&- &
	runner=$!
	others+=("$runner")
	eventually grep -q waiting run.err
	ln -sf "$device" link
	touch go
	wait "$runner"
	run ! mountpoint -q point
}

@test "the disk comes back under another number while the lock is held: it is not free while it is mounted" {
	# In a namespace of its own, or one that another test makes would keep a copy of the mount.
	run -1 unshare --mount sh -c 'mount "$0" point && lockd --free "7:1048575@1:$0"' "$device"
	[[ $output == *"is in use, and is another device than"* ]]
	eventually lockd --free "7:1048575@1:$device"
}

@test "a path that is not UTF-8 is refused, and not left out" {
	truncate -s 1M other
	spare=$(losetup --find --show other)
	ln -s "$device" $'caf\xe9'
	run -125 run_on a --device "$spare" --device "$dir/"$'caf\xe9' x -- mount "$device" point
	run -2 timeout 10 lockd "${disks[@]}" "${place[@]}" --node 3 --socket c.sock --guard "x=$dir/"$'caf\xe9'
}

@test "a device belongs to one lock at a time" {
	run_on a --device "$device" x -- sh -c 'touch held; until [ -e go ]; do sleep 0.05; done' 3>&- &
	runner=$!
	others+=("$runner")
	eventually test -e held
	ln -s "$device" alias
	run -120 run_on a --device "$dir/alias" y -- true
	[[ $output == *"/alias is a device of lock x too"* ]]
	touch go
	wait "$runner"
	run_on a --device "$device" y -- true
}

@test "a loop device on a file of the device is detached" {
	run_on a --device "$device" x -- sh -c '
		mount "$0" point && truncate -s 1M point/image && losetup --find point/image' "$device"
	run ! mountpoint -q point
}

# with_sysfs COMMAND...: the folder sys stands for /sys/dev
with_sysfs() { unshare --mount sh -c 'mount --bind sys /sys/dev && exec "$@"' sh "$@"; }

@test "the other namespaces of an NVMe controller stay mounted" {
	cp data other
	spare=$(losetup --find --show other)
	mkdir -p host sys/block sys/nvme0/nvme0n{1,2}
	echo 241:0 >sys/nvme0/dev
	mountpoint --devno "$spare" >sys/nvme0/nvme0n1/dev
	mountpoint --devno "$device" >sys/nvme0/nvme0n2/dev
	ln -s ../../nvme0 sys/nvme0/nvme0n2/device
	ln -s ../nvme0/nvme0n2 "sys/block/$(mountpoint --devno "$device")"
	mount "$spare" host
	mount "$device" point
	with_sysfs lockd --free "$device"
	run ! mountpoint -q point
	mountpoint host
}

@test "a file system on a partition of the device is unmounted" {
	losetup --detach "$device"
	device=$(losetup --find --show --partscan data)
	addpart "$device" 1 2048 20000
	[ -b "${device}p1" ] || skip "partitions get no nodes here"
	mkfs.ext4 -qF "${device}p1"
	mount "${device}p1" point
	lockd --free "$device"
	run ! mountpoint -q point
}

@test "without sysfs a device does not count as vanished" {
	mkdir sys
	mount "$device" point
	run -1 with_sysfs lockd --free "$device"
	[[ $output == *"mount sysfs"* ]]
}

@test "a lock with data disks takes no device beside them" {
	truncate -s 1M other
	spare=$(losetup --find --show other)
	daemon c 3 --guard "x=$spare"
	run -120 run_on c --device "$device" x -- true
	[[ $output == *"$device does not lie on its data disks"* ]]
	ln -s "$spare" alias
	run_on c --device "$dir/alias" x -- true
}

@test "a restored machine does not write its stale cache by an unmount" {
	hold
	"$here/twin.py" disk1 3>&- &
	others+=($!)
	ends a 1
	logged a "its devices are left as they are"
	mountpoint point
}

# break_on_b: a is silent, and an operator vouches for it
break_on_b() {
	eventually sees b 1 suspect
	HOLDFAST_LOCKD_SOCKET=$dir/b.sock python3 - <<-'PY'
		import os, pty
		child, terminal = pty.fork()
		if child == 0:
		    os.execvp("holdfast", ["holdfast", "lock", "break", "x"])
		said = b""
		while b"to break it: " not in said:
		    said += os.read(terminal, 4096)
		os.write(terminal, b"x\n")
		assert os.waitpid(child, 0)[1] == 0
	PY
}

# paused_and_broken OPTION...: of a's lockd
paused_and_broken() {
	stop a
	daemon a 1 --lease 300s --member-timeout 2s "$@"
	hold
	kill -STOP "${pid[a]}"
	break_on_b
	kill -CONT "${pid[a]}"
	eventually is_over "$runner"
	logged a "its devices are left as they are"
	mountpoint point
}

@test "a paused holder whose lock was broken does not write its stale cache by an unmount" {
	paused_and_broken
}

@test "a guard without reservations does not excuse a stale cache" {
	paused_and_broken --guard "x=$device"
}

# crashed_for_a_lease: a holds x, and its lockd is gone for longer than the lease that it noted
crashed_for_a_lease() {
	hold
	crash a
	eventually is_over "$runner"
	# Its lease began before the crash.
	local over
	over=$(awk '{ print $1 + 2 }' /proc/uptime)
	eventually awk -v over="$over" '{ exit $1 <= over }' /proc/uptime
	mountpoint point
}

@test "a lockd that begins after a break does not write the stale cache by an unmount" {
	crashed_for_a_lease
	break_on_b
	daemon a 1
	eventually eval 'logged a "its devices are left as they are" || logged a "point: unmounted"'
	mountpoint point
}

@test "a lockd that begins after the lease unmounts when the lock is still its own" {
	crashed_for_a_lease
	daemon a 1
	free_on_b
	logged a "$dir/point: unmounted"
}

@test "all devices take each step together, and a reader that claims one is killed in the end" {
	truncate -s 1M second
	spare=$(losetup --find --show second)
	claim() {
		python3 -Sc "import os, signal, time
signal.signal(signal.SIGTERM, signal.SIG_IGN)
os.open('$1', os.O_EXCL | os.$2); os.mkdir('$2'); time.sleep(1000)" 3>&- &
		others+=("$!")
		eventually test -e "$2"
	}
	claim "$device" O_RDONLY
	claim "$spare" O_RDWR
	run -0 "$HOLDFAST_BIN/lockd" --free "$device" "$spare"
	[[ $output == *SIGTERM*killed*killed* ]]
}
