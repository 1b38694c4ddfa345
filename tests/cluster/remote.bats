#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# remote.bats - requests on other nodes, and the roles of users.

bats_require_minimum_version 1.5.0

# shellcheck source=tests/cluster/nodes.bash
source "$BATS_TEST_DIRNAME/nodes.bash"

setup() { nodes_setup; }

teardown() { nodes_teardown; }

# says FILTER COMMAND...: is this true of its answer? A starved node may need a second try.
says() { eventually said "$@"; }

said() { [ "$("${@:2}" | tee -a /dev/stderr | jq "$1")" = true ]; }

# run_as USER NODE COMMAND...
run_as() { on "$2" env -C / setpriv --reuid "$1" --regid 65534 --clear-groups "${@:3}"; }

# as USER NODE OP [MEMBERS]
as() {
	run_as "$1" "$2" /proc/self/fd/0 /run/holdfast/clusterd.sock.users "{\"op\":\"$3\"${4:+,$4}}" \
		<"$HOLDFAST_BUILD/tests/daemon_ask"
}

# It has sent more than a welcome.
b_is_asked() { [[ $(on b ss -Htni state established sport = 290) =~ bytes_sent:([0-9]+) ]] && ((BASH_REMATCH[1] > 168)); }

refused='.cause == "privilege"'

@test "a request reaches another node over any subnet, and the coordinator by itself" {
	cluster 2 --ipv6 --set 'MEMBER_TIMEOUT 4s'
	[ ! -e "$NODES/a/run/clusterd.sock.users" ]
	says '.cause == "config"' nodes ask a status '"on":"z"'
	says '.cause == "unsupported"' nodes ask a subscribe '"on":"b","events":[]'
	says '.cause == "config"' nodes ask a pause '"node":"b"'
	says '.cause == "busy"' nodes ask a status '"on":"b","hops":2'
	says '.ok == false and .cause == "state"' nodes ask a delete '"on":"b"'
	says .ok nodes ask a pause '"node":"a","paused":true,"on":"b"'
	says .ok nodes ask b pause '"node":"b","paused":true'
	await a 'all(.nodes[]; .paused)'
	for lan in 1 2; do
		nodes cut a b "$lan"
		says '.name == "b"' nodes ask a status '"on":"b"'
		nodes heal a b "$lan"
	done
}

@test "a subnet that passes only small packets is avoided, until no other is left" {
	cluster 2 --set 'MEMBER_TIMEOUT 4s'
	on b iptables -A INPUT -i eth2 -p tcp -j REJECT
	on a iptables -A INPUT -i eth1 -p tcp -m length --length 500: -j DROP
	said .sent nodes ask a status '"on":"b"'
	on b iptables -F
	for _ in 1 2 3 4 5; do said .ok nodes ask a status '"on":"b"'; done
	on a iptables -F
	on b iptables -A INPUT -i eth2 -p tcp -j REJECT
	said .ok nodes ask a status '"on":"b"'
}

@test "a node that stops in the middle, is gone, or has another key is an error" {
	nodes up 2 --lock none --set 'MEMBER_TIMEOUT 8s' --set 'QS_HOST 10.13.0.254'
	says '.name == "b"' nodes ask a status '"on":"b"'
	# This waits for the arbiter.
	nodes ask a create '"on":"b"' >answer &
	eventually b_is_asked
	nodes signal STOP b clusterd
	wait $!
	said '.cause == "timeout" and .sent' cat answer
	nodes kill b clusterd
	says '.cause == "unreachable" and .sent == false' nodes ask a status '"on":"b"'
	rm "$NODES/b/etc/key"
	on b holdfast key new
	nodes start b clusterd
	says '.cause == "auth"' nodes ask a status '"on":"b"'
}

@test "a stream that was opened with a key is worth nothing once that key is retired" {
	cluster 2
	on b "$HOLDFAST_BUILD/tests/late_request" </dev/null | grep '"ok":true'
	# shellcheck disable=SC2094
	{ eventually grep open late && on a holdfast key rotate && touch rotated; } | on b "$HOLDFAST_BUILD/tests/late_request" >late
	[ -e rotated ]
	[ "$(tail -n 1 late)" = ended ]
}

