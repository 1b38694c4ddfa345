# SPDX-License-Identifier: GPL-2.0-or-later
#
# manuals.bash - lets man find the manuals of this tree. For the shells of the demo, which have set $dir.

# man wants a folder for each section; the manuals of the agents are made by the build.
mkdir -p "${dir:?}/man/agents"
ln -s "$HOLDFAST_BUILD/man" "$dir/man/agents/man8"
for section in 3 5 8; do ln -s "$PWD/docs/man" "$dir/man/man$section"; done
export MANPATH=$dir/man:$dir/man/agents:
