/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * guard_io.h - the guard of one lock on real disks: runs guard_core over a reservations/pr_io for each data disk.
 *
 * Caller: lockd/locks/lock_guard_io.c, once for each lock that --guard names. guard_say_io.h puts a guard's state
 * into words.
 *
 * Ownership: guard_open() allocates, guard_close() frees. Keys stay on the disks then. The hooks may be called out
 * of any call here, and must not call back.
 */
#ifndef HOLDFAST_GUARD_IO_H
#define HOLDFAST_GUARD_IO_H

#include "lockd/daemon/lockd.h"
#include "lockd/guard/guard_core.h"
#include "lockd/guard/guard_memory_io.h"
#include "lockd/guard/guard_multipathd_io.h"
#include "reservations/pr_io.h"

struct guard_hooks {
	/* Read the lock's term, and answer by GUARD_EVENT_TERM. Returns 0, or an error: then no answer comes. */
	int (*read_term)(void *context, uint64_t token);
	/* TAKEN, FAILED, EJECTED or RELEASED. */
	void (*told)(void *context, const struct guard_action *action);
	/* Does the guard serve a term now? */
	int (*has_term)(const void *context);
};

struct guard_unit {
	struct guard *guard;
	const char *url;
	struct pr_io *io;
	struct disk_opening *awaiting; /* GUARD_JOB_AWAIT; NULL: none is under way */
	struct guard_multipathd *multipathd;
	int is_ours, is_persistent; /* at the last look: reserved by our key; with APTPL */
	uint32_t drain_ms;	    /* guard_core_drain_ms() at the last take; 0: there was none */
	struct err failure;	    /* of the last change that was tried; rc 0: none */
	struct err clash;      /* the owner notes here that the disk serves something else too */
	int is_degraded;       /* the log says that a path is down */
	unsigned paths_logged; /* and that so many are up */
};

struct guard {
	struct lockd *lockd;
	const char *lock;
	int is_inherited; /* in a cluster: a former lockd has taken the disks, and they are not released yet */
	const struct guard_hooks *hooks;
	void *context;
	struct guard_core core;
	struct guard_file file;
	struct err file_failure; /* rc 0: the file says what core.memory does */
	struct boot_timer timer;
	unsigned units_count;
	struct guard_unit units[]; /* in the order of the options */
};

/* For all disks that lockd's options name for `lock`, which outlives the guard. Returns at once: a disk that is
 * missing is tried again. 0, or RC_INTERNAL. */
int guard_open(struct lockd *lockd, const char *lock, const struct guard_hooks *hooks,
	       void *context, struct guard **guard, struct err *err);

/* Any event but DONE; the time is filled in. */
void guard_step(struct guard *guard, struct guard_event *event);

/* Learn what `lockd --by-hand` has noted since the guard was opened: a take, an ejection (S10), the clean stop of a
 * detached package, or the end of a release. */
void guard_recall(struct guard *guard);

/* The upper half of every key of this lock: the cluster's id, mixed with the lock's name. Not 0. */
uint32_t guard_key_cluster(const struct guard *guard);

/* Did the last probe of that disk show a key of this lock? */
int guard_key_shows(const struct guard *guard, const struct pr_facts *facts);

void guard_close(struct guard *guard);

#endif
