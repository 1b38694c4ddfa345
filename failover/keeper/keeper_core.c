/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * keeper_core.c - takes the keeper's events, and lets the package go on; see keeper_core.h.
 */
#include <assert.h>
#include <string.h>

#include "failover/keeper/keeper_core_parts.h"

void keep_init(struct keeper_core *core, const struct package *package)
{
	memset(core, 0, sizeof *core);
	core->package = package;
	core->count = package->resources_count;
	core->run.phase = COPY_STARTING;
	core->order.stop_by = core->force_at = core->revoke_at = MONO_NEVER;
	core->traits[0] = keep_traits_of(package, nullptr);
	core->items[0].needs_stop = core->items[0].skips_stop = true;
	for (unsigned i = 1; i <= core->count; i++) {
		core->traits[i] = keep_traits_of(package, keep_resource(core, i));
		core->items[i].restarts_max = keep_resource(core, i)->restarts;
		core->items[i].is_disabled = core->traits[i].starts_on_request;
	}
}

bool keep_is_due(struct keeper_core *core, mono_t when)
{
	if (mono_reached(core->now, when))
		return true;
	core->wake = mono_min(core->wake, when);
	return false;
}

void keep_act(struct keeper_core *core, enum keep_act act, unsigned item)
{
	struct keep_out *out = core->out;

	assert(out->count < sizeof out->actions / sizeof out->actions[0]);
	out->actions[out->count++] = (struct keep_action){ act, item };
	if (act < ACT_LOCK)
		return;
	core->asked = act;
	core->run.is_revoked = act == ACT_REVOKE || (core->run.is_revoked && act == ACT_LOCK);
	core->asked_at = core->now;
	core->asked_until = keep_after(core, KEEP_DEVICE_MS);
	core->lock = LOCK_PENDING;
}

void keep_fail(struct keeper_core *core, unsigned item, enum failure failure, const char *why)
{
	if (!keep_is_active(core))
		return;
	core->run.failure = failure;
	core->run.is_spared = core->order.is_maintained || core->is_unprepared;
	keep_print(core->run.why, "%s", why);
	if (failure != FAILURE_SERVICE) {
		keep_halt_begin(core);
		return;
	}
	/* packaged orders the halt, after it has stopped the dependent packages. */
	core->run.phase = COPY_FAILING;
	/* A failure that an attach finds may be the admin's doing. */
	core->run.fails_fast = item && keep_resource(core, item)->fails_fast &&
			       !core->run.is_attaching;
}

/* ---- orders ---- */

/* The second half of the time is for killing, and the last quarter for giving up the disks. */
static void stop_by_divide(struct keeper_core *core, mono_t stop_by)
{
	constexpr int64_t FORCED_MAX_MS = 10'000;
	const int64_t half_ms = mono_left_ms(core->now, stop_by) / 2;
	const int64_t forced_ms = half_ms < FORCED_MAX_MS ? half_ms : FORCED_MAX_MS;

	core->force_at = mono_add_ms(stop_by, -forced_ms);
	core->revoke_at = mono_add_ms(stop_by, -forced_ms / 2);
}

static void item_order_take(struct keeper_core *core, unsigned item, const struct keep_event *event,
			    bool attaches)
{
	const struct keep_order *order = &event->order;
	const bool leaves_maintenance = core->order.is_maintained && !order->is_maintained;
	struct keep_item *it = &core->items[item];

	if (order->resets != core->run.resets &&
	    (!*order->reset_service ||
	     strcmp(order->reset_service, keep_resource(core, item)->name) == 0))
		it->restarts = 0;
	/* A process that has ended before maintenance was a helper of the start, and no daemon. */
	if (order->is_maintained && !it->is_unconfirmed && !attaches)
		it->has_daemon &= event->has_processes[item];
	if (order->is_maintained || attaches) {
		it->is_unconfirmed = true;
		it->is_role_unsure |= core->traits[item].has_roles;
	}
	it->is_excused |= order->is_maintained;
	if ((attaches || leaves_maintenance) && !core->traits[item].is_unmonitored)
		it->check_at = core->now;
	it->is_detached |= attaches && it->needs_stop;
}

static void order_take(struct keeper_core *core, const struct keep_event *event)
{
	const struct keep_order *order = &event->order;
	const bool attaches = core->run.phase == COPY_DETACHED && order->wanted != COPY_DETACHED;

	if (order->stop_by.ns != core->order.stop_by.ns)
		stop_by_divide(core, order->stop_by);
	for (unsigned i = 1; i <= core->count; i++)
		item_order_take(core, i, event, attaches);
	if (attaches) {
		core->asked = ACT_NONE;
		core->run.phase = COPY_RUNNING;
		core->run.is_attaching = true;
	}
	if (order->is_baseless && !core->order.is_baseless)
		keep_unblock(core);
	if (order->wanted == COPY_PROMOTED && core->order.wanted != COPY_PROMOTED)
		core->io_ended_at = core->now;
	core->run.resets = order->resets;
	core->order = *order;
}

