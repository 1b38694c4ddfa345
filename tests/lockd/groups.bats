#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# groups.bats - nothing outlives its lock: commands whose processes hide, detach or are moved elsewhere,
# when `lock run`, lockd or both are killed.

# $output, $status by run; expressions for eventually expand when they are tried; lockd.bash uses others.
# shellcheck disable=SC2154,SC2016,SC2034

bats_require_minimum_version 1.5.0
load lockd

setup_file() { export BATS_TEST_TIMEOUT=150; }

setup() {
	lockd_setup
	needs_groups
	cluster alpha disk1
	serve disk1
}

teardown() {
	lockd_teardown
	[ ! -d "${other:-}" ] || eventually rmdir "$other"
}

# hold: a runs $mine, whose processes do what a database's may do: begin a session, have
# another name, and nothing in their environment. Their numbers are in the files backend1 and backend2.
mine=db.$$
hold() {
	cat >service <<-'SH'
		backend='trap "" TERM HUP; echo $$ >"$0"; while :; do sleep 0.05; done'
		setsid env -i PATH="$PATH" sh -c "$backend" "$PWD/backend1" &
		(setsid env -i PATH="$PATH" sh -c "$backend" "$PWD/backend2" &)
		${LAST:-wait}
	SH
	HOLDFAST_LOCKD_SOCKET=$dir/a.sock holdfast lock run "$mine" -- sh service 2>run.err 3>&- &
	runner=$!
	others+=("$runner")
	eventually eval '[ -s backend1 ] && [ -s backend2 ]'
}

# hold_ungrouped: a runs $mine without a control group; the command heeds no SIGTERM
hold_ungrouped() {
	HOLDFAST_LOCKD_SOCKET=$dir/a.sock holdfast lock run --no-cgroup "$mine" -- sh -c \
		'trap "" TERM; echo $$ >backend1; echo $$ >backend2; exec sleep 1000' 2>run.err 3>&- &
	runner=$!
	eventually test -s backend2
	others+=("$runner" "$(cat backend2)")
}

# noted FILTER: of what lockd has noted on the command's group
noted() {
	in_hierarchy python3 -c 'import os, sys; print(os.getxattr(sys.argv[1], "user.holdfast.lock").decode())' \
		"/mnt/$(group_of "$(cat backend1)")" | jq "$1"
}

# taken_over: b gets the lock, and at that moment nothing of a's command is left
taken_over() {
	HOLDFAST_LOCKD_SOCKET=$dir/b.sock holdfast lock run --wait 60 "$mine" -- sh -c '
		for file in backend1 backend2; do
			grep "^State:[[:space:]][^ZX]" "/proc/$(cat $file)/status" && exit 1
		done
		exit 0'
}

both() {
	daemon a 1
	daemon b 2
}

# killed PROCESS...: all at once
killed() {
	kill -KILL "$@"
	wait "$runner" || true
}

@test "lock run is killed: processes that hide are ended before the other node has the lock" {
	both
	hold
	killed "$runner"
	taken_over
}

@test "lock run is killed, and a process had been moved to another control group, as su does" {
	local root
	root=$(findmnt --noheadings --first-only --types cgroup2 --output TARGET) || skip "no control groups of version 2"
	both
	hold
	other=$root/holdfast-test.$$
	mkdir "$other"
	cat backend1 >"$other/cgroup.procs"
	killed "$runner"
	taken_over
}

@test "a command has a lock of its own: the outer lock is free only when the inner command is over" {
	both
	cat >inner <<-'SH'
		trap "" TERM
		echo $$ >backend1; echo $$ >backend2
		while :; do sleep 0.05; done
	SH
	HOLDFAST_LOCKD_SOCKET=$dir/a.sock holdfast lock run "$mine" -- holdfast lock run "inner.$$" -- sh inner 3>&- &
	runner=$!
	others+=("$runner")
	eventually test -s backend2
	[[ $(group_of "$(cat backend1)") == lock.*/all/lock.* ]]
	killed "$runner"
	taken_over
	HOLDFAST_LOCKD_SOCKET=$dir/b.sock holdfast lock run --wait 60 "inner.$$" -- true
}

