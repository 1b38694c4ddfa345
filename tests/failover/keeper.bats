#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# keeper.bats - holdfast-keeper with real services and scripts.
# shellcheck disable=SC2016

bats_require_minimum_version 1.5.0
load keeper

setup_file() { box_up; }
teardown_file() { box_down; }

SLEEPER=('service_name s' 'service_cmd /bin/sleep 1001')
UNTIL_TOLD='until [ -e "$1.go" ]; do sleep 0.05; done'

@test "nothing starts before its proof; the halt mirrors the start" {
	script pre
	script post
	text "external_script $T/post" "external_pre_script $T/pre" "${SLEEPER[@]}" | ask start running proven=3
	await 'starting * waits for proof*'
	[ ! -e "$T/trace" ]
	ask tell running
	await 'running none none alive up/0 up/0 up/0 '
	run ! start
	halt
	trace_is 'pre start,post start,post stop,pre stop'
}

@test "S5: an address waits until the former node has lost it" {
	text 'ip_address 10.9.9.9' | ask start running proven=1
	await 'starting * waits for proof that the former node has lost its addresses*'
	halt
}

@test "nothing survives a stop, and nothing else is killed" {
	script wild 'trap "" TERM' '(setsid sleep 1002 &)' 'exec sleep 1003'
	script leaves '(setsid sleep 1004 &)'
	inside setsid -f sleep 1005
	start "external_script $T/leaves" 'service_name s' "service_cmd $T/wild" 'service_halt_timeout 0.1'
	eventually pid_of 'sleep 1002'
	halt
	is_gone 'sleep 100[234]'
	eventually pid_of 'sleep 1005'
}

@test "a service has its user, and neither descriptors nor variables of whoever started it" {
	STRAY=1 start "${SLEEPER[@]}" 'service_user nobody' 'pev_colour red' 7</dev/null
	await 'running*'
	pid=$(eventually pid_of '/bin/sleep 1001')
	[ "$(inside ps -o user= "$pid")" = nobody ]
	eventually inside sh -c "cd /proc/$pid/fd && [ \"\$(echo *)\" = '0 1 2' ]"
	eventually inside grep -qzx PEV_COLOUR=red "/proc/$pid/environ"
	inside grep -qzx HOLDFAST_EPOCH=42 "/proc/$pid/environ"
	run ! inside grep -q STRAY "/proc/$pid/environ"
	inside grep -q '^SigBlk:.0*$' "/proc/$pid/status"
}

@test "a service gets no key of the session that starts it, nor one of root's programs" {
	keyctl session - true || skip "needs keyrings"
	text 'service_name root' 'service_cmd "/bin/keyctl add user its y @s; keyctl list @s; touch /run/keyed; exec sleep 1002"' \
		'service_ready_cmd "/bin/test -e /run/keyed"' \
		'service_name user' 'service_cmd "/bin/keyctl list @s; exec sleep 1001"' 'service_user nobody' |
		inside keyctl session - sh -c 'keyctl add user admin x @s && exec "$@"' sh "$HOLDFAST_BUILD/tests/keeper_ask" start "$P" running
	eventually logged 'keyring is empty'
	logged '^1 key in keyring'
}

@test "a service inherits no real-time priority" {
	chrt -r 1 true || skip "no right to real time"
	text "${SLEEPER[@]}" | inside chrt -r 1 "$HOLDFAST_BUILD/tests/keeper_ask" start "$P" running
	inside chrt -p "$(eventually pid_of '/bin/sleep 1001')" | grep SCHED_OTHER
}

@test "the next service waits until this one is ready" {
	script ready '[ -e go ]'
	start "${SLEEPER[@]}" "service_ready_cmd $T/ready" 'service_name t' 'service_cmd /bin/sleep 1002'
	eventually test -e "$T/trace"
	await 'starting * unknown/0 down/0 service s: start is under way, for [1-9]* s at most'
	touch "$T/go"
	await 'running*'
}

@test "a service that ends before it is ready has failed to start here" {
	start 'service_name s' 'service_cmd exit 3' 'service_ready_cmd /bin/false'
	await 'halted start here none ended*exit status 3*'
	logged 'exit status 3'
	run ! logged "see the package's log"
}

@test "a service that ends with exit status 0 is told to stay in the foreground" {
	start 'service_name s' 'service_cmd /bin/true' 'service_ready_cmd /bin/false'
	await 'halted*ended*'
	[[ $(ask read) == *'status 0'*foreground* ]]
	start 'service_name s' 'service_cmd /bin/true'
	await 'failing*'
	[[ $(ask read) == *'status 0'*foreground* ]]
}

@test "S11: in a package with disks there is no io_uring" {
	script ring "python3 -Sc 'import ctypes; c = ctypes.CDLL(None, use_errno=True); c.syscall(425, 1, None); print(ctypes.get_errno())' >errno"
	start 'fs_name scratch' 'fs_directory /run/scratch' 'fs_type tmpfs' "external_script $T/ring"
	await 'running*'
	[ "$(<"$T/errno")" = 38 ] # ENOSYS
}

@test "fsck does not see what this node has read while another wrote" {
	local device held
	truncate -s 4M "$T/old.disk"
	mkfs.ext4 -q "$T/new.disk" 4M
	device=$(losetup --find --show "$T/old.disk") || skip "needs loop devices"
	# The cache lasts while the device is open, and the device goes with its last user.
	exec {held}<"$device"
	losetup --detach "$device"
	cat "$device" >/dev/null
	dd if="$T/new.disk" of="$T/old.disk" conv=notrunc
	start "fs_name $device" 'fs_directory /run/fresh' 'fs_type ext4'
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
	inside ln -s "$device" /run/link
	start 'fs_name /run/link' 'fs_directory /run/linked' 'fs_type ext4'
	await 'running*'
	exec {held}<&-
	inside setsid -f unshare --mount sh -c 'cd /run/linked && exec sleep 1077' &>/dev/null
	eventually pid_of 'sleep 1077'
	inside rm /run/link
	halt
	run ! inside sh -c 'cat /proc/[0-9]*/mounts 2>/dev/null | grep /run/linked'
}

