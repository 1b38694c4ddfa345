/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * guard_memory_io.h - keeps a struct guard_memory for the next lockd of this boot (S10).
 *
 * Callers: guard_io.c, guard_hand_io.c and lock_guard_io.c.
 *
 * Each guarded lock has one small file in lockd's run directory. The file
 * names its boot, and says nothing to a later one. It is made at the start and then overwritten in place, so a full
 * disk loses nothing. A lockd holds flock(2) on the files of its guards.
 *
 * Old pages belong to the machine, whatever its lockd calls the node, the lock or the cluster. So each lockd reads
 * all files when it starts.
 */
#ifndef HOLDFAST_GUARD_MEMORY_IO_H
#define HOLDFAST_GUARD_MEMORY_IO_H

#include "lockd/daemon/lockd.h"
#include "lockd/guard/guard_core.h"

struct guard_file {
	int fd; /* -1: not open */
	uint8_t boot[16];
	uint32_t disks[GUARD_DISKS_MAX]; /* guard_disk_hash() of those last taken; 0: none */
	int is_by_hand; /* `lockd --by-hand` has taken them, and not released them */
};

/* Open the file of a lock and read *memory. A damaged file reads as ejected, for it may have said so. Returns 0,
 * RC_INTERNAL, or RC_BUSY: there is no room to make it. The caller closes file->fd. */
int guard_memory_open(struct guard_file *file, const struct lockd *lockd, const char *lock,
		      struct guard_memory *memory, struct err *err);

/* 0, or RC_INTERNAL. */
int guard_memory_keep(const struct guard_file *file, const struct guard_memory *memory,
		      struct err *err);

/* Read the file again, for `lockd --by-hand` writes it too. 0, or -1: damaged. */
int guard_memory_read(struct guard_file *file, struct guard_memory *memory);

/* Of a disk's identifier. Not 0. */
uint32_t guard_disk_hash(const char *id);

/* A guard of this boot that was ejected, or that is dirty and has no other lockd which could find out. */
struct guard_former {
	const char *lock; /* NULL: it is of another cluster */
	int is_own_node, is_ejected;
	const uint32_t *disks; /* GUARD_DISKS_MAX hashes */
};

typedef void guard_former_found(const struct guard_former *former, void *context);

/* Call `found` for each of them. 0, or an error. */
int guard_formers_each(const struct lockd *lockd, guard_former_found *found, void *context,
		       struct err *err);

#endif
