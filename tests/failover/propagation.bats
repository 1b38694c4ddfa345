#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# propagation.bats - jails and sandboxes around a package's mount. A stop ends those users who would cost the node, and no others.
# shellcheck disable=SC2016,SC2154

bats_require_minimum_version 1.5.0
load keeper
load jails

setup_file() { box_up; }
teardown_file() { box_down; }

bind_start() {
	start "fs_name $R/${1:-source}" "fs_directory $R/${2:-srv/db}" 'fs_mount_opt "-o bind"'
	await 'running*'
}

@test "a user of the copy in a jail is ended; those of the source, and of another bind of it, stay" {
	folders
	there 'mount --bind srv jail; mount --bind source srv/other'
	bind_start
	user 1011 'cd jail/db'
	user 1012 'cd source'
	user 1013 'cd jail/other'
	halt
	is_gone 'sleep 1011'
	pid_of 'sleep 1012'
	pid_of 'sleep 1013'
}

@test "so is one in a container that has a part of the folder, as the slave of a slave" {
	folders
	there 'mount --bind srv jail; mount --make-slave jail; mount --make-shared jail'
	bind_start source srv/db/deep
	user 1021 'mount --rbind jail/db inner; cd inner/deep' unshare --mount --propagation slave
	halt
	is_gone 'sleep 1021'
}

@test "and a loop that starts the next user in the jail" {
	folders
	there 'mount --bind srv jail; touch source/here'
	bind_start
	inside setsid -f timeout 60 sh -c "until [ -e $R/over ]; do (cd $R/jail/db && [ -e here ] && exec sleep 1031); done" &>/dev/null
	eventually pid_of 'sleep 1031'
	halt
	there 'touch over'
}

@test "what a container has put in the place of a disk does not keep that mounted; with a mount inside it stays" {
	local device swap='umount srv/db; mount -t tmpfs his srv/db; cd srv/db'
	folders
	disk_make
	start "fs_name $device" "fs_directory $R/srv/db" 'fs_type ext4'
	await 'running*'
	user 1041 "$swap" unshare --mount --propagation slave
	user 1042 "$swap; mkdir in; mount -t tmpfs in in" unshare --mount --propagation slave
	halt
	is_gone 'sleep 1041'
	pid_of 'sleep 1042'
}

@test "a source that is mounted on the same folder stays, with its user" {
	local kind number=1050
	for kind in shared slave private; do
		P=$kind number=$((number + 1))
		folders
		there "mount -t tmpfs -o mode=755 data srv/db; mount --bind srv jail; mount --make-$kind jail; mount --make-shared jail"
		bind_start srv/db jail/db
		user "$number" 'cd srv/db'
		user 1050 'cd jail/db'
		halt
		pid_of "sleep $number"
		there 'mountpoint srv/db'
	done
}

layers() { echo "lowerdir=$R/$1/lower,upperdir=$R/$1/upper,workdir=$R/$1/work"; }

overlay_start() {
	folders
	inside mkdir -p "$R"/{ours,his}/{lower,upper,work}
	start 'fs_name overlay' "fs_directory $R/srv/db" 'fs_type overlay' "fs_mount_opt \"-o $(layers ours)\""
	await 'running*'
}

@test "S12: a container's own mount of the same name and path stays, and its copy of ours ends" {
	overlay_start
	user 1061 "umount srv/db; mount --bind his ours; mount -t overlay -o $(layers ours) overlay srv/db; cd srv/db" unshare --mount
	user 1062 'cd srv/db' unshare --mount
	halt
	pid_of 'sleep 1061'
	is_gone 'sleep 1062'
}

@test "S12: an overlay of other layers is not the package's" {
	overlay_start
	there "umount srv/db; mount -t overlay -o $(layers his) overlay srv/db"
	await 'failing*'
	logged 'something else is mounted there'
}

@test "S11: after the admin has mounted it again, the copies of both mounts end" {
	overlay_start
	user 1071 'cd srv/db' unshare --mount
	there "umount srv/db; mount -t overlay -o $(layers ours/) overlay srv/db"
	user 1072 'cd srv/db' unshare --mount
	halt
	is_gone 'sleep 107[12]'
}

