#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# readme.bats - the README's transcript is what the demo prints, the shells for trying Holdfast work,
# and the quoted fence configurations are valid. guide.bats runs the guide's commands on a cluster.

bats_require_minimum_version 1.5.0

# shellcheck source=tests/cluster/nodes.bash
source "$BATS_TEST_DIRNAME/../cluster/nodes.bash"

setup() {
	root=$BATS_TEST_DIRNAME/../..
	readme=$root/README.md
	docs=$root/docs/guide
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
	(cd "$root" && DEMO_PROFILE=default tests/demo/demo.sh) 3>&- | sed 1d | normalise >"$BATS_TEST_TMPDIR/demo"
	cd "$BATS_TEST_TMPDIR"
	cat demo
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

@test "the commands for make shell run" {
	# shellcheck disable=SC2016 # for that shell
	{ printf 'set -ex\ncd %q\nexport HOME=$PWD TMPDIR=$PWD/tmp\nmkdir -m 1777 tmp\n' "$BATS_TEST_TMPDIR" &&
		blocks sh "$docs/standalone.md"; } >"$BATS_TEST_TMPDIR/commands"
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

@test "the fence configuration of the guide is valid" {
	blocks conf "$docs/fencing.md" >"$BATS_TEST_TMPDIR/conf"
	chmod 600 "$BATS_TEST_TMPDIR/conf"
	run -0 holdfast fence -c "$BATS_TEST_TMPDIR/conf" list
	[[ $output == *bmc-a*pdu-2* ]]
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
		[[ $output == *fence_pdu* && ${output,,} != *warning* ]]
		while read -r _ agent; do [ -x "$HOLDFAST_BIN/$agent" ]; done < <(grep FENCE_AGENT "$example")
	done
}

@test "nothing is left to be filled in" {
	run ! grep -nE '^[A-Z]{4,}$' "$readme"
}
