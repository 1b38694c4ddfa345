# SPDX-License-Identifier: GPL-2.0-or-later
#
# tgt.bash - iSCSI targets (tgtd) for suites, each with a port and a control socket of its own.
#
#	tgt_needed                   skips the test where no tgtd can run
#	tgt_start NAME IQN FILE...   a target whose logical units 1, 2 ... are the files; sets tgt_url and tgt_pid. One
#	                             that was killed comes back at its old port. $tgt_flags go to each unit
#	tgt NAME ARGUMENT...         tgtadm, to that one
#	tgt_kill NAME                tgtd does not end otherwise while it has targets
#	tgt_end                      all of them; for teardown or teardown_file
#
# What is known of them is in $BATS_FILE_TMPDIR/tgt, so one started in setup_file is there for each test.

tgt_can() { [ "$(id -u)" -eq 0 ] && command -v tgtd >/dev/null; }

tgt_needed() { tgt_can || skip "needs root and tgtd"; }

tgt_read() { cat "$BATS_FILE_TMPDIR/tgt/$1"; }

tgt_start() {
	local name=$1 iqn=$2 folder=$BATS_FILE_TMPDIR/tgt port control lun=0 i file
	shift 2
	tgt_needed
	mkdir -p "$folder"
	[ -e "$folder/$name.port" ] || tgt_free_port >"$folder/$name.port"
	port=$(tgt_read "$name.port")
	control=$((port % 32768))
	tgtd -f -C "$control" --iscsi "portal=127.0.0.1:$port" >>"$folder/$name.log" 2>&1 3>&- &
	tgt_pid=$!
	echo "$tgt_pid" >"$folder/$name.pid"
	for ((i = 0; i < 600; i++)); do
		! tgt "$name" --op show --mode target >/dev/null 2>&1 || break
		sleep 0.05
	done
	tgt "$name" --op new --mode target --tid 1 -T "$iqn"
	for file; do
		lun=$((lun + 1))
		# shellcheck disable=SC2086 # words
		tgt "$name" --op new --mode logicalunit --tid 1 --lun "$lun" -b "$(realpath "$file")" ${tgt_flags:-}
	done
	tgt "$name" --op bind --mode target --tid 1 -I ALL
	# shellcheck disable=SC2034 # for the suite
	tgt_url=iscsi://127.0.0.1:$port/$iqn
}

tgt_free_port() {
	python3 -c '
import socket
with socket.socket() as one:
    one.bind(("127.0.0.1", 0))
    print(one.getsockname()[1])'
}

# istgt_start FILE: the other target, under names that are not its own. Sets istgt_url; tgt_end ends it.
istgt_start() {
	local folder=$BATS_FILE_TMPDIR/tgt port
	port=$(tgt_free_port)
	echo "$port" >"$folder/istgt.port"
	printf '%s\n' '[Global]' 'NodeBase iqn.2026-12.test.holdfast' "PidFile $folder/istgt.own" 'AuthFile /dev/null' \
		"MediaDirectory $folder" 'DiscoveryAuthMethod None' '[UnitControl]' 'AuthMethod None' \
		'[PortalGroup1]' "Portal DA1 127.0.0.1:$port" '[InitiatorGroup1]' 'InitiatorName ALL' 'Netmask 127.0.0.1' \
		'[LogicalUnit1]' 'TargetName istgt' 'Mapping PortalGroup1 InitiatorGroup1' 'AuthMethod None' 'UnitType Disk' \
		'UnitInquiry ACME Box 1 123' "LUN0 Storage $1 Auto" >"$folder/istgt.conf"
	istgt -D -c "$folder/istgt.conf" >>"$folder/istgt.log" 2>&1 3>&- &
	echo $! >"$folder/istgt.pid"
	istgt_url=iscsi://127.0.0.1:$port/iqn.2026-12.test.holdfast:istgt/0
	eventually iscsi-inq "$istgt_url"
}

tgt() { tgtadm -C $(($(tgt_read "$1.port") % 32768)) --lld iscsi "${@:2}"; }

tgt_kill() {
	local pid
	pid=$(tgt_read "$1.pid")
	kill -KILL "$pid" 2>/dev/null || true
	wait "$pid" 2>/dev/null || true
	rm -f "$BATS_FILE_TMPDIR/tgt/$1.pid" "/var/run/tgtd/socket.$(($(tgt_read "$1.port") % 32768))"*
}

tgt_end() {
	local file
	for file in "$BATS_FILE_TMPDIR"/tgt/*.pid; do
		[ ! -e "$file" ] || tgt_kill "$(basename "$file" .pid)"
	done
}
