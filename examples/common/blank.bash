# SPDX-License-Identifier: GPL-2.0-or-later
#
# blank.bash - may a disk be formatted? For shared-disk.bash and the agent of DRBD.

# disk_type DEVICE: such as ext4
disk_type() { blkid --probe --match-tag TYPE --match-tag PTTYPE --output value "$1"; }

# is_blank DEVICE: blkid knows nothing on it, and its first 4 MiB are zeros. A disk that cannot be read is not blank.
is_blank() {
	local status=0 type
	# On a partition blkid always finds something: its entry in the table.
	type=$(disk_type "$1") || status=$?
	[[ $status == [02] && -z $type ]] && cmp --silent --bytes 4M "$1" /dev/zero
}
