# SPDX-License-Identifier: GPL-2.0-or-later
#
# guard.bash - for suites with a guarded lock: nodes a, b and c, and the lock db with two data disks on a tgtd.
#
# A writer stands for the kernel of a node. It has a session of its own, outlives the lock's command, and writes when
# the test tells it to.

# shellcheck disable=SC2034,SC2154,SC2016

# shellcheck source=tests/lockd/lockd.bash
source "$BATS_TEST_DIRNAME/../lockd/lockd.bash"
# shellcheck source=tests/tgt.bash
source "$BATS_TEST_DIRNAME/../tgt.bash"

guard_setup() {
	lockd_setup
	needs_groups
	truncate -s 4M data1 data2 data3
	tgt_start data iqn.2026-01.test:data data1 data2 data3
	guards=(--guard "db=$tgt_url/1" --guard "db=$tgt_url/2")
	# The lease never ends here, and there is no watchdog: only the disks can prove anything.
	timing=(--interval 50 --io-timeout 900 --member-timeout 2s --lease 300s --drain 200)
	declare -gA number=([a]=1 [b]=2 [c]=3) runner=() writer_in=()
	machines=$dir/run
	cluster alpha disk1
	serve disk1
}

guard_teardown() {
	lockd_teardown
	tgt_end
}

# nodes NAME...
nodes() {
	local name
	for name; do daemon_start "$name" "${number[$name]}" --nexus "${number[$name]}" "${guards[@]}"; done
	for name; do eventually is_active "$name"; done
}

lock() { HOLDFAST_LOCKD_SOCKET=$dir/$1.sock holdfast lock "${@:2}"; }

# wants NODE: a command under db that writes its key to NODE.key, and runs until NODE.end is there
wants() {
	rm -f "$1.key" "$1.end"
	HOLDFAST_LOCKD_SOCKET=$dir/$1.sock holdfast lock run db -- sh -c \
		'echo "$HOLDFAST_LOCK_KEY" >"$0.key"; until [ -e "$0.end" ]; do sleep 0.1; done' "$1" 2>"$1.run.log" 3>&- &
	runner[$1]=$!
	others+=($!)
}

started() { eventually test -s "$1.key"; }

holds() { wants "$1" && started "$1"; }

# ran NODE STATUS: the end of its `lock run`
ran() {
	local status=0
	eventually is_over "${runner[$1]}"
	wait "${runner[$1]}" || status=$?
	cat "$1.run.log"
	[ "$status" -eq "$2" ]
}

releases() { touch "$1.end" && ran "$1" 0; }

guard_is() { state_is "$1" ".guards[0].state == \"$2\""; }

# keys_are LUN [KEY]: no other key is registered
keys_are() { [ "$(holdfast pr keys "$tgt_url/$1" | grep -o '0x[0-9a-f]\{16\}' | sort -u)" = "${2:-}" ]; }

# writer NAME LUN
writer() {
	local fd
	mkfifo "$1.in"
	exec {fd}<>"$1.in"
	writer_in[$1]=$fd
	"$HOLDFAST_BUILD/tests/nexus" "$tgt_url/$2" "iqn.2026-01.test:$1" <"$1.in" >"$1.out" 3>&- &
	others+=($!)
	eventually grep -qs ready "$1.out"
}

has_lines() { [ "$(wc -l <"$1")" -ge "$2" ]; }

# told WRITER ANSWER COMMAND...: see tests/fence-agents/nexus.c
told() {
	local lines
	lines=$(wc -l <"$1.out")
	echo "${*:3}" >&"${writer_in[$1]}"
	eventually has_lines "$1.out" $((lines + 1))
	[[ $(tail -n 1 "$1.out") == *"$2" ]]
}

# writes NODE LUN: the node's writer, with the node's key
writes() { writer "$1$2" "$2" && told "$1$2" good register 0 "$(cat "$1.key")" && told "$1$2" good write; }
