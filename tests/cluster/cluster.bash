# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# cluster.bash - for cluster.bats: the cluster of world.sh, seen and handled from outside
#
# $room is its folder. Whoever started it takes it down when it dies, however that happens.

# shellcheck disable=SC2154 # room: by the suite

# What this machine lacks for a cluster; empty when nothing.
cluster_lacks() {
	local program
	if [[ $HOLDFAST_BUILD == *-san ]]; then
		echo "it is run on the plain build alone"
	elif [ "$(id -u)" -ne 0 ]; then
		echo "needs root"
	elif ! unshare --mount --net --pid --uts --ipc --fork --mount-proc ip link add probe0 type veth peer name probe1 2>/dev/null; then
		echo "no namespaces, or no network in them"
	fi
	for program in corosync pacemakerd tgtd; do
		command -v $program >/dev/null || echo "$program is missing"
	done
}

cluster_start() {
	mkdir -p "$room"
	setpriv --pdeathsig KILL unshare --mount --net --pid --uts --ipc --fork --kill-child --mount-proc \
		"$BATS_TEST_DIRNAME/world.sh" "$room" </dev/null >"$room/console" 2>&1 3>&- &
	echo $! >"$room/pid"
	eventually all_are_online
}

cluster_end() {
	local pid
	pid=$(cat "$room/pid" 2>/dev/null) || return 0
	kill -KILL "$pid" 2>/dev/null || true
	wait "$pid" 2>/dev/null || true
}

# shellcheck source=tests/wait.bash
source "$BATS_TEST_DIRNAME/../wait.bash"
PATIENCE=180

# in_room COMMAND...: among the power supplies.
in_room() { "$BATS_TEST_DIRNAME/enter.sh" "$(<"$room/pid")" "$@" 3>&-; }

# on_node N COMMAND...
on_node() { in_room "$BATS_TEST_DIRNAME/enter.sh" "$(<"$room/node$1/pid")" "${@:2}"; }

all_are_online() { on_node 1 crm_mon -1 2>/dev/null | grep -F 'Online: [ node1 node2 node3 ]'; }

all_are_unfenced() { [ "$(on_node 1 cibadmin --query --scope status | grep -cF 'name="#node-unfenced"')" = 3 ]; }

# Only the designated controller is ever in that state.
controller_is_idle() {
	local n
	for n in 1 2 3; do
		! on_node 1 crmadmin --status "node$n" 2>&1 | grep -F S_IDLE || return 0
	done
	return 1
}

no_fencing_is_pending() {
	local history
	history=$(on_node 1 stonith_admin --history '*' --verbose --output-as xml) && [[ $history != *'status="pending"'* ]]
}

# All nodes are there, and the cluster has nothing left to do. crm_resource judges by the CIB alone, so it misses
# an unfencing that is under way. That one would undo a test's cut, or take the test's own request along when it fails.
cluster_settles() {
	eventually all_are_online
	eventually all_are_unfenced
	on_node 1 crm_resource --wait --timeout=180
	eventually controller_is_idle
	eventually no_fencing_is_pending
}

# How often the power of a node was cut so far.
cuts() { grep -c "^node$1 off" "$room/power.log" || true; }

is_off() { [ "$(grep "^node$1 " "$room/power.log" | tail -1)" = "node$1 off" ]; }

# The registration of a node on the disk, empty when it has none.
key_of() {
	on_node 1 "$HOLDFAST_BIN/holdfast" pr keys iscsi://10.77.0.1:3260/iqn.2026-11.test.holdfast:disk/1 --json |
		jq -r "select(.kind == \"key\" and .node == $1).key"
}

# What the agents said in the log of any node.
agents_said() { grep -hF 'stderr: [' "$room"/node?/log; }

show_logs() {
	tail -n 20 "$room/console" "$room/power.log"
	grep -h -e 'pacemaker-fenced.*\(notice\|warning\|error\)' "$room"/node?/log | sort | tail -n 60
}
