# SPDX-License-Identifier: GPL-2.0-or-later
#
# agent.bash - for the examples' OCF agents. Each calls agent_begin, defines do_ACTION, and calls agent_run.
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

# metadata_print NAME SUMMARY 'ACTION...' PARAMETER...
metadata_print() {
	local parameter action name default required
	cat <<-XML
		<?xml version="1.0"?>
		<resource-agent name="$1" version="1.0">
		<version>1.1</version>
		<longdesc lang="en">$2</longdesc>
		<shortdesc lang="en">$2</shortdesc>
		<parameters>
	XML
	for parameter in "${@:4}"; do
		IFS='=' read -r name default <<<"${parameter%%:*}"
		required=1
		[ -z "$default" ] || required=0 default=" default=\"$default\""
		cat <<-XML
			<parameter name="$name" required="$required">
			<longdesc lang="en">${parameter#*: }</longdesc>
			<shortdesc lang="en">${parameter#*: }</shortdesc>
			<content type="string"$default/>
			</parameter>
		XML
	done
	printf '%s\n' '</parameters>' '<actions>'
	for action in start stop validate-all meta-data $3; do echo "<action name=\"$action\" timeout=\"180s\"/>"; done
	printf '%s\n' '<action name="monitor" timeout="60s" interval="10s"/>' '</actions>' '</resource-agent>'
}

# agent_begin ACTION NAME SUMMARY 'MORE ACTIONS' 'PARAMETER[=DEFAULT]: TEXT'...
# It answers meta-data. For other actions it sees to it that the parameters are set, and the variables of a keeper.
agent_begin() {
	local parameter name default
	if [ "$1" = meta-data ]; then
		metadata_print "${@:2}"
		exit
	fi
	for parameter in "${@:5}"; do
		IFS='=' read -r name default <<<"${parameter%%:*}"
		[[ ! -v OCF_RESKEY_$name ]] || continue
		[ -n "$default" ] || fail "the parameter $name is missing" "$NOT_CONFIGURED"
		printf -v "OCF_RESKEY_$name" %s "$default"
	done
	: "${SG_NODE:=$HOSTNAME}" "${SG_PACKAGE_NAME:=${OCF_RESOURCE_INSTANCE:-$2}}" "${SG_SCRIPT_LOG_FILE:=/dev/null}"
}

agent_run() {
	declare -F "do_${1//-/_}" >/dev/null || exit "$UNIMPLEMENTED"
	# The exit status of a tool must not pass for one of OCF's.
	set -E
	trap 'exit 1' ERR
	"do_${1//-/_}"
}
