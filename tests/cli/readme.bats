#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# readme.bats - the README and the guides are true: their transcripts are what the demo prints, their
# commands run, their configuration is valid, and their links lead somewhere.

bats_require_minimum_version 1.5.0

# shellcheck source=tests/cluster/nodes.bash
source "$BATS_TEST_DIRNAME/../cluster/nodes.bash"

teardown() { nodes_teardown; }

setup() {
	root=$BATS_TEST_DIRNAME/../..
	readme=$root/README.md
	docs=$root/docs
	PATH=$HOLDFAST_BIN:$PATH
}

# What differs from run to run: times, counts and temporary folders. Tests share the machine, so they do without --fast.
normalise() {
	sed -E -e 's/ [0-9.]+ s( |$)/ T s\1/g; s/^[0-9:.]{12}/TIME/; s# /[^ ]*/holdfast\.conf# /CONF#g; s/ --fast//' \
		-e 's/since [0-9]+/since N/; s/[0-9]+ (rows|writers)/N \1/g; s/ +/ /g'
}

# blocks LANGUAGE FILE...: the fenced blocks of that language, one after the other
blocks() {
	awk -v open="^\`\`\`$1\$" '/^```/ { if (on) { on = 0; next } if ($0 ~ open) { on = 1; next } } on' "${@:2}"
}

@test "the transcript is what the demo prints" {
	blocks console "$docs/fencing.md" | normalise >"$BATS_TEST_TMPDIR/readme"
	(cd "$root" && DEMO_PROFILE=default tests/demo/demo.sh) 3>&- | sed 1d | normalise >"$BATS_TEST_TMPDIR/demo"
	cd "$BATS_TEST_TMPDIR"
	cat demo
	sed -E '/^# (Machines a and b|Skipped)/,$d' demo | sed '$d' | diff readme -
	! grep '^# Skipped' demo || skip "no cluster can be made here"
	needs_database
	# The lines of two machines race, so only their presence counts.
	blocks shell-session "$readme" | normalise >excerpt
	# Either node may win the split. The README tells the story in which a does.
	! grep -q '^b\$ holdfast explain' demo || sed -i '/the network between them fails/{n;d}' excerpt
	[ -s excerpt ]
	diff /dev/null <(grep -Fxv -f demo excerpt)
}

@test "the demo is built without the library of the unit tests" {
	# shellcheck disable=SC2016 # for the script
	printf '#!/bin/sh\n[ "$2" != cmocka ] && exec pkg-config "$@"\n' >"$BATS_TEST_TMPDIR/pkg-config"
	make -C "$root" -n run-demo B="$BATS_TEST_TMPDIR/build" PKG_CONFIG="sh $BATS_TEST_TMPDIR/pkg-config" >/dev/null
}

@test "the commands of a service that moves run" {
	nodes_setup
	needs_database
	cluster 2 --packages --shared db
	on a holdfast lock run db -- "$root/tests/drill/database.sh" create
	# As after a crash elsewhere: the lock files name a process of the same user.
	on a sh -c 'setpriv --reuid postgres sleep 600 >/dev/null 2>&1 3>&- & echo $! >/run/clash'
	# shellcheck disable=SC2016 # for that shell
	on a holdfast lock run db -- sh -ec 'mount /dev/shared/db /run/db
		for file in postmaster.pid .s.PGSQL.5432.lock; do install -o postgres /run/clash /run/db/pg/$file; done
		umount /run/db'
	blocks bash "$docs/service.md" | sed 's,/dev/mapper/data,/dev/shared/db,g; s,/srv/,/run/,g; s,10\.0\.0\.,10.13.1.,' >commands
	# Debian's own instance has this port.
	on b sh -c 'socat TCP4-LISTEN:5432,bind=127.0.0.1,reuseaddr - </dev/null >/dev/null 2>&1 3>&- &'
	on a bash -ex commands
	eventually nodes room pg_isready --host 10.13.1.100
	on b mountpoint /run/db
	on a holdfast package list --json db | jq -se '[.[0].nodes[].failures] == [0, 0]'
	on a cmhaltcl -f
	run -0 on a cmdeleteconf -f
	[[ $output == *'/dev/shared/db may stay reserved'* ]]
}

