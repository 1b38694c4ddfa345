#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# lockd.bats - lockd as a client of watchdogd, in a jail with a fake device: what resets this machine, what
# does not, and pills that end a node. The second node, beside it, has no watchdog.

# What jail.bash sets is known there.
# shellcheck disable=SC2154

bats_require_minimum_version 1.5.0

# shellcheck source-path=SCRIPTDIR
load jail.bash

setup_file() { export BATS_TEST_TIMEOUT=150; }

setup() {
	jail_start
	export PATH=$HOLDFAST_BIN:$PATH
	device 0
	devices_start
	truncate -s 4M "$dir/disk"
	holdfast disk init --name alpha "$dir/disk" >"$dir/init.log"
}

teardown() {
	local name
	for name in a b; do
		[ ! -s "$dir/$name.pid" ] || in_jail kill -KILL "$(cat "$dir/$name.pid")" 2>/dev/null || true
	done
	jail_end
}

# node NAME NODE [OPTION...]: a lockd in the jail, active
node() {
	node_start "$@"
	eventually node_is "$1" active
}

node_start() {
	local name=$1 number=$2
	shift 2
	# shellcheck disable=SC2016 # expanded by the inner shell
	in_jail sh -c 'echo $$ >"$0"; exec "$@"' "$dir/$name.pid" lockd --disk "$dir/disk" --node "$number" \
		--name "$name" --socket "$dir/$name.sock" --state "$dir/state" --run-dir "$dir/run" \
		--priority 0 --interval 50 --io-timeout 300 --member-timeout 1s --lease 4s --drain 0 "$@" \
		2>>"$dir/$name.log" &
	others+=($!)
}

ask() { "$HOLDFAST_BUILD/tests/daemon_ask" "$dir/$1.sock" "${@:2}"; }

node_is() {
	local answer
	answer=$(ask "$1" '{"op":"status"}' 2>/dev/null) && jq -e ".state == \"$2\"" <<<"$answer" >/dev/null
}

sees() { ask "$1" '{"op":"peers"}' | jq -e ".peers | any(.node == $2 and .state == \"$3\")" >/dev/null; }

watchdogd() { daemon --device /dev/watchdog0 --timeout 1 "$@"; }

has_fired() { grep -qE '^(sysrq|reboot)|fired' "$dir/trace"; }

# petted_for N: the device is petted N times more, and nothing has fired
petted_for() {
	local wanted
	wanted=$(($(grep -c ' pet ' "$dir/trace") + $1))
	eventually eval "[ \$(grep -c ' pet ' '$dir/trace') -ge $wanted ]"
	run ! has_fired
}

@test "it registers, renews, and says goodbye" {
	watchdogd
	node a 1 --drain 5s
	ask a '{"op":"status"}' >"$dir/status"
	jq -e '.watchdog.state == "renewed" and .watchdog.proof == "hardware" and .watchdog.timeout_ms == 1000
		and .watchdog.bound_ms == 6000 and .dead_ms > 11000 and (has("pill_ms") | not)' "$dir/status"
	status_of '.clients | length == 1 and .[0].name[:8] == "lockd-1-" and .[0].deadline_ms == 4000'
	in_jail kill -TERM "$(cat "$dir/a.pid")"
	eventually status_of '.clients == []'
	petted_for 24
}

@test "a lockd of another cluster does not take over what a killed one has promised" {
	watchdogd
	node a 1
	in_jail kill -KILL "$(cat "$dir/a.pid")"
	mv "$dir/disk" "$dir/alpha"
	truncate -s 4M "$dir/disk"
	holdfast disk init --name beta "$dir/disk"
	node b 1
	eventually traced '^sysrq b$'
}

@test "holdfast status counts the watchdog of a node, and misses that of the other" {
	export HOLDFAST_LOCKD_SOCKET=$dir/a.sock HOLDFAST_CONF=$dir/empty.conf
	: >"$HOLDFAST_CONF"
	watchdogd
	node_start b 2 --watchdog off
	node a 1
	eventually sees a 2 alive
	run -4 holdfast status
	[[ $output == *"node b: no watchdog"*"petting"*"1 client(s)"*"number 1; protected by watchdog"*"no real reset"* ]]
}

@test "expiry locks: a disk that is gone resets nobody" {
	watchdogd
	node a 1
	# Its superblock is another one: neither read nor written any more.
	printf x | dd of="$dir/disk" bs=1 seek=60 conv=notrunc status=none
	eventually grep -q 'lease' "$dir/a.log"
	eventually node_is a watching
	# Longer than lease and device.
	petted_for 28
	status_of '.clients[0].name[:8] == "lockd-1-"'
}