# sandbox NAME: like one of systemd, it covers its old root. No mount table shows that any more.
sandbox() {
	inside setsid -f unshare --mount --propagation slave perl -e "system 'mount -t tmpfs root $R/jail'; chdir '$R/jail';
		system 'mount -nc --move . /'; chroot '.'; \$0 = '$1'; sleep 900" &>/dev/null
	eventually pid_of "$1"
}

# binds_end OPTIONS SCRIPT: by fs_name and by the agent, from a disk. The script mounts below it.
binds_end() {
	local device bind force
	[ -x /usr/lib/ocf/resource.d/heartbeat/Filesystem ] || skip "needs resource-agents"
	disk_make
	sandbox "$P"
	# With safe its first stop fails, after the unmount below.
	script Filesystem '[ $1 != stop ] || [ $OCF_RESKEY_force_unmount = true ] || ! mkdir once ||' "{ umount $R/srv/other/sub; exit 1; }" \
		'exec /usr/lib/ocf/resource.d/heartbeat/Filesystem "$@"'
	for force in '' true safe; do
		bind=("fs_name $R/srv/db/lost+found" "fs_directory $R/srv/other" "fs_mount_opt \"-o $1\"")
		[ -z "$force" ] || bind=('agent_name f' "agent_type ocf:$T/Filesystem"
			'agent_parameter '{"device $R/srv/db/lost+found","directory $R/srv/other",'fstype none',"options $1","force_unmount $force"})
		start "fs_name $device" "fs_directory $R/srv/db"
		await 'running*'
		bind+=('dependency_name d' "dependency_condition $P = up")
		P=$P-bind start "${bind[@]}"
		P=$P-bind await 'running*'
		there "mount --mkdir -t tmpfs sub srv/db/lost+found/sub; $2"
		P=$P-bind halt
		inside pkill -xf 'sleep 1081' || true
		eventually is_gone 'sleep 1081'
		there 'mountpoint srv/db/lost+found/sub; ! { mountpoint srv/other || mountpoint inner/other; }'
		ask tell halted
		await '@(halted*ended|blocked)*'
		[[ $(ask read) == 'halted none none'* ]]
		[ ! -e "/sys/fs/ext4/${device##*/}" ]
	done
	inside kill "$(pid_of "$P")"
}

@test "S11: a bind mount with a mount below it leaves no hidden copy that holds the disk" {
	folders
	there 'touch srv/other/index.html'
	binds_end bind,unbindable 'mount --bind srv/db srv/other/sub'
	binds_end bind,slave 'mountpoint srv/other/sub'
	binds_end bind,shared 'mountpoint srv/other/sub'
	P=$P-bind logged 'is not empty, and the mount hides its files'
}

# hidden_copy_halts [WORD...]: the disk has a private mount inside, and its bare folder a file. The words are for strace;
# with $ONCE only in the first try.
hidden_copy_halts() {
	local keeper
	folders
	disk_make
	there 'mkdir srv/db/store; echo old >srv/db/store/file'
	start "fs_name $device" "fs_directory $R/srv/db" 'fs_umount_retry_count 0'
	await 'running*'
	exec {held}<&-
	there 'mkdir srv/db/in; mount --bind --make-private srv/db/in srv/db/in; mount --mkdir -t tmpfs layer srv/db/in/layer'
	sandbox "$P"
	keeper=$(keeper_pid)
	inside setsid -f strace -f -o "$T/calls" -P "$R/srv" -P "$R/srv/db" "$@" -p "$keeper" &>/dev/null
	eventually inside grep -q 'TracerPid:.[1-9]' "/proc/$keeper/status"
	inside setsid -f timeout 90 perl -e "\$0 = 'writer'; select undef, undef, undef, 0.02 while -d '$R/srv/db/lost+found';
		select undef, undef, undef, 0.005 until open ROWS, '>', '$R/srv/db/rows'" &>/dev/null
	ask tell halted
	[ -z "${ONCE-}" ] || { eventually logged 'cannot be made anew' && inside pkill -x strace; }
	await '@(halted*ended|blocked)*'
	inside pkill -x writer
	inside kill "$(pid_of "$P")"
	[[ $(ask read) == 'halted none none'* && $(there 'cat srv/db/store/file; ls -A srv/db') == $'old\nstore' ]]
	there '! touch srv/db/late'
}

