/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * mounted.h - what is mounted on a directory, according to the mount table of the kernel.
 *
 * Callers: the keeper, packaged, unmount.c.
 *
 * libmount parses the table. It gets no path cache, because resolving a path can hang.
 * S1: a table that cannot be read is not an empty one. So the calls about a directory wait until
 * they can read it, and their caller needs a deadline.
 */
#ifndef HOLDFAST_MOUNTED_H
#define HOLDFAST_MOUNTED_H

#include "host/device.h"

struct mounted {
	char number[DEVICE_NUMBER_BYTES]; /* of its file system */
	uint64_t id;			  /* of the mount */
	bool is_writable, is_fuse;
	/* A checksum of what is mounted, never 0. It is the same when that is mounted again.
	 * It does not tell one btrfs from another. */
	uint64_t origin;
	/* btrfs shows a number of its own. This is the number of one of its devices, or "". */
	char btrfs[DEVICE_NUMBER_BYTES];
};

constexpr size_t MOUNTED_MAX = 16;

/* The mounts on this directory, whose path has no links. Returns how many there are; the last is
 * the topmost. No mounted file system is asked. */
size_t mounted_at(const char *point, struct mounted stack[MOUNTED_MAX]);

/* The one of those that the path leads to; nullptr if a mount further up hides them all. It need
 * not be the last, for propagation also makes hidden copies. This may ask the file systems on the
 * path, and so may mounted_below(). */
const struct mounted *mounted_visible(const char *point, const struct mounted *stack, size_t count);

/* True if a path inside this directory leads to a mount. */
bool mounted_below(const char *point);

/* Find the first directory on which this block device is mounted. It does not wait. */
bool mounted_find(const char *number, char *point, size_t size);

/* True for a file system on this block device, or with this number. */
bool mounted_is_of(const struct mounted *mounted, const char *number);

/* Undo fsfreeze(8) on the file system of this directory, which may be open with O_PATH. Returns
 * true if it was frozen; the caller then logs MOUNTED_THAWED. It waits if the disk hangs. */
bool mounted_thaw(int directory);

#define MOUNTED_THAWED "was frozen, and is thawed; discard a backup that was under way"

/* ---- any mount table ---- */

struct libmnt_table;
struct libmnt_fs;

/* Read a /proc/PID/mountinfo. The caller frees it by mnt_unref_table(). nullptr on failure. */
struct libmnt_table *mounted_table_read(const char *path);

/* The mount after `previous`, or the first if that is nullptr. Returns nullptr at the end. */
struct libmnt_fs *mounted_next(struct libmnt_table *table, struct libmnt_fs *previous);

#define MOUNTED_FOR_EACH(fs, table)                                                                \
	for (struct libmnt_fs *fs = nullptr; (fs = mounted_next(table, fs));)

struct mounted mounted_describe(struct libmnt_fs *fs);

#endif
