#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# cluster_shell.sh - a shell beside the cluster of the demo: two machines in namespaces, with BMCs, disks and a database.
#
# `make cluster-shell` runs it. Commands on stdin are carried out; the exit status is that of the last.
set -eu
cd "$(dirname "$0")/../.."
PATH=${HOLDFAST_BIN:?}:$PATH
dir=$(tests/scratch)
: "${DEMO_PROFILE:=default}"
# shellcheck source=tests/demo/cluster.bash
source tests/demo/cluster.bash
trap 'cluster_stop; rm -rf "$dir"' EXIT

say() { printf '\n# %s\n' "$*"; }

if ! cluster_can; then
	echo "make cluster-shell: needs root, namespaces, control groups, FUSE and loop devices; make shell needs none" >&2
	exit 1
fi
nodes up 2 --bare --machines physical --bmc --packages --shared db --reboot --cover /srv --owner $$ </dev/null
lock=$(nodes url lock)
cluster_form
say "A database with its disk and its address is a package."
database_add </dev/null

# shellcheck source=tests/demo/manuals.bash
source tests/demo/manuals.bash
cat >"$dir/bashrc" <<RC
[ ! -f ~/.bashrc ] || source ~/.bashrc
PS1="(cluster) \$PS1"
RC
export NODES_SH=$PWD/tests/cluster/nodes.sh
# shellcheck disable=SC2317 # for the shell below
{
	nodes() { "$NODES_SH" "$@"; }
	a() { nodes on a "$@"; }
	b() { nodes on b "$@"; }
}
export -f nodes a b

[ ! -t 0 ] || cat <<-'END'

	The machines a and b run until you leave this shell. Put a name before a command to run it there:
	  a holdfast status
	  a cmviewcl
	  b holdfast package move db b
	  nodes power off b       # or: power on b, cut a b, heal a b, pause b, resume b
	  a holdfast explain      # with --html >story.html a timeline
	  man holdfast-cluster
	Their watchdogs are simulated, so holdfast watchdog query and test find fault with them.
	They have no systemd, so no package can have a unit.
	They see the files of this host, so mount packages below /srv: what they write there goes with them.
END
status=0
bash --rcfile "$dir/bashrc" || status=$?
[ -t 0 ] || exit "$status"