@test "S11: nor a disk with a private mount inside, whose bare folder has files; that takes no write while it is made anew" {
	hidden_copy_halts -e trace=renameat,renameat2 -e inject=renameat,renameat2:delay_enter=100ms:delay_exit=100ms
	logged 'made anew'
	[ "$(there 'ls -A srv')" = $'db\nother' ]
}

@test "S11: nor after the first try to make it anew has failed, or was killed" {
	local end
	for end in renameat:error=EIO renameat2:signal=KILL; do
		P=${end%:*}
		ONCE=1 hidden_copy_halts -e "inject=$end"
	done
}

@test "S11: the seal that such a kill has left goes only once its folder is immutable again" {
	local keeper
	folders
	disk_make
	start "fs_name $device" "fs_directory $R/srv/db"
	await 'running*'
	keeper=$(keeper_pid)
	inside setsid -f strace -f -o "$T/calls" -e trace=umount2 -e inject=umount2:delay_exit=300ms -p "$keeper" &>/dev/null
	eventually inside grep -q 'TracerPid:.[1-9]' "/proc/$keeper/status"
	there 'umount srv/db; chattr -i srv/db; mount -t tmpfs -o ro holdfast-seal srv/db'
	inside setsid -f timeout 90 perl -e "\$0 = 'writer'; select undef, undef, undef, 0.005 until open ROWS, '>', '$R/srv/db/rows'" &>/dev/null
	eventually inside pgrep -x writer
	ask tell halted
	await 'halted*ended*'
	inside pkill -x writer
	there '! mountpoint srv/db; test ! -e srv/db/rows'
}

@test "S11: nor one whose folder has a second path" {
	folders
	there 'touch srv/other/index.html; mount --bind srv inner'
	binds_end bind 'mount -t tmpfs own srv/other/sub; mount --mkdir -t tmpfs deep srv/other/sub/deep; mountpoint inner/other/sub/deep'
}

@test "S11: nor one that has a peer in a container" {
	folders
	binds_end bind "mount -t tmpfs own srv/other/sub; mount -t tmpfs --make-private cell inner; mkdir -p inner/volume
		unshare --mount --propagation unchanged sh -ec 'mount --rbind srv/other inner/volume; setsid -f sleep 1081' >/dev/null 2>&1"
}

@test "a bind mount keeps its options, and no later mount passes between it and its source" {
	folders
	there 'mkdir -p srv/other/in/deep srv/other/sub; mount -t tmpfs sub srv/other/sub'
	start "fs_name $R/srv/other" "fs_directory $R/srv/db" 'fs_mount_opt "-o rbind,ro,nosuid"' \
		'fs_name tmpfs' 'fs_type tmpfs' "fs_directory $R/srv/db/in/deep"
	await 'running*'
	[[ $(there 'findmnt -no VFS-OPTIONS srv/db') == ro,nosuid* ]]
	there 'mountpoint srv/db/sub; mountpoint srv/db/in/deep; ! mountpoint srv/other/in/deep'
	there 'touch srv/db/in/deep/row; mount -t tmpfs cover srv/other/in; test -e srv/db/in/deep/row'
	halt
	there 'mountpoint srv/other/sub; ! mountpoint srv/db'
}

@test "nor between the mounts inside them; and what a container has on that folder stays" {
	folders
	there 'mkdir srv/other/sub; mount -t tmpfs sub srv/other/sub'
	user 1091 'mount -t tmpfs his srv/db; touch srv/db/his; cd /' unshare --mount
	start "fs_name $R/srv/other" "fs_directory $R/srv/db" 'fs_mount_opt "-o rbind"'
	await 'running*'
	there 'mount --mkdir -t tmpfs later srv/other/sub/later; ! mountpoint srv/db/sub/later'
	halt
	inside test -e "/proc/$(pid_of 'sleep 1091')/root$R/srv/db/his"
}

