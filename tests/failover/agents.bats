#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# agents.bats - agents of Debian's resource-agents, unchanged, under a keeper. docs/internals/keeper.md has what each needs.
#
# The provider "twice" passes each call on to the real agent, and repeats start and stop. A cluster of one node keeps
# their attributes. Together they are slow: AGENTS=all runs all twenty.
# shellcheck disable=SC2016

bats_require_minimum_version 1.5.0
load keeper

nodes() { env -u HOLDFAST_STATE_DIR -u HOLDFAST_CLUSTERD_SOCKET -u OCF_ROOT "$BATS_TEST_DIRNAME/../cluster/nodes.sh" "$@" 3>&-; }
crm() { SG_NODE=a SG_PACKAGE_NAME=db OCF_RESOURCE_INSTANCE=x "$HOLDFAST_BUILD/libexec/holdfast/compat/$1" "${@:2}"; }

setup_file() {
	box_up
	export NODES=$BATS_FILE_TMPDIR/nodes OCF_ROOT=/run/ocf
	export HOLDFAST_CLUSTERD_SOCKET=$NODES/a/run/clusterd.sock
	nodes up 1 --packages --lock none --watchdog 60 --set 'MEMBER_TIMEOUT 5s' --owner "$BOX_OUTER"
	nodes form
	eventually crm crm_attribute -n ready -v yes
	inside ip -batch - <<-END
		link add name eth0 type veth peer name far0
		address add 192.0.2.1/24 broadcast + dev eth0
		link set eth0 up
		link set far0 up
	END
}

teardown_file() {
	[ ! -e "${NODES-}/log" ] || nodes down
	box_down
}

on_request() { [ "${AGENTS-}" = all ] || skip "AGENTS=all runs it"; }

# drill AGENT 'NAME VALUE'...
drill() {
	local lines=('agent_name x' "agent_type ocf:twice:$1" 'agent_monitor_interval 600' 'agent_monitor_timeout 100') words=("${@:2}")
	[[ $1 =~ ^(Dummy|Delay|symlink|Route|IPaddr2)$ ]] || on_request
	lines+=("${words[@]/#/agent_parameter }")
	inside install -D /dev/stdin "/run/ocf/resource.d/twice/$1" <<-END
		#!/bin/sh
		export OCF_ROOT=/usr/lib/ocf
		call() { \$OCF_ROOT/resource.d/heartbeat/$1 \$1; set -- \$1 \$?; echo \$* >>$T/trace; return \$2; }
		case \$1 in start | stop) call \$1 || exit ;; esac
		# These return before their daemon is there, or gone.
		case $1.\$1 in
		rsyncd.start | azure-lb.start) until call monitor; do sleep 0.1; done ;;
		rsyncd.stop | azure-lb.stop) while call monitor; do sleep 0.1; done ;;
		esac
		call \$1
	END
	validate "${lines[@]}"
	start "${lines[@]}"
	await '@(running|halted)*'
	halt
	[[ $(paste -sd, "$T/trace") == *"start 0,"*"start 0,"*"monitor 0,stop 0,"*"stop 0,"*"monitor 7" ]]
}

needs_link() { unshare --net sh -c "ip link add name one type veth && ip link add link one type $*" || skip "the kernel has no $1"; }

@test "Dummy" { drill Dummy; }
@test "dummypy" { drill dummypy 'state /run/dummypy'; }
@test "Stateful" { drill Stateful; }
@test "Delay" { drill Delay 'startdelay 0' 'stopdelay 0' 'mondelay 0'; }
@test "anything" { drill anything 'binfile /bin/sleep' 'cmdline_options 1001'; }
@test "symlink" { drill symlink 'link /run/link' 'target /etc/passwd'; }
@test "IPaddr2" { drill IPaddr2 'ip 192.0.2.10'; }
@test "IPaddr" { drill IPaddr 'ip 192.0.2.11'; }
@test "Route" { drill Route 'destination 198.51.100.0/24' 'gateway 192.0.2.254' 'family ip4'; }
@test "SendArp" { drill SendArp 'ip 192.0.2.1' 'nic eth0'; }
@test "iface-bridge" { drill iface-bridge 'bridge_name br0'; }
@test "iface-macvlan" { needs_link macvlan && drill iface-macvlan 'device eth0' 'name mac0'; }
@test "portblock" { drill portblock 'protocol tcp' 'portno 80' 'action block'; }
@test "azure-lb" { drill azure-lb 'nc /usr/bin/socat' 'port 61000'; }
@test "Filesystem" { drill Filesystem 'device none' 'directory /run/mounted' 'fstype tmpfs'; }
@test "SysInfo" { drill SysInfo; }
@test "NodeUtilization" { drill NodeUtilization 'utilization_hv_memory false'; }
@test "storage-mon" { drill storage-mon 'drives /dev/zero'; }

