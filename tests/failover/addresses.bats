#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# addresses.bats - floating addresses, subnets and cmmodnet, on one cluster in which no node dies.

bats_require_minimum_version 1.5.0
# shellcheck source=tests/failover/addresses.bash
source "$BATS_TEST_DIRNAME/addresses.bash"

setup_file() { export OWNER=$$; }

setup() {
	nodes_setup
	NODES=$BATS_FILE_TMPDIR/nodes
	[ -e "$NODES" ] || cluster 2 --owner "$OWNER" --watchdog 60 --set "MEMBER_TIMEOUT 8s"
}

teardown() { [ ! -e "${NODES:-}/log" ] || tail -n 30 "$NODES/log"; }

teardown_file() { NODES=$BATS_FILE_TMPDIR/nodes nodes down; }

subnets_are() { eventually answers a subnets '"subnets":["10.13.1.0","fd13:1::/64","10.13.2.0/24","10.9.0.0"]' "[$1]"; }

# The room has a wrong card for the address, and does not ask.
is_mistaken() { nodes room ip neighbour replace "$1" dev lan1 lladdr 02:13:00:00:01:99 nud stale; }
is_corrected() { nodes room ip neighbour show "$1" | grep -q 02:13:00:00:01:01; }

@test "cmmodnet adds an address with a lifetime, announces it, and resets its clients when it goes" {
	for ip in 10.13.1.50 fd13:1::50; do
		is_mistaken "$ip"
		on a cmmodnet -t -i "$ip" "${ip%50}0"
		lacks a "$ip"
		on a cmmodnet -a -i "$ip" "${ip%50}0"
		on a cmmodnet -a -i "$ip" "${ip%50}0" --json | jq -e '.result == "added"'
		has a "$ip" 'eth1 .*valid_lft 1?[0-9]sec'
		eventually is_corrected "$ip"
		serves a "$ip"
		client_waits "$ip"
		on a cmmodnet -r -i "$ip" "${ip%50}0"
		client_is_reset "$ip"
		on a cmmodnet -r -i "$ip" "${ip%50}0"
		lacks a "$ip"
	done
	await a '.lease.dependants == []'
}

@test "a user who keeps the lock of a socket does not keep its address" {
	on a cmmodnet -a -i 10.13.1.51 10.13.1.0
	on a setsid --fork "$lan" stall 10.13.1.51 >said 2>&1
	eventually grep -qE 'stalls|cannot' said
	! grep -q cannot said || { on a cmmodnet -r -i 10.13.1.51 10.13.1.0 && skip "no userfaultfd"; }
	on a cmmodnet -r -i 10.13.1.51 10.13.1.0
	lacks a 10.13.1.51
	on a pkill -f 'lan.py stall'
}

@test "under a lock, as in a package, a stalled socket leaves no process behind" {
	on a cmmodnet -a -i 10.13.1.52 10.13.1.0
	on a setsid --fork "$lan" stall 10.13.1.52 >said 2>&1
	eventually grep -qE 'stalls|cannot' said
	eventually on a holdfast lock run --wait 60 stalled -- cmmodnet -r -i 10.13.1.52 10.13.1.0
	lacks a 10.13.1.52
	run ! on a pgrep -x cmmodnet
	on a pkill -f 'lan.py stall' || grep cannot said
}

@test "an address that another machine has, or that does not fit, is refused" {
	for ip in 10.13.1.2 fd13:1::2; do
		run -1 driver a start "$ip"
		[[ $output == *"is in use by 02:13:00:00:01:02"* ]]
		lacks a "$ip"
		run -1 driver b start "$ip"
		[[ $output == *"is a stationary address"* ]]
		driver b stop "$ip"
		has b "$ip" forever
	done
	run -1 on a cmmodnet -t -i 10.9.0.1 10.9.0.0
	[[ $output == *"lies in no subnet"* ]]
	run -1 on a cmmodnet -t -i 10.13.1.51 10.13.2.0
	run -1 on a cmmodnet -t -i 10.13.1.255 10.13.1.0
	run -1 driver a start fd13:1::
	[[ $output == *"stands for the whole subnet"* ]]
	run -1 on a cmmodnet -d ../eth1
}

