# SPDX-License-Identifier: GPL-2.0-or-later
#
# utils.sh - the functions that an external script for Serviceguard reads from $SG_UTILS.
# shellcheck shell=bash

# sg_log LEVEL TEXT...: a line for the package's log, which takes every level.
sg_log() {
	shift
	printf '%s %s: %s\n' "$(date '+%F %T.%3N')" "${0##*/}" "$*"
}

# Set the package's SG_* and PEV_* variables. A shell without arrays gets the others.
sg_source_pkg_env() {
	[ -n "${SG_PACKAGE_VARIABLES-}" ] || SG_PACKAGE_VARIABLES=$(cmgetpkgenv "$SG_PACKAGE_NAME") || return
	if [ -n "${BASH_VERSION-}${KSH_VERSION-}" ]; then
		eval "$SG_PACKAGE_VARIABLES"
	else
		eval "$(printf '%s\n' "$SG_PACKAGE_VARIABLES" | grep -v '^[A-Z_]*\[')"
	fi
}
