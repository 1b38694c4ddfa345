# SPDX-License-Identifier: GPL-2.0-or-later
#
# systemd.sh - for nodes.sh --systemd: a real systemd as the first process of each machine.
#
# It has Holdfast's units as they are installed, and of the host's only the targets and the journal. So nothing starts that
# would touch the host. Of /proc/sys only the network can be written.
# shellcheck shell=bash disable=SC2154

# ---- in the room ----

# systemd_unit FILE LINE...
systemd_unit() { printf '%s\n' '[Unit]' DefaultDependencies=no "${@:2}" >"$1"; }

systemd_units_make() (
	cd "$1" || return
	cp /lib/systemd/system/{sysinit,basic,multi-user,local-fs,shutdown,umount,final,reboot}.target .
	cp /lib/systemd/system/systemd-journald{.service,.socket,-dev-log.socket} .
	systemd_unit default.target 'Wants=multi-user.target systemd-journald.service booted.service' AllowIsolate=yes
	systemd_unit booted.service After=multi-user.target '[Service]' 'ExecStart=/bin/touch /run/holdfast/booted'
	systemd_unit systemd-reboot.service {Requires,After}'=shutdown.target umount.target final.target' \
		'[Service]' Type=oneshot 'ExecStart=/bin/sh -c "echo shutdown >/run/fake/trace"'
)

systemd_furnish() {
	local node
	for node in "${machines[@]}"; do
		mkdir "$NODES/$node"/{units,journal}
		mkfifo "$NODES/$node/reset"
		systemd_units_make "$NODES/$node/units"
		cp -a /etc "/run/etc.$node"
		rm -rf "/run/etc.$node"/{hostname,systemd/system/*}
		printf '%s\n' FAKE_WATCHDOG_DIR=/run/fake LD_PRELOAD=/run/fake/fake_watchdog.so \
			'WATCHDOGD_OPTIONS=--device /dev/watchdog0 --standstill-clock none' >"/run/etc.$node/default/watchdogd"
	done
}

# Nobody on a machine can kill its first process.
systemd_reset_await() { read -r <"$NODES/$1/reset" && first_of "$NODES/$1/pid" && kill -KILL "$first"; }

systemd_forget() {
	: <>"$NODES/$1/reset"
	patiently find "/run/unified/$group/$1" -depth -type d -delete
}

# ---- on the machine ----

systemd_boot() {
	local folder
	{ reset_await "$1" && echo >"$NODES/$1/reset"; } &
	cp "$HOLDFAST_BUILD/tests/fake_watchdog.so" /run/fake
	for folder in /var/{log,tmp,lib/systemd} /lib/systemd/system-generators; do
		mount -t tmpfs -o mode=755 own "$folder"
	done
	mount --mkdir --bind "$NODES/$1/journal" /run/log/journal
	mount --bind "$NODES/$1/units" /lib/systemd/system
	mount --bind "$systemd/usr/local" /usr/local
	mount --bind "$HOLDFAST_BUILD/tests/watchdogd" /usr/local/sbin/watchdogd
	mount -t tmpfs own /tmp
	mount -t cgroup2 groups /sys/fs/cgroup
	mount --bind /proc/sys/net /proc/sys/net
	mount --rbind /proc/sys /proc/sys
	mount -o remount,bind,ro /proc/sys
	mount -o remount,bind,ro /sys
	mount --make-rshared /
	exec env -i container=other /lib/systemd/systemd --system 7>&-
}
