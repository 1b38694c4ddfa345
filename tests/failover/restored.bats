#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# restored.bats - a log from a backup meets a copy that was detached later.

# shellcheck disable=SC2016 # commands are for another shell

bats_require_minimum_version 1.5.0
load disks

# restored_after COMMAND...: the log forgets that, and that db is detached on c
# With $was_detached the backup shows an earlier copy there.
restored_after() {
	cluster 3 --packages --lock none --set 'MEMBER_TIMEOUT 3s' --set 'AUTO_START_TIMEOUT 5s' --set 'STOP_TIMEOUT 3s'
	on a holdfast package add db --node a --node c -- sleep 900
	eventually on b cmhaltnode
	nodes power off b
	[ -z "$was_detached" ] || eventually on a holdfast package move db c
	eventually on c cmhaltnode ${was_detached:+-d}
	members a
	eventually cp -aT "$NODES/a/state" backup
	on c cmrunnode
	eventually on a holdfast package stop db
	eventually "$@"
	eventually on a holdfast package start -n c db
	eventually on c cmhaltnode -d
	nodes power off a
	find "$NODES/a/state" -mindepth 1 -delete
	cp -a backup/. "$NODES/a/state"
	nodes power on a b
}

@test "S5: a log from a backup learns of a detached copy from its halted node" {
	restored_after true
	eventually db_says a '.on == ["c"] and .state == "detached"'
}

@test "S5: a node that joins goes on telling of such a copy while it stops it" {
	printf '%s\n' '#!/bin/sh' 'trap "" TERM' 'exec sleep 900' >slow
	chmod 755 slow
	restored_after on a holdfast package add --replace db --node a --node c --address 10.13.1.50 -- "$PWD/slow"
	logged a 'nothing starts on a'
	await a '.lost == []'
	must c run
	logged c 'package db stops on c'
	nodes ask c packages-by-hand | jq -e .checksums.db
}

@test "S5: nothing starts beside such a copy if the backup lacks its file" {
	restored_after on a holdfast package add --replace db --node a --node c --address 10.13.1.50 -- sleep 900
	logged a 'nothing starts on a: package db runs detached on c, from a file'
	run ! on a pgrep -xf 'sleep 900'
	on c holdfast package give-back --stop db
	# Whoever has asked during the stop has logged the copy, and only its node can tell its end.
	await a '.lost == []'
	must c run
	eventually db_says a '.state == "running"'
}

@test "S5: nor if the backup shows the copy, with a file that names less" {
	was_detached=1 restored_after on a holdfast package add --replace db --node a --node c --address 10.13.1.50 -- sleep 900
	logged a 'nothing starts on a: package db runs detached on c, from a file'
}

@test "a copy with another file holds up nothing if the backup names all that it uses" {
	restored_after on a holdfast package add --replace db --node c --node a -- sleep 900
	eventually db_says a '.on == ["c"] and .state == "detached"'
	on a holdfast package add web --node a -- sleep 901
}

@test "S11: what such a copy leaves after the join holds up all starts, until the admin's word" {
	printf '%s\n' '#!/bin/sh' '[ "$1" != stop ]' >script
	chmod 755 script
	printf '%s\n' 'package_name db' 'node_name a' 'node_name c' "external_script $PWD/script" | install -m 600 /dev/stdin db.conf
	restored_after on a holdfast package add --replace db.conf
	logged a 'nothing starts on a'
	await a '.lost == []'
	must a package-apply '"texts":["package_name web\nnode_name a\nservice_name web\nservice_cmd /bin/sleep 901\n"]'
	must c run
	eventually db_says c '.nodes[] | select(.name == "c") | .leftovers'
	# Turns and requests alternate, so c has dealt with the report by then.
	for _ in 1 2 3; do on c holdfast package stop db || true; done
	eventually on a sh -c 'holdfast package why web | grep "confirm there that it has ended"'
	nodes ask c packages-by-hand | jq -e .checksums.db
	run ! on a pgrep -xf '/bin/sleep 901'
	on c sh -c 'echo c is clear | holdfast package give-back --stop db'
	eventually on a pgrep -xf '/bin/sleep 901'
}

@test "S1: a detached copy whose file cannot be read is not taken to fit the log" {
	local text=/run/holdfast/packages/db/text
	cluster 2 --packages --set 'MEMBER_TIMEOUT 3s'
	on a holdfast package add db --node a -- sleep 900
	eventually on a cmhaltnode -d
	on a mv "$text" /run/text
	must a run
	logged a 'db stays detached.*a file that cannot be read'
	on a mv /run/text "$text"
	on a holdfast package add web --node a -- sleep 901
	eventually db_says a '.state == "running"'
}
