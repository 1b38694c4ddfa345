/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * awake_io.h - the clock for the timeouts of a package. It stands still with this process. Callers: the keeper, its calls, and packaged.
 *
 * A paused machine or a frozen log holds up the programs of a package, and they are not to blame for that.
 * Whoever waits reads this clock every AWAKE_TICK_MS. So a much longer gap between two readings was a stall.
 * S6: no lease goes by it.
 */
#ifndef HOLDFAST_AWAKE_IO_H
#define HOLDFAST_AWAKE_IO_H

#include "base/mono.h"

enum { AWAKE_TICK_MS = 200 };

/* These times are not those of clock_now(): they leave out each stall of this process. */
mono_t awake_now(void);
mono_t awake_after(int64_t ms);
void awake_sleep_until(mono_t when);

/* How long it has stood still since the last call. */
int64_t awake_stall_take(void);

#endif
