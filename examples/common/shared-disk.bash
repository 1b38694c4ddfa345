# SPDX-License-Identifier: GPL-2.0-or-later
#
# shared-disk.bash - for an `install` whose data is on a shared disk. That defines data_make(), which runs in the
# empty file system. Nothing is written to a guarded disk but under the package's lock.
# shellcheck source-path=SCRIPTDIR
source "${BASH_SOURCE[0]%/*}/installer.bash"
source "${BASH_SOURCE[0]%/*}/blank.bash"

option disk DEVICE '' 'a shared disk: blank, or with an empty ext4'
option address IP '' 'where clients find it'
option directory PATH /srv/NAME 'where the disk is mounted'
option keep-data '' no 'the disk has the data of an earlier installation: use that'
option unguarded '' no 'reserve nothing: for a partition beside the lock, or with a quorum server'
under_lock=()

# It only reads. A mount would replay the journal, even of a file system that another machine has mounted.
disk_check() {
	local disk=${value[disk]} head files type
	[ -b "$disk" ] || die "$disk is no block device; choose one of /dev/disk/by-id"
	blockdev --flushbufs "$disk"
	if ! is_blank "$disk"; then
		type=$(disk_type "$disk") || true
		[ "$type" = ext4 ] || die "$disk has data (${type:-of no known kind}); choose a blank disk"
		head=$(dumpe2fs -h "$disk" 2>/dev/null) || die "the ext4 on $disk cannot be read; see e2fsck -n"
		[[ $head != *needs_recovery* && $head != *'not clean'* ]] ||
			die "$disk is mounted on some machine, or was when that crashed; unmount it, or run e2fsck"
		files=$(debugfs -R 'ls -p' "$disk" 2>/dev/null | awk -F/ '$2 && $6 !~ /^(\.\.?|lost\+found)$/')
	fi
	case ${files:+data},${value[keep-data]} in
	data,no) die "$disk has data; choose a blank disk, or say --keep-data if this example made it" ;;
	,yes) die "$disk has no data to keep; leave out --keep-data" ;;
	esac
}

is_guarded() {
	local key name disk file
	file=$(cmgetconf) || die "make a cluster first: holdfast cluster create"
	while read -r key name disk _; do
		[[ ${key^^} == GUARDED_DISK && ($name == "${value[name]}" || $disk -ef ${value[disk]}) ]] && return
	done <<<"$file"
	return 1
}

examine() {
	disk_check
	directory_check
	if [ "${value[unguarded]}" = no ]; then
		add_options=(--disk "${value[disk]}")
		under_lock=(holdfast lock run --wait 300 "${value[name]}" --)
	elif is_guarded; then
		die "the cluster file guards ${value[disk]}, or another disk of ${value[name]}; leave out --unguarded"
	else
		echo "note: without a guard, a takeover waits for a fence device or for the watchdog" >&2
	fi
}

files_here() { find . -mindepth 1 -maxdepth 1 ! -name lost+found "$@"; }

disk_fill() {
	disk_check
	if is_blank "${value[disk]}"; then mkfs.ext4 -q "${value[disk]}"; fi
	mkdir -p "${value[directory]}"
	mount -t ext4 -o nosuid,nodev "${value[disk]}" "${value[directory]}"
	cd "${value[directory]}" || exit
	trap 'cd / && umount "${value[directory]}"' EXIT
	[ -z "$(files_here -print)" ] || die "${value[disk]} has data; choose a blank disk"
	# All that is there from now on is ours. Half of it would pass for data at the next try.
	trap '[ $? -eq 0 ] || files_here -exec rm -r {} +; cd / && umount "${value[directory]}"' EXIT
	data_make
}

prepare() {
	[ "${value[keep-data]}" = no ] || return 0
	echo "Making the data on ${value[disk]}."
	{ declare -p value && declare -f && echo disk_fill; } >"$scratch/fill"
	"${under_lock[@]}" bash -eu -o pipefail "$scratch/fill" ||
		die "the data could not be made; mend the cause above, and try again"
}

# For derive(): files on the disk belong to a number, which must be this user on every node.
user_derive() {
	value[uid]=$(id -u "${value[user]}" 2>/dev/null) || die "there is no user ${value[user]}; install the server, or give --user"
}

# The TMPDIR of root may be closed to him.
as_user() { env -u TMPDIR setpriv --reuid "${value[user]}" --regid "$(id -g "${value[user]}")" --init-groups "$@"; }

# For data_make(): the file "password", which only root can read.
password_make() { (umask 077 && od -An -N16 -tx1 /dev/urandom | tr -d ' ' >password); }
