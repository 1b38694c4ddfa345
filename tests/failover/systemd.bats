#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# systemd.bats - two machines as the README makes them: installed, and under a real systemd. Each test begins with db on a.
# shellcheck disable=SC2016

bats_require_minimum_version 1.5.0
load cluster

# unit NAME LINE...: on both machines. It tells of its start and stop on the shared disk.
unit() {
	local node
	for node in a b; do
		printf '%s\n' '[Service]' 'ExecStart=/bin/sleep 900' "${@:2}" \
			'ExecStartPost=/bin/sh -c "echo start %N %H >>/run/db/trace"' \
			'ExecStop=/bin/sh -c "echo stop %N %H >>/run/db/trace"' >"$NODES/$node/units/$1.service"
	done
}

setup_file() {
	export BATS_NO_PARALLELIZE_WITHIN_FILE=true
	BATS_TEST_TMPDIR=$BATS_FILE_TMPDIR nodes_setup
	[ -w "$(findmnt -fno TARGET -t cgroup2)" ] || skip "no control groups of version 2"
	[ "$(grep -cwE "fuse|loop-control" /proc/misc)" = 2 ] || skip "needs FUSE and loop devices"
	[[ $HOLDFAST_BUILD != */build-san ]] || skip "the sandboxes of the units have no room for a sanitizer"
	MAKEFLAGS=${HOLDFAST_MAKEFLAGS:-} flock "$HOLDFAST_BUILD" make -s -C "$BATS_TEST_DIRNAME/../.." DESTDIR="$PWD/root" \
		PREFIX=/usr/local install
	nodes up 2 --systemd "$PWD/root" --lock tgtd --shared db --reboot
	unit back 'ExecStartPre=/bin/sh -c "while [ -e /run/slow ]; do : >/run/waits; sleep 0.1; done"'
	unit front
	printf '%s\n' '[Service]' 'ExecStart=/bin/sleep 901' >"$NODES/a/units/handed.service"
	# The sandbox of clusterd has a /proc of its own, in which the host's processor shows.
	on a holdfast cluster create a=10.13.1.1 b=10.13.1.2 --lock "$(nodes url lock)" --guard db=/dev/shared/db \
		--watchdog-proof --token-file "$PWD/token" &
	eventually test -s token
	on b holdfast cluster join 10.13.1.1 --token-file "$PWD/token"
	wait $!
	on a holdfast package add db --fs /dev/shared/db:/run/db --address 10.13.1.100 --unit back --unit front
}

setup() {
	# shellcheck disable=SC2034 # for said
	log_from=$(($(wc -l <"$NODES/log") + 1))
	package_is a db '.on == ["a"]' || eventually on a holdfast package move db a
	runs_on a db
	on a sh -c ': >/run/db/trace && sync /run/db/trace'
}

