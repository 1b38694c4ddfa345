#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# locks.bats - named locks with a watchdog behind the lease, in a jail with a fake device: when a lock
# goes over, and when the machine is reset for it. The second node, beside it, has no watchdog.

# What jail.bash sets is known there; expressions for eventually expand when they are tried.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031

bats_require_minimum_version 1.5.0

# shellcheck source-path=SCRIPTDIR
load jail.bash
# shellcheck source=tests/lockd/control.bash
source "$BATS_TEST_DIRNAME/../lockd/control.bash"

setup_file() { export BATS_TEST_TIMEOUT=150; }

setup() {
	needs_groups
	jail_start
	export PATH=$HOLDFAST_BIN:$PATH
	device 0
	devices_start
	truncate -s 4M "$dir/disk"
	holdfast disk init --name alpha "$dir/disk" >"$dir/init.log"
	daemon --device /dev/watchdog0 --timeout 1
	# That test gives four commands before the lease is over.
	if [[ $BATS_TEST_DESCRIPTION == *'is silent keeps'* ]]; then lease=15s node a 1; else node a 1; fi
	node b 2 --watchdog off
}

teardown() {
	# What is frozen does not end.
	[ ! -d "${frozen:-}" ] || echo THAWED >"$frozen/freezer.state"
	jail_end
	[ ! -d "${frozen:-}" ] || eventually rmdir "$frozen"
	[ -z "${loop:-}" ] || losetup --detach "$loop"
	groups_clean "$dir"
}

# node NAME NODE [OPTION...]: a lockd in the jail, active
node() {
	local name=$1 number=$2
	shift 2
	# shellcheck disable=SC2016 # expanded by the inner shell
	in_jail sh -c 'echo $$ >"$0"; exec "$@"' "$dir/$name.pid" lockd --disk "$dir/disk" --node "$number" \
		--name "$name" --socket "$dir/$name.sock" --state "$dir/state" --run-dir "$dir/run" \
		--priority 0 --interval 50 --io-timeout 300 --member-timeout 1s --lease "${lease:-3s}" --drain 0 "$@" \
		2>>"$dir/$name.log" &
	others+=($!)
	eventually node_is "$name" active
}

node_is() {
	local answer
	answer=$("$HOLDFAST_BUILD/tests/daemon_ask" "$dir/$1.sock" '{"op":"status"}' 2>/dev/null) &&
		jq -e ".state == \"$2\"" <<<"$answer" >/dev/null
}

lock() { in_jail env HOLDFAST_LOCKD_SOCKET="$dir/$1.sock" holdfast lock "${@:2}"; }

# lock_start NODE WORD...: in the background; its process in the jail is $dir/run.pid, outside $runner
lock_start() {
	# shellcheck disable=SC2016 # expanded by the inner shell
	in_jail sh -c 'echo $$ >"$0"; exec "$@"' "$dir/run.pid" env HOLDFAST_LOCKD_SOCKET="$dir/$1.sock" \
		holdfast lock "${@:2}" 2>>"$dir/run.err" &
	runner=$!
	others+=("$runner")
}

ran() {
	local status=0
	wait "$runner" || status=$?
	[ "$status" -eq "$1" ] || { echo "ended with $status"; cat "$dir/run.err"; return 1; }
}

# A killed lockd holds its slot until it is gone, and the next one would refuse to begin.
signal() {
	in_jail kill "-$1" "$(cat "$dir/$2.pid")"
	[ "$1" != KILL ] || eventually eval "! in_jail kill -0 '$(cat "$dir/$2.pid")' 2>/dev/null"
}

has_fired() { grep -qE '^(sysrq|reboot)|fired' "$dir/trace"; }

petted_for() {
	local wanted
	wanted=$(($(grep -c ' pet ' "$dir/trace") + $1))
	eventually eval "[ \$(grep -c ' pet ' '$dir/trace') -ge $wanted ]"
	run ! has_fired
}

# A command that heeds nothing, and has begun.
held_by_the_deaf() {
	lock_start a run x -- sh -c 'trap "" TERM; echo $$ >"$0"; while :; do sleep 0.01; done' "$dir/command.pid"
	eventually test -s "$dir/command.pid"
}

# Nobody in the jail takes the exit status of an orphan, so that it stays as a zombie.
command_runs() { in_jail grep -q '^State:[[:space:]][^ZX]' "/proc/$(cat "$dir/command.pid")/status"; }

fate_is() { lock b list --json x | jq -e ".fate == \"$1\"" >/dev/null; }

@test "a node that is silent keeps its lock until it is reset" {
	held_by_the_deaf
	signal KILL a
	signal KILL run
	ran 137
	eventually fate_is pending
	run -1 lock b break x
	[[ $output == *"not broken: its holder a (node 1) is silent, and is proven over in "*" ms; try again then"* ]]
	run -120 lock b run x --wait 0 -- true
	[[ $output == *"held by a (node 1), whose lease ends in at most "*" ms"* ]]
	lock_start b run x -- cp "$dir/trace" "$dir/then"
	eventually grep -q 'waiting; held by node a, whose lease ends in at most [1-9][0-9]* s' "$dir/run.err"
	ran 0
	# What it saw when it got the lock: a's watchdog had fired.
	grep -q '^sysrq b$' "$dir/then"
}

