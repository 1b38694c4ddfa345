#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# units.bats - the unit driver against a real systemd: a user's manager in its own control group.
# systemd.bats has what needs packaged or a boot.
# shellcheck disable=SC2016

bats_require_minimum_version 1.5.0
load keeper

# unit_file NAME.KIND LINE...
unit_file() { printf '%s\n' "${@:2}" | inside install -Dm644 /dev/stdin "/run/systemd/user/$1"; }

# unit NAME LINE...: a service. Units are loaded on first use, so each test has names of its own.
unit() { unit_file "$1.service" '[Install]' WantedBy=default.target '[Service]' "${@:2}"; }

# refused UNIT PATTERN
refused() {
	run -1 validate "systemd_unit $1" "${@:3}"
	echo "$output"
	# shellcheck disable=SC2053
	[[ $output == *$2* ]]
}

runs() {
	start "$@"
	await 'running*'
}

ONESHOT=(Type=oneshot RemainAfterExit=yes)

setup_file() {
	box_up
	export GROUP PATH=/run/bin:$PATH
	GROUP=$(mktemp -d "$(findmnt -fno TARGET -t cgroup2 || echo /none)/units.XXXXXX") ||
		skip "no control groups of version 2"
	inside install -D /dev/stdin /run/bin/systemctl <<-'END'
		#!/bin/sh
		HOME=/run/home XDG_RUNTIME_DIR=/run/home exec /bin/systemctl --user "$@"
	END
	inside mkdir -p /run/home /run/systemd/user
	inside ln -s user /run/systemd/system
	inside ln -s /run/home/systemd/{units,private} /run/systemd
	unit holdfast-handover "${ONESHOT[@]}" ExecStart=/bin/true
	inside setsid -f sh -c 'echo 0 >"$GROUP/cgroup.procs" && exec unshare --cgroup --mount sh -c "
		mount --bind $GROUP /sys/fs/cgroup &&
		exec env -i HOME=/run/home XDG_RUNTIME_DIR=/run/home /lib/systemd/systemd --user"'
	eventually inside systemctl start default.target
}

teardown_file() {
	box_down
	[ -z "${GROUP-}" ] || eventually find "$GROUP" -depth -type d -delete
}

@test "a unit is started, monitored, restarted and stopped, and has a permit only while it runs" {
	unit 'odd\x2dname' 'ExecStart=/bin/sleep 1001'
	runs 'systemd_unit odd\x2dname' 'unit_restart 1' 'unit_monitor_interval 0.2'
	inside test -e '/run/holdfast/units/odd\x2dname.service'
	inside kill -KILL "$(eventually pid_of '/bin/sleep 1001')"
	await 'running none none alive up/1 '
	halt
	is_gone '/bin/sleep 1001'
	inside test ! -e '/run/holdfast/units/odd\x2dname.service'
}

@test "a failed start names the result of systemd" {
	unit unborn "${ONESHOT[@]}" ExecStart=/bin/false
	start 'systemd_unit unborn'
	await 'halted start*none ended*the result "exit-code"*'
}

@test "a unit that waits for its own Restart= has failed" {
	unit looping 'ExecStart=/bin/sleep 1002' Restart=always RestartSec=1h
	runs 'systemd_unit looping' 'unit_monitor_interval 0.2'
	inside systemctl kill looping
	await '@(failing|halted) *auto-restart*'
	halt 'service none'
	[ "$(inside systemctl is-active looping)" = inactive ]
}

@test "neither a restart by the admin nor a re-execution of systemd fails a unit" {
	unit upgraded 'ExecStartPre=/bin/sleep 1' 'ExecStart=/bin/sleep 1003'
	runs 'systemd_unit upgraded' 'unit_monitor_interval 0.1'
	inside systemctl restart upgraded
	inside systemctl daemon-reexec
	await 'running none none alive up/0 '
	halt
}

@test "a unit that runs before its package is not adopted" {
	local before
	unit early 'ExecStart=/bin/sleep 1004'
	inside systemctl start early
	before=$(eventually pid_of '/bin/sleep 1004')
	text 'systemd_unit early' | inside holdfast-keeper --probe | grep 'unit early is active'
	runs 'systemd_unit early'
	[ "$(eventually pid_of '/bin/sleep 1004')" != "$before" ]
}

