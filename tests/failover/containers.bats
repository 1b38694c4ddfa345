#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# containers.bats - containers and sandboxes that have a part of a package's disk. After the stop none may write below that mount.
# shellcheck disable=SC2016,SC2154

bats_require_minimum_version 1.5.0
load keeper
load jails

setup_file() { box_up; }
teardown_file() { box_down; }

disk_start() {
	folders
	disk_make
	start "fs_name $device" "fs_directory $R/srv/db" 'fs_type ext4'
	await 'running*'
}

# container NUMBER FOLDER SCRIPT [MODE]: the script mounts below its root, the current folder. It opens a file there only for a
# moment, and adds each row that it has written to $T/NUMBER too. It notes a SIGTERM, and goes on. Its first thread ends if MODE says so.
container() {
	local root=$R/${ROOT:-box$1}
	inside mkdir -p "$root"/{data,old,host}
	inside setsid -f unshare --mount --propagation "${PROPAGATION:-slave}" python3 -Sc "
import ctypes, os, signal, threading, time
def write():
    for _ in range(600):
        try:
            file = os.open('$2/rows$1', os.O_WRONLY | os.O_CREAT | os.O_APPEND)
            os.write(file, b'x'), os.close(file), os.write(told, b'x')
        except OSError: pass
        time.sleep(0.1)
told, terms = (os.open(name, os.O_WRONLY | os.O_CREAT) for name in ('$T/$1', '$T/terms$1'))
libc, for_thread_exit = ctypes.CDLL(None), ctypes.CDLL('libgcc_s.so.1')
signal.signal(signal.SIGTERM, lambda *_: os.write(terms, b'x'))
os.system('mount --rbind $root $root'), os.chdir('$root'), os.system('$3; pivot_root . old'), os.chdir('/')
libc.mount(None, b'/old', None, 0x44000, None), libc.umount2(b'/old', 2), libc.prctl(15, b'box$1'), os.write(told, b'.')
threading.Thread(target=write).start()
if '${4-}': libc.pthread_exit(None)
for _ in range(600): time.sleep(0.1)" &>/dev/null
	eventually test -s "$T/$1"
}

@test "S11: a container does not run on without its volume; one that only sees the machine's mounts stays" {
	local n
	disk_start
	container 0 /none "mount --rbind $R/srv host; mount --make-rprivate host"
	there 'mkdir srv/db/files; mount --bind srv/db/files srv/other'
	container 1 /data "mount --bind $R/srv/db/files data"
	container 2 /data/in "mount -t tmpfs t data; mount --mkdir --bind $R/srv/db/files data/in"
	container 3 /data/in "mount --bind $R/srv/db data; mount --mkdir --bind $R/srv/db/files data/in"
	container 4 /data "mount --bind $R/srv/db/files data" leaderless
	container 5 /data "mount --bind $R/srv/db/files data; mount -o remount,bind,ro $R/box5"
	container 6 /none "mount --rbind $R/srv host"
	container 7 /host/other "mount --rbind $R/srv host; mount --make-rprivate host"
	there 'mount --mkdir --bind srv/db/files srv/root8/data'
	ROOT=srv/root8 container 8 /data :
	there 'mount --mkdir -t tmpfs root box9; mkdir srv/app'
	PROPAGATION=unchanged container 10 /host/in "mount --bind $R/srv/app host; mount --mkdir --bind $R/srv/db/files host/in"
	container 9 /host/in "mount --bind $R/srv/root8 host; mount --mkdir --bind $R/srv/db/files host/in"
	user 1047 'mount -t tmpfs own jail; mount --mkdir --bind srv/db/files jail/data' unshare --mount
	there 'mount --mkdir --bind srv/db/files srv/db/sub'
	container 11 /data/sub "mount --rbind $R/srv/db data"
	user 1049 'cd srv/db'
	user 1046 'mount --bind srv/db/files inner' unshare --mount
	user 1048 'umount srv/other srv/root8/data srv/app/in srv/db/sub' unshare --mount
	halt
	for n in 1 2 3 4 5 7 8 9 10 11; do
		run ! inside sh -c "ps -eLo state=,comm= | grep -x '[^Z] box$n'"
		[ "$(debugfs -R "cat files/rows$n" "$device" 2>/dev/null | wc -c)" -ge $(($(wc -c <"$T/$n") - 1)) ]
	done
	[[ -s $T/terms1 && ! -s $T/terms0 && ! -s $T/terms6 ]]
	is_gone 'sleep 1047'
	pid_of 'sleep 1046'
	pid_of 'sleep 1048'
	inside pkill -KILL -x 'box[06]'
}