@test "S5: a virtual machine tells of no watchdog that others could count on, but with --watchdog-proof" {
	sed '/^flags/s/$/ hypervisor/' /proc/cpuinfo >"$dir/cpuinfo"
	node c 3
	node d 4 --watchdog-proof
	grep -q 'this node is a virtual machine' "$dir/c.log"
	counted_on() {
		lock b status --json | jq -e '[.peers[] | select(.state == "alive") | [.name, .watchdog_ms > 0]] ==
			[["a", true], ["c", false], ["d", true]]'
	}
	eventually counted_on
}

@test "a holder that is proven over: broken without a word, and by whom" {
	held_by_the_deaf
	# At once: left alone, `lock run` ends by itself with the lease.
	in_jail kill -KILL "$(<"$dir/a.pid")" "$(<"$dir/run.pid")"
	ran 137
	eventually fate_is over
	run -0 lock b break x
	[[ $output == "x: broken; its holder was a (node 1)" ]]
	run -0 lock b list
	[[ $output == *"x"*"free (broken)"*"b (2)"* ]]
	lock b list --json x | jq -e '.state == "broken" and .vouched == false and .term == 2'
}

@test "the disk is gone under a lock: its command is ended in time, nobody is reset" {
	held_by_the_deaf
	# Its superblock is another one: neither read nor written any more.
	printf x | dd of="$dir/disk" bs=1 seek=60 conv=notrunc status=none
	ran 121
	run ! command_runs
	grep -q 'lock x: its command is asked to end (lease)' "$dir/a.log"
	eventually grep -q 'lease lost' "$dir/a.log"
	# Longer than lease and device.
	petted_for 28
}

# anew: a begins once more, with a lease that a busy machine does not use up.
anew() {
	signal TERM a
	eventually eval "! in_jail kill -0 '$(cat "$dir/a.pid")' 2>/dev/null"
	lease=10s
	node a 1
}

@test "lockd is killed under a lock and begun anew in time: nobody is reset, and the command goes on" {
	anew
	held_by_the_deaf
	signal KILL a
	node a 1
	petted_for 24
	command_runs
	run -120 lock b run x --wait 0 -- true
	signal KILL run
	ran 137
	lock b run x --wait 20 -- true
	run ! command_runs
	petted_for 4
}

@test "a lockd without watchdog was killed, and its command is long over: the next one resets nobody" {
	lock_start b run x -- sh -c 'touch "$0/begun"; exec sleep 1000' "$dir"
	eventually test -e "$dir/begun"
	signal KILL b
	ran 122
	# Longer than the rest of that lease.
	petted_for 8
	lease=10s node b 2
	lock a run x --wait 60 -- true
	petted_for 2
}

@test "a process of the command cannot be ended: the node is given up, and only then the lock goes over" {
	[ -d /sys/fs/cgroup/freezer ] || skip "nothing here keeps a process from ending"
	held_by_the_deaf
	frozen=/sys/fs/cgroup/freezer/holdfast-test.$$
	mkdir "$frozen"
	in_jail sh -c 'cat "$0" >"$1/cgroup.procs"' "$dir/command.pid" "$frozen"
	echo FROZEN >"$frozen/freezer.state"
	signal KILL run
	ran 137
	eventually grep -q 'not free yet: a process of its command does not end' "$dir/a.log"
	run ! has_fired
	run -120 lock b run x --wait 0 -- true
	eventually traced '^sysrq b$'
	grep -q 'this node is given up' "$dir/a.log"
}

# data_disk: $loop has a file system, and is $dir/nodes/loop in the jail
data_disk() {
	truncate -s 16M "$dir/data"
	mkfs.ext4 -q "$dir/data"
	loop=$(losetup --find --show "$dir/data" 2>/dev/null) || skip "no loop devices"
	mkdir "$dir/point" "$dir/nodes"
	# The jail's own /dev has no devices.
	in_jail mount -t tmpfs none "$dir/nodes"
	in_jail mknod "$dir/nodes/loop" b 7 "${loop#/dev/loop}"
}

@test "the disk is gone, and a deaf user is in the mount: he is killed in time, nobody is reset" {
	anew
	data_disk
	lock_start a run --device "$dir/nodes/loop" x -- sh -c '
		trap "" TERM; mount "$0" "$1/point" && touch "$1/mounted" && exec sleep 100' "$dir/nodes/loop" "$dir"
	eventually test -e "$dir/mounted"
	in_jail sh -c 'trap "" TERM; cd "$0/point" && touch ../inside && exec sleep 100' "$dir" &
	others+=("$!")
	eventually test -e "$dir/inside"
	printf x | dd of="$dir/disk" bs=1 seek=60 conv=notrunc status=none
	eventually grep -q "point: unmounted" "$dir/a.log"
	eventually grep -q "lease lost" "$dir/a.log"
	run ! has_fired
}

