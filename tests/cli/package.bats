#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# package.bats - what the commands for packages make of answers that are made up.
# With real daemons: tests/failover/commands.bats.

bats_require_minimum_version 1.5.0
load ../wait.bash

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	export PATH=$HOLDFAST_BIN:$PATH HOLDFAST_STATE_DIR=$PWD HOLDFAST_CLUSTERD_SOCKET=$PWD/sock
	umask 077
	echo a >node-name
	cluster_file
	answer status '{cluster: "demo", name: "a", node: 1, state: "member", quorate: true, epoch: 2, packages: true,
		coordinator: "a", members: ["a", "b"], lost: [], watchdog: {timeout_ms: 2000},
		nodes: [{name: "a", node: 1}, {name: "b", node: 2}] | map(. + {state: "member", reset_ms: 13000})}'
	packages '{name: "db"}'
	"$BATS_TEST_DIRNAME/clusterd_canned.py" "$PWD/sock" "$PWD" 3>&- &
	daemon=$!
	eventually test -S sock
}

teardown() {
	kill "$daemon"
	wait "$daemon" || true
}

# cluster_file [LINE OF a...]
cluster_file() {
	printf '%s\n' 'CLUSTER_NAME demo' 'QS_HOST 10.0.0.9' 'NODE_NAME a' 'HEARTBEAT_IP 10.0.0.1' "$@" \
		'NODE_NAME b' 'HEARTBEAT_IP 10.0.0.2' >cluster.conf
	jq -Rs '{text: .}' cluster.conf >a.public-config
}

# answer OP OBJECT: of both nodes
answer() { jq -n "$2" | tee "a.$1" >"b.$1"; }

# packages OBJECTS: how each differs from one that runs on a
packages() {
	answer packages '{quorate: true, packages: ['"$1"'] | map({type: "failover", status: "up", state: "running",
		on: ["a"], settled: true, auto_run: true,
		nodes: [{name: "a", up: true, state: "running"}, {name: "b", up: true, state: "halted"}]} + .)}'
}

@test "a failed start shows the end of the log, or tells where it is" {
	packages '{name: "db", status: "down", state: "failed", on: [],
		nodes: [{name: ("a", "b"), up: true, state: "halted", failure: "start"}]}'
	answer package-start '{}'
	jq -n '{text: [(range(30) | "line \(.)\n"), "10:00 package db is halting\n"] | add}' >a.package-log
	run -1 cmrunpkg -a db
	[[ $output == *$'db on a:\n  line 20\n'*$'  line 29\nIts log on b'*'Run there: holdfast package log -n b db'* ]]
	run -1 cmrunpkg -n b db
	[[ $output != *'line 29'* ]]
}

@test "cmhaltpkg does not say of a lost copy that it is not running" {
	packages '{name: "db", status: "down", state: "lost", on: [], nodes: [{name: "a", up: false, state: "lost"}]}'
	run cmhaltpkg db
	[[ $output != *'is not running'* ]]
}

@test "cmmodpkg -e names the nodes that stay barred" {
	answer package-set '{}'
	answer package-probe '{}'
	packages '{name: "db", nodes: [{name: ("a", "b"), up: true, state: "halted", switching: false}]}'
	run -0 cmmodpkg -e db
	[[ $output == *'still may not start on a, b. To allow that: cmmodpkg -e -n a -n b db' ]]
	packages '{name: "db", nodes: [{name: ("a", "b"), up: true, state: "halted", switching: true}]}'
	run -0 cmmodpkg -e db
	[ "$output" = 'Enabled switching of package db.' ]
}

@test "a preview fences only by a device, and else tells what is waited for" {
	answer package-plan '{steps: [{action: "fence", node: "a", why: "a is lost"}]}'
	run -0 holdfast package plan --lose a
	[[ $output == 'Would wait for the watchdog of a: a is lost.'*'at most '*' s from its last heartbeat)' ]]
	answer status "$(jq '.nodes[].reset_ms = null' a.status)"
	run -0 holdfast package plan --lose a
	[[ $output == 'Would wait for an operator'*'holdfast cluster confirm a)' ]]
	cluster_file 'FENCE_LEVEL 1 bmc'
	run -0 holdfast package plan --lose a
	[ "$output" = 'Would fence a: a is lost.' ]
}

