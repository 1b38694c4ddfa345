# SPDX-License-Identifier: GPL-2.0-or-later
#
# jails.bash - folders, disks and users for the suites about other mount namespaces. It needs keeper.bash.
# shellcheck shell=bash

# The folder $R/srv is shared, as everything is under systemd.
folders() {
	R=/run/$P
	inside mkdir -p "$R"/{source,srv,jail,inner}
	there 'mount -t tmpfs -o mode=755 srv srv; mount --make-shared srv; mkdir srv/db srv/other'
}

there() { inside sh -ec "cd $R; $1"; }

# user NUMBER SCRIPT [WRAPPER...]: he stays where the script has led him
user() {
	inside setsid -f "${@:3}" sh -ec "cd $R; $2; exec sleep $1" &>/dev/null
	eventually pid_of "sleep $1"
}

# It sets $device, which lasts while the descriptor $held is open.
disk_make() {
	mkfs.ext4 -q "$T/disk" 4M
	device=$(losetup --find --show "$T/disk") || skip "needs loop devices"
	exec {held}<"$device"
	losetup --detach "/proc/self/fd/$held"
}
