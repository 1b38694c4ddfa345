/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * mount_record_io.h - the saved state of a file system resource: what the package has mounted.
 *
 * Callers: the driver of file systems, thaw_io.c.
 *
 * The record is written before fsck, and completed after the mount. A stop touches only what the
 * record names, for by then the name in the package's file may be gone or lead to another disk.
 */
#ifndef HOLDFAST_MOUNT_RECORD_IO_H
#define HOLDFAST_MOUNT_RECORD_IO_H

#include <limits.h>

#include "failover/keeper/resource.h"
#include "host/btrfs.h"
#include "host/mounted.h"

struct mount_record {
	char point[PATH_MAX]; /* without links */

	/* The block device. Its number is "" for NFS, bind mounts and the like. */
	char device[DEVICE_NUMBER_BYTES];
	char node[PATH_MAX];
	uint64_t sequence; /* device_sequence() */
	/* The nodes of its devices that no lock flushes, each followed by a blank. */
	char unguarded[PATH_MAX];

	/* The entry in the mount table. Its origin is 0 until the mount has been seen. */
	struct mounted mount;

	/* A btrfs can move to other devices while it is mounted. */
	char btrfs[BTRFS_ID_BYTES]; /* its UUID; "": another type */
	uint64_t incarnation;	    /* btrfs_incarnation() */
	bool has_moved; /* it has left the saved device; `device` is one that it has now */
};

/* Returns false if the resource has no record. It waits for no disk. */
bool mount_record_read(const struct keeper *keeper, const struct resource *resource,
		       struct mount_record *record);

[[nodiscard]] int mount_record_write(const struct keeper *keeper, const struct resource *resource,
				     const struct mount_record *record, struct err *err);

/* Returns false, and changes nothing, if `node` is no block device. */
bool mount_record_set_device(struct mount_record *record, const char *node);

void mount_record_set_mount(struct mount_record *record, const struct mounted *mount);

/* True if the kernel has given the device's number to another disk. */
bool mount_record_device_is_reused(const struct mount_record *record);

/* True if `mount` is the package's, also if the admin has unmounted and mounted it again. */
bool mount_record_matches(const struct mount_record *record, const struct mounted *mount);

#endif