@test "list and show count the failures that have not barred a node yet" {
	packages '{name: "db", auto_run: false, nodes: [{name: "a", state: "running", switching: true, failures: 2},
		{name: "b", state: "halted", switching: false, failures: 1}]}'
	run -0 holdfast package list
	[[ $output == *'auto_run is disabled; 2 failures on a' ]]
	run -0 holdfast package show db
	[[ $output == *'2 failures here count towards migration_threshold'*'on b: '*'may not start here' ]]
}

@test "a node that has halted first asks the others what they still run" {
	answer status "$(jq '.state = "halted" | .quorate = false' a.status)"
	packages '{name: ("db", "vip"), status: "unknown", state: "halting", on: ["b"], nodes: [{name: "b", state: "halting"}]}'
	answer packages "$(jq '.quorate = false | .here = ["db"]' a.packages)"
	run -0 holdfast package list
	[[ $output =~ db\ +unknown\ +halting\ +b.*vip\ +down\ +halted ]]
}

@test "S1: a package is not stopped while a copy is lost" {
	packages '{name: "db", state: "lost", on: [], nodes: [{name: "a", state: "lost"}]}'
	answer package-stop '{}'
	run -1 holdfast package stop db
	[[ $output == *'db is lost'* ]]
}

@test "S11: nor while it may have left something" {
	packages '{name: "db", state: "failed", on: [], nodes: [{name: "a", state: "halted", leftovers: true}]}'
	answer package-stop '{}'
	run -1 holdfast package stop db
	[[ $output == *'cmmodpkg -e -n a db'* ]]
}

@test "the list tells which proof a takeover waits for" {
	packages '{name: "db", status: "unknown", state: "lost", on: [], awaits: "a"}'
	run -0 holdfast package list
	[[ $output == *'waits for the watchdog of a: at most '*' s from its last heartbeat' ]]
	answer status "$(jq '.nodes[].reset_ms = null' a.status)"
	run -0 holdfast package list
	[[ $output == *'waits for an operator'*'holdfast cluster confirm a' ]]
	cluster_file 'FENCE_LEVEL 1 bmc'
	run -0 holdfast package list
	[[ $output == *'waits until a is fenced' ]]
	answer package-why '{nodes: [{name: "b", chosen: true, why: "so"}]}'
	run -0 holdfast package why db
	[[ $output == *'db: waits until a is fenced.' ]]
	packages '{name: "db", state: "lost", on: [], auto_run: true, nodes: [{name: "a"}]}'
	answer status "$(jq '.lost = ["a"]' a.status)"
	run -0 holdfast package list
	[[ $output == *'a is back, and waits for proof that its previous boot has ended' ]]
	packages '{name: "db", status: "unknown", state: "lost", on: [], awaits: "a"}'
	run -0 holdfast package list
	[[ $output == *'a is back, and waits'* ]]
}

