/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * device_name_io.h - which block device of this node does a name in a package's file lead to?
 *
 * Callers: packaged and break-glass, which look for one disk under two names (S12); the keeper, which must mean the same disk.
 */
#ifndef HOLDFAST_DEVICE_NAME_IO_H
#define HOLDFAST_DEVICE_NAME_IO_H

#include "failover/package_wire.h"
#include "host/device.h"

/* Such as UUID=. */
int device_name_is_tag(const char *name);

/* Does a tag of this package mean one of its guarded disks? Else it means the disk that udev's link leads to. */
int device_tags_are_guarded(const struct package *package, const struct cluster_conf *conf);

/* The name of that resource's device. NULL: it has none, or a tag that means a guarded disk, which no other package gets. */
const char *device_name_of(const struct package *package, unsigned resource,
			   const struct cluster_conf *conf);

/* Returns whether that is a block device that is here now. `name` may be NULL, or a tag such as UUID=.
 * Only links below /dev are followed, so no disk is read and nothing waits. */
int device_name_number(const char *name, char number[DEVICE_NUMBER_BYTES]);

/* Does some of it lie on that disk, by its name or by what this node sees? `name` may be NULL. */
int device_name_touches(const char *name, const char *disk);

/* Before `package` starts on this node. RC_CONFIG: one of its devices is here also that of `other`, which may run here.
 * That counts while `other` is halted too, for the node that starts it later may not have both names. */
int device_names_check(const struct package *package, const struct package *other,
		       const struct cluster_conf *conf, const char *node, struct err *err);

#endif