@test "the source of an rbind by hand keeps its mounts at any depth" {
	folders
	there 'mount -t tmpfs a srv/other; mount --mkdir -t tmpfs b srv/other/b; mount --mkdir -t tmpfs c srv/other/b/c'
	bind_start
	there 'mount --mkdir --rbind srv/other srv/db/sys'
	halt
	there 'mountpoint srv/other/b/c'
	[ -x /usr/lib/ocf/resource.d/heartbeat/Filesystem ] || skip "needs resource-agents"
	start 'agent_name f' 'agent_type ocf:heartbeat:Filesystem' \
		'agent_parameter '{"device $R/source","directory $R/srv/db",'fstype none','options bind','force_unmount safe'}
	await 'running*'
	there 'mount --rbind srv/other srv/db/sys'
	halt
	there 'mountpoint srv/other/b/c'
}

@test "a sandbox from which the folder is hidden keeps its cover, also if the mount is busy" {
	local pid
	folders
	there 'touch source/secret'
	user 1101 'mount --bind inner srv/db; cd /' unshare --mount --propagation slave
	pid=$(pid_of 'sleep 1101')
	bind_start
	user 1102 'cd srv/db'
	halt
	bind_start
	inside test ! -e "/proc/$pid/root$R/srv/db/secret"
	halt
}

@test "S11: a bind mount that cannot be made apart is not made at all" {
	folders
	text "fs_name $R/source" "fs_directory $R/srv/db" 'fs_mount_opt "-o bind"' >"$T/text"
	inside strace -fo /dev/null -e inject=unshare:error=ENOSPC "$HOLDFAST_BUILD/tests/keeper_ask" start "$P" running <"$T/text" &
	eventually logged 'cannot make a bind mount'
	await 'halted*ended*'
	wait $!
}

@test "S1: a bind mount that cannot be attached has not started" {
	local call
	folders
	for call in open_tree move_mount; do
		P=$call
		text "fs_name $R/source" "fs_directory $R/srv/db" 'fs_mount_opt "-o bind"' >"$T/text"
		inside strace -fo /dev/null -e "inject=$call:error=ENOMEM" "$HOLDFAST_BUILD/tests/keeper_ask" start "$P" running <"$T/text" &
		eventually logged 'cannot attach the bind mount'
		await 'halted start*ended*'
		wait $!
	done
}

@test "S11: no rbind copies the mount of another package, unless it depends on that" {
	local view
	folders
	there 'mkdir srv/db/data'
	bind_start source srv/db/data
	for view in "fs_name $R/srv/db|fs_directory $R/srv/other|fs_mount_opt \"-o "{rbind,'bind,slave'}\" \
		"agent_name f|agent_type ocf:heartbeat:Filesystem$(printf '|agent_parameter %s' "device $R/srv/db" "directory $R/srv/other" 'fstype none' 'options rbind')"; do
		P=view start "${view//|/$'\n'}"
		P=view await '@(running|halted*ended)*'
		[[ $(P=view ask read) == 'halted start here'*'miss its copy'* ]]
		inside jq -e .is_spared==1 /run/holdfast/packages/view/report
	done
	view=("fs_name $R/srv/db" "fs_directory $R/srv/other" 'fs_mount_opt "-o rbind"' 'dependency_name d' "dependency_condition $P = up")
	P=view start "${view[@]}"
	P=view await 'running*'
	P=view halt
	there 'mountpoint srv/db/data'
}

@test "nor the disk of another package" {
	local device
	folders
	disk_make
	start "fs_name $device" "fs_directory $R/srv/db"
	await 'running*'
	P=over start "fs_name $R/srv" "fs_directory $R/jail" 'fs_mount_opt "-o rbind"'
	P=over await '@(running|halted*ended)*'
	[[ $(P=over ask read) == 'halted start here'*'miss its copy'* ]]
}

@test "a mount fails fast only once its tool has run" {
	folders
	there 'mount -t tmpfs other srv/db'
	start 'fs_name tmpfs' 'fs_type tmpfs' "fs_directory $R/srv/db"
	await 'halted*ended*'
	inside jq -e .is_spared==1 "/run/holdfast/packages/$P/report"
	start 'fs_name tmpfs' 'fs_type tmpfs' "fs_directory $R/srv/other" 'fs_mount_opt "-o nonsense"'
	await 'halted*ended*'
	inside jq -e .is_spared==0 "/run/holdfast/packages/$P/report"
}