@test "the parameters of an agent are checked against its metadata, if it is trusted" {
	cat >agent <<-AGENT
		#!/bin/sh
		touch $PWD/asked
		echo '<resource-agent><parameters><!-- <parameter name="gone" required="1"> -->
		<parameter required = "1" name="datadir"><content default=""/></parameter>
		<parameter name="dir" required="1"><deprecated><replaced-with name="datadir"/></deprecated></parameter>
		<parameter name="port" required="1"><content type="integer" default="5432"/></parameter>
		</parameters></resource-agent>'
	AGENT
	chmod 700 agent
	answer package-apply '{}'
	answer package-validate '{}'
	check() {
		printf '%s\n' 'package_name new' 'agent_name x' "agent_type ocf:$PWD/agent" "${@/#/agent_parameter }" >new.conf
		cmcheckconf -P new.conf
	}
	run -1 check 'datadri /srv'
	[[ $output == *'no parameter datadri; did you mean datadir?'*'lacks required parameters: datadir;'* ]]
	run -0 check 'datadir /srv' 'colour red'
	[[ $output == *$'no parameter colour\n'* ]]
	run -0 check 'dir /srv' 'OCF_CHECK_LEVEL 10'
	[[ $output != *warning* ]]
	run -0 holdfast package add new --preview --agent "ocf:$PWD/agent,datadir=size=1m,mode=700"
	[[ $output == *'no parameter mode'*'write a backslash before the comma'* ]]
	run -0 holdfast package add new --preview --agent "ocf:$PWD/agent,port=size=1m\\,mode=700,datadir=/srv"
	[[ $output != *warning* ]]
	rm asked
	chmod 777 agent
	run -0 check
	[[ $output == *'are not checked'* && ! -e asked ]]
}

@test "add --replace drops neither a dependency nor takeover_proof all, nor a user" {
	answer package-config '{text: "package_name db\nservice_name s\nservice_cmd /bin/id\nservice_user nobody\n"}'
	run -2 holdfast package add db --replace -- /bin/id
	[[ $output == *'db would lose its service_user'* ]]
	answer package-config '{text: "package_name db\ndependency_name d\ndependency_condition low = up\n"}'
	run -2 holdfast package add db --replace --set priority=1
	[[ $output == *'db would lose a dependency'* ]]
	answer package-config '{text: "package_name db\ntakeover_proof all\n"}'
	run -2 holdfast package add db --replace --set priority=1
	[[ $output == *'db would lose takeover_proof all'* ]]
	answer package-apply '{}'
	answer package-validate '{}'
	run -0 holdfast package add db --replace --preview --set takeover_proof=all
}

@test "why shows the scores for promotion, and no promotion moves without a follower" {
	packages '{name: "db", type: "promotable", on: ["a", "b"],
		nodes: [{name: "a", up: true, state: "promoted"}, {name: "b", up: true, state: "running"}]}'
	answer package-why '{nodes: [{name: ("a", "b"), chosen: true, why: "so"}]}'
	answer values '{values: [{node: "a", value: "10"}]}'
	run -0 holdfast package why db
	[ "$(xargs <<<"$output")" = 'NODE CHOSEN PROMOTION SCORE WHY a yes 10 (promoted) so b yes none so' ]
	run -1 holdfast package move db b
	[[ $output == *'only with a package that follows it'* ]]
}

@test "cmviewcl: long names keep the columns, and -l may be repeated" {
	sed -i 's/^NODE_NAME b/&-in-the-other-room/' cluster.conf
	answer status "$(sed 's/"b"/"b-in-the-other-room"/' a.status)"
	packages '{name: ("db", "accounting-database")}'
	cmviewcl -l node -l package -l group | diff - <(
		cat <<-'TABLE'

			  NODE                STATUS       STATE
			  a                   up           running

			    PACKAGE             STATUS       STATE        AUTO_RUN     NODE
			    db                  up           running      enabled      a
			    accounting-database up           running      enabled      a

			  NODE                STATUS       STATE
			  b-in-the-other-room up           running
		TABLE
	)
	run -0 cmviewcl -l cluster -l package
	[[ $output == *demo*accounting* && $output != *other-room* ]]
	run -0 cmviewcl -l group
	[ "$output" = '' ]
	run -1 cmviewcl -l nodes
}

@test "cmviewcl: packages without their nodes are one table" {
	packages '{name: "db"}, {name: "web", on: ["b"], nodes: [{name: "b", up: true, state: "running"}]}'
	run -0 cmviewcl -l package
	[[ $output == *PACKAGE*db*web* && $output != *PACKAGE*PACKAGE* ]]
}

@test "cmviewcl: a generic resource keeps the columns" {
	answer package-public-config '{text: "package_name db\nnode_name *\ngeneric_resource_name san\n"}'
	answer package-here '{values: [{name: "san", status: "up"}]}'
	run -0 cmviewcl -v -p db
	[[ $output == *$'ITEM             STATUS '*$'\n      Generic Resource up '* ]]
}

