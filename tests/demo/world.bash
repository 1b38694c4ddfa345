# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# world.bash - the machines of the demo, for demo.sh and shell.sh: simulated BMCs and power strips on
# loopback ports, their configuration in $HOLDFAST_CONF, all in the temporary folder $dir
#
#	node1	a BMC that works		node2	the password in the configuration is wrong
#	node3	a BMC that lies			node4	a dead BMC, and outlet 9 of two power strips
#	node5	no device: a human is asked
#
# Sourced from the top folder, with HOLDFAST_BIN and HOLDFAST_BUILD set. world_start, and in the end
# world_stop.

PATH=${HOLDFAST_BIN:?}:$PATH
dir=$(tests/scratch)
export HOLDFAST_CONF=$dir/holdfast.conf
# A simulated power cut must never reach a real lockd of this machine as a proof.
export HOLDFAST_LOCKD_SOCKET=none
# The tools of net-snmp read what MIBS there are, and tell of each folder that they make.
export MIBS='' SNMP_PERSISTENT_DIR=$dir/snmp
mkdir -p "$dir"/snmp/{cert,mib}_indexes

world_stop() {
	tests/fence-agents/bmc.sh stop "$dir"
	tests/fence-agents/pdu.sh stop "$dir/pdu-a"
	tests/fence-agents/pdu.sh stop "$dir/pdu-b"
	rm -rf "$dir"
}

bmc_port() { cat "$dir/bmc$1/port"; }

# bmc NAME PORT PASSWORD [OPTION VALUE]
bmc() {
	printf 'FENCE_DEVICE %s\nFENCE_AGENT fence_ipmi\nFENCE_OPTION ip 127.0.0.1\n' "$1"
	printf 'FENCE_OPTION ipport %s\nFENCE_OPTION username admin\n' "$2"
	printf 'FENCE_OPTION password %s\n' "$3"
	[ $# -eq 3 ] || printf 'FENCE_OPTION %s %s\n' "$4" "$5"
}

pdu() {
	tests/fence-agents/pdu.sh start "$dir/$1" apc-rpdu apc-rpdu
	printf 'FENCE_DEVICE %s\nFENCE_AGENT fence_pdu\nFENCE_OPTION ip 127.0.0.1\n' "$1"
	printf 'FENCE_OPTION ipport %s\nFENCE_OPTION community private\n' "$(cat "$dir/$1/port")"
}

world_start() {
	tests/fence-agents/bmc.sh start "$dir" 3
	tests/fence-agents/bmc.sh mode "$dir/bmc3" lying
	(umask 077 && : >"$HOLDFAST_CONF")
	# The BMC of node4 is dead: a port that nothing listens on.
	{
		echo "FENCE_HISTORY $dir/history"
		bmc bmc1 "$(bmc_port 1)" secret
		bmc bmc2 "$(bmc_port 2)" letmein
		bmc bmc3 "$(bmc_port 3)" secret power_timeout 2
		bmc bmc4 9 secret login_timeout 1
		pdu pdu-a
		pdu pdu-b
		printf 'FENCE_DEVICE human\nFENCE_AGENT fence_meatware\n'
		printf 'FENCE_OPTION dir %s\nFENCE_OPTION power_timeout 60\n' "$dir/requests"
		printf 'NODE_NAME node%d\nFENCE_LEVEL 1 bmc%d\n' 1 1 2 2 3 3 4 4
		printf 'FENCE_LEVEL 2 pdu-a:7 pdu-b:7\n'
		printf 'NODE_NAME node5\nFENCE_LEVEL 1 human:node5\n'
	} >"$HOLDFAST_CONF"
}