@test "nor one whose root is on the disk, or has been moved over the old one" {
	disk_start
	there 'mkdir srv/db/files'
	ROOT=srv/db/root container 1 /data "mount --bind $R/srv/db/files data"
	inside setsid -f unshare --mount --fork perl -e "chdir '$R'; system 'mount --bind jail jail; mount --mkdir --bind srv/db/files jail/data';
		chdir 'jail'; system 'mount -nc --move . /'; chroot '.'; \$0 = '$P'; sleep 900" &>/dev/null
	eventually pid_of "$P"
	halt
	is_gone "$P"
	logged 'has / as a volume of its container: killed'
}

@test "nor does one whose root is closed to the machine's root, as under rootless podman" {
	mkdir -p "$T"/image/{data,old}
	mkfs.ext4 -q -O ^has_journal -d "$T/image" "$T/root" 4M
	disk_start
	inside setsid -f unshare --map-root-user --mount --propagation slave sh -ec "fuse2fs $T/root $R/jail -o allow_other
		exec unshare --mount perl -e \"chdir '$R/jail'; system 'mount -nc --rbind $R/srv data && pivot_root . old'; chdir '/'; \\\$0 = '$P'; sleep 900\"" &>/dev/null
	eventually pid_of "$P"
	halt
	is_gone "$P"
	logged 'as a volume of its container'
	inside pkill -KILL -f "^fuse2fs $T/root"
}

# ---- seals ----

# writer NUMBER FILE SCRIPT [WRAPPER...]: after the script he appends rows without a pause, and adds each to $T/NUMBER too
writer() {
	inside setsid -f "${@:4}" sh -ec "cd $R; $3; exec timeout 90 perl -e '\$0 = q(writer$1); open TOLD, q(>), q($T/$1);
		for (;; select undef, undef, undef, 0.0002) { open ROWS, q(>>), q($2) and syswrite ROWS, 1 and syswrite TOLD, 1; close ROWS }'" &>/dev/null
	eventually test -s "$T/$1"
}

rows_are_stored() { [ "$(debugfs -R "cat $2" "$device" 2>/dev/null | wc -c)" -ge "$(wc -c <"$T/$1")" ]; }

# The optional fields of the mounts that a process sees on a folder.
propagation_of() { inside awk -v point="$2" '$5 == point { print $7 }' "/proc/$(pid_of "$1")/mountinfo"; }

@test "S11: a sandbox that has bound a part of the disk to a folder or file of the machine goes on, and writes no row there" {
	disk_start
	there 'mkdir srv/db/files srv/app; touch srv/db/one srv/file'
	writer 1 "$R/inner/rows1" 'mount --bind srv/db/files inner' unshare --mount
	writer 2 "$R/srv/app/rows2" 'mount --make-rshared /; mount --bind srv/db/files srv/app' unshare --mount --propagation slave
	writer 3 "$R/srv/file" 'mount --bind srv/db/one srv/file' unshare --mount --propagation slave
	halt
	there 'test ! -e inner/rows1; test ! -e srv/app/rows2; test ! -s srv/file; ! grep holdfast-seal /proc/self/mounts'
	rows_are_stored 1 files/rows1
	rows_are_stored 2 files/rows2
	rows_are_stored 3 one
	inside pkill -x 'writer[123]' || logged 'uses .*: SIGTERM'
}

