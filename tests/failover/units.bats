#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# units.bats - units as resources, with a real systemd. It is a user's manager, in a control group of its own.
# shellcheck disable=SC2016

bats_require_minimum_version 1.5.0
load keeper

MOUNT=('agent_name srv' 'agent_type ocf:heartbeat:Filesystem' 'agent_parameter '{'device none','directory /srv','fstype tmpfs'})

unit() { printf '%s\n' '[Install]' WantedBy=default.target '[Service]' "${@:2}" | inside install -Dm644 /dev/stdin "/run/systemd/user/$1.service"; }

# unit_file NAME.KIND LINE...
unit_file() { printf '%s\n' "${@:2}" | inside install -m644 /dev/stdin "/run/systemd/user/$1"; }

setup_file() {
	box_up
	export GROUP PATH=/run/bin:$PATH
	GROUP=$(mktemp -d "$(findmnt -fno TARGET -t cgroup2 || echo /none)/units.XXXXXX") || skip "no control groups of version 2"
	inside install -D /dev/stdin /run/bin/systemctl <<-'END'
		#!/bin/sh
		[ "$1" != show ] || ! rm /run/stumble 2>/dev/null || exit 1
		[ ! -e /run/silent ] || exit 1
		[ ! -e /run/no-stop ] || [ "$1" != stop ] || exit 1
		while [ -e /run/hang ] && [ "$1" = show ]; do sleep 0.05; done
		HOME=/run/home XDG_RUNTIME_DIR=/run/home exec /bin/systemctl --user "$@"
	END
	inside mkdir -p /run/home /run/systemd/user
	inside ln -s user /run/systemd/system
	inside ln -s /run/home/systemd/units /run/systemd/units
	unit holdfast-handover Type=oneshot RemainAfterExit=yes ExecStart=/bin/true
	unit plain 'ExecStart=/bin/sleep 1001'
	unit later 'ExecStart=/bin/sleep 1003'
	unit enabled 'ExecStart=/bin/sleep 1006' '[Unit]' Wants=wanted.service
	unit wanted 'ExecStart=/bin/sleep 1006'
	unit called 'ExecStart=/bin/sleep 1005' '[Unit]' Requires=called.socket
	unit_file called.socket '[Socket]' ListenStream=/run/called
	unit each@ 'ExecStart=/bin/sleep 1008' StandardInput=socket KillSignal=SIGCONT
	unit_file each.socket '[Socket]' ListenStream=/run/each Accept=yes
	unit held 'ExecStart=/bin/sleep 1010' '[Unit]' StartLimitIntervalSec=0
	unit_file up.target '[Unit]' Upholds=held.service
	unit stubborn 'ExecStart=/bin/sleep 1001' '[Unit]' RefuseManualStop=yes
	inside ln -s plain.service /run/systemd/user/nickname.service
	unit slow Type=oneshot 'ExecStart=/bin/sleep 1011'
	unit back 'ExecStart=/bin/sleep 1012' '[Unit]' Wants=slow.service After=slow.service
	unit front 'ExecStart=/bin/sleep 1013' '[Unit]' Wants=back.service
	unit eager 'ExecStart=/bin/sleep 1007'
	unit_file eager.path '[Path]' PathExists=/run
	unit looping 'ExecStart=/bin/sleep 1004' Restart=always RestartSec=1h
	unit timed 'ExecStart=/bin/sleep 1001'
	unit_file timed.timer '[Install]' WantedBy=timers.target '[Timer]' OnActiveSec=1d
	unit leaky 'ExecStart=/bin/sh -c "sleep 1002 & exec sleep 1001"' KillMode=process
	unit deaf 'ExecStart=/bin/sleep 1001' KillSignal=SIGCONT TimeoutStopSec=infinity Restart=always
	unit botched Type=oneshot RemainAfterExit=yes ExecStart=/bin/true ExecStop=/bin/true ExecStop=/bin/false
	unit tidy Type=oneshot RemainAfterExit=yes ExecStart=/bin/true 'ExecStop=/bin/sleep 0.3' 'ExecStop=/bin/touch /run/tidied'
	unit needy 'ExecStart=/bin/sleep 1018' '[Unit]' Wants=botched.service After=botched.service
	unit login 'ExecStart=/bin/sleep 1001' PAMName=login
	unit unborn Type=oneshot RemainAfterExit=yes ExecStart=/bin/false
	unit masking RemainAfterExit=yes 'ExecStart=/bin/sleep 1001' ExecStop=/bin/true
	unit vanishing Type=oneshot RemainAfterExit=yes ExecStart=/bin/true ExecStop=/bin/true
	unit reloading Type=oneshot RemainAfterExit=yes ExecStart=/bin/true ExecStop=/bin/true 'ExecReload=-/bin/sleep 1019'
	unit bare Type=oneshot RemainAfterExit=yes ExecStart=/bin/true ExecStop=/bin/true EnvironmentFile=/run/bare
	unit edited Type=oneshot RemainAfterExit=yes ExecStart=/bin/true
	unit overruled Type=oneshot RemainAfterExit=yes ExecStart=/bin/true
	printf '%s\n' '[Service]' ExecStop= ExecStop=/bin/true | inside install -Dm644 /dev/stdin /run/systemd/user/overruled.service.d/zzz.conf
	unit jailed Type=oneshot RemainAfterExit=yes ExecStart=/bin/true ExecStop=/bin/true RootDirectory=/srv
	unit sloppy 'ExecStart=/bin/sleep 1017' ExecStop=/bin/false
	unit_file srv.mount '[Mount]' What=tmpfs Where=/srv Type=tmpfs
	unit umbrella Type=oneshot RemainAfterExit=yes ExecStart=/bin/true '[Unit]' Wants=part.service
	unit whole 'ExecStart=/bin/sleep 1001' '[Unit]' Wants=middle.service
	unit middle 'ExecStart=/bin/sleep 1021' '[Unit]' Wants=part.service PartOf=whole.service
	unit part 'ExecStart=/bin/sleep 1020' KillSignal=SIGCONT TimeoutStopSec=infinity \
		'[Unit]' 'PartOf=middle.service umbrella.service' 'Before=whole.service middle.service'
	unit leaning 'ExecStart=/bin/sleep 1022' KillSignal=SIGCONT TimeoutStopSec=infinity '[Unit]' Requires=later.service
	unit asking 'ExecStart=/bin/sleep 1022' KillSignal=SIGCONT TimeoutStopSec=infinity '[Unit]' Requisite=later.service RefuseManualStop=yes
	unit 'odd\x2djob' 'ExecStart=/bin/sleep 1024' '[Unit]' Wants=work.service
	unit work 'ExecStart=/bin/sleep 1023' KillSignal=SIGCONT TimeoutStopSec=3 '[Unit]' 'PartOf=odd\x2djob.service'
	unit boss 'ExecStart=/bin/sleep 1025' "ExecStartPost=/run/bin/systemctl start chore.path"
	unit chore 'ExecStart=/bin/sleep 1026'
	unit_file chore.path '[Unit]' BindsTo=boss.service '[Path]' PathExists=/run
	unit dud@ Type=oneshot ExecStart=/bin/false '[Unit]' Requires=later.service
	unit_file 'odd\x2djob.path' '[Unit]' PartOf=later.service '[Path]' PathExists=/run
	unit_file app.target '[Unit]' Wants=relay.path PropagatesStopTo=told.service
	unit told 'ExecStart=/bin/sleep 1030' KillSignal=SIGCONT TimeoutStopSec=2
	unit writer 'ExecStart=/bin/sleep 1027' '[Unit]' PartOf=app.target '[Install]' WantedBy= WantedBy=app.target
	unit relay 'ExecStart=/bin/sleep 1028' '[Unit]' PartOf=app.target StartLimitIntervalSec=0
	unit_file relay.path '[Path]' PathExists=/run
	unit fork@ 'ExecStart=/bin/sh -c "sleep 1029 &"' StandardInput=socket KillMode=process
	unit_file fork.socket '[Socket]' ListenStream=/run/fork Accept=yes
	unit gated 'ExecStart=/bin/sleep 1014'
	unit puller 'ExecStart=/bin/sleep 1015' '[Unit]' Wants=gated.service After=gated.service
	# As packaged writes it; see changes.bats.
	printf '%s\n' '[Unit]' 'AssertPathExists=|/run/holdfast/units/%n' "AssertPathExists=|!$HOLDFAST_STATE_DIR/cluster.conf" |
		inside install -Dm644 /dev/stdin /run/systemd/user/gated.service.d/zz-holdfast.conf
	inside setsid -f sh -c 'echo 0 >"$GROUP/cgroup.procs" && exec unshare --cgroup --mount sh -c "
		mount --bind $GROUP /sys/fs/cgroup &&
		exec env -i HOME=/run/home XDG_RUNTIME_DIR=/run/home /lib/systemd/systemd --user"'
	eventually inside test -S /run/home/systemd/private
	eventually inside systemctl enable --now enabled
	inside systemctl enable --now timed.timer
}

