#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# fence_test.bats - `holdfast fence test` and `holdfast fence history` from outside.

# stderr is set by run --separate-stderr
# shellcheck disable=SC2154

bats_require_minimum_version 1.5.0
load fence

@test "test: lines, verdict, warning; then for real, and the date" {
	run -0 holdfast fence test node1
	[ "${lines[0]}" = "node1  level 1  pdu:1,2  (fence_testing)  ok, power is on  never fenced for real" ]
	[ "${lines[1]}" = "VERDICT: node1 can be fenced." ]
	[[ ${lines[2]} == "WARNING: never fenced for real: node1 by pdu:1,2; "* ]]
	[ ! -e pdu.state ] || run -1 grep -q off pdu.state
	run -0 holdfast fence test --for-real --yes node1
	today=$(date +%Y-%m-%d)
	[[ ${lines[0]} == "node1  level 1  pdu:1,2  (fence_testing)  ok, off and on proven  last real success $today (today)" ]]
	[ "${lines[1]}" = "VERDICT: node1 can be fenced." ]
	[ "${#lines[@]}" -eq 2 ]
	run -0 holdfast fence test node1
	[[ ${lines[0]} == *"last real success $today (today)" ]]
}

@test "test: what cannot be fenced" {
	run -1 holdfast fence test 'node[1,3]'
	[[ $output == *"check password="*"VERDICT: 1 of 2 targets can be fenced:"*"node3 CANNOT be fenced: locked:1: "* ]]
	run -1 holdfast fence test --json node1 node3
	jq -es '(map(.can_be_fenced) == [true, false]) and (map(.ok) == [true, false])
		and .[0].legs[0].last_success == null and .[0].legs[0].overdue' <<<"$output"
	run -1 holdfast fence test --for-real --yes node2
	[[ $output == *"VERDICT: node2 can be fenced by level 2, but level 1 is broken: liar:1: "* ]]
	run -1 holdfast fence test --all
	[[ $output == *"VERDICT: 4 of 6 targets can be fenced:"*"node3 CANNOT"*"node4 CANNOT"* ]]
}

@test "test: a success too long ago is warned of" {
	holdfast fence off node1
	old=$(($(date +%s) - 91 * 86400))
	sed -i "s/\"time\":[0-9]*/\"time\":$old/" history.jsonl
	run -0 holdfast fence test node1
	[[ $output == *"(91 days ago)"*"WARNING: last real success more than 90 days ago: node1 by pdu:1,2"* ]]
	sed -i '1i FENCE_TEST_AGE 91' holdfast.conf
	run -0 holdfast fence test node1
	[[ $output != *WARNING* ]]
}

@test "test: a device that failed when it had to is not believed before it has done it" {
	run -0 holdfast fence off node2
	[[ $output == "node2  off, proven  level 2"* ]]
	run -1 holdfast fence test node2
	[[ ${lines[0]} == "node2  level 1  liar:1  (fence_testing)  power is on, but the last real off failed at "*" (off: "*"no real success yet" ]]
	[[ $output == *"VERDICT: node2 can be fenced by level 2, but level 1 is broken: liar:1: the last real off failed at 2"* ]]
	[[ $output != *"never fenced for real"* ]]
	sed -i '/FENCE_LEVEL 2 pdu:3/d' holdfast.conf
	run -1 holdfast fence test node2
	[[ $output == *"VERDICT: node2 is NOT proven: liar:1: the last real off failed at 2"* ]]
	run -1 holdfast fence test --json node2
	jq -e '(.ok or .can_be_fenced | not) and (.verdict | test("NOT proven"))
		and (.legs[0] | .last_success == null and (.last_failure | test("Z$"))
			and (.last_failure_reason | test("^off: ")))' <<<"$output"
	# Somebody pulls the plug: to find it off is no proof that the device can do that.
	fence_testing -o off --state-file liar.state --outlets 1 -n 1
	run -0 holdfast fence off node2
	run -1 holdfast fence test node2
	fence_testing -o on --state-file liar.state --outlets 1 -n 1
	# It is mended, and does it.
	sed -i '/OPTION lie 1/d' holdfast.conf
	run -1 holdfast fence test node2
	holdfast fence off node2
	run -0 holdfast fence test node2
	[[ $output == *"VERDICT: node2 can be fenced." ]]
}