@test "expiry node: a disk that is gone resets the machine" {
	watchdogd
	node a 1 --expiry node
	ask a '{"op":"status"}' >"$dir/status"
	jq -e '.lease.expiry == "node" and .pill_ms > 5000' "$dir/status"
	printf x | dd of="$dir/disk" bs=1 seek=60 conv=notrunc status=none
	eventually traced '^sysrq b$'
	eventually grep -q 'lockd-1-[0-9a-f]*: LATE' "$dir/log"
}

@test "a lockd that is killed and not begun anew resets the machine; one that is, does not" {
	watchdogd
	node a 1
	in_jail kill -KILL "$(cat "$dir/a.pid")"
	eventually status_of '.clients[0].connected == 0'
	node a 1
	status_of '.clients | length == 1'
	petted_for 24
	in_jail kill -KILL "$(cat "$dir/a.pid")"
	eventually traced '^sysrq b$'
}

@test "a full run directory: the lockd that follows a killed one owes a reset only after expiry node" {
	local expiry number=0
	watchdogd
	mkdir "$dir/run"
	in_jail mount -t tmpfs -o size=4k,mode=755 none "$dir/run"
	in_jail fallocate -l 4k "$dir/run/fill"
	for expiry in locks node; do
		number=$((number + 1))
		# What this first one leaves must not count after one with expiry node.
		node "$expiry" $number --lease 40s
		in_jail kill -TERM "$(cat "$dir/$expiry.pid")"
		wait "${others[-1]}"
		node "$expiry" $number --lease 40s --expiry "$expiry"
		grep -q 'cannot be shared' "$dir/$expiry.log"
		in_jail kill -KILL "$(cat "$dir/$expiry.pid")"
		wait "${others[-1]}" || true
		: >"$dir/$expiry.log"
		node_start "$expiry" $number --lease 40s
		eventually grep -q 'slot watched' "$dir/$expiry.log"
		in_jail kill -USR1 "$(cat "$dir/$expiry.pid")"
		wait "${others[-1]}" || true
	done
	eventually status_of '.clients | all(.connected == 0)'
	status_of '.clients | length == 1 and .[0].name[:8] == "lockd-2-"'
}

@test "expiry node: a lockd that follows a killed one, and gets no lease in time, prevents no reset" {
	watchdogd
	node a 1 --expiry node
	in_jail kill -KILL "$(cat "$dir/a.pid")"
	eventually status_of '.clients[0].connected == 0'
	# With another folder it does not know the former one, and waits until that one's lease is over.
	node_start a 1 --expiry node --run-dir "$dir/other"
	eventually grep -q 'slot watched' "$dir/a.log"
	in_jail kill -TERM "$(cat "$dir/a.pid")"
	eventually traced '^sysrq b$'
	eventually grep -q 'lockd-1-[0-9a-f]*: LATE' "$dir/log"
}

@test "expiry node: a lockd that follows a killed one, and is stopped at once, says goodbye on the disks" {
	watchdogd
	node b 2 --watchdog off
	node a 1 --expiry node --lease 40s
	eventually sees b 1 alive
	in_jail kill -KILL "$(cat "$dir/a.pid")"
	eventually status_of '.clients[0].connected == 0'
	node_start a 1 --expiry node --lease 40s
	# It has begun, and has no lease yet.
	# shellcheck disable=SC2016 # expanded when it is tried
	eventually eval '[ "$(grep -c "of cluster" "$dir/a.log")" -eq 2 ]'
	in_jail kill -TERM "$(cat "$dir/a.pid")"
	eventually status_of '.clients == []'
	eventually sees b 1 left
	run ! has_fired
}

@test "a restart says goodbye, unless others rely on the reset" {
	watchdogd
	node a 1 --lease 40s
	in_jail kill -USR1 "$(cat "$dir/a.pid")"
	eventually status_of '.clients == []'
	node b 2 --expiry node --lease 40s
	in_jail kill -USR1 "$(cat "$dir/b.pid")"
	eventually status_of '.clients[0].connected == 0'
}

@test "a lockd that stands still resets the machine" {
	watchdogd
	node a 1
	in_jail kill -STOP "$(cat "$dir/a.pid")"
	eventually traced '^sysrq b$'
}