static void wish_take(struct keeper_core *core, const struct keep_event *event)
{
	struct keep_item *it = &core->items[event->item];

	it->wish = event->wish;
	it->is_disabled = !event->is_to_run;
	if (it->is_disabled && it->call == CALL_START)
		keep_cancel(core, event->item);
	if (it->state == ITEM_UP && (it->is_disabled || it->is_faulty))
		it->state = ITEM_UNKNOWN;
	if (it->is_disabled)
		return;
	if (it->state == ITEM_DOWN)
		keep_check_before(core, event->item);
	/* S7: if nothing has started yet, the item starts in its turn, after all waits. */
	it->has_started |= core->run.phase != COPY_STARTING || keep_has_begun(core);
	it->restarts = 0;
	it->restarts_max = event->restarts < 0 ? keep_resource(core, event->item)->restarts
					       : (unsigned)event->restarts;
}

/* ---- the lock ---- */

/* S11: another node may have the lock now. */
static void lock_lost(struct keeper_core *core, const char *text)
{
	const bool has_begun = keep_has_begun(core);
	char why[KEEP_TEXT_BYTES];

	core->lock = LOCK_LOST;
	for (unsigned i = 1; i <= core->count; i++)
		if (core->items[i].call == CALL_KILL)
			core->items[i].until = mono_min(core->items[i].until,
							keep_call_deadline(core, i, CALL_KILL));
	keep_print(why, "its lock %s: %s", has_begun ? "is lost" : "cannot be acquired", text);
	keep_force(core);
	keep_fail(core, 0, has_begun ? FAILURE_SERVICE : FAILURE_LOCK, why);
	/* Do not wait for an order: lockd waits for this halt, and packaged may be away. */
	if (has_begun)
		keep_halt_begin(core);
}

static void lock_take(struct keeper_core *core, const struct keep_event *event)
{
	if (core->lock != LOCK_HELD && (event->is_undrained || event->is_unreserved))
		core->io_ended_at = core->now;
	core->lock = event->lock;
	core->run.is_unreserved |= event->is_unreserved;
	core->run.is_left |= event->is_ejected;
	keep_print(core->lock_why, "%s", event->text);
	if (event->is_recalled) {
		keep_fail(core, 0, FAILURE_SERVICE, event->text);
		/* packaged may be away. But only packaged can stop dependent packages first. */
		if (core->run.phase == COPY_FAILING && !core->order.is_needed)
			keep_halt_begin(core);
	}
	if (event->lock == LOCK_LOST && core->asked != ACT_RELEASE)
		lock_lost(core, event->text);
}

static void lock_refused(struct keeper_core *core, const char *text)
{
	if (core->asked == ACT_LOCK) {
		lock_lost(core, text);
	} else if (core->asked == ACT_DETACH) {
		keep_print(core->detach_why, "its lock cannot be detached: %s", text);
		core->again_at = keep_after(core, KEEP_AGAIN_MS);
	} else {
		keep_block(core);
	}
	core->asked = ACT_LOCK;
}

/* ---- a step ---- */

static void event_take(struct keeper_core *core, const struct keep_event *event)
{
	char why[KEEP_TEXT_BYTES];

	switch (event->kind) {
	case KEEP_TIME:
		keep_calls_expire(core);
		break;
	case KEEP_ORDER:
		order_take(core, event);
		break;
	case KEEP_DONE:
		keep_call_ended(core, event);
		break;
	case KEEP_DIED:
		keep_print(why, "%s: %s", KEEP_NAME(core, event->item), event->text);
		if (core->items[event->item].state == ITEM_UP)
			keep_fault(core, event->item, why);
		break;
	case KEEP_LOCK:
		lock_take(core, event);
		break;
	case KEEP_REFUSED:
		lock_refused(core, event->text);
		break;
	case KEEP_WISH:
		wish_take(core, event);
		break;
	}
}

static void package_go_on(struct keeper_core *core, const struct keep_event *event)
{
	if (core->order.wanted == COPY_HALTED)
		keep_halt_begin(core);
	if (!core->asked) {
		keep_act(core, ACT_LOCK, 0);
		return;
	}
	if (keep_is_active(core))
		keep_run_on(core);
	if (core->run.phase == COPY_HALTING) {
		keep_halt_unforked(core, event->unforked_ms);
		keep_halt_on(core);
		keep_clearing_prolong(core, event);
	}
	for (unsigned i = 0; i <= core->count; i++) {
		struct keep_item *it = &core->items[i];

		if (it->call)
			core->wake = mono_min(core->wake, it->until);
		if (it->state == (it->is_disabled ? ITEM_DOWN : ITEM_UP) ||
		    (!it->is_disabled && keep_waits_for_script(core, i)))
			it->wish_done = it->wish;
	}
}

void keep_step(struct keeper_core *core, const struct keep_event *event, struct keep_out *out)
{
	const bool is_first = !core->now.ns;

	assert(event->item <= core->count);
	if (!is_first)
		keep_time_charge(core, event);
	core->now = event->now;
	core->may_time_out = event->kind == KEEP_TIME;
	core->is_frozen = event->is_frozen;
	core->is_unprepared = event->is_unprepared;
	core->wake = MONO_NEVER;
	core->doing[0] = '\0';
	core->out = out;
	out->count = 0;
	keep_calls_prolong(core, event);
	event_take(core, event);
	if (is_first) {
		/* A halt that the previous keeper has begun gets its whole time again. */
		core->halt_until = keep_after(core, core->package->halt_ms);
		keep_calls_abandon(core);
	}
	if (core->run.phase != COPY_HALTED && core->run.phase != COPY_DETACHED)
		package_go_on(core, event);
}

mono_t keep_deadline(const struct keeper_core *core)
{
	return core->wake;
}
