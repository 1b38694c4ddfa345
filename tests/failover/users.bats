#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# users.bats - what users with a role can make packaged do for them.

bats_require_minimum_version 1.5.0
load disks

# ask USER COUNT: send that many requests at once. Print the cause of the first answer, or ok; then go.
ask() {
	on a env -C / setpriv --reuid "$1" --regid 65534 --clear-groups /usr/bin/python3 -c '
import json, socket, sys
s = socket.socket(socket.AF_UNIX)
s.settimeout(60)
s.connect("/run/holdfast/clusterd.sock.users")
s.sendall(b"{\"v\":1,\"id\":1,\"op\":\"packages\"}\n" * int(sys.argv[1]))
print(json.loads(s.makefile().readline()).get("cause", "ok"))' "$2"
}

is_served() { [ "$(ask "$1" 1)" = ok ]; }

@test "a user's requests do not pile up before packaged, also when his client goes" {
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 10s' --set $'USER_NAME ANY_USER\nUSER_ROLE MONITOR'
	eventually is_served daemon
	nodes signal STOP a packaged
	[ "$(ask daemon 5)" = busy ]
	[ "$(ask daemon 1)" = busy ]
	nodes signal CONT a packaged
	eventually is_served daemon
}

@test "packaged rests between the requests of users" {
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 10s'
	on a /usr/bin/python3 -c '
import re, socket
s = socket.socket(socket.AF_UNIX)
s.connect("/run/holdfast/packaged.sock")
status = "/proc/%d/status" % s.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED)
rests = lambda: int(re.search(r"\nvoluntary_ctxt_switches:\s*(\d+)", open(status).read())[1])
before = rests()
s.sendall(b"{\"v\":1,\"id\":1,\"op\":\"packages\",\"paced\":true}\n" * 200)
answers = s.makefile()
assert all(answers.readline() for _ in range(200))
assert rests() - before > 40'
}

@test "the role MONITOR gets the verdict that root gets, and a user without a role gets none" {
	as() { on a env -C / setpriv --reuid "$1" --regid 65534 --clear-groups holdfast status --json; }
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 10s' --set $'USER_NAME daemon\nUSER_ROLE MONITOR'
	agrees() { diff <(as daemon | jq 'del(.time)') <(as root | jq 'del(.time)'); }
	eventually agrees
	eventually as daemon
	run -4 as nobody
	jq -e '.state == "UNKNOWN"' <<<"$output"
}