@test "a failure is told in words, and a next step names its package" {
	packages '{name: "db", maintenance: true, nodes: [{name: "a", up: true, state: "running", switching: true},
		{name: "b", up: true, state: "halted", failures: 1, failure: "start here"}]}'
	run holdfast status
	[[ $output == *'it has failed on b (its start failed)'* && $output == *'maintain --off db'* ]]
}

@test "a subcommand that other tools have names the one that does it" {
	while IFS='|' read -r words wanted; do
		read -ra args <<<"$words"
		run -2 holdfast "${args[@]}"
		[[ $output == *"$wanted"* ]]
	done <<-'LIST'
		package restart db|package stop PACKAGE, then holdfast package start
		package status|holdfast package list
		package cleanup db|forgets its failures
		resource move db|holdfast package
		cluster standby a|cmhaltnode -f
		package stat|did you mean "start"
	LIST
}

@test "cmapplyconf tells what changes in a package, and no secret" {
	printf '%s\n' 'package_name db' 'priority 5' 'service_name s' 'service_cmd "/bin/db -p old-hush"' 'service_restart 1' >db.conf
	answer package-config "$(jq -Rs '{text: .}' db.conf)"
	answer package-apply '{changed: ["db"]}'
	answer package-validate '{}'
	run -0 cmapplyconf -f -P db.conf
	[[ $output != *Changes* ]]
	sed -i '/priority/d; s/old-/new-/; $a service_user db' db.conf
	run -0 cmapplyconf -f -P db.conf
	diff <(head -n 5 <<<"$output") - <<-'LINES'
		Changes to package db:
		  - priority 5
		  - service_cmd (may hold a secret)
		  + service_cmd (may hold a secret)
		  + service_user db
	LINES
}

@test "the logs of the nodes are merged by time" {
	local day='2026-12-25 10:00'
	jq -n --arg d "$day" '{text: "\($d):01.000 one\nplain\n\($d):03.000 three\n"}' >a.package-log
	jq -n --arg d "$day" '{text: "\($d):02.000 two\n\($d):00.000 set-back\n\($d):04.000 four\n"}' >b.package-log
	run -0 holdfast package log db
	[ "$(awk '{print $1 $NF}' <<<"$output" | xargs)" = 'a:one a:plain b:two b:set-back a:three b:four' ]
}

@test "a move is refused while a node of it misses a disk that the package needs" {
	packages '{name: "db", locked: true}'
	answer package-move '{steps: [{action: "stop", node: "a"}, {action: "start", node: "b"}] | map(.package = "db")}'
	misses() { jq ".unreached = $2" "$1.status" >next && mv next "$1.status"; }
	misses b '{"*": "cut off"}'
	run -1 holdfast package move db b
	[[ $output == *'lockd on b does not reach the lock disk'* ]]
	misses b '{db: true}'
	run -1 cmmovepkg db
	[[ $output == *'lockd on b does not reach a guarded disk'* ]]
	misses b '{"*": "no lease", other: true}'
	misses a '{db: true}'
	holdfast package move --preview db b
	misses a '{"*": "cut off"}'
	run -1 holdfast package move --preview db b
	misses a '{} | .arbiters = [{kind: "disk", state: "down"}]'
	run -1 holdfast package move --preview db b
	packages '{name: "db"}'
	holdfast package move --preview db b
}

@test "a move waits for a node that has just started, and does not blame its disk" {
	packages '{name: "db", locked: true}'
	answer package-move '{steps: [{action: "start", node: "b", package: "db"}]}'
	mv b.status ready
	jq '.arbiters = [{kind: "disk", state: "down", why: "lockd has no slot on its disks (watching)"}]' ready >b.status
	holdfast package move --preview db b 2>said 3>&- &
	eventually grep 'waiting up to' said
	mv ready b.status
	wait $!
}

