/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * hold_tool_io.h - one run of lockd as a tool: it takes, checks, frees or releases the disks of a package without the daemon.
 *
 * Caller: hold_io.c. Nothing here waits.
 *
 * S11: a tool that outlived its keeper could take the disks from their next holder. So it dies with it.
 * A killed tool may still wait for its disk. Each has a lock on the package's folder, and so the next waits for its end.
 *
 * Ownership: the struct is the caller's; zeros are a tool that does not run.
 */
#ifndef HOLDFAST_HOLD_TOOL_IO_H
#define HOLDFAST_HOLD_TOOL_IO_H

#include "failover/keeper/resource.h"

struct hold_tool {
	const char *deed; /* "free", or a step of `lockd --by-hand` */
	pid_t pid;	  /* 0: none runs */
	int output, events;
	char said[512]; /* its last line; "done" tells of success */
};

/* Its output wakes the epoll set `events`. RC_BUSY, without *err: a former tool has not ended yet. */
int hold_tool_start(struct hold_tool *tool, const struct keeper *keeper, const char *deed,
		    int events, struct err *err);

/* Log what it has said. Returns whether it has just ended. */
int hold_tool_read(struct hold_tool *tool);

/* Kill it, if it runs, and hear no more of it. */
void hold_tool_abandon(struct hold_tool *tool);

/* Those of storage_devices() that are there: what "free" acts on. Returns their number. */
unsigned hold_tool_devices(const struct keeper *keeper, const char *paths[CLUSTER_GUARDS_MAX]);

#endif
