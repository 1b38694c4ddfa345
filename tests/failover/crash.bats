#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# crash.bats - agents whose work outlasts a crash. /etc/holdfast is each machine's own and outlasts a boot, as /etc/cron.d does.

bats_require_minimum_version 1.5.0

load ../cluster/nodes

setup() { nodes_setup; }

teardown() {
	tail -n 40 "$NODES/log"
	nodes down
}

# flag_add PACKAGE AGENT OPTION...: its agent keeps a file. Like Xinetd, it is blind while /etc/holdfast/blind.PACKAGE is there.
flag_add() {
	cat >"$2" <<-'AGENT'
		#!/bin/sh
		flag=/etc/holdfast/$SG_PACKAGE
		echo "$1" >>"/run/asked.$SG_PACKAGE"
		if [ -e "/etc/holdfast/blind.$SG_PACKAGE" ]; then
			case $1$OCF_RESKEY_CRM_meta_interval in monitor0) exit 7 ;; monitor*) exit 1 ;; *) exit 0 ;; esac
		fi
		case $1 in start) touch "$flag" ;; stop) rm -f "$flag" ;; monitor) [ -e "$flag" ] || exit 7 ;; esac
	AGENT
	chmod 755 "$2"
	on a holdfast package add "$1" --agent "ocf:$PWD/$2,service=x" "${@:3}"
}

has() { on "$1" test -e "/etc/holdfast/$2"; }
lacks() { on "$1" test ! -e "/etc/holdfast/$2"; }
is_told() { [[ $(on b holdfast status) == *'its agent other-agent has outlasted a crash of a'* ]]; }
is_untold() { ! is_told; }

@test "S5: the next boot stops an agent that is known to act locally, and tells of any other" {
	cluster 2 --packages --bmc --watchdog 60 --set 'POWER_ON_AFTER_FENCE no' --set 'MEMBER_TIMEOUT 5s'
	on a holdfast package add link --agent ocf:heartbeat:symlink,link=/etc/holdfast/link,target=/etc/passwd
	flag_add own own --set agent_after_crash=stop
	flag_add ignored ignored --set agent_after_crash=ignore
	flag_add halted halted --set agent_after_crash=stop
	flag_add other other
	flag_add inetd Xinetd
	on a holdfast package stop halted
	nodes power off a
	touch "$NODES/a/etc/blind.inetd"
	eventually has b link
	await b '.lost == []'
	nodes power on a
	eventually lacks a link
	eventually lacks a own
	eventually on a grep -q stop /run/asked.inetd
	on a rm /etc/holdfast/blind.inetd
	eventually lacks a inetd
	eventually is_told
	has a other
	on a test ! -e /run/asked.ignored -a ! -e /run/asked.halted
	on a rm /etc/holdfast/other
	eventually is_untold
	# A record of the same boot is no crash.
	on b holdfast-keeper --after-crash link
	has b link
}
