#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# cluster_file.bats - the commands that write, check and explain a cluster file, without any daemon.

bats_require_minimum_version 1.5.0

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	PATH=$HOLDFAST_BIN:$PATH
	root=$BATS_TEST_DIRNAME/../..
	umask 077
	export HOLDFAST_STATE_DIR=$PWD/state HOLDFAST_KEY_FILE=$PWD/key HOLDFAST_CLUSTERD_SOCKET=$PWD/none
	export HOLDFAST_AGENT_PATH=$HOLDFAST_BIN
	unset HOLDFAST_CONF
	cp "$root"/examples/*.conf .
}

# It gets as far as waiting for clusterd.
create() {
	truncate -s 64M disk
	run -1 holdfast cluster create a=127.0.0.1 b=127.0.0.2 --node a --lock "$PWD/disk" --timeout 0.1 "$@"
	[[ $output == *"Start these now"* ]]
}

@test "the examples hold, and the manual has every name" {
	local file name
	for file in *.conf; do cmcheckconf -k -C "$file"; done
	while read -r name; do
		grep -qw "$name" "$root/docs/man/holdfast.conf.5" || { echo "$name" && false; }
	done < <(sed -n 's/^\t{ "\([A-Z_]*\)",.*/\1/p' "$root/base/cluster_conf.c")
	[ "$(cmcheckconf -kj -C two-nodes-fenced.conf | jq -r 'select(.kind == "chain") | .method, .least_ms' | xargs)" = \
		"reservation 2000 power 2592 watchdog 16788 lifetime 4555" ]
}

# networks A1 A2 B1 B2: a cluster file of two nodes with these heartbeat addresses.
networks() {
	printf '%s\n' "CLUSTER_NAME c" "CLUSTER_LOCK_LUN $PWD/disk" \
		"NODE_NAME a" "NODE_ID 1" "HEARTBEAT_IP $1" "HEARTBEAT_IP $2" \
		"NODE_NAME b" "NODE_ID 2" "NETWORK_INTERFACE eth2" "HEARTBEAT_IP $3" "STATIONARY_IP fd00::9" \
		"NETWORK_INTERFACE eth1" "HEARTBEAT_IP $4" >networks.conf
}

@test "networks in another order are paired by subnet, and routed ones stay as written" {
	local paired a1 a2 b1 b2
	while read -r paired a1 a2 b1 b2; do
		networks "$a1" "$a2" "$b1" "$b2"
		run -0 cmcheckconf -k -C networks.conf
		[ "$(grep -c "paired by subnet, its first is $b2\$" <<<"$output")" = "$paired" ]
	done <<-END
		1 10.0.1.1 10.0.2.1 10.0.2.2 10.0.1.2
		1 10.1.0.1 10.2.0.1 10.2.7.2 10.1.9.2
		1 10.0.0.1 10.0.0.5 10.0.0.6 10.0.0.2
		1 fd00:1::1 fd00:2::1 fd00:2::2 fd00:1::2
		0 10.0.1.1 10.0.2.1 10.0.1.2 10.0.2.2
		0 10.0.1.1 10.0.2.1 10.0.3.2 10.0.0.2
		0 10.0.0.1 10.0.0.2 10.0.0.4 10.0.0.3
	END
}

@test "the stored file has the networks in one order, each with its interface" {
	networks 127.0.1.1 127.0.2.1 127.0.2.2 127.0.1.2
	truncate -s 64M disk
	run -1 cmapplyconf -f -C networks.conf --node a --timeout 0.1
	[ "$(sed -n '/^NODE_NAME b/,$p' state/cluster.conf | awk '/_I[NP]/ { print $2 }' | xargs)" = \
		"eth1 127.0.1.2 eth2 127.0.2.2 fd00::9" ]
}

@test "networks that are in force in another order keep their pairs, with a warning" {
	networks 127.0.1.1 127.0.2.1 127.0.2.2 127.0.1.2
	truncate -s 64M disk
	run -1 cmapplyconf -f -C networks.conf --node a --timeout 0.1
	cp networks.conf state/cluster.conf
	run cmcheckconf
	[[ $output == *"addresses of b and a across subnets"* && $output != *"paired by subnet"* ]]
}

@test "no cluster is made with a guarded disk and no lock disk" {
	run ! holdfast cluster create a=127.0.0.1 b=127.0.0.2 --node a --quorum-server 127.0.0.3 --guard db=/dev/null --timeout 0.1
	[[ $output == *"needs a lock disk"* && ! -e state/cluster.conf ]]
}

@test "no cluster is made with a guarded disk that is missing" {
	run ! holdfast cluster create a=127.0.0.1 b=127.0.0.2 --node a --lock "$PWD/lock" --guard db=/dev/typo --timeout 0.1
	[[ $output == *"/dev/typo: is missing"* && ! -e state/cluster.conf ]]
}

@test "a new guard that cannot reserve gets a warning" {
	truncate -s 1M plain lock
	run ! holdfast cluster create a=127.0.0.1 b=127.0.0.2 --node a --lock "$PWD/lock" --guard "db=$PWD/plain" --timeout 0.1
	[[ $output == *"warning: on a, $PWD/plain takes no SCSI commands"* ]]
}

@test "a template of Serviceguard with all its comments keeps its line numbers" {
	{ seq -f '# line %g of a long explanation' 1000 && cat serviceguard.conf; } >long.conf
	run -0 cmcheckconf -k -C long.conf
	[[ $output == *"long.conf:1003: note: HOSTNAME_ADDRESS_FAMILY has no effect"* ]]
	sed -i s/MEMBER_TIMEOUT/MEMBER_TIMOUT/ long.conf
	run -1 cmcheckconf -k -C long.conf
	[ "$output" = "cmcheckconf: long.conf:1019: MEMBER_TIMOUT: unknown name; did you mean MEMBER_TIMEOUT?" ]
}

