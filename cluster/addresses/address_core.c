/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * address_core.c - the lifetime of one address; see address_core.h.
 */
#include "cluster/addresses/address_core.h"

#include "base/timing_cluster.h"

enum {
	ANNOUNCEMENTS = 6,	  /* with pauses that double: three seconds in all */
	GAIN_MS_PER_SECOND = 180, /* a renewal that adds less to the lifetime can wait */
	REFRESH_MS = 1000, /* the stop of another address may have removed a route that both have */
};

void address_core_doubt(struct address_core *core)
{
	core->is_doubted = 1;
	core->is_removed = 0;
}

void address_core_answered(struct address_core *core, int64_t took_ms)
{
	if (took_ms <= TIMING_ADDRESS_CALL_MS || mono_is_never(core->expires))
		return;
	core->expires = mono_add_ms(core->expires, took_ms - TIMING_ADDRESS_CALL_MS);
	core->was_late = 1;
}

void address_core_announce(struct address_core *core)
{
	core->announced = 0;
	core->announce_at = (mono_t){ 0 };
}

/* Returns the new lifetime; 0: none is due, or none fits. */
static uint32_t renew(struct address_core *core, mono_t now, mono_t until)
{
	const uint32_t seconds = mono_is_never(until)
					 ? ADDRESS_FOR_EVER
					 : timing_address_lifetime_s(mono_diff_ms(now, until));
	const mono_t expires = mono_is_never(until) ? until : mono_add_ms(now, 1000LL * seconds);
	const int gains = mono_before(
		mono_add_ms(core->expires, (int64_t)GAIN_MS_PER_SECOND * seconds), expires);
	const int is_stale = mono_is_never(until) && mono_reached(now, core->refresh_at);

	if (!seconds || !(gains || is_stale || core->is_doubted || core->was_late))
		return 0;
	if (mono_reached(now, core->expires))
		address_core_announce(core);
	core->expires = expires;
	core->refresh_at = mono_add_ms(now, REFRESH_MS);
	core->is_doubted = core->is_removed = core->was_late = 0;
	return seconds;
}

struct address_out address_core_step(struct address_core *core, mono_t now, mono_t until)
{
	struct address_out out = { 0 };

	/* A new configuration may allow less than the kernel was given. */
	core->is_doubted |= mono_before(until, core->expires);
	out.lifetime_s = renew(core, now, until);
	if (mono_reached(now, until) || mono_before(until, core->expires)) {
		out.removes = !core->is_removed;
		*core = (struct address_core){ .is_removed = 1 };
		return out;
	}
	out.announces = mono_before(now, core->expires) && core->announced < ANNOUNCEMENTS &&
			mono_reached(now, core->announce_at);
	if (out.announces)
		core->announce_at = mono_add_ms(now, (int64_t)ADDRESS_STEP_MS << core->announced++);
	return out;
}
