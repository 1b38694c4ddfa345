#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# commands.bats - `holdfast package` and the cm commands for packages, on one cluster of two machines in namespaces.
# Each test brings its own packages, and leaves both nodes running.

bats_require_minimum_version 1.5.0

load ../cluster/nodes

setup_file() {
	export BATS_NO_PARALLELIZE_WITHIN_FILE=true FILE_PID=$$
}

# Nothing is to fail by itself here.
setup() {
	nodes_setup
	export NODES=$BATS_FILE_TMPDIR/nodes
	[ ! -e "$NODES" ] || return 0
	nodes up 2 --packages --guard --bmc --owner "$FILE_PID" --watchdog 60 --set 'MEMBER_TIMEOUT 6s' --set 'STOP_TIMEOUT 120s'
	# As with Serviceguard, a package may be applied before the cluster has ever run.
	eventually nodes is a true
	eventually nodes is b true
	printf '%s\n' 'package_name web' 'ip_address 10.13.1.100' 'service_name web' \
		"service_cmd \"echo \$RANDOM >>$NODES/starts; exec sleep 3601\"" 'service_ready_cmd pgrep -xf "sleep 3601"' >web.conf
	says 1 'say -f or --yes' on a cmapplyconf -P "$PWD/web.conf" </dev/null
	on a cmapplyconf -f -P "$PWD/web.conf" --timeout 90
	[ ! -e "$NODES/starts" ]
	on a cmruncl --timeout 90
	eventually is web '.state == "running"'
	package move web a
}

teardown() { [ ! -e "${NODES:-}/log" ] || tail -n 40 "$NODES/log"; }

teardown_file() { NODES=$BATS_FILE_TMPDIR/nodes nodes down; }

package() { on a holdfast package "$@"; }

# is PACKAGE FILTER
is() { package list --json "$1" | jq -se ".[0] | $2" >/dev/null; }

runs() { is "$1" ".state == \"running\" and .on == [\"$2\"]"; }

# says STATUS PATTERN COMMAND...
says() {
	run "${@:3}"
	echo "$output"
	[ "$status" -eq "$1" ] && grep -qE -- "$2" <<<"$output"
}

drop() { package stop "$@" && package remove --yes "$@"; }

starts() { wc -l <"$NODES/starts"; }

has_address() { [ -n "$(on "$1" ip -o address show to "$2")" ]; }

@test "a new package does not inherit how a removed one of its name has ended" {
	run ! package add heir -- false
	eventually is heir .settled
	package remove --yes heir
	package add heir -- sleep 3611
	run package show heir
	drop heir
	[[ $output != *'exit status'* ]]
}

@test "no log overwrites the lock disk, or a file of Holdfast" {
	on a mount --mkdir --bind "$NODES" /run/again
	for file in "$NODES/lock.disk" /run/again/lock.disk /var/lib/holdfast/member /etc/holdfast/holdfast.conf; do
		run ! package add two --preview --set "script_log_file=$file" -- sleep 900
		[[ $output == *'would overwrite'* ]]
	done
	on a umount /run/again
	package add two --preview --set script_log_file=/etc/holdfast/two.log -- sleep 900
}

@test "the rest of an agent's value behind a comma is not dropped" {
	says 2 '--agent ocf:heartbeat:Dummy: "ro" has no value' package add two --agent ocf:heartbeat:Dummy,fake=noatime,ro
	package add two --preview --agent 'ocf:heartbeat:Dummy,fake=noatime\,ro,state='
}

@test "S5: one line waives no proof for an agent that it may not mean" {
	run ! package add two --agent ocf:heartbeat:Dummy --set agent_disks_only=yes --agent ocf:heartbeat:IPaddr2,ip=10.13.2.78
	[[ $output == *'which of the agents'* ]]
}

@test "a stop that needs SIGKILL says so, and one that does not is quiet" {
	package add deaf --set service_halt_timeout=1 --set 'service_ready_cmd=pgrep -xf "sleep 3611"' -- sh -c 'trap "" TERM; exec sleep 3611'
	says 0 'warning: service deaf outlasted SIGTERM on a, and was killed' package move deaf b
	says 0 'package deaf has killed a service that outlasted SIGTERM on a: deaf' on a holdfast explain
	says 0 'warning: service deaf outlasted SIGTERM on b' package stop deaf
	run -0 package stop web
	[[ $output != *SIGTERM* ]]
	package start web -n a
	package remove --yes deaf
}

