/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * guard_memory_io.h - keeps a struct guard_memory for the next lockd of this boot (S10).
 *
 * Callers: guard_io.c and lock_guard_io.c. Each guarded lock has one small file in lockd's run directory. The file
 * names its boot, and says nothing to a later one. It is made at the start and then overwritten in place, so a full
 * disk loses nothing.
 */
#ifndef HOLDFAST_GUARD_MEMORY_IO_H
#define HOLDFAST_GUARD_MEMORY_IO_H

#include "lockd/daemon/lockd.h"
#include "lockd/guard/guard_core.h"

struct guard_file {
	int fd; /* -1: not open */
	uint8_t boot[16];
};

/* Open the file of a lock and read *memory. A damaged file reads as ejected, for it may have said so. Returns 0,
 * or RC_INTERNAL. The caller closes file->fd. */
int guard_memory_open(struct guard_file *file, const struct lockd *lockd, const char *lock,
		      struct guard_memory *memory, struct err *err);

/* 0, or RC_INTERNAL. */
int guard_memory_keep(const struct guard_file *file, const struct guard_memory *memory,
		      struct err *err);

/* Append to the array the name of each lock that has a file. 0, or RC_INTERNAL. */
int guard_memory_list(const struct lockd *lockd, json_t *locks, struct err *err);

#endif
