#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
#
# handover.sh - halt this node and wait for that. Callers: the stop of holdfast-handover.service at a shutdown, and
# with the argument "stop" that of clusterd.service.
#
# The halt needs all daemons. But a shutdown cuts a restart short, and systemd restarts no daemon that crashes during one.
# Nor does it start one while the stop of clusterd.service, which is ordered after them, is under way.
# So this script keeps them running until clusterd has ended in order, which removes its socket.
set -u

caller=${1:-shutdown}
socket=/run/holdfast/clusterd.sock
daemons='watchdogd lockd packaged'
# Packages have timeouts of their own. This one counts only while a daemon fails to start.
seconds_left=300

runs() { [ "$(systemctl show --value --property=MainPID "$1")" != 0 ]; }

is_to_stop() { systemctl list-jobs --no-legend "$1.service" | grep -q ' stop '; }

# revive DAEMON: its stop in the queue forbids a start. So that is done out of turn, and queued again behind this script.
revive() {
	! is_to_stop "$1" || systemctl stop --job-mode=ignore-dependencies "$1"
	systemctl start --job-mode=ignore-dependencies "$1"
	status=$?
	# Only a shutdown is certain to go on. The stop of a unit may time out, or become a restart.
	[ "$caller" = stop ] || systemctl stop --no-block "$1"
	return $status
}

# Sets pids. systemd would signal neither a stand-in, nor a clusterd that has put its restart off.
clusterd_find() {
	group=$(systemctl show --value --property=ControlGroup clusterd)
	pids=$(grep -slx clusterd /proc/[0-9]*/comm | cut -d/ -f3 | while read -r pid; do
		! grep -sq ":$group\$" "/proc/$pid/cgroup" || echo "$pid"
	done)
	[ -n "$pids" ]
}

# For a second. After a crash the next clusterd has only MEMBER_TIMEOUT.
# shellcheck disable=SC2086 # a list
clusterd_halt() {
	kill -TERM $pids
	for _ in $(seq 50); do
		sleep 0.02
		kill -0 $pids || return
	done
} 2>/dev/null

if [ "$caller" = stop ]; then
	# systemd also calls this after an end in order, and before a restart. Most halts take less than the first second.
	[ -n "${MAINPID:-}" ] || exit 0
	is_to_stop clusterd || exit 0
	! clusterd_find || clusterd_halt
else
	[ "$(systemctl is-system-running)" = stopping ] || exit 0
fi
while [ -S $socket ]; do
	has_failed=0 needed=
	if ! clusterd_find; then
		# A unit that is stopping cannot be started. revive.sh waits for that to end.
		if [ ! -S $socket ] || [ "$caller" = stop ]; then break; fi
		revive clusterd || seconds_left=0
	fi
	for daemon in $daemons; do
		if ! runs "$daemon"; then
			revive "$daemon" || has_failed=1
			if ! runs "$daemon"; then
				# Ask this last: the daemon may crash between two queries.
				! systemctl --quiet is-failed "$daemon" || has_failed=1
				# One that ends without a failure has nothing to do in this cluster.
				[ $has_failed = 1 ] || continue
			fi
		fi
		needed="$needed $daemon"
	done
	daemons=$needed
	if clusterd_find; then clusterd_halt; else has_failed=1; fi
	if [ -S $socket ] && [ $((seconds_left -= has_failed)) -le 0 ]; then
		echo "a daemon does not start, so this node goes down without a handover; see journalctl" >&2
		exit 1
	fi
done