@test "the row of a package that has failed on all nodes has the cause and the next step" {
	run ! package add broken -- sh -c 'exit 7'
	eventually is broken '.state == "failed"'
	says 0 'on a, b: [^;]*exit status 7[^;]*; fix that, then: holdfast package start broken$' package list broken
	says 2 'there is no package b; that is a node' package start broken b
	drop broken
}

@test "a start on one node forgets the failures on all" {
	run ! package add late --agent ocf:heartbeat:symlink,link=/run/late/link,target=/etc/passwd
	on a mkdir /run/late
	package start late --node a
	is late 'all(.nodes[]; .failures == 0)'
	drop late
}

@test "status tells of a service that is down for a restart" {
	touch "$NODES/ready"
	package add slow --set service_restart=2 --set "service_ready_cmd=test -e $NODES/ready" -- sleep 3611
	rm "$NODES/ready"
	on a pkill -xf 'sleep 3611'
	eventually says 1 'package slow: it restarts a resource on a' on b holdfast status
	eventually grep 'service_ready_cmd still fails' "$NODES/a/state/packages/slow.log"
	touch "$NODES/ready"
	is_back() { [[ $(on b holdfast status) == *'it had a restart on a'* ]]; }
	eventually is_back
	drop slow
}

@test "one line adds a package; it is previewed, moved, explained and removed" {
	local add=(add one --address 10.13.2.77/24 --set service_restart=2 --set ip_link_failover=no)
	# shellcheck disable=SC2016
	local command=(-- sh -c 'echo "<$1>"; exec sleep 3600' - "it's \$HOME")
	says 0 'Would start one on a' package "${add[@]}" --preview "${command[@]}"
	says 0 'Would add package one' package "${add[@]}" --preview "${command[@]}"
	says 2 'one' package list one
	says 0 'one is running on a' package "${add[@]}" "${command[@]}"
	has_address a 10.13.2.77
	eventually says 0 "^a: .*<it's .HOME>" package log one
	says 2 'exists already.*show --file one ' package "${add[@]}" "${command[@]}"
	says 2 'would lose 10.13.2.77.*show --file one ' package add one --replace --set priority=1
	says 2 'did you mean stickiness' package add two --set resource-stickiness=1
	says 2 ': --set: run_script_timeout: .*seconds for the whole start' package add two --set run_script_timeout=10d
	says 2 ': --address: ip_address: not an address' package add two --vg v --address here --unit u
	says 2 'is in package one too' package add two --address 10.13.2.77
	says 0 'up +service one .0 of 2 restarts' package show one
	nodes unplug a 2
	eventually says 0 'no link +address 10.13.2.77' package show one
	on a cmmodpkg -d one
	says 0 'auto_run is disabled; its address 10.13.2.77 has no link' package list one
	on a cmmodpkg -e one
	says 0 'address 10.13.2.77 has no link on a' package why one
	run on b holdfast status
	nodes plug a 2
	[[ $output == *'package one: its address 10.13.2.77 has no link on a'* ]]
	on a kill "$(on a pgrep -xf 'sleep 3600')"
	tells_restart() { [[ $(on b holdfast status) == *'it had a restart on a within the last hour (1 since'* ]]; }
	eventually tells_restart
	on a cmhaltserv one
	eventually says 1 'package one: its service one is halted on a' on b holdfast status
	on a cmrunserv one
	is_not_told() { run on b holdfast status && [[ $output == *'one  '*running* && $output != *'is halted'* ]]; }
	eventually is_not_told
	says 0 'Would start one on b' package plan --lose a
	says 0 'one would run nowhere: .*b is paused' package plan --lose a --pause b
	nodes unplug b 2
	eventually says 1 'network of 10.13.2.77 is down on b' package move one --preview
	eventually says 4 'its address has no link on b' on a holdfast status
	[[ $output == *'one would fail to start on b'* ]]
	says 0 'one cannot start on b' package plan --lose a
	says 0 'one cannot start on b' on a cmhaltnode -f -t a
	nodes plug b 2
	on a cmmodpkg -d -n b one
	says 0 'no other node is allowed' package list one
	on a cmmodpkg -e -n b one
	eventually says 0 'Would stop one on a' package move one --preview
	runs one a
	package move one --json | jq -se 'last | .ok and .on == ["b"]'
	has_address b 10.13.2.77
	says 0 '^b +yes' package why one
	[[ $output == *'b is chosen instead'* ]]
	says 0 'holdfast_package_node_state.package="one",node="b",state="running". 1' on a holdfast cluster metrics
	package show one --file >one.conf
	says 0 'unchanged' package add --replace "$PWD/one.conf"
	is one '.outdated | not'
	sed -i -e 's/sleep 3600/sleep 3599/' -e '/^service_restart\s/d' -e '/^service_cmd/a service_restart 77' one.conf
	package add --replace "$PWD/one.conf"
	says 0 'running +b +runs with its previous configuration' package list one
	says 0 'node:b.restart_limit=2' on a cmviewcl -v -f line -p one
	says 1 'stop it first' package remove --yes one
	says 1 'stop it first' package remove one </dev/null
	drop one
}

