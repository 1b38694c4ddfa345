/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * awake_io.c - see awake_io.h.
 */
#include "failover/client/awake_io.h"

#include <sys/param.h>

#include "host/clock.h"

static int64_t stalled_ms;

mono_t awake_now(void)
{
	static mono_t seen_at;
	const mono_t now = clock_now();

	if (seen_at.ns && mono_diff_ms(seen_at, now) > 2 * AWAKE_TICK_MS)
		stalled_ms += mono_diff_ms(seen_at, now);
	seen_at = now;
	return mono_add_ms(now, -stalled_ms);
}

mono_t awake_after(int64_t ms)
{
	return mono_add_ms(awake_now(), ms);
}

void awake_sleep_until(mono_t when)
{
	for (int64_t ms; (ms = mono_left_ms(awake_now(), when)) > 0;)
		clock_sleep_until(mono_add_ms(clock_now(), MIN(ms, AWAKE_TICK_MS)));
}

int64_t awake_stall_take(void)
{
	static int64_t taken_ms;
	const int64_t before_ms = taken_ms;

	awake_now();
	taken_ms = stalled_ms;
	return taken_ms - before_ms;
}