@test "routes come and go with their address, and come back with it after a lapse" {
	routes() { [ "$(on a ip route show table all proto 104 | wc -l)" = "$1" ]; }
	driver a start 10.13.1.52 '' default 10.13.1.254 192.0.2.0/24 ''
	driver a start fd13:1::52 '' 2001:db8::/32 fd13:1::254
	routes 3
	on a ip address del 10.13.1.52/32 dev eth1
	driver a check 10.13.1.52
	eventually routes 3
	driver a stop 10.13.1.52
	driver a stop fd13:1::52
	routes 0
	run -1 driver a check 10.13.1.52
	run -1 driver a start 10.13.1.52 '' 192.0.2.0/24 10.9.0.1
	[[ $output == *"route to 192.0.2.0/24"* ]]
	lacks a 10.13.1.52
}

@test "a subnet is down without a link or when disabled, and no address starts there" {
	subnets_are true,true,true,false
	on a cmmodnet -d eth1
	subnets_are false,false,true,false
	logged a 'eth1 is disabled'
	on a cmmodnet -e eth1
	nodes unplug a 2
	subnets_are true,true,false,false
	run -1 driver a start 10.13.2.53
	[[ $output == *"eth2 has no link"* ]]
	nodes plug a 2
	subnets_are true,true,true,false
}

@test "a service binds ahead of its address, and is reached through the standby interface" {
	nodes room ip link add a3 up master lan1 type veth peer name eth3 netns a
	on a ip link set eth3 up
	for ip in 10.13.1.54 fd13:1::54; do
		driver a defer "$ip"
		serves a "$ip"
		driver a start "$ip" eth3
	done
	nodes unplug a 1
	for ip in 10.13.1.54 fd13:1::54; do
		eventually has a "$ip" eth3
		eventually nodes room "$lan" greet "$ip"
	done
	subnets_are true,true,true,false
	nodes plug a 1
	logged a 'eth1 takes the floating addresses of eth3'
	[ -z "$(on a ip address show dev eth3 to 10.13.1.54)" ]
	for ip in 10.13.1.54 fd13:1::54; do
		eventually nodes room "$lan" greet "$ip"
		driver a stop "$ip"
		lacks a "$ip"
	done
	[ -z "$(on a ip route show table all proto 104)" ]
	on a ip link del eth3
}

@test "the next clusterd renews what is wanted, and not what was stopped meanwhile" {
	driver a start 10.13.1.55
	driver a start 10.13.1.56
	nodes kill a clusterd
	driver a stop 10.13.1.56
	on a ip address del 10.13.1.55/32 dev eth1
	nodes start a clusterd
	eventually has a 10.13.1.55
	members a b
	lacks a 10.13.1.56
	driver a stop 10.13.1.55
}

@test "S1: a stop that cannot open a connection does not take clusterd for gone" {
	driver a start 10.13.1.57
	run ! on a strace -o /dev/null -e inject=connect:error=EACCES cmmodnet -r -i 10.13.1.57 10.13.1.0
	[[ $output == *clusterd* ]]
	driver a stop 10.13.1.57
}

@test "a halt takes all addresses away, except those that are detached" {
	driver a start 10.13.1.57
	for ip in 10.13.1.58 fd13:1::58; do
		driver a start "$ip"
		driver a detach "$ip"
	done
	nodes stop a clusterd
	lacks a 10.13.1.57
	driver a by-hand 10.13.1.59
	nodes start a clusterd
	members a b
	for ip in 10.13.1.58 fd13:1::58 10.13.1.59; do
		has a "$ip" 'valid_lft forever'
		driver a check "$ip"
		driver a attach "$ip"
		has a "$ip" 'valid_lft [0-9]+sec'
	done
	lacks a 10.13.1.57
}

@test "S5: an attach leaves no lasting copy, also where the prefix of the subnet has changed" {
	on a ip address add 10.99.0.1/24 dev eth1
	# As an earlier version has left it.
	on a ip address add 10.99.0.50/24 dev eth1 metric 104104 noprefixroute
	on a sh -c 'echo 1 >/proc/sys/net/ipv4/conf/eth1/promote_secondaries'
	on a ip address add 10.99.0.1/23 dev eth1
	on a ip address del 10.99.0.1/24 dev eth1
	driver a attach 10.99.0.50
	[[ $(on a ip -o address show to 10.99.0.50) != *forever* ]]
	has a 10.99.0.50 'valid_lft [0-9]+sec'
	driver a stop 10.99.0.50
	lacks a 10.99.0.50
	on a ip address del 10.99.0.1/23 dev eth1
}