@test "a frozen file system is thawed for its unmount, and for a writer that is killed" {
	local device held stop_ms
	mkfs.ext4 -q "$T/disk" 4M
	device=$(losetup --find --show "$T/disk") || skip "needs loop devices"
	exec {held}<"$device"
	losetup --detach "$device"
	for stop_ms in '' 900000 1; do
		start "fs_name $device" 'fs_directory /run/cold/db' 'fs_type ext4' 'service_name s' \
			'service_cmd "until [ -e /run/write ]; do sleep 0.1; done; rm /run/write; exec touch /run/cold/db/x"' 'service_halt_timeout 1'
		await 'running*'
		inside fsfreeze --freeze /run/cold/db
		if [ -n "$stop_ms" ]; then
			inside touch /run/write
			eventually inside pgrep --runstates D -x touch
			inside mv /run/cold "/run/renamed$stop_ms"
		fi
		ask tell halted ${stop_ms:+stop_ms=$stop_ms}
		await 'halted none none*'
		logged 'was frozen, and is thawed'
	done
	exec {held}<&-
}

@test "it is thawed for a dependant too, and if it is frozen during the stop" {
	local device held
	mkfs.ext4 -q "$T/disk" 4M
	device=$(losetup --find --show "$T/disk") || skip "needs loop devices"
	exec {held}<"$device"
	losetup --detach "$device"
	start "fs_name $device" 'fs_directory /run/base' 'fs_type ext4'
	await 'running*'
	exec {held}<&-
	inside fsfreeze --freeze /run/base
	local base=$P
	P=user start 'dependency_name d' "dependency_condition $base = up" 'service_name s' 'service_cmd "/bin/touch /run/base/x"' 'service_halt_timeout 1'
	eventually inside pgrep --runstates D -x touch
	P=user halt
	inside setsid -f sh -c 'cd /run/base; trap "trap \"\" TERM; exec fsfreeze --freeze ." TERM; sleep 1080 & wait' &>/dev/null
	eventually pid_of 'sleep 1080'
	halt
}

@test "S11: a user's mount namespace without processes does not keep a mount" {
	local device held before user=(setpriv --reuid 54321 --regid 54321 --clear-groups)
	"${user[@]}" unshare -Urm true || skip "needs user namespaces"
	mkfs.ext4 -q "$T/disk" 4M
	device=$(losetup --find --show "$T/disk") || skip "needs loop devices"
	exec {held}<"$device"
	losetup --detach "$device"
	inside install -d -m 700 -o 54322 /run/closed
	inside install -d -m 2751 -o 54322 -g 54323 /run/closed/db
	inside python3 -c 'import os; os.setxattr("/run/closed/db", "trusted.x", b"y")'
	before=$(inside stat -c '%n %a %u %g' /run/closed/db)
	start "fs_name $device" 'fs_directory /run/closed/db' 'fs_type ext4' 'fs_umount_retry_count 0'
	await 'running*'
	exec {held}<&-
	inside setsid -f "${user[@]}" bash -c 'exec 4< <(exec unshare -Urm sh -c "echo; exec sleep 1078")
		read -r <&4 && exec 5</proc/$!/ns/mnt && kill $! && exec sleep 1079' &>/dev/null
	eventually pid_of 'sleep 1079'
	eventually is_gone 'sleep 1078'
	halt
	[ "$(inside find /run/closed -mindepth 1 -printf '%p %m %U %G')" = "$before" ]
	inside python3 -c 'import os; assert os.getxattr("/run/closed/db", "trusted.x") == b"y"'
	inside kill "$(pid_of 'sleep 1079')"
}

# twins: two loop devices, $one and $other, with the same file system. They go with their last user.
twins() {
	mkfs.ext4 -q -L twin "$T/disk" 4M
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
	inside mkdir /run/here /run/there
	remounted "$one" ext4 rw "$other"
	is_left_alone
	remounted /run/here none bind --bind /run/there
	is_left_alone
	remounted mine tmpfs rw -t tmpfs theirs
	is_left_alone
	exec {first}<&- {second}<&-
}

@test "the stop of a bind mount ends who has a socket or a map there, and spares the mounts of its source" {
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
	inside setsid -f python3 -c 'import os, socket; s = socket.socket(socket.AF_UNIX); s.bind("/run/t/out/socket")
s.set_inheritable(True); os.execvp("sleep", ["sleep", "1041"])'
	inside setsid -f python3 -c 'import mmap, os, time; f = open("/run/t/out/file", "r+"); m = mmap.mmap(f.fileno(), 1)
os.closerange(3, 20); open("/run/t/mapped", "w").close(); time.sleep(1042)'
	eventually pid_of 'sleep 1041'
	eventually inside test -e /run/t/mapped
	halt
	is_gone 'sleep 1041'
	logged '(sleep) uses /run/t/out'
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
	inside ln -s "$other" "/run/$P.link"
	text "${agent[@]}" "agent_parameter device /run/$P.link" | ask start detached
	await 'detached*ended*'
	inside sh -c "umount /run/$P && ln -sfn $one /run/$P.link && mount $one /run/$P"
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
	exec {first}<&- {second}<&-
}

@test "S12: another disk under the same number is not the package's" {
	local one other first second mark
	twins
	[ -e "/sys/block/${one##*/}/diskseq" ] || skip "needs Linux 5.15"
	inside ln -s "$one" "/run/$P.link"
	text "fs_name /run/$P.link" "fs_directory /run/$P" 'fs_type ext4' | ask start detached
	await 'detached*ended*'
	# Others could take a loop device that is free. So the disk stays, and the mark tells of a former one.
	mark=/run/holdfast/packages/$P/taken.0
	inside ln -sfn "$(inside readlink "$mark" | sed -E '1s/ [0-9]+ / 99999999 /')" "$mark"
	inside ln -sfn "$other" "/run/$P.link"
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
	inside ln -s "$one" "/run/$P.link"
	script mount "[ \$# != 2 ] || ln -sfn $other /run/$P.link" 'exec /bin/mount "$@"' # the admin's has two arguments
	PATH=$T:$PATH remounted "/run/$P.link" ext4 rw "$other"
	[[ $(ask read) == running* ]]
	halt
	remounted mine tmpfs rw -t tmpfs mine
	[[ $(ask read) == running* ]]
	inside mount -t tmpfs theirs "/run/$P"
	ask tell halted
	await 'halted * none ended*'
	logged 'covers'
	run ! inside mountpoint "/run/$P"
	exec {first}<&- {second}<&-
}

