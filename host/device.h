/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * device.h - is a block device in use, and is part of it cached?
 *
 * Callers: `holdfast lock run --device` before it asks for a lock, and lockd while it holds one.
 * An open with O_EXCL fails while the device is mounted, in any mount namespace. It also fails
 * while the device mapper, md or swap uses the device or one of its partitions.
 * A call can wait for a device that hangs.
 */
#ifndef HOLDFAST_DEVICE_H
#define HOLDFAST_DEVICE_H

#include "base/err.h"

enum { DEVICE_NUMBER_BYTES = 24 };

/* "8:16", as sysfs has it. RC_CONFIG: no block device. */
int device_number(const char *path, char number[DEVICE_NUMBER_BYTES], struct err *err);

/* 0: nothing uses it; RC_BUSY; RC_UNREACHABLE. */
int device_is_free(const char *path, struct err *err);

/* Write what this node's memory has for it, and forget what it has read: another node writes there. The kernel
 * does that only when nobody has it open. 0; RC_PRIVILEGE; RC_UNREACHABLE. */
int device_flush(const char *path, struct err *err);

/* How many commands of anybody have failed on a SCSI device, as the kernel counts them. 0 for anything else.
 * This call never waits. */
unsigned long device_errors(const char *path);

#endif
