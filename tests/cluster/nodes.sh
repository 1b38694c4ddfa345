#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# nodes.sh - machines a, b, c ... in namespaces, with networks, disks, watchdogs and BMCs. For root.
#
# $NODES is an empty folder. The programs are those of $HOLDFAST_BUILD, or of build/. All stands in the jail of
# tests/watchdog/jail.sh, where nothing can reset the host. It ends with `down`, or with the process that said `up`.
#
#	up COUNT [OPTION...]	boot the machines, with key, configuration and daemons
#	    --lock file|tgtd|none	the lock disk (file)
#	    --guard			the lock "db" guards a data disk on tgtd
#	    --shared NAME		the package NAME guards /dev/shared/NAME: a SCSI disk on tgtd with an empty ext4 of
#					512 MiB (adapter.c). Its content is $NODES/NAME.shared. May be repeated.
#	    --watchdog SECONDS|none	watchdogd on a fake device, which powers its machine off (2)
#	    --reboot			... and on again
#	    --bmc			each node is fenced by an ipmi_sim; see `bmc.sh mode $NODES/a/bmc1`
#	    --packages			packaged runs too
#	    --ipv6			lan2 uses IPv6
#	    --set LINE			more for the head of the configuration; may be repeated
#	    --each LINE			... and for each node
#	    --spares COUNT		so many more machines, which are no nodes
#	    --bare			no key, no configuration, an empty lock disk; `systemctl` starts the daemons
#	    --systemd FOLDER		the same, but a real systemd boots each machine, and `systemctl reboot` works.
#					FOLDER is the DESTDIR of a `make install`. $NODES/a/units is its /lib/systemd/system.
#	    --machines KIND		physical, virtual, like-host, or softdog: physical with that watchdog
#					(like-host with --bare, else physical)
#	    --cover FOLDER		what the machines write there does not reach the host
#	    --owner PID			end with this process instead
#	form			make the first view, and wait until all are quorate
#	down
#
#	on NODE COMMAND...	run it there
#	room COMMAND...		run it beside the machines; it reaches disks and BMCs
#	ask NODE OP [MEMBERS]	one request to clusterd, such as: ask a override '"declared_off":["b"]'
#	is NODE FILTER		does jq find this true of clusterd's status?
#	await NODE FILTER	wait for that, $NODES_PATIENCE seconds at most (90)
#	url lock|data
#
#	power off|on NODE...	off ends all processes at once, and empties /run
#	powered NODE
#	pause NODE [NAMES]	its processes and its watchdog stand still, but for those with such names: a|b
#	resume NODE [NAMES]	they go on: all, or just those
#	mute FROM TO [LAN...]	packets vanish one way; LAN is 1 or 2 (both)
#	cut|heal A B [LAN...]	both ways
#	unplug|plug NODE LAN	the carrier; LAN 0 is that of storage and BMCs
#	away|back lock|data [NODE...]	tgtd does not answer; a file refuses the writes of the lockd that runs
#	start|stop|kill|restart NODE [DAEMON...]	stop is SIGTERM, restart SIGUSR1; they wait (all daemons)
#	signal SIGNAL NODE [DAEMON...]
#
# Machine N has 10.13.L.N on ethL, and fd13:L::N. The room answers at 10.13.L.254 and fd13:L::254.
# $NODES/a has etc, state and run (its /etc, /var/lib and /run/holdfast). $NODES/log has what all daemons say and
# what happens to the machines, with the time. $NODES/cluster.conf is the first configuration.
# shellcheck source-path=SCRIPTDIR
set -eu
self=$0
[[ $self == /* ]] || self=$PWD/$self
here=${self%/*}
: "${NODES:?name a folder}"
[[ $NODES == /* ]] || NODES=$PWD/$NODES
export HOLDFAST_BUILD=${HOLDFAST_BUILD:-$(realpath "$here/../../build")}
[[ $HOLDFAST_BUILD == /* ]] || HOLDFAST_BUILD=$PWD/$HOLDFAST_BUILD
letters=abcdefghijklmnopq
declare -A portal=([lock]=251 [data]=252)
# What `up` was told.
count=0 lock=file guard='' watchdog=2 reboot='' bmc='' ipv6='' packages='' bare='' systemd='' cover='' kind='' group='' nodes=() machines=() shared=()
# shellcheck source=/dev/null
[ ! -e "$NODES/settings" ] || source "$NODES/settings"

die() {
	echo "nodes.sh: $*" >&2
	exit 1
}

source "$here/nodes/reach.sh"
# The suites give these thousands of times, and reading the rest takes longer than they do.
case ${1:-} in
ask | is | await | powered | on)
	"do_$1" "${@:2}"
	exit
	;;
esac
source "$here/nodes/room.sh"
source "$here/nodes/machine.sh"
[[ -z $systemd ]] || source "$here/nodes/systemd.sh"

say() { echo "$EPOCHREALTIME $*" >>"$NODES/log"; }

# number_of NODE: sets n
number_of() {
	local before=${letters%%"$1"*}
	n=$((${#before} + 1))
}

patiently() {
	local end=$((SECONDS + ${NODES_PATIENCE:-90})) tries=0
	until "$@"; do
		[ "$SECONDS" -lt "$end" ] || { echo "nodes.sh: never true: $*" >&2 && return 1; }
		# Nobody writes there. sleep(1) would cost more than most tries.
		read -rt "0.$((++tries < 8 ? 0 : 2))3" _ <>"$NODES/never" || true
	done
}

do_url() {
	if [ "$1$lock" = lockfile ]; then
		echo "$NODES/lock.disk"
	else
		echo "iscsi://10.13.0.${portal[$1]}/iqn.2026-12.test.holdfast:$1/1"
	fi
}

configuration() {
	local node n disk
	printf '%s\n' "CLUSTER_NAME demo" "WATCHDOG_TIMEOUT ${watchdog/%[0-9]/&s}" "${head[@]}"
	[ "$lock" = none ] || echo "CLUSTER_LOCK_LUN $(do_url lock)"
	[ -z "$guard" ] || echo "GUARDED_DISK db $(do_url data)"
	for disk in "${shared[@]}"; do echo "GUARDED_DISK $disk /dev/shared/$disk"; done
	for node in ${bmc:+"${nodes[@]}"}; do
		number_of "$node"
		printf '%s\n' "FENCE_DEVICE bmc-$node" "  FENCE_AGENT fence_ipmi"
		printf '  FENCE_OPTION %s\n' "ip 10.13.0.$((100 + n))" "username admin" "password secret"
	done
	for node in "${nodes[@]}"; do
		number_of "$node"
		echo "NODE_NAME $node"
		printf '  NETWORK_INTERFACE %s\n    HEARTBEAT_IP %s\n' eth1 "10.13.1.$n" eth2 "${ipv6:-10.13.2.}$n"
		printf '  %s\n' "${each[@]}" ${bmc:+"FENCE_LEVEL 1 bmc-$node"}
	done
}

do_up() {
	local head=() each=() spares=0 owner=$PPID i
	[ ! -e "$NODES/settings" ] || die "$NODES has been used"
	count=$1
	while shift && [ $# -gt 0 ]; do
		case $1 in
		--guard | --reboot | --bmc | --bare) printf -v "${1#--}" 1 ;;
		--lock | --watchdog | --spares | --owner | --cover) printf -v "${1#--}" %s "$2" && shift ;;
		--machines) kind=$2 && shift ;;
		--ipv6) ipv6=fd13:2:: ;;
		--systemd) bare=1 systemd=$2 && shift ;;
		--packages) packages=1 ;;
		--shared) shared+=("$2") && shift ;;
		--set) head+=("$2") && shift ;;
		--each) each+=("$2") && shift ;;
		*) die "$1 is no option" ;;
		esac
	done
	[[ -n $kind || -z $bare || -n $systemd ]] || kind=like-host
	for ((i = 0; i < count + spares; i++)); do machines+=("${letters:i:1}"); done
	nodes=("${machines[@]:0:count}")
	group=room.$SRANDOM
	mkdir -p "$NODES/jail"
	mkfifo "$NODES/never"
	declare -p count lock guard watchdog reboot bmc ipv6 packages bare systemd cover kind group nodes machines shared >"$NODES/settings"
	(umask 077 && configuration >"$NODES/cluster.conf")
	detached "$self" keeper "$owner"
	patiently test -s "$NODES/room.pid" -a -e "$NODES/room.ready" || die "$(<"$NODES/console")"
	"$self" furnish
}

do_down() {
	[ -e "$NODES/room.pid" ] || return 0
	if first_of "$NODES/room.pid"; then kill -KILL "$first"; fi
	flock "$NODES/keeper.lock" true
}

is_created() { [[ $(do_ask a create) == *'"ok":true'* ]] || do_is a '.epoch > 0'; }

do_form() {
	local node
	patiently is_created
	for node in "${nodes[@]}"; do
		do_await "$node" ".quorate and (.members | length) == $count and .replicas == .members"
	done
}

case ${1:-} in
up | down | form | url | keeper) ;;
*)
	declare -F "do_${1:-}" >/dev/null || die "$(sed -n '/shellcheck/d; /^[^#]/q; 8,$s/^#//p' "$self")"
	[ -n "${NODES_INSIDE:-}" ] || room_enter "$self" "$@"
	;;
esac
"do_$1" "${@:2}"
