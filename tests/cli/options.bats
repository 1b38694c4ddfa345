#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# options.bats - the options that programs declare are those of their manuals, and what shells offer.
# All manual pages have one skeleton.

bats_require_minimum_version 1.5.0

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	PATH=$HOLDFAST_BIN:$PATH
	root=$BATS_TEST_DIRNAME/../..
}

# What may stand behind these words, without the explanations.
offered() { holdfast completion -- "$@" | cut -f1; }

# declared PAGE OPTION...: the list of options in the page has these, and no other.
declared() {
	local page=$root/docs/man/$1
	shift
	diff <(printf '%s\n' "$@" | grep -vxE -- '--(help|version)' | sort -u) \
		<(sed -n '/^\.It Fl/p' "$page" | grep -oE 'Fl -[a-z-]+' | sed 's/Fl /-/' |
			grep -vxE -- '--(help|version)' | sort -u)
}

@test "the manual of each area has its subcommands and their options, and no others" {
	local area word failed=0
	for area in arbiter cluster package quorum fence agent device disk key lock pr watchdog; do
		local -a options=()
		for word in $(offered "$area" ''); do
			grep -qE "(It|Ss).* $word( |\$)" "$root/docs/man/holdfast-$area.8" ||
				{ echo "holdfast-$area.8: $word is missing"; failed=1; }
			mapfile -t -O "${#options[@]}" options < <(offered "$area" "$word" --)
		done
		[ "${#options[@]}" -gt 3 ]
		declared "holdfast-$area.8" "${options[@]}" || { echo "^ holdfast-$area.8"; failed=1; }
	done
	[ "$failed" -eq 0 ]
	mapfile -t options < <(offered explain --)
	declared holdfast-explain.8 "${options[@]}"
	mapfile -t options < <(offered status --)
	declared holdfast-status.8 "${options[@]}"
}

@test "the manuals of the daemons have their options, and no others" {
	local daemon
	for daemon in arbiterd lockd watchdogd; do
		mapfile -t options < <("$daemon" --help | grep -oE '^  --[a-z-]+' | tr -d ' ')
		[ "${#options[@]}" -gt 2 ]
		declared "$daemon.8" "${options[@]}"
	done
}

@test "the manuals of the cm commands have their options, and no others" {
	local command
	for command in "$HOLDFAST_BIN"/cm*; do
		mapfile -t options < <("$command" --help | grep -oE '^  (-., |    )--[a-z-]+' | cut -c7-)
		declared "${command##*/}.8" "${options[@]}"
	done
}

@test "each synopsis is what \"make manuals\" writes" {
	cp -r "$root/docs/man" man
	"$root/docs/write_synopses.py" "$HOLDFAST_BIN" man
	diff -r "$root/docs/man" man
}

# sections PAGE: its headings on one line, each followed by a comma.
sections() { sed -n 's/^\.S[hH] \(.*\)/\1,/p' "$1" | tr -d '\n'; }

@test "each manual page has the skeleton of its section" {
	local page skeleton failed=0
	local files='(ENVIRONMENT,)?(FILES,)?' end='(NOTES,)?SEE ALSO,'
	for page in "$root"/docs/man/* "$HOLDFAST_BUILD"/man/*.8; do
		case $page in
		*.3) skeleton="LIBRARY,SYNOPSIS,DESCRIPTION,RETURN VALUES,${files}EXAMPLES,ERRORS," ;;
		*.5) skeleton="SYNOPSIS,DESCRIPTION,SETTINGS,${files}EXAMPLES," ;;
		*) skeleton="SYNOPSIS,DESCRIPTION,(COMMANDS,|ACTIONS,)?(OPTIONS,)?(OUTPUT,)?(SIGNALS,)?"
			skeleton+="${files}EXIT STATUS,EXAMPLES," ;;
		esac
		[[ $(sections "$page") =~ ^NAME,$skeleton$end$ ]] ||
			{ echo "${page##*/}: $(sections "$page")"; failed=1; }
	done
	[ "$failed" -eq 0 ]
}

@test "the documents that manual pages name exist" {
	local name names
	# In SEE ALSO, only the first page of the guide has its directory.
	names=$(sed -nE 's,^\.Pa /usr/share/doc/holdfast/docs/(\S+\.md).*,\1,p
		s,^\.Pa ([a-z]+\.md).*,guide/\1,p' "$root"/docs/man/* | sort -u)
	[ -n "$names" ]
	for name in $names; do
		[ -f "$root/docs/$name" ] || { echo "docs/$name is missing" && false; }
	done
}

@test "a value, a word of a host list, a file, a command: each where it belongs" {
	[ "$(offered fence off --color a | xargs)" = "always auto" ]
	[ "$(offered fence off --timeout '')" = "" ]
	[ "$(offered fence off --config '')" = ":files" ]
	[ "$(offered disk show '')" = ":files" ]
	[ "$(offered lock run data '')" = ":commands" ]
	[ "$(offered lock run data -- ls -)" = ":commands" ]
	[ "$(offered --json fence --color never o | xargs)" = "on off" ]
}

@test "zsh and fish offer the same words" {
	command -v zsh fish || skip "zsh or fish is not installed"
	run -0 fish --no-config -c "source '$root/cli/common/completion.fish'; complete -C 'holdfast fence te'"
	[[ $output == test$'\t'* ]]
	run -0 zsh -f -c "_describe() { print -l -- \"\${(P@)2}\"; }
		words=(holdfast fence te) CURRENT=3
		source '$root/cli/common/completion.zsh'"
	[[ $output == test:* ]]
}