@test "what forks without a pause is ended" {
	both
	cat >forks.py <<-'PY'
		import os, time
		for _ in range(20):
		    if os.fork() == 0:
		        while os.fork() == 0:
		            pass
		        os._exit(0)
		open("forks", "w").close()
		time.sleep(1000)
	PY
	LAST='exec python3 forks.py' hold
	eventually test -e forks
	killed "$runner"
	taken_over
}

@test "without a control group: what is not promised is told; lock run is killed, and its process group ended" {
	both
	HOLDFAST_LOCKD_SOCKET=$dir/a.sock holdfast lock run --no-cgroup "$mine" -- sh -c '
		sleep 1000 & echo $! >backend1; echo $$ >backend2; wait' 2>run.err 3>&- &
	runner=$!
	others+=("$runner")
	eventually test -s backend2
	grep -q "no control group: what COMMAND starts in a process group of its own" run.err
	[ -z "$(group_of "$(cat backend1)")" ]
	killed "$runner"
	taken_over
}

@test "without a control group: a next lockd with a shorter lease waits for the end of the longer one" {
	timing=(--interval 50 --io-timeout 300 --member-timeout 1s --lease 8s --drain 0)
	both
	HOLDFAST_LOCKD_SOCKET=$dir/a.sock holdfast lock run --no-cgroup "$mine" -- sh -c \
		'trap "" TERM; echo $$ >backend1; echo $$ >backend2; while :; do sleep 0.05; done' 2>run.err 3>&- &
	others+=($!)
	eventually test -s backend2
	crash a
	daemon a 1 --lease 2s
	taken_over
}

@test "without a control group: all are killed, and the next lockd ends the command" {
	timing+=(--lease 20s)
	both
	hold_ungrouped
	crash a
	killed "$runner"
	daemon a 1
	taken_over
	run ! compgen -G "run/*.command"
}

@test "without a control group: the next lockd says goodbye only when the command is over" {
	timing+=(--lease 20s)
	both
	hold_ungrouped
	crash a
	daemon a 1
	stop a
	taken_over
}

@test "no control groups: refused, and what to do" {
	daemon a 1
	HOLDFAST_LOCKD_SOCKET=$dir/a.sock run -125 setpriv --bounding-set=-sys_admin holdfast lock run x -- touch ran
	[[ $output == *"no right to make a hierarchy of them; "*"or give --no-cgroup"* ]]
	[ ! -e ran ]
}

@test "all are killed: the next lockd ends what is left before it is active" {
	both
	hold
	killed "${pid[a]}" "$runner"
	kill -0 "$(cat backend1)"
	kill -0 "$(cat backend2)"
	# Other folders, as somebody would who starts it by hand.
	place=(--state "$dir/other" --run-dir "$dir/elsewhere" --priority 0)
	daemon a 1
	logged a "lock $mine: taken over from a former lockd"
	taken_over
}

@test "all are killed: a next lockd that cannot see what is left does not start" {
	both
	hold
	killed "${pid[a]}" "$runner"
	within=(setpriv --bounding-set=-sys_admin)
	daemon_start a 1
	ends a 1
	logged a 'commands of former locks may still run, and cannot be seen'
	within=()
	daemon a 1
	taken_over
}

@test "two lockds are begun at once after a crash: one alone takes over what runs" {
	timing=(--interval 50 --io-timeout 300 --member-timeout 1s --lease 20s --drain 0)
	daemon a 1
	hold
	kill -KILL "${pid[a]}"
	for name in one two; do
		daemon_start "$name" 1 --state "$dir/$name" --run-dir "$dir/$name.run"
	done
	over() { is_over "${pid[one]}" || is_over "${pid[two]}"; }
	eventually over
	name=two
	! is_over "${pid[one]}" || name=one
	ends "$name" 1
	logged "$name" "another lockd of this machine serves it, and holds locks"
	run ! logged "$name" "taken over"
	[ "$name" = one ] && name=two || name=one
	eventually is_active "$name"
	logged "$name" "lock $mine: taken over from a former lockd"
}

