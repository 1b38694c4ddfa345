# SPDX-License-Identifier: GPL-2.0-or-later
#
# room.sh - for nodes.sh: the outer namespaces, with switches, disks and BMCs.
# shellcheck shell=bash disable=SC2154

# detached COMMAND...: in the background, with none of our descriptors, for which bats would wait
detached() (
	for fd in /proc/self/fd/*; do
		fd=${fd##*/}
		[ "$fd" -le 2 ] || exec {fd}>&-
	done
	exec setsid --fork "$@" </dev/null >>"$NODES/log" 2>&1
)

do_room() { exec "$@"; }

# Outside the room: ends it with its owner, and removes the control groups, which would outlive it.
do_keeper() {
	local room watcher
	# shellcheck source=tests/lockd/control.bash
	source "$here/../lockd/control.bash"
	exec 9>"$NODES/keeper.lock"
	flock 9
	NODES_INSIDE=1 setpriv --pdeathsig KILL unshare --net "$here/../watchdog/jail.sh" "$NODES/jail" "$self" reaper \
		2>"$NODES/console" &
	room=$!
	echo "$room" >"$NODES/room.pid"
	tail --pid="$1" -f /dev/null &
	watcher=$!
	set +e
	trap : TERM INT HUP
	wait -n
	first_of "$NODES/room.pid" && kill -KILL "$first"
	kill "$watcher" 2>/dev/null
	wait
	in_hierarchy find "/mnt/$group" -depth -type d -delete
	[ -z "$systemd" ] || find "$(findmnt -fno TARGET -t cgroup2)/$group" -depth -type d -delete
	rm -f "$NODES/room.pid"
}

do_reaper() {
	: >"$NODES/room.ready"
	sleep infinity &
	wait
}

# The host need not have the folders that machines mount on, and must not get them.
room_mounts() {
	local folder
	mount -t tmpfs -o mode=755 run /run
	if [ -n "${shared[*]}" ]; then
		mkdir -p /run/over/etc
		# A copy that every user can read.
		install -m 755 "$HOLDFAST_BUILD/tests/adapter_sg.so" /run/over/etc
		(umask 022 && echo /etc/adapter_sg.so >/run/over/etc/ld.so.preload)
		ln -s /run/shared /dev/shared
	fi
	for folder in /etc /var/lib; do
		mkdir -p "/run/over$folder/holdfast"
		mount -t overlay -o "lowerdir=/run/over$folder:$folder" over "$folder"
	done
	if [ -d "$cover" ]; then
		mkdir -p /run/cover/{upper,work}
		mount -t overlay -o "lowerdir=$cover,upperdir=/run/cover/upper,workdir=/run/cover/work" cover "$cover"
	fi
	[ ! -d /etc/iscsi ] || mount -t tmpfs iscsi /etc/iscsi
	[ -z "$systemd" ] || mount --mkdir --bind "$(findmnt -fno TARGET -t cgroup2)" /run/unified
	mount -t tmpfs groups /sys/fs/cgroup
	mkdir /run/groups /run/tgtd
	patiently mount -t cgroup -o none,name=holdfast none /run/groups
	mkdir "/run/groups/$group"
	ln -s fd/0 /dev/stdin
	ln -s fd/1 /dev/stdout
	ln -s fd/2 /dev/stderr
}

# neighbour LAN HOST CARD: lines for `ip -batch`. Nobody has card 99, so what is sent there vanishes.
neighbour() {
	local address
	for address in "10.13.$1.$2" "fd13:$1::$2"; do
		echo "neighbour replace $address lladdr 02:13:00:00:$1:$3 nud permanent dev eth$1"
	done
}