teardown_file() {
	box_down
	[ -z "${GROUP-}" ] || eventually find "$GROUP" -depth -type d -delete
}

@test "a unit is started, watched, restarted and stopped" {
	start 'systemd_unit plain.service' 'unit_restart 1' 'unit_monitor_interval 0.2'
	await 'running*'
	inside kill -KILL "$(eventually pid_of '/bin/sleep 1001')"
	await 'running none none alive up/1 '
	halt
	is_gone '/bin/sleep 1001'
}

@test "S11: a unit has stopped when its parts have, and one that only stands for them is refused" {
	run -1 validate 'systemd_unit umbrella'
	[[ $output == *'only stands for part.service'* ]]
	start 'systemd_unit whole'
	await 'running*'
	eventually pid_of '/bin/sleep 1020'
	ask tell halted stop_ms=4000
	await 'halted * ended*'
	is_gone '/bin/sleep 1020'
}

@test "S11: a unit that requires the package's unit does not outlast the stop" {
	start 'systemd_unit later'
	await 'running*'
	inside systemctl start leaning asking
	ask tell halted stop_ms=4000
	await 'halted * ended*'
	is_gone '/bin/sleep 1022'
}

@test "S11: what a part has started is stopped, also if its name is escaped" {
	start 'systemd_unit later'
	await 'running*'
	inside systemctl start 'odd\x2djob.path'
	eventually pid_of '/bin/sleep 1023'
	halt
	is_gone '/bin/sleep 1023'
}

@test "S11: a part that runs already is stopped before anything starts, and no trigger brings one back" {
	local stray
	inside systemctl enable --now writer
	stray=$(eventually pid_of '/bin/sleep 1027')
	start 'systemd_unit app.target'
	await 'running*'
	[ "$(eventually pid_of '/bin/sleep 1027')" != "$stray" ]
	eventually pid_of '/bin/sleep 1028'
	inside systemctl start told
	halt
	is_gone '/bin/sleep 1030'
	run -3 inside systemctl is-active relay.path relay writer
}