@test "a seal leaves the propagation of its parent as it was, and later mounts still arrive" {
	disk_start
	user 1201 'mount --bind srv/db srv/other' unshare --mount --propagation slave
	user 1202 'mount --bind srv/db srv/other' unshare --mount
	halt
	[[ $(propagation_of 'sleep 1201' "$R/srv") == master:* && $(propagation_of 'sleep 1202' "$R/srv") == - ]]
	run ! inside touch "/proc/$(pid_of 'sleep 1201')/root$R/srv/other/row"
	run ! inside touch "/proc/$(pid_of 'sleep 1202')/root$R/srv/other/row"
	start "fs_name $device" "fs_directory $R/srv/db"
	await 'running*'
	inside test -d "/proc/$(pid_of 'sleep 1201')/root$R/srv/db/lost+found"
}

@test "S11: a container that changes its root only after the stop cannot write to its volume" {
	disk_start
	inside setsid -f unshare --mount perl -e "chdir '$R'; system 'mount --bind jail jail; mount --mkdir --bind srv/db jail/data';
		open GO, '+<', '$T/go' if !system 'mkfifo $T/go'; open TOLD, '>', '$T/told'; \$0 = '$P'; <GO>; chdir 'jail'; system 'pivot_root . .';
		print TOLD open(ROW, '>', 'data/row') ? 'stored' : \$!" &>/dev/null
	eventually pid_of "$P"
	halt
	echo >"$T/go"
	eventually test -s "$T/told"
	[ "$(<"$T/told")" = 'Read-only file system' ]
}

@test "S11: a sandbox ends that has bound one part of the disk inside another" {
	disk_start
	there 'mkdir -p srv/db/app/files srv/db/files'
	writer 4 "$R/inner/files/rows" 'mount --bind srv/db/app inner; mount --bind srv/db/files inner/files; trap "" TERM' unshare --mount
	user 1241 'cd inner; trap "" TERM' nsenter --mount --target "$(inside pgrep -x writer4)"
	halt
	rows_are_stored 4 files/rows
}

@test "S11: a busy one is sealed once; so is one under a cover; one that cannot be sealed ends with its sandbox" {
	disk_start
	user 1211 'mount --bind srv/db inner' unshare --mount
	user 1212 'cd inner; trap "" TERM' nsenter --mount --target "$(pid_of 'sleep 1211')"
	user 1213 'mount --bind srv/db jail; mount -t tmpfs cover jail' unshare --mount
	user 1214 'mount --bind source srv/other; mount --bind srv/db srv/other' unshare --mount
	halt
	[ "$(inside grep -c holdfast-seal "/proc/$(pid_of 'sleep 1211')/mounts")" = 1 ]
	run ! inside touch "/proc/$(pid_of 'sleep 1213')/root$R/jail/row"
	is_gone 'sleep 121[24]'
}

@test "the machine's own mounts and their copies get no seal, nor does an immutable folder" {
	disk_start
	there 'mount --bind srv/db srv/other; mkdir srv/closed; chattr +i srv/closed'
	user 1221 : unshare --mount --propagation unchanged
	user 1222 'mount --bind srv/db srv/closed' unshare --mount
	halt
	run ! inside grep holdfast-seal /proc/{self,"$(pid_of 'sleep 1221')","$(pid_of 'sleep 1222')"}/mounts
}

@test "S11: a container that sees a bare folder which is not immutable cannot write there" {
	disk_start
	there "unshare --mount sh -ec 'umount srv/db; chattr -i srv/db'"
	container 1 /host/db "mount --rbind $R/srv host; mount --make-rprivate host"
	user 1231 'cd srv/db'
	halt
	run ! inside touch "/proc/$(inside pgrep -x box1)/root/host/db/rows1"
	logged '/host/db: sealed'
	there 'test ! -e srv/db/rows1; ! mountpoint srv/db'
	inside pkill -KILL -x box1
}

