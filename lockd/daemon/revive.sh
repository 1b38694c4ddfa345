#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
#
# revive.sh UNIT - bring back a daemon that has crashed, whatever else systemd has to do. Caller: holdfast-revive@.service.
#
# The next daemon must come before the lease ends, or the watchdog resets the machine. But the job of a Restart= waits
# while any unit that is ordered before or after it stops. And a unit that is itself to stop gets no such job.
# So this script starts the daemon out of turn where systemd does not. It queues a stop again once the daemon is ready.
# It ends when the daemon has ended in order, and at a shutdown, where handover.sh takes its part.
set -u

unit=$1
is_to_stop=0
stops_left=10 # a daemon that crashes in each halt must come to an end

# Each of these is a number or a word.
MainPID='' SubState='' Result='' Job='' ExecMainCode='' ExecMainStatus=''
ExecMainStartTimestampMonotonic='' ActiveEnterTimestampMonotonic=''
look() {
	facts=$(systemctl show -p MainPID,SubState,Result,Job,ExecMainCode,ExecMainStatus \
		-p ExecMainStartTimestampMonotonic,ActiveEnterTimestampMonotonic "$unit") || return
	eval "$facts"
}

# Of the last main process. The codes are those of waitid(2).
was_ready() { [ "$ActiveEnterTimestampMonotonic" -ge "$ExecMainStartTimestampMonotonic" ]; }
is_ready() { [ "$MainPID" != 0 ] && was_ready; }
has_exited() { [ "$ExecMainCode" = 1 ]; }
was_killed() { [ "$ExecMainCode" -gt 1 ]; }

start() { systemctl start --no-block --job-mode=ignore-dependencies "$unit"; }

step() {
	if [ -z "$Job" ]; then
		case $SubState in dead | failed) ;; *) return ;; esac
		# It needs somebody to look at it, or systemd has given up its stop.
		if has_exited || [ "$Result" = timeout ]; then exit 0; fi
		is_to_stop=1
		start
	elif systemctl list-jobs --no-legend "$unit" | grep -q ' stop '; then
		is_to_stop=1
		start
	else
		case $SubState in dead | failed | auto-restart*) start ;; esac
	fi
}

# For a minute or so. No default lease outlasts that.
bring_back() {
	for _ in $(seq 1000); do
		! is_ready || return 0
		[ "$MainPID" != 0 ] || step
		sleep 0.05
		until look; do sleep 0.05; done
	done
	stops_left=0
}

look || exit
is_ready || { was_ready && was_killed; } || exit 0
while :; do
	bring_back
	if [ $is_to_stop = 1 ]; then
		echo "$unit has crashed while it was to stop; it runs again, and is now stopped in order"
		systemctl stop --no-block "$unit"
		is_to_stop=0 stops_left=$((stops_left - 1))
	fi
	if [ $stops_left -le 0 ]; then
		echo "$unit does not get ready, or keeps crashing, and is left to systemd; see journalctl -u $unit" >&2
		exit 0
	fi
	tail --pid="$MainPID" --sleep-interval=0.05 --follow /dev/null || exit
	until look; do sleep 0.05; done
	# Status 1 is a fault, after which systemd restarts it too.
	if has_exited && [ "$ExecMainStatus" != 1 ]; then exit 0; fi
done