@test "S12: a label that two disks have is refused" {
	local one other first second
	twins
	# The tools look at no other disk of this machine.
	script findfs "echo $one"
	script blkid "exec $(command -v blkid) \"\$@\" $one $other"
	PATH=$T:$PATH start 'fs_name LABEL=twin' 'fs_directory /run/twin' 'fs_type ext4'
	await '@(running|halted)*'
	exec {first}<&- {second}<&-
	[[ $(ask read) == halted*'LABEL=twin: both'* ]]
}

@test "restarts are counted, and then the package fails" {
	script dies 'exit 3'
	start "${SLEEPER[@]}" 'service_name t' "service_cmd $T/dies" 'service_restart 1'
	await 'failing service none alive up/0 down/1 service t: it has ended with exit status 3'
	trace_is dies,dies
	halt 'service none'
}

@test "when /run is full, a dead service is still reported, and the package halts" {
	export HOLDFAST_PACKAGES_DIR=/run/small
	inside mount --mkdir -t tmpfs -o size=512k,mode=755 small /run/small
	start "${SLEEPER[@]}"
	await 'running*'
	run ! inside dd if=/dev/zero of=/run/small/.fill bs=4k count=200
	inside kill "$(eventually pid_of '/bin/sleep 1001')"
	await 'failing service*'
	halt 'service none'
}

@test "when /run is nearly full, a start is refused" {
	export HOLDFAST_PACKAGES_DIR=/run/tiny
	inside mount --mkdir -t tmpfs -o size=16k,mode=755 tiny /run/tiny
	run ! start "${SLEEPER[@]}"
	[[ $output == *"No space left"* ]]
}

@test "nothing starts that the next keeper would not know of" {
	local memory=/run/holdfast/packages/$P/memory
	script post
	text "external_script $T/post" | ask start running proven=3
	await 'starting * waits for proof*'
	eventually inside sh -c "rm -f $memory && mkdir $memory"
	ask tell running
	await '@(running|halting|halted)*'
	inside rmdir "$memory"
	logged 'cannot be written'
	run ! grep start "$T/trace"
}

@test "a report that cannot be read does not say halted" {
	start "${SLEEPER[@]}"
	await 'running*'
	keeper_kill
	inside sh -c "echo '{' >/run/holdfast/packages/$P/report"
	[[ $(ask read) == starting*'cannot be read'* ]]
}

@test "S11: a memory that cannot be read is no first start, and an order is read again" {
	local folder=/run/holdfast/packages/$P pid
	start "${SLEEPER[@]}"
	await 'running*'
	pid=$(eventually pid_of '/bin/sleep 1001')
	keeper_kill
	inside sh -c "cd $folder && cp memory good && echo '{' >memory"
	ask adopt running
	is_decided() { logged 'memory: cannot be read' || [ "$(log | grep -c 'is running')" = 2 ]; }
	eventually is_decided
	[ "$(pid_of '/bin/sleep 1001')" = "$pid" ]
	await 'running none none ended*'
	inside mv "$folder/good" "$folder/memory"
	ask adopt running
	eventually logged 'takes up'
	# The bell rings only while the order is damaged.
	inside python3 - "$folder" <<-'PYTHON'
		import fcntl, json, os, sys, termios, time
		os.chdir(sys.argv[1])
		order = json.load(open("order"))
		os.truncate("order", 1)
		bell = os.open("bell", os.O_RDWR)
		for ring in range(2):
		    os.write(bell, b"x")
		    while any(fcntl.ioctl(bell, termios.FIONREAD, bytes(4))):
		        time.sleep(0.01)
		open("order", "w").write(json.dumps(order | {"wanted": 0}))
	PYTHON
	await 'halted none none ended*'
	is_gone '/bin/sleep 1001'
}

@test "in maintenance nothing fails, and afterwards all runs again" {
	text "${SLEEPER[@]}" | ask start running maintained=1
	await 'running*'
	inside kill "$(eventually pid_of '/bin/sleep 1001')"
	await 'running none none alive down/0 '
	ask tell running
	await 'running none none alive up/0 '
}

@test "keepers are killed in mid-start, later, and in mid-stop: nothing is repeated or stopped" {
	script slow "$UNTIL_TOLD"
	start "external_script $T/slow" "${SLEEPER[@]}"
	eventually trace_is 'slow start'
	keeper_kill
	ask adopt running
	eventually logged 'takes up'
	touch "$T/start.go"
	await 'running*'
	pid=$(eventually pid_of '/bin/sleep 1001')
	keeper_kill
	run ! start
	ask adopt detached
	await 'detached none none ended*'
	ask adopt running
	await 'running none none alive up/0 up/0 '
	inside kill "$pid"
	await 'failing service*'
	ask tell halted
	eventually trace_is 'slow start,slow stop'
	keeper_kill
	touch "$T/stop.go"
	eventually is_gone "holdfast-keeper $P"
	ask adopt halted
	await 'halted service none ended*'
	trace_is 'slow start,slow stop'
}

@test "S11: the next keeper remembers that a script has left something" {
	script slow '[ $1 = stop ] || exit 0' "$UNTIL_TOLD"
	script bad '[ $1 != stop ]'
	start "external_script $T/slow" "external_script $T/bad"
	await 'running*'
	ask tell halted
	eventually trace_is 'slow start,bad start,bad stop,slow stop'
	keeper_kill
	touch "$T/stop.go"
	eventually is_gone "holdfast-keeper $P"
	ask adopt halted
	await 'halted none halt ended*'
	inside grep -q '"has_leftovers":1' "/run/holdfast/packages/$P/report"
}

