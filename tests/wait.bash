# SPDX-License-Identifier: GPL-2.0-or-later
#
# wait.bash - how the suites wait for a condition.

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
		sleep "$((wait_ms > 0 && wait_ms < 300 ? wait_ms : 300))e-3"
	done
}