room_networks() {
	local lan node n peer
	for lan in 0 1 2; do
		echo "link add lan$lan address 02:13:00:00:$lan:98 up type bridge mcast_snooping 0"
		echo "address add 10.13.$lan.254/24 dev lan$lan"
		echo "address add fd13:$lan::254/64 dev lan$lan nodad"
	done | ip -batch -
	ip link set lo up
	for node in "${machines[@]}"; do
		number_of "$node"
		ip netns add "$node"
		for lan in 0 1 2; do
			echo "link add $node$lan master lan$lan type veth peer name eth$lan address 02:13:00:00:$lan:$n netns $node"
		done | ip -batch -
		for lan in 0 1 2; do
			printf 'link set %s up\n' lo "eth$lan"
			echo "address add 10.13.$lan.$n/24 dev eth$lan"
			echo "address add fd13:$lan::$n/64 dev eth$lan nodad"
			for ((peer = 1; peer <= ${#machines[@]}; peer++)); do
				[ "$peer" = "$n" ] || neighbour "$lan" "$peer" "$peer"
			done
		done | ip -n "$node" -batch -
	done
}

room_disks() {
	local disk
	truncate -s 8M "$NODES"/{lock,data}.disk
	[ "$lock" = tgtd ] || [ -n "$guard${shared[*]}" ] || return 0
	detached env LD_PRELOAD="${NODES_TGTD_PRELOAD:-}" sh -c 'exec tgtd -f --iscsi portal=0.0.0.0:3260 >/run/tgtd/log 2>&1'
	patiently tgtadm --lld iscsi --op show --mode target 2>/dev/null
	for disk in lock data; do
		ip address add "10.13.0.${portal[$disk]}/24" dev lan0
		set -- tgtadm --lld iscsi --tid "${portal[$disk]}"
		"$@" --op new --mode target -T "iqn.2026-12.test.holdfast:$disk"
		"$@" --op new --mode logicalunit --lun 1 -b "$NODES/$disk.disk"
		"$@" --op bind --mode target -I ALL
	done
}

# They are more LUNs of the data disk's target, from 2.
room_shared() {
	local disk lun=1
	for disk in "${shared[@]}"; do
		truncate -s 512M "$NODES/$disk.shared"
		mkfs.ext4 -q -b 4096 -e remount-ro -J size=8 -E assume_storage_prezeroed=1 "$NODES/$disk.shared"
		tgtadm --lld iscsi --tid "${portal[data]}" --op new --mode logicalunit --lun $((lun += 1)) -b "$NODES/$disk.shared"
	done
}

# script FILE WORD...: a program that runs nodes.sh with these words and its own
script() {
	printf '#!/bin/bash\nexec %s"$@"\n' "$(printf '%q ' "$self" "${@:2}")" >"$1"
	chmod +x "$1"
}

do_furnish() {
	local node n
	room_mounts
	room_networks
	room_disks
	room_shared
	mkdir "$NODES/bin"
	script "$NODES/bin/systemctl" systemctl
	for node in "${machines[@]}"; do
		mkdir -p "$NODES/$node"/{etc,state,bmc1}
		printf '%08x%08x%08x%08x\n' $SRANDOM $SRANDOM $SRANDOM $SRANDOM >"$NODES/$node/machine-id"
	done
	for node in ${bmc:+"${nodes[@]}"}; do
		number_of "$node"
		ip address add "10.13.0.$((100 + n))/24" dev lan0
		script "$NODES/$node/bmc1/switch" switch "$node"
		BMC_ADDRESS=10.13.0.$((100 + n)) BMC_PORT=623 "$here/../fence-agents/bmc.sh" start "$NODES/$node" 1
	done
	if [ -z "$bare" ]; then
		holdfast key new "$NODES/key" >/dev/null
		[ "$lock" = none ] || HOLDFAST_KEY_FILE=$NODES/key holdfast disk init --name demo "$(do_url lock)" >/dev/null
		for node in "${nodes[@]}"; do
			cp -p "$NODES/key" "$NODES/$node/etc"
			cp -p "$NODES/cluster.conf" "$NODES/$node/state"
		done
	fi
	[ -z "$systemd" ] || systemd_furnish
	do_power on "${machines[@]}"
}

# way CARD FROM TO [LAN...]; no CARD: the right one
way() {
	local lan n lans=${*:4}
	number_of "$3"
	for lan in ${lans:-1 2}; do neighbour "$lan" "$n" "${1:-$n}"; done | ip -n "$2" -batch -
}

do_mute() { say "room: mute $*" && way 99 "$@"; }
do_cut() { say "room: cut $*" && way 99 "$@" && way 99 "$2" "$1" "${@:3}"; }
do_heal() { say "room: heal $*" && way '' "$@" && way '' "$2" "$1" "${@:3}"; }
do_unplug() { say "room: unplug $*" && ip link set "$1$2" down; }
do_plug() { say "room: plug $*" && ip link set "$1$2" up; }

# reach CARD BYTES DISK [NODE...]
reach() {
	local node named=${*:4}
	for node in ${named:-${nodes[*]}}; do
		if [ "$3$lock" != lockfile ]; then
			neighbour 0 "${portal[$3]}" "$1" | ip -n "$node" -batch -
		elif do_powered "$node"; then
			(do_on "$node" prlimit --fsize="$2": --pid "$(<"$NODES/$node/run/lockd.started")")
		fi
	done
}

do_away() { say "room: away $*" && reach 99 4096 "$@"; }
do_back() { say "room: back $*" && reach 98 unlimited "$@"; }
