#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# jail.sh - a place in which nothing can reset this machine: jail.sh DIR COMMAND...
#
# Runs COMMAND in namespaces of its own (mount, pid, ipc, uts): its /dev has no watchdog and no
# kmsg, its /proc/sysrq-trigger is a plain file, its /sys/class is empty (and is DIR/sys/class, for
# devices.py to fill), its machine is called "jail" and seems physical (DIR/cpuinfo), and the right to reboot is gone for good.
# Before COMMAND starts, all of this is looked at once more from inside; what is not as it should
# be ends here.
#
#   jail.sh --enter PID COMMAND...    run COMMAND inside the jail that process PID is in, after
#                                     the same look
set -eu

# CAP_SYS_BOOT and CAP_SYS_MODULE, of linux/capability.h
no_rights=-sys_boot,-sys_module
cap_sys_boot=22
self=$0
[[ $self == /* ]] || self=$PWD/$self

refuse() {
	echo "jail.sh: $*; nothing was started" >&2
	exit 1
}

# Sets `spaces`: the namespaces of processes and of mounts.
spaces_find() { mapfile -t spaces <<<"$(readlink /proc/self/ns/{pid,mnt})"; }

# look OUTER_PID_NAMESPACE OUTER_MOUNT_NAMESPACE: is this the jail? The suites ask thousands of times, so it starts few programs.
look() {
	local node set name types
	spaces_find
	[ "${spaces[0]}" != "$1" ] || refuse "no process namespace of its own"
	[ "${spaces[1]}" != "$2" ] || refuse "no mount namespace of its own"
	[ "$(</proc/sys/kernel/hostname)" = jail ] || refuse "this is no jail"
	mapfile -t types <<<"$(stat -f -c %T /dev /sys/class/watchdog /proc/sysrq-trigger 2>/dev/null)"
	if [ -e /proc/sysrq-trigger ]; then
		[ "${types[2]:-proc}" != proc ] || refuse "sysrq-trigger is the real one"
		[ -f /proc/sysrq-trigger ] || refuse "sysrq-trigger is not our file"
	fi
	for node in /dev/watchdog* /dev/kmsg /dev/mem /dev/port; do
		[ ! -e "$node" ] || refuse "$node is there"
	done
	[ "${types[0]}" = tmpfs ] || refuse "/dev is the real one"
	[ "${types[1]:-}" = tmpfs ] || refuse "/sys/class is the real one"
	for name in Eff Prm Bnd; do
		[[ $(</proc/self/status) =~ Cap$name:.([0-9a-f]+) ]] || refuse "its rights are not known"
		set=${BASH_REMATCH[1]}
		(((0x$set >> cap_sys_boot & 1) == 0)) || refuse "the right to reboot is still there"
	done
}

users=()
case $1 in
--look)
	look "$2" "$3"
	shift 3
	exec "$@"
	;;
--enter)
	pid=$2
	shift 2
	spaces_find
	[ "$EUID" -eq 0 ] || users=(--user --preserve-credentials)
	exec nsenter --target "$pid" "${users[@]}" --mount --pid --ipc --uts \
		setpriv --bounding-set="$no_rights" "$self" --look "${spaces[@]}" "$@"
	;;
--inside) ;;
*)
	dir=$(realpath "$1")
	shift
	spaces_find
	[ "$EUID" -eq 0 ] || users=(--map-root-user)
	mkdir -p "$dir/sys/class" "$dir/dev"
	: >"$dir/sysrq-trigger"
	exec unshare "${users[@]}" --mount --propagation private --pid --ipc --uts --fork \
		--kill-child --mount-proc "$self" --inside "${spaces[@]}" "$dir" "$@"
	;;
esac

outer_pid_ns=$2 outer_mount_ns=$3 dir=$4
shift 4
[ $$ -eq 1 ] || refuse "not the first process of its namespace"

mount -t tmpfs -o nodev,mode=755 dev "$dir/dev"
for node in null zero full random urandom tty; do
	: >"$dir/dev/$node"
	echo "/dev/$node ${dir// /\\040}/dev/$node none bind"
done >"$dir/fstab"
mount --all --fstab "$dir/fstab"
mkdir "$dir/dev/pts" "$dir/dev/shm"
mount --bind /dev/pts "$dir/dev/pts"
mount -t tmpfs shm "$dir/dev/shm"
ln -s pts/ptmx "$dir/dev/ptmx"
ln -s /proc/self/fd "$dir/dev/fd"
mount --move "$dir/dev" /dev
mount -t tmpfs -o nodev,mode=755 class /sys/class
mkdir /sys/class/watchdog
mount --bind /sys/class "$dir/sys/class"
[ ! -e /proc/sysrq-trigger ] || mount --bind "$dir/sysrq-trigger" /proc/sysrq-trigger
sed 's/ hypervisor//' /proc/cpuinfo >"$dir/cpuinfo"
mount --bind "$dir/cpuinfo" /proc/cpuinfo
hostname jail

exec setpriv --bounding-set="$no_rights" "$self" --look "$outer_pid_ns" "$outer_mount_ns" "$@"
