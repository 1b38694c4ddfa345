/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * loop_device.h - which loop devices can write to a block device?
 *
 * Callers: lockd, `holdfast lock run` and the keeper. A loop device does not claim what backs it, so an exclusive open misses it (S11).
 * One on a whole disk counts for the partition in which it begins, as after `mount -o offset`. Numbers are those of device.h.
 */
#ifndef HOLDFAST_LOOP_DEVICE_H
#define HOLDFAST_LOOP_DEVICE_H

#include "base/err.h"

/* Call `found` for each loop device on the device, a partition or a file of it. `name`: "loop3". `found` owns `fd`,
 * which keeps the loop device from being reused; -1: it cannot be opened. Returns how many there are, or -1.
 * `found` may be NULL. The call can wait for the file system of any loop device's file, but for FUSE and NFS or their like. */
typedef void device_loop_found(const char *name, int fd, void *context);
int device_loops_each(const char *number, device_loop_found *found, void *context);

/* 0: no loop device is on it; RC_BUSY; RC_UNREACHABLE. `path` is for the message. */
int device_has_no_loop(const char *path, const char *number, struct err *err);

/* The same for those that were made of this node, or of one in /dev. So it spares the file systems of most images.
 * What is missing gives 0. */
enum loops { LOOPS_WRITABLE, LOOPS_ALL };
int device_loop_check(const char *path, enum loops which, struct err *err);

#endif