@test "nor does one that times out before that, or whose keeper is killed" {
	local missing=('fs_name /dev/missing' "fs_directory /run/$P" 'fs_type ext4' 'fs_mount_retry_count 4')
	start 'run_script_timeout 1' "${missing[@]}"
	await 'halted*timeout*ended*'
	inside jq -e .is_spared==1 "/run/holdfast/packages/$P/report"
	P=orphan
	start "${missing[@]}"
	eventually logged 'is waited for'
	keeper_kill
	ask adopt running
	await 'halted start*ended*'
	inside jq -e .is_spared==1 "/run/holdfast/packages/$P/report"
}

@test "S11: a copy is found in a namespace whose processes are all in a chroot" {
	local how
	folders
	for how in private slave; do
		bind_start
		inside setsid -f unshare --mount --propagation "$how" perl -e "chroot '$R/srv/db'; chdir '/'; \$0 = '$P'; sleep 900" &>/dev/null
		eventually pid_of "$P"
		halt
		is_gone "$P"
	done
}

@test "S1: also if its table cannot be had for a while" {
	local keeper
	folders
	bind_start
	inside setsid -f unshare --mount perl -e "chroot '$R/srv/db'; chdir '/'; \$0 = '$P'; sleep 900" &>/dev/null
	eventually pid_of "$P"
	keeper=$(keeper_pid)
	inside setsid -f strace -f -o "$T/opens" -e trace=socketpair -e inject=socketpair:error=EAGAIN -p "$keeper" &>/dev/null
	eventually inside grep -q 'TracerPid:.[1-9]' "/proc/$keeper/status"
	ask tell halted
	eventually opens_have_failed
	inside pkill -x strace || true
	await 'halted none none*'
	is_gone "$P"
}

@test "S11: and where the first is in a chroot, and the root is covered" {
	folders
	bind_start
	inside setsid -f unshare --mount perl -e "if (fork) { chroot '$R/jail'; chdir '/'; \$0 = 'jailed'; wait; exit }
		chdir '$R/srv/db'; system 'mount -nt tmpfs cover /'; \$0 = '$P'; sleep 900" &>/dev/null
	eventually pid_of jailed
	eventually pid_of "$P"
	halt
	is_gone "$P"
}

# thread_leaves [WRAPPER...]: a second thread takes a private namespace, whose root is $T/root
thread_leaves() {
	folders
	bind_start
	inside setsid -f "$@" python3 -Sc "
import ctypes, os, threading, time
def leave():
    libc = ctypes.CDLL(None)
    libc.unshare(0x20000)
    libc.mount(None, b'/', None, 0x44000, None)
    os.symlink('/proc/%d/root' % threading.get_native_id(), '$T/root')
    time.sleep(900)
threading.Thread(target=leave).start()" "$P" &>/dev/null
	eventually test -L "$T/root"
	there "touch source/here; test -e $T/root/$R/srv/db/here"
}

@test "S11: and in one that a single thread has" {
	thread_leaves
	halt
	there "test -d $T/root/$R/srv/db; test ! -e $T/root/$R/srv/db/here"
	inside pkill -f "^[^ ]*python3.* $P\$"
}

@test "whose process is killed if a user namespace has locked it" {
	thread_leaves unshare --map-root-user
	halt
	there "test ! -e $T/root/"
}

@test "S1: a mount table that cannot be read may have a copy" {
	folders
	bind_start
	user 1111 'cd srv/db' unshare --mount
	opens_fail "/proc/$(pid_of 'sleep 1111')/mountinfo"
	ask tell halted
	eventually opens_have_failed
	inside pkill -x strace || true
	await 'halted none none*'
	is_gone 'sleep 1111'
}

@test "S11: a peer of the disk inside a tmpfs leaves no hidden copy" {
	local device
	folders
	disk_make
	sandbox cell
	start "fs_name $device" "fs_directory $R/srv/db" 'fs_name tmpfs' 'fs_type tmpfs' "fs_directory $R/srv/other"
	await 'running*'
	there 'mount --mkdir -t tmpfs sub srv/db/cache; mount --mkdir --rbind srv/db srv/other/db'
	ask tell halted
	await '@(halted*ended|blocked)*'
	[[ $(ask read) == 'halted none none'* ]]
	inside kill "$(pid_of cell)"
}
