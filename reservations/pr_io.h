/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * pr_io.h - runs reservations/pr_core for one disk inside an event loop, over all its paths.
 *
 * Caller: lockd's guard, one for each data disk. One job is under way at a time. It is answered exactly once, at
 * its deadline at the latest, and never out of the call that asked for it. Registrations are made to survive a loss
 * of the target's power (APTPL) where the target can.
 *
 * Ownership: pr_io_open() allocates, pr_io_close() frees, and no answer comes after that. What is registered stays
 * on the disk.
 */
#ifndef HOLDFAST_PR_IO_H
#define HOLDFAST_PR_IO_H

#include "reservations/pr_core.h"
#include "reservations/pr_paths_io.h"

struct pr_io;

struct pr_io_job {
	enum pr_job_kind kind;
	mono_t deadline;
	uint64_t key;	   /* ours */
	int is_registered; /* the key should be on the disk; a join ends where it is not (S10) */
	uint8_t type;	   /* RESERVE, PREEMPT */
	uint64_t victim;   /* PREEMPT */
};

/* `core` has what was read last. A disk without reservations ends every job as PR_UNSUPPORTED. The next job may be
 * asked for from here. */
typedef void pr_io_done(const struct pr_result *result, const struct pr_core *core, void *context);

/* Returns at once; the paths are opened in the background. 0, or RC_INTERNAL. */
int pr_io_open(const struct pr_address *address, pr_io_done *done, void *context, struct pr_io **io,
	       struct err *err);

void pr_io_job(struct pr_io *io, const struct pr_io_job *job);

/* Valid until the loop turns. */
const struct pr_facts *pr_io_facts(const struct pr_io *io);

/* As pr_paths_is_renamed(). */
int pr_io_is_renamed(const struct pr_io *io);

void pr_io_close(struct pr_io *io);

#endif