@test "add fails for a subnet that no node has, and why tells how to start what was stopped" {
	says 1 'and monitored_subnet' package add astray --set monitored_subnet=10.13.9.0 -- sleep 3600
	says 0 'is down, .* on b: 10.13.9.0' package why astray
	package stop astray
	says 0 'holdfast package start astray' package why astray
	package remove --yes astray
}

@test "a start in maintenance tells of a service that has ended" {
	package add kept --node a -- sleep 3607
	package maintain kept
	on a pkill -xf 'sleep 3607'
	eventually says 0 'service kept is down on a' package start kept
	says 0 'in maintenance; its resource kept is down' package list kept
	package maintain --off kept
	drop kept
}

@test "add outlives an agent that kills by its parameters" {
	cat >killer <<-'SCRIPT'
		#!/bin/sh
		case $1 in start) exit 1 ;; monitor) exit 7 ;; stop) pkill -f "^holdfast .*$OCF_RESKEY_config" || true ;; esac
	SCRIPT
	chmod 755 killer
	says 1 'start has failed' package add killed --node a --agent "ocf:$PWD/killer,config=/etc/3608.conf"
	drop killed
}

@test "every node validates; a start that fails is the exit status, and DOWN" {
	cat >script <<-'SCRIPT'
		#!/bin/sh
		echo "asked to $1"
		! test -e "/etc/holdfast/no-$1"
	SCRIPT
	chmod 755 script
	touch "$NODES/b/etc/no-validate" "$NODES/a/etc/no-start"
	# shellcheck disable=SC2016
	printf '#!/bin/sh\necho "$1" >>%s\n' "$PWD/asked" >agent
	chmod 755 agent
	says 0 'Would add' package add tried --preview --agent "ocf:$PWD/agent"
	[ "$(<asked)" = meta-data ]
	says 2 'package bad on b: ' package add bad --set "external_script=$PWD/script"
	rm "$NODES/b/etc/no-validate"
	says 1 'bad has failed .on a: .*script' package add bad --set "external_script=$PWD/script"
	says 1 'bad has failed' package start bad
	[[ $output == *'log of bad on a:'*'  asked to start'* ]]
	says 4 'package bad: it has failed' on b holdfast status
	[[ ${lines[0]} == *"DOWN (package bad)" && $output == *"web would be back on b"* ]]
	mv "$NODES/a/etc/no-start" "$NODES/a/etc/no-stop"
	package start bad
	says 1 'bad has failed' on a cmhaltpkg bad
	package remove --yes bad
}

@test "neither apply nor start takes an address that a node has outside the package" {
	local add=(add twice --agent 'ocf:heartbeat:IPaddr2,ip=10.13.1.140')
	local found='package twice: on b, .*10.13.1.140 is up.*ip address del'
	on b ip address add 10.13.1.140/24 dev eth1
	says 1 "$found" package "${add[@]}"
	on b ip address del 10.13.1.140/24 dev eth1
	package "${add[@]}"
	package "${add[@]}" --replace --set priority=7
	package stop twice
	on b ip address add 10.13.1.140/24 dev eth1
	says 1 "$found" package start twice
	says 1 "$found" on a cmrunpkg twice
	says 1 "$found" on a cmmodpkg -e twice
	on b ip address del 10.13.1.140/24 dev eth1
	package start twice
	drop twice
}

