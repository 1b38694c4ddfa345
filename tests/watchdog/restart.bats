#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# restart.bats - SIGUSR1 to watchdogd in a jail: the stand-in, the successor, and what clients see.

# What jail.bash sets is known there; expressions for eventually expand when they are tried.
# shellcheck disable=SC2154,SC2016

bats_require_minimum_version 1.5.0

# shellcheck source-path=SCRIPTDIR
load jail.bash

setup() {
	jail_start
	daemon_file --timeout 1
}

teardown() { jail_end; }

end_for_restart() {
	signal_daemon USR1
	daemon_ends 0
}

successor() {
	daemon_start --device "file:$dir/pets" "$@"
	eventually eval 'status_of ".pid == $(daemon_pid)"'
}

renewals_go_on() { eventually status_of ".clients[0].renewals > $(status_of '.clients[0].renewals')"; }

# Nobody in the jail reaps, so zombies do not count.
processes_are() { [ "$(in_jail ps -eo stat=,comm= | grep -c '^[^Z]* watchdogd')" -eq "$1" ]; }

@test "a client of the library notices no restart, and no old process stays" {
	"$HOLDFAST_BUILD/tests/beat" db 60000 200 >"$dir/beat" 3>&- &
	beat=$!
	others+=("$beat")
	eventually is_listed db
	for _ in 1 2; do
		end_for_restart
		successor --timeout 1
		renewals_go_on
	done
	eventually processes_are 2
	run ! grep -v '^pet ' "$dir/pets"
	kill "$beat"
	wait "$beat"
	signal_daemon TERM
	daemon_ends 0
	[[ $(tail -n 1 "$dir/pets") == "disarm "* ]]
}

@test "the deadline of a vanished client runs on, and new options change no promise" {
	client a keep db 600000 50
	kill -KILL "$client"
	eventually status_of '.clients[0] | .connected == 0 and .left_ms < 599000'
	left=$(status_of '.clients[0].left_ms')
	end_for_restart
	successor --timeout 30
	status_of ".device_ms == 1000 and .clients[0].left_ms <= $left"
	eventually grep -q 'stay as they were' "$dir/log"
	client b keep db 700 50
	kill -KILL "$client" || true
	eventually has_reset
}

@test "no successor comes: the stand-in serves, and stops with its last client" {
	client a keep db 60000 50
	end_for_restart
	daemon_fails 2 nonsense --nonsense
	renewals_go_on
	pets_go_on
	kill "$client"
	eventually processes_are 0
	[[ $(tail -n 1 "$dir/pets") == "disarm "* ]]
}

@test "a client is late at the stand-in: reset, and no successor pets again" {
	client a keep db 60000 50
	end_for_restart
	client b keep late 700 60000
	eventually has_reset
	daemon_fails 1 'another watchdogd' --device "file:$dir/pets"
	reset_is_last
}

@test "a successor that hangs is given up, and cannot confirm later" {
	client a keep db 60000 50
	end_for_restart
	run -1 python3 -c 'import socket, sys
link = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
link.connect(sys.argv[1])
while link.recv(8192):
    pass
link.send(b"\0")' "$socket.next"
	[[ $output == *BrokenPipe* ]]
	successor --timeout 1
	renewals_go_on
}

@test "a stand-in that is killed is a watchdogd that died" {
	client a keep db 60000 50
	end_for_restart
	in_jail kill -KILL "$(status_of .pid)"
	eventually processes_are 1
	daemon_fails 3 'died while clients relied on it' --device "file:$dir/pets"
}

@test "without clients it stops, and the next one follows its options" {
	end_for_restart
	successor --timeout 3
	status_of '.device_ms == 3000'
}
