# SPDX-License-Identifier: GPL-2.0-or-later
#
# keeper.bash - keepers without any daemon. The tests of a file share one set of namespaces, with its own /run, and
# with an /etc and a /var whose changes go nowhere. Each test has the package $P and the folder $T.
# shellcheck shell=bash disable=SC2016

# shellcheck source=tests/wait.bash
source "$BATS_TEST_DIRNAME/../wait.bash"
# shellcheck source=tests/failover/no_retries.bash
source "$BATS_TEST_DIRNAME/no_retries.bash"

box_up() {
	local home=$BATS_FILE_TMPDIR
	[ "$(id -u)" = 0 ] || skip "needs root"
	export HOLDFAST_STATE_DIR=$home/state PATH=$HOLDFAST_BIN:$PATH:/usr/sbin:/sbin
	umask 022
	mkdir "$home/state"
	echo a >"$home/state/node-name"
	{
		printf '%s\n' 'CLUSTER_NAME box' 'IO_DRAIN_TIME 0'
		printf 'NODE_NAME %s\nHEARTBEAT_IP 10.13.1.%s\n' a 1 b 2 c 3
	} >"$home/state/cluster.conf"
	setpriv --pdeathsig KILL unshare --mount --net --pid --ipc --uts --fork --kill-child --mount-proc bash -ec '
		mount -t tmpfs -o mode=755 run /run
		for folder in etc var/lib var/log; do
			mkdir -p "/run/over/$folder/"{upper,work}
			mount -t overlay -o "lowerdir=/$folder,upperdir=/run/over/$folder/upper,workdir=/run/over/$folder/work" over "/$folder"
		done
		cat /proc/sys/kernel/random/uuid >/run/boot_id
		mount --bind /run/boot_id /proc/sys/kernel/random/boot_id
		mkdir /run/sys /run/lock
		mount -t sysfs sys /run/sys
		mount --bind /run/sys/class/net /sys/class/net
		mount --bind /run/sys/devices/virtual/net /sys/devices/virtual/net
		ip link set lo up
		hostname localhost
		: >"$0/ready"
		sleep infinity & wait' "$home" 3>&- &
	export BOX_OUTER=$! BOX
	eventually test -e "$home/ready"
	BOX=$(pgrep -P "$BOX_OUTER")
}

box_down() {
	[ -n "${BOX-}" ] || return 0
	kill -KILL "$BOX"
	wait "$BOX_OUTER" || true
}

inside() { nsenter --target "$BOX" --mount --net --pid --ipc --uts "$@" 3>&-; }
ask() { inside "$HOLDFAST_BUILD/tests/keeper_ask" "$1" "$P" "${@:2}"; }
await() { ask await "$1"; }
text() { printf '%s\n' "package_name $P" 'node_name *' "$@"; }
start() { text "$@" | no_retries | ask start running; }
validate() { text "$@" | inside holdfast-keeper --validate; }
log() { cat "$HOLDFAST_STATE_DIR/packages/$P.log"; }
logged() { grep -q "$1" "$HOLDFAST_STATE_DIR/packages/$P.log"; }
pid_of() { inside pgrep -xf "$1"; }
is_gone() { ! pid_of "$1"; }
trace_is() { [ "$(paste -sd, "$T/trace")" = "$1" ]; }

halt() {
	ask tell halted
	await "halted ${1:-none none} ended*"
}

keeper_pid() { inside "$BATS_TEST_DIRNAME/keeper_of.sh" "$P"; }

keeper_kill() {
	inside kill -KILL "$(keeper_pid)"
	await '* ended *'
}

call_pid() { inside pgrep -P "$(keeper_pid)" -x holdfast-call; }

# The keeper makes that call again.
call_kill() { inside kill -KILL "$(call_pid)"; }

# It waits for the end of processes. A call that does not is soon gone, or has not paused so often.
call_waits() { inside awk '/^voluntary_ctxt/ { exit $2 < 30 }' "/proc/$(call_pid)/status"; }

# script NAME LINE...: it notes each call in the trace
script() {
	printf '%s\n' '#!/bin/bash' "cd $T" "echo $1 \$* >>trace" "${@:2}" >"$T/$1"
	chmod 755 "$T/$1"
}

setup() {
	P=p$BATS_TEST_NUMBER T=$BATS_TEST_TMPDIR
	umask 022
}

teardown() {
	[ -n "${BATS_TEST_COMPLETED-}" ] || cat "$T/trace" <(log | tail -n 60) || true
	case $(ask read) in
	absent | halted*ended*) return ;;
	*alive*) ask tell halted stop_ms=1 ;;
	*) ask adopt halted stop_ms=1 ;;
	esac
	await 'halted * ended*'
}

# shellcheck disable=SC2034 # for the suites
SLEEPER=('service_name s' 'service_cmd /bin/sleep 1001') UNTIL_TOLD='until [ -e "$1.go" ]; do sleep 0.05; done'

# agent NAME STOP: it runs while its daemon does, or while the file `stuck` is there
agent() {
	script "$1" 'case ${*: -1} in' 'start) sleep 1002 & echo $! >pid ;;' "stop) $2 ;;" \
		'*) { [ -e stuck ] || kill -0 "$(<pid)"; } && echo running && exit; echo not running' \
		'case $1 in monitor) exit 7 ;; status) exit 3 ;; esac ;;' 'esac'
	export OCF_ROOT=/run/ocf
	for folder in /run/ocf/resource.d/test /etc/init.d /etc/ha.d/resource.d; do inside install -Dt "$folder" "$T/$1"; done
}

# opens_fail PATH: the calls of the keeper cannot open it, until the test ends strace
opens_fail() {
	local keeper
	keeper=$(keeper_pid)
	inside setsid -f strace -f -o "$T/opens" -P "$1" -e trace=openat -e inject=openat:error="${2:-ENFILE}" -p "$keeper" &>/dev/null
	eventually inside grep -q 'TracerPid:.[1-9]' "/proc/$keeper/status"
}

opens_have_failed() { (($(grep -c INJECTED "$T/opens") > 9)) || [[ $(ask read) == halted* ]]; }