@test "a process keeps a device open for writing: the node is given up, and the process named" {
	data_disk
	in_jail sleep 1000 5<>"$loop" &
	others+=("$!")
	lock_start a run --device "$dir/nodes/loop" x -- true
	eventually traced '^sysrq b$'
	grep -q 'given up: a device is open for writing in .*process [0-9]* (sleep)' "$dir/a.log"
}

@test "no lock is taken while watchdogd takes no renewal" {
	signal_daemon KILL
	is_refused() { "$HOLDFAST_BUILD/tests/daemon_ask" "$dir/a.sock" '{"op":"status"}' | jq -e '.watchdog.state == "refused"'; }
	eventually is_refused
	run -120 lock a run --wait 0 x -- true
	[[ $output == *"the watchdog was renewed"* ]]
}

@test "another machine takes the slot: the device stays mounted, and the machine is reset for its caches" {
	data_disk
	lock_start a run --device "$dir/nodes/loop" x -- sh -c '
		mount "$0" "$1/point" && touch "$1/mounted" && exec sleep 1000' "$dir/nodes/loop" "$dir"
	eventually test -e "$dir/mounted"
	"$here/../lockd/twin.py" "$dir/disk" other 3>&- &
	others+=($!)
	eventually grep -q 'given up: it has stale caches' "$dir/a.log"
	eventually traced '^sysrq b$'
	in_jail mountpoint "$dir/point"
}

# beat_of_a FILE: a's heartbeat as it is on the disk; beat_put FILE: and back
beat_of_a() { dd if="$dir/disk" of="$dir/$1" bs=4096 skip=1 count=1 iflag=direct status=none; }
beat_put() { dd if="$dir/$1" of="$dir/disk" bs=4096 seek=1 conv=notrunc oflag=direct status=none; }
beat_after() { beat_of_a "$2" && ! cmp -s -n 512 "$dir/$1" "$dir/$2"; }

# held_back: with a key; b holds a for dead, and a's heartbeats 2 and 3 are still to come
held_back() {
	for name in a b; do
		signal TERM $name
		eventually eval "! in_jail kill -0 '$(cat "$dir/$name.pid")' 2>/dev/null"
	done
	export HOLDFAST_KEY_FILE=$dir/key
	holdfast key new
	holdfast disk init --name alpha --force alpha "$dir/disk"
	: >"$dir/b.log"
	lease=120s node b 2 --watchdog off
	node a 1
	held_by_the_deaf
	eventually grep -q 'node 1: alive' "$dir/b.log"
	signal STOP b
	eventually in_jail grep -q '^State:.T' "/proc/$(cat "$dir/b.pid")/status"
	beat_of_a 0
	for n in 1 2 3; do
		eventually beat_after $((n - 1)) $n
	done
	signal KILL a
	beat_put 1
	signal CONT b
	eventually grep -q 'node 1: dead' "$dir/b.log"
}

@test "with a key, heartbeats that are held back get a node a reset pill only after a takeover" {
	held_back
	# A claim that is refused is none.
	run "$HOLDFAST_BUILD/tests/daemon_ask" "$dir/b.sock" '{"op":"claim"}'
	[[ $output == *epoch* ]]
	beat_put 2
	eventually grep -qE 'node 1: alive, was dead|writes again' "$dir/b.log"
	run ! grep -E 'pill|writes again' "$dir/b.log"
	lock b run x -- true
	beat_put 3
	eventually grep -q 'pill to node 1: reset: posted' "$dir/b.log"
}

@test "with a key, a claim of the cluster lock counts as a takeover" {
	held_back
	lock b claim --epoch 1
	beat_put 2
	eventually grep -q 'pill to node 1: reset: posted' "$dir/b.log"
}

@test "two restarts with a shorter lease, and the disk takes no writes: the command ends, not the machine" {
	signal TERM a
	eventually eval "! in_jail kill -0 '$(cat "$dir/a.pid")' 2>/dev/null"
	lease=60s node a 1
	held_by_the_deaf
	# The last one inherits the short deadline, whatever its own lease is.
	for length in 12s 60s; do
		signal KILL a
		# The limit would hit a log in a file too.
		in_jail sh -c 'echo $$ >"$0"; exec "$@"' "$dir/a.pid" prlimit --fsize=4096 lockd --disk "$dir/disk" \
			--node 1 --name a --socket "$dir/a.sock" --state "$dir/state" --run-dir "$dir/run" --priority 0 \
			--interval 50 --io-timeout 300 --member-timeout 2s --lease $length --drain 0 \
			2> >(cat >>"$dir/a-$length.log" 3>&-) &
		others+=($!)
		eventually grep -qs 'claim void' "$dir/a-$length.log"
	done
	eventually eval 'has_fired || ! command_runs'
	petted_for 8
}
