#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# usual_options.bats - option sets written for fence_apc_snmp and its kin, and devices that answer with
# another type than their MIB says.

# shellcheck disable=SC2154 # stderr is set by run --separate-stderr
bats_require_minimum_version 1.5.0
# shellcheck source=tests/fence-agents/pdu.bash
source "$BATS_TEST_DIRNAME/pdu.bash"

# Ask for the status of outlet 1 with these arguments, and no community.
without_community() {
	run --separate-stderr "$HOLDFAST_BIN/fence_pdu" -o status -a 127.0.0.1 -u "$port" -n 1 --json "$@"
	echo "$output $stderr"
}

@test "a login that is not for SNMP 3 leaves version 1 working" {
	start apc-rpdu apc-rpdu -f v1-only
	agent off plug=1 login=apc passwd=apc
	holds '.off_proven'
	agent on plug=1 login=apc passwd=long-enough login_timeout=1.5
	holds '.state == "on"'
	without_community -l apc -p apc
	holds '.state == "on"'
}

@test "an authenticated login gives way to no community but a configured one" {
	start apc-rpdu apc-rpdu -u
	without_community -l auth -p wrongpassword
	fails auth
	[[ $output == *snmp_version=1* ]]
	agent status plug=1 username=auth password=wrongpassword snmp_version=3
	fails auth
	agent status plug=1 username=auth password=wrongpassword snmp_sec_level=authNoPriv
	fails auth
	# Version 3 comes first: this community may only read.
	agent off plug=1 username=auth password=authsecret community=public
	holds '.off_proven'
}

@test "version 3 without protocols reaches a user with MD5 and DES; an unused passphrase does no harm" {
	start apc-rpdu apc-rpdu -u
	agent off plug=1 snmp_version=3 username=legacy password=authsecret snmp_priv_passwd=privsecret login_timeout=2
	holds '.off_proven'
	agent on plug=1 snmp_version=3 username=auth password=authsecret snmp_sec_level=AUTHNOPRIV snmp_priv_passwd=x
	holds '.state == "on"'
}

@test "plugs as the usual agents write them, and their other options" {
	start apc-rpdu apc-rpdu -r "$A.12.3.5.1.1.2.7|4|03"
	agent off plug=01 switch=1 retry_on=0 verbose_level=0 snmpget_path=/usr/bin/snmpget
	[[ $status == 0 && -z $stderr && $(truth $A.12.3.5.1.1.4.1) == 2 ]]
	agent on plug=1:1 retry_on=0
	[ "$(truth $A.12.3.5.1.1.4.1)" = 1 ]
	agent off plug=2:1
	fails no-such-plug
	# The outlet of that name wins, and a number is checked against the node's name however it is written.
	agent off plug=03 nodename=03
	[[ $(truth $A.12.3.5.1.1.4.7) == 2 && $(truth $A.12.3.5.1.1.4.3) == 1 ]]
	agent off plug=05 nodename=node1-a
	fails config node1-a
	agent status plug=1 verbose_level=1
	[[ $stderr == *"device profile apc-rpdu"* ]]

	start apc-ms-plus apc-ms-plus
	agent off plug=1:2
	holds '.off_proven'
	[ "$(truth $A.6.7.1.1.5.1.1.2)" = 2 ]
}

@test "an OID that comes as text, and a state that comes as text or as a gauge" {
	start apc-rpdu apc-rpdu -r "1.3.6.1.2.1.1.2.0|4|.$E.318.1.3.4.5 " \
		-r "$A.12.3.5.1.1.4.3|4x|203200" -r "$A.12.3.5.1.1.4.4|66|2" -r "$A.12.3.5.1.1.4.5|6|0.2"
	for plug in 3 4; do
		agent status plug=$plug
		holds '.state == "off"'
	done
	agent status plug=5 login_timeout=0.5
	fails protocol

	start tripplite-lx tripplite-lx-pdu -r "$E.850.1.1.1.2.1.3.1|4|$E.850.1.1.3.2"
	agent status plug=1
	holds '.state == "on"'
}

@test "an Emerson strip needs no device=" {
	start emerson-mpx emerson-mpx
	agent status plug=1.1.1
	holds '.state == "on"'
}
