# SPDX-License-Identifier: GPL-2.0-or-later
#
# machine.sh - for nodes.sh: the power of one machine, its boot, and its daemons.
# shellcheck shell=bash disable=SC2154

# ---- in the room ----

ports() { printf "link set %s $2\n" "$1"{0,1,2} | ip -batch -; }

# The network namespace outlives the machine. What its services have added must not.
addresses_forget() { printf 'address flush dev eth%s\n' {0,1,2}' '{secondary,noprefixroute} | ip -4 -n "$1" -force -batch - || true; }

# Lives while the machine has power.
do_supply() {
	local home=$NODES/$1 groups=/run/groups/$group/$1
	exec 9>"$home/supply.lock"
	flock 9
	while :; do
		mkdir -p "$groups" "$home/run"
		addresses_forget "$1"
		ports "$1" up
		# An address that was asked for in vain while the ports were down would fail the first connection.
		ip -n "$1" neighbour flush all
		say "$1: boots"
		[ -z "$systemd" ] || systemd_reset_await "$1" 9>&- &
		(
			echo 0 >"$groups/cgroup.procs"
			[ -z "$systemd" ] || systemd_join "$1"
			echo "$BASHPID" >"$home/pid"
			exec nsenter --net="/run/netns/$1" unshare --mount --pid --uts --ipc --cgroup --fork \
				--kill-child --mount-proc "$self" init "$1" 9>&- 2>"$home/console"
		) || true
		say "$1: is off"
		[ -z "$systemd" ] || systemd_forget "$1"
		ports "$1" down
		rm -rf "$home/run"
		patiently find "$groups" -mindepth 1 -depth -type d -delete || true
		if [ -z "$reboot" ] || [ -e "$home/is_cut" ]; then break; fi
	done
	echo 0 >"$home/bmc1/power"
	rm "$home/pid"
}

is_ended() {
	if first_of "$NODES/$1/pid"; then kill -KILL "$first"; fi
	# The parents of its processes stand outside, and may have been paused with it.
	flock --wait 1 "$NODES/$1/supply.lock" true || { processes_signal CONT "$1" '*' && false; }
}

# switch NODE 0|1: also for the BMC, which says "off" only when all processes are gone
do_switch() (
	exec 8>"$NODES/$1/switch.lock"
	flock 8
	if [ "$2" = 0 ]; then
		say "room: power off $1"
		: >"$NODES/$1/is_cut"
		# First, so that it does not close its connections in order.
		ports "$1" down
		patiently is_ended "$1"
	elif ! do_powered "$1"; then
		rm -f "$NODES/$1/is_cut"
		echo 1 >"$NODES/$1/bmc1/power"
		detached "$self" supply "$1"
		patiently do_powered "$1"
	fi
)

do_power() {
	local node
	if [ "$1" = off ]; then
		for node in "${@:2}"; do do_switch "$node" 0 & done
		wait
		return
	fi
	for node in "${@:2}"; do do_switch "$node" 1; done
	for node in "${@:2}"; do
		patiently test -e "$NODES/$node/run/booted" || die "$(<"$NODES/$node/console")"
	done
}

# processes_signal SIGNAL NODE PATTERN
processes_signal() {
	local pid name
	find "/run/groups/$group/$2" -name cgroup.procs -exec cat {} + | while read -r pid; do
		# shellcheck disable=SC2053 # a pattern
		if read -r name <"/proc/$pid/comm" && [[ $name == $3 ]]; then kill "-$1" "$pid" || true; fi
	done
} 2>/dev/null

do_pause() { say "room: pause $*" && processes_signal STOP "$1" "!(${2:-})"; }
do_resume() { say "room: resume $*" && processes_signal CONT "$1" "@(${2:-*})"; }

do_start() { do_on "$1" "$self" daemons start "${@:2}"; }
do_stop() { do_on "$1" "$self" daemons stop "${@:2}"; }
do_kill() { do_on "$1" "$self" daemons kill "${@:2}"; }
do_restart() { do_on "$1" "$self" daemons restart "${@:2}"; }
do_signal() { do_on "$2" "$self" daemons "$1" "${@:3}"; }

# ---- on the machine ----

machine_mounts() {
	mount -t tmpfs -o mode=755 run /run
	mount -t tmpfs -o mode=755 class /sys/class/watchdog
	mkdir /run/holdfast /run/fake
	[ -z "$bare" ] || mkdir -p /run/systemd/system
	printf '%s\n' "$(</proc/sys/kernel/random/uuid)" >/run/boot_id
	# This /proc is a new one, without the cover of the jail.
	[ ! -e /proc/sysrq-trigger ] || mount --bind "$NODES/jail/sysrq-trigger" /proc/sysrq-trigger
	case $kind in
	virtual) sed '/^flags/s/$/ hypervisor/' ;;
	like-host) cat ;;
	*) sed 's/ hypervisor//' ;;
	esac </proc/cpuinfo >/run/fake/cpuinfo
	local binds=(/run/boot_id /proc/sys/kernel/random/boot_id /run/fake/cpuinfo /proc/cpuinfo "$NODES/$1/run" /run/holdfast
		"$NODES/$1/etc" /etc/holdfast "$NODES/$1/state" /var/lib/holdfast)
	[ ! -e /etc/machine-id ] || binds+=("$NODES/$1/machine-id" /etc/machine-id)
	printf '%s %s none bind\n' "${binds[@]// /\\040}" >/run/fake/fstab
	mount --all --fstab /run/fake/fstab
}

