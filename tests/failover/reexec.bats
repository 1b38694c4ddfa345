#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# reexec.bats - each path on which a daemon executes itself anew, under a real systemd.
#
# lockd and clusterd do that for a new configuration. watchdogd, packaged and arbiterd never do:
# only systemd restarts them.

bats_require_minimum_version 1.5.0
load cluster

setup_file() {
	export BATS_NO_PARALLELIZE_WITHIN_FILE=true
	BATS_TEST_TMPDIR=$BATS_FILE_TMPDIR nodes_setup
	[ -w "$(findmnt -fno TARGET -t cgroup2)" ] || skip "no control groups of version 2"
	[[ $HOLDFAST_BUILD != */build-san ]] || skip "the units have no room for a sanitizer"
	MAKEFLAGS=${HOLDFAST_MAKEFLAGS:-} flock "$HOLDFAST_BUILD" \
		make -s -C "$BATS_TEST_DIRNAME/../.." DESTDIR="$PWD/root" PREFIX=/usr/local install
	nodes up 2 --systemd "$PWD/root" --lock tgtd
	for node in a b; do
		on $node cp "$HOLDFAST_BUILD/tests/held_write.so" /run/fake
		on $node sh -c 'echo LD_PRELOAD=/run/fake/held_write.so >/etc/default/lockd'
	done
	on a holdfast cluster create a=10.13.1.1 b=10.13.1.2 --lock "$(nodes url lock)" \
		--token-file "$PWD/token" &
	eventually test -s token
	on b holdfast cluster join 10.13.1.1 --token-file "$PWD/token"
	wait $!
}

teardown_file() {
	[ ! -e "${NODES:-}/log" ] || nodes down
}

setup() {
	cd "$BATS_FILE_TMPDIR" || return
	whole a b
	eventually lockds_are '.state == "active"'
	before=$(units)
}

teardown() {
	[ ! -e "${hung-}" ] || chmod 600 "$hung"
	[ -z "${BATS_TEST_COMPLETED-}" ] || return 0
	for node in a b; do journalctl --directory "$NODES/$node/journal" --lines 40; done
}

# What systemd believes of the daemons of both nodes.
units() {
	for node in a b; do
		on $node systemctl show -p Id,ActiveState,SubState,MainPID,NRestarts \
			watchdogd lockd clusterd packaged
	done
}

systemd_noticed_nothing() { diff <(echo "$before") <(units); }

# lockds_are FILTER: is it true of the status of both?
lockds_are() {
	for node in a b; do on $node holdfast lock status --json | jq -e "$1" >/dev/null || return; done
}

# apply SED
apply() {
	on a cmgetconf | sed "$1" | install -m 600 /dev/stdin new.conf
	eventually on a cmapplyconf -f -C "$PWD/new.conf"
}

# lock_disk_becomes FILE
lock_disk_becomes() {
	install -m 600 /dev/null "$1"
	truncate -s 4M "$1"
	apply "s|^CLUSTER_LOCK_LUN.*|CLUSTER_LOCK_LUN $PWD/$1|"
	eventually lockds_are ".state == \"active\" and .disks[0].url == \"$PWD/$1\""
}

# lock_disk_hangs FILE: it becomes the lock disk, and holds a write of each lockd until chmod 600.
lock_disk_hangs() {
	hung=$1
	lock_disk_becomes "$hung"
	both_hang() { chmod +t "$hung" && lockds_are '.disks[0].state == "hangs"'; }
	eventually both_hang
	for node in a b; do await $node .lock_disk_hangs; done
}

package_starts() {
	eventually on a holdfast package add "$1" --node a -- sleep 900
	runs_on a "$1"
}

package_goes() { on a holdfast package stop "$1" && on a holdfast package remove --yes "$1"; }

# On these machines /run/holdfast is mounted already, so a copy of the unit serves another path.
@test "the daemons want a tmpfs of their own, which never hides files that are there" {
	for unit in watchdogd lockd clusterd packaged; do
		[ "$(on a systemctl show -p Wants,After $unit | grep -c run-holdfast.mount)" = 2 ]
	done
	sed s,/run/holdfast,/run/twin, root/usr/local/lib/systemd/system/run-holdfast.mount \
		>"$NODES/a/units/run-twin.mount"
	on a install -D /dev/null /run/twin/old
	on a systemctl start run-twin.mount
	on a rm /run/twin/old
	on a systemctl start run-twin.mount
	[ "$(on a findmnt -no FSTYPE /run/twin)" = tmpfs ]
	on a systemctl stop run-twin.mount
	systemd_noticed_nothing
}

@test "new settings: lockd and clusterd stay active, and a service runs on" {
	local service
	package_starts web
	service=$(on a pgrep -xf 'sleep 900')
	apply '/^MEMBER_TIMEOUT/d; /^CLUSTER_NAME/a MEMBER_TIMEOUT 7s'
	eventually lockds_are '.state == "active" and .io_timeout_ms == 7000'
	for node in a b; do await $node '.timing.member_ms == 7000 and .config.in_force'; done
	systemd_noticed_nothing
	[ "$(on a pgrep -xf 'sleep 900')" = "$service" ]
	package_goes web
}

@test "another lock disk: lockd stays active, and serves a package" {
	lock_disk_becomes second.disk
	systemd_noticed_nothing
	package_starts db
	package_goes db
}

@test "a lock disk that is made anew: lockd stays active" {
	local old
	lock_disk_becomes third.disk
	old=$(on a holdfast lock status --json | jq .cluster_id)
	# A lockd that waits for its disk finds another in its place.
	rm third.disk
	for node in a b; do on $node timeout 60 systemctl restart lockd; done
	eventually lockds_are '.disks[0].state == "missing"'
	before=$(units)
	truncate -s 4M third.disk
	on a holdfast disk init --name "$(status_of a .cluster)" "$PWD/third.disk"
	eventually lockds_are ".state == \"active\" and .cluster_id != $old"
	systemd_noticed_nothing
}

@test "a lock disk that hangs is replaced: lockd stays active, and can be restarted afterwards" {
	lock_disk_hangs hung.disk
	lock_disk_becomes fourth.disk
	[ "$(on a pgrep -cx lockd)" -ge 2 ]
	systemd_noticed_nothing
	chmod 600 "$hung"
	for node in a b; do on $node timeout 60 systemctl restart lockd; done
	eventually lockds_are '.state == "active"'
}

@test "a restart that systemd waits for is not forgotten over a new configuration" {
	local old
	old=$(on a systemctl show --value -p MainPID lockd)
	lock_disk_hangs held.disk
	on a systemctl restart --no-block lockd
	eventually journalctl --directory "$NODES/a/journal" --grep 'the restart waits for a disk'
	lock_disk_becomes fifth.disk
	chmod 600 "$hung"
	eventually on a systemctl is-active lockd
	[ "$(on a systemctl show --value -p MainPID lockd)" != "$old" ]
}
