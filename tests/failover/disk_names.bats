#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# disk_names.bats - a package runs only on the disk that is meant, and no two packages on one, whatever its names (S12).

# shellcheck disable=SC2154,SC2016 # run sets $output; commands are for another shell

bats_require_minimum_version 1.5.0
load disks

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
	noted 'could not restart for them yet|cannot be acquired'
	run ! grep 'cannot be acquired' db.log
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
	logged b 'nothing starts on b: package db was started by hand on a'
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
	run ! grep '^b' story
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
