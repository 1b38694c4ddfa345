#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# keeper.bats - holdfast-keeper with real services; when it is killed, and when its disks are full.
# shellcheck disable=SC2016

bats_require_minimum_version 1.5.0
load keeper

setup_file() { box_up; }
teardown_file() { box_down; }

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
	await 'starting * waits for proof that the previous node has lost its addresses*'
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

@test "S5: what a stopped service has not delivered never arrives; that of a stranger that has ended does" {
	local unread=$BATS_TEST_DIRNAME/unread.py job
	[ -w "$(findmnt -fno TARGET -t cgroup2)" ] || skip "no control groups of version 2"
	for port in 7001 7002; do
		inside setsid -f "$unread" peer "$T" $port &>/dev/null
		eventually test -e "$T/$port.ready"
	done
	# Like a backup job, the stranger ends with unsent data, and its control group goes with it.
	job=$(mktemp -d "$(findmnt -fno TARGET -t cgroup2)/job.XXXXXX")
	inside sh -c 'echo $$ >"$0/cgroup.procs" && exec "$@"' "$job" "$unread" once "$T" 7002
	rmdir "$job"
	script sender "exec $unread sender $T 7001"
	start 'service_name s' "service_cmd $T/sender"
	eventually test -e "$T/7001.sent" -a -e "$T/7002.sent"
	halt
	touch "$T/go"
	eventually test -s "$T/7001.end" -a -s "$T/7002.end"
	[ "$(cat "$T/7001.end" "$T/7002.end")" = $'reset\nall' ]
	logged 'left data that 127.0.0.1, port 7001, has not taken'
}

