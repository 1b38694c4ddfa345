#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# lease_end.bats - the lease ends, and the keeper does not obey in time: packaged's kill, and the order behind it (S4).

# shellcheck disable=SC2016

bats_require_minimum_version 1.5.0
load ../cluster/nodes

setup_file() { export BATS_TEST_TIMEOUT=200; }

setup() {
	nodes_setup
	cluster 3 --packages --lock none --watchdog 60 --set 'MEMBER_TIMEOUT 3s' --set 'STOP_TIMEOUT 20s'
	on a holdfast package add web --node a -- sleep 900
	keeper=$(keeper_of a web)
}

teardown() { nodes_teardown; }

# links cut|heal
links() { nodes "$1" a b && nodes "$1" a c && nodes "$1" b c; }

said() { [ "$(grep -c "$2" "$NODES/log")" -ge "$1" ]; }

# stall SYSTEM-CALL [OPTION...]: such calls of the workers of packaged on a hang, until strace is killed
stall() {
	local pid workers
	pid=$(on a pgrep -x packaged)
	workers=$(on a ls "/proc/$pid/task" | grep -vx "$pid" | paste -sd,)
	on a setsid -f strace -o trace -e "trace=$1" -e "inject=$1:delay_enter=600s" "${@:2}" -p "$workers" &>/dev/null 3>&-
	eventually on a grep -q 'TracerPid:.[1-9]' "/proc/$pid/task/${workers##*,}/status"
}

@test "a kill that comes late does not hit the next copy" {
	stall pidfd_open
	on a kill -STOP "$keeper"
	links cut
	eventually grep -s pidfd_open trace
	on a kill -CONT "$keeper"
	eventually said 1 'package web has stopped on a'
	links heal
	# This start takes a later turn than that of web would.
	eventually on a holdfast package add later --node a -- sleep 902
	run ! said 2 'package web starts on a'
	on a pkill -KILL -x strace
	eventually said 2 'package web runs on a'
	run ! said 1 'package web has failed'
}

@test "an order that cannot be written stands, and is given once" {
	on a sh -c 'mount --bind $0 $0' /run/holdfast/packages/web/order
	links cut
	eventually said 1 'package web: has no keeper'
	run ! said 2 'package web stops on a'
	run ! on a pgrep -xf 'sleep 900'
}