@test "the commands for make shell run" {
	# shellcheck disable=SC2016 # for that shell
	{ printf 'set -ex\ncd %q\nexport HOME=$PWD TMPDIR=$PWD/tmp\nmkdir -m 1777 tmp\n' "$BATS_TEST_TMPDIR" &&
		blocks sh "$docs/fencing.md" "$docs/standalone.md"; } >"$BATS_TEST_TMPDIR/commands"
	[ "$(wc -l <"$BATS_TEST_TMPDIR/commands")" -gt 2 ]
	run -0 "$root/tests/demo/shell.sh" <"$BATS_TEST_TMPDIR/commands"
	[[ $output != *"does not run"* && ! -e $BATS_TEST_TMPDIR/key && ! -e $BATS_TEST_TMPDIR/plugs ]]
}

@test "in make shell there are machines to fence, manuals, and what an agent in C needs" {
	# Whoever links a sanitized library is sanitized as well.
	[[ $HOLDFAST_BIN != */build-san/bin ]] || export CFLAGS=-fsanitize=address,undefined
	run -0 "$root/tests/demo/shell.sh" <<-'END'
		holdfast fence off node1 || exit
		cd "$BATS_TEST_TMPDIR" && holdfast agent new acme && make -C fence_acme || exit
		fence_acme/fence_acme -o metadata | grep '<resource-agent' || exit
		IFS=:
		find -L $MANPATH -name holdfast-fence.8 -o -name fence_switch.8
	END
	echo "$output"
	[[ ${lines[0]} == "node1  off, proven"* ]]
	[[ $output == */man8/holdfast-fence.8* ]]
	[[ $output == */man8/fence_switch.8* ]]
}

@test "in make cluster-shell there is a cluster to break, and it tells the truth about itself" {
	DEMO_DATABASE=ledger run "$root/tests/demo/cluster_shell.sh" <<-'END'
		set -e
		b holdfast package move db b </dev/null
		touch -d '1 minute' "$NODES/a/etc/holdfast.conf"
		a holdfast fence test b </dev/null 2>&1 | grep 'has changed, but a node of a cluster does not read it'
		a mkdir "/srv/${NODES//\//_}"
		! rmdir "/srv/${NODES//\//_}" 2>/dev/null || exit 1
		nodes power off b
		nodes await a '.lost == [] and .nodes[1].proof.processes'
		a holdfast fence history </dev/null | grep 'off proven.* clusterd'
	END
	echo "$output"
	[[ $output != *'needs root'* ]] || skip "no namespaces"
	[ "$status" -eq 0 ]
}

@test "the configuration is one" {
	blocks conf "$docs/fencing.md" >"$BATS_TEST_TMPDIR/conf"
	chmod 600 "$BATS_TEST_TMPDIR/conf"
	run -0 holdfast fence -c "$BATS_TEST_TMPDIR/conf" list
	[[ $output == *node1* ]]
}

@test "the examples of a configuration name agents that are ours, with options that they have" {
	local example
	# The manual's example ends with its literal block.
	sed -n '/^FENCE_DEVICE/,/^\.Ed/{/^\.Ed/d;p}' "$root/docs/man/holdfast.conf.5" >"$BATS_TEST_TMPDIR/manual.conf"
	cp "$root/docs/examples/two-node.conf" "$BATS_TEST_TMPDIR"
	blocks conf "$docs/fencing.md" >"$BATS_TEST_TMPDIR/guide.conf"
	for example in "$BATS_TEST_TMPDIR"/*.conf; do
		chmod 600 "$example"
		run -0 env HOLDFAST_AGENT_PATH="$HOLDFAST_BIN" holdfast fence off -c "$example" --all --dry-run
		echo "$output"
		[[ $output == *node1* && $output == *fence_pdu* && ${output,,} != *warning* ]]
		while read -r _ agent; do [ -x "$HOLDFAST_BIN/$agent" ]; done < <(grep FENCE_AGENT "$example")
	done
}

@test "nothing is left to be filled in" {
	run ! grep -nE '^[A-Z]{4,}$' "$readme"
}

# anchors FILE: the anchors that GitHub makes of its headings
anchors() {
	awk '/^```/ { code = !code } !code && sub(/^#+ /, "")' "$1" | sed -E 's/[^[:alnum:] _-]//g; s/ /-/g; s/.*/\L&/'
}

@test "every link of the README and the guides leads to a file, and to a heading in it" {
	local page link file dead=()
	for page in "$root"/*.md "$docs"/*.md; do
		while read -r link; do
			file=${page%/*}/${link%%#*}
			[[ $link != \#* ]] || file=$page
			[ -e "$file" ] && { [[ $link != *\#* ]] || grep -qxF -- "${link#*#}" <(anchors "$file"); } ||
				dead+=("${page#"$root/"}: $link")
		done < <(grep -oP '\]\(\K[^): ]+(?=\))' "$page")
	done
	printf '%s\n' "${dead[@]}"
	[ "${#dead[@]}" -eq 0 ]
}