@test "test: a proof is worth nothing for another device" {
	local change
	holdfast fence off node6
	cp holdfast.conf good.conf
	for change in "s|pdu.state|other.state|" 's|pdu:6|pdu:7|' 's|FENCE_AGENT fence_testing|FENCE_AGENT fence_copy|'; do
		ln -sf "$HOLDFAST_BIN/fence_testing" agents/fence_copy
		sed "$change" good.conf >holdfast.conf
		run -0 holdfast fence test node6
		[[ ${lines[0]} == *"changed since it was proven" ]]
		[[ $output == *"WARNING: changed since it was proven: node6 by pdu:"* ]]
		run -0 holdfast fence test --json node6
		jq -e '.legs[0] | .changed and .overdue and .last_success == null' <<<"$output"
	done
	# What has nothing to do with which device it is.
	sed 's|^  FENCE_OPTION outlets 1,2,3.*|&\n  FENCE_OPTION power_timeout 9|' good.conf >holdfast.conf
	run -0 holdfast fence test node6
	[[ ${lines[0]} == *"last real success "* ]]
	# Records of old versions do not tell which device it was.
	sed -i 's/"identity":"[^"]*",//' history.jsonl
	run -0 holdfast fence test node6
	[[ ${lines[0]} == *"not proven for this device" ]]
	[[ $output == *"WARNING: not proven for this device: node6 by pdu:6"* ]]
}

@test "test --for-real without a terminal needs --yes" {
	run -2 --separate-stderr holdfast fence test --for-real node1 </dev/null
	[[ $stderr == *"--for-real cuts power, and there is no terminal to ask on; give --yes"* ]]
	[ ! -e pdu.state ]
}

@test "test --for-real leaves a machine off that was off" {
	holdfast fence off node1
	run -0 --separate-stderr holdfast fence test --for-real --yes --json node1 node6
	jq -es 'map([.target, .state, .ok]) == [["node1", "off", true], ["node6", "on", true]]' <<<"$output"
	[ "$stderr" = "holdfast fence test: node1 was off before the test, and is off again" ]
	run -2 holdfast fence status node1
	# One level that reads off is a machine that is off.
	sed -i 's|FENCE_LEVEL 1 pdu:6|FENCE_LEVEL 1 pdu:6\n  FENCE_LEVEL 2 pdu:5|' holdfast.conf
	fence_testing -o off --state-file pdu.state --outlets 1,2,3,4,5,6,7,8 -n 5
	run -0 --separate-stderr holdfast fence test --for-real --yes node6
	[[ $stderr == *"node6 was off before the test, and is off again"* ]]
	run -2 holdfast fence status node6
}

@test "S1: test --for-real does not call a foreign agent's \"already off\" proven" {
	# shellcheck disable=SC2016 # for the agent's shell
	printf '%s\n' '#!/bin/sh' "cd $PWD" 'case $(cat) in' '*action=on*) touch is_on ;;' \
		'*action=off*) rm is_on 2>/dev/null || echo "Success: Already OFF" ;;' \
		'*action=status*|*action=monitor*) [ ! -e is_on ] || exec echo "Status: ON"; echo "Status: OFF"; exit 2 ;;' \
		'*) exit 1 ;;' 'esac' | install /dev/stdin fence_site
	printf '%s\n' 'FENCE_DEVICE site' "FENCE_AGENT $PWD/fence_site" 'NODE_NAME far' 'FENCE_LEVEL 1 site' >>holdfast.conf
	run -0 holdfast fence test --for-real --yes far
	[[ $output == *"on proven, off only by its agent's word"* ]]
	holdfast fence history far | grep 'was off, on proven'
}

@test "on takes the --yes of a script" {
	run -0 holdfast fence off --yes node1
	run -0 holdfast fence on --yes node1
}

@test "test --for-real on a terminal asks for the name, or the number" {
	run -1 answering 'name of the target'=yes -- holdfast fence test --for-real node1
	grep -q 'not confirmed; nothing was done' typed
	[ ! -e pdu.state ]
	run -0 answering 'name of the target'=node1 -- holdfast fence test --for-real node1
	grep -q 'VERDICT: node1 can be fenced' typed
	run -1 answering 'number of targets'=node1 -- holdfast fence test --for-real node1 node6
	run -0 answering 'number of targets'=2 -- holdfast fence test --for-real node1 node6
}

