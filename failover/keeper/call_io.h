/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * call_io.h - one action on one resource, in a child process. Caller: loop_io.c.
 *
 * The keeper itself never waits for a resource. It kills the child at the call's deadline, and the
 * child ends with the keeper.
 */
#ifndef HOLDFAST_CALL_IO_H
#define HOLDFAST_CALL_IO_H

#include "failover/keeper/keeper.h"

/* The child writes this into memory that it shares with the keeper. */
struct call_status {
	enum keep_outcome outcome;
	bool has_tried; /* the call has got as far as its resource */
	char text[KEEP_TEXT_BYTES];
};

/* Once, before the other functions. */
int calls_init(struct err *err);

/* The item has a new call. Its outcome is OUTCOME_VANISHED until the child sets another. */
void call_status_reset(unsigned item);
const struct call_status *call_status(unsigned item);

/* Fork the child for the item's call. `is_saved`: the next keeper would know of the call.
 * Returns the pid, or -1 with errno. */
pid_t call_spawn(const struct keeper *keeper, const struct keeper_core *core, unsigned item,
		 bool is_saved);

/* SIGKILL to all processes of the package, also to those of its units. It does not wait. */
void calls_kill_all(const struct keeper *keeper, const struct keeper_core *core);

#endif
