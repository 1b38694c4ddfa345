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

# flag_add PACKAGE OPTION...: its agent keeps a file. It can neither see nor stop that while /etc/holdfast/blind.PACKAGE is there.
flag_add() {
	cat >"$1" <<-'AGENT'
		#!/bin/sh
		flag=/etc/holdfast/$SG_PACKAGE
		echo "$1" >>"/run/asked.$SG_PACKAGE"
		if [ -e "/etc/holdfast/blind.$SG_PACKAGE" ]; then
			case $1 in start | monitor) exit 5 ;; *) exit 0 ;; esac
		fi
		case $1 in start) touch "$flag" ;; stop) rm -f "$flag" ;; monitor) [ -e "$flag" ] || exit 7 ;; esac
	AGENT
	chmod 755 "$1"
	on a holdfast package add "$1" --agent "ocf:$PWD/$1" "${@:2}"
}

has() { on "$1" test -e "/etc/holdfast/$2"; }
lacks() { on "$1" test ! -e "/etc/holdfast/$2"; }
is_told() { [[ $(on b holdfast status) == *'agent other-agent: its resource has survived a crash of a'* ]]; }
is_untold() { ! is_told; }

@test "S5: an agent that must be stopped after a crash does not start without its record" {
	cluster 2 --packages --watchdog 60
	flag_add own --set agent_after_crash=stop --node a --set node_fail_fast_enabled=yes
	on a holdfast package stop own
	on a mount --bind -o ro /var/lib/holdfast/packages /var/lib/holdfast/packages
	run ! on a holdfast package start own
	lacks a own
	run ! grep 'resets itself' "$NODES/log"
}

@test "S5: the next boot stops an agent that is known to act locally, and tells of any other" {
	cluster 2 --packages --bmc --watchdog 60 --set 'POWER_ON_AFTER_FENCE no' --set 'MEMBER_TIMEOUT 5s'
	on a holdfast package add link --agent ocf:heartbeat:symlink,link=/etc/holdfast/link,target=/etc/passwd
	flag_add own --set agent_after_crash=stop
	flag_add ignored --set agent_after_crash=ignore
	flag_add halted --set agent_after_crash=stop
	flag_add other
	flag_add late --set agent_after_crash=stop
	on a holdfast package stop halted
	nodes power off a
	touch "$NODES/a/etc/blind.late"
	eventually has b link
	await b '.lost == []'
	nodes power on a
	eventually lacks a link
	eventually lacks a own
	eventually on a grep -q stop /run/asked.late
	# A start that fails does not stand for that stop.
	members a b
	run ! on b holdfast package move late a
	on a rm /etc/holdfast/blind.late
	eventually lacks a late
	eventually is_told
	has a other
	on a test ! -e /run/asked.ignored -a ! -e /run/asked.halted
	on a rm /etc/holdfast/other
	eventually is_untold
	# A record of the same boot is no crash.
	run -11 on b holdfast-keeper --after-crash "$(on b sh -c 'grep -l symlink /var/lib/holdfast/packages/*.started')"
	has b link
	# Nor is an instance stopped that runs without a record.
	on b mv "$(on b sh -c 'grep -l symlink /var/lib/holdfast/packages/*.started')" /run/record
	run -12 on b holdfast-keeper --after-crash /run/record
	has b link
}

@test "S1: a record that cannot be locked bars the start, and status tells of an agent whose package is gone" {
	cluster 2 --packages --bmc --watchdog 60 --set 'POWER_ON_AFTER_FENCE no' --set 'MEMBER_TIMEOUT 5s'
	flag_add job --node a --set agent_after_crash=stop
	record=$(on a sh -c 'ls /var/lib/holdfast/packages/*.started')
	on a holdfast package stop job
	record=${record%.*.started}.old.started
	on a ln -s "$record" "$record"
	run ! on a holdfast package start job
	[[ $output == *'cannot be locked'* ]]
	on a rm "$record"
	# A start waits for the look that has the record.
	on a setsid -f flock "$record" sh -c ': >held; while [ -e held ]; do sleep 0.1; done' &>/dev/null 3>&-
	eventually test -e held
	on a holdfast package start --node a job 3>&- &
	eventually on a grep -e "-> FLOCK .*:$(on a stat -c %i "$record") " /proc/locks
	lacks a job
	rm held
	wait $!
	on a holdfast package stop job
	on a holdfast package remove --yes job
	flag_add other
	nodes power off a
	eventually has b other
	await b '.lost == []'
	nodes power on a
	members a b
	eventually on b holdfast package stop other
	eventually on b holdfast package remove --yes other
	eventually is_told
}
