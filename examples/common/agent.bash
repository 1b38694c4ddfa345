# SPDX-License-Identifier: GPL-2.0-or-later
#
# agent.bash - for the examples' OCF agents. Each defines do_ACTION, and calls agent_run.
#
# What lives in the kernel is in no control group. So an agent keeps it, and not a script: the stop of an agent
# counts only when its monitor confirms it (S1).
# shellcheck disable=SC2034 # for the agents
set -eu
readonly UNIMPLEMENTED=3 NOT_CONFIGURED=6 NOT_RUNNING=7 PROMOTED=8

fail() {
	echo "$1" >&2
	exit "${2:-1}"
}

agent_run() {
	declare -F "do_${1//-/_}" >/dev/null || exit "$UNIMPLEMENTED"
	# The exit status of a tool must not pass for one of OCF's.
	set -E
	trap 'exit 1' ERR
	"do_${1//-/_}"
}
