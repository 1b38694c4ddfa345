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
tells() { diff - <(holdfast explain "$@" | grep '^..:..:' | tr -s ' '); }

tells_the_loss() {
	tells <<-'END'
		12:00:00.000 a, b starts
		12:00:01.000 a, b view 1
		12:00:10.001 b the last heartbeat of b reaches a
		12:00:12.000 a b is silent on lan1, lan2
		12:00:12.100 a view 2
		12:00:12.200 b b stops
		12:00:12.700 a b is off
		12:00:12.700 b in short: b fell silent, was out after 2.1 s, and proven ended after 2.7 s (power)
	END
}

@test "a loss is one short story, whatever is doubled or torn in the files" {
	formation && loss
	tac "$dir/events" >"$dir/events.1"
	printf '{"event":"vi' >>"$dir/events"
	tells_the_loss
	[ "$(holdfast explain --all --json | jq -s 'map(select(.kind == "line")) | length')" -eq 10 ]
	holdfast explain | grep 'No other node was asked'
}

@test "a takeover has its summary, also if the package has started before the story" {
	formation
	at 2000 b 1 package 'db runs on b' '"package":"db","state":"running"'
	at 2000 b 1 package 'web runs on b' '"package":"web","state":"running"'
	at 3000 b 1 package 'web has stopped on b' '"package":"web","state":"halted"'
	loss
	for name in db web; do
		at 12800 a 2 package "$name starts on a" "\"package\":\"$name\",\"state\":\"starting\""
		at 13001 a 2 package "$name runs on a" "\"package\":\"$name\",\"state\":\"running\""
	done
	run -0 holdfast explain --since '2020-09-13 12:00:05'
	[[ $output == *'in short: package db runs on a, 3.0 s after it was lost on b'* && $output != *'in short: package web'* ]]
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
		12:00:10.000 a b is silent on lan1
		12:00:15.000 a b is heard on lan1
		12:03:20.000 a b is silent on lan1 (19 more times until now)
		12:03:25.000 a b is heard on lan1 (19 more times until now)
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
