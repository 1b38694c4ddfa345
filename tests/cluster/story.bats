#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# story.bats - what an admin sees of real daemons: events, metrics, status and explain.

bats_require_minimum_version 1.5.0
load nodes

setup_file() { export BATS_TEST_TIMEOUT=400; }
setup() { nodes_setup; }

teardown() {
	nodes_teardown
	[ -z "${reader:-}" ] || wait "$reader" || true
}

patient=(--set 'MEMBER_TIMEOUT 4s' --watchdog 10)

# keeps NODE FILTER: its file has such an event
keeps() { jq -Rne "[inputs | fromjson? | select(.event)] | any($2)" "$NODES/$1/state/events" >/dev/null; }

# shows NODE COMMAND PATTERN
shows() { on "$1" holdfast "$2" | grep -E "$3"; }

both_say_ok() { on a holdfast status >a.txt && on b holdfast status >b.txt && diff a.txt b.txt; }

@test "a node is lost and returns: status, the example, and the story from each side" {
	cluster 2 --bmc --set 'POWER_ON_AFTER_FENCE no' "${patient[@]}"
	on a holdfast fence test b
	on b holdfast fence test a
	eventually both_say_ok
	grep -A1 'b  *takeover  a would keep quorum' a.txt | grep 'fenced by its fence device'
	on a holdfast cluster metrics | /usr/bin/python3 -c 'if True:
		import sys
		from prometheus_client.openmetrics.parser import text_string_to_metric_families as parse
		families = {it.name: it.samples for it in parse(sys.stdin.read())}
		assert [name for name in families if not families[name]] == ["holdfast_fence_failures"], families
		assert families["holdfast_members"][0].value == 2'

	local example=$BATS_TEST_DIRNAME/../../examples/await-end.sh
	run -2 on a "$example" typo
	# With the jq that admins have.
	on a env PATH="$HOLDFAST_BIN:/usr/bin" "$example" b >epoch 3>&- &
	reader=$!
	eventually keeps a '.from == "b" and .quorate'
	await b 'all(.nodes[].channels[]; .state == "up")'
	nodes cut a b 1
	eventually keeps b '.from == "b" and .state == "down"'
	nodes power off b
	eventually test -s epoch
	wait "$reader"
	eventually keeps a ".epoch == $(<epoch) and .lost == [] and .members == [\"a\"]"
	eventually shows a explain 'node b .*proven stopped.*power'
	shows a explain 'b has quorum'
	shows a explain '^b does not answer'

	nodes heal a b
	nodes power on b
	members a b
	# What b saw last follows through the log, and b learns what it has missed.
	eventually keeps a '.from == "b" and .state == "down"'
	eventually keeps b '.from == "a" and .event == "proof"'
	eventually shows b status 'fence +b .*last tried'
	nodes kill b clusterd
	[ "$(shows b explain 'node b .*proven stopped' | wc -l)" -eq 1 ]
}

@test "a node that cannot fence its peer is not hidden by that peer's own test" {
	cluster 2 --bmc "${patient[@]}"
	run -0 on a holdfast fence test --all
	[[ $output == *'from this node; test on each node'* ]]
	run -1 on a holdfast status
	[[ $output == *"fence a: a device was never tested from b"*"on each node: holdfast fence test a"* ]]
	on b ip route add unreachable 10.13.0.101
	run -1 on b holdfast fence test a
	on a holdfast fence test a
	run -1 on a holdfast status
	[[ $output == *"fence a: no fence level works: bmc-a failed when b last tried it"* ]]
	on b ip route del unreachable 10.13.0.101
	on b holdfast fence test a
	eventually both_say_ok

	run -2 on a holdfast fence test --for-real --yes a,b
	[[ $output == *"a is this machine"* ]]
	nodes powered a
	nodes powered b
	on b cmhaltnode
	run -2 on b holdfast fence test --for-real a </dev/null
	[[ $output == *"a is in use, as a member"* ]]
}

@test "the program hears of each event; a full disk costs lines only; a reader outlives a restart" {
	cat >program <<-END
		#!/bin/sh
		echo "\$1|\$2|\$3|\$(jq -r .from)|\$(cat /proc/self/oom_score_adj)" >>$PWD/told
		[ ! -e $PWD/hang ] || exec sleep 600
	END
	chmod 755 program
	cluster 2 --set "EVENT_PROGRAM $PWD/program" "${patient[@]}"
	eventually grep -qsx 'quorum|info|b has quorum|b|0' told
	# A cause may quote an agent, and every user can read the arguments.
	nodes ask a package-tell '"events":[{"text":"package db has failed on a: hunter2","fields":{"state":"halted"}}]'
	eventually grep -qsx 'package|info|package db has failed on a|a|0' told
	chmod 777 program
	nodes ask a pause '"node":"b","paused":true'
	eventually shows b status 'EVENT_PROGRAM .*program'
	on a cmcheckconf -k 2>&1 | grep 'EVENT_PROGRAM would not run here'
	chmod 755 program && : >hang

	on a holdfast cluster events >stream 3>&- &
	reader=$!
	eventually grep -q '"quorate":true' stream
	nodes restart a clusterd
	eventually jq -se 'map(.event) | index(["away", "view"])' stream
	members a b

	await a 'all(.nodes[].channels[]; .state == "up")'
	on a mount --bind /dev/full /var/lib/holdfast/events
	nodes cut a b 2
	await a '.events.file_dropped > 0'
	eventually grep -q '"channel":"lan2","state":"down"' stream
	eventually keeps b '.from == "a" and .channel == "lan2" and .state == "down"'
	members a b
}

@test "the journal gets fields and no second line; a long file is read whole, and stays bounded" {
	nodes up 2 "${patient[@]}"
	nodes kill a clusterd
	jq -nc 'range(2700) | {event: "key", from: "b", epoch: 0, text: ("old " * 30), boot: "x", boot_us: ., time_ms: (now * 1000 | floor)}' \
		>"$NODES/a/state/events"
	on a /usr/bin/python3 -c 'if True:
		import os, socket, subprocess
		os.makedirs("/run/systemd/journal")
		journal = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
		journal.bind("/run/systemd/journal/socket")
		journal.settimeout(90)
		stderr = open("stderr", "w")
		os.environ["JOURNAL_STREAM"] = "{0.st_dev}:{0.st_ino}".format(os.stat("stderr"))
		subprocess.Popen(["clusterd", "--priority", "0"], stdout=stderr, stderr=stderr, pass_fds=[journal.fileno()])
		print(journal.recv(9999).decode())' >fields
	grep -x HOLDFAST_FROM=a fields
	grep -x 'PRIORITY=[346]' fields
	# From here on nobody reads the journal.
	nodes form
	run ! grep -F "$(sed -n 's/^MESSAGE=//p' fields)" stderr
	eventually test -s "$NODES/a/state/events.1"
	all_are_told() { [ "$(on b holdfast explain --all | grep -c ' old old')" -eq 2700 ]; }
	eventually all_are_told
}
