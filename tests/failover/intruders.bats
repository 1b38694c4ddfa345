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

@test "a descriptor in flight does not keep a file system mounted" {
	folders
	start 'fs_name none' 'fs_type tmpfs' "fs_directory $R"
	await 'running*'
	# As after an exec of su, only the real uid is the user's.
	inside setpriv --ruid nobody /usr/bin/python3 -Sc 'if True:
		import os, socket, sys, time
		pair = socket.socketpair()
		fd = os.open(sys.argv[1], os.O_PATH)
		socket.send_fds(pair[0], [b"x"], [fd])
		os.close(fd)
		if os.fork() == 0:
			time.sleep(900)' "$R" >/dev/null 2>&1 3>&-
	ask tell halted
	await '@(halted|blocked)*'
	run ! inside mountpoint "$R"
	[[ $(ask read) == 'halted none none'* ]]
	logged 'python3) uses .*: killed'
}

@test "nor does a mapping in a process whose first thread has ended, or the open of a FIFO; a bystander stays" {
	folders
	start 'fs_name none' 'fs_type tmpfs' "fs_directory $R"
	await 'running*'
	as_user /usr/bin/python3 -Sc 'if True:
		import ctypes as c, os, sys, threading, time
		libc = c.CDLL(None)
		fd = os.open(sys.argv[1] + "/file", os.O_RDWR | os.O_CREAT)
		if os.fork() == 0:
			os.close(fd)
			os.mkfifo(sys.argv[1] + "/fifo")
			os.open(sys.argv[1] + "/fifo", os.O_WRONLY)
		elif os.fork() == 0:
			os.close(fd)
			libc.mmap(None, 4096, 1, 1, libc.syscall(425, 1, c.create_string_buffer(120)), c.c_long(0))
			open(sys.argv[2] + "/bystander", "w").write(str(os.getpid()))
			time.sleep(900)
		elif os.fork() == 0:
			libc.mmap(None, 4096, 1, 1, fd, c.c_long(0))
			os.close(fd)
			threading.Thread(target=time.sleep, args=[900]).start()
			libc.pthread_exit(None)' "$R" "$U" >/dev/null 2>&1 3>&-
	eventually inside test -p "$R/fifo" -a -s "$U/bystander"
	ask tell halted
	await '@(halted|blocked)*'
	run ! inside mountpoint "$R"
	inside kill "$(inside cat "$U/bystander")"
}

@test "nor does a thread that sleeps on a descriptor which another has closed; nobody is killed for that" {
	folders
	start 'fs_name none' 'fs_type tmpfs' "fs_directory $R"
	await 'running*'
	cat >"$T/sleepers.py" <<-'EOF'
		import os, select, socket, sys, threading, time
		name, told = f"{sys.argv[1]}/{os.getuid()}", f"{sys.argv[2]}/{os.getuid()}"
		def sleeps(call, *arguments):
		    thread = threading.Thread(target=call, args=arguments)
		    thread.start()
		    while not any(word in open(f"/proc/self/task/{thread.native_id}/wchan").read()
		                  for word in ("wait_for_more_packets", "pipe_read", "poll", "select")):
		        time.sleep(0.01)
		os.mkfifo(told + ".fifo")
		sleeps(lambda fd: open(told + ".got", "wb", 0).write(os.read(fd, 99)), os.open(told + ".fifo", os.O_RDWR))
		server = socket.socket(socket.AF_UNIX)
		server.bind(name + ".socket")
		server.listen()
		sleeps(server.accept)
		os.mkfifo(name + ".fifo")
		read, selected = (os.open(name + ".fifo", os.O_RDWR) for _ in "ab")
		sleeps(os.read, read, 1)
		sleeps(select.select, [selected], [], [])
		server.close()
		os.close(selected)
		os.dup2(os.pipe()[0], read)  # that number is in use again
		open(told + ".ready", "w")
		time.sleep(900)
	EOF
	inside setsid -f /usr/bin/python3 -S - "$R" "$U" <"$T/sleepers.py" >/dev/null 2>&1 3>&-
	as_user setsid -f /usr/bin/python3 -S - "$R" "$U" <"$T/sleepers.py" >/dev/null 2>&1 3>&-
	eventually inside ls "$U"/{0,65534}.ready
	ask tell halted
	await '@(halted|blocked)*'
	run ! inside grep " $R " /proc/self/mountinfo
	for uid in 0 65534; do
		inside timeout 60 tee "$U/$uid.fifo" <<<message
		eventually inside grep message "$U/$uid.got"
	done
}

