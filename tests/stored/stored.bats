#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# stored.bats - data that released builds have stored still opens, with the content that those
# builds printed. make_samples.sh tells how the archives were made.

bats_require_minimum_version 1.5.0

# shellcheck source=tests/cluster/nodes.bash
source "$BATS_TEST_DIRNAME/../cluster/nodes.bash"

setup() { cd "$BATS_TEST_TMPDIR" || return; }

teardown() { nodes_teardown; }

unpack() { mkdir sample && tar -C sample -xpf "$BATS_TEST_DIRNAME/$1.tar.xz"; }

# has_records FILE: each JSON object in FILE is on stdin too, perhaps with more members
has_records() {
	local missing
	missing=$(jq -cs --slurpfile old "$1" '. as $new | $old[] | . as $one | select(all($new[]; . + $one != .))')
	echo "missing: $missing"
	[[ -s $1 && -z $missing ]]
}

# Replace the disks of the machines a and b by those of the sample. The machines stay off.
nodes_restore() {
	local node
	nodes power off a b
	for node in a b; do
		rm -r "$NODES/$node/state"
		cp -a sample/$node/{state,machine-id} "$NODES/$node"
		cp sample/key "$NODES/$node/etc"
		# The documented step after a machine has been replaced by a copy.
		rm "$NODES/$node/state/machine"
	done
}

@test "a cluster of e460c773 starts: lock disk, member files, log with packages, events, history" {
	nodes_setup
	unpack cluster
	nodes up 2 --lock tgtd --bmc --packages
	nodes_restore
	dd if=sample/lock.disk of="$NODES/lock.disk" conv=notrunc
	# Only the log is left to tell what the packages are.
	rm "$NODES"/[ab]/state/packages/*.conf
	nodes power on a b
	eventually on a cmruncl
	members a b
	[ "$(status_of a .epoch)" -gt "$(<sample/expected/epoch)" ]

	on b cmgetconf | diff sample/expected/cluster.conf -
	on b cmgetconf -p web | diff sample/expected/web.conf -
	on a cmgetconf -p batch | diff sample/expected/batch.conf -
	eventually on b pgrep -fx '/bin/sleep 1d'
	on a holdfast lock list --json | has_records sample/expected/locks
	on a holdfast fence history --json | has_records sample/expected/history
	# Lines about channels are not stored text: explain composes them from several events.
	jq -c 'select(.source == "events" and .event != "channel") | {event, epoch, nodes, text}' \
		sample/expected/explain >events
	on a holdfast explain --json --since 2020-01-01 | has_records events
}

@test "a quorum server of e460c773 serves its cluster again" {
	nodes_setup
	unpack arbiterd
	export HOLDFAST_ARBITERD_SOCKET=arbiterd.sock
	nodes up 2 --lock none --set "QS_HOST 10.13.0.254"
	nodes_restore
	mv sample/arbiterd folder
	nodes room arbiterd --folder folder --adopt
	nodes room setsid --fork arbiterd --folder folder --socket arbiterd.sock &>arbiterd.log
	eventually test -S arbiterd.sock
	"$HOLDFAST_BIN/holdfast" arbiter list --json | has_records sample/expected/list

	nodes power on a b
	eventually on a cmruncl
	members a b
	await a 'all(.arbiters[]; .state == "up" and .in_view)'
	"$HOLDFAST_BIN/holdfast" arbiter list --json |
		jq -e --slurpfile old sample/expected/list '.identity == $old[0].identity and .epoch > $old[0].epoch'
}

@test "the fence history of 6063c86 is read whole" {
	unpack format1
	printf '%s\n' "CLUSTER_NAME alpha" "FENCE_HISTORY $PWD/sample/history" \
		"FENCE_DEVICE strip" "FENCE_AGENT fence_testing" "NODE_NAME a" "FENCE_LEVEL 1 strip:1" >conf
	chmod 600 conf
	{
		"$HOLDFAST_BIN/holdfast" fence history --config conf --json
		"$HOLDFAST_BIN/holdfast" fence history --config conf --json --tests
	} | has_records sample/expected/history
}