@test "so does a halt, if that node is to take a lock" {
	answer package-plan '{steps: [{action: "start", node: "b", package: "db"}]}'
	answer halt '{}'
	mv b.status ready
	jq '.arbiters = [{kind: "disk", state: "down", why: "lockd has no slot on its disks (watching)"}]' ready >b.status
	[[ $(cmhaltnode -f -t 2>&1) != *'waiting up to'* ]]
	packages '{name: "db", locked: true}'
	cmhaltnode -f -t 2>said 3>&- &
	eventually grep 'waiting up to' said
	mv ready b.status
	wait $!
}

@test "check and apply warn of each package whose disks are not guarded" {
	sed -i 's/^QS_HOST.*/GUARDED_DISK db \/dev\/db/; /^HEARTBEAT_IP/a CLUSTER_LOCK_LUN /dev/lock' cluster.conf
	jq -Rs '{text: .}' cluster.conf >a.public-config
	answer package-apply '{}'
	answer package-validate '{}'
	answer package-probe-text '{}'
	answer package-config '{text: "package_name db"}'
	answer device-ids '{}'
	printf '%s\n' 'package_name db' 'vg data' >db
	printf '%s\n' 'package_name lvm' 'vg other' >lvm
	printf '%s\n' 'package_name fs' 'fs_name UUID=1' 'fs_directory /a' 'fs_type ext4' >fs
	printf '%s\n' 'package_name nfs' 'fs_name host:/b' 'fs_directory /b' 'fs_type nfs' >nfs
	agent() { printf '%s\n' "package_name $1" "agent_name $1" "agent_type ocf:/none/$2" "agent_parameter $3" >"$1"; }
	agent mount Filesystem 'device /dev/x'
	agent share Filesystem 'device host:/a=b'
	agent old LVM 'volgrpname old'
	agent one LVM-activate $'vgname new\nagent_parameter lvname one'
	for command in cmcheckconf 'cmapplyconf -f'; do
		$command -P db -P lvm -P fs -P nfs -P mount -P share -P old -P one >said 2>&1
		[ "$(grep -o 'gets no reservations.*GUARDED_DISK [a-z]*' said | awk '{print $NF}' | xargs)" = 'lvm fs mount old one' ]
	done
	[[ $(holdfast package add --preview fs 2>&1) == *'package fs gets no reservations'* ]]
}

@test "cmviewcl tells which copy is promoted" {
	packages '{name: "db", type: "promotable", state: "promoted", on: ["a", "b"],
		nodes: [{name: "a", up: true, state: "running"}, {name: "b", up: true, state: "promoted"}]}'
	cmviewcl | grep -E ' promoted +enabled +a,b\(promoted\)$'
	cmviewcl -f line | grep 'owner=a,b$'
}

# change FILE FILTER
change() { jq "$2" "$1" >changed && mv changed "$1"; }

# was_sent OP: for real, not as a preview
was_sent() { jq -se --arg op "$1" 'any(.op == $op and .preview != true)' requests; }

@test "no command reports a package as running on a node that does not answer" {
	packages '{name: "db", status: "starting", on: ["b"], nodes: [{name: "b", up: true, state: "running"}]}'
	for op in package-{start,move,probe}; do answer "$op" '{}'; done
	rm b.status
	run -1 cmrunpkg -n b --timeout 1 db
	[[ $output == *'b to confirm that package db runs there'*'was accepted'* ]]

	holdfast package move --json db b >said 3>&- &
	eventually grep 'waiting.*b to confirm' said
	change a.packages '.packages[0] += {on: ["a"], nodes: [{name: "a", up: true, state: "running"}]}'
	status=0
	wait $! || status=$?
	[ "$status" = 1 ]
	jq -se '.[-1] | .on == ["a"] and .ok == false' said
}

@test "a node that answers no query counts as alive while its heartbeats arrive" {
	packages '{name: "db", on: ["b"], nodes: [{name: "b", up: true, state: "running"}]}'
	for op in package-{move,probe}; do answer "$op" '{}'; done
	rm b.status
	change a.status '.timing.member_ms = 50 | .nodes[1].channels = [{name: "lan1", state: "up"}]'
	cmmovepkg -n b --timeout 60 db
}

