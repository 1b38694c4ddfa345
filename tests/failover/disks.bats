#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# disks.bats - a package with ext4 on a guarded disk: its lock, its mount, live detach, a start by hand.

# shellcheck disable=SC2154,SC2016 # run sets $output; commands are for another shell

bats_require_minimum_version 1.5.0
load disks

@test "a package outlasts its keeper, each daemon and a new guarded disk, and a halt waits for it" {
	cluster 2 --packages --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	run ! on a holdfast package add other --fs /dev/shared/db:/run/other
	[[ $output == *"/dev/shared/db: is guarded for db"* ]]
	run ! on a holdfast package add other --agent ocf:heartbeat:Filesystem,device=/dev/shared/db,directory=/run/other,fstype=ext4
	[[ $output == *"/dev/shared/db: is guarded for db"* ]]
	printf '#!/bin/sh\n[ $1 != stop ] || touch /run/db/stopped\n' >script
	chmod +x script
	db_add "external_script $PWD/script"
	runs_on a
	is_shut_out b
	nodes kill a packaged
	on a sh -c 'kill -KILL $(pidof holdfast-keeper) || true'
	writes a
	nodes restart a lockd
	nodes start a packaged
	nodes restart a clusterd
	truncate -s 1M more.disk
	must a apply "\"text\":$(sed "1a GUARDED_DISK more $PWD/more.disk" "$NODES/cluster.conf" | jq -Rs .)"
	logged a 'lockd: restarting'
	eventually holds_lock a
	runs_on a
	must a halt
	runs_on b
	story_is 'a starts,b starts'
	on b test -e /run/db/stopped
	run ! grep 'its command is' "$NODES/log"
	nothing_is_lost b
}

@test "a refused mount on the standby does not fail the next start there" {
	cluster 2 --packages --shared db --set 'MEMBER_TIMEOUT 5s'
	db_add
	runs_on a
	run ! on b mount /dev/shared/db /mnt
	[[ $(on a env -C /run/db holdfast package move --preview db b 2>&1) == *'and your shell'* ]]
	on a holdfast package move db b
	runs_on b
	nothing_is_lost b
	# S7: tgtd cannot abort a write that a has given up.
	noted '/dev/shared/db: drained'
}

# drain_set MS: set IO_DRAIN_TIME, and guard no disk. The daemons restart for that.
drain_set() {
	must a apply "\"text\":$(sed "/GUARDED_DISK/d; /IO_DRAIN_TIME/d; 1a IO_DRAIN_TIME ${1}ms" "$NODES/cluster.conf" | jq -Rs .)"
	await a ".timing.drain_ms == $1 and .quorate"
	await b ".timing.drain_ms == $1 and .quorate"
}

# why_says NAME TEXT
why_says() { [[ $(on b holdfast package why "$1") == *"$2"* ]]; }

@test "S7: after a failed write to a disk that is not guarded, the next node waits until that has landed" {
	NODES_TGTD_PRELOAD=$HOLDFAST_BUILD/tests/held_write.so cluster 2 --packages --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	must a apply "\"text\":$(sed '/GUARDED_DISK/d' "$NODES/cluster.conf" | jq -Rs .)"
	sed -i 's/time.sleep(600)/raise/' writer.py
	db_add
	runs_on a
	drain_set 600000
	chmod +t "$NODES/db.shared"
	eventually test -x "$NODES/db.shared"
	on a ss -K dst 10.13.0.252
	eventually why_says db 'waits for late writes'
	chmod -x "$NODES/db.shared"
	story_is 'a starts,a refused'
}

@test "S5: a package that mounts by the agent Filesystem holds its lock" {
	[ -x /usr/lib/ocf/resource.d/heartbeat/Filesystem ] || skip "needs resource-agents"
	cluster 2 --packages --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	drain_set 100
	on a holdfast package add db --node a --agent ocf:heartbeat:Filesystem,device=/dev/shared/db,directory=/run/db,fstype=ext4
	run ! on b holdfast lock run --wait 30 --device /dev/shared/db db -- true
	[[ $output == *'its package holds it'* ]]
}

@test "S7: a lock run on a disk that is not guarded waits for late writes of its package" {
	local pid
	cluster 2 --packages --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	must a apply "\"text\":$(sed '/GUARDED_DISK/d' "$NODES/cluster.conf" | jq -Rs .)"
	db_add
	runs_on a
	drain_set 600000
	on a holdfast package stop db
	drains_long() { [[ $(on b "$HOLDFAST_BUILD/tests/daemon_ask" /run/holdfast/lockd.sock '{"op":"status"}') == *'"drain_ms":600000'* ]]; }
	eventually drains_long
	# A stop does not wait for the release of a lockd that restarts.
	is_free() { on b holdfast lock show --json db | jq -e '.state != "held"'; }
	eventually is_free
	on b sh -c "echo \$\$ >$PWD/pid; exec holdfast lock run --wait 30 --device /dev/shared/db db -- touch $PWD/ran" 2>said 3>&- &
	pid=$!
	eventually grep -q 'waiting 600.0 s for late writes' said || { cat said && false; }
	on b kill "$(<pid)"
	wait "$pid" || true
	[ ! -e ran ]
}

# A command on a holds the lock until the file "go" is there. The package waits on b, with a disk that is not guarded.
awaits_lock_run() {
	cluster 2 --packages --shared db --shared other --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	drain_set "$1"
	logged a "lockd: active, incarnation 2"
	on a holdfast lock run --wait 60 db -- sh -c "touch $PWD/held; until [ -e $PWD/go ]; do sleep 0.1; done" 3>&- &
	eventually test -e held
	printf '%s\n' 'package_name db' 'node_name b' 'fs_name /dev/shared/db' 'fs_directory /run/db' "script_log_file $PWD/db.log" >db.conf
	must b package-apply "\"texts\":[$(jq -Rs . db.conf)]"
	eventually why_says db 'is held by'
}

@test "S7: the wait for late writes begins anew when a lock run has released the lock" {
	awaits_lock_run 1000
	# The drain that began with the keeper passes during that of this command.
	on b holdfast lock run --wait 30 --device /dev/shared/other other -- true
	touch go
	eventually grep -q 'package db is running' db.log
	sed -n '/won in term/,$p' db.log | grep 'waits for late writes'
}

@test "S7: an IO_DRAIN_TIME that is raised reaches a package that waits for its lock" {
	awaits_lock_run 0
	drain_set 600000
	touch go
	eventually why_says db 'waits for late writes'
}

@test "S7: a promotion waits for an IO_DRAIN_TIME that was raised meanwhile, and no maintenance begins during that" {
	[ -x /usr/lib/ocf/resource.d/heartbeat/Stateful ] || skip "needs resource-agents"
	local first other
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 5s' --set 'IO_DRAIN_TIME 0'
	on a holdfast package add m --set package_type=promotable --agent ocf:heartbeat:Stateful
	node_in() { nodes ask a packages '"name":"m"' | jq -er --arg state "$1" '.packages[0].nodes[] | select(.state == $state).name'; }
	eventually node_in promoted
	first=$(node_in promoted)
	other=$(tr ab ba <<<"$first")
	must a apply "\"text\":$(sed '/IO_DRAIN_TIME/d; 1a IO_DRAIN_TIME 600s' "$NODES/cluster.conf" | jq -Rs .)"
	eventually on "$other" grep -q 600s /var/lib/holdfast/cluster.conf
	must a package-stop "\"name\":\"m\",\"nodes\":[\"$first\"]"
	eventually why_says m 'waits for late writes'
	run -1 on a cmmodpkg -m on m
	[[ $output == *"is being promoted on $other"* ]]
}

@test "a package that halts while lockd is away gives up its lock" {
	cluster 2 --packages --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	db_add
	runs_on a
	nodes kill a lockd
	on a holdfast package stop db
	# S11: nor can a dependant write below the mount that has gone.
	grep -q 'cannot be made immutable' db.log || run ! on a touch /run/db/stray
	nodes start a lockd
	eventually on b holdfast package start --timeout 30 db --node b
	runs_on b
	nothing_is_lost b
}

