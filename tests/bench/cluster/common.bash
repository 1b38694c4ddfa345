# SPDX-License-Identifier: GPL-2.0-or-later
#
# common.bash - for the benchmarks of the cluster: rooms of nodes.sh below $work, which end with the script.
#
# With $KEEP, that new folder is $work, and stays with all logs.
# shellcheck shell=bash
root=$(cd "$(dirname "$0")/../.." && pwd)
export HOLDFAST_BIN=${HOLDFAST_BIN:-$root/build/bin} LC_ALL=C NODES
export HOLDFAST_BUILD=${HOLDFAST_BIN%/*} NODES_PRIORITY=50
if [ "$(id -u)" -ne 0 ] || ! unshare --net ip link add lan type bridge; then
	echo "not measured: it needs root, and networks in namespaces"
	exit 0
fi
if ! chrt --rr "$NODES_PRIORITY" true; then
	echo "The daemons have no real-time priority here."
	NODES_PRIORITY=0
fi
[ -z "${KEEP:-}" ] || mkdir "$KEEP"
work=$(realpath "${KEEP:-$("$root/tests/scratch")}")

nodes() { "$root/tests/cluster/nodes.sh" "$@"; }

finish() {
	cd /
	jobs -pr | xargs -r kill 2>/dev/null || true
	for NODES in "$work"/*/; do nodes down; done
	wait
	[ -n "${KEEP:-}" ] || rm -rf "$work"
}
trap finish EXIT
cd "$work" || exit

patiently() {
	local end=$((SECONDS + 180))
	until "$@" >/dev/null 2>&1; do
		[ "$SECONDS" -lt "$end" ] || { echo "never true: $*" >&2 && return 1; }
		sleep 0.5
	done
}

any_moment() { sleep "1.$(printf %03d $((SRANDOM % 1000)))"; }

# Of the numbers on stdin: the least, the median and the most.
spread() {
	sort -g | awk '{ s[NR] = $1 } END { printf "%5.2f %5.2f %5.2f\n", s[1], (s[int((NR + 1) / 2)] + s[int(NR / 2) + 1]) / 2, s[NR] }'
}

# cluster NAME PROFILE COUNT [OPTION...]: up and formed; sets NODES
cluster() {
	NODES=$work/$1
	nodes up "${@:3}" --set "TIMING_PROFILE $2" --owner $$
	nodes form
}

# A BMC would wait until a machine's namespaces and files are taken down. A trial switches the machine itself.
bmcs_unwire() { rm -f "$NODES"/?/bmc1/switch; }

# hold NODE: a command runs there under the guarded lock. $NODES/ended appears when it no longer does.
hold() {
	rm -f "$NODES"/{held,ended}
	{
		nodes on "$1" holdfast lock run db -- sh -c 'echo held; exec sleep infinity' || true
		: >"$NODES/ended"
	} >"$NODES/held" 2>>"$NODES/log" &
	patiently test -s "$NODES/held"
}

# listen NODE: its events go to $NODES/NODE.events, for as long as it has power
listen() {
	nodes on "$1" holdfast cluster events >"$NODES/$1.events" 2>>"$NODES/log" &
	patiently grep '"event":"quorum"' "$NODES/$1.events"
}