@test "a change and its preview are refused if no node can save the log" {
	for op in package-{stop,set} pause; do answer "$op" '{}'; done
	change a.status '.unsaved = "no room on a"'
	cmhaltpkg -t db
	change b.status '.unsaved = "no room on b"'
	for preview in '' --preview; do
		for command in 'holdfast package stop db' 'holdfast package maintain db' 'cmmodnode -p b'; do
			# shellcheck disable=SC2086 # a command and its arguments
			run -1 $command $preview
			[[ $output == *'nothing was changed'*'no room on a'*'no room on b'* ]]
		done
	done
	for op in package-{stop,set} pause; do run ! was_sent "$op"; done
}

@test "a request without an answer: what it waits for, and that it may still take effect" {
	touch a.package-stop.mute
	change b.status '.unsaved = "no room on b"'
	run -1 holdfast package stop --timeout 1 db
	[[ $output == *'no room on b'*'stop package db was sent, and may still take effect'* ]]

	env --default-signal=INT holdfast package stop --timeout 600 db 2>said 3>&- &
	eventually grep 'waiting for .*stop package db (up to [0-9]* s).*no room on b' said
	kill -INT $!
	status=0
	wait $! || status=$?
	[ "$status" = 130 ]
	grep 'interrupted.*stop package db was sent, and may still take effect' said

	# The last disk fills up after the request has gone out.
	jq '.unsaved = "no room on a"' a.status >a.status.next
	run -1 holdfast package stop db
	[[ $output == *'no room on a'*'may still take effect'* ]]
}

@test "an interrupted command says that the cluster goes on with its request" {
	packages '{name: "db", state: "halting", settled: false}'
	answer package-stop '{}'
	cmhaltpkg db 2>said 3>&- &
	eventually grep 'waiting for package db, which is halting' said
	kill $!
	wait $! || true
	grep 'interrupted.*stop package db was accepted' said
}

@test "cmrunnode does not report a node that has died while another was awaited" {
	answer run '{}'
	jq '.state = "joining"' b.status >joining
	mv b.status member
	mv joining b.status
	cmrunnode a b --timeout 60 >said 2>&1 3>&- &
	eventually grep 'waiting for b to become a member' said
	change a.status '.quorate = false'
	eventually grep 'waiting for a to become a member' said
	mv member b.status
	change a.status '.quorate = true'
	wait $!
}

@test "the previews of commands for nodes are refused by the daemon, like the commands" {
	for op in run halt pause; do answer "$op" '{ok: false, cause: "privilege", error: "not for this role"}'; done
	for command in cmrunnode 'cmhaltnode -f' 'cmhaltcl -f' 'cmmodnode -p' 'holdfast package attach'; do
		# shellcheck disable=SC2086 # a command and its arguments
		run -1 $command --preview
		[[ $output == *'not for this role'* ]]
	done
	for op in run halt pause; do run ! was_sent "$op"; done
}

@test "cmruncl -t -n refuses to leave out a node that runs" {
	answer status "$(jq '.state = "joining" | .quorate = false' a.status)"
	answer run '{}'
	run -1 cmruncl -t -n a
	[[ $output == *'b is not off'* ]]
}

@test "cmapplyconf -t refuses packages without quorum" {
	answer status "$(jq '.state = "joining" | .quorate = false' a.status)"
	answer package-validate '{}'
	echo 'package_name new' >new.conf
	run -1 cmapplyconf -t -P new.conf
	[[ $output == *'no quorum'* ]]
}

@test "plan refuses a halt or a pause that the cluster would refuse" {
	answer package-plan '{}'
	holdfast package plan --halt b --pause a
	change b.status '.spared = true'
	run -1 holdfast package plan --halt b
	answer packages '{quorate: false}'
	run -1 holdfast package plan --pause b
}