@test "STOP_TIMEOUT 0 gets a warning" {
	run -0 cmcheckconf -k -C two-nodes-fenced.conf
	[[ $output != *"with STOP_TIMEOUT 0"* ]]
	sed -i '/^CLUSTER_NAME/a STOP_TIMEOUT 0' two-nodes-fenced.conf
	run -0 cmcheckconf -k -C two-nodes-fenced.conf
	[[ $output == *"warning: with STOP_TIMEOUT 0 each loss of quorum resets a node"* ]]
}

@test "a misspelt option of a fence device is told" {
	sed -i s/username/usernme/ two-nodes-fenced.conf
	run -0 cmcheckconf -k -C two-nodes-fenced.conf
	[[ $output == *"fence_ipmi has no option usernme; username?"* ]]
}

@test "a password file that this machine lacks is told" {
	run -0 cmcheckconf -k -C two-nodes-fenced.conf
	[[ $output == *"its password_file is missing on this machine"* ]]
	sed -i "s,password_file.*,password_file $PWD/two-nodes-fenced.conf," two-nodes-fenced.conf
	run -0 cmcheckconf -k -C two-nodes-fenced.conf
	[[ $output != *"is missing"* ]]
}

@test "S9: an agent that is not installed is no fencing, whatever is said of it" {
	sed -i 's/^GUARDED_DISK.*/WATCHDOG_TIMEOUT none/; s/fence_ipmi.*/fence_missing\nFENCE_CUTS_POWER yes/' two-nodes-fenced.conf
	run -1 cmcheckconf -k -C two-nodes-fenced.conf
	[[ $output == *"is known to cut its power"* ]]
}

@test "a level that cuts no power is no fencing" {
	sed -i 's/^GUARDED_DISK.*/WATCHDOG_TIMEOUT none/' two-nodes-fenced.conf
	cmcheckconf -k -C two-nodes-fenced.conf
	sed -i s/fence_ipmi/fence_pill/ two-nodes-fenced.conf
	run -1 cmcheckconf -k -C two-nodes-fenced.conf
	[[ $output == *":6: no FENCE_LEVEL of a is known to cut its power"* ]]
	sed -i '/^WATCHDOG_TIMEOUT none/d' two-nodes-fenced.conf
	run -0 cmcheckconf -k -C two-nodes-fenced.conf
	[[ $output == *$'\nwatchdog '* && $output != *$'\npower '* ]]
}

@test "quorum explain lists every failure and every split" {
	holdfast quorum explain -j two-rooms.conf >rows
	winners() { jq -r --arg it "$1" 'select(.failure == $it) | .goes_on | join("+")' rows | xargs; }
	[ "$(jq -r .failure rows | sort -u | wc -l)" -eq $((7 + 21 + 7 + 3)) ]
	[ "$(winners 'east1 + quorum server')" = east2+west1+west2 ]
	[ "$(winners 'east1, east2 | west1, west2')" = "east1+east2 west1+west2" ]
	holdfast quorum explain two-rooms.conf | grep -E '^east1, east2 \| west1, west2 \+ the arbiter +nobody'
	holdfast quorum explain two-rooms.conf | grep -E '^east1 .* [0-9]+\.[0-9] to [0-9]+\.[0-9] s'
	# shellcheck disable=SC2046 # a list of words
	cmquerycl $(seq 16 | sed 's/.*/-n n&=10.0.0.&/') -C large.conf
	holdfast quorum explain large.conf | grep '^32752 more splits'
}

@test "cmquerycl takes servers, a disk for each node, and tells what is missing" {
	local two=(-n a=10.0.0.1 -n b=10.0.0.2)
	[ "$(cmquerycl "${two[@]}" -q '[fd00::9]:77' 10.0.0.9 | grep QS_ | xargs)" = "QS_HOST fd00::9 QS_PORT 77 QS_ADDR 10.0.0.9" ]
	[ "$(cmquerycl "${two[@]}" -L /x -L /y | grep -c '^  CLUSTER_LOCK_LUN')" -eq 2 ]
	run -0 cmquerycl "${two[@]}" -C new.conf
	[[ $output == *"still to do"*"two nodes need an arbiter"* ]]
	run -1 cmquerycl -n localhost
	[[ $output == *"write it as NAME=IP"* ]]
}

@test "create takes over fence devices, and the other commands read the applied file" {
	sed -i -e 's/password_file.*/password "sword fish"/' -e '/1 bmc-a/d' two-nodes-fenced.conf
	create -c two-nodes-fenced.conf
	create
	holdfast fence list | grep '^b .*bmc-b'
	cmgetconf | grep '"sword fish"'
	cmviewconf -o shown
	grep 'member_timeout_ms  *2000' shown
	run ! grep sword shown
	cmquerycl -c a-b -n a -n c=127.0.0.3 -C more.conf
	[ "$(grep -c ^NODE_NAME more.conf)" -eq 3 ]
	sed -i 's/NODE_ID  *2/NODE_ID 4/' more.conf
	run -1 cmcheckconf -C more.conf
	[[ $output == *"nodes keep their numbers"* ]]
}

@test "a disk that was prepared and never used is taken as it is" {
	create -c two-nodes-fenced.conf
	run -1 cmdeleteconf -f
	cmdeleteconf -f --local
	create -c two-nodes-fenced.conf --fast
	[[ $output != *Prepared* ]]
}