@test "what has died while it was detached is found" {
	text "${SLEEPER[@]}" | ask start detached
	await 'detached*ended*'
	ask kill
	eventually is_gone '/bin/sleep 1001'
	ask adopt running
	await 'failing service*'
}

@test "a script that fails to start is not stopped; those before it are" {
	script pre
	for row in '1 start' '2 start here'; do
		script bad "exit ${row%% *}"
		start "external_pre_script $T/pre" "external_script $T/bad" "${SLEEPER[@]}"
		await "halted ${row#* } none ended*"
		trace_is 'pre start,bad start,pre stop'
		rm "$T/trace"
	done
	script bad 'sleep 1002'
	start "external_script $T/bad" 'run_script_timeout 0.2'
	await 'halted start timeout none ended*'
	run ! grep stop "$T/trace"
	is_gone 'sleep 1002'
}

@test "S11: a script whose start is killed is stopped, after all that the start has left" {
	for shot in 'kill -KILL $$' 'kill -KILL $PPID' 'touch begun'; do
		script shot '[ "$1" = start ] || { ! grep -qs . "/proc/$(<pid)/cmdline"; exit; }' \
			'setsid sleep 1002 & echo $! >pid' "$shot" 'wait'
		start "external_script $T/shot"
		[[ $shot == kill* ]] || { eventually test -e "$T/begun" && ask tell halted; }
		await 'halted*ended*'
		[[ $(ask read) == 'halted '@(start here|none)' none'* ]]
		trace_is 'shot start,shot stop'
		rm "$T/trace"
	done
}

@test "S11: so is an agent whose promotion is killed" {
	script shot 'case $1 in start) touch on ;; monitor) [ -e on ] || exit 7 ;;' \
		'promote) setsid sleep 1002 & echo $! >pid; kill -KILL $$ ;;' \
		'stop) grep -qs . "/proc/$(<pid)/cmdline" || rm -f on ;; esac'
	start 'package_type promotable' 'agent_name x' "agent_type ocf:$T/shot"
	await 'running*'
	ask tell promoted
	await 'failing*'
	ask tell halted
	await 'halted*ended*'
	[[ $(ask read) == 'halted service none'* ]]
}

@test "an agent that its stop leaves running has leftovers, and costs no node; unless that stop is trusted" {
	script record 'case $1 in start) touch on ;; monitor) [ -e on ] || exit 7 ;; esac'
	for trust in yes yes no; do
		[ $trust = yes ] || rm "$T/on"
		start 'agent_name x' "agent_type ocf:$T/record" "agent_trust_stop $trust"
		await 'running*'
		if [ $trust = yes ]; then halt; else halt 'none halt'; fi
	done
}

@test "S11: what the stop after the killing leaves is killed too" {
	script late 'case $1 in start) touch on ;; monitor) [ -e on ] || exit 7 ;;' \
		'stop) [ "$(grep -c stop trace)" -gt 2 ] && setsid -f sleep 1002 && rm on ;; esac'
	start 'agent_name x' "agent_type ocf:$T/late"
	await 'running*'
	halt 'none halt'
	is_gone '(setsid -f )?sleep 1002'
}

@test "a script whose stop leaves its daemon is named, and no other" {
	script tidy true
	script hasty '[ "$1" != start ] || setsid sleep 1002 &'
	start "external_script $T/tidy" "external_script $T/hasty"
	await 'running*'
	ask tell halted
	await 'halted*ended*'
	logged 'hasty: its stop has left processes'
	run ! logged 'tidy: its stop has left'
}

@test "a halt script that fails or hangs is told, and runs once" {
	script bad '[ "$1" = start ]'
	start "external_script $T/bad"
	await 'running*'
	halt 'none halt'
	trace_is 'bad start,bad stop'
	script bad '[ "$1" = start ] || sleep 1002'
	start "external_script $T/bad" 'halt_script_timeout 0.2'
	await 'running*'
	halt 'none halt timeout'
	is_gone 'sleep 1002'
}

@test "a halt cuts a start short, and stop_by a slow stop" {
	script slow '[ "$1" = stop ] || sleep 1002'
	start "external_script $T/slow"
	eventually pid_of 'sleep 1002'
	halt
	trace_is 'slow start,slow stop'
	script deaf 'trap "" TERM' 'sleep 1003'
	start 'service_name s' "service_cmd $T/deaf" 'service_halt_timeout 4000'
	eventually pid_of 'sleep 1003'
	ask tell halted stop_ms=400
	await 'halted none none ended*'
}

@test "a program that others could change is refused" {
	script open
	chown 54321 "$T/open"
	run -1 validate "external_script $T/open"
	[[ $output == *"belongs to another user"*"chown root"* ]]
	start 'service_name s' "service_cmd $T/open"
	await 'halted start here none ended*another user*'
	[ ! -e "$T/trace" ]
	for before in X=1 "X='a b' _y2=\$HOME/a\\ b exec"; do
		run -1 validate 'service_name s' "service_cmd $before $T/open"
		[[ $output == *"belongs to another user"* ]]
	done
	validate 'service_name s' "service_cmd X='a $T/open' Y=\${Z:-a $T/open } /bin/true"
	run -1 validate "${SLEEPER[@]}" 'service_user nosuch'
	[ "$output" = "service s: there is no user nosuch; add it on each node" ]
	printf '#! /no/ksh -p\n' | install /dev/stdin "$T/ksh"
	run -1 validate "external_script $T/ksh"
	[[ $output == *"$T/ksh: its interpreter /no/ksh: No such file or directory; install it on each node" ]]
}

@test "an external script has the functions and variables of Serviceguard" {
	# Most scripts do not read cmcluster.conf if they have SG_UTILS.
	script sg 'had=${!SG*}' '. "${SGCONFFILE:=/etc/cmcluster.conf}"' \
		'[ "$had" = "${!SG*}" ] || exit 1' '. "$SGCONF/scripts/mscripts/utils.sh"' '. "$SG_UTILS"' \
		'sg_source_pkg_env $*' 'sg_log 0 "$1 $SG_PACKAGE_NAME ${SG_SERVICE_CMD[0]} $PEV_X"' '[ -n "$PEV_X" ]'
	run -1 validate "external_script $T/sg" "${SLEEPER[@]}"
	[[ $output == "script $T/sg: "*"validate $P /bin/sleep 1001" ]]
	start "external_script $T/sg" "${SLEEPER[@]}" "pev_x \"it's \$(so)\""
	await 'running*'
	logged "sg: start $P /bin/sleep 1001 it's \$(so)"
}

