#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# intruders.bats - the user of a service tries to become root through the keeper. He owns the folder $U, and root $R.
# shellcheck disable=SC2016

bats_require_minimum_version 1.5.0
load keeper

setup_file() { box_up; }
teardown_file() { box_down; }

folders() {
	U=/run/$P.user R=/run/$P.root
	inside install -d -o nobody "$U"
	inside mkdir "$R"
}

as_user() { inside setpriv --reuid nobody --regid 65534 --clear-groups "$@"; }

@test "a log that a user can replace is refused, and root's scripts do not get its path" {
	folders
	script talks 'echo secret >>"$SG_SCRIPT_LOG_FILE"; echo secret'
	as_user ln -s "$R" "$U/logs"
	as_user ln -s "$R/victim" "$U/db.log"
	inside install -d -m 1777 "$R.sticky"
	as_user touch "$R.sticky/db.log"
	for file in "$U"/{logs/db.log,logs/deeper/db.log,db.log} "$R.sticky/db.log"; do
		start "script_log_file $file" "external_script $T/talks"
		await 'running*'
		halt
		[ -z "$(inside ls "$R")" ]
	done
	inside test ! -s "$R.sticky/db.log"
	for file in logs/db.log own/db.log; do
		run -1 validate "script_log_file $U/$file"
		[[ $output == *"another user"* ]]
	done
}

@test "a holder that /proc does not show blocks the stop, which names the mount and ends when it lets go" {
	folders
	start 'fs_name none' 'fs_type tmpfs' "fs_directory $R"
	await 'running*'
	# A descriptor that waits in a socket is in no process's table.
	as_user /usr/bin/python3 -Sc 'if True:
		import os, socket, sys
		pair = socket.socketpair()
		fd = os.open(sys.argv[1], os.O_PATH)
		socket.send_fds(pair[0], [b"x"], [fd])
		os.close(fd)
		os.set_inheritable(pair[1].fileno(), True)
		if os.fork() == 0:
			os.execlp("sleep", "sleep", "1003")' "$R" >/dev/null 2>&1 3>&-
	ask tell halted
	await "blocked*$R: is still in use*"
	inside kill "$(pid_of 'sleep 1003')"
	await 'halted*'
	run ! inside mountpoint "$R"
}

@test "a bind mount ends in a private mount namespace too, with its writer" {
	folders
	inside mkdir "$R.source"
	start "fs_name $R.source" 'fs_mount_opt "-o bind"' "fs_directory $R"
	await 'running*'
	inside setsid -f unshare --mount sh -c 'exec sleep 1002 >"$0/file" 2>&1' "$R"
	eventually pid_of 'sleep 1002'
	inside umount "$R"
	ask tell halted
	await 'halted * ended*'
	is_gone 'sleep 1002'
}

@test "a user's link does not lead a mount onto root's folder; root's link does" {
	folders
	as_user ln -s "$R" "$U/wal"
	start 'fs_name none' 'fs_type tmpfs' "fs_directory $U/wal"
	await '[hr]*'
	run ! as_user touch "$R/mine"
	await 'halted * ended*another user*'
	inside ln -s "$R" "$R.link"
	start 'fs_name none' 'fs_type tmpfs' "fs_directory $R.link/new/"
	await 'running*'
	inside mountpoint "$R/new"
}

@test "whoever writes a disk cannot lead a mount onto root's folder, nor from it" {
	folders
	mkdir "$T/disk"
	ln -s "$R" "$T/disk/wal"
	mkfs.ext4 -q -d "$T/disk" "$T/image" 8M
	inside mkdir "$R.disk"
	inside mount -o loop "$T/image" "$R.disk" || skip "needs loop devices"
	start 'fs_name none' 'fs_type tmpfs' "fs_directory $R.disk/wal"
	await 'halted * ended*a disk that others may have written*'
	start "fs_name $R.disk/wal" 'fs_mount_opt "-o bind"' "fs_directory $R.export"
	await 'halted * ended*a disk that others may have written*'
	start 'agent_name fs' 'agent_type ocf:heartbeat:Filesystem' 'agent_parameter device none' \
		"agent_parameter directory $R.disk/wal" 'agent_parameter fstype tmpfs'
	await 'halted * ended*a disk that others may have written*'
	run -1 validate 'fs_name none' 'fs_type tmpfs' "fs_directory $R.disk/wal"
	run -1 validate 'agent_name fs' 'agent_type ocf:heartbeat:Filesystem' "agent_parameter device $R.disk/wal" \
		"agent_parameter directory $R.export" 'agent_parameter fstype none' 'agent_parameter options bind'
	[[ $output == *'a disk that others may have written'* ]]
	inside mount -o remount,nosymfollow "$R.disk"
	run -1 validate "script_log_file $R.disk/wal/log"
	inside umount "$R.disk"
}

@test "no command is offered with a name that a user has chosen for the shell" {
	folders
	inside install -o nobody /dev/null "$R/x;id"
	run -1 validate "external_script \"$R/x;id\""
	[[ $output == *'run chown root on it'* ]]
}

@test "a mount point that becomes a link at the last moment is not followed" {
	folders
	script mount "mv $U/wal $U/moved" "ln -s $R $U/wal" 'exec /bin/mount "$@"'
	PATH=$T:$PATH start 'fs_name none' 'fs_type tmpfs' "fs_directory $U/wal"
	await 'halted * ended*'
	inside test -L "$U/wal"
	run ! inside mountpoint "$R"
}

