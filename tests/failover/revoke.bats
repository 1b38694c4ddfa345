#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# revoke.bats - a package that does not stop: when its disks are taken away from it, and what that proves (S5, S11).

# shellcheck disable=SC2154,SC2016 # run sets $output; commands are for another shell

bats_require_minimum_version 1.5.0
load disks

# No process has a descriptor that is on its way through a socket.
mount_pin() {
	on a /usr/bin/python3 -Sc 'if True:
		import os, socket, time
		ends, file = socket.socketpair(), os.open("/run/db", os.O_RDONLY)
		socket.send_fds(ends[0], [b"."], [file])
		os.close(file)
		os.fork() or time.sleep(600)' &>/dev/null
}

@test "a mount that cannot be ended loses its disk" {
	cluster 2 --packages --shared db --watchdog none --set 'MEMBER_TIMEOUT 5s'
	db_add 'halt_script_timeout 2' 'fs_umount_retry_count 0'
	runs_on a
	mount_pin
	must a package-move '"name":"db"'
	runs_on b
	await a .ejected
	on b holdfast pr keys --json /dev/shared/db | jq -se 'map(select(.kind == "key").key[10:14]) == ["0002"]'
	nothing_is_lost b
}

@test "S5: a package whose lost copy is not proven to have ended cannot be removed" {
	cluster 2 --packages --shared db --watchdog none --set 'MEMBER_TIMEOUT 5s'
	db_add 'takeover_proof all'
	runs_on a
	nodes power off a
	eventually db_says b '.nodes[0].state == "lost"'
	must b package-stop '"name":"db"'
	[[ $(nodes ask b package-delete '"name":"db"') == *'is not halted'* ]]
}

@test "S11: a disk that cannot reserve is not taken from what does not stop" {
	truncate -s 1M plain
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 5s' --set "GUARDED_DISK db $PWD/plain"
	printf '%s\n' '#!/bin/sh' 'case $1 in start) touch /run/on ;; stop) [ ! -e /run/on ] ;; monitor) [ -e /run/on ] || exit 7 ;; esac' >vm
	chmod 755 vm
	on a holdfast package add db --node a --node b --set "script_log_file=$PWD/db.log" --agent "ocf:$PWD/vm" --set agent_disks_only=yes
	must a package-move '"name":"db"'
	noted 'takes the disks away'
	noted 'no reservation can keep'
	run ! grep 'is halted' db.log
}

# The guard has a name of its own. The command waits until the daemons have restarted.
only_db_is_guarded() {
	cluster 2 --packages --shared db --shared other --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	for node in a b; do on "$node" ln -s db /dev/shared/guard; done
	sed '/GUARDED_DISK other/d; s|/dev/shared/db|/dev/shared/guard|' "$NODES/cluster.conf" | install -m 600 /dev/stdin new.conf
	on a cmapplyconf -f -C "$PWD/new.conf"
}

mark_has_followed() { on a sh -c 'cat /run/holdfast/packages/db/state.[12]' | grep -qx "$(on a stat -Lc %Hr:%Lr /dev/shared/other)"; }

# mount_follows OPTION...: the admin mounts another disk under the package's name. It gets a user that no node sees.
mount_follows() {
	only_db_is_guarded
	device_node_make a
	on a ln -s /dev/shared/db /dev/shared/name
	on a holdfast package add db --node a "$@" --set halt_failure_policy=block --set fs_umount_retry_count=0 \
		--set "script_log_file=$PWD/db.log" -- tail -f "$PWD/story"
	on a holdfast package maintain db
	on a sh -ec 'umount /run/db; ln -sfn other /dev/shared/name; mount /dev/shared/name /run/db; truncate -s 1M /run/db/image'
	on a holdfast package maintain --off db
	eventually mark_has_followed
	exec {user}<"/proc/$(pgrep -nf "tail -f $PWD/story")/root/run/db/image"
}

# Each step of such a stop waits for the user, so on a busy machine they take more than a minute.
is_blocked_with_its_disks() {
	PATIENCE=240 eventually db_says a '.nodes[0].state == "blocked" or .nodes[0].revoked'
	[ -z "${user-}" ] || exec {user}<&-
	! grep 'takes the disks away' db.log
}