@test "the outcome names a failure on the way, and the copy that is promoted" {
	# shellcheck disable=SC2016
	printf '%s\n' '#!/bin/sh' '[ $1$SG_NODE != starta ] || exit 2' >script
	chmod 755 script
	says 0 'warning: picky has failed on a' package add picky --set "external_script=$PWD/script"
	package add two --set package_type=promotable --agent ocf:heartbeat:Stateful
	eventually says 0 'promoted +(a, unpromoted on b|b, unpromoted on a)' package list two
	# Two packages with one agent are two instances.
	package add three --set package_type=promotable --agent ocf:heartbeat:Dummy
	package add four --agent ocf:heartbeat:Dummy
	says 0 'running' package list three
	says 0 'agent four-agent .ocf:heartbeat:Dummy.' package show four
	on a holdfast status | grep 'package three: no instance is promoted'
	says 2 'after a comma' package add five --agent ocf:heartbeat:Dummy state=/run/five
	drop picky two three four
}

@test "a script enables a package that waits for its own" {
	# shellcheck disable=SC2016 # for the script
	printf '%s\n' '#!/bin/sh' '[ "$1" != stop ] || cmmodpkg -e standby' >script
	chmod 755 script
	package add prod --set "external_script=$PWD/script" --set priority=1
	package add standby --set auto_run=no --set dependency_name=d --set 'dependency_condition=prod = down' \
		--set dependency_location=all_nodes -- sleep 900
	on a cmhaltpkg --timeout 60 prod
	eventually says 0 running package list standby
	drop standby prod
}

@test "after a failover, status tells how to allow the node again, and explain how long it took" {
	mkfifo end
	printf '%s\n' '#!/bin/sh' "echo \$SG_HALT_REASON >>$PWD/why" >script
	chmod 755 script
	package add frail --set service_restart=none --set "external_script=$PWD/script" -- cat "$PWD/end"
	echo >end
	eventually runs frail b
	says 4 'then: holdfast package start frail' on a holdfast status
	eventually says 0 'frail was down for .*, until it ran on b' on a holdfast explain
	on a cmmodpkg -e -n a frail
	package move frail a
	[ "$(xargs <why)" = 'failure user_halt' ]
	drop frail
}

@test "a halted cluster shows its packages as halted, also one that had failed over" {
	mkfifo end
	package add frail --set service_restart=none -- cat "$PWD/end"
	echo >end
	eventually runs frail b
	package move web b
	on a cmhaltcl -f
	for node in a b; do
		says 0 'frail +down +halted' on $node cmviewcl
		[[ $output =~ web\ +down\ +halted ]]
	done
	says 0 'Would start web on a' on a cmruncl -t
	on a cmruncl
	eventually runs web a
	drop frail
}

@test "a member without packaged is UNPROTECTED, seen from either node" {
	nodes kill b packaged
	eventually says 4 'packaged +b +absent' on a holdfast status
	says 4 'packaged +b +absent' on b holdfast status
	nodes start b packaged
	eventually says 0 'holdfast_packaged_absent 0' on b holdfast cluster metrics
}

