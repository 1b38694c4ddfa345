#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
#
# handover.sh - at a shutdown, halt this node and wait for that. Caller: the stop of holdfast-handover.service.
#
# The halt needs all daemons. But a shutdown cuts a restart short, and systemd restarts no daemon that crashes during one.
# So this script keeps them running until clusterd has ended in order, which removes its socket.
set -u

socket=/run/holdfast/clusterd.sock
daemons='watchdogd lockd packaged'
# Packages have timeouts of their own. This one counts only once a daemon has failed to start.
seconds_left=300
has_failed=0

runs() { [ "$(systemctl show --value --property=MainPID "$1")" != 0 ]; }

# revive DAEMON: its stop in the queue forbids a start. So that is done out of turn, and queued again behind this script.
revive() {
	systemctl stop --job-mode=ignore-dependencies "$1"
	systemctl start --job-mode=ignore-dependencies "$1" || has_failed=1
	systemctl stop --no-block "$1"
	runs "$1"
}

# Fails if there is none. systemd would signal neither a stand-in, nor a clusterd that has put its restart off.
clusterd_signal() {
	group=$(systemctl show --value --property=ControlGroup clusterd) || return 0
	grep -slx clusterd /proc/[0-9]*/comm | cut -d/ -f3 | while read -r pid; do
		grep -sq ":$group\$" "/proc/$pid/cgroup" && kill -TERM "$pid" && echo "$pid"
	done | grep -q .
}

[ "$(systemctl is-system-running)" = stopping ] || exit 0
while [ -S $socket ]; do
	# One that does not stay is not needed here, or cannot start.
	kept=
	for daemon in $daemons; do
		if runs "$daemon" || revive "$daemon"; then kept="$kept $daemon"; fi
	done
	daemons=$kept
	clusterd_signal || [ ! -S $socket ] || revive clusterd || seconds_left=0
	if [ $((seconds_left -= has_failed)) -le 0 ]; then
		echo "a daemon does not start, so this node goes down without a handover; see journalctl" >&2
		exit 1
	fi
	for _ in 1 2 3 4 5; do [ ! -S $socket ] || sleep 0.2; done
done