@test "a reset pill: acknowledged, then the reset, long before the lease would end" {
	watchdogd
	node a 1
	node b 2 --watchdog off
	eventually sees b 1 alive
	# More than the test can take: it is not the lease that ends it.
	ask b '{"op":"send","to":"a","pill":"reset"}' >"$dir/sent"
	eventually traced '^sysrq b$'
	cat "$dir/sent" "$dir/a.log"
	jq -se '[.[].progress] == ["posted", "delivered", null] and .[2].outcome == "accepted"' "$dir/sent"
	eventually grep -q 'lockd-1-[0-9a-f]*-pill: LATE' "$dir/log"
	run ! grep -q 'lockd-1-[0-9a-f]*: LATE' "$dir/log"
	# The last words are on the disk.
	holdfast disk lastwords "$dir/disk" >"$dir/words"
	grep -q 'reset' "$dir/words"
}

@test "a machine that was copied while it ran is reset at once" {
	watchdogd
	node a 1
	"$here/../lockd/twin.py" "$dir/disk" 3>&- &
	others+=($!)
	eventually traced '^sysrq b$'
	grep -q 'slot 1 holds what this machine never wrote' "$dir/a.log"
	# It is not the lease that ends it.
	eventually grep -q 'lockd-1-[0-9a-f]*-pill: LATE' "$dir/log"
}

# dying: the heartbeat of node 1 as it is once a pill that ends it has been acknowledged (format-disk.md)
dying() {
	[ "$(od -An -tu1 -j $((4096 + 140)) -N 1 "$dir/disk")" -eq 2 ]
	"$here/../lockd/record.py" "$dir/disk" $((4096 + 140)) 04 4096
}

@test "a pill that was acknowledged, but not acted on, is acted on by the lockd that follows" {
	watchdogd
	node a 1
	in_jail kill -KILL "$(cat "$dir/a.pid")"
	eventually status_of '.clients[0].connected == 0'
	dying
	node_start a 1
	eventually traced '^sysrq b$'
	eventually grep -q 'refused: this machine has accepted a pill that ends it' "$dir/a.log"
	[ "$(grep -c 'active, incarnation' "$dir/a.log")" -eq 1 ]
	eventually node_is a dying
	eventually grep -q 'lockd-1-[0-9a-f]*-pill: LATE' "$dir/log"
}

@test "the lockd that follows acts on an acknowledged pill that its disks do not show" {
	watchdogd
	node a 1
	node b 2 --watchdog off
	eventually sees b 1 alive
	ask b '{"op":"send","to":1,"pill":"reset"}' >/dev/null
	eventually traced '^sysrq b$'
	in_jail kill -KILL "$(cat "$dir/a.pid")"
	eventually eval "! in_jail kill -0 '$(cat "$dir/a.pid")' 2>/dev/null"
	"$here/../lockd/record.py" "$dir/disk" $((4096 + 140)) 02 4096
	# The fake device has fired, and its watchdogd takes no clients any more.
	node_start a 1 --watchdog off
	eventually node_is a dying
	[ "$(grep -c 'active, incarnation' "$dir/a.log")" -eq 1 ]
}

@test "off and crash are accepted where watchdogd does them, and declined elsewhere" {
	watchdogd
	node a 1
	node b 2 --watchdog off
	eventually sees b 1 alive
	for kind in off crash; do
		ask b "{\"op\":\"send\",\"to\":\"a\",\"pill\":\"$kind\"}" >"$dir/sent"
		tail -n 1 "$dir/sent" | jq -e '.ok == false and .cause == "unsupported"'
	done
	petted_for 4
}

@test "an off pill where watchdogd switches off" {
	watchdogd --on-expiry off
	node a 1
	node b 2 --watchdog off
	eventually sees b 1 alive
	ask b '{"op":"send","to":"a","pill":"off"}' >"$dir/sent"
	tail -n 1 "$dir/sent" | jq -e '.outcome == "accepted"'
	eventually traced '^sysrq o$'
}

@test "a watchdogd without a device that works is refused" {
	daemon_file --timeout 1
	node_start a 1
	eventually grep -q 'none of its devices would reset this machine' "$dir/a.log"
	# It has said goodbye.
	eventually status_of '.clients == []'
}

@test "a host whose clock is set forward does not reset a guest whose lease stands" {
	date +%s >"$dir/clock"
	watchdogd --standstill-clock "$dir/clock"
	node a 1
	eventually status_of '.clients[0].renewals > 10'
	echo $(($(date +%s) + 4000)) 1<>"$dir/clock"
	eventually status_of '.standstill_ms > 3000000'
	# Only a renewal from after the jump leaves more than the grace period.
	eventually status_of '.state == 0 and .clients[0].left_ms > 3000'
	petted_for 8
}
