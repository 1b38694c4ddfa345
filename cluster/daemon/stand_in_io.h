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

#include "cluster/daemon/memory_io.h"

/* Just before the end. It does nothing unless systemd has started this process. A failure is logged. */
void stand_in_start(struct memory *memory, const char *program, char *const argv[]);

/* Before memory_open(): wait until no earlier clusterd of a restart is left. RC_BUSY: one does not end. */
int stand_in_relieve(const char *socket, struct err *err);

#endif
