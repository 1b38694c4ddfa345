#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# run.bats - what `holdfast lock run` makes of what lockd says: grants that are old, disks that do not
# answer, holders that nobody knows, a node that is not active yet.

# $output, $status are set by run.
# shellcheck disable=SC2154

bats_require_minimum_version 1.5.0
load lockd

setup_file() { export BATS_TEST_TIMEOUT=100; }

setup() {
	lockd_setup
	needs_groups
}

# A real lockd would take the command's control group away.
teardown() {
	local group
	lockd_teardown
	rm -f deaf.sh
	group=$(grep -osm1 'lock\.[0-9a-f]\{16\}' asked) || return 0
	eventually in_hierarchy find /mnt /sys/fs/cgroup -type d -path "*/$group*" -delete
}

# says LINE...: a lockd that answers with these lines; see says.py. What it was asked is in $dir/asked.
says() {
	"$here/says.py" "$dir/said.sock" "$@" >"$dir/asked" 3>&- &
	others+=("$!")
	eventually test -S "$dir/said.sock"
	export HOLDFAST_LOCKD_SOCKET=$dir/said.sock
}

granted() {
	echo '{"progress":"granted","term":1,"node":1,"until_ns":'"$1"',"term_left_ms":1000,"kill_left_ms":500}'
}

@test "a grant that is read when its lease is over begins nothing" {
	says "$(granted 'now(999)')"
	run -121 holdfast lock run x -- touch "$dir/begun"
	[[ $output == *"x: got, but the lease was over when this was read"* ]]
	[ ! -e "$dir/begun" ]
}

@test "a grant that is good begins the command" {
	says "$(granted 'now(60000)')"
	# Nobody answers the unlock, but the connection ends.
	HOLDFAST_LOCKD_SOCKET=$dir/said.sock holdfast lock run x -- touch "$dir/begun" 2>"$dir/run.err" 3>&- &
	others+=("$!")
	eventually test -e "$dir/begun"
}

@test "without --, options end where the command begins" {
	says "$(granted 'now(60000)')"
	holdfast lock run x --wait 7 echo hi --wait 3 -p -- --help >"$dir/run.out" 3>&- &
	others+=("$!")
	eventually grep -qx 'hi --wait 3 -p -- --help' "$dir/run.out"
	grep wait_ms "$dir/asked"
}

lease() { echo '{"progress":"lease","until_ns":'"$1"'}'; }

# deaf [&]: the command notes SIGTERM and goes on, and notes SIGUSR1 and ends; with & it is a leftover
deaf() {
	cat >deaf.sh <<-'SH'
		trap ': >term' TERM
		trap ': >alive; exit' USR1
		echo $$ >deaf.pid
		while [ -e deaf.sh ]; do sleep 0.01; done
	SH
	holdfast lock run x -- sh -c "sh deaf.sh ${1:-;} until [ -s deaf.pid ]; do sleep 0.01; done" 3>&- &
	runner=$!
	others+=("$runner")
}

# deaf_ends: lock run asks for the release, and the command is over by then
deaf_ends() {
	eventually grep -q unlock asked
	is_over "$(cat deaf.pid)"
}

@test "what a command has left behind gets no grace beyond the lease" {
	says "$(granted 'now(60000)')" after:term "$(lease 'now(0)')" read:told
	deaf '&'
	eventually test -e told
	# lock run acts on the lease before it passes a signal on.
	kill -USR1 "$runner"
	deaf_ends
	[ ! -e alive ]
}

@test "a command that heeds no SIGTERM is killed within the lease, though lockd says nothing more" {
	says "$(granted 'now(60000)')" after:deaf.pid "$(lease 'now(900)')"
	deaf
	deaf_ends
}

@test "the command has no io_uring, whose writes would land after its end" {
	cat >ring.py <<-'PY'
		import ctypes, errno
		libc = ctypes.CDLL(None, use_errno=True)
		assert libc.syscall(425, 1, None) == -1 and ctypes.get_errno() == errno.ENOSYS
		open("refused", "w")
	PY
	says "$(granted 'now(60000)')"
	holdfast lock run x -- python3 ring.py 3>&- &
	others+=("$!")
	eventually test -e refused
}

@test "disks that do not answer, and a holder without a name, are told" {
	says '{"progress":"disk","cause":"unreachable"}' \
		'{"progress":"waiting","holder":"","holder_node":3,"fate":"alive"}' \
		'{"progress":"waiting","holder":"c","holder_node":3,"fate":"alive"}' \
		'{"ok":false,"cause":"busy","error":"enough"}'
	run -120 holdfast lock run x -- true
	grep -qF 'x: waiting; the shared disks do not answer (unreachable)' <<<"$output"
	grep -qE 'waiting; held by node 3$' <<<"$output"
	grep -qE 'waiting; held by node c$' <<<"$output"
}

not_active() { echo '{"ok":false,"cause":"state","error":"is not active","stage":"'"$1"'"}'; }

@test "a node that is not active yet is waited for, as long as --wait says" {
	says "$(not_active claiming)" next "$(not_active claiming)" next "$(not_active joining)" next \
		'{"ok":false,"cause":"busy","error":"enough"}'
	run -120 holdfast lock run --wait 60 x -- true
	grep -qF 'x: waiting; this node is not active on its disks (joining)' <<<"$output"
	[ "$(grep -cF 'active on its disks (claiming)' <<<"$output")" -eq 1 ]
	# What is left of the time.
	jq -se 'length == 4 and all(.op == "lock") and .[0].wait_ms <= 60000 and .[3].wait_ms < .[0].wait_ms
		and .[3].wait_ms > 0' "$dir/asked"
}

@test "a node that is not active is not waited for with --wait 0, nor one that is about to be reset" {
	says "$(not_active claiming)"
	run -120 holdfast lock run --wait 0 x -- true
	[[ $output == *"x: is not active"* ]]
	rm "$dir/said.sock"
	says "$(not_active dying)"
	run -120 holdfast lock run x -- true
	[[ $output == *"x: is not active"* ]]
}

@test "root does not believe another user who listens in lockd's stead" {
	[ "$(id -u)" -eq 0 ] || skip "needs root"
	python3 -c 'import os, signal, socket
server = socket.socket(socket.AF_UNIX)
server.bind("fake.sock")
os.seteuid(65534)
server.listen()
print("listens", flush=True)
signal.pause()' >fake.log 3>&- &
	others+=($!)
	eventually logged fake listens
	HOLDFAST_LOCKD_SOCKET=$dir/fake.sock run -1 holdfast lock claim --epoch 1 -t 1
	[[ $output == *"is served by user 65534"* ]]
}