@test "below a user's folder nothing is mounted that goes by its path" {
	folders
	run -1 validate "fs_name $R" 'fs_mount_opt "-o bind"' "fs_directory $U/data"
	[[ $output == *'below a folder of another user'* ]]
	start "fs_name $R" 'fs_mount_opt "-o bind"' "fs_directory $U/data"
	await 'halted * ended*below a folder of another user*'
	run -1 validate 'fs_name share' 'fs_type virtiofs' "fs_directory $U/data"
	start 'fs_name proc' 'fs_type proc' "fs_directory $U/data"
	await 'halted * ended*below a folder of another user*'
	inside ln -s "$U/data" "$R.link"
	touch "$T/image"
	start 'agent_name fs' 'agent_type ocf:heartbeat:Filesystem' "agent_parameter device $T/image" \
		"agent_parameter directory $R.link" 'agent_parameter fstype ext4' 'agent_parameter options ro,loop'
	await 'halted * ended*below a folder of another user*'
	as_user ln -s "$R" "$U/link"
	start 'agent_name fs' 'agent_type ocf:heartbeat:Filesystem' 'agent_parameter device none' \
		"agent_parameter directory $U/link" 'agent_parameter fstype tmpfs'
	await 'halted * ended*below a folder of another user*'
	run ! inside mountpoint "$R"
}

@test "the agent Filesystem mounts nothing where any user can place a link" {
	folders
	inside install -d -m 1777 "$R.sticky"
	start 'agent_name fs' 'agent_type ocf:heartbeat:Filesystem' 'agent_parameter device none' \
		"agent_parameter directory $R.sticky/data/" 'agent_parameter fstype tmpfs'
	await 'halted * ended*one like /tmp*'
}

@test "umount is given no path that a user could redirect" {
	folders
	script umount "touch $R/called" 'exec /bin/umount "$@"'
	PATH=$T:$PATH start 'fs_name none' 'fs_type tmpfs' "fs_directory $U/data"
	await 'running*'
	halt
	run ! inside mountpoint "$U/data"
	inside install -d -m 1777 "$R.sticky"
	as_user mkdir "$R.sticky/data"
	PATH=$T:$PATH start 'fs_name none' 'fs_type tmpfs' "fs_directory $R.sticky/data"
	await 'running*'
	halt
	run ! inside mountpoint "$R.sticky/data"
	inside test ! -e "$R/called"
}

@test "all that lies below a folder like /tmp counts as a user's, even where it is root's now" {
	folders
	inside install -d -m 1777 "$R.sticky"
	inside ln -s "$R" "$U/link"
	as_user mv "$U/link" "$R.sticky/link"
	start 'fs_name none' 'fs_type tmpfs' "fs_directory $R.sticky/link"
	await 'halted * ended*where another user can place one*'
	inside mkdir "$R.sticky/app"
	for folder in "$R.sticky"{,/app,/missing}; do
		run -1 validate "fs_name $R" 'fs_mount_opt "-o bind"' "fs_directory $folder/data"
		[[ $output == *"one like /tmp"* ]]
		run -1 validate "script_log_file $folder/db.log"
		[[ $output == *"another user could place"* ]]
	done
	for folder in "$R.sticky"{,/app}; do
		inside cp /bin/true "$folder/hook"
		run -1 validate "external_script $folder/hook"
		[[ $output == *"open to all, like /tmp"* ]]
		run -1 inside holdfast-keeper --trust "$folder/hook"
	done
	# A file that is only read may lie there, but not on a mount: that hides whose folder it covers.
	inside mount -t tmpfs -o mode=755 none "$R.sticky/app"
	inside touch "$R.sticky/app/cluster.conf"
	run ! inside env HOLDFAST_STATE_DIR="$R.sticky/app" holdfast-keeper --validate <<<"$(text)"
	inside umount "$R.sticky/app"
	[[ $output == *"may cover a folder"* ]]
}

@test "a service cannot read what root's scripts have logged" {
	folders
	script talks 'echo swordfish'
	start "external_script $T/talks" 'service_name s' 'service_user nobody' \
		"service_cmd \"cat <&2 >$U/read; exec sleep 1001\""
	eventually pid_of 'sleep 1001'
	logged swordfish
	run -1 inside grep swordfish "$U/read"
}

@test "root runs no program of a user, however the command goes on" {
	folders
	as_user cp /bin/true "$U/true"
	for command in "$U/true" "$U/true;:" "$U/true>/dev/null" "'$U/true' x" "exec $U/true"; do
		run -1 validate 'service_name s' "service_cmd \"$command\""
		echo "$command: $output"
		[[ $output == *"another user"* ]]
	done
}

@test "root runs no script whose interpreter is a user's" {
	folders
	as_user cp /bin/true "$U/python"
	install /dev/stdin "$T/hook" <<<"#! $U/python -u"
	run -1 validate "external_script $T/hook"
	[[ $output == *"its interpreter"*"another user"* ]]
	inside chmod 1777 "$R"
	install /dev/stdin "$T/hook" <<<"#!$R/missing/python"
	run -1 validate "run_script $T/hook" "halt_script $T/hook"
	[[ $output == *"its interpreter"*"No such file"* ]]
}

@test "a service that makes its log as large as can be does not fail root's halt script" {
	script talks 'echo "$1"'
	start "external_script $T/talks"
	await 'running*'
	for bit in {62..0}; do truncate -s "+$((1 << bit))" "$HOLDFAST_STATE_DIR/packages/$P.log" 2>/dev/null || true; done
	halt
}

@test "a keeper leaves no core file, for it has read the passwords of fence devices" {
	ulimit -Sc "$(ulimit -Hc)"
	start 'service_name s' 'service_cmd /bin/sleep 1001'
	await 'running*'
	inside grep -E 'core file size +0 ' "/proc/$(keeper_pid)/limits"
}
