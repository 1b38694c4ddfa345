#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# docs.bats - docs/design.md and CONTRIBUTING.md are true: their picture is that of the Makefile, the files and
# tests that they name are there, every core has its paragraph, and the examples work.

# Marks of code in these pages are no commands.
# shellcheck disable=SC2016

bats_require_minimum_version 1.5.0

setup() {
	cd "$BATS_TEST_DIRNAME/../.." || return
	design=docs/design.md
}

@test "the picture shows what the Makefile says (else: make picture)" {
	make -s picture PICTURE="$BATS_TEST_TMPDIR/parts.svg"
	diff docs/parts.svg "$BATS_TEST_TMPDIR/parts.svg"
}

@test "every file and folder that they name is there" {
	local name missing=()
	# Words in backticks with a slash in them. A capital letter is a placeholder: tests/fuzz/fuzz_X.c.
	for name in $(grep -ohE '`[a-z][a-z0-9_.-]*/[a-z0-9_./-]*`' "$design" CONTRIBUTING.md README.md | tr -d '`' | sort -u); do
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

@test "each core has a paragraph" {
	local core missing=()
	while read -r core; do
		core=$(basename "$core" .h)
		grep -q "^- \*\*\`$core\`\*\*" "$design" || missing+=("$core")
	done < <(find . -name '*_core.h' -not -path './build*' -not -path './tests/*')
	printf '%s\n' "${missing[@]}"
	[ "${#missing[@]}" -eq 0 ]
}

@test "the examples of CONTRIBUTING work" {
	local root=$PWD tree=$BATS_TEST_TMPDIR/tree
	mkdir -p "$tree/build"
	tar --exclude='./build*' --exclude=./.git -cf - . | tar -xf - -C "$tree"
	cp -a "$HOLDFAST_BUILD"/{obj,lib,bin,man,tests,.flags,.sources} "$tree/build"
	cd "$tree"
	sed -n '/^```sh$/,/^```$/{/^```/!p}' CONTRIBUTING.md >commands
	[ -s commands ]
	# The compiler is told the folder of the sources. With that of the build, nothing is compiled anew.
	export PATH=$tree/build/bin:$PATH MAKEFLAGS="${HOLDFAST_MAKEFLAGS:-} CURDIR=$root"
	run -0 bash -ex commands
}
