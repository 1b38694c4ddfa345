/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * stand_in_io.h - a clusterd that keeps the node a member while systemd restarts the unit. Caller: clusterd.c.
 *
 * systemd may take longer than MEMBER_TIMEOUT from the stop to the start: the machine is busy, or other units go first.
 * So the clusterd that ends starts another, of which systemd knows nothing. That is an heir like any other. The unit's next
 * clusterd sends it SIGUSR1, and follows it in turn.
 */
#ifndef HOLDFAST_STAND_IN_IO_H
#define HOLDFAST_STAND_IN_IO_H

#include <sys/types.h>

#include "cluster/daemon/memory_io.h"

/* Just before the end. It does nothing unless systemd has started this process. A failure is logged. */
void stand_in_start(struct memory *memory, const char *program, char *const argv[]);

/* Is this the stand-in, and has the sender of its SIGUSR1 gone? Then it must stay, for nobody would follow it. */
int stand_in_is_forsaken(const struct memory *memory, pid_t sender);

/* Before memory_open(), with signals blocked: wait until no earlier clusterd of a restart is left. A SIGTERM is passed on to
 * that one. RC_BUSY: it does not end. */
int stand_in_relieve(const char *socket, struct err *err);

#endif