# ---- podman ----

# podman_prepare [ROOT]: it sets $engine, and $job, a container that adds a row to its named volume and waits.
podman_prepare() {
	command -v podman >/dev/null || skip "needs podman"
	engine="podman --root $R/storage --runroot $R/run --tmpdir $R/tmp --storage-driver vfs --events-backend none --cgroup-manager cgroupfs --runtime crun"
	inside mount -t tmpfs shm /dev/shm
	# crun refuses a machine that has controllers in both versions of control groups.
	inside mount --bind /dev/null /sys/fs/cgroup/unified/cgroup.controllers 2>/dev/null || true
	there "mkdir -p root/usr; ln -s usr/bin usr/lib usr/lib64 root; tar -cC root . | $engine import -q - image"
	job="$engine run --replace --name job --cgroups disabled --network none --ulimit host --log-driver none -v /usr:/usr:ro"
	job+=" -v data:/data ${1:-image} sh -c 'echo row >>/data/rows || exit; trap exit TERM; sleep 1301 & wait'"
	there "$engine volume create -o type=none -o o=bind -o device=$R/srv/db/${VOLUME-} data"
}

@test "S11: podman mounts a named volume again after the stop has ended it with a container" {
	local engine job
	disk_start
	podman_prepare
	for _ in 1 2; do
		inside setsid -f sh -c "$job" &>"$T/trace"
		eventually pid_of 'sleep 1301'
		halt
		is_gone 'sleep 1301'
		eventually there '! grep holdfast-seal /proc/self/mounts'
		start "fs_name $device" "fs_directory $R/srv/db"
		await 'running*'
	done
	[ "$(there 'wc -l <srv/db/rows')" = 2 ]
}

@test "S11: also under the agent Filesystem, which unmounts what is bound from its disk" {
	local engine job
	[ -x /usr/lib/ocf/resource.d/heartbeat/Filesystem ] || skip "needs resource-agents"
	folders
	disk_make
	mkdir -p "$T/image/files"
	mkfs.ext4 -qF -d "$T/image" "$device"
	VOLUME=files podman_prepare
	for _ in 1 2; do
		start 'agent_name f' 'agent_type ocf:heartbeat:Filesystem' 'agent_parameter '{"device $device","directory $R/srv/db",'fstype ext4'}
		await 'running*'
		inside setsid -f sh -c "$job" &>"$T/trace"
		eventually pid_of 'sleep 1301'
		halt
		eventually there '! grep holdfast-seal /proc/self/mounts'
	done
	[ "$(debugfs -R 'cat files/rows' "$device" 2>/dev/null | wc -l)" = 2 ]
}

@test "S11: also if podman was a service, and was killed before it could clean up" {
	local engine job
	folders
	disk_make
	podman_prepare
	script job "exec ${job/trap exit TERM; sleep 1301 & wait/exec sleep 1301}"
	for _ in 1 2; do
		start "fs_name $device" "fs_directory $R/srv/db" 'service_name s' "service_cmd $T/job" 'service_halt_timeout 1'
		eventually pid_of 'sleep 1301'
		inside pkill -STOP -x 'podman|conmon'
		halt
		there 'test ! -e storage/volumes/data/_data/rows'
	done
	[ "$(debugfs -R 'cat rows' "$device" 2>/dev/null | wc -l)" = 2 ]
}

@test "S11: where podman never unmounts, as with --rootfs, the next container cannot write until the volume is unmounted by hand" {
	local engine job
	disk_start
	podman_prepare "--rootfs $R/root"
	job=${job/sleep 1301/true}
	there "$job"
	halt
	start "fs_name $device" "fs_directory $R/srv/db"
	await 'running*'
	run ! there "$job"
	[[ $output == *'Read-only file system'* ]]
	there "until [ \$($engine volume inspect -f {{.MountCount}} data) = 0 ]; do $engine volume unmount data; done; $job"
	[ "$(there 'wc -l <srv/db/rows')" = 2 ]
}