@test "off and reboot: all targets, and this machine itself, are asked for" {
	local self op
	self=$(uname -n)
	printf 'NODE_NAME %s\n  FENCE_LEVEL 1 pdu:8\n' "$self" >>holdfast.conf
	for op in off reboot; do
		run -2 --separate-stderr holdfast fence $op --all </dev/null
		[[ $stderr == *"--all cuts the power of every target, and there is no terminal to ask on; give --yes"* ]]
		run -2 --separate-stderr holdfast fence $op "$self" </dev/null
		[[ $stderr == *"this cuts the power of this machine itself, and there is no terminal"* ]]
		[ ! -e pdu.state ]
	done
	run -1 answering 'number of targets'=yes -- holdfast fence off --all
	grep -q "This cuts the power of node\[1-6\],$self; this machine itself is among them" typed
	run -1 answering 'name of this machine'=node1 -- holdfast fence off node1 "$self"
	[ ! -e pdu.state ]
	run -0 answering 'name of this machine'="$self" -- holdfast fence off "$self"
	run -0 holdfast fence off --yes "$self" </dev/null
	run -1 holdfast fence off --yes --all </dev/null
	[[ $output == *"5 of 7 proven"* ]]
	# All others are left alone, and so is whoever looks.
	run -0 holdfast fence off node1 </dev/null
	run -0 holdfast fence off --dry-run --all </dev/null
}

# The device calls plug 6 as it likes; it is node6's.
name_plug_6() {
	sed -i "/^FENCE_DEVICE pdu/a FENCE_OPTION names \"6=$1\"" holdfast.conf
}

@test "test: an outlet that bears the name of another machine" {
	name_plug_6 'Node1 left'
	run -0 holdfast fence test node6
	[[ ${lines[0]} == 'node6  level 1  pdu:6 "Node1 left"  (fence_testing)  ok, power is on'* ]]
	[[ $output == *'WARNING: pdu:6 is to cut the power of node6, but the device calls it "Node1 left": is it that of node1?'* ]]
	run -0 holdfast fence test --json node6
	jq -e '.legs[0].names == ["Node1 left"] and .legs[0].may_switch
		and (.doubts | map([.other, .plug, .name]) == [["node1", "6", "Node1 left"]])' <<<"$output"
	# For real it needs one word more.
	run -1 answering 'name of the target'=node6 'Type its name if that is meant'=node6 -- holdfast fence test --for-real node6
	grep -q 'node1 may lose its power' typed
	run ! grep -q off pdu.state
	run -0 answering 'name of the target'=node6 'Type its name if that is meant'=node1 -- holdfast fence test --for-real node6
	run -0 --separate-stderr holdfast fence test --for-real --yes node6 </dev/null
	[[ $stderr == *'is it that of node1?'* ]]
	# The look before it leaves nothing in the history.
	[ "$(holdfast fence history --json | jq -r .operation | sort -u)" = test-for-real ]
	[ "$(holdfast fence history --json --tests | jq -s length)" -eq 4 ]
}

@test "test: names that are no other machine's" {
	local name
	for name in node6 'NODE6 psu-1' 'Outlet 6' 'node10' 'xnode1' '1'; do
		name_plug_6 "$name"
		run -0 holdfast fence test node6
		[[ $output == *"\"$name\""* && $output != *"is it that of"* ]]
		sed -i '/names "6=/d' holdfast.conf
	done
}

@test "S1: a level that reads off for this very machine fails the test" {
	as_node6() { unshare --map-root-user --uts sh -c 'hostname node6 && exec "$@"' sh "$@"; }
	as_node6 true || skip "needs namespaces"
	as_node6 holdfast fence test node6
	holdfast fence off node6
	holdfast fence test node6
	run -1 as_node6 holdfast fence test node6
	[[ $output == *"node6 CANNOT be fenced: pdu:6: it reads off while this machine runs"* ]]
}