@test "a service has its user, and neither descriptors nor variables of whoever started it" {
	STRAY=1 start "${SLEEPER[@]}" 'service_user nobody' 'pev_colour red' 7</dev/null
	await 'running*'
	pid=$(eventually pid_of '/bin/sleep 1001')
	[ "$(inside ps -o user= "$pid")" = nobody ]
	inside grep -qxP "Gid:(\t$(id -g nobody)){4}" "/proc/$pid/status"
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

@test "S11: a start that ends with its keeper has failed, and all that it has begun is stopped" {
	script slow '[ $1 = start ] || exit 0' 'setsid sleep 1003 &' 'exec sleep 1004'
	start "external_script $T/slow" "${SLEEPER[@]}"
	eventually pid_of 'sleep 1003'
	eventually pid_of 'sleep 1004'
	keeper_kill
	eventually is_gone 'sleep 1004'
	ask adopt running
	await 'halted start here none ended*the keeper was killed*'
	is_gone 'sleep 1003'
	trace_is 'slow start,slow stop'
	inside jq -e .is_spared==1 "/run/holdfast/packages/$P/report"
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

@test "a missing program passes the validation only where a mount may bring it" {
	local own=('fs_name scratch' 'fs_directory /run/scratch' 'fs_type tmpfs')
	validate "${own[@]}" 'service_name s' 'service_cmd /run/scratch/app'
	run ! validate "${own[@]}" 'service_name s' 'service_cmd /run/scratch2/app'
	validate 'dependency_name d' 'dependency_condition base = up' 'service_name s' 'service_cmd /run/base/app'
}

@test "restarts are counted, and then the package fails" {
	script dies 'exit 3'
	start "${SLEEPER[@]}" 'service_name t' "service_cmd $T/dies" 'service_restart 1'
	await 'failing service none alive up/0 down/1 service t: it has ended with exit status 3'
	trace_is dies,dies
	halt 'service none'
}

@test "while its directory is full, a keeper still stops its package, and reports that later" {
	export HOLDFAST_PACKAGES_DIR=/run/small
	inside mount --mkdir -t tmpfs -o size=512k,mode=755 small /run/small
	script slow '[ $1 = stop ] || exit 0' "$UNTIL_TOLD"
	start "${SLEEPER[@]}" "external_script $T/slow" "external_pre_script $T/slow"
	await 'running*'
	ask tell halted
	eventually trace_is 'slow start,slow start,slow stop'
	run ! inside dd if=/dev/zero of=/run/small/.fill bs=4k count=200
	touch "$T/stop.go"
	eventually logged 'is halted'
	trace_is 'slow start,slow start,slow stop,slow stop'
	[[ $(ask read) == halting* ]]
	inside rm /run/small/.fill
	await 'halted none none ended*'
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
	text "${SLEEPER[@]}" | no_retries | ask start running maintained=1
	await 'running*'
	inside kill "$(eventually pid_of '/bin/sleep 1001')"
	await 'running none none alive down/0 '
	ask tell running
	await 'running none none alive up/0 '
}

@test "a running service survives its keeper, and the next keeper repeats an interrupted stop" {
	script slow '[ $1 = stop ] || exit 0' "$UNTIL_TOLD"
	start "external_script $T/slow" "${SLEEPER[@]}"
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
	ask adopt halted
	eventually trace_is 'slow start,slow stop,slow stop'
	touch "$T/stop.go"
	await 'halted service none ended*'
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
	ask adopt halted
	await 'halted none halt ended*'
	inside grep -q '"has_leftovers":1' "/run/holdfast/packages/$P/report"
}

@test "what has died while it was detached is found" {
	text "${SLEEPER[@]}" | no_retries | ask start detached
	await 'detached*ended*'
	ask kill
	eventually is_gone '/bin/sleep 1001'
	ask adopt running
	await 'failing service*'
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

@test "another process with the number of a service does not pass for it" {
	start "${SLEEPER[@]}"
	await 'running*'
	keeper_kill
	inside sed -i -E 's/"start": ?[0-9]+/"start":1/' "/run/holdfast/packages/$P/state.1"
	ask adopt running
	await 'failing service*'
	ask tell halted
	await 'halted*'
}

@test "S5: cmmodnet adds no address for a package before those of the lost node have expired" {
	text "${SLEEPER[@]}" | ask start running proven=1
	await 'starting * waits for proof*'
	inside env SG_PACKAGE_NAME="$P" cmmodnet -a -i 10.13.1.100 10.13.1.0 2>"$T/said" &
	ask tell halted proven=1
	wait $! || true
	grep "package $P: halts" "$T/said"
}

@test "S5: cmmodnet takes an order that cannot be read for no proof" {
	inside sh -c "mkdir -p /run/holdfast/packages/$P && echo torn >/run/holdfast/packages/$P/order"
	run ! inside env SG_PACKAGE_NAME="$P" cmmodnet -a -i 10.13.1.100 10.13.1.0
	inside rm -r "/run/holdfast/packages/$P"
	[[ $output == *'its order cannot be read'* ]]
}

@test "S1: a service whose record cannot be read has not ended" {
	start "${SLEEPER[@]}"
	await 'running*'
	keeper_kill
	inside sh -c 'mv $0 $0.away && mkdir $0' "/run/holdfast/packages/$P/state.1"
	ask adopt running
	eventually logged 'cannot tell yet'
	await 'running none none alive*'
	inside sh -c 'rmdir $0 && mv $0.away $0' "/run/holdfast/packages/$P/state.1"
}

@test "a keeper that cannot begin costs no node" {
	mkdir "$T/empty"
	HOLDFAST_STATE_DIR=$T/empty start "${SLEEPER[@]}" 'node_fail_fast_enabled yes'
	await 'halted start here*is in no cluster*'
	inside jq -e .is_spared==1 "/run/holdfast/packages/$P/report"
}

@test "S5: a copy takes the lock of the guarded disks with which it was started, whatever the cluster file says" {
	start "${SLEEPER[@]}" '# Its guarded disks:' "#$T/disk"
	await 'starting*lockd*'
	is_gone '/bin/sleep 1001'
}

@test "S8: an ip_route may lead to no arbiter, nor to heartbeats by another link; an unknown host does not pass" {
	local box=$HOLDFAST_STATE_DIR
	# checked ROUTE [LINE OF THE CLUSTER FILE]
	checked() {
		sed "1a ${2:-#}" "$box/cluster.conf" >"$T/cluster.conf"
		HOLDFAST_STATE_DIR=$T validate 'ip_address 10.13.7.50' "ip_route $1"
	}
	cp "$box/node-name" "$T"
	inside ip -batch - <<<$'link add routed type veth\naddress add 10.13.7.1/24 dev routed'
	checked 10.13.7.0/24
	run ! checked 10.13.0.0/16
	[[ $output == *'the way to 10.13.1.2'* ]]
	for arbiter in 'QS_HOST 10.13.7.9' 'QS_HOST 10.13.8.9\nQS_ADDR 10.13.7.9' 'ETCD_URL https://10.13.8.9:1,https://10.13.7.9:1'; do
		run ! checked 10.13.7.0/24 "$arbiter"
		[[ $output == *'the way to 10.13.7.9'* ]]
	done
	run ! checked 10.13.7.0/24 'QS_HOST nowhere.invalid'
	[[ $output == *'nowhere.invalid does not resolve'* ]]
}

@test "a stop that is made again leaves the workers of a service their time, and sends no second signal" {
	script db 'f() { trap - TERM; : >flushing; set -- db; '"$UNTIL_TOLD"'; : >flushed; exit; }; trap f TERM; : >ready; sleep 1000 & wait'
	start 'service_name s' "service_cmd \"$T/db; true\"" 'service_halt_timeout 600'
	eventually test -e "$T/ready"
	await 'running*'
	ask tell halted
	eventually test -e "$T/flushing"
	eventually call_waits
	call_kill
	eventually call_waits
	touch "$T/db.go"
	await 'halted none none ended*'
	[ -e "$T/flushed" ]
}

@test "a child may save its data after its main process and the reader of its output have ended" {
	script child 'trap "sleep 1; echo saving; touch saved; exit" TERM' ': >ready' 'sleep 1000 & wait'
	script main './child | cat &' 'exec sleep 1056'
	start 'service_name s' "service_cmd $T/main"
	eventually test -e "$T/ready"
	await 'running*'
	inside kill -KILL "$(eventually pid_of 'sleep 1056')"
	await 'failing service*'
	halt 'service none'
	[ -e "$T/saved" ]
}

@test "a package that has taken all process numbers is killed by its keeper" {
	local keeper
	start "${SLEEPER[@]}" 'service_halt_timeout 1'
	await 'running*'
	keeper=$(keeper_pid)
	inside setsid -f strace -o /dev/null -e inject=clone,clone3:error=EAGAIN -p "$keeper" &>/dev/null
	eventually inside grep -q 'TracerPid:.[1-9]' "/proc/$keeper/status"
	ask tell halted
	eventually is_gone '/bin/sleep 1001'
	inside kill "$(inside awk '/^TracerPid/ { print $2 }' "/proc/$keeper/status")"
	await 'halted * ended*'
}

@test "a fork that fails once kills nothing in an orderly halt" {
	local keeper
	script db 'case $1 in start) sleep 1002 & echo $! >pid ;; stop) kill "$(<pid)" && echo alive >>trace ;; esac; true'
	script web '[ $1 != start ] || { sleep 1003 & }'
	start "external_script $T/db" "external_script $T/web"
	await 'running*'
	keeper=$(keeper_pid)
	# Stop, drain and clear of web.
	inside setsid -f strace -o /dev/null -e inject=clone,clone3:error=EAGAIN:when=3 -p "$keeper" &>/dev/null
	eventually inside grep -q 'TracerPid:.[1-9]' "/proc/$keeper/status"
	halt
	logged 'clear must wait'
	grep -qx alive "$T/trace"
}

@test "a script that looks for a process by the package's name finds no keeper" {
	P=mysqld
	script look '! pgrep -f "^holdfast.*mysqld"'
	start "external_script $T/look"
	await 'running*'
	inside lslocks -no PID,PATH | grep -E "^ *$(keeper_pid) .*/packages/mysqld/"
	halt
}
