#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# returns.bats - a node comes back that has missed a view (S3), or that is not what it claims (S12).

bats_require_minimum_version 1.5.0

# shellcheck source=tests/cluster/scenario.bash
source "$BATS_TEST_DIRNAME/scenario.bash"

# a dies, b goes on alone, b dies, a boots.
old_node_waits() {
	serves a b
	nodes power off a
	members b
	writes b
	nodes power off b
	nodes power on a
	wants a
	await a '.members == ["b"] and .waiting_for == ["b"]'
	beats_pass a 5
	nodes is a '(.quorate | not) and (.why | test("waits for b"))'
	[[ $(tail -n 1 writes) == "b "* ]]
}

@test "the old node alone first waits, and goes on when the other is back" {
	member=2s scenario 2 file
	old_node_waits
	nodes power on b
	members a b
	writes a
}

@test "the old node alone starts only by an override that vouches for the end of the other" {
	member=2s scenario 2 tgtd
	old_node_waits
	run ! on a holdfast cluster override b </dev/null
	[[ $output == *"no proof that b is off"* ]]
	nodes is a '.quorate | not'
	run -0 on a holdfast cluster override b <<<b
	[[ $output == *"see RETURNING"* ]]
	members a
	# Without a random draw the era is below 1041. One draw in 4096 is that, too.
	nodes is a '.epoch >= 1041000000'
	writes a
}

@test "an override goes above those that it has missed, so that the locks go on" {
	local missed
	member=2s scenario 2 file
	nodes power off a b
	nodes power on b
	await b '.arbiters[0].state != "unknown"'
	on b holdfast cluster override a <<<a
	on b cmhaltnode
	on b cmruncl -f -n b <<<a
	on b holdfast lock run db -- true
	missed=$(status_of b .epoch)
	nodes power off b
	nodes power on a
	await a '.arbiters[0] | .state == "down" and (.why | test("on its disks|diverged cluster history"))'
	on a holdfast cluster override b <<<b
	await a ".epoch > $missed and .arbiters[0].state == \"up\""
	on a holdfast lock run --wait 60 db -- true
	logged a 'arbiter .* cannot break a tie'
}

# The spare machine c gets the disk of b.
b_is_copied() {
	rsync -a --exclude '*.new' "$NODES"/b/{etc,state} "$NODES/c"
	echo b >"$NODES/c/state/node-name"
}

@test "a copy of the winner's disk makes no cluster with the loser of a split" {
	scenario 2 tgtd --spares 1
	b_is_copied
	nodes away lock a c
	nodes cut a b
	members b
	await a '.quorate | not'
	for lan in 1 2; do
		on c ip address add "10.13.$lan.2/24" dev "eth$lan"
		on a ip neighbour replace "10.13.$lan.2" lladdr "02:13:00:00:$lan:3" nud permanent dev "eth$lan"
	done
	nodes start c
	logged c '(clusterd: .*runs on a copy|view . has a;)'
	beats_pass b 5
	nodes is a '.quorate | not'
	logged c 'lockd: .*runs on a copy'
}

@test "another machine with the node's disk takes part when the operator says that it is the node" {
	scenario 2 file
	nodes stop b clusterd
	members a
	on b sh -c 'mount -t tmpfs firmware /sys/class && mkdir -p /sys/class/dmi/id &&
		echo 0a5e1c3d-0000-4000-8000-000000000001 >/sys/class/dmi/id/product_uuid'
	nodes start b clusterd
	logged b 'runs on a copy'
	run ! on b holdfast status
	[[ $output == *"runs on a copy"*"remove this file"* ]]
	on b rm /var/lib/holdfast/machine
	nodes start b clusterd
	members a b
	grep -q 0a5e1c3d "$NODES/b/state/machine"

	on b rm /var/lib/holdfast/machine
	nodes restart b clusterd
	grep -q 0a5e1c3d "$NODES/b/state/machine"

	on b sh -c 'cd /sys/class/dmi/id && rm product_uuid && mkdir product_uuid'
	nodes restart b clusterd
	logged b 'product_uuid: cannot be read'
}

@test "a copy that has halted does not displace the node, though it has won its address on one network" {
	scenario 2 file --spares 1
	b_is_copied
	rm "$NODES/c/state/machine"
	on c ip address add 10.13.1.2/24 dev eth1
	on a ip neighbour replace 10.13.1.2 lladdr 02:13:00:00:1:3 nud permanent dev eth1
	on c setsid --fork clusterd --halted >>"$NODES/log" 2>&1
	await c '.state == "halted"'
	nodes stop b clusterd
	nodes restart a clusterd
	await c '[.packets[0].received[]] | add > 4'
	nodes is a '.packets[0].received.accepted == 0'
	nodes start b clusterd
	members a b
}

