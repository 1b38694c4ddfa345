#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
#
# crashed.sh UNIT - bring back a daemon that has crashed, whatever else systemd has to do. Callers: the ExecStopPost= of
# lockd.service and clusterd.service.
#
# The next daemon must come before the lease ends, or the watchdog resets the machine. But the job of a Restart= waits
# while any unit that is ordered before or after it stops. And a unit that is itself to stop gets no such job.
# So this script stays until a daemon is ready, and starts it out of turn where systemd does not. A stop that was asked
# for meanwhile is queued again then.
set -u

unit=$1
is_to_stop=0

# Each of these is a number or a word.
MainPID='' SubState='' Job='' ExecMainCode='' ExecMainStartTimestampMonotonic='' ActiveEnterTimestampMonotonic=''
look() {
	eval "$(systemctl show -p MainPID,SubState,Job,ExecMainCode \
		-p ExecMainStartTimestampMonotonic,ActiveEnterTimestampMonotonic "$unit")"
}

# Of the last main process.
was_ready() { [ "$ActiveEnterTimestampMonotonic" -ge "$ExecMainStartTimestampMonotonic" ]; }
has_exited() { [ "$ExecMainCode" = 1 ]; }

has_stop_job() { [ -n "$Job" ] && systemctl list-jobs --no-legend "$unit" | grep -q ' stop '; }

start() { systemctl start --no-block --job-mode=ignore-dependencies "$unit"; }

# The start cancels the stop, so nobody takes that for done. At a shutdown handover.sh does all this.
stop_put_off() {
	[ "$(systemctl is-system-running)" != stopping ] || exit 0
	is_to_stop=1
	start
}

# For half a minute or more, which no default lease outlasts.
bring_back() {
	for _ in $(seq 1000); do
		sleep 0.02
		look
		if [ "$MainPID" != 0 ]; then
			! was_ready || break
		elif has_stop_job; then
			stop_put_off
		elif [ -n "$Job" ]; then
			case $SubState in dead | failed | auto-restart*) start ;; esac
		elif [ "$SubState" = dead ] || [ "$SubState" = failed ]; then
			# It has ended in order, or needs somebody to look at it.
			! has_exited || return
			stop_put_off
		fi
	done
	[ $is_to_stop = 0 ] || systemctl stop --no-block "$unit"
}

case ${EXIT_CODE:-} in killed | dumped) ;; *) exit 0 ;; esac
look
# The script of the last one that was ready looks after this one. So a daemon that never gets ready can be stopped.
was_ready || exit 0
! has_stop_job || stop_put_off
# A start waits for the end of this script.
bring_back &
