/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * keeper_core_time.c - waits that count against no timeout of a package, because its programs are
 * not to blame for them: for floating addresses, and for a disk that is still writing.
 *
 * S6: none of this moves order.stop_by.
 */
#include "failover/keeper/keeper_core_parts.h"

bool keep_awaits_clusterd(const struct keeper_core *core)
{
	for (unsigned i = 1; i <= core->count; i++)
		if (core->traits[i].is_leased && core->items[i].call &&
		    core->items[i].call != CALL_CHECK)
			return true;
	return core->clears_added;
}

void keep_halt_prolong(struct keeper_core *core, int64_t ms)
{
	if (core->run.phase == COPY_HALTING)
		core->halt_until = mono_add_ms(core->halt_until, ms);
}

void keep_time_charge(struct keeper_core *core, const struct keep_event *event)
{
	constexpr unsigned LAPSES_MAX = 10;
	const int64_t elapsed_ms = mono_diff_ms(core->now, event->now);
	const mono_t whole_halt = mono_add_ms(event->now, core->package->halt_ms);

	for (unsigned i = 1; i <= core->count; i++) {
		struct keep_item *it = &core->items[i];

		it->has_lapse |= event->lapses[i] == LAPSE_IN_CALL && it->lapses < LAPSES_MAX;
		if (event->lapses[i] == LAPSE_AWAITED && !it->is_cancelled) {
			it->until = mono_add_ms(it->until, elapsed_ms);
			core->is_counting = false;
		}
	}
	if (core->is_counting)
		core->start_spent_ns += event->now.ns - core->now.ns;
	core->is_counting = false;
	if (keep_awaits_clusterd(core) && mono_before(core->halt_until, whole_halt))
		keep_halt_prolong(core, elapsed_ms);
}

/* The timeout of a start that is ahead of its addresses begins when they have come. */
static void starts_ahead_prolong(struct keeper_core *core)
{
	for (unsigned i = 1; i <= core->count; i++)
		if (core->items[i].call == CALL_START && !core->items[i].is_cancelled &&
		    core->run.phase == COPY_STARTING && keep_is_ahead(core, i))
			core->items[i].until = keep_call_deadline(core, i, CALL_START);
}

/* An unmount writes the cache, which may take long. Cutting that short would lose data, and cost
 * the node (S10). */
static void flushes_prolong(struct keeper_core *core, const struct keep_event *event)
{
	if (!keep_may_drain(core))
		return;
	for (unsigned i = 1; i <= core->count; i++)
		if (event->has_written[i] && core->items[i].call && !core->items[i].is_cancelled)
			core->items[i].until = keep_call_deadline(core, i, core->items[i].call);
	/* The release unmounts what was mounted by hand. But the writer may be a process that
	 * nobody finds, so this wait has a limit. */
	if (event->has_written[0] && core->asked == ACT_RELEASE && !core->run.is_blocked)
		core->asked_until = mono_min(keep_after(core, KEEP_DEVICE_MS),
					     mono_add_ms(core->asked_at, 10L * KEEP_DEVICE_MS));
}

void keep_calls_prolong(struct keeper_core *core, const struct keep_event *event)
{
	starts_ahead_prolong(core);
	flushes_prolong(core, event);
}

/* The call of item 0 first removes the addresses that scripts have added with cmmodnet. The
 * processes of the package get their whole time after that. */
void keep_clearing_prolong(struct keeper_core *core, const struct keep_event *event)
{
	struct keep_item *it = &core->items[0];

	if (it->call && !core->added_until.ns)
		core->added_until = keep_call_deadline(core, 0, CALL_STOP);
	core->clears_added = event->has_added && it->call && !it->is_cancelled &&
			     !keep_has_stop_by(core) && !mono_reached(core->now, core->added_until);
	if (!core->clears_added)
		return;
	it->until = keep_after(core, 2 * KEEP_KILL_MS);
	keep_is_due(core, keep_after(core, KEEP_KILL_MS));
}
