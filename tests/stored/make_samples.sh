#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# make_samples.sh - how the archives in this directory were made, by released builds. For root.
#
#	make_samples.sh format1 TREE	TREE is a built checkout of 6063c86
#	make_samples.sh cluster TREE	... of e460c773
#	make_samples.sh arbiterd TREE	... of e460c773
#
# An archive holds the stored files, and in expected/ what that build printed about them.
# Never make an archive anew to let a test pass: add one for each new version of a format.
# shellcheck source-path=SCRIPTDIR
set -eu
here=$(dirname "$(realpath "$0")")
sample=$1
tree=$(realpath "$2")
PATH=$tree/build/bin:$PATH
export NODES=/tmp/holdfast-sample/nodes
source "$here/../wait.bash"
mkdir /tmp/holdfast-sample
cd /tmp/holdfast-sample
trap 'jobs -p | xargs -r kill || true; [ ! -e nodes ] || nodes down; rm -rf /tmp/holdfast-sample' EXIT
mkdir -p sample/expected

nodes() { "$tree/tests/cluster/nodes.sh" "$@"; }

# at NODE ARGUMENT...: holdfast, with the lockd of that node
at() { HOLDFAST_LOCKD_SOCKET=$PWD/$1.sock holdfast "${@:2}"; }

is_held() { at a lock list --json | jq -es "any(.name == \"$1\" and .state == \"held\")" >/dev/null; }

# Three nodes on three disks: a and b stop in order, c crashes while it holds the lock "web".
format1() {
	local node number=0 epoch
	local -A pid
	truncate -s 256K sample/disk{1,2,3}
	holdfast disk init --name alpha --nodes 4 --locks 8 --arbiter paxos "$PWD"/sample/disk?
	for node in a b c; do
		number=$((number + 1))
		lockd --disk "$PWD/sample/disk1" --disk "$PWD/sample/disk2" --disk "$PWD/sample/disk3" \
			--node $number --name $node --watchdog off --state "$PWD/$node" \
			--run-dir "$PWD" --socket "$PWD/$node.sock" --interval 100 --io-timeout 1s \
			--member-timeout 3s --lease 6s --drain 0 &
		pid[$node]=$!
	done
	for node in a b c; do eventually at $node lock status >/dev/null; done
	for epoch in 1 2 3 4 5 6 7; do at a lock claim --epoch $epoch --members 1,2 "value $epoch"; done
	for node in a b a b a b a b a b a b; do at $node lock run --wait 20 db -- true; done
	at b lock run backup/daily -- echo nightly
	at c lock run web -- sleep 600 &
	eventually is_held web
	kill -KILL "${pid[c]}"
	at a lock list --json >sample/expected/locks
	at a lock record --json >sample/expected/record
	kill "${pid[a]}" "${pid[b]}"
	wait
	holdfast disk lastwords --json "$PWD/sample/disk1" >sample/expected/lastwords

	printf '%s\n' "CLUSTER_NAME alpha" "FENCE_HISTORY $PWD/sample/history" "FENCE_DEVICE strip" \
		"FENCE_AGENT fence_testing" "FENCE_OPTION state_file $PWD/plugs" \
		"NODE_NAME a" "FENCE_LEVEL 1 strip:1" "NODE_NAME b" "FENCE_LEVEL 1 strip:2" >conf
	chmod 600 conf
	export HOLDFAST_CONF=$PWD/conf HOLDFAST_AGENT_PATH=$tree/build/bin
	holdfast fence test --all || true
	holdfast fence reboot a
	holdfast fence history --json >sample/expected/history
}

keep_nodes() {
	local node
	nodes on a cmhaltcl -f
	for node in a b; do
		nodes stop $node
		mkdir sample/$node
		cp -a nodes/$node/{state,machine-id} sample/$node
	done
	cp -p nodes/key sample
}

# Two nodes with a lock disk and two packages; one of them has been taken over after a fencing.
cluster() {
	nodes up 2 --lock tgtd --bmc --packages --owner $$
	nodes form
	nodes on a holdfast package add web -n b -n a --address 10.13.1.50 -- /bin/sleep 1d
	nodes on a holdfast package add batch -n a -n b --set service_restart=3 -- /bin/sleep 2d
	nodes on a holdfast package stop batch
	nodes on a holdfast lock run backup -- true
	nodes pause b
	nodes await a '.members == ["a"] and .quorate'
	eventually nodes on a holdfast package start web
	nodes powered b || nodes power on b
	nodes await a '.members == ["a", "b"] and .replicas == .members'
	nodes on a cmgetconf >sample/expected/cluster.conf
	nodes on a cmgetconf -p web >sample/expected/web.conf
	nodes on a cmgetconf -p batch >sample/expected/batch.conf
	nodes on a holdfast lock list --json >sample/expected/locks
	nodes on a holdfast fence history --json >sample/expected/history
	nodes on a holdfast explain --json >sample/expected/explain
	nodes ask a status | jq .epoch >sample/expected/epoch
	keep_nodes
	cp nodes/lock.disk sample
}

# Two nodes with a quorum server.
arbiterd() {
	export HOLDFAST_ARBITERD_SOCKET=$PWD/arbiterd.sock
	nodes up 2 --lock none --set "QS_HOST 10.13.0.254" --owner $$
	install -d -m 700 -o 65534 -g 65534 sample/arbiterd
	nodes room setsid --fork arbiterd --folder "$PWD/sample/arbiterd" --socket "$HOLDFAST_ARBITERD_SOCKET"
	eventually test -S arbiterd.sock
	nodes on a holdfast arbiter key | holdfast arbiter add
	nodes form
	nodes await a 'all(.arbiters[]; .state == "up" and .in_view)'
	nodes cut a b
	nodes await a '.members | length == 1'
	nodes heal a b
	for node in a b; do nodes powered $node || nodes power on $node; done
	nodes await a '.members == ["a", "b"] and .replicas == .members'
	keep_nodes
	holdfast arbiter list --json >sample/expected/list
}

"$sample"
tar --numeric-owner -C sample -cJf "$here/$sample.tar.xz" .
