/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * device_free.h - the one way to free a block device, or a mount that has no device (S11).
 *
 * Callers: the keeper, in a stop; `lockd --free`. The caller has ended its control group before.
 *
 *	1. Thaw the file system. Unmount it in every mount namespace, deepest first (unmount.h).
 *	2. While it is busy, signal its users: SIGTERM, and SIGKILL after a grace period.
 *	3. Remove the volumes, RAID arrays and loop devices on top of the device, in the same way.
 *	4. The proof is open(O_EXCL). If that keeps failing, the error names the holders, and the
 *	   caller revokes the disks or resets the node.
 *	5. Before another node may write, flush the device: device_free_flush().
 *
 * Any step can hang when the disk hangs. So the caller is a process of its own, with one thread,
 * and its parent enforces a deadline. What is signalled, unmounted or removed is logged on stderr.
 */
#ifndef HOLDFAST_DEVICE_FREE_H
#define HOLDFAST_DEVICE_FREE_H

#include "host/device.h"
#include "host/device_openers.h"

struct free_target {
	/* The block device, "8:16". With `origin`: the number that the mount table shows. */
	const char *number;
	/* A node of the block device. nullptr: the kernel's own node. */
	const char *node;
	/* Where the caller has mounted it. For a block device it may be nullptr. */
	const char *point;
	/* Not 0: free only the mount on `point` that has this origin (mounted.h), and its copies.
	 * That is for NFS, bind mounts and the like, whose file system may have other mounts. */
	uint64_t origin;
	/* Never signal a process that claims the device itself, as the daemon of FUSE does. */
	bool spares_claimers;
	struct err err; /* the result */
};

enum free_step : unsigned char {
	FREE_STEP_SEARCH,    /* reads /proc and /sys; its duration says nothing about the disk */
	FREE_STEP_DISK,	     /* waits for the disk */
	FREE_STEP_UNWRITTEN, /* waits for the disk, after a flush has failed */
};

struct free_options {
	uint32_t grace_ms; /* from SIGTERM to SIGKILL */
	uint32_t
		limit_ms; /* until it gives up; up to 40 s more while the device is being written */
	void (*step_begins)(enum free_step step); /* may be nullptr */
};

/* Steps 1 to 4, for all targets side by side. A device that is missing or dead is free once it is
 * unmounted. Returns 0, or RC_BUSY if the `err` of a target says so. */
int device_free(struct free_target *targets, size_t count, const struct free_options *options);

/* Step 5. Returns 0 if the device is free, and is written or dead. RC_STATE: the processes in
 * `writers` have it open for writing; they are not signalled, and the caller tries again (S5).
 * RC_BUSY: it is in use. RC_UNREACHABLE: its cache may still reach the disk. */
int device_free_flush(const char *node, const char *number, const struct free_options *options,
		      char writers[DEVICE_OPENERS_BYTES], struct err *err);

#endif
