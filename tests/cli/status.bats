#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# status.bats - `holdfast status` and `holdfast lock status`: each fault gives its headline, cause, next
# step and exit status. With a watchdogd: tests/watchdog/lockd.bats.

# shellcheck disable=SC2154 # set by lockd.bash

bats_require_minimum_version 1.5.0
load ../lockd/lockd

setup_file() { export BATS_TEST_TIMEOUT=150; }

setup() {
	lockd_setup
	here=$here/../lockd
	export HOLDFAST_CONF=$dir/holdfast.conf HOLDFAST_WATCHDOG_SOCKET=$dir/none HOLDFAST_LOCKD_SOCKET=none
	: >"$HOLDFAST_CONF"
}

teardown() { lockd_teardown; }

# says STATE [TEXT...]: the headline and its exit status; the texts follow in this order
says() {
	local -A exits=([OK]=0 [DEGRADED]=1 [UNPROTECTED]=4)
	local text
	run holdfast status
	echo "$output"
	[ "${lines[0]}" = " state:  $1" ]
	[ "$status" -eq "${exits[$1]}" ]
	for text in "${@:2}"; do
		[[ $output == *"$text"* ]]
		output=${output#*"$text"}
	done
}

# configure [OPTION OF bmc [OPTION OF pdu]]: two machines with two levels each
configure() {
	{
		printf 'FENCE_RETRIES 0\nFENCE_OFF_TIME 0\nFENCE_HISTORY %s\n' "$dir/history"
		printf 'FENCE_DEVICE %s\nFENCE_AGENT fence_testing\nFENCE_OPTION state_file %s\nFENCE_OPTION outlets 1,2\nFENCE_OPTION power_timeout 1\n%s\n' \
			bmc "$dir/bmc" "${1:+FENCE_OPTION $1}" pdu "$dir/pdu" "${2:+FENCE_OPTION $2}"
		printf 'NODE_NAME node%s\nFENCE_LEVEL 1 bmc:%s\nFENCE_LEVEL 2 pdu:%s\n' 1 1 1 2 2 2
	} >"$HOLDFAST_CONF"
}

# canned FILTER: lockd answers as in a healthy cluster, changed by the filter
canned() {
	jq -n '{state: "active", cluster: "alpha", node: 1, name: "a", key: "1234", dead_ms: 23000,
		watchdog: {state: "off"}, lease: {valid: true},
		disks: [range(1; 4) | {disk: ., url: "/d\(.)", state: "good"}],
		peers: [{node: 2, name: "b", state: "alive", was_alive: true, watchdog_ms: 10000}],
		guards: [{lock: "db", state: "standby", disks: [{disk: "/data", paths: 2, paths_ok: 2, reserves: true}]}],
		locks: [{name: "db", state: "held", node: 2, node_name: "b", fate: "alive",
			guarded: true, by_ejection: true, waiters: 1}]} | '"$1" >next
	mv next answer
	[ ! -e a.sock ] || return 0
	export HOLDFAST_LOCKD_SOCKET=$dir/a.sock
	"$BATS_TEST_DIRNAME/lockd_canned.py" a.sock answer 3>&- &
	others+=($!)
	eventually test -e a.sock
}

@test "nothing that is missing or unknown is OK" {
	says UNPROTECTED "nothing is set up"
	echo NONSENSE >"$HOLDFAST_CONF"
	says UNPROTECTED holdfast.conf:1 "no machine can be fenced"
	configure
	holdfast fence test --all
	HOLDFAST_LOCKD_SOCKET=$dir/a.sock says UNPROTECTED "does not run" "systemctl start lockd"
	run -2 holdfast status node1
}

@test "fence devices count as they did when last tried" {
	configure
	says DEGRADED "node[1-2]: a device was never tested" "holdfast fence test node[1-2]"
	holdfast fence test --all
	says OK answers advice: --for-real
	holdfast fence test --all --for-real --yes
	says OK proven
	[[ $output != *advice* ]]
	sed -i s/pdu:2/pdu:1/ "$HOLDFAST_CONF"
	says DEGRADED "holdfast fence list"
	configure 'refuse auth'
	run -1 holdfast fence test node2
	says DEGRADED "node2: one fence level does not work: bmc failed" "another level" "bmc:2 (BROKEN), then"
	# A device that did not obey is not redeemed by answering.
	configure 'refuse auth' 'lie 1'
	run -1 holdfast fence off node1
	run -1 holdfast fence test node1
	says UNPROTECTED "node1: no fence level works: bmc failed when it last had to switch" "cannot be fenced"
}

@test "under clusterd the loss of the lock disks ends no lease" {
	canned '.disks[].state = "lost"'
	run -1 holdfast lock status
	[[ ${lines[0]} == *'LOSING ITS LEASE, 0 of 3'* ]]
	canned '.disks[].state = "lost" | .view = {}'
	run -1 holdfast lock status
	[[ ${lines[0]} == *'DEGRADED (takes no new lock), 0 of 3'* ]]
}

@test "a key that cannot have been read yet is no alarm" {
	is_calm() { canned '.locks[0] += {by_ejection: false, since_s: (now | floor)}' && holdfast status >said; }
	eventually is_calm
	grep 'has not been read yet' said
}