@test "S10: the next lockd releases its term only when it has seen the disk, and so needs no reboot" {
	cluster 2 --packages --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 14s'
	db_add
	runs_on a
	nodes kill a lockd
	on a holdfast package stop db
	on b setsid -f holdfast package start db --node b &>/dev/null 3>&-
	on a pkill -STOP -x adapter
	nodes start a lockd
	# Its sweep is over by the time that another lock has come and gone.
	eventually on a holdfast lock run other -- true
	on a holdfast lock show --json db | jq -e '.state == "held" and .node == 1'
	on a pkill -CONT -x adapter
	runs_on b
	eventually on a holdfast package move db a
	run ! grep 'this node was ejected' "$NODES/log"
}

@test "S10: so does a halt of its node wait for that" {
	cluster 2 --packages --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 14s'
	db_add
	runs_on a
	nodes kill a lockd
	on a holdfast package stop db
	on a timeout 2 cmhaltnode -f || true
	on b timeout 2 holdfast package start db --node b || true
	on a pkill -STOP -x adapter
	nodes start a lockd
	sleep 2 # the stall
	on a pkill -CONT -x adapter
	runs_on b
	eventually on a cmrunnode
	eventually on a holdfast package move db a
	run ! grep 'this node was ejected' "$NODES/log"
}

@test "S1: no proof is claimed for the disks of a lost node's detached copy" {
	cluster 3 --packages --shared db --watchdog none
	db_add
	runs_on a
	must a package-detach
	is_detached() { on b holdfast lock show db | grep -q detached; }
	eventually is_detached
	on a sh -c 'kill -STOP $(pidof holdfast-keeper packaged lockd clusterd) || true'
	eventually grep -q 'a may still write the data disks of db' "$NODES/log"
	eventually status_says b '; no proof for the detached db'
	run ! grep 'reserved without it' "$NODES/log"
}

@test "a file system in use is refused, its users end with it, and its loss is noticed" {
	cluster 2 --packages --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	mkdir common
	on a sh -c 'mkdir /run/mine && mount -o ro /dev/shared/db /run/mine'
	db_add "fs_name $PWD/common" 'fs_directory /run/common' 'fs_type none' 'fs_mount_opt "-o bind"' 'fs_umount_opt "-vl --l --lazy"'
	runs_on b
	noted '/dev/shared/db: is in use'
	# An open descriptor keeps what a has read.
	on a sh -c 'umount /run/mine && exec 5</dev/shared/db && head -c 40M <&5 >/dev/null && setsid -f sleep 600' &>/dev/null
	on b sh -c '(cd /run/db; exec unshare --mount sleep 600) & echo $! >users
		(cd /run/common; trap "" TERM; exec sleep 600) & echo $! >>users
		(cd common; exec sleep 600) & echo $! >bystander' &>/dev/null
	must a package-set '"name":"db","enabled":true,"nodes":["a"]'
	writes b
	on b mount -o remount,bind,ro /run/common
	runs_on a
	noted '/run/common: is read-only'
	on b sh -c 'for user in $(cat users); do [ ! -e /proc/$user/cwd ] || exit 1; done; [ -e /proc/$(cat bystander)/cwd ]'
	run ! on b touch /run/common/below
	nothing_is_lost a
	on a sh -c 'cd /run/db && setsid -f tail -f /dev/null' &>/dev/null
	on a umount --lazy /run/db
	noted '/run/db: is not mounted'
	eventually db_says a '.on == []'
	noted 'tail. uses /run/db'
}

@test "S12: a package does not run on a copy of its guarded disk" {
	local copy held node uuid
	cluster 2 --packages --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	uuid=$(on a blkid -p -s UUID -o value /dev/shared/db)
	cp --sparse=always "$NODES/db.shared" copy.disk
	copy=$(losetup --find --show copy.disk)
	# The device goes with its last user.
	exec {held}<"$copy"
	losetup --detach "$copy"
	on a sh -c "mknod /dev/shared/copy b $(stat -c '%Hr %Lr' "$copy")"
	for node in a b; do on "$node" mount --mkdir -t tmpfs -o mode=755 links /dev/disk/by-uuid; done
	on a ln -s /dev/shared/copy "/dev/disk/by-uuid/$uuid"
	on b ln -s /dev/shared/db "/dev/disk/by-uuid/$uuid"
	SOURCE=/dev/disk/by-uuid/$uuid db_add
	eventually test -s story
	story_is 'b starts'
	noted 'is a copy of the guarded /dev/shared/db'
	runs_on b
	on b holdfast package stop db
	SOURCE=UUID=$uuid db_add
	on a holdfast package start db
	runs_on a
	nothing_is_lost a
	exec {held}<&-
}

@test "an external journal, an image file and one disk under two names are refused" {
	cluster 2 --packages --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	conf() { printf '%s\n' "package_name $1" 'node_name a' "fs_name $2" "fs_directory /run/$1" 'auto_run no' "${@:3}" >"$1.conf"; }
	has_another() {
		conf db /dev/shared/db "$@"
		run -1 on a cmcheckconf -P db.conf
		[[ $output == *"has another device"*"takeover_proof all"* ]]
	}
	has_another 'fs_mount_opt "-o logdev=/dev/log"'
	has_another 'fs_mount_opt "-o rtdev=/dev/rt"'
	# Only the start can tell of a disk that changes after the package was applied.
	conf db /dev/shared/db "script_log_file $PWD/db.log"
	on a cmapplyconf -f -P db.conf
	on a holdfast lock run db -- debugfs -w -R 'ssv journal_inum 0' /dev/shared/db
	has_another
	run -1 on a holdfast package start db
	noted 'has another device'
	# The head of a btrfs on two devices.
	on a holdfast lock run db -- python3 -c 'import os; disk = os.open("/dev/shared/db", os.O_WRONLY | os.O_SYNC)
os.pwrite(disk, bytes(2048), 0); os.pwrite(disk, b"_BHRfS_M".ljust(72, b"\0") + bytes([2] + 7 * [0]), 0x10040)'
	has_another
	conf db /dev/shared/db 'takeover_proof all'
	on a cmapplyconf -f -P db.conf
	touch image
	conf image "$PWD/image"
	run -1 on a cmcheckconf -P image.conf
	[[ $output == *"through a loop device"* ]]
	conf db /dev/shared/db 'takeover_proof all' 'fs_mount_opt "-o loop"'
	run -1 on a cmcheckconf -P db.conf
	[[ $output == *"through a loop device"* ]]
	on a sh -c 'mknod /dev/shared/x b 60 0 && ln -s x /dev/shared/y'
	conf x /dev/shared/x
	conf y /dev/shared/y
	run -1 on a cmcheckconf -P x.conf -P y.conf
	[[ $output == *"/dev/shared/y is the same device as /dev/shared/x of package x"* ]]
	on a cmapplyconf -f -P x.conf
	run -1 on a cmcheckconf -P y.conf
	[[ $output == *"same device"* ]]
	on a cmcheckconf -P x.conf
	on a ln -s /dev/shared/x /run/link
	conf z /run/link
	run -1 on a cmcheckconf -P z.conf
	[[ $output == *"name it below /dev"* ]]
	conf z dev/shared/x
	run -1 on a cmcheckconf -P z.conf
	[[ $output == *"name it below /dev"* ]]
	run ! on a holdfast package add z --node a \
		--agent ocf:heartbeat:Filesystem,device=/run/link,directory=/run/z,fstype=ext4
	[[ $output == *"name it below /dev"* ]] || [ ! -d /usr/lib/ocf/resource.d/heartbeat ]
	sed -i /^fs_/d x.conf
	run -1 on a cmcheckconf -P y.conf -P x.conf
	[[ $output == *"same device"*"gives it up"* ]]
}

