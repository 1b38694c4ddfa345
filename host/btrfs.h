/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * btrfs.h - which devices has a mounted btrfs? They can change while it is mounted, and the mount table names only one.
 *
 * Callers: mounted.c, unmount.c, and the keeper. The source is /sys/fs/btrfs: btrfs(5). Numbers are those of device.h.
 * Only the last two calls can wait for a disk. The others wait while the machine lacks descriptors.
 */
#ifndef HOLDFAST_BTRFS_H
#define HOLDFAST_BTRFS_H

#include "host/device.h"

enum { BTRFS_ID_BYTES = 40 };

/* The UUID of the mounted btrfs that has this device; "": none has it. */
void btrfs_find(const char *number, char id[BTRFS_ID_BYTES]);

/* Are they one device, or in one mounted btrfs? */
int btrfs_is_same(const char *one, const char *other);

/* Is that btrfs mounted without the device `former`? Then `now` is one that it has. */
int btrfs_has_left(const char *id, const char *former, char now[DEVICE_NUMBER_BYTES]);

/* It lasts from the first mount to the last unmount, as does the number in the mount table. 0: it is not mounted. */
uint64_t btrfs_incarnation(const char *id);

/* Tell the kernel of a device, as `btrfs device scan` does. A mount uses only those that it knows. RC_UNREACHABLE. */
int btrfs_register(const char *node, struct err *err);

/* Cancel a replace or a scrub on the file system of this folder, which may be O_PATH. On Linux 6.1 no signal ends them, and they
 * keep it mounted. Other file systems are left alone. `point` is for the log. */
void btrfs_upkeep_cancel(int folder, const char *point);

#endif
