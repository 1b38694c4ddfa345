# SPDX-License-Identifier: GPL-2.0-or-later
#
# no_retries.bash - for tests in which one crash is to fail a package, and to bar its node for good.

# A filter for the file of a package. It spells out Serviceguard's settings, wherever the file sets none itself.
no_retries() {
	awk '
		function resource_end(kind) {
			if (kind in open) print kind "_restart none"
			delete open[kind]
		}
		$1 ~ /^(service_name|agent_name|systemd_unit)$/ {
			kind = $1 == "systemd_unit" ? "unit" : substr($1, 1, index($1, "_") - 1)
			resource_end(kind)
			open[kind]
		}
		$1 ~ /_restart$/ { delete open[substr($1, 1, index($1, "_") - 1)] }
		$1 == "failure_window" { has_window = 1 }
		{ print }
		END {
			resource_end("service")
			resource_end("agent")
			resource_end("unit")
			if (!has_window) print "failure_window forever"
		}'
}

# add_no_retries NODE OPTION... [-- COMMAND...]: `holdfast package add` there, with the same settings
add_no_retries() {
	local node=$1 options=()
	while shift && [[ $# -gt 0 && $1 != -- ]]; do options+=("$1"); done
	local given=${options[*]}
	[[ $given == *service_restart* || ($# = 0 && $given != *service_name=*) ]] || options+=(--set service_restart=none)
	[[ $given == *agent_restart* || ($given != *--agent* && $given != *agent_name=*) ]] || options+=(--set agent_restart=none)
	[[ $given == *failure_window* ]] || options+=(--set failure_window=forever)
	on "$node" holdfast package add "${options[@]}" "$@"
}
