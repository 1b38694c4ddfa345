# SPDX-License-Identifier: GPL-2.0-or-later
#
# fence.bash - for the suites of `holdfast fence`: a configuration with fence_testing, and foreign agents.

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	mkdir agents
	export PATH=$HOLDFAST_BIN:$PATH
	export HOLDFAST_CONF=$PWD/holdfast.conf HOLDFAST_AGENT_PATH=$PWD/agents:$HOLDFAST_BIN
	unset NO_COLOR
	export TERM=xterm
	command -v holdfast >/dev/null || return 1
	umask 077
	cat >holdfast.conf <<-CONF
	FENCE_TIMEOUT 30
	FENCE_RETRIES 0
	FENCE_OFF_TIME 0.1
	FENCE_HISTORY $PWD/history.jsonl
	FENCE_DEVICE pdu
	  FENCE_AGENT fence_testing
	  FENCE_PARALLEL 4
	  FENCE_OPTION state_file $PWD/pdu.state
	  FENCE_OPTION outlets 1,2,3,4,5,6,7,8
	FENCE_DEVICE liar
	  FENCE_AGENT fence_testing
	  FENCE_OPTION state_file $PWD/liar.state
	  FENCE_OPTION outlets 1
	  FENCE_OPTION lie 1
	  FENCE_OPTION power_timeout 0.2
	FENCE_DEVICE locked
	  FENCE_AGENT fence_testing
	  FENCE_OPTION state_file $PWD/locked.state
	  FENCE_OPTION outlets 1
	  FENCE_OPTION password hunter2
	  FENCE_OPTION expect_password something-else
	FENCE_DEVICE stuck
	  FENCE_AGENT fence_testing
	  FENCE_OPTION state_file $PWD/stuck.state
	  FENCE_OPTION outlets 1
	  FENCE_OPTION refuse_on 1
	NODE_NAME node1
	  FENCE_LEVEL 1 pdu:1,2
	NODE_NAME node2
	  FENCE_LEVEL 1 liar:1
	  FENCE_LEVEL 2 pdu:3
	NODE_NAME node3
	  FENCE_LEVEL 1 locked:1
	NODE_NAME node4
	  FENCE_LEVEL 1 pdu:99
	NODE_NAME node5
	  FENCE_LEVEL 1 stuck:1
	NODE_NAME node6
	  FENCE_LEVEL 1 pdu:6
	CONF
}

# An agent of another project: NAME, and the shell code that runs with $action set.
write_agent() {
	cat >"agents/$1" <<-AGENT
	#!/bin/bash
	action=
	while read -r line; do
		case \$line in action=*) action=\${line#action=} ;; esac
	done
	if [ "\$action" = metadata ]; then
		cat <<XML
	<?xml version="1.0" ?>
	<resource-agent name="$1" shortdesc="for a test">
	<longdesc>For a test.</longdesc>
	<vendor-url></vendor-url>
	<parameters>
	<parameter name="action" unique="0" required="1"><getopt mixed="-o"/><content type="string"/><shortdesc lang="en">action</shortdesc></parameter>
	</parameters>
	<actions>
	<action name="on"/><action name="off"/><action name="reboot"/><action name="status"/>
	<action name="monitor"/><action name="metadata"/>
	</actions>
	</resource-agent>
	XML
		exit 0
	fi
	$2
	AGENT
	chmod 755 "agents/$1"
}

# One node on one device whose agent is the one given.
write_conf_for() {
	cat >"$1.conf" <<-CONF
	FENCE_RETRIES 0
	FENCE_HISTORY $PWD/history.jsonl
	FENCE_DEVICE dev
	  FENCE_AGENT $1
	NODE_NAME n1
	  FENCE_LEVEL 1 dev
	CONF
}

# answering [PROMPT=ANSWER]... -- COMMAND...: run it on a terminal; what that shows goes to the file `typed`.
answering() {
	"$BATS_TEST_DIRNAME/../fence-agents/typist.py" "$@" >typed
}
