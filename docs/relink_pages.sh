#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# relink_pages.sh DATADIR - repairs the relative links of the Markdown pages that `make install` has staged.
#
# The manual goes to DATADIR/doc/holdfast and the examples to DATADIR/holdfast, each under its path in the source tree.
# A link follows its target. If the target is not installed, the link becomes text that names the source file.
set -eu
cd "$1"

# installed_as SOURCE_PATH: prints where it is below DATADIR, or fails
installed_as() {
	local place places=("holdfast/$1" "doc/holdfast/$1")
	[[ $1 != *.conf ]] || places+=("doc/holdfast/examples/${1##*/}")
	for place in "${places[@]}"; do
		[ ! -e "$place" ] || { echo "$place" && return; }
	done
	return 1
}

find doc/holdfast holdfast -name '*.md' | while read -r page; do
	text=$(<"$page")
	while IFS= read -r link; do
		label=${link%']('*} target=${link##*']('}
		target=${target%')'} path=${target%%#*}
		source=$(realpath -sm --relative-to=/ "/$(dirname "${page#*holdfast/}")/$path")
		if place=$(installed_as "$source"); then
			new="$label]($(realpath -sm --relative-to="${page%/*}" "$place")${target#"$path"})"
		else
			new="${label#[} (\`$source\` in the source)"
		fi
		text=${text//"$link"/"$new"}
	done < <(grep -oE '\[[^][]*\]\([^):# ][^): ]*\)' "$page" | sort -u)
	printf '%s\n' "$text" >"$page"
done