@test "SGCONF is the folder of the admin's scripts" {
	script own '. "$SGCONFFILE"' '[ "$0" = "$SGCONF/p/own" ]'
	# The other tests must not see that folder.
	text 'external_script $SGCONF/p/own' | inside unshare --mount sh -ec '
		mount -t tmpfs -o mode=755 etc /etc
		install -Dt /etc/cmcluster/p "$0"
		holdfast-keeper --validate' "$T/own"
	trace_is 'own validate'
}

@test "of a legacy control script only the customer's functions run" {
	cat >"$T/control" <<-END
		. /etc/cmcluster.conf
		FS[0]=/run/legacy
		function customer_defined_run_cmds
		{
		{
		echo run \${FS[0]} \$PACKAGE >>$T/trace
		}
		test_return 51
		}
		function customer_defined_halt_cmds
		{
		false
		test_return 52
		print halt \${0##*/} >>$T/trace
		}
		echo vendor >>$T/trace
	END
	validate "customer_script $T/control"
	start "customer_script $T/control" 'fs_name legacy' 'fs_directory /run/legacy' 'fs_type tmpfs'
	await 'running*'
	halt 'none halt'
	trace_is "run /run/legacy $P,halt control"
}

@test "a halt script is run as what it is, whatever the run script is" {
	printf '%s\n' "customer_defined_run_cmds() { echo run >>$T/trace; }" "customer_defined_halt_cmds() { echo halt >>$T/trace; }" \
		'# END OF CUSTOMER DEFINED FUNCTIONS' "echo vendor >>$T/trace" >"$T/control"
	script plain '# like customer_defined_halt_cmds()'
	local one=("customer_script $T/control" "halt_script $T/plain") other=("run_script $T/plain" "halt_script $T/control")
	validate "${one[@]}"
	start "${one[@]}"
	await 'running*'
	halt
	trace_is 'run,plain stop'
	run -1 validate "${other[@]}"
	[[ $output == *'make this template the run_script too'* ]]
	echo 'customer_defined_halt_cmds() {' >"$T/plain"
	run -1 validate "${one[@]}"
}

@test "a legacy control script does not start without the disks that its arrays name, but without the rest" {
	printf '%s\n' ". $T/more" "customer_defined_run_cmds() { echo run >>$T/trace; }" >"$T/control"
	for line in 'FS[3]=/run/lost' 'set -A VG lost' 'IP=192.0.2.9; MD[0]=/dev/md0'; do
		echo "$line" >"$T/more"
		start "customer_script $T/control" "${SLEEPER[@]}"
		await '@(running|halted*ended)*'
		[[ $(ask read) == 'halted start here none'* ]]
	done
	logged 'FS.3.=/run/lost is no resource'
	echo 'SERVICE_NAME=("s " lost); LV[0]=/dev/raw; FS[1]=""; IP=192.0.2.8' >"$T/more"
	start "customer_script $T/control" "${SLEEPER[@]}"
	await '@(running|halted*ended)*'
	trace_is run
	logged 'IP.0.=192.0.2.8 is no resource of the package, which starts without it'
	logged 'SERVICE_NAME.1.=lost is no resource'
}

@test "a legacy start that fails is undone; the admin's own numbers count only with a case" {
	cat >"$T/control" <<-END
		function customer_defined_run_cmds
		{
		set -A STEPS one two
		echo \${STEPS[1]} | read step
		print -r -- \$step >>$T/trace
		false; test_return 60
		echo on >>$T/trace
		false; test_return 61
		echo never >>$T/trace
		}
		function customer_defined_halt_cmds
		{
		echo undone >>$T/trace
		}
		# END OF CUSTOMER DEFINED FUNCTIONS
		61) exit 1 ;;
	END
	start "customer_script $T/control"
	await 'halted start none ended*'
	trace_is 'two,on,undone'
}

@test "S11: a legacy start that cannot be undone is a failed halt" {
	for undo in 'false; test_return 52' 'exit 2'; do
		printf '%s\n' 'customer_defined_run_cmds() { false; test_return 51; }' \
			"customer_defined_halt_cmds() { echo undo >>$T/trace; $undo; }" >"$T/control"
		start "customer_script $T/control"
		await 'halted*ended*'
		[[ $(ask read) == 'halted start halt ended'* ]]
	done
	trace_is undo,undo
}

@test "a legacy control script starts and stops its toolkit" {
	printf '%s\n' 'HA_APP_SERVER="post-IP"' "customer_defined_run_cmds() { echo run >>$T/trace; }" >"$T/control"
	start "customer_script $T/control"
	await 'halted start none ended*'
	script toolkit.sh
	start "customer_script $T/control"
	await 'running*'
	halt
	trace_is 'toolkit.sh start,run,toolkit.sh stop'
}

@test "a toolkit below a folder of another user is not run" {
	mkdir "$T/app"
	script app/kit
	for pair in HA_APP_SERVER='"pre-IP"':toolkit.sh HA_NFS_SCRIPT_EXTENSION=db:hanfs.db; do
		printf '%s\n' "${pair%:*}" 'customer_defined_run_cmds() { :; }' >"$T/control"
		ln -s app/kit "$T/${pair#*:}"
		chown root "$T/app"
		start "customer_script $T/control"
		await 'running*'
		chown 54321 "$T/app"
		halt 'none halt'
		run -1 validate "customer_script $T/control"
		[[ $output == *"app: this folder belongs to another user"*"chown root"* ]]
		start "customer_script $T/control"
		await 'halted start none ended*'
	done
	trace_is 'app/kit start,app/kit start'
	echo 'customer_defined_run_cmds() { :; }' >"$T/control"
	validate "customer_script $T/control"
}

