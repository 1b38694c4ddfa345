/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * device_name_io.h - which block device of this node does a name in a package's file lead to?
 *
 * Callers: packaged and the commands, which look for one disk under two names (S12); the keeper, which must mean the same disk.
 *
 * The *ids* of a device are an array of texts: its own, and then one for each device that it lies on. An id is a worldwide
 * identifier if the device has one ("naa.6001405..."), and else its number, which means nothing to another node.
 * Two devices overlap if the own id of one is among the ids of the other. So a volume overlaps its disk, and two paths to
 * a disk overlap. Two partitions of a disk do not. A LUKS mapping and an md array have the ids of their parts alone.
 */
#ifndef HOLDFAST_DEVICE_NAME_IO_H
#define HOLDFAST_DEVICE_NAME_IO_H

#include <jansson.h>

#include "failover/package_wire.h"
#include "host/device.h"

/* Such as UUID=. */
int device_name_is_tag(const char *name);

/* Is it udev's link for a tag, or a link to that? Then `tag` gets that. `size` is 16 at least. */
int device_link_tag(const char *name, char *tag, size_t size);

/* Does a tag of this package mean one of its guarded disks? Else it means the disk that udev's link leads to. */
int device_tags_are_guarded(const struct package *package, const struct cluster_conf *conf);

/* The name of that resource's device. NULL: it has none, or a tag that means a guarded disk, which no other package gets. */
const char *device_name_of(const struct package *package, unsigned resource,
			   const struct cluster_conf *conf);

/* Returns whether that is a block device that is here now. `name` may be NULL, or a tag such as UUID=.
 * Only links below /dev are followed, so no disk is read and nothing waits. */
int device_name_number(const char *name, char number[DEVICE_NUMBER_BYTES]);

/* New references, for such a name and for the path of a guarded disk. NULL: it leads to no block device.
 * The second follows any link: lockd may do so later, and to know more only refuses more. */
json_t *device_name_ids(const char *name);
json_t *device_disk_ids(const char *path);

/* Either may be NULL. */
int device_ids_overlap(const json_t *a, const json_t *b, int is_same_node);

/* Could it overlap a device of another node? */
int device_ids_are_worldwide(const json_t *ids);

/* Does it overlap that guarded disk, by its name or by what this node sees? `name` may be NULL. */
int device_name_touches(const char *name, const char *disk);

/* RC_CONFIG: on this node a device of `package` overlaps one of `other`.
 * `known` is NULL, or an object in which many calls share the ids of each name. It must not last long. */
int device_names_check(const struct package *package, const struct package *other,
		       const struct cluster_conf *conf, json_t *known, struct err *err);

#endif