@test "a legacy package is moved by hand, as with Serviceguard" {
	cat >control.sh <<-SCRIPT
		#!/bin/bash
		IP[0]=10.13.1.78; SUBNET[0]="10.13.1.0"
		SERVICE_NAME[0]=nap
		SERVICE_CMD[0]="/bin/sleep 3600"
		SERVICE_RESTART[0]="-r 2"; VGCHANGE="vgchange -a r"; RAIDTAB=""
		function customer_defined_run_cmds
		{
			echo run >>$PWD/calls
			test_return 51
		}
		function customer_defined_halt_cmds
		{
			true || \$SGSBIN/cmviewcl
			true || \${SGSBIN}/cmeval
			stop_app
			echo \$SG_HALT_REASON >>$PWD/calls
		}
		# END OF CUSTOMER DEFINED FUNCTIONS
		echo rest >>$PWD/calls; \$SGSBIN/cmversion
		stop_app() { :; }
	SCRIPT
	chmod 755 control.sh
	printf '%s\n' 'PACKAGE_NAME old' 'NODE_NAME a' 'NODE_NAME b' {RUN,HALT}"_SCRIPT $PWD/control.sh" \
		'SERVICE_NAME nap' 'SERVICE_HALT_TIMEOUT 300' 'SUBNET 10.13.1.0' 'LOCAL_LAN_FAILOVER_ALLOWED YES' >old.conf
	says 0 'old.conf:9: note: local_lan_failover_allowed has no effect' on a cmcheckconf -P "$PWD/old.conf"
	[[ $output == *'control.sh:5: note: VGCHANGE has no effect: activation is always exclusive'* ]]
	[ "$(grep -o 'has no command.*' <<<"$output")" = 'has no command cmeval' ]
	[ "$(grep -o '[^ ]* is defined behind' <<<"$output")" = 'stop_app is defined behind' ]
	on a cmapplyconf -f -P "$PWD/old.conf"
	on a cmmovepkg -n a old
	: >calls
	says 0 'Would stop old on a' on a cmhaltpkg -t old
	says 1 'already running on a' on b cmrunpkg old
	on b cmhaltpkg old
	says 1 'not running' on b cmhaltpkg old
	says 0 '^    old +down +halted +disabled +unowned' on a cmviewcl
	says 0 'Would start old on a' on a cmmodpkg -e -t old
	says 0 'cmmodpkg -e old' on b cmrunpkg old
	on a cmmodpkg -e old
	# The script is edited, and not applied.
	cp control.sh applied.sh
	sed -i '2a FS[1]=/run/new; LV[1]=/dev/new' control.sh
	says 4 "old: it cannot start on a: $PWD/control.sh:3: FS.1.=/run/new is no resource" on b holdfast status
	[[ $output == *'cmapplyconf -P'* && $output == *'old would fail to start on a'* && $output != *'old would be back'* ]]
	says 0 '^highly_available=no$' on a cmviewcl -f line -p old
	says 0 'Would fail to start old on a' package plan --lose b
	says 1 'cannot move now .on a, .*FS.1.' on a cmmovepkg -t old
	says 1 'cannot move now' on a cmmovepkg old
	rm control.sh
	says 1 'cannot move now .on b, .*control.sh' on a cmmovepkg old
	sed '2a IP[1]=10.13.1.79; SUBNET[1]=10.13.1.0' applied.sh >control.sh
	says 1 'old: its control script differs on a: .*IP.1.=10.13.1.79' on b holdfast status
	on a cmgetconf -p old | install -m 600 /dev/stdin got.conf
	says 0 "warning: on a, .*IP.1.=10.13.1.79.*original file" on a cmapplyconf -f -P "$PWD/got.conf"
	# Those who ask at once share one keeper.
	[ "$(on a sh -c 'for _ in 1 2 3 4 5 6; do holdfast status & done; wait' | grep -c 'old: its control script differs on a')" = 6 ]
	says 0 'Would start old on a' on a cmmovepkg -t old
	says 0 '^highly_available=yes$' on a cmviewcl -f line -p old
	on a cmmodpkg -d -n a old
	says 0 '^highly_available=no$' on a cmviewcl -f line -p old
	says 1 'nowhere to go' on a cmmovepkg old
	[ "$(xargs <calls)" = "user_halt run" ]
	has_address b 10.13.1.78
	on a cmmodpkg -R -s nap old
	logged b 'resets the restarts of package old'
	on a cmviewcl -v -p old | diff - <(
		cat <<-'TABLE'

			    PACKAGE      STATUS       STATE        AUTO_RUN     NODE
			    old          up           running      enabled      b

			      Policy_Parameters:
			      POLICY_NAME     CONFIGURED_VALUE
			      Failover        configured_node
			      Failback        manual

			      Script_Parameters:
			      ITEM       STATUS   MAX_RESTARTS  RESTARTS   NAME
			      Service    up                  2         0   nap
			      Subnet     up                  0         0   10.13.1.0

			      Node_Switching_Parameters:
			      NODE_TYPE    STATUS       SWITCHING    NAME
			      Primary      up           disabled     a
			      Alternate    up           enabled      b            (current)
		TABLE
	)
	says 0 '^package:old.service:nap.node:b.status=up$' on a cmviewcl -v -f line
	says 0 '^package:old.node:a.status=down$' on a cmviewcl -v -f line
	[[ $output == *'node:a|interface:eth1|ip_address:10.13.1.1|name=10.13.1.1'*'node:a|summary='* ]]
	says 0 "^package:old.run_script=$PWD/control.sh" on a cmviewcl -v -f line -s config
	[[ $output != *status=* ]]
	on a cmmodpkg -m on old
	says 0 '^state=maintenance$' on a cmviewcl -f line -p old
	package maintain --off old
	says 0 '^service_halt_timeout 300$' on a cmgetconf -p old
	on a cmhaltpkg old
	on a cmdeleteconf -t -p old
	on a cmdeleteconf -f -p old
}

