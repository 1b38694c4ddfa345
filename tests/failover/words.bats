#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# words.bats - the admin's word that nothing is left covers what he has seen, and no more (S11).

# shellcheck disable=SC2154,SC2016 # run sets $output; commands are for another shell

bats_require_minimum_version 1.5.0
load disks

# db runs on a, and its script fails to stop there.
db_is_brittle() {
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	printf '%s\n' '#!/bin/sh' '[ $1.$(hostname) != stop.a ]' | install /dev/stdin script
	on a holdfast package add db --node a --node b --set priority=20 --set service_restart=none --set "external_script=$PWD/script" -- sleep 901
}

# The start of db is typed, and waits for the file `go`.
start_waits() {
	printf '%s\n' '#!/bin/sh' "[ \$1 != start ] || { touch $PWD/began; until [ -e $PWD/go ]; do sleep 0.1; done; }" |
		install /dev/stdin slow
	on a holdfast package add before --set auto_run=no --set "external_script=$PWD/slow" -- sleep 902
	on b holdfast package start -n b before db &>said 3>&- &
	eventually test -e began
}

@test "a start is no word on a second failed stop on the same node" {
	db_is_brittle
	run ! on a holdfast package stop db
	start_waits
	on a holdfast package start -n a db
	run ! on a holdfast package stop db
	touch go
	wait $! || true
	grep 'package db: may have left something on a meanwhile' said
	db_says a '.on == []'
}

@test "a start that was typed before a stop has failed is no word on its leftovers; the next one says that it is" {
	db_is_brittle
	start_waits
	on a pkill -KILL -xf 'sleep 901'
	eventually db_says a '.nodes[0].leftovers'
	touch go
	wait $! || true
	grep 'package db: may have left something on a meanwhile' said
	db_says a '.on == []'
	run -0 on b holdfast package remove --preview db
	[[ $output == *'db may have left something on a'* ]]
	run -0 on b holdfast package start -n b db
	[[ $output == *'db may have left something on a. This command is your word'* ]]
	logged b 'confirms that nothing is left of package db on a'
}

@test "S5: the word on an earlier boot does not cover a start by hand that begins during its drain" {
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 3s'
	on a holdfast package add db -- sleep 900
	on a cmhaltnode -d
	nodes power off a
	nodes power on a
	eventually on a cmrunnode
	eventually db_says b '.nodes[0].unseen'
	on b strace -o trace -e trace=write -P "$PWD/drains" -e inject=write:signal=STOP:when=1 \
		holdfast package forget --timeout 30 db a <<<a >drains 2>said 3>&- &
	eventually grep -s 'stopped by' trace
	exec {claim}>"$NODES/a/run/packages/.claim"
	flock "$claim"
	on b pkill -CONT -x holdfast
	wait $! || true
	grep 'a may run db: it was started by hand there since' said
}