@test "S5: no guarded disk is taken away in place of the one that is mounted, also if it has lost its name" {
	mount_follows --fs /dev/shared/name:/run/db
	on a rm /dev/shared/guard
	must a package-stop '"name":"db"'
	is_blocked_with_its_disks
}

@test "S5: the guarded disks are not taken from an agent that may act beyond them" {
	cluster 2 --packages --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	printf '%s\n' '#!/bin/sh' 'case $1 in start) touch /run/on ;; stop) [ ! -e /run/on ] ;; monitor) [ -e /run/on ] || exit 7 ;; esac' >vm
	chmod 755 vm
	on a holdfast package add db --node a --set halt_failure_policy=block --set "script_log_file=$PWD/db.log" --agent "ocf:$PWD/vm"
	must a package-stop '"name":"db"'
	is_blocked_with_its_disks
}

@test "S12: a dependant does not start on a copy of the disk that its base guards" {
	only_db_is_guarded
	dd if="$NODES/db.shared" of="$NODES/other.shared" bs=1M conv=notrunc,sparse
	on a holdfast package add db --node a -- sleep 900
	run ! on a holdfast package add web --node a --set dependency_name=d --set 'dependency_condition=db = up' --fs /dev/shared/other:/run/db
	logged a 'is a copy of the guarded'
}

# guest_add: db is an agent whose guest runs outside any control group, and does not stop
guest_add() {
	printf '%s\n' '#!/bin/sh' 'case $1 in start) touch /run/on ;; stop) [ ! -e /run/on ] ;; monitor) [ -e /run/on ] || exit 7 ;; esac' >guest
	chmod 755 guest
	on a holdfast package add db --node a --node b --set "script_log_file=$PWD/db.log" --agent "ocf:$PWD/guest" --set agent_disks_only=yes
}

# Past the check of `add`, which refuses a package that needs a proof where there is no watchdog.
db_replace() { nodes ask "$1" package-apply "\"texts\":[$(jq -Rs . db.conf)]"; }

@test "S11: a copy that has given up its disks fails each stop, and a rival waits for its reboot" {
	cluster 2 --packages --shared db --watchdog none --set 'MEMBER_TIMEOUT 5s'
	guest_add
	run -1 on b holdfast package stop db
	await a .ejected
	run -1 on b holdfast package stop db
	status_says b 'has given up its disks'
	[[ $(on b holdfast package list) == *'may still run on a'* ]]
	run ! on b holdfast lock run --wait 0 db -- true
	[[ $output == *'may still run on a'* ]]
	[[ $(revoke_ask) == *'"revoked"'* ]]
	must b package-apply '"texts":["package_name rival\nnode_name b\npriority 10\ndependency_name d\ndependency_condition db = down\ndependency_location all_nodes\n"]'
	run on b holdfast package why rival
	[[ $output == *'db may still run on a'* ]]
	[ "$(nodes ask b package-leftovers '"name":"db"' | jq .nodes)" = 1 ]
	on b cmgetconf | sed '/^GUARDED_DISK/s/db/other/' | install -m 600 /dev/stdin unguarded.conf
	run ! on b cmapplyconf -f -C unguarded.conf
	[[ $output == *'left something'* ]]
	on b holdfast package show --file db | sed /agent_disks_only/d | install -m 600 /dev/stdin db.conf
	db_replace b | grep 'cannot change'
	nodes power off a
	nodes power on a
	on b holdfast package start -t 120 rival
	on b holdfast package stop db
}

@test "S11: a stop fails too if only a mount by hand keeps the disk" {
	cluster 2 --packages --shared db --watchdog none --set 'MEMBER_TIMEOUT 5s'
	on a holdfast package add db --disks-only -- sleep 900
	on a mount --mkdir /dev/shared/db /run/db
	mount_pin
	run -1 on b holdfast package stop db
	db_says b '.nodes[0].revoked'
}

