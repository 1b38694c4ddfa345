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

#include <stdio.h>

#include "host/device.h"

struct mounted {
	char number[DEVICE_NUMBER_BYTES]; /* of its file system */
	uint64_t id;			  /* of the mount */
	bool is_writable, is_fuse;
	bool is_anonymous; /* its source is any word; each such mount makes a new file system */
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

/* ---- mounts_rows.c ---- */

#define MOUNTED_SEAL "holdfast-seal"

int mounted_seal_find(char *point, size_t size);
int mounted_has_seal(const char *point);
int mounted_is_named_volume(const char *point);
int mounted_has_named_volume(const char *number);
int mounted_has_namesake(const char *point);

/* "ID PARENT 98:0 ROOT POINT OPTIONS shared:1 - TYPE SOURCE OPTIONS". It begins as zeros; the caller frees `line`. */
struct mounted_row {
	char *line, *words[5];
	char *options, *rest; /* the line from the first OPTIONS on, and from " - " on */
	size_t room;
};

/* Read the next row of a mount table, which may be NULL. Returns its point, decoded; NULL at the end. */
const char *mounted_row_next(FILE *file, struct mounted_row *row);

/* The number behind a name such as " shared:" or " master:"; 0: there is none. */
long mounted_row_field(const struct mounted_row *row, const char *name);

int mounted_row_is_seal(const struct mounted_row *row);

/* Decode "\040" and the like in a field of the mount table. */
void mounted_path_decode(char *text);

/* Is it an overlay with a layer in this folder, by the paths that it was given? `rest`: " - TYPE SOURCE OPTIONS". */
int mounted_has_layer(const char *rest, const char *folder);

/* The origin, from fields of the mount table. `rest`: " - TYPE SOURCE OPTIONS". */
uint64_t mounted_origin(const char *number, const char *root, const char *rest);

/* An earlier version has noted only the lower half. */
int mounted_origin_is(uint64_t found, uint64_t noted);

/* btrfs shows a number of its own instead of the device's. `rest`: " - TYPE SOURCE OPTIONS". Returns 0 for other types. */
int mounted_btrfs_device(const char *rest, char number[DEVICE_NUMBER_BYTES]);

#endif
