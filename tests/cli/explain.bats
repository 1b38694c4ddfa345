#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# explain.bats - `holdfast explain` on files that are made up, without a daemon. With daemons: tests/cluster/story.bats.

bats_require_minimum_version 1.5.0

setup() {
	dir=$BATS_TEST_TMPDIR
	export PATH=$HOLDFAST_BIN:$PATH TZ=UTC HOLDFAST_STATE_DIR=$dir HOLDFAST_CLUSTERD_SOCKET=$dir/none
	umask 077
	echo a >"$dir/node-name"
	printf '%s\n' 'CLUSTER_NAME demo' "FENCE_HISTORY $dir/history" 'QS_HOST 10.0.0.9' \
		'NODE_NAME a' 'HEARTBEAT_IP 10.0.0.1' 'NODE_NAME b' 'HEARTBEAT_IP 10.0.0.2' >"$dir/cluster.conf"
	declare -gA ahead_ms=([a]=0 [b]=0) uptime_ms=([a]=5000 [b]=777000) boot=([a]=one [b]=two)
}

# at MS NODE EPOCH KIND TEXT [MEMBERS]: an event, so long after 2020-09-13 12:00:00
at() {
	printf '{"event":"%s","from":"%s","epoch":%s,"weight":"info","text":"%s","time_ms":%s,"boot":"%s","boot_us":%s%s}\n' \
		"$4" "$2" "$3" "$5" $((1599998400000 + $1 + ahead_ms[$2])) "${boot[$2]}" $((($1 + uptime_ms[$2]) * 1000)) "${6:+,$6}" >>"$dir/events"
}

# channel MS NAME STATE: from a to b
channel() { at "$1" a 1 channel "$2 to b is $3" '"node":"b","channel":"'"$2"'","state":"'"$3"'","silent_ms":2000'; }

formation() {
	for node in a b; do
		at 0 $node 0 quorum starts '"quorate":true'
		at 1000 $node 1 view 'view 1' '"coordinator":"a","members":["a","b"]'
	done
}

loss() {
	channel 11000 lan1 degraded
	channel 12000 lan1 down
	channel 12001 lan2 down
	at 12100 a 2 view 'view 2' '"coordinator":"a","members":["a"],"lost":["b"]'
	at 12200 b 1 quorum 'b stops' '"quorate":false'
	at 12700 a 2 proof 'b is off' '"node":"b","means":"power","complete":true'
}

# tells [OPTION...]: the lines of the story are those of stdin
tells() { diff - <(holdfast explain "$@" | grep '^..:..:\|^2020-.* ' | tr -s ' '); }

# Events of the package db. db MS NODE STATE [MEMBERS]; fault MS NODE FAULT IS_CLEARED; disk MS NODE STATE
db() { at "$1" "$2" 1 package "db is $3 on $2" '"package":"db","state":"'"$3"'"'"${4:+,$4}"; }
runs() { db $(($1 - 100)) "$2" starting && db "$1" "$2" running; }
fault() { db "$1" "$2" running '"weight":"warning","fault":"'"$3"'","cleared":'"$4"; }
disk() { at "$1" "$2" 1 disk "disk of db is $3" '"lock":"db","state":"'"$3"'","silent_ms":8000'; }

# outages_are JSON [OPTION...]: package, beginning and length of each outage
outages_are() {
	diff <(echo "$1") <(holdfast explain --json "${@:2}" |
		jq -sc 'map(select(has("down_ms")) | [.about[0], .since_ms - 1599998400000, .down_ms])')
}

tells_the_loss() {
	tells <<-'END'
		2020-09-13 12:00:10 node b stopped answering, and was dropped from the cluster after 2.1 s; proven stopped after 2.7 s (power)
		12:00:00.000 a, b starts
		12:00:01.000 a, b view 1
		12:00:10.001 b the last heartbeat of b reaches a
		12:00:12.000 a heartbeats from b have stopped on lan1, lan2
		12:00:12.100 a view 2
		12:00:12.200 b b stops
		12:00:12.700 a b is off
	END
}

@test "a loss is one short story, whatever is doubled or torn in the files" {
	formation && loss
	tac "$dir/events" >"$dir/events.1"
	printf '{"event":"vi' >>"$dir/events"
	tells_the_loss
	[ "$(holdfast explain --all --json | jq -s 'map(select(.source == "events")) | length')" -eq 10 ]
	holdfast explain | grep 'No other node was asked'
}

@test "a takeover has its summary, also if the package has started before the story" {
	formation
	at 2000 b 1 package 'db runs on b' '"package":"db","state":"running"'
	at 2000 b 1 package 'web runs on b' '"package":"web","state":"running"'
	at 3000 b 1 package 'web has stopped on b' '"package":"web","state":"halted"'
	loss
	runs 13001 a
	at 14000 a 2 package 'web runs on a' '"package":"web","state":"running"'
	run -0 holdfast explain --since '2020-09-13 12:00:05'
	[[ $output == *'12:00:10  db was down for 3.0 s, until it ran on a (node b stopped answering)'* ]]
	outages_are '[["db",10001,3000],["web",3000,11000]]'
}

@test "the summary comes first, in the text and in the page" {
	formation && runs 2000 b && loss && runs 13001 a
	[ "$(holdfast explain | sed -n 3p)" = Summary ]
	[ "$(holdfast explain --all | sed -n 3p)" = Summary ]
	holdfast explain --html | grep -m1 -A2 '<h2>' | grep 'db was down for 3.0 s'
	outages_are '[["db",10001,3000]]' --since '2020-09-13 12:00:13'
}

