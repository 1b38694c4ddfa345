# SPDX-License-Identifier: GPL-2.0-or-later
#
# blank.bash - may a disk be formatted? For shared-disk.bash and the agent of DRBD.

# disk_type DEVICE: such as ext4
disk_type() { blkid --probe --match-tag TYPE --match-tag PTTYPE --output value "$1"; }

# is_blank DEVICE: blkid knows nothing on it, and its first 4 MiB are zeros. A disk that cannot be read is not blank.
is_blank() {
	local status=0
	disk_type "$1" >/dev/null || status=$?
	[ "$status" -eq 2 ] && cmp --silent --bytes 4M "$1" /dev/zero
}
