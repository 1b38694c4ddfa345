/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * keeper_core_time.c - the time that counts against no timeout of a package, for its programs are not to blame for it.
 */
#include "base/timing_cluster.h"
#include "failover/keeper/keeper_core_parts.h"

enum { LAPSES_MAX = 10 };

/* A paused machine or a frozen log holds up the calls as well as the keeper. So that time counts against no timeout.
 * The end of the lease or of the lock does not move (S6). And whoever can stall the log must not put off a stop for ever. */
static void stall_excuse(struct keeper_core *core, int64_t ms)
{
	if (!mono_is_never(core->order.stop_by) || core->lock == LOCK_LOST ||
	    core->excused_ms >= TIMING_MEMBER_MAX_MS)
		return;
	core->excused_ms += ms;
	core->now = mono_add_ms(core->now, ms);
	core->asked_until = mono_add_ms(core->asked_until, ms);
	keep_halt_prolong(core, ms);
	for (unsigned i = 0; i <= core->count; i++) {
		struct keep_item *it = &core->items[i];

		if (it->call)
			it->until = mono_add_ms(it->until, ms);
		if (it->excused_until.ns)
			it->excused_until = mono_add_ms(it->excused_until, ms);
	}
}

int keep_is_timed(const struct keeper_core *core)
{
	for (unsigned i = 0; i <= core->count; i++)
		if (core->items[i].call || core->items[i].excused_until.ns)
			return 1;
	return core->is_counting || core->run.phase == COPY_HALTING;
}

/* The wait for an address is none of the call's time, nor of the start's. */
static void lapses_take(struct keeper_core *core, const struct keep_event *event)
{
	for (unsigned i = 1; i <= core->count; i++) {
		struct keep_item *it = &core->items[i];

		it->has_lapse |= event->lapses[i] == LAPSE_IN_CALL && it->lapses < LAPSES_MAX;
		if (event->lapses[i] != LAPSE_AWAITED || it->is_cancelled)
			continue;
		it->until = mono_add_ms(it->until, mono_diff_ms(core->now, event->now));
		core->is_counting = 0;
	}
}

/* An unmount writes the cache, which may take long. To cut that short loses data and costs the node (S10). */
static void flushes_prolong(struct keeper_core *core, const struct keep_event *event)
{
	if (core->run.is_rough || core->order.is_diskless || !mono_is_never(core->order.stop_by))
		return;
	for (unsigned i = 1; i <= core->count; i++)
		if (event->has_written[i] && core->items[i].call && !core->items[i].is_cancelled)
			core->items[i].until = keep_call_deadline(core, i, core->items[i].call);
	/* lockd unmounts what was mounted by hand. But the writer may be one that nobody finds, so this has a limit. */
	if (event->has_written[0] && core->asked == ACT_RELEASE && !core->run.is_blocked)
		core->asked_until = mono_min(keep_after(core, KEEP_DEVICE_MS),
					     mono_add_ms(core->asked_at, 10L * KEEP_DEVICE_MS));
}

/* The clearing of the package first removes what its scripts have added. Its processes get their whole time after that. */
void keep_clearing_prolong(struct keeper_core *core, const struct keep_event *event)
{
	struct keep_item *it = &core->items[0];

	if (it->call && !core->added_until.ns)
		core->added_until = keep_address_deadline(core);
	core->clears_added = event->has_added && it->call && !it->is_cancelled &&
			     mono_is_never(core->order.stop_by) &&
			     !mono_reached(core->now, core->added_until);
	if (!core->clears_added)
		return;
	it->until = keep_after(core, 2 * KEEP_KILL_MS);
	keep_is_due(core, keep_after(core, KEEP_KILL_MS));
}

/* The timeout of a start that is ahead of its addresses begins when they have come. */
static void starts_ahead_prolong(struct keeper_core *core)
{
	for (unsigned i = 1; i <= core->count; i++)
		if (core->items[i].call == CALL_START && !core->items[i].is_cancelled &&
		    core->run.phase == COPY_STARTING && keep_is_ahead(core, i))
			core->items[i].until = keep_call_deadline(core, i, CALL_START);
}

/* The time between the end of a call and a keeper that was away counts neither for the start nor for the halt. */
static void time_charge(struct keeper_core *core, const struct keep_event *event)
{
	const mono_t until = mono_add_ms(event->now, -event->unseen_ms);
	const mono_t whole = mono_add_ms(event->now, core->package->halt_ms);
	const int64_t free_ms = keep_awaits_address(core) ? mono_diff_ms(core->now, event->now)
							  : event->unseen_ms;

	/* Time is given back if another event has come first, and was charged with it. */
	if (core->is_counting && (event->unseen_ms || mono_before(core->now, until)))
		core->run.start_spent_ns += until.ns - core->now.ns;
	if (core->run.start_spent_ns < 0)
		core->run.start_spent_ns = 0;
	core->is_counting = 0;
	/* Several calls may tell of the same time, or of one before the halt. */
	if (core->run.phase == COPY_HALTING && mono_before(core->run.halt_until, whole))
		core->run.halt_until = mono_min(mono_add_ms(core->run.halt_until, free_ms), whole);
}

void keep_time_charge(struct keeper_core *core, const struct keep_event *event)
{
	stall_excuse(core, event->stalled_ms);
	lapses_take(core, event);
	time_charge(core, event);
}

void keep_calls_prolong(struct keeper_core *core, const struct keep_event *event)
{
	starts_ahead_prolong(core);
	flushes_prolong(core, event);
}