machine_disks() {
	local disk lun=1 url
	for disk in "${shared[@]}"; do
		url=$(do_url data)
		patiently "$HOLDFAST_BUILD/tests/adapter" "$disk" "iqn.2026-12.test.holdfast:$1" "${url%1}$((lun += 1))"
	done
}

reset_await() {
	local line
	line=$(grep -m 1 -E '^(watchdog0 fired|sysrq [bco]|reboot|shutdown)' <&7)
	[ "$line" = shutdown ] || say "$1: reset by its watchdog ($line)"
}

# The first process. It ends, and the machine with it, when the fake device tells of a reset.
do_init() {
	hostname "$1"
	HOSTNAME=$1
	[ -z "$systemd" ] || mount --bind "/run/etc.$1" /etc
	machine_mounts "$1"
	machine_disks "$1"
	mkfifo /run/fake/{trace,never}
	exec 7<>/run/fake/trace
	if [ "$watchdog" != none ]; then
		: >/run/fake/watchdog0
		[ "$kind" != softdog ] || printf '%s\n' 'identity=Software Watchdog' driver=softdog >/run/fake/watchdog0
		/usr/bin/python3 -S "$here/../watchdog/devices.py" /run/fake /sys <>/run/fake/never &
		patiently test -S /run/fake/devices.sock
	fi
	[ -z "$systemd" ] || systemd_boot "$1"
	{ do_daemons start && : >/run/holdfast/booted; } &
	reset_await "$1"
}

# Runs a daemon. The file NAME.started has its process for as long as it lives.
do_daemon() {
	local name=$1 line
	trap '' XFSZ
	case $name in
	lockd) set -- lockd --cluster ;;
	watchdogd)
		set -- env FAKE_WATCHDOG_DIR=/run/fake "LD_PRELOAD=$HOLDFAST_BUILD/tests/fake_watchdog.so" \
			"ASAN_OPTIONS=${ASAN_OPTIONS:-}:verify_asan_link_order=0" "$HOLDFAST_BUILD/tests/watchdogd" \
			--device /dev/watchdog0 --timeout "$watchdog" --standstill-clock none
		;;
	esac
	exec 2> >(while IFS= read -r line; do say "$HOSTNAME: $line"; done)
	[ "$name" = packaged ] || set -- "$@" --priority "${NODES_PRIORITY:-0}"
	"$@" &
	echo $! >"/run/holdfast/$name.started"
	wait $! 2>/dev/null || say "$HOSTNAME: $name has ended with status $?"
	rm "/run/holdfast/$name.started"
}

listens_or_ended() {
	[ ! -e "/run/holdfast/$1.started" ] || [[ $(</proc/net/unix) =~ \ 00010000\ [[:print:]]*/${1/dogd/dog}.sock ]]
}

daemon_start() {
	[ ! -e "/run/holdfast/$1.started" ] || return 0
	case $1 in
	watchdogd) [ "$watchdog" != none ] || return 0 ;;
	*) [ -e /var/lib/holdfast/cluster.conf ] || return 0 ;;
	esac
	: >"/run/holdfast/$1.started"
	detached "$self" daemon "$1"
	# A lockd listens only once it has its disks, and a boot does not wait for that.
	[ "$1" != lockd ] || local -x NODES_PATIENCE=10
	patiently listens_or_ended "$1" || [ "$1" = lockd ]
}

daemon_signal() { [ ! -e "/run/holdfast/$2.started" ] || kill "-$1" "$(<"/run/holdfast/$2.started")"; }

daemon_gone() { patiently test ! -e "/run/holdfast/$1.started"; }

do_daemons() {
	local name named=${*:2} all="watchdogd lockd ${packages:+packaged }clusterd"
	[ "$1" != stop ] || all="clusterd ${packages:+packaged }lockd watchdogd"
	say "$HOSTNAME: $1 ${named:=$all}"
	for name in $named; do
		case $1 in
		start) daemon_start "$name" ;;
		stop) daemon_signal TERM "$name" && daemon_gone "$name" ;;
		restart) daemon_signal USR1 "$name" && daemon_gone "$name" && daemon_start "$name" ;;
		*) daemon_signal "${1^^}" "$name" ;;
		esac
	done
	[ "$1" != kill ] || for name in $named; do daemon_gone "$name"; done
}

# What the commands that make a cluster ask of systemd.
do_systemctl() { [[ ! $* =~ start|enable ]] || do_daemons start; }
