# SPDX-License-Identifier: GPL-2.0-or-later
#
# reach.sh - for nodes.sh: enter the room or a machine, and ask a clusterd.
# shellcheck shell=bash disable=SC2154

# first_of FILE: sets first, the child of the `unshare --fork` whose process the file names
first_of() {
	local parent
	first=
	{ read -r parent <"$1" && read -r first _ <"/proc/$parent/task/$parent/children"; } 2>/dev/null || [ -n "$first" ]
}

room_enter() {
	first_of "$NODES/room.pid" || die "$NODES is not up"
	unset HOLDFAST_{STATE_DIR,KEY_FILE,CONF,SYSFS} HOLDFAST_{CLUSTERD,LOCKD,WATCHDOG}_SOCKET NOTIFY_SOCKET
	export NODES_INSIDE=1 PATH=$NODES/bin:$HOLDFAST_BUILD/bin:$PATH HOLDFAST_AGENT_PATH=$HOLDFAST_BUILD/bin
	[ -z "${shared[*]}" ] || export ASAN_OPTIONS=${ASAN_OPTIONS:-}:verify_asan_link_order=0
	exec nsenter --target "$first" --mount --net --pid --ipc --uts --wdns="$PWD" \
		setpriv --bounding-set=-sys_boot,-sys_module "$@"
}

# systemd_join GROUP: this process enters a control group of a machine, and finds the installed programs
systemd_join() {
	mkdir -p "/run/unified/$group/$1"
	echo 0 >"/run/unified/$group/$1/cgroup.procs"
	PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin
	unset HOLDFAST_AGENT_PATH
}

do_on() {
	[ -n "${NODES_INSIDE:-}" ] || room_enter "$self" on "$@"
	first_of "$NODES/$1/pid" || die "$1 is off"
	echo 0 >"/run/groups/$group/$1/cgroup.procs"
	[ -z "$systemd" ] || systemd_join "$1/guests"
	exec nsenter --target "$first" --mount --net --pid --ipc --uts --cgroup --wdns="$PWD" "${@:2}"
}

clusterd_ask() { "$HOLDFAST_BUILD/tests/daemon_ask" "$NODES/$1/run/clusterd.sock" "$2"; }

do_ask() { clusterd_ask "$1" "{\"op\":\"$2\"${3:+,$3}}"; }

do_is() {
	local status
	status=$(do_ask "$1" status 2>/dev/null) && jq -e "$2" <<<"$status" >/dev/null
}

do_await() {
	[ -n "$(clusterd_ask "$1" "statuses:${NODES_PATIENCE:-90}" |
		jq -n "first(inputs | select([try ($2)] | last)) | true")" ] ||
		die "never true of $1: $2"$'\n'"$(do_ask "$1" status 2>&1 | tail -n 1)"
}

do_powered() { [ -e "$NODES/$1/pid" ]; }