@test "a note that cannot be read: the next lockd does not start" {
	daemon a 1
	hold
	killed "${pid[a]}" "$runner"
	in_hierarchy python3 - "/mnt/$(group_of "$(cat backend1)")" >note <<-'PY'
		import os, sys
		note = os.getxattr(sys.argv[1], "user.holdfast.lock")
		print(note.decode())
		# Cluster and node stay: without them no lockd of this machine would start, in any suite.
		os.setxattr(sys.argv[1], "user.holdfast.lock", note.replace(b'"term"', b'"torn"'))
	PY
	daemon b 2
	daemon_start a 1
	ends a 1
	logged a "its note cannot be read"
	in_hierarchy python3 -c 'import os, sys; os.setxattr(sys.argv[1], "user.holdfast.lock", open("note", "rb").read())' \
		"/mnt/$(group_of "$(cat backend1)")"
	daemon a 1
	eventually is_over "$(cat backend1)"
}

@test "lockd is killed, and begun anew in time: the command goes on under its lock" {
	timing=(--interval 50 --io-timeout 300 --member-timeout 1s --lease 20s --drain 0)
	both
	hold
	for _ in 1 2; do
		crash a
		daemon a 1
		eventually state_is a '.locks.held == 1'
		HOLDFAST_LOCKD_SOCKET=$dir/b.sock run -120 holdfast lock run --wait 0 "$mine" -- true
		[[ $output == *"held by a (node 1)"* ]]
		HOLDFAST_LOCKD_SOCKET=$dir/a.sock run -120 holdfast lock run --wait 0 "$mine" -- true
		kill -0 "$(cat backend1)"
		# `lock run` is told of this lockd's leases, which is noted.
		was=$(noted .until_ns)
		eventually eval '[ "$(noted .until_ns)" -gt "$was" ]'
	done
	kill -TERM "$runner"
	status=0
	wait "$runner" || status=$?
	[ "$status" -eq 143 ]
	HOLDFAST_LOCKD_SOCKET=$dir/b.sock holdfast lock run --wait 0 "$mine" -- true
}

# not_taken: another lockd of node 1, with folders of its own, does not start, and ends nothing of a's
not_taken() {
	daemon_start trial 1 --state "$dir/other" --run-dir "$dir/elsewhere"
	ends trial 1
	logged trial "another lockd of this machine serves it, and holds locks"
	run ! logged trial "taken over"
	kill -0 "$(cat backend1)"
	kill -0 "$(cat backend2)"
	state_is a '.locks.held == 1'
}

@test "a second lockd of the same node does not touch what runs" {
	timing=(--interval 50 --io-timeout 300 --member-timeout 1s --lease 20s --drain 0)
	daemon a 1
	hold
	not_taken
	# Nor what a has from a former one, and whose `lock run` has not come back yet.
	kill -STOP "$runner"
	crash a
	daemon a 1
	logged a "lock $mine: taken over from a former lockd"
	not_taken
}

@test "a group in which nothing runs any more does not hinder a start" {
	daemon a 1
	hold
	group=$(group_of "$(cat backend1)")
	killed "${pid[a]}" "$runner"
	in_hierarchy sh -c 'while xargs --no-run-if-empty kill -KILL <"$0" && [ -s "$0" ]; do :; done' "/mnt/$group/all/cgroup.procs" || true
	daemon a 1
	eventually eval '! in_hierarchy test -e "/mnt/$group"'
}

@test "all are killed: init --force is refused while the command may run" {
	daemon a 1
	hold
	killed "${pid[a]}" "$runner"
	cp disk1 copy
	run -2 holdfast disk init --name beta --force alpha "$dir/disk1"
	[[ $output == *'node 1 of cluster "alpha" is not known to have stopped'*'--yes'* ]]
	cmp disk1 copy
	holdfast disk init --name beta --force alpha --yes "$dir/copy"
	daemon a 1
	stop a
	is_over "$(cat backend1)"
	holdfast disk init --name beta --force alpha "$dir/disk1"
}

