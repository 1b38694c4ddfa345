#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# one_disk.bats - the recipe of docs/guide/install.md for two nodes with one partitioned disk.

bats_require_minimum_version 1.5.0
load cluster

root=$BATS_TEST_DIRNAME/../..
loops=()

setup() { nodes_setup && needs_database; }

teardown() {
	nodes_teardown
	[ -z "${loops[*]}" ] || losetup --detach "${loops[@]}"
}

# Each machine has its own device for the disk, and so its own cache.
disk_attach() {
	local loop name
	loop=$(losetup --find --show --partscan --direct-io=on disk)
	loops+=("$loop")
	partx --update "$loop"
	on "$1" mount --mkdir -t tmpfs -o mode=755 labels /dev/disk/by-partlabel
	# blkid reads the labels from the whole disk.
	for name in whole: lock:p1 data:p2; do
		# shellcheck disable=SC2046 # major and minor
		on "$1" mknod -m 600 "/dev/disk/by-partlabel/${name%:*}" b $(tr : ' ' <"/sys/class/block/${loop##*/}${name#*:}/dev")
	done
}

# recipe N: that line of the guide, for these machines
recipe() {
	grep -A2 '^    a\$ holdfast cluster create.*by-partlabel' "$root/docs/guide/install.md" |
		sed -n "s,/usr/share/holdfast,/run,; $1s/^    .. //p"
}

# sql NODE STATEMENT
sql() { on "$1" setpriv --reuid postgres psql -XqAt -h /run/db/socket -c "$2" postgres; }

@test "a database on the second partition keeps its rows through a power failure" {
	truncate -s 400M disk
	printf '%s\n' 'label: gpt' 'size=64MiB, name=lock' 'size=256MiB, name=data' | sfdisk -q disk
	nodes up 2 --bare --machines physical --packages
	for node in a b; do
		disk_attach $node
		on $node sh -c "cp -r '$root/examples' /run && chmod -R a+rX,go-w /run/examples"
	done
	on a sh -c "$(recipe 1) --token-file $PWD/token" 3>&- &
	eventually test -s token
	on b sh -c "$(recipe 2) --token-file $PWD/token"
	wait $!
	on a sh -c "$(recipe 3) --directory /run/db"
	sql a 'CREATE TABLE t (n int); INSERT INTO t VALUES (7)'
	nodes power off a
	eventually sql b 'SELECT 1'
	[ "$(sql b 'SELECT n FROM t')" = 7 ]
}