@test "a script for sh has arrays, and learns why it is halted" {
	script bad 'exit 1'
	for head in '#!/bin/sh' '# none'; do
		printf '%s\n' "$head" 'set -e; A[1]=$1' "[[ \${A[1]} != stop ]] || echo \$SG_HALT_REASON >>$T/why" >"$T/sh"
		chmod 755 "$T/sh"
		validate "external_script $T/sh"
	done
	start "external_script $T/sh"
	await 'running*'
	halt
	start "external_script $T/sh" "external_script $T/bad"
	await 'halted start none ended*'
	[ "$(xargs <"$T/why")" = 'user_halt failure' ]
}

@test "the log is bounded, and a full disk stops nothing" {
	start 'service_name s' 'service_cmd "yes | head -c 3000000; exec sleep 1002"'
	eventually pid_of 'sleep 1002'
	keeper_kill
	ask adopt running
	eventually sh -c "[ \$(cat $HOLDFAST_STATE_DIR/packages/$P.log* | wc -c) -le 2097152 ]"
	halt
	inside sh -c 'mkdir /run/full; mount -t tmpfs -o size=4k full /run/full; echo >/run/full/all'
	script talks 'echo hello'
	start "external_script $T/talks" 'script_log_file /run/full/log'
	await 'running*'
	halt
}

@test "cmrunserv and cmhaltserv: in a control script, and by the admin" {
	script control 'cmgetpkgenv ${NODE:+$PACKAGE} >env' '[ "$1" = start ] || exec cmhaltserv old' \
		'cmrunserv -r 1 old ">>/dev/null 2>&1 exec sleep 1002"'
	start "run_script $T/control" 'service_name old'
	await 'running none none alive up/0 up/0 '
	grep -Fx "SG_SERVICE_NAME[0]='old'" "$T/env"
	inside kill "$(eventually pid_of 'sleep 1002')"
	await 'running none none alive up/0 up/1 '
	inside cmhaltserv -t old
	run -1 inside cmrunserv old
	[[ $output == *"runs already"* ]]
	run -1 inside cmhaltserv other
	inside cmhaltserv old
	is_gone 'sleep 1002'
	await 'running none none alive up/0 down/1 '
	inside cmrunserv old
	eventually pid_of 'sleep 1002'
	halt
}

# agent NAME STOP: it runs while its daemon does, or while the file `stuck` is there
agent() {
	script "$1" 'case ${*: -1} in' 'start) sleep 1002 & echo $! >pid ;;' "stop) $2 ;;" \
		'*) { [ -e stuck ] || kill -0 "$(<pid)"; } && echo running && exit; echo not running' \
		'case $1 in monitor) exit 7 ;; status) exit 3 ;; esac ;;' 'esac'
	export OCF_ROOT=/run/ocf
	for folder in /run/ocf/resource.d/test /etc/init.d /etc/ha.d/resource.d; do inside install -Dt "$folder" "$T/$1"; done
}

@test "OCF agents, LSB and Heartbeat-1 scripts are watched and restarted" {
	agent good 'kill "$(<pid)"'
	for type in ocf:test: "ocf:$T/" lsb: heartbeat:; do
		start 'agent_name x' "agent_type ${type}good" 'agent_parameter first one' 'agent_monitor_interval 0.1' 'agent_restart 1'
		await 'running*'
		inside kill "$(<"$T/pid")"
		await 'running none none alive up/1 '
		halt
	done
	grep -x 'good one start' "$T/trace"
	start 'agent_name x' 'agent_type ocf:test:missing'
	await 'halted start here none ended*No such file*'
}

@test "S11: a daemon that was started by hand starts again in its control group, and that is not counted" {
	script daemon 'case $1 in' 'start) setsid -f sleep 1031 ;;' 'stop) pkill -xf "sleep 1031" || true ;;' \
		'monitor) pgrep -xf "sleep 1031" || exit 7 ;;' 'esac'
	start 'agent_name d' "agent_type ocf:$T/daemon"
	await 'running*'
	ask tell detached
	await 'detached*ended*'
	inside kill "$(pid_of 'sleep 1031')"
	eventually is_gone 'sleep 1031'
	inside setsid -f sleep 1031
	eventually pid_of 'sleep 1031'
	ask adopt running
	eventually logged 'outside its control group'
	await 'running none none alive up/0 '
	inside grep 'name=holdfast:/.' "/proc/$(pid_of 'sleep 1031')/cgroup"
}

@test "a Heartbeat-1 script that can neither stop nor tell its state has not stopped" {
	script lame '[ ! -e broken ] || { echo "ERROR: Program is not installed"; exit 1; }' \
		'case $1 in start) touch on ;; stop) rm -f on ;; *) [ -e on ] && echo running ;; esac'
	inside install -Dt /etc/ha.d/resource.d "$T/lame"
	start 'agent_name x' 'agent_type heartbeat:lame'
	await 'running*'
	touch "$T/broken"
	ask tell halted
	await 'blocked*'
	rm "$T/broken"
	await 'halted*'
	[ ! -e "$T/on" ]
}

@test "S1: a Heartbeat-1 script that has never worked here blocks nothing, and has stopped only if its stop says so" {
	script unfit '[ "$1" != stop ] || [ -e stuck ] || exit 0' 'echo "ERROR: Program is not installed"; exit 5'
	inside install -Dt /etc/ha.d/resource.d "$T/unfit"
	start 'agent_name x' 'agent_type heartbeat:unfit'
	await '@(halted*ended|blocked)*'
	[[ $(ask read) == 'halted start here none'* ]]
	touch "$T/stuck"
	start 'agent_name x' 'agent_type heartbeat:unfit'
	await '@(halted*ended|blocked)*'
	[[ $(ask read) == 'halted start here halt'* ]]
}

