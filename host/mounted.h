/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * mounted.h - what is mounted on a folder, as proc_pid_mountinfo(5) tells it.
 *
 * Callers: the keeper, for a file system; mounts.c and mounts_tied.c.
 *
 * The calls that ask about a folder wait until the table can be opened. Their caller needs a deadline.
 */
#ifndef HOLDFAST_MOUNTED_H
#define HOLDFAST_MOUNTED_H

#include <stdio.h>

#include "host/device.h"

struct mounted {
	char number[DEVICE_NUMBER_BYTES]; /* of its file system */
	uint64_t id;			  /* of the mount */
	int is_writable, is_fuse;
	int is_anonymous; /* its source is any word; each such mount makes a new file system */
	/* A checksum of what is mounted, never 0. It is the same when that is mounted again. It does not tell the devices of a
	 * btrfs apart. */
	uint64_t origin;
	char btrfs
		[DEVICE_NUMBER_BYTES]; /* the number of one of its devices; "": it is no btrfs, or that is unknown */
};

enum { MOUNTED_MAX = 16 };

#define MOUNTED_THAWED "was frozen, and is thawed; discard a backup that was under way"

/* The source of a seal: mount_point.h. */
#define MOUNTED_SEAL "holdfast-seal"

/* What is mounted on this folder, as this process sees it? Returns how many; the last is the topmost. The path has no links.
 * No mounted file system is asked. */
size_t mounted_at(const char *point, struct mounted stack[MOUNTED_MAX]);

/* The one of those that the path leads to. NULL: a mount on a folder above hides them. It need not be the last, for
 * propagation also makes copies that are hidden. This may ask the file systems on the path, and so may the next. */
const struct mounted *mounted_visible(const char *point, const struct mounted *stack, size_t count);

/* The first folder on which this block device is mounted. Returns 0 if there is none. */
int mounted_find(const char *number, char *point, size_t size);

/* The same for a seal that nothing covers. It asks no file system. */
int mounted_seal_find(char *point, size_t size);
int mounted_has_seal(const char *point);

/* Is it the folder of a named volume, as podman, docker and nerdctl call that? */
int mounted_is_named_volume(const char *point);

/* Is a part of the file system that shows this number mounted on one? */
int mounted_has_named_volume(const char *number);

/* Is the source of the topmost mount there a part of another mount's source, as /dev/sdb1 is of /dev/sdb10? */
int mounted_has_namesake(const char *point);

/* Undo fsfreeze(8) on the file system of this folder, which may be O_PATH. Returns whether it has. It waits if the disk hangs. */
int mounted_thaw(int folder);

/* Does a path inside this folder lead to a mount? */
int mounted_below(const char *point);

/* Is it a file system on this block device, or with this number? */
int mounted_is_of(const struct mounted *mounted, const char *number);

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
