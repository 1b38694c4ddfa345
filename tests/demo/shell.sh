#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# shell.sh - a shell to try everything in, with nothing installed: the programs of the build on PATH,
# their manuals and their completion at hand, what an agent of one's own is compiled with, and the
# machines of the demo to fence until it ends.
#
# `make shell` runs it. Commands on stdin are carried out; the exit status is that of the last.
set -eu
cd "$(dirname "$0")/../.."
# shellcheck source=tests/demo/world.bash
source tests/demo/world.bash
trap world_stop EXIT
world_start

# shellcheck source=tests/demo/manuals.bash
source tests/demo/manuals.bash

# The agent library, as pkg-config finds it after make install.
mkdir -p "$dir/lib" "$dir/include/holdfast"
ln -s "$HOLDFAST_BUILD/lib/libholdfast-agent.so.0" "$dir/lib/libholdfast-agent.so"
ln -s "$PWD/fence-agents/sdk/agent.h" "$PWD/base" "$dir/include/holdfast"
sed -e "s|@LIBDIR@|$dir/lib|" -e "s|@INCLUDEDIR@|$dir/include|" fence-agents/sdk/holdfast-agent.pc.in \
	>"$dir/lib/holdfast-agent.pc"
export PKG_CONFIG_PATH=$dir/lib LD_LIBRARY_PATH=$HOLDFAST_BUILD/lib

# The user's own settings come first: they may set PATH anew.
cat >"$dir/bashrc" <<RC
[ ! -f ~/.bashrc ] || source ~/.bashrc
PATH=$(printf %q "$HOLDFAST_BIN"):\$PATH
source cli/common/completion.bash
PS1="(holdfast) \$PS1"
RC

[ ! -t 0 ] || cat <<-'END'
	node1 to node5 are simulated, until you leave this shell. For instance:
	  holdfast fence test node[1-4]
	  holdfast fence off node1
	  holdfast status
	  man holdfast-fence
END
status=0
bash --rcfile "$dir/bashrc" || status=$?
[ -t 0 ] || exit "$status"