@test "S12: a halted node, and break-glass, know one disk under two names" {
	add() { on "$1" holdfast package add "$2" --set auto_run=no --set "fs_name=$3" --set "fs_directory=/run/$2" --set fs_type=ext4 "${@:4}"; }
	cluster 2 --packages --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	on a cmgetconf | grep -v GUARDED_DISK | install -m 600 /dev/stdin next.conf
	on a cmapplyconf -f -C "$PWD/next.conf"
	on b ln -s db /dev/shared/alias
	eventually on b cmhaltnode
	add a x /dev/shared/db
	run ! add a y /dev/shared/alias --node b
	[[ $output == *'on b, /dev/shared/alias is the same device'* ]]
	on b cmrunnode
	on a cmhaltnode
	on b holdfast package remove --yes x
	add b y /dev/shared/alias --node b
	eventually test -e "$NODES/b/state/packages/y.conf"
	on b cmhaltnode
	on a ln -s db /dev/shared/alias
	on b holdfast package break-glass -y y </dev/null
	run ! on a holdfast package break-glass -y x </dev/null
	[[ $output == *'package y still runs on b, with a file or guarded disks that this node does not have'* ]]
}

@test "S12: a second name that appears after the apply fails the start" {
	add() { on a holdfast package add "$1" --set auto_run=no --set "fs_name=$2" --set "fs_directory=/run/$1" --set fs_type=ext4; }
	cluster 2 --packages --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	on a cmgetconf | grep -v GUARDED_DISK | install -m 600 /dev/stdin next.conf
	on a cmapplyconf -f -C "$PWD/next.conf"
	add x /dev/shared/db
	on a mknod /dev/shared/alias b 60 0
	on b mknod /dev/shared/alias b 60 0
	add y /dev/shared/alias
	on b ln -sf db /dev/shared/alias
	run ! on a holdfast package start y --node b
	logged b '/dev/shared/alias is the same device as /dev/shared/db of package x'
	on a holdfast package start x --node a
	for node in a b; do on "$node" mkdir /run/link; done
	add z /run/link
	on b sh -c 'rmdir /run/link && ln -s /dev/shared/db /run/link'
	run ! on a holdfast package start z --node b
	logged b 'name it below /dev'
	on a cmhaltcl -f
	run ! on b holdfast package break-glass -y y </dev/null
	[[ $output == *'/dev/shared/alias is the same device as /dev/shared/db of package x'* ]]
}

