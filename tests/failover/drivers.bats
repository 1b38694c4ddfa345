#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# drivers.bats - each driver that needs no disk, no systemd and no lease keeps the contract of resource.h.
# shellcheck disable=SC2016

bats_require_minimum_version 1.5.0
load keeper

setup_file() { box_up; }
teardown_file() { box_down; }

# describe KIND: sets the `lines` of its package, a command that tells whether the resource is
# there, and a command that breaks it. A script has no monitor, and so no such command.
describe() {
	is_there='pgrep -xf "sleep 1002"' breakage='pkill -xf "sleep 1002"'
	script daemon 'case ${*: -1} in' 'start) [ ! -e hang ] || sleep 1003; setsid -f sleep 1002 ;;' \
		'stop) [ -e deaf ] || pkill -xf "sleep 1002"; while pgrep -xf "sleep 1002"; do sleep 0.05; done ;;' \
		'validate*) ;;' '*) pgrep -xf "sleep 1002" && echo running && exit; echo not running' \
		'[ "$1" = monitor ] && exit 7; exit 3 ;;' 'esac'
	inside install -Dt /etc/init.d "$T/daemon"
	case $1 in
	ocf) lines=('agent_name x' "agent_type ocf:$T/daemon" 'agent_monitor_interval 0.1') ;;
	lsb | heartbeat) lines=('agent_name x' "agent_type $1:daemon" 'agent_monitor_interval 0.1') ;;
	script) lines=("external_script $T/daemon") breakage= ;;
	service)
		script serve '[ ! -e hang ] || sleep 1003' '[ ! -e deaf ] || trap "" TERM' 'exec sleep 1002'
		lines=('service_name s' "service_cmd $T/serve" "service_ready_cmd pgrep -xf 'sleep 1002'")
		;;
	mount)
		lines=('fs_name tmpfs' 'fs_type tmpfs' "fs_directory /run/$P")
		is_there="mountpoint -q /run/$P" breakage="umount /run/$P"
		;;
	esac
}

is_up() { inside sh -c "$is_there"; }
is_down() { ! is_up; }

# contract KIND
contract() {
	describe "$1"
	validate "${lines[@]}"
	is_down
	start "${lines[@]}"
	await 'running*'
	eventually is_up
	halt
	is_down
	[ -n "$breakage" ] || return 0
	# The monitor notices a failure, and the stop of what is gone already succeeds.
	start "${lines[@]}"
	await 'running*'
	inside sh -c "$breakage"
	await 'failing*'
	halt '* none'
}

# program_contract KIND: the same, and a stop or a start that hangs is ended with all its processes.
program_contract() {
	contract "$1"
	touch "$T/deaf"
	start "${lines[@]}"
	await 'running*'
	eventually is_up
	ask tell halted stop_ms=1500
	await 'halted * ended*'
	is_down
	touch "$T/hang"
	start 'run_script_timeout 1' "${lines[@]}"
	await 'halted @(start|timeout)*ended*'
	is_gone 'sleep 1003'
}

@test "an OCF agent starts, is monitored, stops, and is killed when it hangs" { program_contract ocf; }
@test "an LSB script starts, is monitored, stops, and is killed when it hangs" { program_contract lsb; }
@test "a Heartbeat-1 script starts, is monitored, stops, and is killed when it hangs" { program_contract heartbeat; }
@test "a service starts, is monitored, stops, and is killed when it hangs" { program_contract service; }
@test "an external script starts, stops, and is killed when it hangs" { program_contract script; }
@test "a file system is mounted, monitored and unmounted" { contract mount; }