@test "one outlet for two machines: no test passes, and off asks for the other one" {
	local op
	printf 'NODE_NAME node7\n  FENCE_LEVEL 1 pdu:7,6\n' >>holdfast.conf
	run -1 holdfast fence test node6
	[[ $output == *"VERDICT: node6 CANNOT be fenced alone: pdu:6: it cuts the power of node7 too."* ]]
	[[ $output == *"WARNING: pdu:6 cuts the power of both node6 and node7"* ]]
	run -1 holdfast fence test --json node6
	jq -e '(.ok or .can_be_fenced or .legs[0].ok | not) and .doubts[0].other == "node7"' <<<"$output"
	run -1 holdfast fence test 'node[6-7]'
	[ "$(grep -c 'cuts the power of both' <<<"$output")" -eq 1 ]
	run -1 answering 'name of the target'=node6 'Type its name if that is meant'=no -- holdfast fence test --for-real node6
	for op in off reboot; do
		run -2 --separate-stderr holdfast fence $op node6 </dev/null
		[[ $stderr == *"warning: pdu:6 cuts the power of both node6 and node7"*"this cuts the power of node7 too, and there is no terminal"*"--yes"* ]]
		run -2 --separate-stderr holdfast fence $op node7 </dev/null
		[[ $stderr == *"cuts the power of node6 too"* ]]
		run -1 answering 'Type its name if that is meant'=node6 -- holdfast fence $op node6
		run ! grep -q off pdu.state
	done
	run -0 answering 'Type its name if that is meant'=node7 -- holdfast fence off node6
	run -0 --separate-stderr holdfast fence off --yes node6 </dev/null
	[[ $stderr == *"cuts the power of both node6 and node7"* ]]
	# Both are meant.
	run -0 --separate-stderr holdfast fence off 'node[6-7]' </dev/null
	[ "$stderr" = "" ]
}

@test "one device under two names" {
	cat >twice.conf <<-CONF
	FENCE_HISTORY $PWD/history.jsonl
	FENCE_DEVICE a
	  FENCE_AGENT fence_ipmi
	  FENCE_OPTION ip 127.0.0.1
	  FENCE_OPTION ipport 9
	FENCE_DEVICE b
	  FENCE_AGENT fence_ipmi
	  FENCE_OPTION ip 127.0.0.1
	  FENCE_OPTION ipport 9
	NODE_NAME n1
	  FENCE_LEVEL 1 a
	NODE_NAME n2
	  FENCE_LEVEL 1 b
	CONF
	run -0 holdfast fence list -c twice.conf
	[[ $output == *"WARNING: a cuts the power of both n1 and n2"* ]]
	sed -e '0,/ipport/s/ipport 9/ipport 623/' -e '/ipport 9/d' twice.conf >default.conf
	holdfast fence list -c default.conf | grep "a cuts the power of both n1 and n2"
	# The device is the plug.
	run -2 --separate-stderr holdfast fence off -c twice.conf n2 </dev/null
	[[ $stderr == *"warning: b cuts the power of both n2 and n1"* ]]
	# An agent that would take the target's name as the plug has two of them.
	sed -i 's/fence_ipmi/fence_testing/' twice.conf
	run -1 --separate-stderr holdfast fence off -c twice.conf n2 </dev/null
	[[ $stderr != *"cuts the power"* ]]
}