@test "rsyncd" {
	echo 'pid file = /run/rsyncd.pid' >"$T/conf"
	drill rsyncd 'binpath /usr/bin/rsync' "conffile $T/conf"
}

@test "pgsql" {
	on_request
	bin=$(printf '%s\n' /usr/lib/postgresql/*/bin | tail -n 1)
	inside install -d -o postgres /run/postgresql
	inside su postgres -c "$bin/initdb --no-sync --no-locale /run/postgresql/data"
	drill pgsql "pgctl $bin/pg_ctl" "psql $bin/psql" 'pgdata /run/postgresql/data'
}

@test "a copy gives its score, is promoted and demoted, and is demoted before its stop" {
	unset OCF_ROOT
	start 'package_type promotable' 'agent_name x' 'agent_type ocf:heartbeat:Stateful'
	await 'running*'
	[ "$(crm crm_attribute -l reboot -qn "promotion:$P")" = 5 ]
	ask tell promoted
	await 'promoted*'
	[ "$(crm crm_attribute -l reboot -qn "promotion:$P")" = 10 ]
	ask tell running
	await 'running*'
	ask tell promoted
	await 'promoted*'
	halt
	run -105 crm crm_attribute -l reboot -qn "promotion:$P"
}

@test "a start waits for a packaged that restarts" {
	script teller 'case $1 in start) attrd_updater -n x -U 1 && touch up ;; stop) rm -f up ;; *) [ -e up ] || exit 7 ;; esac'
	nodes kill a packaged
	start 'agent_name x' "agent_type ocf:$T/teller"
	eventually grep -qs start "$T/trace"
	nodes start a packaged
	await '@(running|halted)*'
	[ -e "$T/up" ]
}

@test "a daemon that has too many clients is no failure of the agent" {
	: >"$T/unreached"
	HOLDFAST_UNREACHED=$T/unreached SG_NODE=a run ! python3 -c '
import os, socket, subprocess, sys
crowd = [socket.socket(socket.AF_UNIX) for _ in range(70)]
for client in crowd:
    client.connect(os.environ["HOLDFAST_CLUSTERD_SOCKET"])
sys.exit(subprocess.call(sys.argv[1:]))' "$HOLDFAST_BUILD/libexec/holdfast/compat/crm_attribute" -n ready -G
	[[ $output == *' clients'* ]]
	[ -s "$T/unreached" ]
}

@test "the tools of Pacemaker answer as agents expect" {
	crm crm_master -Q -l reboot -v 100
	[ "$(crm crm_attribute -N a -l reboot -n master-x -G -q)" = 100 ]
	[ "$(crm crm_attribute --type=crm_config --name ready --query)" = 'scope=crm_config  name=ready value=yes' ]
	[ "$(crm crm_attribute -N a -n ready -q --default=no)" = no ]
	crm attrd_updater -n ping -U 3 -d 5s
	[ "$(crm attrd_updater -n ping -Q)" = 'name="ping" host="a" value="3"' ]
	[ "$(crm crm_node -l) $(crm crm_node -q) $(crm crm_node -n)" = '1 a member 1 a' ]
	run -64 crm crm_node -R a
}

@test "an agent that calls this node by its host name sets the attribute of this node" {
	SG_NODE=a HA_SBIN_DIR=$HOLDFAST_BUILD/libexec/holdfast/compat unshare --uts sh -ec 'hostname Db1.example.org
		$HA_SBIN_DIR/crm_attribute -N "$(uname -n)" -n host -v 1
		$HA_SBIN_DIR/attrd_updater -N db1.example.org -n lower -U 2
		! $HA_SBIN_DIR/crm_attribute -N db2.example.org -n host -v 3'
	[ "$(crm crm_attribute -N a -n host -Gq) $(crm crm_attribute -N a -n lower -Gq)" = '1 2' ]
}

@test "value++ counts, and a query has the name that was asked for" {
	crm crm_attribute -N a -n count -v value++
	crm crm_attribute -N a -n count -v value+=4
	[ "$(crm crm_attribute -N a -n count -v 6 -Gq)" = 5 ]
	crm attrd_updater -N a -n count -D -Q
	[ "$(crm crm_attribute -N a -n count -Gq)" = 5 ]
	crm attrd_updater -n count -U value+=INFINITY
	[ "$(crm crm_attribute -N a -n count -Gq)" = 1000000 ]
	crm crm_attribute -N a -z -n cpu -v 4
	[ "$(crm crm_attribute -N a -z -n cpu -G)" = 'scope=nodes  name=cpu value=4' ]
	crm crm_master -l reboot -v 7
	[ "$(crm crm_master -l reboot -G)" = 'scope=status  name=master-x value=7' ]
}