@test "podman's name server outlasts the package that has started it, and nothing else does" {
	inside sh -ec 'mount -t tmpfs helpers /usr/lib/podman; cp /bin/sleep /usr/lib/podman/aardvark-dns; cp /bin/sleep /run/aardvark-dns'
	script podman 'case $1 in' 'start) touch up; /usr/lib/podman/aardvark-dns 1311 & /run/aardvark-dns 1312 &' \
		'until [ $(pgrep -cx aardvark-dns) = 2 ]; do sleep 0.05; done ;;' 'stop) rm -f up ;;' 'monitor) [ -e up ] || exit 7 ;;' 'esac'
	start 'agent_name c' "agent_type ocf:$T/podman" 'agent_parameter image app'
	await 'running*'
	halt
	is_gone '/run/aardvark-dns 1312'
	inside kill "$(pid_of '/usr/lib/podman/aardvark-dns 1311')"
	inside umount --lazy /usr/lib/podman
}

@test "S11: a container that podman has restarted outside the package ends, though the agent has lost sight of it; also in a pod" {
	local own pod other
	own=$(findmnt -nfo TARGET -t cgroup2)/libpod-$(echo "$T" | sha256sum | cut -c -63)
	pod=${own}0 other=${own}2 own=${own}1
	mkdir "$own" "$pod" "$other" || skip "needs control groups of version 2"
	script podman 'case $1 in' "start) touch up; sleep 1320 & echo \$! >$pod/cgroup.procs; sleep 1321 & echo \$! >$own/cgroup.procs ;;" \
		'stop) rm -f up ;;' 'monitor) [ -e up ] || exit 7 ;;' 'esac'
	start 'agent_name c' "agent_type ocf:$T/podman" 'agent_parameter image app'
	await 'running*'
	inside kill "$(pid_of 'sleep 1320')" "$(pid_of 'sleep 1321')"
	R=/ user 1322 "echo 0 >$own/cgroup.procs"
	R=/ user 1323 "echo 0 >$other/cgroup.procs"
	R=/ user 1324 "echo 0 >$pod/cgroup.procs"
	halt
	run inside pgrep -axf 'sleep 132[234]'
	inside pkill -xf 'sleep 132[234]' || true
	eventually rmdir "$own"
	eventually rmdir "$pod"
	eventually rmdir "$other"
	[[ $output != *'sleep 132'[24]* && $output == *'sleep 1323'* ]]
}

@test "the agent docker is told to kill its container once its stop has been cut short" {
	script docker 'case $1 in' 'start) touch up ;;' 'stop) [ "$OCF_RESKEY_force_kill" = true ] || sleep 900; rm -f up ;;' \
		'monitor) [ -e up ] || exit 7 ;;' 'esac'
	start 'agent_name c' "agent_type ocf:$T/docker" 'agent_parameter image app'
	await 'running*'
	ask tell halted stop_ms=1500
	await 'halted * ended*'
	[ ! -e "$T/up" ]
}

@test "a mount point is refused that cannot be made below the immutable one of a former package" {
	folders
	disk_make
	there 'chattr +i srv/db'
	run -1 validate "fs_name $device" "fs_directory $R/srv/db/new/data"
	[[ $output == *"$R/srv/db is immutable"*'chattr -i'* ]]
	run -1 validate 'agent_name f' 'agent_type ocf:heartbeat:Filesystem' 'agent_parameter '{"device $device","directory $R/srv/db/new",'fstype ext4'}
	[[ $output == *'chattr -i'* ]]
	validate "fs_name $device" "fs_directory $R/srv/db" 'fs_name tmpfs' "fs_directory $R/srv/db/new" 'fs_type tmpfs'
	validate "fs_name $device" "fs_directory $R/srv/new/data"
}