@test "S5: a stop removes a lasting copy on another interface" {
	driver a start 10.13.1.60
	on a ip address add 10.13.1.60/32 dev eth2 metric 104104 noprefixroute
	driver a stop 10.13.1.60
	lacks a 10.13.1.60
}

@test "a stop outlasts changes of other addresses that interrupt each list of them" {
	driver a start 10.13.1.61
	# The kernel says so by a flag. Provoking that takes thousands of addresses, and luck.
	on a strace -o /dev/null -e trace=recvmsg -e inject=recvmsg:error=EINTR:when=1..150 \
		"$HOLDFAST_BUILD/tests/address_try" stop 10.13.1.61
	lacks a 10.13.1.61
}

@test "S5: the next clusterd takes up no address from before a halt" {
	driver a start 10.13.1.62
	cp -a "$NODES/a/run/clusterd.sock.addresses" kept
	nodes stop a clusterd
	cp -a kept/. "$NODES/a/run/clusterd.sock.addresses"
	nodes start a clusterd
	members a b
	[ ! -e "$NODES/a/run/clusterd.sock.addresses/10.13.1.62" ]
	lacks a 10.13.1.62
}

@test "a stationary address that goes and returns has its route, and outlasts the floating one" {
	on a bash -c 'echo 0 | tee /proc/sys/net/ipv4/conf/{all,eth1}/promote_secondaries'
	on a ip address add 10.98.0.1/24 dev eth1
	driver a start 10.98.0.50
	on a ip address del 10.98.0.1/24 dev eth1
	eventually has a 10.98.0.50 eth1
	on a ip address add 10.98.0.1/24 dev eth1
	on a ip route get 10.98.0.7 | grep 'dev eth1 src 10.98.0.1 '
	driver a stop 10.98.0.50
	on a ip address del 10.98.0.1/24 dev eth1
}

@test "an IPv6 address stands alone, and a stop also removes one with the prefix of its subnet" {
	driver a start fd13:1::61
	has a fd13:1::61 '::61/128 '
	nodes signal STOP a clusterd
	on a sh -ec 'ip address del fd13:1::61/128 dev eth1; ip address add fd13:1::61/64 dev eth1 nodad noprefixroute metric 104104'
	nodes signal CONT a clusterd
	driver a stop fd13:1::61
	lacks a fd13:1::61
}

@test "a change of the view has the addresses announced again" {
	is_quiet() { is_mistaken 10.13.1.60 && beats_pass a 3 && ! is_corrected 10.13.1.60; }
	driver a start 10.13.1.60
	eventually is_quiet
	nodes restart b clusterd
	eventually is_corrected 10.13.1.60
}

@test "a prefix that is advertised on another link does not draw an address there" {
	on a ip address add fd13:2::77/80 dev eth0 nodad valid_lft 900 preferred_lft 900
	on a ip address add fd13:2::76/64 dev eth0 nodad mngtmpaddr
	on a ip address add fd13:2::75/64 dev eth0 nodad noprefixroute
	on a ip address add fd99::1/64 dev eth2 nodad valid_lft 900 preferred_lft 900
	on a cmmodnet -a -i fd13:2::78 fd13:2::
	has a fd13:2::78 eth2
	on a ip address add fd99::2/64 dev eth0 nodad valid_lft 900 preferred_lft 900
	on a cmmodnet -a -i fd99::78 fd99::
	has a fd99::78 eth2
}

@test "a router's address is announced as such, so that its clients keep their default route" {
	local forwards
	for forwards in 1 0; do
		on a sysctl -w "net.ipv6.conf.eth1.forwarding=$forwards"
		is_mistaken fd13:1::61
		driver a start fd13:1::61
		eventually is_corrected fd13:1::61
		[ "$(nodes room ip neighbour show fd13:1::61 | grep -c router)" = "$forwards" ]
		driver a stop fd13:1::61
	done
}

@test "a link-local address needs one interface that fits better than the others" {
	on a ip address add fe80::a/64 dev eth0 nodad
	on a ip address add fe80::a/64 dev eth1 nodad
	run -1 driver a start fe80::1
	[[ $output == *'fits several interfaces'* ]]
	on a ip address add fe80::b/112 dev eth1 nodad
	driver a start fe80::1
	has a fe80::1 eth1
}
