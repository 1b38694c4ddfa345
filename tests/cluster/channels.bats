#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# channels.bats - packets, links, the serial line and keys, between real daemons (docs/internals/channels.md).

bats_require_minimum_version 1.5.0

# shellcheck source=tests/cluster/nodes.bash
source "$BATS_TEST_DIRNAME/nodes.bash"

setup() { nodes_setup; }

teardown() { nodes_teardown; }

two() { nodes up 2 --watchdog 10 --set "MEMBER_TIMEOUT ${member:-3s}" "$@"; }

attack() { nodes room "$BATS_TEST_DIRNAME/nodes/attack.py" "$@"; }

# counted FATE COUNT ARGUMENT...: what the attack sends adds to this counter of a
counted() {
	local counter=".packets[0].received | $1" before
	before=$(status_of a "$counter")
	attack "${@:3}"
	await a "$counter >= $before + $2"
}

# hears NAME STATE: a's channel to b
hears() { await a ".nodes[1].channels[] | select(.name == \"$1\") | .state == \"$2\""; }

# interface NODE INDEX STATE TEXT
interface() { await "$1" ".interfaces[$2] | .state == \"$3\" and (.why | test(\"$4\"))"; }

# keys NODE LIST
keys() { await "$1" "[.keys[].generation] == $2"; }

reaches() { [[ $(nodes ask "$1" status "\"on\":\"$2\"") == *'"ok":true'* ]]; }

nobody_was_lost() { members a b && ! grep 'lost: ' "$NODES/log"; }

@test "what a stranger sends is counted and changes nothing, also the greetings of a former clusterd" {
	member=10s two
	nodes form
	nodes signal STOP b clusterd
	attack record former 12 &
	eventually test -e former
	nodes kill b clusterd
	nodes start b clusterd
	wait $!
	members a b
	nodes restart b clusterd
	members a b
	attack record present 2
	counted .stale 12 play former
	counted .replayed 2 play present
	counted .malformed 2 play present 0 1
	counted .other_version 2 play present 2 3
	counted .foreign 2 play present 6 1
	counted .wrong_key 2 play present 18 1
	counted .forged 2 play present 37 64
	counted .forged 100 flood present 30000
	on a holdfast key rotate
	counted .old_key 2 play present
	hears lan1 up
	nobody_was_lost
	run -1 grep -E 'sends with a key|second machine' "$NODES/log"
}