@test "a FULL_ADMIN halts more nodes than he may have connections" {
	cluster 5 --watchdog 60 --set 'MEMBER_TIMEOUT 10s' --set $'USER_NAME bin\nUSER_ROLE FULL_ADMIN'
	on a cp "$HOLDFAST_BIN/holdfast" /run/cmhaltcl
	run_as bin a /run/cmhaltcl -f
	for node in a b c d e; do nodes is $node '.state == "halted"'; done
}

@test "each user has his role, here and there, and cannot claim another" {
	cluster 2 --set 'MEMBER_TIMEOUT 4s' --set "$(printf 'USER_NAME %s\nUSER_HOST %s\nUSER_ROLE %s\n' \
		ANY_USER b MONITOR daemon a PACKAGE_ADMIN bin CLUSTER_MEMBER_NODE FULL_ADMIN)"
	said "$refused" as nobody a status
	logged . 'may not ask .*refusal 1'
	said "$refused" as nobody a status '"on":"b"'
	said "$refused" as nobody a status '"as":{"user":"root","host":"a"}'
	says '.name == "a"' as nobody b status '"on":"a"'
	says .ok as daemon a pause '"node":"b","paused":true,"on":"b"'
	logged '[ab]' daemon@a
	said "$refused" as daemon b pause '"node":"b","paused":false'
	said "$refused" as daemon a halt
	run ! said .ok as root a status
	said "$refused" as daemon a value-set '"name":"n","value":"1;id"'
	said "$refused | not" as daemon a value-set '"name":"n","value":"1"'
	says .ok as bin b run '"on":"a"'
	for op in config apply attach key-offer override; do said "$refused" as bin a "$op"; done
	# The commands find the users' socket.
	on b cp "$HOLDFAST_BIN/holdfast" /run/holdfast-copy
	run_as nobody b /run/holdfast-copy cluster metrics | grep quorate
	eventually run_as nobody b /run/holdfast-copy status
}

@test "a role ends when the user database no longer answers" {
	cluster 2 --guard --watchdog none --set 'MEMBER_TIMEOUT 4s' \
		--set "$(printf 'USER_NAME daemon\nUSER_HOST a\nUSER_ROLE PACKAGE_ADMIN')"
	says .ok as daemon a pause '"node":"b","paused":false'
	run ! grep resumes "$NODES/log"
	printf '#!/bin/sh\nexec sleep 60\n' >getent
	chmod 755 getent
	on a mount --bind "$PWD/getent" /usr/bin/getent
	says "$refused" as daemon a status
	logged a 'users cannot be looked up'
	on a umount -l /usr/bin/getent
	says .ok as daemon a status
}

@test "a user who takes all that he can get keeps root from nothing" {
	nodes up 2 --set $'USER_NAME ANY_USER\nUSER_HOST a\nUSER_ROLE MONITOR'
	said '.cause == "protocol"' as nobody a status "\"pad\":\"$(printf %3000s '')\""
	on a python3 - <<-'PYTHON'
		import os, socket
		def connect(path):
		    peer = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM | socket.SOCK_NONBLOCK)
		    return None if peer.connect_ex("/run/holdfast/" + path) else peer
		request, held = b'{"v":1,"id":1,"op":"status"}\n', []
		for user in range(2000, 2400):
		    os.seteuid(user)
		    assert not connect("clusterd.sock")
		    held.append(connect("clusterd.sock.users"))
		    os.seteuid(0)
		    try:
		        held[-1] and held[-1].send(request * 500)
		    except OSError:
		        pass
		for _ in range(50):
		    with connect("clusterd.sock") as root:
		        root.settimeout(90)
		        root.send(request)
		        assert b'"ok":true' in root.recv(100000)
		# In one write, so that all wait for the file at the same time.
		with connect("clusterd.sock") as root:
		    root.settimeout(90)
		    root.send(b'{"v":1,"id":1,"op":"history","as":{"user":"bin","host":"a"}}\n' * 10 +
		              b'{"v":1,"id":2,"op":"history"}\n')
		    assert '"ok":true' in next(line for line in root.makefile() if '"id":2,' in line)
	PYTHON
}

