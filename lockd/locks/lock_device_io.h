/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_device_io.h - end all use of a block device: file systems, volumes, RAID arrays, processes.
 *
 * Callers: `lockd --free`. lockd starts it when a lock that names devices ends. It is a process of its own,
 * because each step can hang when the disk does.
 *
 * host/device_free.h has the steps. The grace between SIGTERM and SIGKILL is a quarter of what is
 * left of the lease, and 2 s at most: at the end of the lease the node would be reset.
 */
#ifndef HOLDFAST_LOCK_DEVICE_IO_H
#define HOLDFAST_LOCK_DEVICE_IO_H

#include <jansson.h>

#include "host/device.h"

/* A user can make the search for mounts and processes slow, so its duration says nothing of the disk. If
 * LOCK_DEVICE_STEPS_FD is a socket, one byte goes there before each step. Only a step on the disk can hang. */
enum {
	LOCK_DEVICE_STEPS_FD = 3,
	LOCK_DEVICE_SEARCH = 's',
	LOCK_DEVICE_DISK = 'd',
	LOCK_DEVICE_UNWRITTEN = 'u', /* a step on the disk, after a flush has failed */
	/* No step. The rest of the stream names the processes that keep a device open for writing. */
	LOCK_DEVICE_WRITERS = 'w',
};

/* `lockd --free DEVICE...`, each as PATH or NUMBER[@SEQUENCE]:PATH, "8:16@7:/dev/sdb" (host/device.h). With the
 * number it is free also when that device is not there any more. With the sequence number it is found without
 * its path. Returns an exit status: 0 when all are free. What is ended or unmounted is logged. */
int lock_devices_free(char *const *arguments, uint32_t lease_ms);

/* The DEVICE that `path` leads to now, for it may lead to another later. NULL with *err. */
json_t *lock_device_json(const char *path, struct err *err);

/* Of such a DEVICE: fill in its number, empty if it has none. Returns its sequence number, or 0. */
uint64_t lock_device_parse(const char *device, char number[DEVICE_NUMBER_BYTES]);

#endif
