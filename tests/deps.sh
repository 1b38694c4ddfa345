#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# deps.sh - see that the Debian packages of packages.txt are installed: deps.sh [SECTION...]
#
# SECTIONs are those of packages.txt; without any it is all of them but [unpacked].
# Run by make before it builds anything. As root it installs what is missing; otherwise it prints
# the one command that would, and fails. Needs nothing beyond a minimal Debian.
set -eu
cd "$(dirname "$0")/.."

if ! command -v dpkg-query >/dev/null; then
	echo "deps: not a Debian system; the packages of packages.txt are needed by other means" >&2
	exit 0
fi

wanted=$(awk -v sections="$*" '
	{ sub(/#.*/, "") }
	/^\[/ { chosen = (sections == "" && $1 != "[unpacked]") ||
		index(" " sections " ", " " substr($1, 2, length($1) - 2) " ") }
	NF && !/^\[/ && chosen { print $1 }
' packages.txt)
# shellcheck disable=SC2086 # a list of words
installed=$(dpkg-query -W -f '${Package}=${db:Status-Status}\n' $wanted 2>/dev/null || true)
missing=
for package in $wanted; do
	[[ $'\n'$installed$'\n' == *$'\n'"$package=installed"$'\n'* ]] || missing="$missing $package"
done
[ -n "$missing" ] || exit 0

if [ "$(id -u)" -ne 0 ]; then
	echo "deps: packages are missing; install them with:" >&2
	echo "  sudo apt-get install --no-install-recommends$missing" >&2
	exit 1
fi

# Two at once would take each other's policy away.
exec 9<packages.txt
flock 9
echo "deps: installing$missing" >&2
export DEBIAN_FRONTEND=noninteractive
log=$(mktemp)
# Tests run their own servers. Those of the packages are not started, unless the admin has a policy.
policy=/usr/sbin/policy-rc.d
[ ! -e "$policy" ] || policy=
trap 'rm -f "$log" ${policy:+"$policy"}' EXIT
[ -z "$policy" ] || { printf '#!/bin/sh\nexit 101\n' >"$policy" && chmod 755 "$policy"; }
# shellcheck disable=SC2086 # a list of words
if ! { apt-get update && apt-get install -y --no-install-recommends -o DPkg::Lock::Timeout=600 $missing; } \
	>"$log" 2>&1 </dev/null 9<&-; then
	cat "$log" >&2
	echo "deps: apt-get could not install$missing; see above" >&2
	exit 1
fi
[[ $missing != *nginx* ]] || systemctl disable nginx.service >/dev/null 2>&1 || true
[[ $missing != *etcd-server* ]] || systemctl disable etcd.service >/dev/null 2>&1 || true