# The most of an interval is counted, which no load can raise; and the bytes of each packet.
follows_formula() {
	local begin=${EPOCHREALTIME//[.,]/} before after
	before=$(status_of a .packets)
	beats_pass a 8
	after=$(status_of a .packets)
	jq -en --argjson before "$before" --argjson after "$after" --argjson bytes "$1" \
		--argjson beats $(((${EPOCHREALTIME//[.,]/} - begin) / 750000 + 1)) '
		all(0, 1; ($after[.].sent - $before[.].sent) as $sent |
			$sent <= 2 * $beats and $after[.].sent_bytes - $before[.].sent_bytes == $sent * $bytes)'
}

# What waits in a's sockets of lan2: a line for each, with its device if it has one.
queues() { on a ss -Huan "src $1" | awk '{ print ($4 ~ /%eth2/ ? "eth2" : "any"), ($2 > 200000 ? "flooded" : "free") }' | sort | xargs; }
queues_are() { [ "$(queues "$1")" = "$2" ]; }

@test "without NETWORK_INTERFACE a flood through another device has another queue" {
	member=20s two --ipv6
	for node in a b; do
		nodes stop "$node" clusterd
		sed -i /NETWORK_INTERFACE/d "$NODES/$node/state/cluster.conf"
		nodes start "$node" clusterd
	done
	hears lan1 up
	hears lan2 up
	on a ss -Huan | grep -F '10.13.1.1%eth1:290'
	eventually queues_are '[fd13:2::1]' 'any free eth2 free'
	nodes signal STOP a clusterd
	on a ip address add fd13:9::1/64 dev eth1 nodad
	on b ip address add fd13:9::2/64 dev eth1 nodad
	flood() { on b bash -c 'for i in {1..500}; do echo >/dev/udp/fd13:2::1/290; done' && queues_are '[fd13:2::1]' "$1"; }
	eventually flood 'any free eth2 flooded'
	nodes signal CONT a clusterd
	eventually queues_are '[fd13:2::1]' 'any free eth2 free'
	nodes signal STOP a clusterd
	on b ip route add fd13:2::1 via fd13:9::1
	eventually flood 'any flooded eth2 free'
	nodes signal CONT a clusterd
}

@test "without NETWORK_INTERFACE no route on another link leads packets of IPv6 away" {
	member=20s two --ipv6
	nodes stop a clusterd
	sed -i /NETWORK_INTERFACE/d "$NODES/a/state/cluster.conf"
	on a ip route add fd13:2::/112 dev eth1
	await b '.nodes[0].channels[1].state != "up"'
	nodes start a clusterd
	await b '.nodes[0].channels[1].state == "up"'
	nodes cut a b 1
	eventually reaches a b
	eventually reaches b a
	on a sh -c 'ip address add fd13:2::1/64 dev eth0 nodad && ip address del fd13:2::1/64 dev eth2'
	eventually on a sh -c 'ss -Huan | grep -F "[fd13:2::1]%eth0"'
}

@test "a node without ephemeral ports reaches its peer" {
	member=20s two
	on b sh -c 'echo 1024-65535 >/proc/sys/net/ipv4/ip_local_reserved_ports'
	eventually reaches b a
}

@test "a node that cannot call the coordinator is shown" {
	member=5s two --packages
	nodes form
	on a holdfast package add p --node b --set service_restart=none -- sleep 1079
	nodes is a '.coordinator == "a"'
	for lan in 1 2; do on b ip route add "10.13.$lan.1" via "10.13.$lan.99" table 9; done
	on b ip rule add ipproto tcp dport 290 table 9
	on b sh -c "kill $(on b pgrep -nf '^[a-z/]*sleep 1079$')"
	logged b 'cannot write the state of its packages'
	run on a holdfast status
	[[ $output == *'cannot write to the log'* ]]
}

@test "a forged path MTU makes no fragments, and the loss of large packets costs only a vote" {
	local lan text
	cluster 2 --bmc --set 'MEMBER_TIMEOUT 4s'
	# The kernel would answer the probes of b in fragments.
	on a iptables -A INPUT -p icmp -j DROP
	for lan in 1 2; do on a ip route add "10.13.$lan.2" dev "eth$lan" mtu lock 552; done
	on b iptables -A INPUT -p udp -m length --length 1000: -j DROP
	text=$({ cat "$NODES/cluster.conf" && printf '# %0100d\n' {1..20}; } | jq -Rs .)
	nodes ask a apply "\"text\":$text"
	await a '.replicas == ["a"]'
	run ! grep 'lost: ' "$NODES/log"
	[[ $(on a nstat -asz IpFragCreates) =~ IpFragCreates\ +0\  ]]
	on b iptables -F
	await a '.replicas == ["a", "b"]'
}

@test "a network that drops large packets is shown with its MTU, in IPv4 and IPv6" {
	member=1s two --ipv6
	on b iptables -A INPUT -m length --length 1451: -j DROP
	on b ip6tables -A INPUT -m length --length 1401: -j DROP
	await a '[.mtu_faults[] | [.channel, .node, .mtu, .expected]] == [["lan1", "b", 1450, 1500], ["lan2", "b", 1400, 1500]]'
	on b iptables -F
	await a '[.mtu_faults[].channel] == ["lan2"]'
}

@test "a quiet cluster sends what the formula says" {
	cluster 3 --lock none --watchdog 10 --set "MEMBER_TIMEOUT 3s"
	eventually follows_formula "$(sed -n 's/^    bytes a second.* \([0-9]*\) \/ H$/\1/p' "$BATS_TEST_DIRNAME/../../docs/internals/channels.md")"
}

@test "polling targets tell on which side a fault is, in IPv4 and IPv6" {
	two --ipv6 --set "NETWORK_POLLING_INTERVAL 500ms" \
		--set "SUBNET 10.13.1.0" --set "IP_MONITOR ON" --set "POLLING_TARGET 10.13.1.254" \
		--set "SUBNET fd13:2::/64" --set "IP_MONITOR ON" --set "POLLING_TARGET fd13:2::254"
	hears lan2 up
	# The errors that this causes must not fill the socket at which the targets answer.
	on a python3 -Sc 'import socket
for _ in range(5000): socket.socket(type=socket.SOCK_DGRAM).sendto(bytes(500), ("10.13.1.1", 9))'
	# shellcheck disable=SC2016 # for awk
	[ "$(on a awk 'NR > 1 { print $NF }' /proc/net/raw | sort -u)" = 0 ]
	nodes unplug b 1
	nodes room ip link set b2 nomaster
	interface b 0 down "eth1 has no carrier"
	interface b 1 down "fault is on this side"
	interface a 0 up "fault is on their side"
	interface a 1 up "fault is on their side"
	logged b "eth1 has no carrier"
	nodes plug b 1
	interface b 0 up works
}

@test "a device may be absent at the start, and may be made anew" {
	two
	on b ip link delete eth1
	nodes restart b clusterd
	logged b "lan1: cannot use eth1"
	for _ in 1 2; do
		interface b 0 down "does not exist"
		await a '.nodes[1].channels[0].state != "up"'
		nodes room ip link add b1 master lan1 up type veth peer name eth1 address 02:13:00:00:01:02 netns b
		on b ip link set eth1 up
		on b ip address add 10.13.1.2/24 dev eth1
		hears lan1 up
		on b ip link delete eth1
	done
}

cable() { nodes room setsid --fork "$BATS_TEST_DIRNAME/nodes/cable.py" "$NODES"/{a,b}/etc/tty; }

@test "the serial line alone keeps two nodes together, after noise and a new adapter" {
	member=6s two --each "SERIAL_DEVICE_FILE /etc/holdfast/tty"
	logged a "serial: cannot use /etc/holdfast/tty"
	cable
	nodes form
	await a '.packets[2].received | .accepted > 0 and .malformed > 0 and .forged == 0'
	rm "$NODES/a/etc/tty"
	await a '.packets[2].why'
	cable
	hears serial up
	nodes cut a b
	hears lan1 down
	hears lan2 down
	nodes ask a apply "\"text\":$(sed /SERIAL_DEVICE_FILE/d "$NODES/cluster.conf" | jq -Rs .)" | grep 'on a channel that would stay'
	nodes restart b clusterd
	nobody_was_lost
}

@test "a serial line that a user can open is not used" {
	two --each "SERIAL_DEVICE_FILE /etc/holdfast/tty"
	cable
	nodes form
	hears serial up
	on a chmod g+w /etc/holdfast/tty
	nodes restart a clusterd
	await a '.packets[2].why // "" | contains("alone")'
	on a chmod 600 /etc/holdfast/tty
	hears serial up
}

# step NODE OP: with the key of $offer
step() { nodes ask "$1" "$2" "$offer" | jq -e .ok; }

@test "a key that a node cannot save is not acknowledged" {
	member=6s two
	nodes form
	mkdir "$NODES/b/state/network-keys"
	run -1 on a holdfast key rotate
	[[ $output == *'cannot be written on b'* ]]
	keys b '[0]'
	rmdir "$NODES/b/state/network-keys"
	on a holdfast key rotate
}

@test "a rotation may stop after any step, and waits for a node that is down" {
	member=6s two
	nodes form
	steps=("b key-add" "a key-use" "b key-use" "a key-retire")
	for generation in 1 3 5 7 9; do
		offer=$(nodes ask a key-offer "\"generation\":$generation" | jq -r '{key, wrapped} | tojson[1:-1]')
		for one in "${steps[@]:0:generation/2}"; do step "${one% *}" "${one#* }"; done
		run -0 on b holdfast key rotate
		[[ $output == "finishing the rotation"*"all nodes accept only network key $((generation + 1))" ]]
	done
	nobody_was_lost
	run -1 grep -E 'lan. to . is down' "$NODES/log"

	offer=$(nodes ask a key-offer '"generation":11' | jq -r '{key, wrapped} | tojson[1:-1]')
	run -1 step b key-use
	step b key-add
	step a key-use
	nodes stop b clusterd
	run -1 on a holdfast key rotate
	[[ $output == *"b would be locked out, so no key was changed"* ]]
	run -0 on a holdfast key show
	[[ $output == *"network key 11 with"*"network key 10 with"*"is accepted too"* ]]
	nodes start b clusterd
	nodes ask b run
	members a b
	keys b '[10, 11]'
	on a holdfast key rotate
	keys a '[12]'
	keys b '[12]'
}

@test "a node that has lost its network keys does not return to the retired one" {
	member=10s two
	nodes form
	on a holdfast key rotate
	# A node that has joined has no mark yet.
	rm "$NODES/a/state/has-network-keys"
	nodes restart a clusterd
	eventually test -e "$NODES/a/state/has-network-keys"
	nodes stop a clusterd
	rm "$NODES/a/state/network-keys"
	run -2 on a timeout 60 clusterd
	[[ $output == *'network-keys: is missing'* ]]
}
