/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * superblock_io.c - what a start must know of a file system: its other devices, and its journal. See storage.h.
 *
 * It is asked during a takeover, so the superblock is read here, and not by a program.
 */
#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "failover/keeper/storage.h"

/* Offsets on the device: "ext4 Data Structures and Algorithms", 3.1, and struct btrfs_super_block. */
enum {
	EXT_LOG_BLOCK_SIZE_AT = 1024 + 0x18,
	EXT_MAGIC_AT = 1024 + 0x38,
	EXT_COMPAT_AT = 1024 + 0x5c,
	EXT_INCOMPAT_AT = 1024 + 0x60,
	EXT_JOURNAL_INODE_AT = 1024 + 0xe0,
	EXT_MAGIC = 0xef53,
	EXT_LOG_BLOCK_SIZE_MAX = 6, /* 64 KiB */
	EXT_HAS_JOURNAL = 4,
	EXT_FAST_COMMIT = 0x400,
	EXT_NEEDS_RECOVERY = 4, /* among the incompatible features */
	BTRFS_MAGIC_AT = 0x10040,
	BTRFS_DEVICES_AT = 0x10088,
	BTRFS_DEVICE_ID_AT = 0x100c9, /* 0 on the target of a replace */
};

static const uint64_t btrfs_magic = UINT64_C(0x4d5f53665248425f); /* "_BHRfS_M" */

/* Little-endian. What lies behind the end of the device is 0. */
static uint64_t field_read(int fd, off_t at, size_t bytes, int *error)
{
	uint64_t value = 0;

	if (pread(fd, &value, bytes, at) < 0)
		*error = errno;
	return le64toh(value);
}

/* An XFS has the number of an unlinked inode in place of the magic, and any number may come there. */
static int is_ext(int fd, int *error)
{
	return field_read(fd, EXT_MAGIC_AT, 2, error) == EXT_MAGIC &&
	       field_read(fd, EXT_LOG_BLOCK_SIZE_AT, 4, error) <= EXT_LOG_BLOCK_SIZE_MAX;
}

/* Returns 1, 0, or -errno. */
int superblock_names_more(const char *path)
{
	const int fd = open(path, O_RDONLY | O_CLOEXEC);
	int has_more, error = 0;

	if (fd < 0)
		return -errno;
	if (is_ext(fd, &error))
		has_more = (field_read(fd, EXT_COMPAT_AT, 4, &error) & EXT_HAS_JOURNAL) &&
			   !field_read(fd, EXT_JOURNAL_INODE_AT, 4, &error);
	else
		has_more = field_read(fd, BTRFS_MAGIC_AT, 8, &error) == btrfs_magic &&
			   field_read(fd, BTRFS_DEVICES_AT, 8, &error) > 1;
	close(fd);
	return error ? -error : has_more;
}

int superblock_journal(const char *path)
{
	const int fd = open(path, O_RDONLY | O_CLOEXEC);
	int journal = JOURNAL_CLEAN, error = 0;

	if (fd < 0)
		return -errno;
	if (is_ext(fd, &error) && field_read(fd, EXT_INCOMPAT_AT, 4, &error) & EXT_NEEDS_RECOVERY)
		journal = field_read(fd, EXT_COMPAT_AT, 4, &error) & EXT_FAST_COMMIT
				  ? JOURNAL_FAST
				  : JOURNAL_DIRTY;
	close(fd);
	return error ? -error : journal;
}

enum btrfs_role superblock_btrfs_role(const char *path)
{
	const int fd = open(path, O_RDONLY | O_CLOEXEC);
	enum btrfs_role role = BTRFS_NONE;
	int error = 0;

	if (fd < 0)
		return BTRFS_NONE;
	if (field_read(fd, BTRFS_MAGIC_AT, 8, &error) == btrfs_magic)
		role = field_read(fd, BTRFS_DEVICE_ID_AT, 8, &error) ? BTRFS_MEMBER : BTRFS_TARGET;
	close(fd);
	return error ? BTRFS_NONE : role;
}

int storage_whole_check(const struct keeper *keeper, const char *path, const char *options,
			struct err *err)
{
	/* XFS does not mount without them. */
	const int is_named = options && (strstr(options, "logdev=") || strstr(options, "rtdev="));
	int has_more;

	if (keeper->package->waits_for_all || !storage_is_guarded(keeper, path))
		return 0;
	has_more = is_named ?: superblock_names_more(path);
	if (has_more < 0)
		return err_set(err, RC_UNREACHABLE, "check the device",
			       "%.200s: its superblock cannot be read: %s", path,
			       strerror(-has_more));
	if (!has_more)
		return 0;
	return err_set(err, RC_CONFIG, "set takeover_proof all",
		       "%.200s: its file system has another device, as for a journal, to which "
		       "an ejected node could go on writing",
		       path);
}
