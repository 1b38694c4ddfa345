/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_device_io.h - end all use of a block device: file systems, volumes, RAID arrays, processes.
 *
 * Callers: `lockd --free`. lockd starts it when a lock that names devices ends. It is a process of its own,
 * because each step can hang when the disk does.
 *
 * A device is free when it can be opened with O_EXCL. Then no file system on it is mounted in any mount
 * namespace, and neither device mapper, md nor swap uses it. The mildest step comes first:
 *
 *	at once		unmount, stop volumes and arrays
 *	then		SIGTERM to processes that use the file system, and unmount
 *	TERM_MS later	SIGKILL
 *	KILL_MS later	SIGKILL also to those that use it by mapped memory alone
 *
 * Before the last step only what the kernel itself tells of a process is read. The last step reads memory
 * maps. That can wait for the user whose memory it is, so it has a short time limit.
 */
#ifndef HOLDFAST_LOCK_DEVICE_IO_H
#define HOLDFAST_LOCK_DEVICE_IO_H

/* The time limit for each device. A process that takes much longer hangs in the kernel. */
enum { LOCK_DEVICE_FREE_MS = 10000 };

/* `lockd --free DEVICE...`, each as PATH or NUMBER:PATH, "8:16:/dev/sdb": then it is free also when that device
 * is not there any more. Returns an exit status: 0 when all are free. What is ended or unmounted is logged. */
int lock_devices_free(char *const *devices);

#endif