teardown() {
	[ -z "${BATS_TEST_COMPLETED-}" ] || return 0
	said
	for node in a b; do journalctl --directory "$NODES/$node/journal" --lines 60; done
	tail -n 30 "$NODES"/?/state/packages/*.log
}

# traced NODE LINES: in this test, joined by commas
traced() {
	run on "$1" paste -sd, /run/db/trace
	echo "$output"
	[ "$output" = "$2" ]
}

# reboots NODE: in order, and until it is back
reboots() {
	on "$1" systemctl --no-wall reboot || true
	eventually has_said "$1: boots"
	whole a b
	run ! has_said 'reset by'
}

@test "S11: systemd starts a unit only where its package runs, also at a boot" {
	on b systemctl revert front
	run ! on b systemctl start front
	[[ $output == *Assertion* ]]
	on b systemctl add-wants multi-user.target front
	reboots b
	[ "$(on b systemctl show -p AssertResult -p ActiveState front | sort | xargs)" = \
		'ActiveState=inactive AssertResult=no' ]
	[ "$(on b systemctl show --value -p AssertTimestampMonotonic front)" != 0 ]
	on b systemctl disable front
}

@test "the start condition of a unit goes with its package" {
	local drop_ins=/etc/systemd/system.attached
	unit spare
	on a holdfast package add spare --set auto_run=no --unit spare
	eventually on b test -e $drop_ins/spare.service.d/zz-holdfast.conf
	on a holdfast package remove --yes spare
	eventually on b sh -c "! grep -r spare $drop_ins && test ! -e $drop_ins/spare.service.d"
	eventually on b sh -c '! systemctl show -p DropInPaths spare | grep holdfast'
}

@test "S5: what a stopped unit has not delivered never arrives; that of a running unit does" {
	local port
	cp "$BATS_TEST_DIRNAME/unread.py" "$NODES/a/run/"
	for port in 7001 7002; do
		on a systemd-run --collect python3 /run/holdfast/unread.py peer /run $port
		eventually on a test -e /run/$port.ready
	done
	on a systemd-run --unit other python3 /run/holdfast/unread.py sender /run 7002
	printf '%s\n' '[Service]' 'ExecStart=python3 /run/holdfast/unread.py sender /run 7001' >"$NODES/a/units/sender.service"
	on a systemctl daemon-reload
	on a holdfast package add sender --node a --unit sender
	eventually on a test -e /run/7001.sent -a -e /run/7002.sent
	on a holdfast package stop sender
	on a touch /run/go
	eventually on a test -s /run/7001.end -a -s /run/7002.end
	on a rm /run/go
	on a systemctl stop other
	on a holdfast package remove sender --yes
	[ "$(on a cat /run/7001.end /run/7002.end)" = $'reset\nall' ]
}

@test "status reports a unit that runs outside its package" {
	printf '%s\n' '[Service]' ExecStartPost= ExecStop= | on b install -Dm644 /dev/stdin /run/systemd/system/front.service.d/stray.conf
	on b sh -c 'systemctl daemon-reload && cd /run/holdfast/units && touch front.service && systemctl start front && rm front.service'
	is_told() { [[ $(on a holdfast status) == *'its unit front runs on b too'* ]]; }
	eventually is_told
	on b sh -c 'systemctl stop front && systemctl revert front'
	whole a b
}

@test "the empty control group that set-property makes on a standby holds up no move" {
	printf '%s\n' '[Unit]' After=front.service '[Service]' 'ExecStart=/bin/sleep 902' >"$NODES/b/units/follower.service"
	on b sh -ec 'systemctl daemon-reload; systemctl start follower; systemctl set-property --runtime front TasksMax=500'
	[[ $(on b systemctl show -p ControlGroup front) == *=/* ]]
	on a holdfast package move db b
	run ! grep 'front.*outside its package' "$NODES/b/state/packages/db.log"
	on b systemctl stop follower
}

@test "no user can list a folder in which the daemons make files" {
	[ -z "$(on a find /run/holdfast /var/lib/holdfast/ ! -path /run/holdfast -type d -perm /044 | tee /dev/stderr)" ]
}

@test "S11: an init script that hands its daemon to systemd does not start" {
	printf '%s\n' '#!/bin/sh' 'exec systemctl "$1" handed' | on a install /dev/stdin /etc/init.d/handed
	run -1 on a holdfast package add old --node a --agent lsb:handed
	[[ $output == *'has had systemd start handed'* ]]
	run ! on a systemctl is-active handed
	on a holdfast package stop old
	on a holdfast package remove --yes old
}

@test "a restart ends no service though systemd takes longer than the lease" {
	local slow=/run/systemd/system/watchdogd.service.d/slow.conf
	printf '%s\n' '[Service]' 'ExecStartPre=/bin/sleep 12' | on a install -Dm644 /dev/stdin $slow
	on a systemctl daemon-reexec
	on a systemctl restart watchdogd lockd packaged clusterd
	on a rm $slow
	on a systemctl daemon-reload
	whole a b
	runs_on a db
	traced a ''
	[ "$(on a pgrep -x clusterd)" = "$(on a systemctl show --value -p MainPID clusterd)" ]
}

hands_over() {
	local since
	since=$(date +@%s)
	reboots a
	runs_on b db
	run ! journalctl --directory "$NODES/b/journal" --since "$since" --grep 'lost: a'
	traced b 'stop front a,stop back a,start back b,start front b'
}

# drop_in UNIT LINE...: on a, until its reboot
drop_in() {
	printf '%s\n' '[Service]' "${@:2}" | on a install -Dm644 /dev/stdin "/run/systemd/system/$1.service.d/test.conf"
	on a systemctl daemon-reload
}

@test "a stop of clusterd hands over, though packaged was stopped first and lockd has crashed" {
	drop_in front 'ExecStop=/bin/systemctl kill --kill-whom=main --signal=KILL lockd'
	on a systemctl stop packaged
	on a timeout 60 systemctl stop clusterd
	runs_on b db
	for daemon in lockd packaged; do on a systemctl is-active $daemon; done
	on a rm /run/systemd/system/front.service.d/test.conf
	on a systemctl daemon-reload
	on a systemctl start clusterd
	whole a b
	traced b 'stop front a,stop back a,start back b,start front b'
	run ! has_said 'reset by'
}

has_stopped() { [ "$(on a systemctl is-active clusterd)" = inactive ]; }
has_no_jobs() { [ -z "$(on a systemctl list-jobs --no-legend)" ]; }

@test "a stop of clusterd hands over, though clusterd crashes twice meanwhile" {
	drop_in front 'ExecStop=/usr/bin/pkill -KILL -x clusterd' 'ExecStop=/bin/sleep 12'
	drop_in back 'ExecStop=/usr/bin/pkill -KILL -x clusterd'
	on a systemctl stop --no-block clusterd
	runs_on b db
	eventually has_stopped
	run ! has_said 'reset by'
	is_alone() { ! on a systemctl is-active holdfast-revive@clusterd; }
	eventually is_alone
	on a rm /run/systemd/system/{front,back}.service.d/test.conf
	on a systemctl daemon-reload
	on a systemctl start clusterd
	whole a b
	traced b 'stop front a,stop back a,start back b,start front b'
}

# comes_back DAEMON: on a, after a crash
comes_back() {
	local old
	old=$(on a pgrep -ox "$1")
	on a kill -KILL "$old"
	is_new() { [ "$(on a systemctl is-active "$1")" = active ] && ! on a kill -0 "$old"; }
	eventually is_new "$1"
}

@test "a daemon that crashes is restarted while a unit behind it stops, also if it is to stop next" {
	printf '%s\n' '[Unit]' 'After=lockd.service clusterd.service' '[Service]' Type=oneshot RemainAfterExit=yes TimeoutStopSec=infinity \
		'ExecStop=/bin/sh -c "until rm /run/go 2>/dev/null; do sleep 0.1; done"' | on a install -m644 /dev/stdin /run/systemd/system/behind.service
	on a systemctl daemon-reload
	on a systemctl start behind
	on a systemctl stop --no-block behind
	comes_back clusterd
	comes_back lockd
	drop_in clusterd 'ExecStartPre=+/bin/sh -c "! mkdir /run/failed-once"'
	comes_back clusterd
	on a systemctl stop --no-block clusterd
	comes_back clusterd
	whole a b
	traced a ''
	on a touch /run/go
	runs_on b db
	eventually has_no_jobs
	on a systemctl start clusterd
	whole a b
	run ! has_said 'reset by'
}

@test "a stop that comes while a crashed clusterd starts again hands over" {
	drop_in clusterd 'ExecStartPre=+/bin/sh -c "! mkdir /run/starts || exec sleep 900"'
	on a pkill -KILL -x clusterd
	eventually on a test -e /run/starts
	on a systemctl stop clusterd
	runs_on b db
	eventually has_stopped
	run ! has_said 'reset by'
	on a systemctl start clusterd
	whole a b
	traced b 'stop front a,stop back a,start back b,start front b'
}

@test "a reboot hands over in the order of the package, though daemons are down, crash, and time out" {
	drop_in clusterd TimeoutStopSec=1
	drop_in front 'ExecStop=/bin/systemctl kill --kill-whom=main --signal=KILL packaged' 'ExecStop=/bin/sleep 4'
	drop_in back 'ExecStop=/usr/bin/pkill -KILL -x clusterd'
	drop_in packaged 'ExecStartPre=/bin/sh -c "! mkdir /run/once"'
	on a systemctl stop packaged
	on a systemctl kill --kill-whom=main --signal=USR1 lockd
	eventually on a sh -c '[ "$(systemctl is-active lockd)" = inactive ]'
	hands_over
}

@test "a clusterd that cannot be loaded puts the restart off, and a reboot hands over then" {
	local old
	old=$(on a pgrep -x clusterd)
	on a sh -c 'sed s/libjansson.so/libmissing.so/ /usr/local/sbin/clusterd | install /dev/stdin /run/broken'
	on a nsenter --mount --target "$old" mount --bind /run/broken /usr/local/sbin/clusterd
	on a systemctl restart --no-block clusterd
	eventually journalctl --directory "$NODES/a/journal" --grep 'would not start.*libmissing'
	on a kill -0 "$old"
	hands_over
}

@test "a reboot hands over after a restart whose start has failed" {
	drop_in clusterd Environment=CLUSTERD_OPTIONS=--typo
	run ! on a systemctl restart clusterd
	hands_over
}

@test "at a reboot what agents rely on outlasts the handover" {
	local unit
	for unit in docker needed; do
		printf '%s\n' '[Service]' Type=oneshot RemainAfterExit=yes \
			"ExecStop=/bin/sh -c '[ -S /run/holdfast/clusterd.sock ] || touch $PWD/$unit.late'" |
			on a install -m644 /dev/stdin "/run/systemd/system/$unit.service"
	done
	printf '%s\n' '[Unit]' After=needed.service | on a install -m644 /dev/stdin /run/systemd/system/resource-agents-deps.target
	on a systemctl daemon-reload
	on a systemctl start docker needed holdfast-pre.target
	for unit in libpod-1 session-c9; do
		on a systemd-run --scope --unit $unit systemctl show -p Before $unit.scope | grep holdfast-handover
	done
	hands_over
	ls docker.late needed.late
}

@test "an engine that is slow to start does not hold up the unit for the handover" {
	printf '%s\n' '[Service]' Type=oneshot 'ExecStart=/bin/sleep 903' | on a install -m644 /dev/stdin /run/systemd/system/libvirt-guests.service
	on a systemctl daemon-reload
	on a systemctl stop holdfast-handover
	on a systemctl start --no-block libvirt-guests holdfast-handover
	on a holdfast package add guest --node a -- sleep 904
	on a systemctl is-active holdfast-handover
	on a test -L /run/systemd/units/invocation:holdfast-handover.service
	on a systemctl stop libvirt-guests
	on a holdfast package stop guest
}

# gap_open: all daemons of a are restarted, and their start waits for slow.service
gap_open() {
	printf '%s\n' '[Unit]' 'Before=watchdogd.service packaged.service' '[Service]' Type=oneshot 'ExecStart=/bin/sleep 902' |
		on a install -m644 /dev/stdin /run/systemd/system/slow.service
	on a systemctl restart --no-block slow watchdogd lockd packaged clusterd
	eventually on a sh -c '[ "$(systemctl is-active watchdogd lockd packaged clusterd | sort -u)" = inactive ]'
}

@test "a stand-in does not end for a successor that has gone, and a reboot in that gap hands over" {
	local stand_in
	gap_open
	stand_in=$(on a pgrep -x clusterd)
	on a sh -c "kill -STOP $stand_in; sh -c 'kill -USR1 $stand_in'; kill -CONT $stand_in"
	eventually nodes ask a status
	[ "$(on a pgrep -x clusterd)" = "$stand_in" ]
	hands_over
}

@test "a start goes on when systemd executes itself anew" {
	on b touch /run/slow
	on a holdfast package move db b &
	eventually on b test -e /run/waits
	on b systemctl daemon-reexec
	on b sh -c 'rm /run/slow; systemctl start back; rm /run/waits'
	wait $!
	traced b 'stop front a,stop back a,start back b,start front b'
}

@test "a reboot during the start of a unit is no failure of its package" {
	on b touch /run/slow
	on a holdfast package move db b &
	eventually on b test -e /run/waits
	reboots b
	wait $! || true
	runs_on a db
	traced a 'stop front a,stop back a,start back a,start front a'
	run ! grep 'has failed' "$NODES/b/state/packages/db.log"
}

@test "after a power failure the package moves, and the machine returns by itself" {
	nodes power off a
	runs_on b db
	traced b 'start back b,start front b'
	nodes power on a
	whole a b
}

@test "S11: a unit on a bare disk that cannot reserve starts only without io_uring" {
	local filter
	truncate -s 1M plain
	sed "/^CLUSTER_NAME/a GUARDED_DISK ring $PWD/plain" "$NODES/a/state/cluster.conf" | install -m 600 /dev/stdin ring.conf
	on a cmapplyconf -f -C "$PWD/ring.conf"
	printf '%s\n' '[Service]' 'ExecStart=/bin/sleep 902' | tee "$NODES"/{a,b}/units/ring.service
	on a holdfast package add ring --node a --set auto_run=no --unit ring
	for filter in '!' '!@system-service' '!~@swap' '~io_uring_setup:ENOSYS' $'@system-service\nSystemCallFilter=~io_uring_setup:ENOSYS'; do
		printf '%s\n' '[Service]' 'ExecStart=/bin/sleep 902' "SystemCallFilter=${filter#!}" >"$NODES/a/units/ring.service"
		on a systemctl daemon-reload
		run on a holdfast package start -n a ring
		echo "$filter: $output"
		if [[ $filter == !* ]]; then [[ $status != 0 && $output == *'a write by io_uring could land'* ]]; else [ "$status" = 0 ]; fi
		on a holdfast package stop ring
		on a cmmodpkg -e -n a ring
	done
	on a holdfast package remove -y ring
}

@test "the commands for Postfix in services.md work" {
	on a sh -ec "$(sed -n '/^For Postfix name/,/daemon-reload/s/^    //p' "$BATS_TEST_DIRNAME/../../docs/guide/services.md")"
	on a test -L /etc/systemd/system-generators/postfix-instance-generator
}

@test "cmdeleteconf leaves no daemon that uses the disks, and no drop-in" {
	on a cmhaltnode b
	run -0 on a cmhaltnode -f
	[[ $output == *'db will run nowhere'*'no member is left'* ]]
	on a cmdeleteconf -f
	run ! on a holdfast lock status
	[[ $output == *lockd.sock* ]]
	are_inactive() { [ "$(on b systemctl is-active clusterd lockd | xargs)" = 'inactive inactive' ]; }
	eventually are_inactive
	for node in a b; do eventually on $node test ! -e /etc/systemd/system.attached; done
}