@test "S11: what a connection has left does not outlast the stop" {
	start 'systemd_unit fork.socket'
	await 'running*'
	inside python3 -c 'import socket; socket.socket(socket.AF_UNIX).connect("/run/fork")'
	eventually pid_of 'sleep 1029'
	halt
	is_gone 'sleep 1029'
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
	unit vendor Type=forking 'ExecStart=/bin/sh /srv/start now'
	inside systemctl daemon-reload
	for line in '	su - app -c daemon' 'cd /srv && docker run -d app'; do
		printf '%s\n' '#!/bin/bash -e' "$line" | inside install -D /dev/stdin /srv/start
		run -1 validate 'systemd_unit vendor'
		[[ $output == *'/srv/start:2: vendor'*'could then run twice'* ]]
	done
	# A package that is applied already starts all the same.
	unit applied 'ExecStart=/bin/sh /srv/start'
	printf '%s\n' '#!/bin/sh' 'exec sleep 1001' 'su app' | inside install /dev/stdin /srv/start
	inside systemctl daemon-reload
	start 'systemd_unit applied'
	halt
	printf '%s\n' '#!/bin/sh' '# no su here' 'echo "su is not needed"' 'runuser -u app daemon' |
		inside install /dev/stdin /srv/start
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

@test "a part is refused if it would start by itself, or could not be stopped" {
	unit door 'ExecStart=/bin/sleep 1001' '[Unit]' Requires=door.socket
	unit_file door.socket '[Unit]' RefuseManualStop=yes '[Socket]' ListenStream=/run/door
	unit_file stubborn.timer '[Timer]' OnActiveSec=1d
	unit guest@ 'ExecStart=/bin/sleep 1001' PAMName=login
	unit_file guest.socket '[Socket]' ListenStream=/run/guest Accept=yes
	unit host 'ExecStart=/bin/sleep 1001'
	unit lodger 'ExecStart=/bin/sleep 1001' '[Unit]' PartOf=host.service
	inside systemctl enable lodger
	run -1 validate 'systemd_unit door'
	[[ $output == *'door.socket has RefuseManualStop'* ]]
	run -1 validate 'systemd_unit stubborn.timer'
	[[ $output == *'stubborn.service has RefuseManualStop'* ]]
	run -1 validate 'systemd_unit guest.socket'
	[[ $output == *'has PAMName'* ]]
	run -1 validate 'systemd_unit host'
	[[ $output == *'lodger.service is enabled'* ]]
	unit lodger 'ExecStart=/bin/sleep 1001' '[Unit]' PartOf=host.service '[Install]' WantedBy= RequiredBy=default.target
	inside systemctl reenable lodger
	run -1 validate 'systemd_unit host'
	inside systemctl disable lodger
	[[ $output == *'default.target would start lodger.service'* ]]
	unit mounter 'ExecStart=/bin/sleep 1001' '[Unit]' PropagatesStopTo=srv.mount
	run -1 validate 'systemd_unit mounter'
	[[ $output == *'mount it by fs_name'* ]]
}

@test "a unit that triggers or upholds a part does not block the stop" {
	unit server 'ExecStart=/bin/sleep 1001'
	unit_file talk.socket '[Socket]' ListenStream=/run/talk Accept=yes
	unit talk@ ExecStart=/bin/cat StandardInput=socket '[Unit]' PartOf=server.service
	unit aide 'ExecStart=/bin/sleep 1031' '[Unit]' PartOf=server.service StartLimitIntervalSec=0
	unit_file aide.target '[Unit]' Upholds=aide.service
	start 'systemd_unit talk.socket' 'systemd_unit server'
	await 'running*'
	inside systemctl start aide.target
	eventually pid_of '/bin/sleep 1031'
	inside setsid -f timeout 90 sh -c 'while socat -u UNIX-CONNECT:/run/talk /dev/null; do :; done'
	eventually pid_of /bin/cat
	halt
	is_gone /bin/cat
	is_gone '/bin/sleep 1031'
}

@test "S11: the part of a later unit neither outlasts a failed start, nor runs ahead of its mount" {
	unit web 'ExecStart=/bin/sleep 1001' '[Unit]' Requires=broken.service After=broken.service
	unit broken ExecStartPre=/bin/false 'ExecStart=/bin/sleep 1001' '[Unit]' Wants=worker.service
	unit worker 'ExecStart=/bin/sleep 1032' KillSignal=SIGCONT TimeoutStopSec=infinity '[Unit]' PartOf=broken.service
	unit hasty 'ExecStart=/bin/sleep 1001' '[Unit]' Wants=worker.service
	start 'systemd_unit web' 'unit_halt_timeout 3' 'systemd_unit broken'
	await 'halted*ended*'
	is_gone '/bin/sleep 1032'
	start 'systemd_unit hasty' 'unit_halt_timeout 3' "${MOUNT[@]}" 'systemd_unit broken'
	await 'halted*ended*'
	logged 'comes before the mount srv'
	is_gone '/bin/sleep 1032'
}

@test "parts that have failed, as a client can leave them, do not fail a stop however many they are" {
	start 'systemd_unit later'
	await 'running*'
	run ! inside systemctl start "dud@$(printf %0220d 0)"{1..160}
	halt
}

@test "S11: the job of a part is stopped also after a crash, when systemd has forgotten that part" {
	start 'systemd_unit boss' 'unit_monitor_interval 0.2'
	await 'running*'
	eventually pid_of '/bin/sleep 1026'
	inside kill -KILL "$(pid_of '/bin/sleep 1025')"
	await '@(failing|halted)*'
	ask tell halted
	await 'halted * ended*'
	is_gone '/bin/sleep 1026'
}

@test "S1: a note of parts that cannot be read fails the stop" {
	start 'systemd_unit boss'
	await 'running*'
	note=/run/holdfast/packages/p$BATS_TEST_NUMBER/parts.0
	inside truncate -s 1 "$note"
	ask tell halted
	await 'blocked*'
	inside rm "$note"
	await 'halted * ended*'
}

@test "a unit that waits for its own restart has failed" {
	start 'systemd_unit looping' 'unit_monitor_interval 0.2'
	await 'running*'
	inside kill -KILL "$(eventually pid_of '/bin/sleep 1004')"
	await 'failing *waits for its Restart=*'
	halt 'service none'
}

@test "an enabled or unknown unit is refused" {
	inside touch /run/stumble
	validate 'systemd_unit plain'
	run -1 validate 'systemd_unit timed'
	[[ $output == *'timed.timer is enabled'* ]]
	run -1 validate 'systemd_unit wanted'
	[[ $output == *'enabled.service is enabled'* ]]
	run -1 validate 'systemd_unit stubborn'
	[[ $output == *RefuseManualStop* ]]
	run -1 validate 'systemd_unit masking'
	[[ $output == *'whether its stop commands have run'* ]]
	run -1 validate 'systemd_unit jailed'
	[[ $output == *'a root of its own'* ]]
	run -1 validate 'systemd_unit login'
	[[ $output == *PAMName* ]]
	run -1 validate 'systemd_unit nickname'
	[[ $output == *'alias of plain.service'* ]]
	run -1 validate 'systemd_unit front' "${MOUNT[@]}" 'systemd_unit back'
	[[ $output == *'comes before the mount srv'* ]]
	run -1 validate 'systemd_unit srv.mount'
	[[ $output == *'mount it by fs_name'* ]]
	run -1 validate 'systemd_unit nosuch'
	start 'systemd_unit enabled'
	await 'halted start here none ended*is enabled*'
}

@test "S11: an enabled unit is not pulled in and left running" {
	unit late 'ExecStart=/bin/sleep 1021'
	unit early 'ExecStart=/bin/sleep 1022' '[Unit]' Requires=late.service After=late.service
	inside systemctl daemon-reload
	start 'systemd_unit early' 'unit_restart 1' 'unit_monitor_interval 0.2' 'systemd_unit late'
	await 'running*'
	inside systemctl enable late
	inside kill -KILL "$(eventually pid_of '/bin/sleep 1022')"
	await '*late: *is enabled*'
	halt '*'
	is_gone '/bin/sleep 1021'
	inside systemctl start late
	start 'systemd_unit early' 'systemd_unit late'
	await 'halted start here none ended*late: it is enabled*'
	inside systemctl is-active late
	inside systemctl disable --now late
}

@test "the socket of a unit stops with it" {
	start 'systemd_unit called'
	await 'running*'
	inside systemctl is-active called.socket
	halt
	run -3 inside systemctl is-active called.socket
	start 'systemd_unit called.socket'
	await 'running*'
	inside systemctl start called
	halt
	is_gone '/bin/sleep 1005'
}

@test "S11: a trigger that the package names does not start the unit again after its stop" {
	start 'systemd_unit eager.path' 'unit_monitor_interval 900' 'systemd_unit eager' 'unit_restart 1' 'unit_monitor_interval 0.2'
	await 'running*'
	inside systemctl stop eager.path eager
	await 'running none none alive up/0 up/1 '
	eventually inside systemctl -q is-active eager.path
	halt
	is_gone '/bin/sleep 1007'
}

@test "S11: a unit that its trigger has started before its turn is stopped" {
	start 'systemd_unit eager.path' 'service_name s' 'service_cmd "/bin/sleep 1009"' 'service_ready_cmd /bin/false' \
		'service_start_timeout 900' 'systemd_unit eager'
	eventually pid_of '/bin/sleep 1007'
	halt
	is_gone '/bin/sleep 1007'
}

@test "S11: the services of a socket's connections are killed when all must end at once" {
	start 'systemd_unit each.socket' 'unit_halt_timeout 900'
	await 'running*'
	inside python3 -c 'import socket; socket.socket(socket.AF_UNIX).connect("/run/each")'
	eventually pid_of '/bin/sleep 1008'
	ask tell halted stop_ms=1
	PATIENCE=${PATIENCE:-30} await 'halted * ended*'
	is_gone '/bin/sleep 1008'
}

@test "a unit that runs already is stopped before anything starts; one that is upheld stays down" {
	local stray
	inside systemctl start held
	stray=$(eventually pid_of '/bin/sleep 1010')
	script pre
	start "external_pre_script $T/pre" 'systemd_unit held'
	await 'running*'
	inside systemctl start up.target
	logged 'held: is active before its turn'
	[ "$(eventually pid_of '/bin/sleep 1010')" != "$stray" ]
	halt
	is_gone '/bin/sleep 1010'
}

@test "S11: a halt takes back the start of a later unit that waits in systemd's queue" {
	start 'systemd_unit front' 'service_name s' 'service_cmd "/bin/sleep 1009"' 'service_ready_cmd /bin/false' \
		'service_start_timeout 900' 'systemd_unit back'
	eventually pid_of '/bin/sleep 1011'
	halt
	[ "$(inside systemctl show --property=Job back)" = Job= ]
	inside systemctl stop slow
}

@test "what systemd would leave running is killed" {
	start 'systemd_unit leaky'
	await 'running*'
	eventually pid_of 'sleep 1002'
	halt
	is_gone 'sleep 1002'
}

@test "what a unit with KillMode=process has left may save its data, and its kill fails no halt" {
	script saver 'trap "sleep 0.5; touch saved; exit" TERM' 'touch ready' 'for _ in {1..900}; do sleep 0.1 || true; done'
	unit saver "ExecStart=/bin/sh -c '$T/saver & exec sleep 1001'" KillMode=process
	unit stubborn 'ExecStart=/bin/sh -c "env --ignore-signal=TERM sleep 1161 & exec sleep 1001"' KillMode=process
	start 'systemd_unit saver'
	await 'running*'
	eventually test -e "$T/ready"
	halt
	[ -e "$T/saved" ]
	start 'systemd_unit stubborn' 'unit_halt_timeout 20'
	await 'running*'
	eventually pid_of 'sleep 1161'
	halt
	logged 'raise unit_halt_timeout'
	is_gone 'sleep 1161'
}

@test "so is what a stray has left, though the start of a mount has no deadline" {
	unit strayed 'ExecStart=/bin/sh -c "env --ignore-signal=TERM sleep 1162 & exec sleep 1001"' KillMode=process
	inside systemctl start strayed
	eventually pid_of 'sleep 1162'
	local stray
	stray=$(pid_of 'sleep 1162')
	start 'fs_name none' 'fs_type tmpfs' "fs_directory /run/$P" 'systemd_unit strayed' 'unit_halt_timeout 1'
	await 'running*'
	run ! inside kill -0 "$stray"
	inside pkill -KILL -xf 'sleep 1162' || true
	ask tell halted
	await 'halted * ended*'
}

@test "so is a stray whose stop has no deadline in systemd either" {
	unit endless 'ExecStart=/bin/sleep 1163' KillSignal=SIGCONT TimeoutStopSec=infinity
	inside systemctl start endless
	start 'fs_name none' 'fs_type tmpfs' "fs_directory /run/$P" 'systemd_unit endless' 'unit_halt_timeout 1'
	await 'running*'
	logged 'has not stopped within unit_halt_timeout'
	ask tell halted
	await 'halted * ended*'
}

@test "a unit gets its own stop, though it queues behind that of a foreign unit" {
	unit queued 'ExecStart=/bin/sleep 1001' "ExecStop=/bin/touch $T/saved"
	unit lagging 'ExecStart=/bin/sleep 1164' KillSignal=SIGCONT TimeoutStopSec=infinity '[Unit]' After=queued.service
	start 'systemd_unit queued' 'unit_halt_timeout 12'
	await 'running*'
	inside sh -ec 'systemctl start lagging; systemctl stop --no-block lagging'
	halt
	inside systemctl kill --signal=KILL lagging
	[ -e "$T/saved" ]
	logged 'out of turn'
}

@test "the log tells when systemd has killed a unit" {
	unit hurried 'ExecStart=/bin/sleep 1001' KillSignal=SIGCONT TimeoutStopSec=0.2
	start 'systemd_unit hurried'
	await 'running*'
	halt
	logged 'raise TimeoutStopSec='
}

@test "a unit that does not stop in time is killed" {
	start 'systemd_unit deaf' 'unit_halt_timeout 0.2'
	await 'running*'
	halt 'none halt timeout'
	is_gone '/bin/sleep 1001'
}

@test "S11: when all must end at once, a unit does not wait for the stop of a later one" {
	start 'systemd_unit plain' 'systemd_unit later' 'unit_halt_timeout 900'
	await 'running*'
	inside touch /run/hang
	ask tell halted stop_ms=1
	PATIENCE=${PATIENCE:-30} run eventually is_gone '/bin/sleep 1001'
	inside test ! -e /run/holdfast/units/plain.service || status=1
	inside rm /run/hang
	[ "$status" = 0 ]
	await 'halted * ended*'
}

@test "S11: a unit can be started only while its package has reached it, whoever asks" {
	start 'systemd_unit gated'
	await 'running*'
	halt
	run -1 inside systemctl start gated
	start 'service_name s' 'service_cmd "/bin/sleep 1009"' 'service_ready_cmd /bin/false' \
		'service_start_timeout 900' 'systemd_unit gated'
	eventually pid_of '/bin/sleep 1009'
	inside systemctl start puller
	is_gone '/bin/sleep 1014'
	halt
	inside systemctl stop puller
	# This machine is no node any more.
	mv "$HOLDFAST_STATE_DIR/cluster.conf" "$T"
	run inside systemctl start gated
	mv "$T/cluster.conf" "$HOLDFAST_STATE_DIR"
	[ "$status" = 0 ]
	inside systemctl stop gated
}

@test "S11: a failed ExecStop leaves something, if the unit has no process to show for its start" {
	start 'systemd_unit sloppy'
	await 'running*'
	halt
	logged 'ExecStop= has failed'
	start 'systemd_unit botched'
	await 'running*'
	ask tell halted
	await 'halted * halt ended*ExecStop= of botched has failed*'
	inside jq -e .has_leftovers==1 "/run/holdfast/packages/$P/report"
}

# Another program takes each free inode of /run.
hunger_begins() {
	inside mount -o remount,nr_inodes=2500 /run
	inside mkdir /run/fill
	inside setsid -f timeout 100 /usr/bin/python3 -S -c 'if 1:
		import os, sys, time
		while os.path.isdir("/run/fill"):
			try:
				os.mknod(f"/run/fill/{time.time_ns()}")
			except OSError:
				open(sys.argv[1], "w").close()
				time.sleep(0.002)' "$T/full" &>/dev/null 3>&-
	eventually test -e "$T/full"
}

hunger_ends() { inside sh -c 'mv /run/fill /run/filled && rm -r /run/filled; mount -o remount,nr_inodes=1000000 /run'; }
is_marked() { [ "$(inside stat -c %a "/run/holdfast/units/started/$1.service")" = 644 ]; }

@test "S11: the mark needs no free inode, neither at a restart nor for a unit that was edited" {
	unit hungry Type=oneshot RemainAfterExit=yes ExecStart=/bin/true
	inside systemctl daemon-reload
	start 'systemd_unit tidy' 'systemd_unit hungry'
	await 'running*'
	unit hungry Type=oneshot RemainAfterExit=yes ExecStart=/bin/true ExecStop=/bin/false
	inside systemctl daemon-reload
	ask tell running maintained=1
	inside touch /run/tidied
	hunger_begins
	run inside systemctl restart tidy
	is_marked tidy || status=1
	ask tell halted
	eventually is_marked hungry || status=1
	hunger_ends
	await 'halted * halt ended*ExecStop= of hungry has failed*'
	inside rm /run/tidied
	[ "$status" = 0 ]
}

@test "S1: a unit that cannot be marked leaves something, also if its stop is killed" {
	unit hidden Type=oneshot RemainAfterExit=yes ExecStart=/bin/true \
		"ExecStop=/bin/sh -c 'touch $T/stops; until test -e $T/go; do sleep 0.05; done'"
	inside systemctl daemon-reload
	start 'systemd_unit hidden'
	await 'running*'
	inside mount -t tmpfs -o nr_inodes=1 none /run/holdfast/units/started
	ask tell halted
	eventually test -e "$T/stops" && call_kill
	touch "$T/go"
	run await 'halted * halt ended*'
	inside umount /run/holdfast/units/started
	[ "$status" = 0 ]
}

# stopped_outside UNIT COMMAND...: that runs first
stopped_outside() {
	inside systemctl daemon-reload
	start "systemd_unit $1" 'unit_monitor_interval 0.2'
	await 'running*'
	"${@:2}"
	inside systemctl stop "$1"
	await 'failing*'
	ask tell halted
	await "halted * halt ended*"
	inside jq -e .has_leftovers==1 "/run/holdfast/packages/$P/report"
}

@test "S11: the keeper marks a unit whose own command cannot" {
	inside mkdir /run/blind
	unit blind Type=oneshot RemainAfterExit=yes WorkingDirectory=/run/blind 'ExecStart=/bin/rmdir /run/blind' ExecStop=/bin/false
	stopped_outside blind true
}

@test "a unit whose mounts may hide its mark is refused" {
	for line in TemporaryFileSystem=/run/holdfast BindPaths=/srv:/run/holdfast BindReadOnlyPaths=/run; do
		gains_stop hiding false "$line"
		run -1 validate 'systemd_unit hiding'
		[[ $output == *"has ${line%=*}="* ]]
	done
}

@test "S1: a unit is refused if it takes a killed ExecStop for a success" {
	for line in ExecStop{,Post}=-/bin/true SuccessExitStatus={SIGKILL,'5 143'}; do
		gains_stop lenient true "$line" ExecStop=/bin/true
		run -1 validate 'systemd_unit lenient'
		[[ $output == *'would count a killed stop command as a success'* ]]
	done
	gains_stop lenient true 'SuccessExitStatus=5 6' # as the unit of an init script has
	validate 'systemd_unit lenient'
}

@test "S1: one that begins to do so while it runs leaves something" {
	gains_stop mellow true
	start 'systemd_unit mellow' 'unit_halt_timeout 2'
	await 'running*'
	gains_stop mellow true 'ExecStop=-/bin/sleep 1062'
	ask tell halted
	await 'halted*ended*'
	inside jq -e .has_leftovers==1 "/run/holdfast/packages/$P/report"
	logged 'would count a killed stop command as a success'
}

gains_stop() {
	unit "$1" Type=oneshot RemainAfterExit=yes ExecStart=/bin/true "ExecStop=/bin/$2" "${@:3}"
	inside systemctl daemon-reload
}

@test "S1: a unit that has gained its ExecStop, and has stopped unwatched, leaves something" {
	unit gaining Type=oneshot RemainAfterExit=yes ExecStart=/bin/true
	stopped_outside gaining gains_stop gaining false
}

@test "S1: so does one whose new ExecStop is too long to read" {
	unit wordy Type=oneshot RemainAfterExit=yes ExecStart=/bin/true
	inside systemctl daemon-reload
	start 'systemd_unit wordy' 'systemd_unit plain'
	await 'running*'
	gains_stop wordy false 'ExecStop=/bin/true 192.0.2.1:/srv/export/'{1..300}
	halt '* halt'
	run ! logged 'ExecStop= of plain has failed'
}

@test "S11: one that cannot mark itself is marked though it runs before its turn" {
	unit usher 'ExecStart=/bin/sleep 1018' '[Unit]' Wants=ushered.service After=ushered.service
	inside mkdir /run/ushered
	gains_stop ushered false WorkingDirectory=/run/ushered 'ExecStart=/bin/rmdir /run/ushered' ExecStopPost=/bin/true \
		'[Unit]' PartOf=usher.service
	start 'systemd_unit usher' 'service_name s' 'service_cmd "/bin/sleep 1009"' 'service_ready_cmd /bin/false' \
		'service_start_timeout 900' 'systemd_unit ushered'
	eventually pid_of '/bin/sleep 1009'
	inside mkdir /run/ushered
	halt '* halt'
}

@test "S11: one that stops with a later unit is watched before that" {
	for ending in 'true:none none' 'false:* halt'; do
		unit "with${ending%:*}" Type=oneshot RemainAfterExit=yes ExecStart=/bin/true '[Unit]' PartOf=plain.service
		inside systemctl daemon-reload
		start "systemd_unit with${ending%:*}" 'systemd_unit plain'
		await 'running*'
		gains_stop "with${ending%:*}" "${ending%:*}" '[Unit]' PartOf=plain.service
		halt "${ending#*:}"
	done
}

@test "a drop-in that would keep the mark from being set is refused" {
	unit muted Type=oneshot RemainAfterExit=yes ExecStart=/bin/true ExecStop=/bin/true
	for line in ExecCondition= ExecStartPost= ExecStopPost=/bin/true; do
		printf '%s\n' '[Service]' "$line" | inside install -Dm644 /dev/stdin /run/systemd/user/muted.service.d/zzz.conf
		inside systemctl daemon-reload
		start 'systemd_unit muted'
		await "halted start here none ended*sets ${line%=*}=*"
	done
}

@test "S11: a start that fails or is cut short leaves something, unless ExecStopPost undoes it" {
	local ending post
	for ending in '/bin/false' '/bin/sleep 1063'; do
		for post in ':halt' 'ExecStopPost=/bin/false:halt' 'ExecStopPost=/bin/sleep 0.2:none'; do
			inside rm -f /run/begun
			unit halfway Type=oneshot RemainAfterExit=yes 'ExecStart=/bin/touch /run/begun' "ExecStart=$ending" \
				ExecStop=/bin/true "${post%:*}"
			inside systemctl daemon-reload
			start 'systemd_unit halfway' 'unit_start_timeout 900'
			eventually inside test -e /run/begun
			[ "$ending" = /bin/false ] || ask tell halted
			await "halted * ${post#*:} ended*"
			[ "${post#*:}" = none ] || await '*no ExecStopPost= of halfway has run to its end*'
		done
	done
}

@test "S11: a unit that is found in its start or reload, with no watch yet, is stopped and leaves something" {
	unit unready Type=oneshot RemainAfterExit=yes 'ExecStart=/bin/sleep 1064' ExecStop=/bin/true
	unit rereads Type=oneshot RemainAfterExit=yes ExecStart=/bin/true ExecStop=/bin/true 'ExecReload=/bin/sleep 1064'
	inside systemctl daemon-reload
	inside systemctl start rereads
	for job in start:unready reload:rereads; do
		inside systemctl "${job%:*}" --no-block "${job#*:}"
		eventually pid_of '/bin/sleep 1064'
		start "systemd_unit ${job#*:}" 'unit_start_timeout 900'
		await "halted * halt ended*"
		is_gone '/bin/sleep 1064'
		inside rm -r "/run/holdfast/packages/$P"
	done
}

@test "a unit that its ExecCondition keeps from starting leaves nothing" {
	gains_stop unwilling true ExecCondition=/bin/false
	start 'systemd_unit unwilling'
	await 'halted start* none ended*'
}

@test "S11: ExecStopPost is watched as ExecStop is, and stands in for none that has failed" {
	local lines
	for lines in 'true true:none none' 'true false:* halt' 'false true:* halt' ' false:* halt' ' true:none none'; do
		set -- "${lines%% *}" "${lines#* }"
		unit posted Type=oneshot RemainAfterExit=yes ExecStart=/bin/true "ExecStop=${1:+/bin/$1}" "ExecStopPost=/bin/${2%:*}"
		inside systemctl daemon-reload
		start 'systemd_unit posted'
		await 'running*'
		halt "${2#*:}"
	done
}

@test "S11: a unit whose file has gone leaves something" {
	start 'systemd_unit vanishing'
	await 'running*'
	inside rm /run/systemd/user/vanishing.service
	inside systemctl daemon-reload
	halt '* halt'
}

@test "S11: so does that of a unit that was pulled in before its turn" {
	start 'systemd_unit needy' 'service_name s' 'service_cmd "/bin/sleep 1009"' 'service_ready_cmd /bin/false' \
		'service_start_timeout 900' 'systemd_unit botched'
	eventually pid_of '/bin/sleep 1009'
	ask tell halted
	await 'halted * halt ended*ExecStop= of botched has failed*'
}

@test "S11: so does an ExecStop that systemd skips: during a reload, or for want of its environment" {
	start 'systemd_unit reloading'
	await 'running*'
	inside systemctl reload --no-block reloading
	eventually pid_of '/bin/sleep 1019'
	halt '* halt'
	inside touch /run/bare
	start 'systemd_unit bare'
	await 'running*'
	inside rm /run/bare
	halt '* halt'
	inside touch /run/bare
	start 'systemd_unit bare'
	await 'running*'
	halt
}

@test "S11: so does one that has failed in maintenance, though systemd has forgotten it" {
	start 'systemd_unit botched'
	await 'running*'
	ask tell running maintained=1
	inside systemctl stop botched
	inside systemctl daemon-reload
	inside systemctl reset-failed botched
	ask tell halted
	await 'halted * halt ended*ExecStop= of botched has failed*'
}

@test "S11: the watch on ExecStop follows the unit's file" {
	start 'systemd_unit edited'
	await 'running*'
	unit edited Type=oneshot RemainAfterExit=yes ExecStart=/bin/true ExecStop=/bin/false
	inside systemctl daemon-reload
	halt '* halt'
	unit edited 'ExecStart=/bin/sleep 1020'
	inside systemctl daemon-reload
	start 'systemd_unit edited' 'unit_monitor_interval 0.2'
	await 'running*'
	inside kill -KILL "$(eventually pid_of '/bin/sleep 1020')"
	await 'failing *'
	halt 'service none'
	start 'systemd_unit overruled'
	await 'halted start here none ended*a drop-in after*'
}

@test "a watch on ExecStop that was removed, as by systemctl revert, is put back for the stop" {
	start 'systemd_unit tidy'
	await 'running*'
	inside rm /run/systemd/system/tidy.service.d/zz-holdfast-undo.conf
	inside systemctl daemon-reload
	halt
	inside rm /run/tidied
}

@test "when all must end at once, ExecStop still undoes what a unit has done" {
	start 'systemd_unit tidy'
	await 'running*'
	ask tell halted stop_ms=1
	await 'halted none none ended*'
	inside test -e /run/tidied
}

@test "a later unit does not repeat what an earlier trigger requires" {
	unit once Type=oneshot 'ExecStart=/bin/sh -c "echo ran >>/run/once"' '[Unit]' DefaultDependencies=no
	unit_file ready.socket '[Unit]' Requires=once.service After=once.service '[Socket]' ListenStream=/run/ready
	unit ready 'ExecStart=/bin/sleep 1001'
	start 'systemd_unit ready.socket' 'systemd_unit plain'
	await 'running*'
	halt
	[ "$(inside cat /run/once)" = ran ]
}

@test "a timer whose job is a part comes back with the unit, if an earlier unit wants it" {
	unit shop 'ExecStart=/bin/sleep 1033'
	unit backup Type=oneshot ExecStart=/bin/true '[Unit]' Requisite=shop.service
	unit_file backup.timer '[Timer]' OnActiveSec=1d
	unit_file jobs.target '[Unit]' 'Wants=backup.timer shop.socket'
	unit_file shop.socket '[Socket]' ListenStream=/run/shop
	start 'systemd_unit jobs.target' 'systemd_unit shop' 'unit_restart 1' 'unit_monitor_interval 0.2'
	await 'running*'
	inside systemctl is-active backup.timer
	inside kill -KILL "$(eventually pid_of '/bin/sleep 1033')"
	await 'running none none alive up/0 up/1 '
	inside systemctl is-active backup.timer
	inside systemctl is-active shop.socket
	halt
	run -3 inside systemctl is-active backup.timer
	inside systemctl start jobs.target
	start 'systemd_unit shop'
	await 'running*'
	logged 'backup.timer: is off, though jobs.target wants it'
	halt
}

@test "an upholder is refused, and one that comes later and stops only with the unit does not fail the halt" {
	run -1 validate 'systemd_unit up.target' 'systemd_unit held'
	[[ $output == *'it upholds held.service'* ]]
	unit chief 'ExecStart=/bin/sleep 1034'
	unit deputy 'ExecStart=/bin/sleep 1035' '[Unit]' PartOf=chief.service StartLimitIntervalSec=0
	unit_file sub.target '[Unit]' Upholds=deputy.service PartOf=top.target
	unit_file top.target '[Unit]' Wants=sub.target
	start 'systemd_unit top.target' 'systemd_unit chief'
	await 'halted start* none ended*sub.target upholds deputy.service*'
	is_gone '/bin/sleep 1035'
	unit_file firm.target '[Unit]' Upholds=deputy.service PartOf=chief.service RefuseManualStop=yes
	start 'systemd_unit chief'
	await 'running*'
	inside systemctl start firm.target
	eventually pid_of '/bin/sleep 1035'
	halt
	is_gone '/bin/sleep 1035'
}

@test "when all must end at once, the stop of a timer does not cut off the ExecStop of a unit that requires it" {
	unit sweep Type=oneshot RemainAfterExit=yes ExecStart=/bin/echo 'ExecStop=/bin/sleep 1' 'ExecStop=/bin/touch /run/swept' \
		'[Unit]' Requires=round.timer
	unit round Type=oneshot ExecStart=/bin/true
	unit_file round.timer '[Unit]' PartOf=sweep.service '[Timer]' OnActiveSec=1d
	start 'systemd_unit sweep'
	await 'running*'
	ask tell halted stop_ms=1
	await 'halted*ended*'
	inside test -e /run/swept
}

@test "a restart that waits for another unit fails the package only after its timeouts" {
	unit first Type=oneshot 'ExecStart=/bin/sh -c "while [ -e /run/first ]; do sleep 0.1; done; sleep 2"'
	unit second 'ExecStart=/bin/sleep 1036' '[Unit]' After=first.service
	start 'systemd_unit second' 'unit_monitor_interval 0.2' 'unit_start_timeout 8' 'unit_halt_timeout 5'
	await 'running*'
	inside systemctl restart first second
	await 'running none none alive up/0 '
	inside touch /run/first
	inside systemctl restart --no-block first second
	await 'failing *still restarting*'
	halt 'service none'
	inside systemctl stop first
}

@test "a trigger that has ended fails its package" {
	start 'systemd_unit each.socket' 'unit_monitor_interval 0.2' 'systemd_unit plain'
	await 'running*'
	inside systemctl stop each.socket
	await 'failing *not active*'
	halt 'service none'
}

@test "S12: nothing restarts behind a unit that systemd is still starting" {
	unit store 'ExecStartPre=/bin/sh -c "while [ -e /run/store ]; do sleep 0.1; done"' 'ExecStart=/bin/sleep 1037'
	start 'systemd_unit store' 'systemd_unit later' 'unit_restart 1' 'unit_monitor_interval 0.2'
	await 'running*'
	inside touch /run/store
	inside systemctl restart --no-block store
	eventually is_gone '/bin/sleep 1037'
	inside kill -KILL "$(pid_of '/bin/sleep 1003')"
	await '*later starts when unit store is up*'
	is_gone '/bin/sleep 1003'
	inside rm /run/store
	await 'running none none alive up/0 up/1 '
	halt
}

@test "the slow stop of a foreign unit does not block the halt" {
	unit tardy 'ExecStart=/bin/sleep 1038' KillSignal=SIGCONT TimeoutStopSec=infinity '[Unit]' After=gated.service Upholds=gated.service
	start 'systemd_unit gated'
	await 'running*'
	inside systemctl start tardy
	run -1 validate 'systemd_unit gated'
	[[ $output == *'tardy.service upholds it'* ]]
	halt
	inside systemctl kill --signal=KILL tardy
	unit tardier 'ExecStart=/bin/sleep 1039' KillSignal=SIGCONT TimeoutStopSec=infinity '[Unit]' After=plain.service
	start 'systemd_unit plain' 'unit_halt_timeout 900'
	await 'running*'
	inside sh -c 'systemctl start tardier && systemctl stop --no-block tardier'
	ask tell halted
	eventually inside sh -c 'systemctl list-jobs | grep -q "plain.*waiting"'
	# Nor after a kill, which comes here before the stop would go on out of turn.
	ask tell halted stop_ms=4000
	await 'halted * ended*'
	inside systemctl kill --signal=KILL tardier
}

@test "a systemd that is silent for a while fails neither a check nor a stop" {
	unit_file idle.target '[Unit]'
	start 'systemd_unit idle.target' 'unit_monitor_interval 0.2' 'unit_monitor_timeout 5' 'systemd_unit later'
	await 'running*'
	inside touch /run/silent
	PATIENCE=${PATIENCE:-40} run await 'running*waits for systemd*'
	inside rm /run/silent
	[ "$status" = 0 ]
	await 'running none none alive up/0 up/0 '
	inside touch /run/silent
	inside setsid -f sh -c 'sleep 8; rm /run/silent'
	halt
}

@test "a last unit that hangs in its restart fails" {
	unit stuck 'ExecStartPre=/bin/sh -c "while [ -e /run/stuck ]; do sleep 0.1; done"' 'ExecStart=/bin/sleep 1041' TimeoutStartSec=infinity
	start 'systemd_unit stuck' 'unit_monitor_interval 2' 'unit_start_timeout 6' 'unit_halt_timeout 5'
	await 'running*'
	inside touch /run/stuck
	inside systemctl restart --no-block stuck
	await 'failing *still restarting*'
	halt 'service none'
}

@test "S12: nothing has its first start behind a unit that systemd is restarting" {
	unit store 'ExecStartPre=/bin/sh -c "while [ -e /run/store ]; do sleep 0.1; done"' 'ExecStart=/bin/sleep 1037'
	unit mid 'ExecStartPre=/bin/sh -c ": >/run/mid; while [ -e /run/mid ]; do sleep 0.1; done"' 'ExecStart=/bin/sleep 1040'
	start 'systemd_unit store' 'unit_monitor_interval 900' 'systemd_unit mid' 'systemd_unit later'
	eventually inside test -e /run/mid
	inside touch /run/store
	inside systemctl restart --no-block store
	inside rm /run/mid
	await 'starting * up/0 up/0 down/0 *waits for systemd*'
	is_gone '/bin/sleep 1003'
	inside rm /run/store
	await 'running none none alive up/0 up/0 up/0 '
	halt
}

@test "a unit that has crashed does not count as restarting while systemd waits for its child" {
	unit parent 'ExecStart=/bin/sh -c "sleep 1043 & exec /bin/sleep 1042"' KillSignal=SIGCONT TimeoutStopSec=infinity
	start 'systemd_unit parent' 'unit_halt_timeout 900'
	await 'running*'
	inside kill -KILL "$(eventually pid_of '/bin/sleep 1042')"
	await 'failing *has ended by itself*'
	inside kill -KILL "$(pid_of 'sleep 1043')"
	halt 'service none'
}

@test "S11: a unit is stopped if the child that starts it is killed" {
	unit orphan 'ExecStart=/bin/sleep 1040' 'ExecStartPost=/bin/sleep 1041'
	start 'systemd_unit orphan'
	eventually pid_of '/bin/sleep 1041'
	inside systemctl enable orphan
	inside sh -c 'kill -KILL $(ps -o ppid= -p $(pgrep -f "systemctl --user start.* orphan$"))'
	await 'halted start here none ended*'
	inside systemctl disable orphan
	is_gone '/bin/sleep 1040'
}

@test "S1: an ExecStop that its timeout cuts short leaves something, also if it exits with 0" {
	unit hasty Type=oneshot RemainAfterExit=yes ExecStart=/bin/true TimeoutStopSec=1 \
		"ExecStop=/bin/sh -c 'trap \"exit 0\" TERM; sleep 1042 & wait'"
	start 'systemd_unit hasty'
	await 'running*'
	ask tell halted
	await 'halted * halt ended*ExecStop= of hasty has failed*'
}

@test "a unit is refused if the boot pulls it or its part in, though nothing is enabled" {
	unit far 'ExecStart=/bin/sleep 1001' '[Unit]' PartOf=distant.service OnSuccess=heir.service
	unit distant 'ExecStart=/bin/sleep 1001'
	unit heir 'ExecStart=/bin/sleep 1001'
	unit owner 'ExecStart=/bin/sleep 1001'
	unit near 'ExecStart=/bin/sleep 1001' '[Unit]' Wants=far.service PartOf=owner.service
	printf '%s\n' '[Unit]' Wants=near.service | inside install -Dm644 /dev/stdin /run/systemd/user/basic.target.d/near.conf
	inside systemctl daemon-reload
	run -1 validate 'systemd_unit far'
	[[ $output == *'near.service would start it at each boot'* ]]
	run -1 validate 'systemd_unit distant'
	[[ $output == *'near.service would start far.service at each boot'* ]]
	run -1 validate 'systemd_unit heir'
	[[ $output == *'far.service would start it at each boot'* ]]
	inside install /bin/true /etc/init.d/far
	run -1 validate 'agent_name x' 'agent_type lsb:far'
	[[ $output == *'would start far at each boot'* ]]
	run -1 validate 'systemd_unit owner'
	[[ $output == *'basic.target would start near.service at each boot'* ]]
}

@test "S11: a unit that runs already, and does not stop, leaves something" {
	unit clinging 'ExecStart=/bin/sleep 1043'
	inside systemctl start clinging
	inside touch /run/no-stop
	start 'systemd_unit clinging'
	await 'halted start*'
	inside rm /run/no-stop
	inside systemctl stop clinging
	inside jq -e .has_leftovers==1 "/run/holdfast/packages/$P/report"
}

@test "S11: so does one whose stop hangs" {
	inside systemctl start deaf
	script first '[ $1 != monitor ] || exit 7'
	start 'agent_name x' "agent_type ocf:$T/first" 'systemd_unit deaf'
	eventually inside sh -c 'systemctl is-active deaf | grep deactivating'
	ask tell halted stop_ms=20000
	await 'halted*'
	inside systemctl kill --signal=KILL deaf
	inside jq -e .has_leftovers==1 "/run/holdfast/packages/$P/report"
}

@test "a file system is refused that has a mount unit, but not one that is only mounted" {
	unit_file mnt.mount '[Mount]' What=tmpfs Where=/mnt Type=tmpfs
	run -1 validate 'fs_name tmpfs' 'fs_type tmpfs' 'fs_directory /mnt'
	[[ $output == *'mnt.mount has tmpfs on /mnt'* ]]
	start 'fs_name tmpfs' 'fs_type tmpfs' 'fs_directory /run/own-mount'
	await 'running*'
	validate 'fs_name tmpfs' 'fs_type tmpfs' 'fs_directory /run/own-mount'
}

@test "a unit that fails to start is told with the result of systemd" {
	start 'systemd_unit unborn'
	await 'halted start*the result "exit-code"*'
}

@test "S11: the unit of an agent's server is refused or stopped, unless the agent runs another instance" {
	local redis=('agent_name x' "agent_type ocf:$T/redis")
	unit redis-server 'ExecStart=/bin/sleep 1044' Restart=always RestartSec=1h
	server redis
	inside systemctl enable --now redis-server
	run -1 validate "${redis[@]}"
	[[ $output == *'would start redis-server at each boot'* ]]
	validate "${redis[@]}" 'agent_parameter config /srv/redis.conf'
	inside systemctl disable redis-server
	text "${redis[@]}" | inside holdfast-keeper --probe | grep 'unit redis-server is active'
	inside install -D /dev/null /run/holdfast/units/redis-server.service
	start "${redis[@]}"
	await 'running*'
	halt
	pid_of '/bin/sleep 1044'
	inside rm /run/holdfast/units/redis-server.service
	inside systemctl kill redis-server
	eventually inside sh -c 'systemctl is-active redis-server | grep activating'
	start "${redis[@]}"
	await 'running*'
	[ "$(inside systemctl is-active redis-server)" = inactive ]
}

# server NAME: an agent that sees only its own file
server() { script "$1" 'case $1 in start) touch on ;; stop) rm -f on ;; monitor) [ -e on ] || exit 7 ;; esac'; }

@test "S11: the socket of a server's idle unit ends before the first resource, and its other parts stay" {
	unit dovecot 'ExecStart=/bin/sleep 1047'
	unit indexer 'ExecStart=/bin/sleep 1046' '[Unit]' PartOf=dovecot.service
	unit_file dovecot.socket '[Socket]' ListenStream=/run/mail.sock
	server dovecot
	script first '! /run/bin/systemctl is-active dovecot.socket'
	inside systemctl daemon-reload
	inside systemctl start dovecot.socket indexer
	text 'agent_name x' "agent_type ocf:$T/dovecot" | inside holdfast-keeper --probe | grep 'dovecot.socket is active'
	start "external_pre_script $T/first" 'agent_name x' "agent_type ocf:$T/dovecot"
	await '@(running|halted)*'
	halt
	pid_of '/bin/sleep 1046'
	inside systemctl start dovecot.socket
	inside install -D /dev/null /run/holdfast/units/dovecot.socket
	start 'agent_name x' "agent_type ocf:$T/dovecot"
	await 'running*'
	inside systemctl is-active dovecot.socket
}

@test "S11: a server's unit ends with all its processes if the start fails before its agent" {
	unit mariadb 'ExecStart=/bin/sh -c "sleep 1045 & exec sleep 1052"' KillMode=process
	unit early Type=oneshot ExecStart=/bin/false '[Unit]' Wants=mariadb.service After=mariadb.service
	server mysql
	start 'systemd_unit early' 'agent_name x' "agent_type ocf:$T/mysql"
	await 'halted start here none ended*'
	is_gone 'sleep 1045'
}

@test "S11: a server's unit that was pulled in ends with the agent, also if its stop hangs" {
	unit slapd 'ExecStart=/bin/sleep 1048' "ExecStop=/bin/sh -c '[ ! -e $T/hangs ] || sleep 1049'" TimeoutStopSec=1h
	unit wanting 'ExecStart=/bin/sleep 1050' '[Unit]' Wants=slapd.service After=slapd.service
	server slapd
	for _ in 1 2; do
		start 'agent_name x' "agent_type ocf:$T/slapd" 'agent_halt_timeout 2' 'agent_monitor_timeout 1' 'systemd_unit wanting'
		await 'running*'
		halt '*'
		is_gone '/bin/sleep 1048'
		touch "$T/hangs"
	done
}

@test "S11: a server's unit that refuses its stop gives leftovers; one that a package runs is spared" {
	unit apache2 Type=oneshot RemainAfterExit=yes ExecStart=/bin/true '[Unit]' RefuseManualStop=yes
	server apache
	unit puller Type=oneshot ExecStart=/bin/false '[Unit]' Wants=apache2.service After=apache2.service
	unit rival Type=oneshot RemainAfterExit=yes ExecStart=/bin/true '[Unit]' Conflicts=apache2.service
	start 'systemd_unit puller' 'agent_name x' "agent_type ocf:$T/apache"
	await 'halted*ended*'
	inside jq -e .has_leftovers==1 "/run/holdfast/packages/$P/report"
	inside systemctl start rival
	start 'agent_name x' "agent_type ocf:$T/apache"
	await 'running*'
	inside systemctl start apache2
	halt 'none halt'
	inside jq -e .has_leftovers==1 "/run/holdfast/packages/$P/report"
	start 'agent_name x' "agent_type ocf:$T/apache"
	await '@(running|halted*ended)*'
	inside jq -e .has_leftovers==1 "/run/holdfast/packages/$P/report"
	inside install -D /dev/null /run/holdfast/units/apache2.service
	touch "$T/on"
	start 'agent_name x' "agent_type ocf:$T/apache"
	await 'halted start here none*a package runs this server*'
	[ -e "$T/on" ]
}

@test "the start of an agent spares the unit of another package that has the same pid file" {
	unit portal "ExecStart=/bin/sh -c 'echo \$\$\$\$ >/run/portal.pid; exec sleep 1045'"
	script nginx 'pid=$(</run/portal.pid)' 'case $1 in stop) kill "$pid" ;; monitor) kill -0 "$pid" || exit 7 ;; esac'
	start 'systemd_unit portal'
	await 'running*'
	eventually pid_of 'sleep 1045'
	P=second start 'agent_name x' "agent_type ocf:$T/nginx" 'agent_parameter configfile /etc/other.conf'
	P=second await 'halted*ended*'
	[[ $(P=second ask read) == *'names a process of another package'* ]]
	pid_of 'sleep 1045'
	# Without a permit it is a stray.
	inside rm /run/holdfast/units/portal.service
	P=second start 'agent_name x' "agent_type ocf:$T/nginx" 'agent_parameter configfile /etc/other.conf'
	P=second await 'halted*ended*'
	is_gone 'sleep 1045'
}

@test "S1: no server starts while systemd does not tell of its unit" {
	script systemctl '[[ $* != *nginx* ]]'
	server nginx
	PATH=$T:$PATH start 'agent_name x' "agent_type ocf:$T/nginx"
	await 'halted start here none*does not tell whether nginx runs*'
}

@test "S11: the start and the halt wait for the parts that stop with a server's unit" {
	unit nginx Type=oneshot RemainAfterExit=yes ExecStart=/bin/true '[Unit]' 'Wants=worker.service flusher.service'
	unit flusher Type=oneshot RemainAfterExit=yes ExecStart=/bin/true 'ExecStop=/usr/bin/flock /run/work true' TimeoutStopSec=1h \
		'[Unit]' PartOf=nginx.service Before=worker.service
	unit worker 'ExecStart=/usr/bin/flock -F /run/work /bin/sleep 1053' KillSignal=SIGCONT TimeoutStopSec=1h '[Unit]' PartOf=flusher.service Before=nginx.service
	server nginx
	inside systemctl daemon-reload
	inside systemctl start nginx
	start 'fs_name tmpfs' 'fs_type tmpfs' "fs_directory $T/data" 'agent_name x' "agent_type ocf:$T/nginx"
	eventually inside sh -c 'systemctl is-active worker | grep deactivating'
	halt '*'
	inside jq -e .has_leftovers==1 "/run/holdfast/packages/$P/report"
	inside systemctl kill worker
	start 'agent_name x' "agent_type ocf:$T/nginx"
	await 'running*'
	inside systemctl start nginx
	ask tell halted stop_ms=4000
	await 'halted*ended*'
	is_gone '/bin/sleep 1053'
}

@test "S11: the unit of the init script NAME.sh is NAME.service" {
	unit shop 'ExecStart=/bin/sleep 1054' Restart=always
	agent shop.sh 'kill "$(<pid)"'
	inside systemctl enable --now shop
	run -1 validate 'agent_name x' 'agent_type lsb:shop.sh'
	[[ $output == *'at each boot'* ]]
	inside systemctl disable shop
	start 'agent_name x' 'agent_type lsb:shop.sh'
	await 'running*'
	is_gone '/bin/sleep 1054'
}
