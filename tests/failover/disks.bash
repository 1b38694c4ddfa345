# SPDX-License-Identifier: GPL-2.0-or-later
#
# disks.bash - what the suites about the package db on a guarded disk share.
#
# Its service writes numbered rows, each through to the disk. It notes its starts, acknowledgements and failed writes.

# shellcheck source=tests/cluster/nodes.bash
source "$BATS_TEST_DIRNAME/../cluster/nodes.bash"
# shellcheck source=tests/failover/no_retries.bash
source "$BATS_TEST_DIRNAME/no_retries.bash"

setup() {
	nodes_setup
	[[ -e /dev/fuse && -e /dev/loop-control ]] || skip "needs FUSE and loop devices"
	touch story acknowledged
	cat >writer.py <<-EOF
		import os, socket, time
		def say(file, text):
		    with open("$PWD/" + file, "a") as out:
		        print(socket.gethostname(), text, file=out)
		say("story", "starts")
		rows = os.open("/run/db/rows", os.O_WRONLY | os.O_CREAT | os.O_APPEND | os.O_SYNC)
		while True:
		    row = time.time_ns()
		    try:
		        line = f"{socket.gethostname()} {row}\n".encode()
		        while line:
		            line = line[os.write(rows, line):]
		    except OSError:
		        say("story", "refused")
		        time.sleep(600)
		    say("acknowledged", row)
		    time.sleep(0.05)
	EOF
}

teardown() {
	nodes_teardown
	tail -n 60 story db.log 2>/dev/null || true
}

is_done() { [[ $(nodes ask "$@") == *'"ok":true'* ]]; }

# must NODE OP [MEMBERS]
must() { eventually is_done "$@"; }

# db_add [LINE...]: it starts on the ejection alone, unless a line says otherwise
db_add() {
	local text
	[[ $* == *takeover_proof* ]] || set -- 'takeover_proof each' "$@"
	text=$(printf '%s\n' 'package_name db' 'node_name a' 'node_name b' "script_log_file $PWD/db.log" \
		"fs_name ${SOURCE:-/dev/shared/db}" 'fs_directory /run/db' 'fs_type ext4' "$@" \
		'service_name writer' "service_cmd \"exec /usr/bin/python3 -S $PWD/writer.py\"" | no_retries | jq -Rs .)
	must a package-apply "\"texts\":[$text]"
}

has_rows() { [ "$(grep -c "^$1 " acknowledged)" -ge "$2" ]; }
writes() { eventually has_rows "$1" $(($(grep -c "^$1 " acknowledged) + 2)); }
story_is() { [ "$(paste -sd, story)" = "$1" ]; }
noted() { eventually grep -qsE "$1" db.log; }
db_says() { nodes ask "$1" packages '"name":"db"' | jq -e ".packages[0] | $2" >/dev/null; }
runs_on() { eventually db_says "$1" ".state == \"running\" and .on == [\"$1\"] and .settled" && writes "$1"; }
holds_lock() { on "$1" holdfast lock show --json db | jq -e '.fate == "ours"' >/dev/null; }
says_other_disks() { on "$1" holdfast lock show --json db | jq -e .guards_differ >/dev/null; }
could_eject() { on "$1" holdfast lock show --json db | jq -e .by_ejection >/dev/null; }
guards_name() { [[ $(on "$1" holdfast lock status) == */run/name* ]]; }
status_says() { [[ $(on "$1" holdfast status) == *"$2"* ]]; }
is_shut_out() { ! on "$1" dd if=/dev/zero of=/dev/shared/db count=1 oflag=direct; }
revoke_ask() { on a "$HOLDFAST_BUILD/tests/daemon_ask" /run/holdfast/lockd.sock '{"op":"keep","name":"db","group":"g","wish":"revoke"}'; }
is_excluded() { await "$1" ".nodes[] | select(.name == \"$2\") | .proof.data == \"reservation\""; }

# A real machine has one for each disk.
# shellcheck disable=SC2016 # for another shell
device_node_make() { on "$1" sh -c 'at=/dev/loop$(stat -Lc %Lr /dev/shared/db); touch $at; mount --bind /dev/shared/db $at'; }

nothing_is_lost() {
	sort acknowledged >promised
	[ -z "$(on "$1" sort /run/db/rows | comm -13 - promised)" ]
}

# ---- where /run/name leads to one of two disks ----

two_disks() { cluster 2 --packages --shared db --shared other --watchdog 5 --set 'MEMBER_TIMEOUT 5s'; }

# named DISK-OF-A DISK-OF-B [SED]: with that further change of the cluster file
named() {
	on a ln -s "shared/$1" /run/name
	on b ln -s "shared/$2" /run/name
	sed "/GUARDED_DISK other/d; s|/dev/shared/db|/run/name|; ${3:-}" "$NODES/cluster.conf" >new.conf
	must a apply "\"text\":$(jq -Rs . new.conf)"
	eventually guards_name a
	eventually guards_name b
}

lacks_disk() { db_says "$1" ".nodes[] | select(.name == \"$1\") | .lacks == \"disk\""; }
lock_is_refused() { [[ $(on "$1" holdfast lock run --wait 5 db -- true 2>&1) == *"$2"* ]]; }