@test "each thing that lockd can report has its headline and its next step" {
	local filter state cause next
	while IFS=';' read -r filter state cause next; do
		canned "$filter"
		says "$state" "$cause" "$next"
	done <<-'END'
		.;OK;2 of 2 paths, reserves;protected by reservations, watchdog
		.key = null;OK;has no key;holdfast-key
		.state = "joining";UNPROTECTED;not active (joining);--watch
		.disks[1].state = "lost";DEGRADED;disk 2: it has failed: the connection is lost;disk doctor /d2
		.disks[1] = {state: "missing", why: "/d2: gone"};DEGRADED;/d2: gone;bring the disk back
		.disks[0, 1].state = "hangs";UNPROTECTED;too few disks;unknown
		.guards[0].state = "ejected";DEGRADED;was ejected;systemctl reboot
		.guards[0].disks[0].paths_ok = 1;DEGRADED;1 of 2 paths;multipath
		.guards[0].disks[0].paths_ok = 0;UNPROTECTED;no path;pr keys /data
		.guards[0].disks[0].reserves = false;DEGRADED;cannot reserve;pr capabilities /data
		.guards[0].disks[0] += {reserves: false, leaky: true};DEGRADED;discard data;thin_provisioning
		.guards[0].disks[0].problem = "a foreign key";DEGRADED;a foreign key;pr keys /data
		del(.guards[0].disks[0].reserves);DEGRADED;not examined;protected by watchdog
		.locks[0].fate = "pending";DEGRADED;b (2) is silent;lock show db
		.locks[0].by_ejection = false;DEGRADED;show no key of its holder;no copy
		.locks[0] += {by_ejection: false, since_s: (now - 60 | floor)};DEGRADED;show no key of its holder;no copy
		.locks[0] += {fate: "over", barred: true};DEGRADED;is silent;on a node that can
		.disks[].state = "lost" | .held_here = ["db"];UNPROTECTED;too few disks;by this node, while its lease lasts
		.name = "n2" | .dead_ms = 0 | .peers[0] += {name: "n1", watchdog_ms: 0};DEGRADED;n[1-2]: no watchdog;not known here
		.locks[0] += {fate: "over", by_ejection: false, waiters: 0};DEGRADED;no node has taken over;lock run db
		.locks[0] += {fate: "pending", waiters: 0, command: "(package)"};DEGRADED;is silent;package why db
		.locks[0].fate = "unprovable";UNPROTECTED;nothing proves;lock break db
		.unread = 1;DEGRADED;could not be read;lock list
		.peers[0].state = "left";UNPROTECTED;the only node;start lockd
		.peers[0].state = "suspect";UNPROTECTED;the only node;start lockd
		.peers += [.peers[0] | .name = "c"] | .peers[0].state = "suspect";DEGRADED;heartbeat has stopped;disk lastwords /d
		.peers[0] += {state: "suspect", power_off: "confirmed"};UNPROTECTED;was fenced;fence on b
		.peers[0].power_off = "void";UNPROTECTED;another machine;fence list
		.peers[0].duplicate = true;UNPROTECTED;two machines;switch it off
		.peers[0].watchdog_ms = 0;DEGRADED;node b: no watchdog;run watchdogd
		.peers[0].watchdog_ms = 0 | .locks[0] += {guarded: false, by_ejection: false};UNPROTECTED;node b;protected by nothing
		.watchdog.state = "refused";UNPROTECTED;journalctl -u watchdogd;cannot renew
	END
	canned '.guards[0].state = "ejected"'
	run -1 holdfast lock status
	[[ $output == *"EJECTED from lock db"*"/data"*"until its machine has rebooted"* ]]
}

@test "--watch prints an answer for each change" {
	canned .
	holdfast status --watch --json >seen 3>&- &
	others+=($!)
	eventually test -s seen
	canned '.disks[2].state = "failed"'
	eventually grep -q DEGRADED seen
	jq -se 'map(.state) == ["OK", "DEGRADED"] and (.[1].findings[0] | .part == "disk" and .names == ["3"])' seen
}

@test "--watch keeps the verdict on a small terminal, and its clock runs" {
	canned '.disks[].state = "lost"'
	script -qfc 'stty rows 8 cols 80; echo $$ >watcher; exec holdfast status --watch' screen >/dev/null </dev/null 3>&- &
	others+=($!)
	eventually test -s watcher
	others+=("$(cat watcher)")
	clock_runs() { [ "$(grep seen: screen | sort -u | wc -l)" -ge 2 ]; }
	eventually clock_runs
	[ "$(awk '/state:/ { screens++ } screens == 1' screen | wc -l)" -eq 7 ]
	grep -q "more: holdfast status" screen
}

@test "a real lockd loses one disk, then all; a node that it never saw alive is not suspect" {
	export HOLDFAST_LOCKD_SOCKET=$dir/node1.sock
	configure
	holdfast fence test --all
	cluster alpha disk1 disk2 disk3
	serve disk1 disk2 disk3
	daemon node2 2
	kill -KILL "${pid[node2]}"
	daemon node1 1
	run -0 holdfast lock status
	[[ $output == *"node2  not seen alive"* ]]
	run ! logged node1 suspect
	says UNPROTECTED "no heartbeat since this node joined" "node[1-2]: no watchdog" "protected by fence device"
	lose() { printf x | dd of="$1" bs=1 seek=60 conv=notrunc status=none; }
	lose disk3
	eventually state_is node1 '.disks[2].state != "good"'
	run -1 holdfast lock status
	[[ ${lines[0]} == *"DEGRADED, 2 of 3 disks work"* ]]
	says UNPROTECTED "disk doctor $dir/disk3"
	lose disk1
	lose disk2
	eventually state_is node1 '.peers == [] and (.disks | all(.state != "good"))'
	run -1 holdfast lock status
	[[ $output == *"other nodes: not known"* ]]
	says UNPROTECTED "too few disks are left"
}

@test "no message of the product cites a rule by its number" {
	cd "$BATS_TEST_DIRNAME/../.."
	run -1 grep -rnE --include='*.[ch]' '^([^"/]*"[^"]*")*[^"/*]*"[^"]*\bS(1[0-2]|[1-9])\b[^"]*"' \
		base cli cluster diskhb failover fence-agents host lockd quorum reservations watchdog
}