@test "the number of a lock run that has ended is another process's: the command is not kept for it" {
	timing+=(--lease 100s)
	daemon a 1
	hold
	killed "${pid[a]}" "$runner"
	# As if this shell, which began at another time, had got that number.
	in_hierarchy python3 - "/mnt/$(group_of "$(cat backend1)")" "$runner" $$ <<-'PY'
		import os, sys
		group, was, now = sys.argv[1:]
		note = os.getxattr(group, "user.holdfast.lock").decode()
		assert f'"client":{was},' in note
		os.setxattr(group, "user.holdfast.lock", note.replace(f'"client":{was},', f'"client":{now},').encode())
	PY
	daemon a 1
	eventually is_over "$(cat backend1)"
}

@test "nobody reads stderr and lockd is killed: the command is ended all the same" {
	daemon a 1
	mkfifo full
	sleep 1000 5<full 3>&- &
	others+=("$!")
	HOLDFAST_LOCKD_SOCKET=$dir/a.sock holdfast lock run x -- sh -c 'echo $$ >command.pid; exec yes >&2' 2>full 3>&- &
	others+=("$!")
	eventually test -s command.pid
	eventually grep -q '(yes) S' "/proc/$(cat command.pid)/stat"
	crash a
	eventually eval '! grep -qs "(yes) [RS]" "/proc/$(cat command.pid)/stat"'
}

@test "under nohup a hangup does not end the command" {
	daemon a 1
	HOLDFAST_LOCKD_SOCKET=$dir/a.sock nohup holdfast lock run x -- sh -c 'kill -HUP $PPID $$'
}

@test "control groups that the command has made go with its own" {
	unified=$(findmnt --noheadings --first-only --types cgroup2 --output TARGET) || skip "no version 2"
	[ -w "$unified" ] || skip "version 2 is read-only"
	daemon a 1
	HOLDFAST_LOCKD_SOCKET=$dir/a.sock run -0 --separate-stderr holdfast lock run x -- sh -c '
		own=$0$(sed -n "s/^0:://p" /proc/self/cgroup) && mkdir -p "$own/a/b" && echo "$own"' "$unified"
	run ! rmdir "$output/a/b" "$output/a" "$output"
	[ "${#lines[@]}" -eq 3 ]
}

@test "a direction mark in the name of a program is not printed" {
	daemon a 1
	HOLDFAST_LOCKD_SOCKET=$dir/a.sock run -127 holdfast lock run x -- $'/no/\xe2\x80\xaex'
	[[ $output == *"/no/?x: cannot be run"* ]]
}

@test "lock run is killed while it waits: its control group goes" {
	both
	hold
	HOLDFAST_LOCKD_SOCKET=$dir/b.sock holdfast lock run "$mine" -- true 2>waiter.err 3>&- &
	waiter=$!
	others+=("$waiter")
	eventually grep -q waiting waiter.err
	group=$(group_of "$(pgrep -P "$waiter")")
	kill -KILL "$waiter"
	eventually in_hierarchy test ! -e "/mnt/$group"
}

@test "the teardown of these tests removes a group whose processes come and go" {
	group=/mnt/lock.$(printf %08x%08x "$SRANDOM" "$SRANDOM")
	for _ in {1..20}; do
		in_hierarchy python3 - "$group" $$ <<-'PY'
			import os, sys
			os.makedirs(sys.argv[1] + "/all")
			os.setxattr(sys.argv[1], "user.holdfast.lock", b'{"cluster":%d,"node":9}' % int(sys.argv[2]))
			os.setxattr(sys.argv[1], "user.holdfast.v2", b"none")
		PY
		in_hierarchy sh -c 'echo $$ >"$0/all/cgroup.procs"
			for _ in 1 2 3 4; do timeout 5 sh -c "while :; do sleep 0.005; done" & done' "$group" 3>&-
		groups_clean /nowhere "$(printf %016x $$)"
		in_hierarchy test ! -e "$group"
	done
}
