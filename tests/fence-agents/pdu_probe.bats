#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# pdu_probe.bats - what the action probe of the SNMP agents proves without switching anything: the state
# and the names of an outlet, and by a harmless write whether the login may write at all.

# Variables are set by and for pdu.bash.
# shellcheck disable=SC2034,SC2154

bats_require_minimum_version 1.5.0

load pdu.bash

@test "a login that may write: an object is set to what it is, and nothing else happens" {
	start apc-rpdu apc-rpdu
	for version in 1 2c; do
		: >"$dir/log"
		agent probe plug=1,3
		[ "$status" -eq 0 ]
		holds '.state == "on" and .may_switch == true and (.plugs | map(.names)) == [["node1-a"], ["node2-a"]]'
		diff - "$dir/log" <<-LOG
		device set $A.12.3.4.1.1.2.1 node1-a
		device state $A.12.3.4.1.1.2.1 node1-a
		device set $A.12.3.4.1.1.2.3 node2-a
		device state $A.12.3.4.1.1.2.3 node2-a
		LOG
	done
}

@test "of an outlet that is given by its name the number is told" {
	start apc-rpdu apc-rpdu
	agent probe plug=node1-a
	[ "$status" -eq 0 ]
	holds '(.plugs | map(.names)) == [["1", "node1-a"]]'
}

@test "a login that may only read: probe fails, and says why" {
	start apc-rpdu apc-rpdu -u
	for version in 1 2c; do
		agent probe plug=1 community=public
		fails privilege 'only read'
		holds '.state == "on" and .may_switch == false'
	done
	version=
	agent probe plug=1 snmp_version=3 username=reader password=authsecret snmp_priv_passwd=privsecret
	fails privilege 'only read'
	[ ! -s "$dir/log" ]
}

@test "a device that is silent to who may not write" {
	start apc-rpdu apc-rpdu -f mute-sets
	agent probe plug=1 shell_timeout=1
	fails privilege 'no answer to a harmless write'
}

@test "where no harmless write is known, or the device takes none, nothing is claimed" {
	start if-mib if-mib
	program=fence_switch
	agent probe plug=10101 community=public
	[ "$status" -eq 0 ]
	holds '.may_switch == null and .ok and (.plugs[0].names | length) > 0'
	program=fence_pdu
	for refusal in notWritable wrongValue genErr; do
		start apc-rpdu apc-rpdu -f refuse=$refusal
		agent probe plug=1 snmp_version=2c
		[ "$status" -eq 0 ]
		holds '.may_switch == null and .ok'
	done
	[ ! -s "$dir/log" ]
}