@test "an outage by a lost disk counts from the disk's last answer, and only where the package runs" {
	formation && runs 2000 a
	disk 4000 b down && disk 5000 b up
	disk 18000 a down
	db 48000 a halting && db 79000 a halting '"failure":"halt timeout"' && db 91000 a halted
	runs 92000 b
	disk 208000 b down && disk 210000 b up
	outages_are '[["db",10000,82000],["db",200000,10000]]'
}

@test "a disk that is reported lost after the crash that it has caused still begins the outage" {
	formation && runs 2000 a
	db 12000 a failing '"failure":"service"' && disk 18000 a down && db 19000 a halted
	runs 20000 b
	outages_are '[["db",10000,10000]]'
}

@test "an outage by a lost subnet counts from the loss, also if the package never moves" {
	formation && runs 2000 a
	fault 10000 a network false && fault 13000 a network true
	fault 50000 a network false && db 56000 a halting && db 57000 a halted && runs 58000 b
	fault 90000 b network false
	outages_are '[["db",10000,3000],["db",50000,8000],["db",90000,null]]'
}

@test "crashes in quick succession are one outage, from the first of them" {
	formation && runs 2000 a
	fault 10000 a restart false && fault 11000 a restart true
	fault 12000 a restart false && fault 13000 a restart true
	db 14000 a failing '"failure":"service"' && db 15000 a halted '"failure":"service"'
	runs 16000 b
	fault 60000 b restart false && fault 60500 b restart true
	outages_are '[["db",10000,6000],["db",60000,500]]'
}

@test "each move is an outage from the beginning of its stop; a detach is none" {
	formation && runs 2000 a
	db 10000 a halting && db 14000 a halted && runs 15000 b
	db 16000 b halting && db 17000 b halted && runs 18000 a
	db 20000 a detached && runs 90000 a
	outages_are '[["db",10000,5000],["db",16000,2000]]'
}

@test "a package is up while any instance runs, and a promotable one while one is promoted" {
	formation && runs 2000 a && runs 2500 b
	db 3000 a halting && db 3500 a halted && runs 4000 a
	db 5000 b promoting && db 6000 b promoted
	loss
	db 13000 a promoting && db 14001 a promoted
	outages_are '[["db",10001,4000]]'
}

@test "the outage counts from the last heartbeat, also if the view comes much later" {
	formation && runs 2000 b
	channel 12000 lan1 down
	at 600000 a 2 view 'view 2' '"coordinator":"a","members":["a"],"lost":["b"]'
	runs 601000 a
	outages_are '[["db",10000,591000]]'
}

@test "if nobody saw a node go down, its last event bounds the outage" {
	formation && runs 2000 a
	boot[a]=three
	runs 62000 a
	holdfast explain | grep 'db was down for at most 60.0 s'
}

@test "--since takes each form of time that explain and fence history print" {
	formation && loss
	for time in '2020-09-13 12:00:12.100' '2020-09-13 12:00:12' 2020-09-13T12:00:12Z; do
		holdfast explain --json --since "$time" | jq -se 'map(.text) | index("view 2") and (index("view 1") | not)'
	done
	# A time without a date is never in the future: 23 hours ago is also an hour from now.
	: >"$dir/events"
	ahead_ms[a]=$((($(date +%s) - 23 * 3600) * 1000 - 1599998400000))
	at -5000 a 0 quorum before && at 500 a 0 quorum after
	time=$(holdfast explain | awk '$3 == "after" { print $1 }')
	holdfast explain --json --since "$time" | jq -se 'map(select(.kind == "line") | .text) == ["after"]'
	run -0 holdfast fence history -c "$dir/cluster.conf" --since "$time"
	run -2 holdfast explain --since 12:00:12.
}

@test "it is the same if a clock is an hour behind, and then steps a day ahead" {
	ahead_ms[b]=-3600000
	formation
	ahead_ms[b]=86400000
	loss
	tells_the_loss
}

@test "after a reboot with a clock that is lost, an event still follows its view" {
	formation && loss
	boot[b]=three ahead_ms[b]=-999999999
	at 60000 b 2 waiting 'b waits'
	holdfast explain | grep -A1 'view 2' | grep 'b waits'
}

@test "a channel that flaps takes four lines, and the last tells how it ended" {
	formation
	for i in {1..20}; do channel $((i * 10000)) lan1 down && channel $((i * 10000 + 5000)) lan1 up; done
	tells --since '2020-09-13 12:00:05' <<-'END'
		12:00:10.000 a heartbeats from b have stopped on lan1
		12:00:15.000 a heartbeats from b arrive on lan1
		12:03:20.000 a heartbeats from b have stopped on lan1 (19 more times up to here)
		12:03:25.000 a heartbeats from b arrive on lan1 (19 more times up to here)
	END
}

@test "hostile text reaches neither the terminal nor the browser" {
	formation && loss
	local evil='\"><script src=//x>\u001b[2J'
	at 20000 a 2 channel "$evil" "\"channel\":\"$evil\",\"node\":\"$evil\",\"weight\":\"$evil\",\"from\":\"$evil\""
	[[ $(holdfast explain) != *$'\e'* ]]
	run -0 holdfast explain --html
	[[ $output == *'&#34;&#62;&#60;script'* && $output != *'<script'* && $output != *$'\e'* && $output != *://* ]]
	grep '<th>node b<.*class=up.*class=down.*class=off' <<<"$output"
	grep '<th>channel lan2<.*class=down' <<<"$output"
}

@test "no events, no cluster, wrong use" {
	holdfast explain | grep 'No event is known'
	run -2 holdfast explain --since yesteryear
	run -2 holdfast explain --html --json
	rm "$dir/cluster.conf"
	run -1 holdfast explain
	[[ $output == *'holdfast disk lastwords'* ]]
}