@test "packages that depend on each other are named in any order, and a value moves them" {
	printf '%s\n' 'package_name top' 'dependency_name d' 'dependency_condition low = UP' >top
	printf '%s\n' 'package_name low' 'generic_resource_name room' 'generic_resource_up_criteria >= 10' >low
	printf '%s\n' "$PWD"/{top,low} >list
	says 1 'low, which would not exist' on a cmcheckconf -P "$PWD/top"
	on a cmapplyconf -f -p "$PWD/list"
	says 0 '^ +d +a +yes' on a cmviewcl -v -p top
	says 0 'Would start low on b' on a cmsetresource -t -r room 5
	says 0 '^unknown$' on a cmgetresource -r room
	says 0 'no package has the generic resource rom' on a cmsetresource -r rom 5
	says 0 '^$' on a cmsetresource -r room 5
	eventually runs top b
	grep 'sets room to 5 on a' "$NODES/log"
	says 0 '^5$' on b cmgetresource -r room -n a
	printf '%s\n' 'generic_resource_name san' 'generic_resource_evaluation_type before_package_start' >>low
	says 1 'low: runs on b, where generic resource san is not up' on a cmapplyconf -f -P "$PWD/low"
	says 1 'needed by top' on a cmhaltpkg low
	on a cmhaltpkg low top
	on b cmrunpkg top low
	drop low top
}

@test "--disk changes the cluster file, and what runs goes on" {
	local before
	before=$(starts)
	on a cmgetconf | sed 's/^GUARDED_DISK.*iscsi/GUARDED_DISK renamed iscsi/' | install -m 600 /dev/stdin cluster.conf
	says 0 'warning: .* passes from .* to renamed.*holdfast pr clear' on a cmcheckconf -C "$PWD/cluster.conf"
	on a cmgetconf | grep -v GUARDED_DISK | install -m 600 /dev/stdin cluster.conf
	says 0 'warning: .* stay reserved.*holdfast pr clear' on a cmapplyconf -f -C "$PWD/cluster.conf"
	run ! package add store --disk /dev/typo -- sleep 3600
	[[ $output == *'/dev/typo: is missing'* && $(on a cmgetconf) != *typo* ]]
	package add store --disk "$(nodes url data)" --timeout 90 -- sleep 3600
	is store '.guarded and .status == "up"'
	says 0 '^GUARDED_DISK +store iscsi' on b cmgetconf
	[ "$(starts)" -eq "$before" ]
	drop store
}

@test "a node with packages halts only with -f, or with -d, which leaves them running" {
	local before
	says 1 'a still runs package web' on a cmhaltnode
	says 1 'a still runs package web' on b cmhaltcl
	says 0 'Would start web on b' on a cmhaltnode -f -t
	says 0 'web would stay on a' on a cmhaltnode -d -t
	before=$(starts)
	on a cmmodnet -a -i 10.13.1.79 10.13.1.0
	says 0 'warning: a loses the addresses that cmmodnet' package detach
	says 4 'runs on a without the cluster' on b holdfast status
	[[ $output != *'runs nothing'* ]]
	says 1 'a is not off' on b holdfast package forget web a <<<a
	nodes stop a
	nodes start a
	has_address a 10.13.1.100
	await a true
	says 0 'web is running on a' package attach --timeout 90
	[ "$(starts)" -eq "$before" ]
	# shellcheck disable=SC2016
	printf '%s\n' '#!/bin/sh' '[ "$1" != start ] || test -e /etc/holdfast/picky' >picky
	chmod 755 picky
	touch "$NODES/a/etc/picky"
	package add picky -n a -n b --set "external_script=$PWD/picky"
	says 0 'web is running on b' on a cmhaltnode -f
	[[ $output == *'package picky has failed'*'the halt itself has worked'* ]]
	runs web b
	on a cmrunnode
	package remove --yes picky
	eventually package move web a
}