@test "a script or an agent that fails whatever it is asked blocks nothing, and leaves the rest to the admin" {
	script broken 'echo "ERROR: a program is missing"; exit 255'
	inside install -Dt /etc/init.d "$T/broken"
	for type in lsb heartbeat; do
		start 'agent_name x' "agent_type $type:broken"
		await '@(halted*ended|blocked)*'
		[[ $(ask read) == 'halted start here halt'* ]]
	done
	for code in 1 9 127 139; do
		script lame "exit $code"
		start 'agent_name x' "agent_type ocf:$T/lame"
		await '@(halted*ended|blocked)*'
		[[ $(ask read) == 'halted start here halt'* ]]
	done
	script lame 'exit 5'
	start 'agent_name x' "agent_type ocf:$T/lame"
	await 'halted start here none ended*'
}

@test "a check does not count in which the agent could not reach the daemons" {
	script teller 'case $1 in start) touch up; exit ;; stop) rm up; exit ;; esac' '[ -e up ] || exit 7' '[ ! -e broken ] || exit 1' \
		'[ ! -e tells ] || HOLDFAST_CLUSTERD_SOCKET=/run/none attrd_updater -n x -U 1 || exit 1'
	start 'agent_name x' "agent_type ocf:$T/teller" 'agent_monitor_interval 0.1'
	await 'running*'
	touch "$T/tells"
	eventually logged 'does not count'
	await 'running*cannot reach packaged'
	touch "$T/broken"
	await '@(failing|halt)*'
	rm "$T/broken" "$T/tells"
}

@test "an agent's monitors have their own time, and no init script is to hand over to systemd" {
	script patient 'case $1 in start) echo "$SYSTEMCTL_SKIP_REDIRECT$_SYSTEMCTL_SKIP_REDIRECT" >up ;; stop) rm up ;;' \
		'*) sleep 0.3; [ -e up ] || exit 7 ;; esac'
	start 'agent_name x' "agent_type ocf:$T/patient" 'agent_start_timeout 0.2' 'agent_halt_timeout 0.2'
	await '@(running|halted*ended|blocked)*'
	[ "$(<"$T/up")" = 11 ]
	halt
}

@test "the device of a file system may come with a package that it depends on" {
	local mount=('fs_name /dev/none-yet' 'fs_directory /run/data')
	run ! validate "${mount[@]}"
	validate "${mount[@]}" 'dependency_name m' 'dependency_condition m = up'
}

@test "an init script must not start at boot, and what runs already is stopped first" {
	agent stray 'rm -f stuck; kill "$(<pid)"'
	inside sh -c 'mkdir -p /etc/rc2.d; ln -s ../init.d/stray /etc/rc2.d/S01stray'
	run -1 validate 'agent_name x' 'agent_type lsb:stray'
	[[ $output == *"it is enabled"* ]]
	inside mv /etc/rc2.d/{S,K}01stray
	validate 'agent_name x' 'agent_type lsb:stray'
	touch "$T/stuck"
	start 'agent_name x' 'agent_type lsb:stray'
	await 'running*'
	[ "$(grep -v status "$T/trace" | paste -sd,)" = 'stray stop,stray start' ]
	halt
}

@test "S11: an init script that sees a process outside its control group has a failed halt, and is not blocked" {
	agent alike 'kill "$(<pid)"; [ ! -e stuck ]'
	start 'agent_name x' 'agent_type lsb:alike'
	await 'running*'
	touch "$T/stuck"
	ask tell halted
	await '@(halted*ended|blocked)*'
	rm "$T/stuck"
	[[ $(ask read) == 'halted none halt ended'*'none of its processes is left'* ]]
}

@test "the same holds if its stop says that all is well" {
	agent content 'kill "$(<pid)"; true'
	start 'agent_name x' 'agent_type heartbeat:content'
	await 'running*'
	touch "$T/stuck"
	ask tell halted
	await '@(halted*ended|blocked)*'
	rm "$T/stuck"
	[[ $(ask read) == 'halted none halt ended'*'none of its processes is left'* ]]
}

@test "an init script that is taken for one of Heartbeat 1 is quoted" {
	script wordy 'case $1 in start) touch on ;; stop) rm -f on ;; *) [ -e on ] || exit 3; echo "main: online" ;; esac'
	inside install -Dt /etc/init.d "$T/wordy"
	start 'agent_name x' 'agent_type heartbeat:wordy'
	await 'halted*ended*'
	[[ $(ask read) == *'says "main: online"'*lsb:wordy* ]]
}

@test "an init script that never knew its state fails to start, and counts as stopped only if its stop says so" {
	script unsure 'case $1 in status) exit 4 ;; stop) [ ! -e stuck ] ;; start) exit 1 ;; esac'
	inside install -Dt /etc/init.d "$T/unsure"
	start 'agent_name x' 'agent_type lsb:unsure'
	await '@(halted*ended|blocked)*'
	[[ $(ask read) == 'halted start here none'* ]]
	touch "$T/stuck"
	start 'agent_name x' 'agent_type lsb:unsure'
	await '@(halted*ended|blocked)*'
	[[ $(ask read) == 'halted start here halt'* ]]
	inside sed -i 's/exit 4/exit 3/' /etc/init.d/unsure
}

@test "S11: a stop that was cut short runs again once the daemon is killed, for it may have more to undo" {
	script slow 'case $1 in' 'start) touch left; setsid -f sleep 1032 ;;' \
		'stop) while pgrep -xf "sleep 1032"; do sleep 0.1; done; rm -f left ;;' 'monitor) pgrep -xf "sleep 1032" || exit 7 ;;' 'esac'
	start 'agent_name x' "agent_type ocf:$T/slow"
	await 'running*'
	ask tell halted stop_ms=1500
	await 'halted * ended*'
	[ ! -e "$T/left" ]
}

@test "S1: an init script that dies of an error has not stopped" {
	script brittle '[ ! -e broken ] || exit 2' 'case $1 in start) touch on ;; stop) rm on ;; *) [ -e on ] || exit 3 ;; esac'
	inside install -Dt /etc/init.d "$T/brittle"
	start 'agent_name x' 'agent_type lsb:brittle'
	await 'running*'
	touch "$T/broken"
	ask tell halted
	await '@(halted*ended|blocked)*'
	[[ $(ask read) == 'halted '*' halt ended'*'its stop has failed'* ]]
}

