# SPDX-License-Identifier: GPL-2.0-or-later
#
# pacemaker.bash - for the benchmarks of the cluster: corosync and Pacemaker on the machines of nodes.sh.
#
# They have the same two networks, encryption and fence_ipmi. All times are their defaults. Machine a is node1.
# The agent gets off_time=0: it would hold each "off" under Pacemaker, and does not under clusterd.
# shellcheck shell=bash disable=SC2154
machines=(- {a..p})

has_pacemaker() { command -v pacemakerd >/dev/null; }

corosync_conf() {
	local n
	printf '%s\n' 'totem {' 'version: 2' 'cluster_name: demo' 'crypto_cipher: aes256' 'crypto_hash: sha256' '}'
	printf '%s\n' 'quorum {' 'provider: corosync_votequorum' "two_node: $(($1 == 2))" '}'
	printf '%s\n' 'logging {' 'to_stderr: yes' 'to_syslog: no' '}' 'nodelist {'
	for n in $(seq "$1"); do
		printf '%s\n' 'node {' "ring0_addr: 10.13.1.$n" "ring1_addr: 10.13.2.$n" "name: node$n" "nodeid: $n" '}'
	done
	echo '}'
}

# pairs OWNER KEY=VALUE...
pairs() {
	local pair
	for pair in "${@:2}"; do echo "<nvpair id='$1-${pair%=*}' name='${pair%=*}' value='${pair#*=}'/>"; done
}

# With "off" it need not wait for the power to come back, as clusterd does not.
# Only two nodes have a device: to probe 16 on 16 nodes takes minutes.
pacemaker_cib() {
	local n
	echo "<cib validate-with='pacemaker-3.9' admin_epoch='1' epoch='1' num_updates='0'><configuration>"
	echo "<crm_config><cluster_property_set id='all'>$(pairs all stonith-action=off startup-fencing=false)"
	echo "</cluster_property_set></crm_config><nodes/><resources>"
	for n in 1 2; do
		echo "<primitive id='bmc$n' class='stonith' type='fence_ipmi'><instance_attributes id='of$n'>"
		pairs "of$n" "ip=10.13.0.$((100 + n))" username=admin password=secret off_time=0 "pcmk_host_list=node$n"
		echo "</instance_attributes></primitive>"
	done
	echo "</resources><constraints/></configuration><status/></cib>"
}

# pacemaker_boot NUMBER
pacemaker_boot() {
	nodes on "${machines[$1]}" setsid --fork "$root/tests/cluster/node.sh" "$NODES" "$1" >>"$NODES/log" 2>&1
}

# pacemaker_has COUNT
pacemaker_has() { [ "$(nodes on a cibadmin --query | grep -c '<node_state .* join="member"')" = "$1" ]; }

# pacemaker_settles COUNT
pacemaker_settles() { patiently pacemaker_has "$1" && nodes on a crm_resource --wait --timeout=180; }

# pacemaker NAME COUNT [OPTION...]: up and idle; sets NODES
pacemaker() {
	local n
	NODES=$work/$1
	nodes up "${@:2}" --bare --bmc --watchdog none --owner $$
	nodes room mkdir -p /dev/shm
	# Some of its daemons write their log without being root.
	chmod o+x "$work"
	mkdir -m 700 "$NODES/corosync"
	head -c 256 /dev/urandom >"$NODES/corosync/authkey"
	corosync_conf "$2" >"$NODES/corosync/corosync.conf"
	pacemaker_cib >"$NODES/cib.xml"
	for n in $(seq "$2"); do pacemaker_boot "$n"; done
	pacemaker_settles "$2"
}
