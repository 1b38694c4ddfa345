/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * dependants_io.h - ends the packages that depend on this one, before its mounts go.
 *
 * Caller: the stop of a file system.
 *
 * The planner normally stops dependants first. It cannot when the lease ends, when the lock is
 * lost, or after successor_halt_timeout. A dependant that outlasted the mount would write into
 * the underlying directory, in the belief that it is the disk (S11).
 */
#ifndef HOLDFAST_DEPENDANTS_IO_H
#define HOLDFAST_DEPENDANTS_IO_H

#include "failover/keeper/keeper.h"

/* Wait until every package on this node that depends on the keeper's, directly or not, has ended.
 * Their processes are killed first, unless the end of the lease is about to do that.
 * RC_BUSY: one has not halted within the time of this call. */
int dependants_end(const struct keeper *keeper, struct err *err);

#endif