@test "test: forty machines with one fault take one line" {
	local i
	{
		echo "FENCE_HISTORY $PWD/history.jsonl"
		for ((i = 1; i <= 40; i++)); do
			printf 'FENCE_DEVICE bmc%d\nFENCE_AGENT fence_testing\nFENCE_OPTION state_file %s\n' $i "$PWD/$i.state"
			[ $i -gt 38 ] || echo 'FENCE_OPTION refuse auth'
			printf 'NODE_NAME node%d\nFENCE_LEVEL 1 bmc%d:1\n' $i $i
		done
	} >forty.conf
	run -1 holdfast fence test -c forty.conf --all
	[[ $output == *"VERDICT: 2 of 40 targets can be fenced:
         node[1-38] CANNOT be fenced: bmc[1-38]:1: login refused on request.
WARNING: never fenced for real: node[1-40]; "* ]]
	# What was done is told in as few words; a program gets them all.
	run -1 holdfast fence off -c forty.conf 'node[30-40]' 'node[1-9]' --yes
	[ "${lines[-1]}" = "2 of 20 proven, not node[30-38,1-9]" ]
	sed -i '/refuse auth/d' forty.conf
	run -0 holdfast fence off -c forty.conf --all --yes
	[ "${#lines[@]}" -eq 2 ]
	[[ ${lines[0]} == "node[1-40]  off, proven  level 1  up to "*" s" ]]
	run -0 holdfast fence test -c forty.conf --all
	[ "${#lines[@]}" -eq 2 ]
	[ "${lines[0]}" = "node[1-40]  level 1  bmc[1-40]  (fence_testing)  ok, power is off  last real success $(date +%Y-%m-%d) (today)" ]
	run -0 holdfast fence status -c forty.conf --all --json
	[ "$(jq -r 'select(.state == "off").target' <<<"$output" | wc -l)" -eq 40 ]
}

@test "history: text, JSON, by target, the last ones" {
	run -0 holdfast fence history
	[ "$output" = "no record" ]
	holdfast fence off node1
	holdfast fence on node1
	holdfast fence off node6
	run -0 holdfast fence history
	[[ ${lines[0]} == "TIME "*OPERATION*TARGET*DEVICE*RESULT* ]]
	[ "${#lines[@]}" -eq 7 ]
	run -0 holdfast fence history --json
	jq -es 'length == 6 and (map(.kind) | unique == ["device", "target"])
		and all(.result == "ok" and (.time | test("^20..-..-..T..:..:..Z$")))
		and (map(select(.operation == "off" and .kind == "device") | .off_proven) == [true, true])' <<<"$output"
	run -0 holdfast fence history --json 'node[5-6]'
	jq -es 'length == 2 and all(.target == "node6")' <<<"$output"
	run -0 holdfast fence history --json --last 3
	jq -es 'length == 3 and .[0].target == "node1" and .[0].operation == "on" and .[2].target == "node6"' <<<"$output"
	run -0 holdfast fence history gone
	[ "$output" = "no record" ]
	echo '{"torn' >>history.jsonl
	run -0 --separate-stderr holdfast fence history --json
	[[ $stderr == *"1 damaged line"* ]]
	[ "${#lines[@]}" -eq 6 ]
}

@test "history: since when, and tests apart" {
	holdfast fence off node1
	holdfast fence test node1 node6
	sed -i "1,2s/\"time\":[0-9]*/\"time\":$(($(date +%s) - 90000))/" history.jsonl
	holdfast fence on node6
	run -0 holdfast fence history
	[ "${#lines[@]}" -eq 6 ]
	[ "${lines[5]}" = "2 tests that switched nothing: see --tests" ]
	run -0 holdfast fence history --tests
	[ "${#lines[@]}" -eq 5 ]
	[ "$(holdfast fence history --tests --json | jq -r .operation | sort -u)" = test ]
	run -0 holdfast fence history --since 10:30
	local since
	for since in 24h 1d 90m "$(date -d '-24 hours' '+%Y-%m-%d %H:%M')" \
		"$(date -u -d '-24 hours' +%Y-%m-%dT%H:%M:%SZ)"; do
		run -0 holdfast fence history --json --since "$since"
		[ "$(jq -r .operation <<<"$output" | sort -u)" = on ]
	done
	for since in 26h 2d 1w "$(date -d '-3 days' +%Y-%m-%d)"; do
		run -0 holdfast fence history --json --since="$since"
		[ "$(jq -s length <<<"$output")" -eq 4 ]
	done
	for since in yesterday 12 2026-13-01 1y ''; do
		run -2 --separate-stderr holdfast fence history --since "$since"
		[[ $stderr == *"--since $since: expected a duration (30m, 12h, 7d) or a time"* ]]
	done
}

@test "a history that cannot be written is told, and fencing goes on" {
	sed -i 's|^FENCE_HISTORY .*|FENCE_HISTORY /proc/nowhere/history|' holdfast.conf
	run -0 --separate-stderr holdfast fence off node1
	[[ $output == "node1  off, proven"* ]]
	[[ $stderr == *"the history was not written: "* ]]
}

@test "a dry run refuses a real test of this machine, as the test does" {
	printf 'NODE_NAME %s\n  FENCE_LEVEL 1 pdu:8\n' "$(uname -n)" >>holdfast.conf
	run -2 holdfast fence test --for-real --dry-run "$(uname -n)"
	[[ $output == *'is this machine'* ]]
	holdfast fence test --for-real --dry-run node1
}
