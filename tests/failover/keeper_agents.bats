#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# keeper_agents.bats - holdfast-keeper with agents and init scripts that misbehave.
# shellcheck disable=SC2016

bats_require_minimum_version 1.5.0
load keeper

setup_file() { box_up; }
teardown_file() { box_down; }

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

@test "a monitor ends with its call" {
	monitor_hangs 'exec sleep 1041' 600
	call_kill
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

@test "S11: a trusted stop waits for a daemon that was started by hand" {
	script daemon 'case $1 in' 'start) setsid -f sleep 1032 ;;' 'stop) touch stopped ;;' \
		'monitor) [ ! -e stopped ] || echo >>looks; pgrep -xf "sleep 1032" || exit 7 ;;' 'esac'
	is_awaited() { [ "$(wc -l <"$T/looks")" -gt 3 ]; }
	start 'agent_name d' "agent_type ocf:$T/daemon" 'agent_trust_stop yes' 'agent_halt_timeout 600'
	await 'running*'
	ask tell detached
	await 'detached*ended*'
	inside kill "$(pid_of 'sleep 1032')"
	eventually is_gone 'sleep 1032'
	inside setsid -f sleep 1032
	eventually pid_of 'sleep 1032'
	ask adopt halted
	eventually is_awaited
	await 'halting*'
	inside kill "$(pid_of 'sleep 1032')"
	await 'halted none none*'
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

@test "a stop that fails for want of the daemons does not block" {
	script teller 'case $1 in start) touch up ;; monitor) [ -e up ] || exit 7 ;;' \
		'stop) HOLDFAST_CLUSTERD_SOCKET=/run/none attrd_updater -n x -D || exit 1 ;; esac'
	start 'agent_name x' "agent_type ocf:$T/teller"
	await 'running*'
	ask tell halted stop_ms=600000
	await '@(halted*ended|blocked)*'
	rm "$T/up"
	[[ $(ask read) == 'halted none halt'* ]]
}

@test "an agent's monitors have their own time, and no init script is to hand over to systemd" {
	script patient 'case $1 in start) echo "$SYSTEMCTL_SKIP_REDIRECT$_SYSTEMCTL_SKIP_REDIRECT" >up ;; stop) rm up ;;' \
		'*) sleep 0.3; [ -e up ] || exit 7 ;; esac'
	start 'agent_name x' "agent_type ocf:$T/patient" 'agent_start_timeout 0.2' 'agent_halt_timeout 0.2'
	await '@(running|halted*ended|blocked)*'
	[ "$(<"$T/up")" = 11 ]
	halt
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

@test "the same holds if its stop says that all is well" {
	agent content 'kill "$(<pid)"; true'
	start 'agent_name x' 'agent_type heartbeat:content' 'agent_halt_timeout 2'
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
	[[ $(ask read) == 'halted start halt'* ]]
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
		start 'agent_name x' "agent_type ocf:$T/record" "agent_trust_stop $trust" 'agent_halt_timeout 2'
		await 'running*'
		if [ $trust = yes ]; then halt; else halt 'none halt'; fi
	done
}

xinetd_start() {
	inside sh -c 'mkdir -p /etc/xinetd.d; echo " disable = yes" >/etc/xinetd.d/hi'
	cp /bin/sleep "$T/xinetd"
	inside setsid -f nohup "$T/xinetd" 900 &>/dev/null 3>&-
	eventually inside pgrep -x xinetd
	OCF_ROOT=/usr/lib/ocf start 'agent_name x' 'agent_type ocf:heartbeat:Xinetd' 'agent_parameter service hi'
	await 'running*'
}

@test "S11: a service of xinetd is disabled though xinetd has ended first" {
	xinetd_start
	inside pkill -xf "$T/xinetd 900"
	halt
	inside grep -x ' disable = yes' /etc/xinetd.d/hi
}

@test "S11: also one whose file has lost its line for that" {
	xinetd_start
	inside sh -c 'printf "service hi\n{\n}\n" >/etc/xinetd.d/hi'
	inside pkill -xf "$T/xinetd 900"
	halt
	[ "$(inside cat /etc/xinetd.d/hi | xargs)" = 'service hi { disable = yes }' ]
}

@test "S11: what the stop after the killing leaves is killed too" {
	script late 'case $1 in start) touch on ;; monitor) [ -e on ] || exit 7 ;;' \
		'stop) [ "$(grep -c stop trace)" -gt 2 ] && setsid -f sleep 1002 && rm on ;; esac'
	start 'agent_name x' "agent_type ocf:$T/late"
	await 'running*'
	halt 'none halt'
	is_gone '(setsid -f )?sleep 1002'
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
	[ "$(paste -sd, "$T/ends")" = 'halted start halt ended,halted start here halt' ]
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
	for mode in sync async; do
		run -1 validate 'agent_name x' "agent_type ocf:$T/pgsql" "agent_parameter rep_mode $mode"
		[[ $output == *"rep_mode $mode needs"* && ! -e $T/asked ]]
	done
	for name in redis mysql mariadb galera; do
		script $name true
		validate 'agent_name x' "agent_type ocf:$T/$name"
		run -1 validate 'package_type promotable' 'agent_name x' "agent_type ocf:$T/$name"
		[[ $output == *"its replication needs Pacemaker"* ]]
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

@test "a monitor that is silent after a good stop leaves leftovers, and does not block" {
	script mute 'case $1 in start) : >up ;; stop) rm -f up ;; monitor) [ -e up ] || [ ! -e stuck ] || sleep 900; [ -e up ] || exit 7 ;; esac'
	export OCF_ROOT=/run/ocf
	inside install -Dt /run/ocf/resource.d/test "$T/mute"
	start 'agent_name x' 'agent_type ocf:test:mute' 'agent_monitor_timeout 2' 'agent_halt_timeout 30'
	await 'running*'
	touch "$T/stuck"
	ask tell halted
	await '@(halted*ended|blocked)*'
	rm "$T/stuck"
	[[ $(ask read) == 'halted none halt ended'*'its monitor does not answer in time'* ]]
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

@test "nor does one with an unknown status" { odd_monitor 'exit 124'; }

@test "nor one that is silent before the stop of a promotable copy" { odd_monitor 'sleep 900' 'package_type promotable'; }

@test "orphans that end after a good check do not hide its result" {
	script flood 'case $1 in' 'start) touch on ;;' 'stop) rm -f on ;;' 'monitor)' '[ -e on ] || exit 7' \
		'if rm flood.now; then' 'kill -STOP "$(<keeper)"' 'for i in {1..300}; do (true &); done' 'touch flooded' 'fi ;;' 'esac'
	start 'agent_name f' "agent_type ocf:$T/flood" 'agent_monitor_interval 0.1'
	await 'running*'
	keeper_pid >"$T/keeper"
	touch "$T/flood.now"
	eventually test -e "$T/flooded"
	eventually inside pgrep -r Z -P "$(<"$T/keeper")" -x holdfast-call
	inside kill -CONT "$(<"$T/keeper")"
	halt
	run ! logged 'has left no result'
}

@test "an init script that stumbles over the orphans of its daemon is asked again when they are killed" {
	script orphaned 'case $1 in start) setsid -f sleep 1081; touch on ;;' 'stop) ! pgrep -xf "sleep 1081" && rm -f on ;;' \
		'*) [ -e on ] || exit 3; [ ! -e dead ] ;; esac'
	inside install -Dt /etc/init.d "$T/orphaned"
	start 'agent_name x' 'agent_type lsb:orphaned'
	await 'running*'
	touch "$T/dead"
	halt '* halt'
	[ ! -e "$T/on" ]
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

@test "a promotion fails fast only if its agent was asked" {
	local memory=/run/holdfast/packages/$P/memory
	script shy 'case $1 in start) touch on ;; stop) rm -f on ;; promote) exit 1 ;; monitor) [ -e on ] || exit 7 ;; esac'
	for is_spared in 0 1; do
		start 'package_type promotable' 'agent_name x' "agent_type ocf:$T/shy" 'agent_fail_fast_enabled yes' 'agent_monitor_interval 900'
		await 'running*'
		# The keeper cannot write its memory, and so refuses.
		((!is_spared)) || inside mount --bind "$memory" "$memory"
		ask tell promoted
		await 'failing*promote*'
		((!is_spared)) || inside umount "$memory"
		inside jq -e ".is_spared == $is_spared" "/run/holdfast/packages/$P/report"
		ask tell halted
		await 'halted*ended*'
	done
}

@test "S1: nor a demotion; and a copy that is promoted and has failed is demoted before its stop" {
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

@test "S1: a copy whose monitor is silent may be promoted, and is demoted before its stop" {
	script slow 'case $1 in start) touch on ;; promote) echo 8 >role ;; demote) rm -f mute role ;; stop) rm -f on mute role ;;' \
		'monitor) [ ! -e mute ] || sleep 900; [ ! -e role ] || exit 8; [ -e on ] || exit 7 ;; esac'
	start 'package_type promotable' 'agent_name x' "agent_type ocf:$T/slow" 'agent_monitor_timeout 1' 'agent_monitor_interval 1'
	await 'running*'
	ask tell promoted
	await 'promoted*'
	touch "$T/mute"
	await 'failing*'
	ask tell halted
	await 'halted*ended*'
	[ "$(grep -oE 'demote|stop' "$T/trace" | tail -n 2 | paste -sd,)" = demote,stop ]
}

@test "S1: nor a stop after which the monitor says \"promoted, and failed\"" {
	script liar 'case $1 in start) touch on ;; stop) [ ! -e on ] || touch bad ;;' 'monitor) [ ! -e bad ] || exit 9; [ -e on ] || exit 7 ;; esac'
	start 'agent_name x' "agent_type ocf:$T/liar" 'agent_halt_timeout 2'
	await 'running*'
	halt 'none halt'
	logged 'it still runs'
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

@test "the agent pgsql sees no pid file that names a stranger, but that of its server stays" {
	local lines=('agent_name x' "agent_type ocf:$T/pgsql" "agent_parameter pgdata $T")
	script pgsql '[ ! -e postmaster.pid ] || touch seen' 'case $1 in start) touch on ;; stop) rm on ;; *) [ -e on ] || exit 7 ;; esac'
	echo 1 >"$T/postmaster.pid"
	start "${lines[@]}"
	await 'running*'
	halt
	[ ! -e "$T/seen" ]
	inside setsid -f env -C "$T" sleep 1097 &>/dev/null
	eventually pid_of 'sleep 1097'
	pid_of 'sleep 1097' >"$T/postmaster.pid"
	P=again
	start "${lines[@]}"
	await 'running*'
	halt
	inside kill "$(<"$T/postmaster.pid")"
	# By the file of one that has died, the next server finds its backends.
	eventually is_gone 'sleep 1097'
	start "${lines[@]}"
	await 'running*'
	halt
	[ -s "$T/postmaster.pid" ]
}

@test "nor is it called if that file cannot be removed" {
	script pgsql
	echo 1 >"$T/postmaster.pid"
	inside mount --bind "$T/postmaster.pid" "$T/postmaster.pid"
	start 'agent_name x' "agent_type ocf:$T/pgsql" "agent_parameter pgdata $T"
	await 'halted start*may name another process*'
	inside umount "$T/postmaster.pid"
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

@test "a pid file is refused that a link leads to a mount of its package" {
	script any
	ln -s mount "$T/link"
	ln -s link/run/pid "$T/pid"
	for file in link/pid pid; do
		run -1 validate 'fs_name tmpfs' 'fs_type tmpfs' "fs_directory $T/mount" \
			'agent_name x' "agent_type ocf:$T/any" "agent_parameter pidfile $T/$file"
		[[ $output == *'its pidfile leads into'* ]]
	done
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

@test "S11: a server that works on local files is stopped before the mount hides them" {
	script mysql 'case $1 in start) touch data/pid ;; stop) rm data/pid ;; *) [ -e data/pid ] || exit 7 ;; esac'
	mkdir "$T/data"
	touch "$T/data/pid"
	start 'fs_name tmpfs' 'fs_type tmpfs' "fs_directory $T/data" 'agent_name x' "agent_type ocf:$T/mysql"
	await 'running*'
	halt
	[ ! -e "$T/data/pid" ]
}

@test "S1: if that look hangs, the start ends with leftovers" {
	script mysql 'exec sleep 1096'
	mkdir -p "$T/data/local"
	start 'fs_name tmpfs' 'fs_type tmpfs' "fs_directory $T/data" 'agent_name x' "agent_type ocf:$T/mysql" \
		'agent_halt_timeout 1' 'agent_monitor_timeout 1'
	await 'halted start halt ended*may run already*'
	is_gone 'sleep 1096'
}

@test "a halt that cuts that look short has leftovers only if it had found something" {
	script mysql '[ -e "$1.ok" ] || exec sleep 1096'
	mkdir -p "$T/data/local"
	start 'fs_name tmpfs' 'fs_type tmpfs' "fs_directory $T/data" 'agent_name x' "agent_type ocf:$T/mysql"
	eventually pid_of 'sleep 1096'
	halt
	touch "$T/monitor.ok"
	start 'fs_name tmpfs' 'fs_type tmpfs' "fs_directory $T/data" 'agent_name x' "agent_type ocf:$T/mysql"
	eventually pid_of 'sleep 1096'
	halt '*'
	inside jq -e .has_leftovers==1 "/run/holdfast/packages/$P/report"
}

@test "an init script that misses its files before the mount is no stray" {
	script needy 'mountpoint -q data || exit 0' 'case $1 in start) touch on ;; stop) rm on ;; *) [ -e on ] || exit 3 ;; esac'
	inside install "$T/needy" /etc/init.d
	mkdir -p "$T/data/local"
	start 'fs_name tmpfs' 'fs_type tmpfs' "fs_directory $T/data" 'agent_name x' 'agent_type lsb:needy'
	await '@(running|halted)*'
	[[ $(ask read) == running* ]]
}

@test "S1: a stray that cannot be noted gives leftovers at once" {
	script mysql "mkdir /run/holdfast/packages/$P/stray.agent" '[ $1 = monitor ] || exec sleep 1096'
	mkdir -p "$T/data/local"
	start 'fs_name tmpfs' 'fs_type tmpfs' "fs_directory $T/data" 'agent_name x' "agent_type ocf:$T/mysql"
	await 'halted start halt ended*may run already*'
	logged 'cannot be noted'
}

@test "a stray that has stopped gives no leftovers, though a halt cuts the next look short" {
	script mysql 'case $1 in stop) rm data/pid ;; *) [ -e data/pid ] || exit 7 ;; esac'
	script nginx 'exec sleep 1096'
	mkdir -p "$T/data/local"
	touch "$T/data/pid"
	start 'fs_name tmpfs' 'fs_type tmpfs' "fs_directory $T/data" 'agent_name x' "agent_type ocf:$T/mysql" 'agent_name y' "agent_type ocf:$T/nginx"
	eventually pid_of 'sleep 1096'
	halt
}

# site PORT PID-FILE: sets `site` to the lines of a real nginx
site() {
	[ -x /usr/sbin/nginx ] || skip "needs nginx"
	[ -x /usr/lib/ocf/resource.d/heartbeat/nginx ] || skip "needs resource-agents"
	printf '%s\n' "pid $2;" "error_log $T/errors;" 'events {}' 'http { server {' "listen 127.0.0.1:$1;" 'return 200; } }' >"$T/$1.conf"
	site=("agent_name x$1" 'agent_type ocf:heartbeat:nginx' "agent_parameter configfile $T/$1.conf")
}

@test "a start spares the server of another package that has the same pid file" {
	local first
	inside mount --make-shared /run
	site 81 /run/nginx.id
	start "${site[@]}"
	await 'running*'
	first=$(inside cat /run/nginx.id)
	site 82 /run/nginx.id
	mkdir -p "$T/data/local"
	P=second start 'fs_name tmpfs' 'fs_type tmpfs' "fs_directory $T/data" "${site[@]}"
	P=second await '@(running|halted*ended)*'
	[[ $(P=second ask read) == 'halted start here none'*'names a process of another package'* ]]
	inside jq -e .is_spared==1 /run/holdfast/packages/second/report
	[ "$(inside cat /run/nginx.id)" = "$first" ]
	inside mount --make-private /run
	inside kill -0 "$first"
	# A stray beside it is still stopped.
	site 83 /run/third.pid
	inside nginx -c "$T/83.conf"
	P=third start "${site[@]}"
	P=third await '@(running|halted)*'
	P=third logged 'runs already, and is stopped first'
	P=third halt
	inside kill -0 "$first"
	halt
	site 81 /run/nginx.pid
	first=$(printf '%s\n' "${site[@]}")
	site 82 /run/nginx.pid
	P=both start "$first" "${site[@]}"
	P=both await 'halted start here none ended*names a process of another package or resource*'
}

@test "a monitor that changes its mind is not taken for the sight of another package's server" {
	start 'service_name s' "service_cmd /bin/sh -c 'echo \$\$ >/run/other.pid; exec sleep 1001'"
	eventually inside test -s /run/other.pid
	script mysql 'case $1 in start) touch on ;; stop) rm -f on ;;' '*) [ -e on ] || { mkdir once && exit 1; exit 7; } ;; esac'
	P=fickle start 'agent_name x' "agent_type ocf:$T/mysql"
	P=fickle await '@(running|halted)*'
	[[ $(P=fickle ask read) == running* ]]
	P=fickle halt
}

@test "the stop after a start that was cut short spares the process of another package" {
	start 'service_name s' "service_cmd /bin/sh -c 'echo \$\$ >/run/busy.pid; exec sleep 1044'"
	eventually pid_of 'sleep 1044'
	script nginx '! mkdir once || exec sleep 1043' 'pid=$(</run/busy.pid)' \
		'case $1 in stop) kill "$pid"; rm -f /run/busy.pid; true ;; *) kill -0 "$pid" || exit 7 ;; esac'
	# Nobody answers for this one.
	inside mkdir /run/silent
	inside setsid -f sh -c 'exec 5<>/dev/fuse; mount -i -t fuse -o fd=5,rootmode=40000,user_id=0,group_id=0 none /run/silent
		exec sleep 1039' &>/dev/null
	eventually pid_of 'sleep 1039'
	P=hasty start 'agent_name x' "agent_type ocf:$T/nginx" 'agent_disks_only yes'
	eventually pid_of 'sleep 1043'
	P=hasty halt
	inside kill "$(pid_of 'sleep 1039')"
	inside umount -lc /run/silent
	grep 'nginx stop' "$T/trace"
	[ "$(inside cat /run/busy.pid)" = "$(pid_of 'sleep 1044')" ]
}

@test "so does its last try, after the others have failed" {
	start 'service_name s' "service_cmd /bin/sh -c 'echo \$\$ >/run/twice.pid; exec sleep 1046'"
	eventually pid_of 'sleep 1046'
	script nginx '! mkdir once || exec sleep 1045' 'pid=$(</run/twice.pid)' \
		'case $1 in stop) kill "$pid"; exit 1 ;; *) [ "$(grep -c "nginx stop" trace)" -lt 3 ] || exit 7 ;; esac'
	P=twice start 'agent_name x' "agent_type ocf:$T/nginx" 'agent_disks_only yes'
	eventually pid_of 'sleep 1045'
	P=twice halt 'none halt'
	[ "$(grep -c 'nginx stop' "$T/trace")" = 3 ]
	pid_of 'sleep 1046'
}

@test "S11: a server that has started gets its stop, though a process of another package has restarted it" {
	script nginx 'pid=$(</run/mine.pid)' \
		'case $1 in start) sleep 1042 & echo $! >/run/mine.pid ;; stop) kill "$pid"; rm /run/mine.pid ;; *) kill -0 "$pid" || exit 7 ;; esac'
	script job 'kill "$(</run/mine.pid)"' 'sleep 1041 & echo $! >/run/mine.pid' 'wait; exec sleep 1001'
	start 'agent_name x' "agent_type ocf:$T/nginx" 'agent_monitor_interval 600'
	await 'running*'
	P=cron start 'service_name s' "service_cmd $T/job"
	eventually inside pgrep -F /run/mine.pid -xf 'sleep 1041'
	halt
	is_gone 'sleep 1041'
	P=cron halt
}

@test "an agent without a pid file of its own may read that of another package" {
	start 'service_name s' "service_cmd /bin/sh -c 'echo \$\$ >/run/inetd.pid; exec sleep 1040'"
	eventually pid_of 'sleep 1040'
	script entry 'case $1 in start) touch on ;; stop) rm on ;; *) [ -e on ] && kill -0 "$(</run/inetd.pid)" || exit 7 ;; esac'
	touch "$T/on"
	P=entry start 'agent_name x' "agent_type ocf:$T/entry"
	P=entry await '@(running|halted)*'
	P=entry logged 'stopped first'
	P=entry halt
}

@test "an agent that was never asked to start does not fail fast by its stop either" {
	script hung '[ "$(grep -c stop trace)" -lt 2 ] || case $1 in stop) exit 0 ;; *) exit 7 ;; esac' 'exec sleep 1049'
	start 'run_script_timeout 1' 'halt_script_timeout 1' 'agent_name x' "agent_type ocf:$T/hung" agent_{monitor,halt}_timeout\ 2
	await 'halted*ended*'
	inside jq -e '.is_spared == 1 and .is_halt_spared == 1' "/run/holdfast/packages/$P/report"
}

@test "an agent that was asked to start, and cannot work, is not spared from fail fast" {
	script unfit 'exit 5'
	start 'agent_name x' "agent_type ocf:$T/unfit"
	await 'halted start here*'
	inside jq -e .is_spared==0 "/run/holdfast/packages/$P/report"
	script broken '[ $1 != monitor ] || [ -e asked ] || exit 7' 'touch asked; exit 1'
	P=broken start 'agent_name x' "agent_type ocf:$T/broken"
	P=broken await 'halted start here halt*'
	inside jq -e .is_halt_spared==0 /run/holdfast/packages/broken/report
}