@test "S11: a later unit that was pulled in does not outlast a failed start" {
	unit back 'ExecStart=/bin/sleep 1005' "ExecStartPost=/bin/touch $T/pulled"
	unit front Type=oneshot ExecStart=/bin/false '[Unit]' Wants=back.service After=back.service
	start 'systemd_unit front' 'systemd_unit back'
	await 'halted start*ended*'
	[ -e "$T/pulled" ]
	is_gone '/bin/sleep 1005'
}

@test "S11: processes that a stop leaves get SIGTERM, and later SIGKILL" {
	script saver 'trap "sleep 0.3; touch saved; exit" TERM' 'env --ignore-signal=TERM sleep 1006 &' \
		'for _ in {1..900}; do sleep 0.1 || true; done'
	unit leaky "ExecStart=/bin/sh -c '$T/saver & exec sleep 1007'" KillMode=process
	runs 'systemd_unit leaky' 'unit_halt_timeout 8'
	eventually pid_of 'sleep 1006'
	halt
	[ -e "$T/saved" ]
	is_gone 'sleep 1006'
}

@test "S11: a unit that does not stop in time is killed, with its members" {
	local deaf=(KillSignal=SIGCONT TimeoutStopSec=infinity Restart=always)
	unit deaf 'ExecStart=/bin/sleep 1008' "${deaf[@]}" '[Unit]' Wants=member.service
	unit member 'ExecStart=/bin/sleep 1009' "${deaf[@]}" '[Unit]' PartOf=deaf.service
	runs 'systemd_unit deaf' 'unit_halt_timeout 0.5'
	eventually pid_of '/bin/sleep 1009'
	halt 'none halt timeout'
	is_gone '/bin/sleep 100[89]'
}

@test "S11: the job of a timer and the connections of a socket stop with them" {
	unit job Type=oneshot 'ExecStart=/bin/sleep 1010'
	unit_file job.timer '[Timer]' OnActiveSec=1ms AccuracySec=1ms
	unit each@ 'ExecStart=/bin/sleep 1011' StandardInput=socket
	unit_file each.socket '[Socket]' ListenStream=/run/each Accept=yes
	runs 'systemd_unit job.timer' 'systemd_unit each.socket'
	inside python3 -c 'import socket; socket.socket(socket.AF_UNIX).connect("/run/each")'
	eventually pid_of '/bin/sleep 1010'
	eventually pid_of '/bin/sleep 1011'
	halt
	is_gone '/bin/sleep 101[01]'
}

@test "the socket of a unit stops with it, and a unit that it only pulls in does not" {
	unit called 'ExecStart=/bin/sleep 1012' '[Unit]' Requires=called.socket Wants=shared.service
	unit shared 'ExecStart=/bin/sleep 1013'
	unit_file called.socket '[Socket]' ListenStream=/run/called
	runs 'systemd_unit called'
	halt
	[ "$(inside systemctl is-active called.socket shared | xargs)" = 'inactive active' ]
}

@test "the hanging stop of a foreign unit neither blocks the halt nor gets that unit killed" {
	unit base 'ExecStart=/bin/sleep 1014'
	unit foreign 'ExecStart=/bin/sleep 1015' KillSignal=SIGCONT TimeoutStopSec=infinity \
		'[Unit]' {Requires,After}=base.service
	runs 'systemd_unit base' 'unit_halt_timeout 6'
	inside systemctl start foreign
	halt
	is_gone '/bin/sleep 1014'
	pid_of '/bin/sleep 1015'
}

@test "when all must end at once, ExecStop= still undoes what a unit has done" {
	unit tidy "${ONESHOT[@]}" ExecStart=/bin/true "ExecStop=/bin/touch $T/tidied"
	runs 'systemd_unit tidy'
	ask tell halted stop_ms=1
	await 'halted none none ended*'
	[ -e "$T/tidied" ]
}

