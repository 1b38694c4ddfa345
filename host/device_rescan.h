/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * device_rescan.h - learn a size or a partition table that another node has changed.
 *
 * Callers: the keeper and `holdfast lock run`, when they have taken a disk and before they use it.
 * The caller links libblkid.
 */
#ifndef HOLDFAST_DEVICE_RESCAN_H
#define HOLDFAST_DEVICE_RESCAN_H

#include "base/err.h"

/* For a disk, a multipath map, or a partition of either; anything else is left alone. For a
 * partition, the disk's other partitions of the kernel stay as they are.
 * If nothing has changed, this costs one READ CAPACITY and a read of the table. It may wait for
 * the disk.
 * RC_STATE is a warning: this node keeps an old size. What needs the new one fails by itself.
 * RC_BUSY: this node keeps a partition at its old place, so a write would destroy data. */
[[nodiscard]] int device_rescan(const char *path, struct err *err);

#endif
