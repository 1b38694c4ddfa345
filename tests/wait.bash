# SPDX-License-Identifier: GPL-2.0-or-later
#
# wait.bash - how the suites wait for a condition.

# nap MILLISECONDS, less than 1000: sleep(1) would cost more than most tries. Nobody writes to this FIFO.
nap() {
	local nap_fifo=${BATS_RUN_TMPDIR:-}/never nap_seconds
	printf -v nap_seconds 0.%03d "$1"
	if [ -p "$nap_fifo" ] || { [ -n "${BATS_RUN_TMPDIR:-}" ] && mkfifo "$nap_fifo" 2>/dev/null; }; then
		read -rt "$nap_seconds" _ <>"$nap_fifo" || true
	else
		sleep "$nap_seconds"
	fi
}

# eventually COMMAND...: until it succeeds, for $PATIENCE seconds at most (90). A failure shows the logs in this folder.
eventually() {
	local - wait_end=$((SECONDS + ${PATIENCE:-90})) wait_tries=0 wait_from wait_ms
	# bats would record a stack trace before each command of each try.
	set +o functrace
	until wait_from=${EPOCHREALTIME/[.,]/} && "$@"; do
		if ((SECONDS >= wait_end)); then
			{ echo "never true: $*" && find . -maxdepth 1 -name '*.log' -exec tail -vn 20 {} +; } >&2
			return 1
		fi
		# Many suites wait at once. So a pause is longer after a costly try, and on a busy machine.
		wait_ms=$(((++wait_tries < 5 ? 10 : 70) + 3 * (${EPOCHREALTIME/[.,]/} - wait_from) / 1000))
		nap "$((wait_ms > 0 && wait_ms < 300 ? wait_ms : 300))"
	done
}