@test "S1: a customer's function that bash gives up midway has failed" {
	printf '%s\n' 'function customer_defined_run_cmds { :; }' 'function customer_defined_halt_cmds { echo $((08 - 1)); }' >"$T/control"
	start "customer_script $T/control"
	await 'running*'
	halt 'none halt'
}

@test "S1: so has a control script whose variables cannot be sourced" {
	echo ONE=1 >"$T/variables"
	printf '%s\n' "cd $T" '. variables' 'function customer_defined_halt_cmds { :; }' >"$T/control"
	start "customer_script $T/control"
	await 'running*'
	echo 'TWO="' >>"$T/variables"
	halt 'none halt'
	start "customer_script $T/control"
	await 'halted start here*'
}

@test "a stop that a signal ends runs once more, and then the monitor decides" {
	script rash 'case $1 in start) touch on ;; stop) rm -f on; kill $$ ;; *) [ -e on ] || exit 7 ;; esac'
	start 'agent_name x' "agent_type ocf:$T/rash"
	await 'running*'
	halt
	[ "$(grep -c 'rash stop' "$T/trace")" = 2 ]
}

@test "a stop that has succeeded counts, though the monitor stumbles over what the dead daemon left" {
	script stale 'case $1 in start) touch on ;; stop) ;; *) [ ! -e died ] || exit 1; [ -e on ] || exit 7 ;; esac'
	start 'agent_name x' "agent_type ocf:$T/stale" 'agent_monitor_interval 0.1'
	await 'running*'
	touch "$T/died"
	await 'failing*stale monitor ended with exit status 1*'
	ask tell halted
	await '@(halted*ended|blocked)*'
	[[ $(ask read) == 'halted service none'* ]]
}

@test "S1: an agent that may have left something at a start has not halted in order" {
	script deaf '[ "$1" = monitor ]'
	script spoilt '[ ! -e spoilt.on ] || exit 6' '[ "$1" = start ] || exit 7' 'touch spoilt.on' 'exit 1'
	for name in deaf spoilt; do
		start 'agent_name x' "agent_type ocf:$T/$name"
		await '@(halted*ended|blocked)*'
		ask read | cut -d ' ' -f 1-4 >>"$T/ends"
	done
	[ "$(paste -sd, "$T/ends")" = 'halted start here halt,halted start here halt' ]
}

@test "validate-all does not refuse an agent that may well start" {
	local strict=('agent_name x' "agent_type ocf:$T/strict")
	script strict '[ $1 = monitor ] && exit ${OCF_RESKEY_probe:-7}' 'exit $OCF_RESKEY_status'
	validate "${strict[@]}" 'agent_parameter status 2'
	run -1 validate "${strict[@]}" 'agent_parameter status 2' 'agent_parameter probe 2'
	script bare '[ $1 = monitor ] && exit 7' 'exit 6'
	validate 'agent_name x' "agent_type ocf:$T/bare"
	inside sh -c 'ip link add v type veth; ip address add 10.9.9.1/24 dev v; ip link set v up'
	validate 'ip_address 10.9.9.9' "${strict[@]}" 'agent_parameter status 1'
	run -1 validate 'ip_address 10.9.9.9' "${strict[@]}" 'agent_parameter status 5'
	strict+=('agent_parameter status 6')
	validate "${SLEEPER[@]}" "${strict[@]}" 'agent_parameter file /run/none-yet'
	run -1 validate "${SLEEPER[@]}" "${strict[@]}" 'agent_parameter file /etc/passwd'
	run -1 validate "${SLEEPER[@]}" "${strict[@]}" 'agent_parameter file /dev/none'
	run -1 validate "${strict[@]}" 'agent_parameter file /run/none-yet'
}

@test "pgsql is not even asked to validate a replication, for that edits the database's files" {
	script pgsql "touch $T/asked"
	run -1 validate 'agent_name x' "agent_type ocf:$T/pgsql" 'agent_parameter rep_mode sync'
	[[ $output == *"rep_mode sync needs"* && ! -e $T/asked ]]
	script redis true
	validate 'agent_name x' "agent_type ocf:$T/redis"
	run -1 validate 'package_type promotable' 'agent_name x' "agent_type ocf:$T/redis"
	[[ $output == *"its replication needs Pacemaker"* ]]
}

@test "a stop that fails is repeated, then its processes are killed, then it is blocked" {
	agent bad 'echo "ocf-exit-reason:it will not" >&2; exit 1'
	start 'agent_name x' 'agent_type ocf:test:bad'
	await 'running*'
	touch "$T/stuck"
	ask tell halted
	await 'blocked none halt alive*it will not'
	is_gone 'sleep 1002'
	rm "$T/stuck"
	await 'halted none halt ended*'
}

@test "checks that end with their keepers add up to no failure" {
	script slow '[ "$1" != monitor ] || while [ -e hold ]; do touch held; sleep 0.05; done' \
		'case $1 in start) touch up ;; stop) rm up ;; *) [ -e up ] || exit 7 ;; esac'
	inside install -Dt /run/ocf/resource.d/test "$T/slow"
	export OCF_ROOT=/run/ocf
	start 'agent_name x' 'agent_type ocf:test:slow' 'agent_monitor_interval 0.1' 'agent_monitor_timeout 600'
	await 'running*'
	for _ in 1 2 3 4; do
		touch "$T/hold"
		eventually test -e "$T/held"
		keeper_kill
		rm "$T/hold"
		eventually is_gone "holdfast-keeper $P"
		mv "$T/held" "$T/hold"
		ask adopt running
	done
	eventually test -e "$T/held"
	rm "$T/hold"
	halt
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

@test "a probe finds an active unit" {
	inside mkdir -p /run/systemd/units
	inside ln -s 0123 /run/systemd/units/invocation:orders.v2.service
	finds 'unit orders.v2 is active' 'systemd_unit orders.v2'
	inside rm -r /run/systemd
	[ -z "$(probe 'node_name *' 'systemd_unit orders.v2')" ]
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
}
