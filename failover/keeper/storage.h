/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * storage.h - what the lock, the volume groups and the file systems of a package share.
 *
 * Callers: hold_io.c, volumes_io.c, file_system_io.c.
 */
#ifndef HOLDFAST_KEEPER_STORAGE_H
#define HOLDFAST_KEEPER_STORAGE_H

#include "failover/keeper/resource.h"

/* How many GUARDED_DISKs the package has. */
unsigned storage_guards(const struct keeper *keeper);

/* Those that are block devices, or are missing and may be. Returns their number. */
unsigned storage_devices(const struct keeper *keeper, const char *paths[CLUSTER_GUARDS_MAX]);

/* Does the block device lie wholly on them? */
int storage_is_guarded(const struct keeper *keeper, const char *path);

/* RC_CONFIG: the device lies on a disk of another lock, and the package does not run with that lock's package. Its
 * writes would be refused, and that lock's release would unmount it. */
int storage_owner_check(const struct keeper *keeper, const char *path, struct err *err);

/* A mark says that this package has taken a resource, or with NULL its lock. What has none is somebody else's, and
 * no stop touches it. A mark is a short text in the package's folder. storage_marked() returns whether it is there. */
int storage_mark(const struct keeper *keeper, const struct resource *resource, const char *text,
		 struct err *err);
int storage_marked(const struct keeper *keeper, const struct resource *resource, char *text,
		   size_t size);
void storage_unmark(const struct keeper *keeper, const struct resource *resource);

/* The package's volume group in which this path names a volume; NULL: none. */
const struct resource *volumes_of(const struct keeper *keeper, const char *path);

#endif
