/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_mounts_io.h - unmount every file system of a device, and end the processes that prevent it.
 *
 * Callers: lock_device_io.c, which says what comes when.
 *
 * Any user can make a mount namespace (with a user namespace), which has its own copy of each mount. So the mounts
 * of all namespaces are looked at.
 *
 * What is mounted on or below a mount of the device is unmounted first, and its users are ended too.
 */
#ifndef HOLDFAST_LOCK_MOUNTS_IO_H
#define HOLDFAST_LOCK_MOUNTS_IO_H

#include <sys/types.h>

/* `number`: "8:16", as in sysfs. `signal`: for processes that keep it from being unmounted, 0: none.
 * `deep`: look at memory maps too. A user can make this call as slow as he likes. */
void lock_mounts_end(const char *number, int signal, int deep);

/* A child whose unmount has outlasted its time and SIGKILL, and has not ended yet. 0: none. */
pid_t lock_mounts_late(void);

#endif