@test "S11: under takeover_proof all it waits itself, until the admin's word" {
	cluster 2 --packages --shared db --watchdog none --set 'MEMBER_TIMEOUT 5s'
	guest_add
	on a holdfast package show --file db | sed '/^takeover_proof/d; /^package_name/a takeover_proof all' | install -m 600 /dev/stdin db.conf
	db_replace a | grep '"ok":true'
	must b package-move '"name":"db"'
	await a .ejected
	eventually db_says b '.nodes[0].revoked'
	run on b holdfast package why db
	[[ $output == *'db may still run on a'* ]]
	sed -i /^takeover_proof/d db.conf
	db_replace b | grep 'cannot change'
	on b cmmodpkg -e -n a db
	eventually db_says b '.on == ["b"]'
}

@test "S1: a disk that has not answered cannot be taken from anything" {
	cluster 2 --packages --watchdog none --set 'MEMBER_TIMEOUT 5s' --set "GUARDED_DISK db $PWD/missing"
	run revoke_ask
	[[ $output == *'no reservation can keep'* ]]
}

@test "S1: a grant that is repeated still tells of a disk that cannot reserve" {
	local group
	truncate -s 1M plain
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 5s' --set "GUARDED_DISK db $PWD/plain"
	on a holdfast package add db --node a -- sleep 900
	group=$(on a sh -c 'grep -oE "lock.[0-9a-f]{16}" /proc/$(pgrep -xf "sleep 900")/cgroup | head -1')
	asked_again() {
		on a timeout 10 "$HOLDFAST_BUILD/tests/daemon_ask" /run/holdfast/lockd.sock \
			"{\"op\":\"keep\",\"name\":\"db\",\"group\":\"$group\",\"wish\":\"hold\",\"guards\":1}" >said || true
		cat said && grep -q granted said
	}
	# The next lockd cannot tell what the disk can do.
	mv plain away
	nodes restart a lockd
	eventually asked_again
	jq -se 'any(.unreserved)' said
}

@test "a disk that cannot reserve is not lost to the next lockd" {
	truncate -s 1M plain
	cluster 2 --packages --watchdog none --set 'MEMBER_TIMEOUT 5s' --set "GUARDED_DISK db $PWD/plain"
	on a holdfast package add db --node a -- sleep 900
	on a holdfast package detach
	nodes stop a lockd
	nodes start a lockd
	on a holdfast package attach -t 60
	on a holdfast package detach
	on a holdfast package give-back --stop db
}

@test "S11: a word that has not seen a revoked copy does not cover it" {
	cluster 2 --packages --shared db --watchdog none --set 'MEMBER_TIMEOUT 5s'
	guest_add
	run -1 on b holdfast package stop db
	eventually db_says b '.nodes[0].revoked'
	nodes ask b packages-allow '"removed":{"a":true}' | grep 'a cannot be removed: package db may have left'
	nodes ask b package-set '"name":"db","enabled":true,"nodes":["a"],"left_stamp":0' | grep 'on a meanwhile'
	db_says b '.nodes[0].revoked'
	nodes ask b package-start '"name":"db","enable":true'
	db_says b '.nodes[0].revoked'
	run -0 on b cmmodpkg -e -n a db
	[[ $output == *'This command is your word'* ]]
}

@test "S5: no disks are taken away while an address of cmmodnet may be left" {
	cluster 2 --packages --shared db --watchdog none --set 'MEMBER_TIMEOUT 5s'
	db_add 'halt_failure_policy block'
	runs_on a
	on a env SG_PACKAGE_NAME=db cmmodnet -a -i 10.13.1.50 10.13.1.0
	# Its calls get no socket, so they cannot remove the address.
	local keeper
	keeper=$(keeper_of a db)
	on a setsid -f strace -f -o /dev/null -e trace=socket -e inject=socket:error=EPERM -p "$keeper" &>/dev/null 3>&-
	eventually on a grep -q 'TracerPid:.[1-9]' "/proc/$keeper/status"
	must a package-move '"name":"db"'
	eventually db_says a '.nodes[0].state == "blocked" or .nodes[0].revoked'
	run ! grep 'takes the disks away' db.log
}