@test "every profile that has a harmless write finds it on its device" {
	local profile name
	for profile in "$BATS_TEST_DIRNAME"/../../fence-agents/devices/*.conf; do
		grep -q '^WRITABLE' "$profile" || continue
		name=$(basename "$profile" .conf)
		program=fence_$(awk '$1 == "CLASS" { print $2 }' "$profile")
		start "$name" "$name"
		agent list device="$name"
		agent probe device="$name" plug="$(jq -r '.plugs[0].plug' <<<"$output")"
		[ "$status" -eq 0 ]
		holds '.may_switch == true'
		! grep ' state ' "$dir/log" | grep -v ' node1' || return 1
	done
}

@test "the verdict of holdfast fence test promises no more" {
	start apc-rpdu apc-rpdu
	cat >"$BATS_TEST_TMPDIR/conf" <<-CONF
	FENCE_HISTORY $BATS_TEST_TMPDIR/history
	FENCE_RETRIES 0
	FENCE_DEVICE strip
	  FENCE_AGENT fence_pdu
	  FENCE_OPTION ip 127.0.0.1
	  FENCE_OPTION ipport $port
	  FENCE_OPTION community public
	NODE_NAME node1
	  FENCE_LEVEL 1 strip:1
	CONF
	chmod 600 "$BATS_TEST_TMPDIR/conf"
	export HOLDFAST_CONF=$BATS_TEST_TMPDIR/conf PATH=$HOLDFAST_BIN:$PATH
	run -1 holdfast fence test node1
	[[ $output == *"VERDICT: node1 CANNOT be fenced: strip:1: "*"the community may only read"* ]]
	run -1 holdfast fence test --json node1
	jq -e '(.can_be_fenced | not) and .cause == "privilege" and .legs[0].may_switch == false' <<<"$output"
	sed -i 's/community public/community private/' "$HOLDFAST_CONF"
	run -0 holdfast fence test node1
	[[ $output == *'strip:1 "node1-a"'*"VERDICT: node1 can be fenced."* ]]
	# A profile without a harmless write: the community may read, and that is all that is known.
	sed "/^WRITABLE/d" "$BATS_TEST_DIRNAME/../../fence-agents/devices/apc-rpdu.conf" >"$BATS_TEST_TMPDIR/apc-rpdu.conf"
	sed -i "s|community private|device $BATS_TEST_TMPDIR/apc-rpdu.conf|" "$HOLDFAST_CONF"
	run -0 holdfast fence test node1
	[[ $output == *"reads, power is on; may it switch? not proven"*"VERDICT: node1 can perhaps be fenced"* ]]
}

@test "holdfast fence test: one outlet in two ways is one outlet" {
	start apc-rpdu apc-rpdu
	cat >"$BATS_TEST_TMPDIR/conf" <<-CONF
	FENCE_HISTORY $BATS_TEST_TMPDIR/history
	FENCE_RETRIES 0
	FENCE_DEVICE pdu-a
	  FENCE_AGENT fence_pdu
	  FENCE_OPTION ip 127.0.0.1
	  FENCE_OPTION ipport $port
	  FENCE_OPTION community private
	FENCE_DEVICE pdu-b
	  FENCE_AGENT fence_pdu
	  FENCE_OPTION ip localhost
	  FENCE_OPTION ipport $port
	  FENCE_OPTION community private
	NODE_NAME both
	  FENCE_LEVEL 1 pdu-a:7 pdu-b:7
	NODE_NAME one
	  FENCE_LEVEL 1 pdu-a:1
	NODE_NAME two
	  FENCE_LEVEL 1 pdu-a:node1-a
	CONF
	chmod 600 "$BATS_TEST_TMPDIR/conf"
	export HOLDFAST_CONF=$BATS_TEST_TMPDIR/conf PATH=$HOLDFAST_BIN:$PATH
	run -1 holdfast fence test both
	[[ $output == *"VERDICT: both CANNOT be fenced: pdu-a:7: it is in the level twice, under two names."* ]]
	[[ $output == *"WARNING: level 1 of both has one outlet twice, as pdu-a:7 and pdu-b:7"* ]]
	run -1 holdfast fence test one
	[[ $output == *"VERDICT: one CANNOT be fenced alone: pdu-a:1: it cuts the power of two too."* ]]
	run -1 holdfast fence test two
	[[ $output == *"VERDICT: two CANNOT be fenced alone: pdu-a:node1-a: it cuts the power of one too."* ]]
}

@test "S1: a foreign agent's plugs are on, or off, only if each is" {
	start apc-rpdu apc-rpdu
	printf '%s\n' "FENCE_HISTORY $BATS_TEST_TMPDIR/history" 'FENCE_DEVICE strip' "FENCE_AGENT $(command -v fence_apc_snmp)" \
		'FENCE_OPTION ip 127.0.0.1' "FENCE_OPTION ipport $port" 'FENCE_OPTION community private' \
		'NODE_NAME node1' 'FENCE_LEVEL 1 strip:1,2' | install -m 600 /dev/stdin "$BATS_TEST_TMPDIR/conf"
	export HOLDFAST_CONF=$BATS_TEST_TMPDIR/conf PATH=$HOLDFAST_BIN:$PATH
	theirs() { fence_apc_snmp -a 127.0.0.1 -u "$port" -c private "$@"; }
	theirs -o on -n 1
	theirs -o off -n 2
	run holdfast fence status node1
	[[ $output == *partial* ]]
	holdfast fence on node1
	theirs -o status -n 2
	holdfast fence status node1
	theirs -o off -n 1
	run holdfast fence status node1
	[[ $output == *partial* ]]
	theirs -o on -n 1
	holdfast fence off node1
	run -2 theirs -o status -n 1
	run -2 theirs -o status -n 2
}

@test "holdfast fence off: what a foreign agent alone takes for off is not called proven" {
	# It reads -1, and fence_apc_snmp takes all that is not "on" for off.
	start apc-rpdu apc-rpdu -r "$A.12.3.5.1.1.4.1|2|1" -f minus
	cat >"$BATS_TEST_TMPDIR/conf" <<-CONF
	FENCE_HISTORY $BATS_TEST_TMPDIR/history
	FENCE_RETRIES 0
	FENCE_DEVICE strip
	  FENCE_AGENT $(command -v fence_apc_snmp)
	  FENCE_OPTION ip 127.0.0.1
	  FENCE_OPTION ipport $port
	  FENCE_OPTION community private
	  FENCE_OPTION snmp_version 1
	NODE_NAME node1
	  FENCE_LEVEL 1 strip:1
	CONF
	chmod 600 "$BATS_TEST_TMPDIR/conf"
	export HOLDFAST_CONF=$BATS_TEST_TMPDIR/conf PATH=$HOLDFAST_BIN:$PATH
	run -1 holdfast fence off node1
	[[ $output == *"off already, says its agent alone"*FENCE_TRUST_OFF* ]]
	run -1 holdfast fence reboot node1
	[ ! -s "$dir/log" ]
	run holdfast fence test node1
	[[ $output != *"last real success"* && $output != *"is NOT proven"* ]]
	sed -i '/FENCE_AGENT/a FENCE_TRUST_OFF yes' "$HOLDFAST_CONF"
	run -0 holdfast fence off node1
}

@test "holdfast fence off: a plug that a foreign agent has cut says nothing of another" {
	# Outlet 2 reads outletUnknown.
	start apc-masterswitch apc-masterswitch -r "$A.4.4.2.1.3.2|2|4"
	printf '%s\n' "FENCE_HISTORY $BATS_TEST_TMPDIR/history" 'FENCE_DEVICE strip' "FENCE_AGENT $(command -v fence_apc_snmp)" \
		'FENCE_OPTION ip 127.0.0.1' "FENCE_OPTION ipport $port" 'FENCE_OPTION community private' \
		'NODE_NAME node1' 'FENCE_LEVEL 1 strip:1,2' | install -m 600 /dev/stdin "$BATS_TEST_TMPDIR/conf"
	HOLDFAST_CONF=$BATS_TEST_TMPDIR/conf run -1 "$HOLDFAST_BIN/holdfast" fence off node1
	[[ $output == *"some plugs were cut; another is off already"* ]]
}
