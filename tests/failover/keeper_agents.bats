#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# keeper_agents.bats - holdfast-keeper with agents and init scripts that misbehave.
# shellcheck disable=SC2016

bats_require_minimum_version 1.5.0
load keeper

setup_file() { box_up; }
teardown_file() { box_down; }

# In maintenance no stop follows a failed check, so nothing else would end what that has started.
monitor_hangs() {
	script agent 'case $1 in start) : >up ;; stop) rm -f up ;;' "monitor) [ -e up ] || exit 7; if rm hang; then $1; fi ;; esac"
	start 'agent_name x' "agent_type ocf:$T/agent" 'agent_monitor_interval 0.1' "agent_monitor_timeout $2"
	await 'running*'
	ask tell running maintained=1
	: >"$T/hang"
	eventually pid_of 'sleep 1041'
}

@test "a monitor that times out ends with its children" {
	monitor_hangs 'sleep 1041 & wait' 5
	eventually is_gone 'sleep 1041'
}

@test "what an OCF agent makes is closed to others, and its tools speak English, as under Pacemaker" {
	agent good 'umask >mask; echo "$LC_ALL" >locale; kill "$(<pid)"'
	start 'agent_name x' 'agent_type ocf:test:good'
	await 'running*'
	halt
	[ "$(<"$T/mask")" = 0026 ]
	[ "$(<"$T/locale")" = C ]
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

@test "a script or an agent that fails whatever it is asked blocks nothing, and leaves the rest to the admin" {
	script broken 'echo "ERROR: a program is missing"; exit 255'
	inside install -Dt /etc/init.d "$T/broken"
	for type in lsb heartbeat; do
		start 'agent_name x' "agent_type $type:broken"
		await '@(halted*ended|blocked)*'
		[[ $(ask read) == 'halted start halt'* ]]
	done
	for code in 1 9 127 139; do
		script lame "exit $code"
		start 'agent_name x' "agent_type ocf:$T/lame"
		await '@(halted*ended|blocked)*'
		[[ $(ask read) == 'halted start'?(' here')' halt'* ]]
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
	start 'agent_name x' 'agent_type lsb:alike' 'agent_halt_timeout 2'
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

@test "S11: the children of a promotion that is killed end before the stop" {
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
		start 'agent_name x' "agent_type ocf:$T/record" "agent_trust_stop $trust" 'agent_halt_timeout 2'
		await 'running*'
		if [ $trust = yes ]; then halt; else halt 'none halt'; fi
	done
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
	validate 'ip_address 10.9.9.9' "${strict[@]}" 'agent_parameter status 5' 'agent_parameter source 10.9.9.9'
	strict+=('agent_parameter status 6')
	validate "${SLEEPER[@]}" "${strict[@]}" 'agent_parameter file /run/none-yet'
	run -1 validate "${SLEEPER[@]}" "${strict[@]}" 'agent_parameter file /etc/passwd'
	run -1 validate "${SLEEPER[@]}" "${strict[@]}" 'agent_parameter file /dev/none'
	run -1 validate "${strict[@]}" 'agent_parameter file /run/none-yet'
}

@test "settings that the table of known agents refuses never reach the agent" {
	script pgsql "touch $T/asked"
	for mode in sync async; do
		run -1 validate 'agent_name x' "agent_type ocf:$T/pgsql" "agent_parameter rep_mode $mode"
		[[ $output == *'rep_mode needs'* && ! -e $T/asked ]]
	done
	for name in redis mysql mariadb galera; do
		script $name true
		validate 'agent_name x' "agent_type ocf:$T/$name"
		run -1 validate 'package_type promotable' 'agent_name x' "agent_type ocf:$T/$name"
		[[ $output == *"its replication needs Pacemaker"* ]]
	done
	script podman true
	validate 'agent_name x' "agent_type ocf:$T/podman" 'agent_parameter run_opts "--restart=no -v a:b"' 'agent_parameter reuse no'
	for setting in 'run_opts --restart=always' 'run_opts "-v a:b --restart on-failure"' 'reuse true'; do
		run -1 validate 'agent_name x' "agent_type ocf:$T/podman" "agent_parameter $setting"
	done
}

@test "S11: the address of IPaddr2 goes with its stop, though its link is down" {
	[ -x /usr/lib/ocf/resource.d/heartbeat/IPaddr2 ] || skip "needs resource-agents"
	printf '%s\n' 'link add name far up type veth peer name near' 'link set near up' 'address add 192.0.2.1/24 dev near' |
		inside ip -batch -
	start 'agent_name x' 'agent_type ocf:heartbeat:IPaddr2' 'agent_parameter ip 192.0.2.9' 'agent_monitor_interval 600'
	await 'running*'
	inside ip link set near down
	inside ip address add 192.0.2.9 dev far
	halt
	[[ $(inside ip -4 -brief address) == *near*' 192.0.2.1/24 '* && -z $(inside ip address show to 192.0.2.9) ]]
	inside ip link set near up
	start 'package_type multi_node' 'copies 1' 'agent_name x' 'agent_type ocf:heartbeat:IPaddr2' \
		'agent_parameter '{'ip 192.0.2.9','nic near:x'}
	await 'running*'
	inside ip link set near down
	inside ip address add 192.0.2.9 dev far
	halt
	[ "$(inside ip -brief address show to 192.0.2.9 | cut -d @ -f 1)" = far ]
}

# odd_monitor COMMAND [LINE...]: once the package runs, its monitor does that. Then it is halted.
odd_monitor() {
	script odd 'case $1 in start) : >up ;; stop) rm -f up ;;' "monitor) [ ! -e stuck ] || $1; [ -e up ] || exit 7 ;; esac"
	export OCF_ROOT=/run/ocf
	inside install -Dt /run/ocf/resource.d/test "$T/odd"
	start "${@:2}" 'agent_name x' 'agent_type ocf:test:odd' 'agent_monitor_interval 600' 'agent_monitor_timeout 2' 'agent_halt_timeout 5'
	await 'running*'
	touch "$T/stuck"
	ask tell halted
	await '@(halted*ended|blocked)*'
	rm "$T/stuck"
	[[ $(ask read) == 'halted none halt ended'* && ! -e $T/up ]]
}

@test "a good stop whose monitor is silent, or answers nonsense, is unclean and does not block" {
	odd_monitor 'sleep 900'
	odd_monitor 'exit 124'
}

@test "S1: neither a promotion nor a stop counts that the monitor contradicts" {
	script liar 'case $1 in start) touch on ;; stop) [ -e high ] || rm on ;;' 'monitor) [ ! -e high ] || exit 8; [ -e on ] || exit 7 ;; esac'
	start 'package_type promotable' 'agent_name x' "agent_type ocf:$T/liar" 'agent_halt_timeout 2'
	await 'running*'
	ask tell promoted
	await 'failing*'
	touch "$T/high"
	halt 'service halt'
}

@test "S1: a demotion counts only if the monitor agrees, and a failed promoted instance is demoted before its stop" {
	script liar 'case $1 in start) touch on ;; promote) echo 8 >role ;; stop) rm -f on role ;;' \
		'monitor) [ ! -e role ] || exit "$(<role)"; [ -e on ] || exit 7 ;; esac'
	start 'package_type promotable' 'agent_name x' "agent_type ocf:$T/liar"
	await 'running*'
	ask tell promoted
	await 'promoted*'
	ask tell running
	await 'failing*'
	logged 'demot.* has failed'
	echo 9 >"$T/role"
	: >"$T/trace"
	ask tell halted
	await 'halted*ended*'
	[ "$(grep -oE 'demote|stop' "$T/trace" | tail -n 2 | paste -sd,)" = demote,stop ]
}

@test "an init script whose unit is masked is refused, and leaves nothing" {
	agent masked true
	inside sh -c 'mkdir -p /etc/systemd/system; ln -s /dev/null /etc/systemd/system/masked.service'
	run -1 validate 'agent_name x' 'agent_type lsb:masked'
	[[ $output == *'is masked'* ]]
	start 'agent_name x' 'agent_type lsb:masked'
	await 'halted start*is masked*'
	[ ! -s "$T/trace" ]
}

@test "S11: what a validation starts ends with it" {
	script eager 'setsid -f sleep 1098 &>/dev/null' 'until pgrep -xf "sleep 1098"; do sleep 0.01; done'
	validate "external_script $T/eager"
	is_gone 'sleep 1098'
	validate 'agent_name x' "agent_type ocf:$T/eager"
	is_gone 'sleep 1098'
	echo 'kill -KILL $(ps -o ppid= -p $PPID)' >>"$T/eager"
	run ! validate "external_script $T/eager"
	eventually is_gone 'sleep 1098'
}

@test "S11: what runs already and does not stop leaves something, though a later stop might succeed" {
	script returning 'case $1 in stop) [ "$(grep -c stop trace)" -gt 1 ] ;; *) [ "$(grep -c stop trace)" -lt 2 ] || exit 7 ;; esac'
	start 'agent_name x' "agent_type ocf:$T/returning"
	await 'halted start*'
	inside jq -e .has_leftovers==1 "/run/holdfast/packages/$P/report"
}

@test "S1: an agent whose first monitor fails is stopped before its start" {
	script ailing 'case $1 in start) echo 0 >code ;; stop) echo 7 >code ;; *) exit "$(<code)" ;; esac'
	for code in 1 9 127 255; do
		echo "$code" >"$T/code"
		: >"$T/trace"
		start 'agent_name x' "agent_type ocf:$T/ailing"
		await 'running*'
		[ "$(grep -v monitor "$T/trace" | paste -sd,)" = 'ailing stop,ailing start' ]
		halt
	done
}

@test "a helper that a start launches for the whole machine outlives the package" {
	inside sh -ec 'mount -t tmpfs helpers /usr/lib/podman; cp /bin/sleep /usr/lib/podman/aardvark-dns' || skip "needs podman"
	script podman 'case $1 in start) touch on; setsid -f sleep 1051; setsid -f /usr/lib/podman/aardvark-dns 1052' \
		'until pgrep -x aardvark-dns; do sleep 0.01; done ;;' 'stop) rm -f on ;; *) [ -e on ] || exit 7 ;; esac'
	start 'agent_name x' "agent_type ocf:$T/podman"
	await 'running*'
	halt
	is_gone 'sleep 1051'
	inside kill "$(pid_of '.*aardvark-dns 1052')"
}

@test "S11: a container outside the control group is stopped by force, or the stop is unclean" {
	script podman 'case $1 in start) touch on ;; stop) [[ $OCF_RESKEY_force_kill && ! -e stuck ]] && rm on; true ;;' \
		'*) [ -e on ] || exit 7 ;; esac'
	start 'agent_name x' "agent_type ocf:$T/podman"
	await 'running*'
	ask tell halted stop_ms=1500
	await 'halted * ended*'
	[ ! -e "$T/on" ]
	start 'agent_name x' "agent_type ocf:$T/podman"
	await 'running*'
	touch "$T/stuck"
	ask tell halted stop_ms=1500
	await 'halted * halt ended*says that it runs*'
}