@test "break-glass is refused while a package may run elsewhere" {
	members a b
	package add rival --set auto_run=no --set priority=9 --set dependency_name=d --set 'dependency_condition=web = down' \
		--set dependency_location=all_nodes -- /bin/sleep 900
	says 1 'this node has quorum' on b holdfast package break-glass -y web
	on b cmhaltnode
	says 1 'a may run web' on b holdfast package break-glass -y web
	run -0 on a cmhaltcl -d
	[[ $output != *cmmodnet* ]]
	# Fresh daemons know nothing of the log.
	nodes stop a
	nodes start a
	eventually says 1 'a still runs package web' on b cmdeleteconf -t
	nodes stop a packaged
	says 1 'a still runs package web' on b cmdeleteconf -t
	nodes start a packaged
	eventually says 1 'web still runs on a' on b holdfast package break-glass -y web
	says 1 'web still runs on a, and excludes rival' on b holdfast package break-glass -y rival
	says 1 'web still runs on a, and excludes rival' on a holdfast package break-glass -y rival
	echo nonsense >>"$NODES/b/state/packages/web.conf"
	sed -i.whole /^dependency/d "$NODES/b/state/packages/rival.conf"
	says 1 'web still runs on a, with a file or guarded disks' on b holdfast package break-glass -y rival
	sed -i '$d' "$NODES/b/state/packages/web.conf"
	sed 's/^package_name.*/package_name former/' "$NODES/b/state/packages/web.conf" | install -m600 /dev/stdin "$NODES/b/state/packages/former.conf"
	says 1 'web still runs on a, and .*former' on b holdfast package break-glass -y former
	rm "$NODES/b/state/packages/former.conf"
	mv "$NODES"/b/state/packages/rival.conf{.whole,}
	nodes stop b
	says 1 'a may run the package' on b holdfast package break-glass -y web
	nodes start b
	package give-back --stop web
	run ! has_address a 10.13.1.100
	await b true
	eventually says 0 '^Would start it.$' on b holdfast package break-glass --preview web
	sed -i.own '1s/^/1/' "$NODES/b/state/machine"
	says 2 "runs on a copy of another one's disk" on b holdfast package break-glass -y web
	mv "$NODES"/b/state/machine{.own,}
	on a cmruncl
	eventually package move web a
	eventually package remove -y rival
}

@test "break-glass needs a proof and no daemon, is recorded, and is given back" {
	local before
	on a cmhaltcl -f
	nodes stop a
	nodes stop b
	says 1 'say --yes' package break-glass web
	local unfenced=(on a env "HOLDFAST_AGENT_PATH=$PWD/no-agents" holdfast package break-glass -y web)
	says 1 'no proof that b is off' "${unfenced[@]}" <<<yes
	run ! has_address a 10.13.1.100
	"${unfenced[@]}" <<<b
	package give-back --stop web
	before=$(starts)
	package break-glass -y web </dev/null
	is_off b
	has_address a 10.13.1.100
	says 1 'no quorum' package give-back web
	nodes start a
	await a true
	nodes ask a run
	eventually says 0 'web +up +detached +a +runs by hand on a' package list
	on a cmviewcl | grep -E 'web +up +detached'
	on a holdfast status | grep 'runs by hand on a'
	nodes power on b
	members a b
	eventually is web '.state == "detached"'
	package give-back web
	runs web a
	[ "$(starts)" -eq $((before + 2)) ]
	says 0 'starts package web by hand on a; fenced: nobody; vouched for: b' on b holdfast explain
}

@test "a move stops nothing if the target has lost the program; a start says that it lifts a bar" {
	for node in a b; do on $node sh -c 'cp /bin/sleep /run/rest'; done
	package add rests --node a --node b --set service_restart=none -- /run/rest 3602
	pid=$(on a pgrep -x rest)
	on b rm /run/rest
	says 1 'cannot move now .on b, .*/run/rest' package move --preview rests b
	says 1 'cannot move now' on b cmmovepkg rests
	[ "$(on a pgrep -x rest)" = "$pid" ]
	on b cp /bin/sleep /run/rest
	on a kill "$pid"
	eventually runs rests b
	nodes ask a package-start '"name":"rests","node":"a"' | grep 'takes ."nodes.", not'
	nodes ask a package-move '"name":"rests","nodes":["a"]' | grep 'takes ."node.", not'
	says 0 '^rests may run on a again' package start rests
	says 0 'starts package rests$' on a holdfast explain
	package stop rests
	package remove -y rests
}

@test "a validation that hangs is told of, and refuses no move" {
	package add waits --node a --node b -- sleep 3603
	printf '%s\n' '#!/bin/sh' 'exec sleep 20' | install /dev/stdin hangs
	on b mount --bind "$PWD/hangs" "$HOLDFAST_BIN/holdfast-keeper"
	run package move --preview --timeout 7 waits b
	on b umount --lazy "$HOLDFAST_BIN/holdfast-keeper"
	[[ $output == *'waiting for b to validate package waits'*'waits was not checked on b'*'Would start waits on b'* ]]
}
