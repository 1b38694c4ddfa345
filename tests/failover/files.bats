#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# files.bats - files of packages without a cluster: cmmakepkg, cmcheckconf -k, and their manual.

bats_require_minimum_version 1.5.0

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	PATH=$HOLDFAST_BIN:$PATH
	root=$BATS_TEST_DIRNAME/../..
	samples=$root/tests/fuzz/corpus/package
	export HOLDFAST_STATE_DIR=$PWD/state HOLDFAST_CLUSTERD_SOCKET=$PWD/none
}

@test "each template passes the check, and overwrites nothing" {
	cmmakepkg -n all all
	cmmakepkg -n many -m sg/multi_node -m sg/priority -m sg/acp -m sg/service many
	cmmakepkg -n old -p old
	cmcheckconf -k -P all -P many -P old
	grep -E '^package_type +multi_node' many
	run -1 grep fs_name many
	run -1 cmmakepkg all
	run -1 cmmakepkg -m sg/none
	cmmakepkg -s control
	./control start
}

@test "a file that another user can write is refused, and so is such a list" {
	cmmakepkg -n all all
	echo all >list
	cmcheckconf -k -p list
	for file in list all; do
		chmod o+w "$file"
		run -1 cmcheckconf -k -p list
		[[ $output == *"$file"*chmod* ]]
		chmod o-w "$file"
	done
}

@test "a control script that a user could replace is not opened" {
	mkdir -m 777 app
	mkfifo app/ctl # to open it would hang
	printf '%s\n' 'package_name old' "run_script $PWD/app/ctl" >old
	run -1 timeout 60 cmcheckconf -k -P old
	[[ $output == *"$PWD/app"*chmod* ]]
}

@test "a file of Serviceguard is read, and what has no effect is said once" {
	run -0 cmcheckconf -k -P "$samples/modular"
	[ "$(grep -c 'no effect' <<<"$output")" -eq 1 ]
	[[ $output == *'no effect: '*', operation_sequence, '* ]]
	run -0 cmcheckconf -v -k -P "$samples/modular"
	[ "$(grep -c 'note: operation_sequence has no effect' <<<"$output")" -eq 1 ]
}

@test "a service may have the words of other releases of Serviceguard" {
	echo 'package_name p' >p
	printf 'service_name %s\nservice_cmd true\nservice_halt_timeout %s\nservice_halt_on_maintenance no\n' a none b unlimited >>p
	cmcheckconf -k -P p
}

@test "a legacy package becomes a modular one, unless others can write its script" {
	install -m 755 "$samples/control" control
	printf '%s\n' 'PACKAGE_NAME old' "RUN_SCRIPT $PWD/control" >old
	cmmakepkg -u old new
	grep -x 'fs_name /dev/vg01/l' new
	cmcheckconf -k -P new
	chmod 777 control
	run -1 cmcheckconf -k -P old
}

@test "the agents of the examples declare the parameters that their packages give" {
	local file agent name
	for file in lvs/director nfs/package drbd/mirror; do
		agent=$root/examples/${file%/*}/agent
		run -0 env -i "$agent" meta-data
		python3 -c 'import sys, xml.dom.minidom as x; x.parse(sys.stdin)' <<<"$output"
		while read -r _ name _; do
			[[ $output == *"<parameter name=\"$name\""* ]]
		done < <(grep ^agent_parameter "$root/examples/$file.conf")
		run -6 env -i "$agent" validate-all
		[[ $output == *'is missing' ]]
	done
}

@test "the words of Pacemaker get a hint" {
	local case
	for case in 'agent_type Dummy|ocf:heartbeat:Dummy' 'agent_type systemd:nginx|--unit nginx'; do
		printf '%s\n' 'package_name p' 'agent_name x' "${case%|*}" >p
		run -1 cmcheckconf -k -P p
		[[ $output == *"${case#*|}"* ]]
	done
	run -2 holdfast package add p --set migration-threshold=3 -- true
	[[ $output == *'mean migration_threshold'* ]]
}

@test "the manual has every name" {
	local name
	for name in $(cmmakepkg -v 0 -m all -m legacy | grep -oE '^#?[a-z_]+' | tr -d '#'); do
		grep -qE "^\.It.* $name( |\$)" "$root/docs/man/holdfast-package.conf.5" || { echo "$name" && false; }
	done
}

@test "a node that forgets its cluster forgets the files of its packages" {
	mkdir -p state/packages
	touch state/cluster.conf state/packages/db.conf
	cmdeleteconf -f --local
	[ ! -e state/packages/db.conf ]
}