@test "S11: a failed ExecStop= is an unclean stop, if no process shows what the unit has done" {
	unit sloppy 'ExecStart=/bin/sleep 1016' ExecStop=/bin/false
	runs 'systemd_unit sloppy'
	halt
	unit botched "${ONESHOT[@]}" ExecStart=/bin/true ExecStop=/bin/true ExecStop=/bin/false
	runs 'systemd_unit botched'
	ask tell halted
	await 'halted * halt ended*stop commands of botched have failed*'
}

@test "S11: a failed start is an unclean stop, unless ExecStopPost= has undone it" {
	local half=("${ONESHOT[@]}" ExecStart=/bin/false ExecStop=/bin/true)
	unit undone "${half[@]}" ExecStopPost=/bin/true
	start 'systemd_unit undone'
	await 'halted start*none ended*'
	unit half "${half[@]}"
	start 'systemd_unit half'
	await 'halted start* halt ended*'
}

@test "S11: a unit is refused if systemd would start it without the cluster" {
	unit enabled 'ExecStart=/bin/sleep 1017'
	unit timed 'ExecStart=/bin/sleep 1017'
	unit_file timed.timer '[Install]' WantedBy=timers.target '[Timer]' OnActiveSec=1d
	unit generated 'ExecStart=/bin/sleep 1017'
	inside systemctl enable enabled
	inside systemctl enable --now timed.timer
	inside systemctl enable --runtime generated
	refused enabled 'enabled.service is enabled'
	refused timed 'timed.timer is enabled'
	refused generated 'is enabled in /run'
	start 'systemd_unit enabled'
	await 'halted start here none ended*is enabled*'
}

@test "S11: a unit is refused if the keeper could not monitor or stop it" {
	unit plain 'ExecStart=/bin/sleep 1018'
	inside ln -s plain.service /run/systemd/user/nickname.service
	unit stubborn 'ExecStart=/bin/sleep 1018' '[Unit]' RefuseManualStop=yes
	unit login 'ExecStart=/bin/sleep 1018' PAMName=login
	unit umbrella "${ONESHOT[@]}" ExecStart=/bin/true '[Unit]' Wants=part.service
	unit part 'ExecStart=/bin/sleep 1018' '[Unit]' PartOf=umbrella.service
	unit_file srv.mount '[Mount]' What=tmpfs Where=/srv Type=tmpfs
	validate 'systemd_unit '{plain,part}
	refused nosuch unknown
	refused nickname 'alias of plain.service'
	refused stubborn RefuseManualStop
	refused login PAMName
	refused umbrella 'only stands for part.service'
	refused srv.mount 'mount it by fs_name'
	refused plain 'comes before the mount srv' 'agent_name srv' \
		'agent_type ocf:heartbeat:Filesystem' \
		'agent_parameter '{'device none','directory /srv','fstype tmpfs'}
}

@test "S11: a unit is refused whose command leaves it for a session" {
	local command
	for command in '/bin/su - postgres -c postgres' '/bin/sh -c "cd /; exec su app -c app"' '/sbin/runuser app -lc app' \
		'/sbin/start-stop-daemon --start --exec /bin/su' '/usr/bin/sudo -u app -Hi app' '/usr/bin/systemd-run --scope app' \
		'/sbin/runuser -l app -c "python3 -u app"' '/usr/bin/sudo -D /srv --chroot=/srv --login app' '@/bin/su app -c app'; do
		unit leaver "ExecStart=$command"
		inside systemctl daemon-reload
		run -1 validate 'systemd_unit leaver'
		[[ $output == *'would leave it'*'use User='* ]]
	done
	unit stayer 'ExecStart=/sbin/runuser -u app -- app -l --language su' 'ExecStartPost=/bin/su app -c true'
	unit other 'ExecStart=/usr/bin/sudo -u app /bin/app -i'
	unit npm 'ExecStart=/bin/sh -c "cd /srv/docker && exec npm start"'
	unit guest 'ExecStart=/usr/bin/systemd-nspawn --keep-unit -bD /srv'
	validate 'systemd_unit '{stayer,other,npm,guest}
}

