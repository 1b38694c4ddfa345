#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
#
# crashed.sh UNIT - start a daemon that has crashed, whatever else systemd has to do. Callers: the ExecStopPost= of
# lockd.service and clusterd.service.
#
# The next daemon must come before the lease ends, or the watchdog resets the machine. But the job of a Restart= waits
# while any unit that is ordered before or after it stops. And a unit that is itself to stop gets no such job.
set -u

unit=$1

start() { systemctl start --job-mode=ignore-dependencies "$@" "$unit"; }

case ${EXIT_CODE:-}:$SERVICE_RESULT in
*:success) exit 0 ;;
killed:* | dumped:*) ;;
*) exit 0 ;;
esac
case $(systemctl list-jobs --no-legend "$unit") in
*' stop '*)
	# handover.sh does it at a shutdown.
	[ "$(systemctl is-system-running)" != stopping ] || exit 0
	# That cancels the stop, so nobody takes it for done. The next one can be queued only when the daemon runs.
	start --no-block
	{ start; systemctl stop --no-block "$unit"; } &
	;;
*) start --no-block ;;
esac
