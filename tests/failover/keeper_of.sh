#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# keeper_of.sh PACKAGE - print the pid of that package's keeper on this node. Exit 1: it has none.

for pid in $(pgrep -x holdfast-keeper); do
	[[ $(readlink "/proc/$pid/fd/3") == */"$1"/alive* ]] && exec echo "$pid"
done
exit 1
