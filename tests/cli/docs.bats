#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# docs.bats - the links of all pages resolve, and docs/internals and CONTRIBUTING.md agree with the source tree:
# the picture, the files and tests that they name, the cores, the ops of the daemons, and the recipes.

# Marks of code in these pages are no commands.
# shellcheck disable=SC2016

bats_require_minimum_version 1.5.0

setup() {
	cd "$BATS_TEST_DIRNAME/../.." || return
	design=docs/internals/design.md
}

# prose PAGE: its lines outside fenced code
prose() { awk '/^ *```/ { code = !code; next } !code' "$1"; }

# anchors PAGE: the anchors that GitHub makes of its headings
anchors() {
	prose "$1" | sed -nE '/^#+ /{s///; s/[^[:alnum:] _-]//g; s/ /-/g; s/.*/\L&/p}' |
		awk '{ print seen[$0]++ ? $0 "-" seen[$0] - 1 : $0 }'
}

@test "every relative link of every page leads to a file, and to a heading in it" {
	local page link file links=0 dead=()
	while read -r page; do
		while read -r link; do
			links=$((links + 1))
			file=${page%/*}/${link%%#*}
			[[ $link != \#* ]] || file=$page
			[ -e "$file" ] && { [[ $link != *\#* ]] || grep -qxF -- "${link#*#}" <(anchors "$file"); } ||
				dead+=("$page: $link")
		done < <(prose "$page" | grep -oP '\]\(\K[^): ]+(?=\))')
	done < <(find . \( -path './build*' -o -path ./.git \) -prune -o -name '*.md' -print)
	printf '%s\n' "${dead[@]}"
	[ "${#dead[@]}" -eq 0 ]
	[ "$links" -gt 0 ]
}

@test "the index of the internals names each page" {
	local page
	for page in docs/internals/*.md; do
		[[ $page == */README.md ]] || grep -qF "](${page##*/})" docs/internals/README.md || { echo "$page" && false; }
	done
}

@test "each op that clusterd serves is in its protocol, or in that of packaged" {
	local op ops
	ops=$(grep -rhoP --include='*.c' '\{ "\K[a-z-]+(?=", \w+, ROLE_)' cluster)
	[ -n "$ops" ]
	for op in $ops; do
		grep -qF "**$op**" docs/internals/{clusterd,packaged}-protocol.md || { echo "$op" && false; }
	done
}

@test "the picture shows what the Makefile says (else: make picture)" {
	make -s picture PICTURE="$BATS_TEST_TMPDIR/parts.svg"
	diff docs/internals/parts.svg "$BATS_TEST_TMPDIR/parts.svg"
}

@test "every file and directory that they name is there" {
	local name missing=()
	# Words in backticks with a slash in them. A capital letter is a placeholder: tests/fuzz/fuzz_X.c.
	for name in $(grep -ohE '`[a-z][a-z0-9_.-]*/[a-z0-9_./-]*`' docs/internals/*.md docs/measured.md CONTRIBUTING.md README.md | tr -d '`' | sort -u); do
		[[ $name == build/* || -e $name ]] || missing+=("$name")
	done
	printf '%s\n' "${missing[@]}"
	[ "${#missing[@]}" -eq 0 ]
}

@test "each rule S1 to S12 is defined, and has a test that exists" {
	local i row file name
	for i in {1..12}; do
		grep -q "^- \*\*S$i " "$design" || { echo "S$i is not defined in $design"; return 1; }
		row=$(grep "^| S${i}[ ,]" "$design") || { echo "S$i has no row in the table of $design"; return 1; }
		file=$(grep -oE '`tests/[^`]+`' <<<"$row" | tr -d '`')
		name=$(grep -oE '"[^"]+"' <<<"$row" | tr -d '"')
		grep -qF "@test \"$name\"" "$file" || grep -qE "unit_test[a-z_]*\(${name}[,)]" "$file" ||
			{ echo "S$i: no test \"$name\" in $file"; return 1; }
	done
}

@test "each core is in the table of cores" {
	local core missing=()
	while read -r core; do
		core=${core#./}
		grep -qF "| \`$(basename "$core" .h)\` | \`${core%/*}/\` |" "$design" || missing+=("$core")
	done < <(find . -name '*_core.h' -not -path './build*' -not -path './tests/*')
	printf '%s\n' "${missing[@]}"
	[ "${#missing[@]}" -eq 0 ]
}

@test "the recipes work" {
	local root=$PWD tree=$BATS_TEST_TMPDIR/tree
	mkdir -p "$tree/build"
	tar --exclude='./build*' --exclude=./.git -cf - . | tar -xf - -C "$tree"
	cp -a "$HOLDFAST_BUILD"/{obj,lib,bin,man,tests,.flags,.sources} "$tree/build"
	cd "$tree"
	sed -n '/^```sh$/,/^```$/{/^```/!p}' docs/internals/recipes.md >commands
	[ -s commands ]
	# The compiler is told the folder of the sources. With that of the build, nothing is compiled anew.
	export PATH=$tree/build/bin:$PATH MAKEFLAGS="${HOLDFAST_MAKEFLAGS:-} CURDIR=$root"
	run -0 bash -ex commands
}