# loops FOLDER: each starts the next user of the folder as soon as the last has ended, until $U/end is there
loops() {
	as_user bash -c 'for n in 1 2 3; do
		while [ ! -e "$1/end" ]; do (exec sleep 900 >>"$0/used$n"); done &
	done
	while [ ! -e "$1/end" ]; do (cd "$0" && : >used4 && exec sleep 900); done &' "$1" "$U" >/dev/null 2>&1
	eventually inside ls "$1"/used{1,2,3,4}
}

@test "loops that start the next user at once do not keep a file system mounted" {
	folders
	start 'fs_name none' 'fs_type tmpfs' "fs_directory $R"
	await 'running*'
	loops "$R"
	ask tell halted
	await '@(halted|blocked)*'
	inside touch "$U/end"
	run ! inside grep " $R " /proc/self/mountinfo
	[[ $(ask read) == 'halted none none'* ]]
}

@test "the barrier on a bind mount keeps nobody out of its source" {
	folders
	inside mkdir "$R.source"
	inside mount -t tmpfs --make-shared none "$R.source"
	start "fs_name $R.source" 'fs_mount_opt "-o bind"' "fs_directory $R"
	await 'running*'
	loops "$R"
	inside bash -c 'while [ ! -e "$1/end" ]; do [ -e "$0/used1" ] || : >"$1/missed"; sleep 0.01; done &' \
		"$R.source" "$U" >/dev/null 2>&1
	ask tell halted
	await '@(halted|blocked)*'
	inside touch "$U/end"
	run ! inside grep " $R " /proc/self/mountinfo
	inside test ! -e "$U/missed"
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

waiters_are() { [ "$(inside ps -u nobody -o wchan:32= | grep -cE 'wait_for_partner|fifo_open')" = "$1" ]; }

@test "who waits for a FIFO that was removed is ended; who waits for one elsewhere gets his message" {
	folders
	start 'fs_name none' 'fs_type tmpfs' "fs_directory $R"
	await 'running*'
	as_user mkfifo "$R"/{removed,made} "$U/fifo"
	as_user bash -c 'cat "$0/removed" & cat "$1/fifo" >"$1/got" &
		/usr/bin/python3 -Sc "import ctypes; ctypes.CDLL(None).creat(b\"$0/made\", 0)" &' "$R" "$U" >/dev/null 2>&1
	eventually waiters_are 3
	as_user rm "$R/removed"
	# It meets the barrier first.
	as_user bash -c 'while [ ! -e "$1/end" ]; do [ -e "$0/other" ]; done &' "$R" "$U" >/dev/null 2>&1
	ask tell halted
	await '@(halted|blocked)*'
	inside touch "$U/end"
	run ! inside grep " $R " /proc/self/mountinfo
	as_user timeout 60 tee "$U/fifo" <<<message
	eventually inside grep message "$U/got"
}

@test "who waits for a FIFO behind a link is ended: in another namespace, and if the link is gone" {
	folders
	start "fs_name $U" 'fs_mount_opt "-o bind"' "fs_directory $R"
	await 'running*'
	as_user mkfifo "$R/fifo"
	inside ln -s "$R" "$R.link"
	inside ln -s "$R" "$R.gone"
	inside setsid -f unshare --mount cat "$R.link/fifo" >/dev/null 2>&1
	as_user setsid -f cat "$R.gone/fifo" >/dev/null 2>&1
	eventually pid_of "cat $R.link/fifo"
	eventually waiters_are 1
	inside rm "$R.gone"
	halt
	is_gone "cat $R.link/fifo"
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
