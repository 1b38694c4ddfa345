/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * memory_io.h - the keeper's saved state, and its report. Caller: loop_io.c.
 */
#ifndef HOLDFAST_KEEPER_MEMORY_IO_H
#define HOLDFAST_KEEPER_MEMORY_IO_H

#include "failover/keeper/keeper.h"

struct memory {
	struct keeper_core core;
	char group[GROUP_NAME_BYTES]; /* the package's control group */
};

/* Returns 1 if a previous keeper has saved its state, 0 if not, or an error if it is unreadable. */
int memory_load(struct memory *memory, struct err *err);

/* Each writes its file only if the content has changed. 0, or -1 with errno. */
int memory_save(const struct memory *memory);
int report_save(const struct keeper_core *core);

#endif