@test "a copy of a member halts itself, and displaces nobody; nor does a node with a wrong key" {
	scenario 2 file --spares 1
	serves b a
	b_is_copied
	sed -i 's/\(HEARTBEAT_IP .*\)2$/\13/' "$NODES/c/state/cluster.conf"
	# As if its operator had called it a replacement.
	rm "$NODES/c/state/machine"
	nodes start c
	logged a "b is alive, and a second machine uses its name, from 10.13...3; "
	logged c "a hears another machine with the name b, so this one halts"
	await c '.state == "halted"'
	members a b
	undisturbed b

	nodes stop a clusterd lockd
	rm "$NODES/a/etc/key"
	on a holdfast key new
	nodes start a clusterd
	nodes ask a run
	logged b "a sends with a key that this node does not have.*holdfast key show"
	await b '.packets[0].received.wrong_key > 8'
	[ "$(grep -c 'a sends with a key' "$NODES/log")" -le 2 ]
	nodes is a '.quorate | not'
	members b
	undisturbed b
}

cuts_are() { [ "$(grep 'cutting the power of b: ' "$NODES/log" | grep -c 'read back')" = "$1" ]; }

@test "a restart waits for a power cut that is under way" {
	cluster 2 --bmc --watchdog none --set 'POWER_ON_AFTER_FENCE no'
	"$BATS_TEST_DIRNAME/../fence-agents/bmc.sh" mode "$NODES/b/bmc1" slow 4
	nodes pause b
	eventually test -s "$NODES/b/bmc1/log"
	nodes restart a clusterd
	grep -E 'a: clusterd.*(was read back from|has ended)' "$NODES/log" | head -n 1 | grep 'was read back'
}

@test "a node stays out while a device may cut it by an off that it has taken and not carried out" {
	cluster 2 --bmc --set 'STOP_TIMEOUT 1s'
	"$BATS_TEST_DIRNAME/../fence-agents/bmc.sh" mode "$NODES/b/bmc1" lying
	nodes away lock b
	nodes cut a b
	await a '.nodes[1].proof.processes == "watchdog"'
	# As clusterd does when its lease lapses.
	on a pkill -TERM -x holdfast-power || true
	logged a 'cutting the power of b.*fail'
	beats_pass a 3
	nodes is a '.lost == ["b"]'
}

@test "it stays out also if a later level has proven it off" {
	cluster 2 --bmc --watchdog 60 --set 'POWER_ON_AFTER_FENCE no' --set 'FENCE_TIMEOUT 600'
	sed -e 's,^FENCE_DEVICE bmc-a,FENCE_DEVICE mute\nFENCE_AGENT /usr/bin/false\nFENCE_CUTS_POWER yes\n&,' \
		-e 's/FENCE_LEVEL 1 bmc-b/FENCE_LEVEL 1 mute\nFENCE_LEVEL 2 bmc-b/' "$NODES/cluster.conf" >next.conf
	nodes ask a apply "\"text\":$(jq -Rs . next.conf)"
	for node in a b; do logged "$node" 'has the new configuration'; done
	for node in a b; do await "$node" '.quorate and .config.in_force and (.config.log_differs | not)'; done
	nodes power off b
	await a '.nodes[1].proof.processes == "power"'
	beats_pass a 3
	nodes is a '.lost == ["b"]'
}

@test "a device that has refused the login keeps no node out" {
	cluster 2 --bmc --set 'STOP_TIMEOUT 1s' --set 'FENCE_TIMEOUT 600'
	sed 's/password secret/password wrong/' "$NODES/cluster.conf" | install -m 600 /dev/stdin next.conf
	eventually on a cmapplyconf -f -C "$PWD/next.conf"
	members a b
	nodes power off b
	await a '.members == ["a"] and .lost == []'
}

@test "power is cut once for each loss, also if the coordinator restarts" {
	cluster 2 --bmc --watchdog none --set 'IO_DRAIN_TIME 4s' --set 'MEMBER_TIMEOUT 3s' --set 'POWER_ON_AFTER_FENCE no'
	nodes power off b
	await a '.members == ["a"] and .lost == []'
	nodes power on b
	await a '.replicas == ["a", "b"] and .arbiters[0].state == "up"'
	nodes power off b
	eventually cuts_are 2
	# Within the drain, so each clusterd inherits the loss.
	nodes restart a clusterd
	await a .quorate
	nodes restart a clusterd
	await a '.lost == [] or .nodes[1].proof.processes == "power"'
	cuts_are 2
}

@test "S12: a node that boots again within MEMBER_TIMEOUT is fenced all the same, and returns" {
	cluster 2 --bmc --set 'MEMBER_TIMEOUT 5s'
	nodes power off b
	nodes power on b
	await a '.nodes[1].proof.processes == "power"'
	members a b
}

@test "S5: a node that is dead and not yet missed keeps its fence level" {
	cluster 2 --bmc --set 'MEMBER_TIMEOUT 5s'
	text=$(grep -v 'FENCE_LEVEL 1 bmc-b' "$NODES/cluster.conf" | jq -Rs .)
	await a .config.in_force
	nodes pause b
	run nodes ask a apply "\"text\":$text,\"preview\":true"
	# Or its power is cut before it is given up on. Then the change is harmless.
	[[ $output == *'"ok":false'*FENCE_LEVEL* ]] || nodes is a '.nodes[1].proof.processes == "power"'
}

@test "no device is tested for real while the cluster is about to switch its node on" {
	cluster 2 --bmc --set 'FENCE_OFF_TIME 40'
	nodes pause b
	await a '.nodes[1].proof.processes == "power"'
	run -1 on a holdfast fence test --for-real --yes b
	[[ $output == *'the cluster is switching the power of b'* ]]
}
