/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * taken_io.h - what a package has mounted: its mark in the keeper's folder, and the end of all mounts of it (S11).
 *
 * Callers: file_system_io.c, volumes_io.c, thaw_io.c.
 */
#ifndef HOLDFAST_TAKEN_IO_H
#define HOLDFAST_TAKEN_IO_H

#include <limits.h>

#include "failover/keeper/keeper.h"
#include "host/btrfs.h"
#include "host/mounted.h"

/* An anonymous one shows no device, though its daemon may have one. */
enum taken_fuse { NO_FUSE, FUSE_OF_DEVICE, FUSE_ANONYMOUS };

/* The mark. A file system that has failed may not even tell where its directory is. */
struct taken {
	char text[PATH_MAX];
	const char *number; /* of the block device; "": the source is none */
	uint64_t sequence;  /* of its disk; 0: unknown */
	uint64_t origin;    /* of the mount; 0: it has not been seen yet */
	enum taken_fuse fuse;
	char btrfs[BTRFS_ID_BYTES];	 /* its UUID; "": it is none, or has not been seen yet */
	char shown[DEVICE_NUMBER_BYTES]; /* in the mount table, of a btrfs or an anonymous mount */
	uint64_t incarnation;		 /* of the btrfs that had this number */
	/* Not NULL: the mark has this device, but that btrfs is mounted without it. `number` and `sequence` are of one that it has. */
	const char *former;
	char successor[DEVICE_NUMBER_BYTES];
	const char *source; /* as the package names it: a node may go to another disk */
	const char *point;
	int has_no_folder;  /* the package has not mounted it; `point` is the device */
	int is_device_only; /* no other mount on the point is the package's */
	int has_copies;	    /* it has no device, and is not in memory */
};

/* Returns whether there is a mark. The flags are the caller's, and stay. */
int taken_read(const struct keeper *keeper, const struct resource *resource, struct taken *taken);

/* The same for a mark that is in `text` already. */
int taken_parse(struct taken *taken);

/* Is it a btrfs that has been mounted ever since the mark was written? */
int taken_btrfs_lasts(const struct taken *taken);

/* Is this an anonymous mount that the admin has made again, under another number? */
int taken_is_remade(const struct taken *taken, const struct mounted *mounted);

/* What finds its mounts. The mount table tells the device of a btrfs only by a name, which lvrename may have taken away. */
const char *taken_number_shown(const struct taken *taken);

/* `mounted` is NULL until the mount has been seen. */
int taken_write(const struct keeper *keeper, const struct resource *resource, const char *number,
		const struct mounted *mounted, const char *source, const char *point,
		struct err *err);

/* RC_UNSUPPORTED: this real path lies in the mount of another package here, which the keeper's does not run with. */
int taken_outer_check(const struct keeper *keeper, const char *point, struct err *err);

/* The same if such a mount lies inside it. */
int taken_inner_check(const struct keeper *keeper, const char *point, struct err *err);

/* Is its block device held by the kernel, or can nobody tell? A dead one counts as free. */
int taken_may_be_used(const struct taken *taken);

/* Is this a mount of it? */
int taken_is(const struct taken *taken, const struct mounted *mounted);

/* The topmost of these that is; NULL: none. */
const struct mounted *taken_find(const struct taken *taken, const struct mounted *stack,
				 size_t count);

/* End all its mounts and their users, the mildest way first. RC_BUSY: it stays in use. */
int taken_end(const struct keeper *keeper, const struct taken *taken, struct err *err);

/* A user can keep a copy of the mount in a namespace that has no process. Returns 0 while it is too early to try. */
int taken_copies_detach(const struct taken *taken);

#endif
