/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * service_io.h - the state file of a service. Caller: memory_io.c, for the report.
 */
#ifndef HOLDFAST_SERVICE_IO_H
#define HOLDFAST_SERVICE_IO_H

#include "failover/keeper/keeper.h"

struct service_state {
	struct known process; /* the main process, which writes the file when it starts */
	bool got_sigterm, got_sigkill;
};

/* Returns as keeper_record_read(). */
int service_state_read(const struct package *package, unsigned item, struct service_state *state);

#endif
