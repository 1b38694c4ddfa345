/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * device.h - is a block device in use, and is part of it cached?
 *
 * Callers: `holdfast lock run --device` before it asks for a lock, and lockd while it holds one.
 * An open with O_EXCL fails while the device is mounted, in any mount namespace. It also fails
 * while the device mapper, md or swap uses the device or one of its partitions.
 * A loop device does not claim what backs it, so it is not seen here: loop_device.h.
 * A call can wait for a device that hangs.
 */
#ifndef HOLDFAST_DEVICE_H
#define HOLDFAST_DEVICE_H

#include <stdint.h>
#include <sys/stat.h>
#include <sys/types.h>

#include "base/err.h"
#include "host/disk.h"

enum { DEVICE_NUMBER_BYTES = 24, DEVICE_NODE_BYTES = 80 };

/* "8:16", as sysfs has it. */
void device_number_print(dev_t device, char number[DEVICE_NUMBER_BYTES]);

/* The same for a path. RC_CONFIG: no block device. */
int device_number(const char *path, char number[DEVICE_NUMBER_BYTES], struct err *err);

/* The kernel's own node for a number, "/dev/sdb". 0, or -1: there is none. */
int device_node(const char *number, char node[DEVICE_NODE_BYTES]);

/* The block device of the disk that a /dev/sgN stands for. 0, or -1: it is something else. */
int device_of_generic(const char *path, char node[DEVICE_NODE_BYTES]);

/* The folder in sysfs of a SCSI disk or /dev/sgN, if possible without links. The caller frees it. */
char *device_scsi_folder(const struct stat *node);

/* Have the kernel zero blocks of this SCSI disk, or /dev/sgN, by plain writes, for as long as the device exists.
 * That needs CAP_SYS_ADMIN, unless it is so already. Returns 0, or RC_CONFIG or RC_UNREACHABLE. */
int device_write_same_stop(const char *path, struct err *err);

/* What sysfs says of it, in the form of disk_identity.h. A partition has the identity of its disk, and its own number.
 * Without one there is only the device number, which means nothing to another node. This call never waits. */
void device_identity(const char *number, char id[DISK_ID_BYTES]);

/* Is it one of the device mapper? */
int device_is_mapped(const char *number);

/* Is it one that kpartx has made of a multipath device? For use and cache it counts like a partition of the kernel. */
int device_is_mapped_partition(const char *number);

/* A number is reused, the sequence number of its disk ("diskseq") is not. 0: unknown, as before Linux 5.15.
 * This call never waits. */
uint64_t device_sequence(const char *number);

/* Has the device left the kernel, or has its number gone to another disk? `sequence`: as it was then; 0: unknown.
 * This call never waits. */
int device_is_gone(const char *number, uint64_t sequence);

/* Is it protected against writes? This call never waits. */
int device_is_read_only(const char *number);

/* How many sectors of 512 bytes it has written. 0: unknown. This call never waits. */
uint64_t device_writes(const char *number);

struct device_flow {
	uint64_t writes;
	mono_t until, most;
};

/* Might somebody still write back, such as a daemon of FUSE? Ask often, at first with a `flow` of zeros.
 * It says yes for 2 s after the first call and after each write, and for 40 s at most. */
int device_still_writes(struct device_flow *flow, const char *number);

/* Is `part` this device, or a partition of it? This call never waits. */
int device_is_part_of(dev_t part, const char *number);

/* Is it a partition of the kernel that has this byte of `disk`? This call never waits. */
int device_has_byte(const char *number, dev_t disk, uint64_t offset);

/* Does all of the device lie on these disks, through partitions, volumes and arrays? This call never waits. */
int device_lies_on(const char *number, char (*disks)[DEVICE_NUMBER_BYTES], unsigned count);

/* Call `found` for the device, and then for each that any part of it lies on. This call never waits. */
typedef void device_found(const char *number, void *context);
void device_stack_each(const char *number, device_found *found, void *context);

/* Call `found` for each device that this one is made of directly; with "" for an unreadable one. */
void device_parts_each(const char *number, device_found *found, void *context);

/* Call `found` for each other device that lies on them. */
void devices_on_each(char (*disks)[DEVICE_NUMBER_BYTES], unsigned count,
		     void (*found)(const char *node, void *context), void *context);

/* Is another device made of it, or of its disk? So it is with a path of a multipath device. This call never waits. */
int device_is_below_another(const char *number);

/* Is a volume or an array made of it, or of one of its partitions? This call never waits. */
int device_has_holder(const char *number);

/* 0: nothing claims it; RC_BUSY; RC_UNREACHABLE; RC_PRIVILEGE; RC_INTERNAL: this machine lacks the memory or descriptors to ask. */
int device_is_free(const char *path, struct err *err);

/* The same, but a device that is missing or dead gives 0: it takes no writes. */
int device_may_be_used(const char *path, struct err *err);

enum device_death {
	DEVICE_IN_DOUBT,
	DEVICE_DEAD,	/* it cannot be read, and no dirty page waits for its return (S5) */
	DEVICE_OFFLINE, /* it cannot be opened; its cache ends with the last close */
};

/* After RC_UNREACHABLE of device_is_free() or device_flush(): drop its cache, if it is dead. */
enum device_death device_write_off(const char *path);

/* Write what this node's memory has for it and its partitions, and forget what it has read: another node writes
 * there. The kernel does that only when nobody has it open. 0; RC_PRIVILEGE; RC_UNREACHABLE. */
int device_flush(const char *path, struct err *err);

/* The same for a new holder. It is no error that the reservation has refused an earlier write of this node. */
int device_refresh(const char *path, struct err *err);

/* device_refresh() leaves the pages that a reader has mapped, or spliced into a pipe. This takes those too.
 * Nobody may be writing, for such a write could be lost. RC_BUSY: the kernel cannot take them, as
 * with sectors of 4 KiB, and there are some. The error names the reader. */
int device_evict(const char *path, struct err *err);

/* Try to forget what was read of the superblocks of one device, or of all. It harms no user of them, and leaves pages that are mapped or spliced. */
void device_head_forget(const char *path);
void devices_heads_forget(void);

/* Write the dirty pages of it alone, without its partitions, and forget all. A page whose write fails is not written again, and that is no error.
 * Without dirty pages nothing goes to the disk. 0; RC_UNREACHABLE. */
int device_drain(const char *path, struct err *err);

/* Read its first block, past the cache. 0; RC_UNREACHABLE. */
int device_answers(const char *path, struct err *err);

/* How many commands of anybody have failed on a SCSI device, as the kernel counts them. 0 for anything else.
 * This call never waits. */
unsigned long device_errors(const char *path);

#endif