@test "S11: a unit is refused whose start script calls su or starts a container" {
	local line
	unit vendor Type=forking 'ExecStart=/bin/sh /var/lib/start now'
	inside systemctl daemon-reload
	for line in '	su - app -c daemon' 'cd /srv && docker run -d app'; do
		printf '%s\n' '#!/bin/bash -e' "$line" | inside install -D /dev/stdin /var/lib/start
		run -1 validate 'systemd_unit vendor'
		[[ $output == *'/var/lib/start:2: vendor'*'could then run twice'* ]]
	done
	# A package that has been applied still starts.
	printf '%s\n' '#!/bin/sh' 'false && su - app' 'sleep 1019 &' | inside install /dev/stdin /var/lib/start
	run -1 validate 'systemd_unit vendor'
	runs 'systemd_unit vendor'
	printf '%s\n' '#!/bin/sh' '# no su here' 'echo "su is not needed"' 'runuser -u app daemon' |
		inside install /dev/stdin /var/lib/start
	validate 'systemd_unit vendor'
}

@test "S11: a container is refused that would outlast a kill" {
	local command
	for command in '/usr/bin/podman run --cgroups=no-conmon -d app' '/bin/sh -c "nm-online --quiet && docker compose up"' \
		'/usr/bin/podman --root /srv run --cgroups=split app' '@/usr/bin/podman web run app' \
		'/usr/bin/systemd-nspawn -bD /srv' '/usr/bin/lxc-start -F -n x'; do
		unit boxed "ExecStart=$command"
		inside systemctl daemon-reload
		run -1 validate 'systemd_unit boxed'
		[[ $output == *'would outlast a kill'* ]]
	done
	unit carrier 'ExecStart=/bin/sleep 1001' '[Unit]' PropagatesStopTo=boxed.service
	run -1 validate 'systemd_unit carrier'
	[[ $output == *'container of boxed.service'* ]]
	unit composed Type=oneshot RemainAfterExit=yes 'ExecStartPre=/usr/bin/docker compose up -d' 'ExecStop=/usr/bin/docker compose down'
	validate 'service_name t' 'service_cmd "echo docker wait app"' 'service_name u' 'service_cmd "echo --user docker run"'
	run -1 validate 'agent_name a' 'agent_type ocf:heartbeat:docker' 'agent_parameter run_opts --restart=always'
	[[ $output == *'use agent_restart'* ]]
	run -1 validate 'agent_name a' 'agent_type ocf:heartbeat:podman' 'agent_parameter reuse yes'
	[[ $output == *'remove reuse'* ]]
	run -1 validate 'service_name s' 'service_cmd "podman run --replace app"'
	run -1 validate 'systemd_unit composed'
	[[ $output == *'would outlast a kill'* ]]
	run -1 validate 'service_name s' 'service_cmd "set -u;(docker run app)"'
	[[ $output == *'would outlast a kill'* ]]
}

@test "a file system is refused that has a mount unit, but not one that is only mounted" {
	unit_file mnt.mount '[Mount]' What=tmpfs Where=/mnt Type=tmpfs
	run -1 validate 'fs_name tmpfs' 'fs_type tmpfs' 'fs_directory /mnt'
	[[ $output == *'mnt.mount has tmpfs on /mnt'* ]]
	start 'fs_name tmpfs' 'fs_type tmpfs' 'fs_directory /run/own-mount'
	await 'running*'
	validate 'fs_name tmpfs' 'fs_type tmpfs' 'fs_directory /run/own-mount'
}

@test "S11: the unit of an agent's server is stopped before a mount hides its files" {
	mkdir "$T/data"
	unit mariadb 'ExecStart=/bin/sleep 1061' "ExecStop=/bin/touch $T/data/saved"
	inside systemctl start mariadb
	script mysql 'case $1 in start) touch on ;; stop) rm -f on ;; *) [ -e on ] || exit 7 ;; esac'
	runs 'fs_name tmpfs' 'fs_type tmpfs' "fs_directory $T/data" 'agent_name x' "agent_type ocf:$T/mysql"
	is_gone '/bin/sleep 1061'
	inside test ! -e "$T/data/saved"
	halt
	[ -e "$T/data/saved" ]
}