@test "S12: a disk is known by its identifier, also if no node sees both of its names" {
	add() { on a holdfast package add "$1" --node "$2" --set auto_run=no --set "fs_name=/dev/shared/$1" --set "fs_directory=/run/$1"; }
	# disk NODE NAME MINOR WWID
	disk() { on "$1" sh -c "mknod /dev/shared/$2 b 60 $3 && mkdir /sys/dev/block/60:$3 && echo $4 >/sys/dev/block/60:$3/wwid"; }
	cluster 2 --packages --guard --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	for node in a b; do on "$node" sh -c 'mount -t tmpfs made-up /sys/dev/block && mount --mkdir -t tmpfs -o mode=755 own /dev/shared'; done
	disk a x 250 naa.6001405a
	disk b y 251 naa.6001405a
	add x a
	run ! add y b
	[[ $output == *'on b, /dev/shared/y is the same device as /dev/shared/x of package x on a (naa.6001405a)'* ]]
	on a mkdir /sys/dev/block/60:251
	run ! on b holdfast package add raw --node b --disk /dev/shared/y -- sleep 900
	[[ $output == *'package x uses that disk, as /dev/shared/x on a'* ]]
	# A volume on a multipath map of NVMe, and a LUKS mapping of one of its paths.
	mapped() { on "$1" sh -c "mknod /dev/shared/$2 b 60 $3 && cd /sys/dev/block && mkdir -p 60:$3/dm 60:$3/slaves/x &&
		echo $4 >60:$3/dm/uuid && echo 60:$5 >60:$3/slaves/x/dev"; }
	disk a path 240 eui.0025385b
	disk b path 240 eui.0025385b
	mapped a map 241 mpath-eui.0025385b 240
	mapped a volume 242 LVM-abc 241
	mapped b secret 241 CRYPT-LUKS2-abc 240
	add volume a
	run ! add secret b
	[[ $output == *'/dev/shared/secret is the same device as /dev/shared/volume'* ]]
	on a holdfast package remove --yes volume
	add secret b
	run ! add volume a
	[[ $output == *'/dev/shared/volume is the same device as /dev/shared/secret'* ]]
	# Local disks of virtual machines have the same serial numbers, and the same device numbers.
	disk a local_a 252 t10.ATA_QM00001
	disk b local_b 252 t10.ATA_QM00001
	add local_a a
	add local_b b
	disk b lun 253 "$(on a holdfast lock status --json | jq -r '.guards[0].disks[0].id')"
	run ! add lun b
	[[ $output == *'/dev/shared/lun is guarded for db, as iscsi://'* ]]
	on a cmgetconf | install -m 600 /dev/stdin first.conf
	grep -v GUARDED_DISK first.conf | install -m 600 /dev/stdin next.conf
	on a cmapplyconf -f -C "$PWD/next.conf"
	add lun b
	run ! on a cmapplyconf -f -C "$PWD/first.conf"
	[[ $output == *'GUARDED_DISK db: package lun uses that disk'* ]]
	nodes stop b packaged
	printf '%s\n' 'package_name z' 'node_name a' 'fs_name /dev/shared/z' 'fs_directory /run/z' >z.conf
	disk a z 254 naa.6001405b
	run -1 on a cmcheckconf -P z.conf
	[[ $output == *'b does not tell which disk'* ]]
}

@test "the label of a guarded disk on another package's disk holds up no start" {
	cluster 2 --packages --shared db --shared other --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	on a holdfast lock run db -- e2label /dev/shared/db orders
	on b blockdev --flushbufs /dev/shared/db
	SOURCE=LABEL=orders db_add
	runs_on a
	on b holdfast package add other --node b --set fs_name=/dev/shared/other --set fs_directory=/run/other --set fs_type=ext4
	on b mount --mkdir -t tmpfs -o mode=755 links /dev/disk/by-label
	on b ln -s /dev/shared/other /dev/disk/by-label/orders
	on b holdfast package move db b
}

@test "S12: an apply is refused if another package has got a device during its question" {
	cluster 2 --packages --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	for node in a b; do on "$node" mknod /dev/shared/x b 60 0 && on "$node" ln -s x /dev/shared/y; done
	for name in x y; do printf '%s\n' "package_name $name" 'auto_run no' "fs_name /dev/shared/$name" "fs_directory /run/$name" >$name.conf; done
	{ asked y/n && on a cmapplyconf -f -P x.conf >&2 && echo y; } |
		typed_into b 'cmapplyconf -P y.conf'
	grep 'have changed since the check' said
}

@test "S12: a guard and a package that are applied during each other's question get no disk together" {
	cluster 2 --packages --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	on a cmgetconf | install -m 600 /dev/stdin guard.conf
	grep -v GUARDED_DISK guard.conf | install -m 600 /dev/stdin next.conf
	on a cmapplyconf -f -C "$PWD/next.conf"
	on b ln -s db /dev/shared/own
	printf '%s\n' 'package_name x' 'node_name b' 'auto_run no' 'fs_name /dev/shared/own' 'fs_directory /run/x' >x.conf
	{ asked y/n && on b cmapplyconf -f -P x.conf >&2 && echo y; } | typed_into a "cmapplyconf -C $PWD/guard.conf"
	grep 'package x uses that disk' said
	on b holdfast package remove --yes x
	rm said
	{ asked y/n && on a cmapplyconf -f -C "$PWD/guard.conf" >&2 && echo y; } | typed_into b 'cmapplyconf -P x.conf'
	grep 'have changed since the check' said
}

@test "a package that has lost its guard waits for a lockd that still has it" {
	cluster 2 --packages --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	on a mount --bind /bin/false "$HOLDFAST_BIN/lockd"
	on a cmgetconf | grep -v GUARDED_DISK | install -m 600 /dev/stdin next.conf
	on a cmapplyconf -f -C "$PWD/next.conf"
	db_add
	noted 'could not restart for them yet|cannot be had'
	run ! grep 'cannot be had' db.log
	on a umount -l "$HOLDFAST_BIN/lockd"
	runs_on a
}

@test "S5: no guard takes the disk of another package" {
	cluster 2 --packages --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	on a cmgetconf | grep -v GUARDED_DISK | install -m 600 /dev/stdin next.conf
	on a cmapplyconf -f -C "$PWD/next.conf"
	db_add
	runs_on a
	for node in a b; do on "$node" ln -s db /dev/shared/alias; done
	for disk in db alias; do
		run ! on b holdfast package add raw --node b --disk "/dev/shared/$disk" -- sleep 900
		[[ $output == *'package db uses that disk'* ]]
		on a holdfast package stop db
	done
	on a holdfast package remove --yes db
	on a holdfast package add one --disk /dev/shared/db -- sleep 900
	run ! on a holdfast package add two --disk /dev/shared/alias -- sleep 900
	[[ $output == *'is the same disk as'* ]]
	on a sh -c 'mknod /dev/shared/second b $(stat -Lc "%Hr %Lr" /dev/shared/db)'
	run ! on a holdfast package add two --disk /dev/shared/second -- sleep 900
	[[ $output == *'is the same disk as'* ]]
}

@test "S5: break-glass takes no guarded disk on which another package runs by now" {
	cluster 2 --packages --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	on a holdfast package add db --set auto_run=no -- sleep 900
	eventually test -e "$NODES/a/state/packages/db.conf"
	eventually on a cmhaltnode
	on b holdfast package remove --yes db
	on b cmgetconf | grep -v GUARDED_DISK | install -m 600 /dev/stdin next.conf
	on b cmapplyconf -f -C "$PWD/next.conf"
	on b holdfast package add new --node b --set fs_name=/dev/shared/db --set fs_directory=/run/new --set fs_type=ext4
	on b cmhaltnode -d
	run ! on a holdfast package break-glass -y db </dev/null
	[[ $output == *'package new still runs on b, with a file or guarded disks that this node does not have'* ]]
}

# a has db with one guarded disk, and is halted. The cluster file gets this change from sed, and b halts too.
guards_change_behind_a() {
	cluster 2 --packages --shared db --shared other --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	on a holdfast package add db --set auto_run=no -- sleep 900
	on a holdfast package add web --node b -- sleep 901
	eventually test -e "$NODES/a/state/packages/web.conf"
	eventually on a cmhaltnode
	on b cmgetconf | sed "$1" | install -m 600 /dev/stdin next.conf
	on b cmapplyconf -f -C "$PWD/next.conf"
}

@test "S5, S10: a copy by hand with other guarded disks holds up all starts, and frees just those that it took" {
	guards_change_behind_a 's/GUARDED_DISK other/GUARDED_DISK db/'
	on b cmhaltnode -f
	on a holdfast package break-glass -y --trust-disks db </dev/null
	on b cmruncl --timeout 120
	logged b 'nothing starts on b: package db runs by hand on a'
	run ! on b pgrep -xf 'sleep 901'
	# The next keeper finds the newer cluster file.
	on a pkill -KILL -x holdfast-keeper
	eventually on a sh -c '! pgrep -r R,S,D -x holdfast-keeper'
	on a holdfast package give-back --stop db
	eventually on b holdfast package start db --node b
	on b holdfast package move db a
	nodes is a '.quorate and (.ejected | not)'
}

@test "S5: break-glass starts nothing beside a package whose guarded disks it does not know" {
	guards_change_behind_a '/GUARDED_DISK other/d'
	on b holdfast package stop web
	on b cmgetconf | sed 's/GUARDED_DISK db/GUARDED_DISK web/' | install -m 600 /dev/stdin next.conf
	on b cmapplyconf -f -C "$PWD/next.conf"
	eventually on b holdfast package start web
	on b cmhaltnode -d
	run ! on a holdfast package break-glass -y db </dev/null
	[[ $output == *'package web still runs on b, with a file or guarded disks'* ]]
}

@test "a service on the bare disk finds no stale cache, and leaves no dirty page when it stops by hand" {
	cat >bare.py <<-EOF
		import ctypes, os, socket, time
		libc = ctypes.CDLL(None, use_errno=True)
		libc.syscall(425, 1, None)
		print(ctypes.get_errno(), file=open("$PWD/io_uring", "w"), flush=True)
		disk, name = os.open("/dev/shared/db", os.O_RDWR), socket.gethostname()
		found = os.pread(disk, 1, 512).decode().strip("\0")
		os.pwrite(disk, name.encode(), 512)
		print(name, "finds", found or "nothing", file=open("$PWD/story", "a"), flush=True)
		time.sleep(600)
	EOF
	cluster 2 --packages --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	on b dd if=/dev/shared/db of=/dev/null count=8
	on a holdfast package add db --node a --node b -- /usr/bin/python3 -S "$PWD/bare.py"
	eventually story_is 'a finds nothing'
	[ "$(<io_uring)" = 38 ] # S11: ENOSYS
	on a holdfast package move db b
	eventually story_is 'a finds nothing,b finds a'
	on a cmhaltcl -f
	on a holdfast package break-glass -y db </dev/null
	eventually story_is 'a finds nothing,b finds a,a finds b'
	on a holdfast package give-back --stop db
	[ "$(dd if="$NODES/db.shared" bs=1 skip=512 count=1 status=none)" = a ]
}

# maps NODE: a reader there keeps the first page of the disk
maps() {
	on "$1" setsid -f python3 -c 'import mmap, os, time
kept = mmap.mmap(os.open("/dev/shared/db", 0), 4096, prot=mmap.PROT_READ); print(kept[0], flush=True); time.sleep(600)' &>"mapped.$1"
	eventually grep -x 0 "mapped.$1"
}

@test "a dependant on the bare disk finds no stale cache and no io_uring, and ends before the release" {
	cat >bare.py <<-EOF
		import ctypes, os, signal, socket, time
		ctypes.CDLL(None, use_errno=True).syscall(425, 1, None)
		print(ctypes.get_errno(), file=open("$PWD/io_uring", "w"), flush=True)
		disk, name = os.open("/dev/shared/db", os.O_RDWR), socket.gethostname()
		signal.signal(signal.SIGTERM, lambda *_: (time.sleep(1), os.pwrite(disk, name.encode(), 512), os._exit(0)))
		print(name, "finds", os.pread(disk, 1, 512).decode().strip("\0") or "nothing", file=open("$PWD/story", "a"), flush=True)
		time.sleep(600)
	EOF
	cluster 2 --packages --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	maps b
	printf '%s\n' 'package_name db' 'node_name a' 'node_name b' 'successor_halt_timeout 0.1' >db.conf
	printf '%s\n' 'package_name app' 'node_name a' 'node_name b' 'dependency_name db' 'dependency_condition db = up' \
		'dependency_location same_node' 'service_name bare' "service_cmd \"exec /usr/bin/python3 -S $PWD/bare.py\"" >app.conf
	must a package-apply "\"texts\":[$(jq -Rs . db.conf),$(jq -Rs . app.conf)]"
	eventually story_is 'a finds nothing'
	[ "$(<io_uring)" = 38 ] # S11: ENOSYS
	on a holdfast package move db b
	eventually story_is 'a finds nothing,b finds a'
	maps a
	on a cmhaltcl -f
	run -1 on a holdfast package break-glass -y app
	[[ $output == *'app needs db here, which has guarded disks'* ]]
	for name in db app; do on a holdfast package break-glass -y $name </dev/null; done
	eventually story_is 'a finds nothing,b finds a,a finds b'
}

@test "S11: a lock is not released under an indirect dependant, whatever successor_halt_timeout says" {
	cluster 2 --packages --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	on a holdfast package add db --node a -- sleep 1000
	on a holdfast package add lower --node a --set dependency_name=d --set 'dependency_condition=db = up' -- sleep 1000
	on a holdfast package add middle --node a --set dependency_name=d --set 'dependency_condition=lower = up' \
		--set successor_halt_timeout=0 -- sleep 1000
	on a holdfast package add top --node a --set dependency_name=d --set 'dependency_condition=middle = up' -- \
		sh -c "trap 'sleep 2; exit' TERM; touch $PWD/ready; while :; do sleep 1; done"
	eventually test -e ready
	on a holdfast package stop --with-dependants db
	[ "$(sed -nE 's/.*a: clusterd: package (.*) has stopped.*/\1/p' "$NODES/log" | paste -sd,)" = top,middle,lower,db ]
}

@test "a node that stands still is ejected with one drain, and its writes fail" {
	cluster 2 --packages --shared db --watchdog none
	db_add
	runs_on a
	on a sh -c 'kill -STOP $(pidof holdfast-keeper packaged lockd clusterd) || true'
	runs_on b
	eventually grep -q 'a refused' story
	nothing_is_lost b
	is_excluded b a
	# After an exclusion (terms 2 and 3) the disk needs no drain any more.
	[[ $(grep -A1 'won in term' db.log | tail -n 2) =~ term\ 2.*drained|term\ 4.*reserved ]]
}

@test "S5: no takeover while tgtd still has a write of the former holder" {
	NODES_TGTD_PRELOAD=$HOLDFAST_BUILD/tests/held_write.so cluster 2 --packages --shared db --watchdog 60
	db_add
	runs_on a
	[ "$(on a sh -c 'cat /run/shared/.device-*/scsi_disk/1/max_write_same_blocks')" = 0 ]
	chmod +t "$NODES/db.shared"
	eventually test -x "$NODES/db.shared"
	nodes power off a
	says_why() { [[ $(on b holdfast package why db) == *'tgtd has not ended an earlier command'* ]]; }
	eventually says_why
	story_is 'a starts'
	chmod -x "$NODES/db.shared"
	runs_on b
	nothing_is_lost b
	doctor_warns() { [[ $(on b holdfast disk doctor /dev/shared/db 2>&1) == *'lets nobody await them'* ]]; }
	run ! doctor_warns
	# S1: a session that cannot be read is still one.
	on b sh -c 'rm /run/shared/.device-*/../../iscsi_session/*/targetname'
	run ! doctor_warns
	on b sh -c 'rm /run/shared/.device-*'
	doctor_warns
}

@test "a package that is frozen stops when its node learns that the others have gone on" {
	cluster 2 --packages --shared db --watchdog none --set 'MEMBER_TIMEOUT 5s' --set 'NO_QUORUM_POLICY freeze'
	# It has no lock, so lockd does not end it.
	must a package-apply '"texts":["package_name web\nnode_name a\nservice_name s\nservice_cmd \"/bin/sleep 1078\""]'
	eventually on a pgrep -xf '/bin/sleep 1078'
	on a sh -c 'kill -STOP $(pidof lockd clusterd)'
	members b
	on a sh -c 'kill -CONT $(pidof lockd clusterd)'
	eventually on a sh -c '! pgrep -xf "/bin/sleep 1078"'
}

@test "a detached package keeps its disk through the loss of another node" {
	cluster 3 --packages --shared db --watchdog none
	db_add
	runs_on a
	must a pause '"node":"a","paused":true'
	must a package-detach
	nodes stop a
	members b c
	nodes power off c
	is_excluded b c
	run ! on b holdfast lock run --wait 0 db -- true
	[[ $output == *'runs detached on a'* ]]
	is_shut_out b
	writes a
	nodes start a
	runs_on a
	holds_lock a
	story_is 'a starts'
	must a package-move '"name":"db"'
	runs_on b
	nodes is a '.ejected == false'
}

@test "a start by hand ejects a detached package for good, and is given back without a failed write" {
	cluster 2 --packages --shared db --watchdog none
	db_add
	runs_on a
	must a package-detach
	nodes stop a
	nodes stop b
	mv "$NODES/lock.disk" away.disk
	on b holdfast package break-glass -y db <<<$'same disks\na'
	on b holdfast package give-back --stop db
	on b holdfast package break-glass -y db <<<$'same disks\na'
	writes b
	eventually grep -q 'a refused' story
	mv away.disk "$NODES/lock.disk"
	: >story
	nodes start b
	eventually on b holdfast lock show db
	must b override '"declared_off":["a"]'
	members b
	[[ $(nodes ask b exclude '"name":"db","node":"a","epoch":1') == *'"excluded"'* ]]
	eventually must b package-forget '"name":"db","node":"a"'
	eventually on b holdfast package give-back db
	eventually holds_lock b
	nodes start a
	await a .ejected
	nodes stop a
	run ! on a lockd --by-hand take db
	sed -i 's/GUARDED_DISK db/GUARDED_DISK renamed/' "$NODES/a/state/cluster.conf"
	run ! on a lockd --by-hand take renamed
	[[ $output == *'was ejected from it'* ]]
	runs_on b
	story_is ''
	nothing_is_lost b
}

# The disk of db has the name /run/name on each node.
named_disk_runs() {
	cluster 2 --packages --shared db --shared other --watchdog 5
	on a ln -s shared/db /run/name
	on b ln -s shared/db /run/name
	must a apply "\"text\":$(sed '/GUARDED_DISK other/d; s|/dev/shared/db|/run/name|' "$NODES/cluster.conf" | jq -Rs .)"
	eventually guards_name a
	eventually guards_name b
	SOURCE=/run/name db_add
	runs_on a
}

# packaged refuses the move, or, if it has not heard of that yet, lockd refuses the disks.
move_is_misled() {
	run ! on a holdfast package move db b
	[[ $output == *'lockd on b does not reach'* ]] || grep -q 'lead to other disks here' db.log
}

@test "S10: the stop of a detached copy that was ejected meanwhile does not make its machine clean" {
	cluster 2 --packages --shared db --watchdog none
	db_add
	runs_on a
	must a package-detach
	nodes stop a
	nodes stop b
	on b lockd --by-hand take db
	on a lockd --by-hand release db
	on b lockd --by-hand release db
	run ! on a lockd --by-hand take db
	[[ $output == *'was ejected'* ]]
}

@test "S12: a name that leads to another disk starts nothing there, until the lock is broken" {
	named_disk_runs
	eventually could_eject b
	run ! on b holdfast lock run db -- true
	[[ $output == *'its package holds it'* ]]
	on b ln -sfn shared/other /run/name
	eventually status_says b 'than the one that lockd has open'
	nodes restart b lockd
	eventually says_other_disks b
	eventually move_is_misled
	runs_on a
	story_is 'a starts,a starts'
	on a holdfast package stop db
	on b holdfast lock break db
	on b holdfast package start db -n b
	runs_on b
}

@test "S12: nor do two disks that have each other's names" {
	cluster 2 --packages --shared db --shared other --watchdog 5
	for node in a b; do on $node ln -s shared/db /run/name; on $node ln -s shared/other /run/second; done
	must a apply "\"text\":$(sed 's|/dev/shared/db|/run/name|; s|other /dev/shared/other|db /run/second|' "$NODES/cluster.conf" | jq -Rs .)"
	eventually guards_name a
	eventually guards_name b
	SOURCE=/run/name db_add
	runs_on a
	on b ln -sfn shared/other /run/name
	on b ln -sfn shared/db /run/second
	nodes restart b lockd
	eventually says_other_disks b
	move_is_misled
}

@test "a dead disk is replaced without a reset of the node that held it" {
	named_disk_runs
	eventually nodes room tgtadm --lld iscsi --tid 252 --mode logicalunit --op delete --lun 2
	on a holdfast package stop db || true
	for node in a b; do on $node ln -sfn shared/other /run/name; nodes restart $node lockd; done
	eventually on b sh -c 'holdfast lock break db | grep broken'
	eventually on b holdfast package start db -n b
	writes b
	members a b
	eventually on b holdfast package move db a
	writes a
}

# No process has a descriptor that is on its way through a socket.
mount_pin() {
	on a /usr/bin/python3 -Sc 'if True:
		import os, socket, time
		ends, file = socket.socketpair(), os.open("/run/db", os.O_RDONLY)
		socket.send_fds(ends[0], [b"."], [file])
		os.close(file)
		os.fork() or time.sleep(600)' &>/dev/null
}

@test "a mount that cannot be ended loses its disk" {
	cluster 2 --packages --shared db --watchdog none --set 'MEMBER_TIMEOUT 5s'
	db_add 'halt_script_timeout 2' 'fs_umount_retry_count 0'
	runs_on a
	mount_pin
	must a package-move '"name":"db"'
	runs_on b
	await a .ejected
	on b holdfast pr keys --json /dev/shared/db | jq -se 'map(select(.kind == "key").key[10:14]) == ["0002"]'
	nothing_is_lost b
}

@test "S5: a package whose lost copy is not proven to have ended cannot be removed" {
	cluster 2 --packages --shared db --watchdog none --set 'MEMBER_TIMEOUT 5s'
	db_add 'takeover_proof all'
	runs_on a
	nodes power off a
	eventually db_says b '.nodes[0].state == "lost"'
	must b package-stop '"name":"db"'
	[[ $(nodes ask b package-delete '"name":"db"') == *'is not halted'* ]]
}

@test "a node that loses its storage gives the package up, but not while all have lost it" {
	cluster 2 --packages --shared db --watchdog 60
	db_add 'disk_timeout 2'
	runs_on a
	nodes away data b
	eventually db_says a '.nodes[1].lacks == "disk"'
	nodes away data a
	await a .unreached.db
	status_says b 'it does not reach a guarded disk of db'
	beats_pass a 20
	db_says a '.state == "running" and .on == ["a"] and .nodes[0].lacks == null'
	nodes back data b
	runs_on b
	noted 'takes the disks away'
	nothing_is_lost b
}

@test "a node that loses all storage stops its package, and waives the lock" {
	# No block device: a blkid of another suite could read it, and the flush of the release would hang behind that.
	cluster 2 --packages --guard --lock tgtd --watchdog 60
	on a holdfast package add db --set disk_timeout=2 -- sleep 1000
	nodes away lock a
	nodes away data a
	logged a 'package db has stopped on a'
	logged b 'package db runs on b'
	members a b
}

@test "S8: a node without the lock disk waives only what has ended, and is not ejected" {
	cluster 2 --packages --shared db --lock tgtd --watchdog 60
	db_add
	runs_on a
	on a setsid --fork holdfast lock run web -- sh -c ': >began; exec sleep 600' &>/dev/null 3>&-
	eventually test -e began
	nodes away lock a
	await a '.unreached["*"]'
	nodes ask a waive '"names":["db","web","other",1]' | jq -e '.names == ["other"]'
	nodes restart a lockd
	eventually is_done a waive
	nodes ask a waive '"names":["db"]' | jq -e '.names == []'
	on a cmhaltpkg db
	on b cmrunpkg -n b db
	runs_on b
	nodes back lock a
	eventually on a holdfast package move db a
	runs_on a
	nothing_is_lost a
	run ! grep 'was ejected' "$NODES/log"
}

@test "S11: a disk that cannot reserve is not taken from what does not stop" {
	truncate -s 1M plain
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 5s' --set "GUARDED_DISK db $PWD/plain"
	printf '%s\n' '#!/bin/sh' 'case $1 in start) touch /run/on ;; stop) [ ! -e /run/on ] ;; monitor) [ -e /run/on ] || exit 7 ;; esac' >vm
	chmod 755 vm
	on a holdfast package add db --node a --node b --set "script_log_file=$PWD/db.log" --agent "ocf:$PWD/vm" --set agent_disks_only=yes
	must a package-move '"name":"db"'
	noted 'takes the disks away'
	noted 'no reservation can keep'
	run ! grep 'is halted' db.log
}

@test "S11: at the end of the lease the lock waits for the keeper; without reservations its release is no proof" {
	truncate -s 1M plain
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 5s' --set 'STOP_TIMEOUT 20s' --set "GUARDED_DISK db $PWD/plain"
	on a holdfast package add db --node b --node a --set "script_log_file=$PWD/db.log" --set external_script=/usr/bin/true -- sleep 900
	on b sh -c 'kill -STOP $(pidof holdfast-keeper packaged)'
	nodes cut a b
	logged b 'lock db: its command is being killed'
	eventually eval '! on b pgrep -xf "sleep 900"'
	for _ in 1 2 3 4 5; do sleep 0.2 && holds_lock b; done
	on b sh -c 'kill -CONT $(pidof holdfast-keeper packaged)'
	noted 'won in term 3; proof: release'
	noted 'true waits for proof that the former node runs nothing'
	# The next lockd cannot tell what the disk can do.
	mv plain away
	nodes restart a lockd
	logged a 'lock db: taken over from a former lockd'
	eventually holds_lock a
	for _ in 1 2 3 4 5; do sleep 0.2 && db_says a '.state != "running"'; done
	[ "$(grep -c 'true: start$' db.log)" = 1 ]
}

@test "a stop of lockd lets a package and its dependant save their data" {
	cluster 2 --packages --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	db_add 'service_name saver' "service_cmd \"trap 'echo db >>$PWD/saved; exit' TERM; sleep 900 & wait\""
	runs_on a
	# Its save outlasts the five seconds that a command has.
	on a holdfast package add web --node b --set dependency_name=d --set 'dependency_condition=db = up' \
		--set dependency_location=any_node -- sh -c "trap 'sleep 6; echo web >>$PWD/saved; exit' TERM; sleep 900 & wait"
	nodes restart a lockd
	logged a 'lock db: taken over from a former lockd'
	eventually holds_lock a
	nodes signal TERM a lockd
	logged a 'lockd: left'
	runs_on b
	[ "$(xargs <saved)" = 'web db' ]
}

@test "S4: a lockd that waits for a package in its stop still kills it when the lease ends" {
	truncate -s 1M plain
	cluster 3 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 5s' --set 'STOP_TIMEOUT 20s' --set "GUARDED_DISK db $PWD/plain"
	on a holdfast package add db --node b --node a --set "script_log_file=$PWD/db.log" -- sleep 900
	on b sh -c 'kill -STOP $(pidof holdfast-keeper packaged)'
	nodes signal TERM b lockd
	logged b 'still stopping'
	nodes cut a b
	nodes cut c b
	logged b 'asked to end .th'
	logged b 'lock db: its command is being killed'
}

@test "lockd can stop while packaged is away" {
	cluster 2 --packages --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	db_add
	runs_on a
	nodes kill a packaged
	nodes signal TERM a lockd
	logged a 'lockd: left'
	nodes start a packaged
	runs_on b
	nothing_is_lost b
}

@test "whoever holds the lock of mount's own table delays no package" {
	cluster 2 --packages --shared db --watchdog 60
	on a mkdir -p /run/mount
	on a setsid --fork flock /run/mount/utab.lock sh -c ': >held; exec sleep 600' &>/dev/null 3>&-
	eventually test -e held
	db_add 'fs_mount_opt _netdev'
	runs_on a
	on a holdfast package stop db
}

@test "no command gets the lock of a package that has started before there was a lock disk" {
	cluster 1 --packages --lock none --watchdog 60 --set 'MEMBER_TIMEOUT 3s'
	on a holdfast package add db --fs none:/run/db:tmpfs -- sleep 900
	on a cmgetconf next.conf
	sed -i "1a CLUSTER_LOCK_LUN $NODES/lock.disk" next.conf
	on a cmapplyconf -f -C next.conf &
	logged a 'has the new configuration'
	nodes start a lockd
	wait $!
	is_refused() { [[ $(on a holdfast lock run --wait 5 db -- touch ran 2>&1) == *'it is running on a'* || -e ran ]]; }
	eventually is_refused
	[ ! -e ran ]
	on a holdfast package stop db
	on a holdfast lock run db -- true
}

@test "status tells of a disk that is mounted on the standby too" {
	cluster 2 --packages --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 3s'
	db_add
	runs_on a
	run ! status_says a 'outside the cluster'
	on b mount --mkdir -o ro,noload /dev/shared/db /run/stray
	eventually status_says a 'its disk /dev/shared/db is mounted on b too'
}

@test "status tells of a standby without room, and a start there costs no node" {
	cluster 2 --packages
	on a holdfast package add db --node a --node b --set node_fail_fast_enabled=yes -- sleep 900
	on b mount -t tmpfs -o size=64k,mode=711 small /run/holdfast/packages
	run -1 on a holdfast status
	[[ $output == *'no room for a package'*'on b: see df'* ]]
	run ! on a holdfast package move db b
	eventually db_says a '.state == "running" and .on == ["a"] and .nodes[1].failure == "start here"'
	run ! grep 'resets itself' "$NODES/log"
}

@test "a detached package is attached though /run has filled up" {
	cluster 2 --packages --watchdog 60
	on a cmhaltnode
	nodes stop a
	on a mount -t tmpfs -o size=8m,mode=755 small /run/holdfast
	nodes start a
	on a cmrunnode
	eventually on a holdfast package add db --node a --node b --address=10.13.1.5{0..5} -- sleep 900
	eventually db_says b '.on == ["a"] and .settled'
	service=$(on a pgrep -xf 'sleep 900')
	on a cmhaltnode -d
	run ! on a sh -c 'cat /dev/zero >/run/holdfast/fill'
	on a cmrunnode
	eventually db_says b '.state == "running" and .settled'
	[ "$(on a pgrep -xf 'sleep 900')" = "$service" ]
	# S5: each has a lifetime again.
	[ "$(on a ip -o -4 address show dynamic to 10.13.1.48/29 | wc -l)" = 6 ]
}

@test "a daemon without room for its socket ends so that systemd tries again" {
	cluster 2 --packages
	nodes kill b packaged
	on b mount --mkdir -t tmpfs -o nr_inodes=1,mode=711 small /run/small
	run -1 on b env HOLDFAST_PACKAGED_SOCKET=/run/small/p.sock timeout 20 packaged
	[[ $output == *'p.sock: No space left'* ]]
}

# The guard has a name of its own. The command waits until the daemons have restarted.
only_db_is_guarded() {
	cluster 2 --packages --shared db --shared other --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	for node in a b; do on "$node" ln -s db /dev/shared/guard; done
	sed '/GUARDED_DISK other/d; s|/dev/shared/db|/dev/shared/guard|' "$NODES/cluster.conf" | install -m 600 /dev/stdin new.conf
	on a cmapplyconf -f -C "$PWD/new.conf"
}

# A real machine has one for each disk.
device_node_make() { on "$1" sh -c 'at=/dev/loop$(stat -Lc %Lr /dev/shared/db); touch $at; mount --bind /dev/shared/db $at'; }

mark_has_followed() { on a sh -c 'readlink /run/holdfast/packages/db/taken.[01]' | grep -q "^$(on a stat -Lc %Hr:%Lr /dev/shared/other) "; }

# mount_follows OPTION...: the admin mounts another disk under the package's name. It gets a user that no node sees.
mount_follows() {
	only_db_is_guarded
	device_node_make a
	on a ln -s /dev/shared/db /dev/shared/name
	on a holdfast package add db --node a "$@" --set halt_failure_policy=block --set fs_umount_retry_count=0 \
		--set "script_log_file=$PWD/db.log" -- tail -f "$PWD/story"
	on a holdfast package maintain db
	on a sh -ec 'umount /run/db; ln -sfn other /dev/shared/name; mount /dev/shared/name /run/db; truncate -s 1M /run/db/image'
	on a holdfast package maintain --off db
	eventually mark_has_followed
	exec {user}<"/proc/$(pgrep -nf "tail -f $PWD/story")/root/run/db/image"
}

is_blocked_with_its_disks() {
	eventually db_says a '.nodes[0].state == "blocked" or .nodes[0].revoked'
	[ -z "${user-}" ] || exec {user}<&-
	! grep 'takes the disks away' db.log
}

@test "S5: no guarded disk is taken away in place of the one that is mounted, also if it has lost its name" {
	mount_follows --fs /dev/shared/name:/run/db
	on a rm /dev/shared/guard
	must a package-stop '"name":"db"'
	is_blocked_with_its_disks
}

@test "S5: nor for the agent Filesystem" {
	[ -x /usr/lib/ocf/resource.d/heartbeat/Filesystem ] || skip "needs resource-agents"
	mount_follows --agent ocf:heartbeat:Filesystem,device=/dev/shared/name,directory=/run/db,fstype=ext4 --set agent_halt_timeout=2 --set agent_monitor_interval=0.2
	must a package-stop '"name":"db"'
	is_blocked_with_its_disks
}

@test "S5: nor by a keeper that takes up such a stop" {
	mount_follows --fs scratch:/run/scratch:tmpfs --fs /dev/shared/name:/run/db
	on a setsid -f sh -c 'cd /run/scratch; trap "" TERM; exec sleep 900' &>/dev/null 3>&- {user}<&-
	on a ln -sfn db /dev/shared/name
	must a package-stop '"name":"db"'
	noted 'scratch: stop'
	on a kill -KILL "$(keeper_of a db)"
	is_blocked_with_its_disks
}

@test "S5: nor from an agent that may act beyond them" {
	cluster 2 --packages --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 5s'
	printf '%s\n' '#!/bin/sh' 'case $1 in start) touch /run/on ;; stop) [ ! -e /run/on ] ;; monitor) [ -e /run/on ] || exit 7 ;; esac' >vm
	chmod 755 vm
	on a holdfast package add db --node a --set halt_failure_policy=block --set "script_log_file=$PWD/db.log" --agent "ocf:$PWD/vm"
	must a package-stop '"name":"db"'
	is_blocked_with_its_disks
}

@test "S12: a dependant does not start on a copy of the disk that its base guards" {
	only_db_is_guarded
	dd if="$NODES/db.shared" of="$NODES/other.shared" bs=1M conv=notrunc,sparse
	on a holdfast package add db --node a -- sleep 900
	run ! on a holdfast package add web --node a --set dependency_name=d --set 'dependency_condition=db = up' --fs /dev/shared/other:/run/db
	logged a 'is a copy of the guarded'
}

@test "S6: break-glass makes its key for the lock disk in force, whatever the times of files" {
	cluster 2 --packages --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 3s'
	eventually on a holdfast lock run x -- true
	touch -c -d '+1 hour' "$NODES"/?/state/lockd-*
	install -m 600 /dev/null second.disk
	truncate -r "$NODES/lock.disk" second.disk
	on a cmgetconf | sed "s|^CLUSTER_LOCK_LUN.*|CLUSTER_LOCK_LUN $PWD/second.disk|" | install -m 600 /dev/stdin new.conf
	eventually on a cmapplyconf -f -C "$PWD/new.conf"
	db_add
	runs_on a
	nodes stop b
	nodes power off a
	on b holdfast package break-glass -y db <<<$'same disks\na'
	writes b
}

# guest_add: db is an agent whose guest runs outside any control group, and does not stop
guest_add() {
	printf '%s\n' '#!/bin/sh' 'case $1 in start) touch /run/on ;; stop) [ ! -e /run/on ] ;; monitor) [ -e /run/on ] || exit 7 ;; esac' >guest
	chmod 755 guest
	on a holdfast package add db --node a --node b --set "script_log_file=$PWD/db.log" --agent "ocf:$PWD/guest" --set agent_disks_only=yes
}

@test "S11: a copy that has given up its disks fails each stop, and a rival waits for its reboot" {
	cluster 2 --packages --shared db --watchdog none --set 'MEMBER_TIMEOUT 5s'
	guest_add
	run -1 on b holdfast package stop db
	await a .ejected
	run -1 on b holdfast package stop db
	status_says b 'has given up its disks'
	[[ $(on b holdfast package list) == *'may still run on a'* ]]
	run ! on b holdfast lock run --wait 0 db -- true
	[[ $output == *'may still run on a'* ]]
	[[ $(revoke_ask) == *'"revoked"'* ]]
	must b package-apply '"texts":["package_name rival\nnode_name b\npriority 10\ndependency_name d\ndependency_condition db = down\ndependency_location all_nodes\n"]'
	run on b holdfast package why rival
	[[ $output == *'db may still run on a'* ]]
	[ "$(nodes ask b package-leftovers '"name":"db"' | jq .nodes)" = 1 ]
	on b cmgetconf | sed '/^GUARDED_DISK/s/db/other/' | install -m 600 /dev/stdin unguarded.conf
	run ! on b cmapplyconf -f -C unguarded.conf
	[[ $output == *'left something'* ]]
	on b holdfast package show --file db | sed /agent_disks_only/d | install -m 600 /dev/stdin db.conf
	run ! on b holdfast package add --replace db.conf
	[[ $output == *'cannot change'* ]]
	nodes power off a
	nodes power on a
	on b holdfast package start -t 120 rival
	on b holdfast package stop db
}

@test "such a stop does not wait for the start of that rival" {
	cluster 2 --packages --shared db --watchdog none --set 'MEMBER_TIMEOUT 5s'
	guest_add
	must b package-apply '"texts":["package_name rival\nnode_name b\ndependency_name d\ndependency_condition db = down\ndependency_location all_nodes\n"]'
	run -1 on b holdfast package stop -t 40 db
	[[ $output == *'may still run on a'* && $output != *'waited in vain'* ]]
}

@test "S11: a stop fails too if only a mount by hand keeps the disk" {
	cluster 2 --packages --shared db --watchdog none --set 'MEMBER_TIMEOUT 5s'
	on a holdfast package add db -- sleep 900
	on a mount --mkdir /dev/shared/db /run/db
	mount_pin
	run -1 on b holdfast package stop db
	db_says b '.nodes[0].revoked'
}

@test "S11: under takeover_proof all it waits itself, until the admin's word" {
	cluster 2 --packages --shared db --watchdog none --set 'MEMBER_TIMEOUT 5s'
	guest_add
	on a holdfast package show --file db | sed '/^takeover_proof/d; /^package_name/a takeover_proof all' | install -m 600 /dev/stdin db.conf
	on a holdfast package add --replace db.conf
	must b package-move '"name":"db"'
	await a .ejected
	eventually db_says b '.nodes[0].revoked'
	run on b holdfast package why db
	[[ $output == *'db may still run on a'* ]]
	sed -i /^takeover_proof/d db.conf
	run ! on b holdfast package add --replace db.conf
	[[ $output == *'cannot change'* ]]
	on b cmmodpkg -e -n a db
	eventually db_says b '.on == ["b"]'
}

@test "S5: it has leftovers if its agent has lost agent_disks_only since its start" {
	cluster 2 --packages --shared db --watchdog none --set 'MEMBER_TIMEOUT 5s'
	guest_add
	on a holdfast package show --file db | sed /agent_disks_only/d | install -m 600 /dev/stdin db.conf
	on a holdfast package add --replace db.conf
	run -1 on b holdfast package move db b
	db_says b '.nodes[0].leftovers and .on == []'
}

@test "a lockd that restarts on an old cluster file keeps its guard, and costs no node" {
	cluster 2 --packages --shared db --watchdog 60 --set 'MEMBER_TIMEOUT 20s'
	local file=$NODES/a/state/cluster.conf
	db_add
	runs_on a
	# A clusterd that stands still does not put the file back.
	nodes signal STOP a clusterd
	sed -i /GUARDED_DISK/d "$file"
	nodes restart a lockd
	eventually on a sh -c 'holdfast lock status --json | grep -q /dev/shared/db'
	nodes signal CONT a clusterd
	eventually grep -q GUARDED_DISK "$file"
	eventually on a holdfast package move db b
	run ! grep -E 'was ejected|names other disks' "$NODES/log"
	nothing_is_lost b
}

@test "S1: a disk that has not answered cannot be taken from anything" {
	cluster 2 --packages --watchdog none --set 'MEMBER_TIMEOUT 5s' --set "GUARDED_DISK db $PWD/missing"
	run revoke_ask
	[[ $output == *'no reservation can keep'* ]]
}

@test "S1: a grant that is repeated still tells of a disk that cannot reserve" {
	local group
	truncate -s 1M plain
	cluster 2 --packages --watchdog 60 --set 'MEMBER_TIMEOUT 5s' --set "GUARDED_DISK db $PWD/plain"
	on a holdfast package add db --node a -- sleep 900
	group=$(on a sh -c 'grep -oE "lock.[0-9a-f]{16}" /proc/$(pgrep -xf "sleep 900")/cgroup | head -1')
	asked_again() {
		on a timeout 10 "$HOLDFAST_BUILD/tests/daemon_ask" /run/holdfast/lockd.sock \
			"{\"op\":\"keep\",\"name\":\"db\",\"group\":\"$group\",\"wish\":\"hold\",\"guards\":1}" >said || true
		cat said && grep -q granted said
	}
	# The next lockd cannot tell what the disk can do.
	mv plain away
	nodes restart a lockd
	eventually asked_again
	jq -se 'any(.unreserved)' said
}

@test "a disk that cannot reserve is not lost to the next lockd" {
	truncate -s 1M plain
	cluster 2 --packages --watchdog none --set 'MEMBER_TIMEOUT 5s' --set "GUARDED_DISK db $PWD/plain"
	on a holdfast package add db --node a --node b -- sleep 900
	on a holdfast package detach
	nodes stop a lockd
	nodes start a lockd
	on a holdfast package attach -t 60
	on a holdfast package detach
	on a holdfast package give-back --stop db
}

@test "a keeper that cannot read its disks for a tag still stops when it is told to" {
	cluster 2 --packages --shared db --watchdog none --set 'MEMBER_TIMEOUT 5s'
	local uuid node
	uuid=$(on a blkid -c /dev/null -o value -s UUID /dev/shared/db)
	device_node_make a
	device_node_make b
	on a holdfast package add db --node a --node b --fs "UUID=$uuid:/run/db" -- sleep 900
	nodes away data b
	on a holdfast package move -t 1 db b || true
	logged b 'package db starts on b'
	eventually db_says a '.state == "running" and .on == ["a"]'
	run ! grep 'hangs, and gets SIGKILL' "$NODES/log"
	nodes back data b
}

@test "S11: a word that has not seen a revoked copy does not cover it" {
	cluster 2 --packages --shared db --watchdog none --set 'MEMBER_TIMEOUT 5s'
	guest_add
	run -1 on b holdfast package stop db
	eventually db_says b '.nodes[0].revoked'
	nodes ask b packages-allow '"removed":{"a":true}' | grep 'a cannot be removed: package db may have left'
	nodes ask b package-set '"name":"db","enabled":true,"nodes":["a"],"left_stamp":0' | grep 'on a meanwhile'
	db_says b '.nodes[0].revoked'
	nodes ask b package-start '"name":"db","enable":true'
	db_says b '.nodes[0].revoked'
	run -0 on b cmmodpkg -e -n a db
	[[ $output == *'This command is your word'* ]]
}

@test "S5: no disks are taken away while an address of cmmodnet may be left" {
	cluster 2 --packages --shared db --watchdog none --set 'MEMBER_TIMEOUT 5s'
	db_add 'halt_failure_policy block'
	runs_on a
	on a env SG_PACKAGE_NAME=db cmmodnet -a -i 10.13.1.50 10.13.1.0
	# Its calls get no socket, so they cannot remove the address.
	local keeper
	keeper=$(keeper_of a db)
	on a setsid -f strace -f -o /dev/null -e trace=socket -e inject=socket:error=EPERM -p "$keeper" &>/dev/null 3>&-
	eventually on a grep -q 'TracerPid:.[1-9]' "/proc/$keeper/status"
	must a package-move '"name":"db"'
	eventually db_says a '.nodes[0].state == "blocked" or .nodes[0].revoked'
	run ! grep 'takes the disks away' db.log
}

@test "S6: no restart of packaged prolongs the lease" {
	cluster 2 --packages --watchdog none --bmc --set 'MEMBER_TIMEOUT 5s'
	on a holdfast package add web --node a -- sleep 901
	nodes signal STOP b
	nodes signal STOP a clusterd
	has_ended() {
		nodes kill a packaged
		nodes start a packaged
		! on a pgrep -xf '(/[a-z/]*)?sleep 901'
	}
	eventually has_ended
}