@test "users with a lower role, or none, do not keep an admin out" {
	nodes up 2 --set $'USER_NAME bin\nUSER_ROLE FULL_ADMIN\nUSER_NAME daemon\nUSER_ROLE MONITOR'
	says .ok nodes ask a status
	on a python3 - <<-'PYTHON'
		import os, pwd, socket, time
		def connect(uid):
		    os.seteuid(uid)
		    peer = socket.socket(socket.AF_UNIX)
		    peer.connect("/run/holdfast/clusterd.sock.users")
		    os.seteuid(0)
		    peer.settimeout(90)
		    return peer
		def is_served(peer):
		    try:
		        peer.send(b'{"v":1,"id":1,"op":"status"}\n')
		        return b'"ok":true' in peer.makefile("rb").readline()
		    except OSError:
		        return False
		def enter(name):
		    end = time.monotonic() + 30
		    while not is_served(peer := connect(pwd.getpwnam(name).pw_uid)):
		        assert time.monotonic() < end, name + " is kept out"
		    return peer
		idle = [connect(2000 + i) for i in range(40)]
		held = [enter("daemon"), enter("bin")]
		idle += [connect(3000 + i) for i in range(40)]
		assert b'"busy"' in idle[-1].recv(1000)
		assert all(map(is_served, held))
		for _ in range(5):
		    for _ in range(1000):
		        connect(4000).close()
		    assert is_served(connect(pwd.getpwnam("bin").pw_uid))
	PYTHON
}

@test "a descriptor that a user sends along does not hold clusterd up" {
	nodes up 2 --set $'USER_NAME bin\nUSER_ROLE MONITOR'
	says .ok nodes ask a status
	on a python3 - "$(on a pgrep -ox holdfast-users)" <"$BATS_TEST_DIRNAME/nodes/linger.py"
	grep -q __asan "$HOLDFAST_BIN/holdfast-users" ||
		on a grep -x 'CapEff:.0*' "/proc/$(on a pgrep -ox holdfast-users)/status"
	# No signal shortens the release of a huge file. Whoever does that may stand still, or be killed.
	run -0 on a ss -Hxap src /run/holdfast/clusterd.sock.users
	[[ $output == *'"holdfast-users"'* && $output != *'"clusterd"'* ]]
	on a kill -KILL "$(on a pgrep -ox holdfast-users)"
	says .ok as bin a status
	on a kill -STOP "$(on a pgrep -ox holdfast-users)"
	says .ok nodes ask a status
	nodes restart a clusterd
	says .ok as bin a status
}

@test "a user cannot take the port of the heartbeats while clusterd is away" {
	nodes up 2
	says .ok nodes ask a status
	[[ $(on a ss -Hlun) =~ 10\.13\.1\.1[^:]*:([0-9]+) ]]
	local port=${BASH_REMATCH[1]}
	nodes kill a clusterd
	run -1 run_as nobody a /usr/bin/python3 -Sc "from socket import *; socket(type=SOCK_DGRAM).bind(('', $port))"
	[[ $output == *PermissionError* ]]
}

@test "a subnet that has held a request up is passed over by the next" {
	cluster 2 --watchdog 10 --set 'MEMBER_TIMEOUT 6s'
	nodes room setsid --fork python3 "$BATS_TEST_DIRNAME/slow_relay.py" 10.13.1.254 1291 1292 0.6 &>relay.log
	nodes room iptables -t nat -A OUTPUT -p tcp --dport 1292 -j DNAT --to 10.13.1.2:290
	eventually nodes room sh -c 'ss -Htln | grep :1291'
	on a iptables -t nat -A OUTPUT -p tcp -d 10.13.1.2 -j DNAT --to 10.13.1.254:1291
	on b iptables -A INPUT -i eth2 -p tcp -j REJECT
	says '.ok and .took_ms == null' nodes ask a status '"on":"b"'
	on b iptables -F
	on a iptables -t nat -Z
	says .ok nodes ask a status '"on":"b"'
	on a iptables -t nat -vnL OUTPUT | grep -E '^ *0 +0 DNAT'
}
