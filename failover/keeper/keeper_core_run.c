/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * keeper_core_run.c - a package that is to run: monitoring, restarts, roles and detaching.
 */
#include "failover/keeper/keeper_core_parts.h"

constexpr uint32_t RESTART_PAUSE_MS = 500; /* between two restarts of an item */

/* ---- failures ---- */

/* Is this item, or an earlier one, an external resource that is restarting?
 * S12: such a resource may be a mount. So all items after it are down while it restarts. */
static bool is_in_cycle(const struct keeper_core *core, unsigned item)
{
	for (unsigned i = 1; i <= item; i++)
		if (core->traits[i].is_external && core->items[i].has_started &&
		    core->items[i].state != ITEM_UP)
			return true;
	return false;
}

/* The window opens with the first restart. */
static void restart_window_check(struct keeper_core *core, struct keep_item *it)
{
	if (it->restarts && keep_is_due(core, it->window_ends))
		it->restarts = 0;
}

/* Mark the roles that a restart of this item would reset. Returns whether the package is promoted.
 * It must fail then: only the planner orders a new promotion, because scores change, and dependent
 * packages must stop first. */
static bool roles_doubt(struct keeper_core *core, unsigned item)
{
	bool has_roles = false;

	for (unsigned i = item; core->traits[item].is_external && i <= core->count; i++)
		if (core->traits[i].has_roles)
			has_roles = core->items[i].is_role_unsure = true;
	return has_roles && core->order.wanted == COPY_PROMOTED;
}

static void restart_count(struct keeper_core *core, unsigned item, const char *why)
{
	const uint32_t window_ms = keep_resource(core, item)->restart_window_ms;
	struct keep_item *it = &core->items[item];

	restart_window_check(core, it);
	if (it->restarts >= it->restarts_max && it->restarts_max < PACKAGE_INFINITY) {
		keep_fail(core, item, FAILURE_SERVICE, why);
		return;
	}
	if (it->restarts++ == 0)
		it->window_ends = keep_after(core, window_ms ? window_ms : KEEP_NO_LIMIT);
	core->run.restarts++;
	keep_print(core->restart_why, "%s", why);
}

void keep_fault(struct keeper_core *core, unsigned item, const char *why)
{
	struct keep_item *it = &core->items[item];
	/* Is the cause a missing address, the admin, or the restart of an earlier item? */
	const bool is_excused = keep_ahead_excuse(core, item) || it->is_faulty || it->is_excused ||
				is_in_cycle(core, item - 1);

	it->is_faulty = it->is_excused = core->order.is_maintained && keep_is_active(core);
	if (it->is_faulty) {
		/* In maintenance nothing is restarted.
		 * S11: the admin may start the resource by hand, and then it needs its stop. */
		it->state = ITEM_UP;
		it->skips_stop = false;
		return;
	}
	it->state = ITEM_UNKNOWN;
	if (roles_doubt(core, item))
		keep_fail(core, is_excused ? 0 : item, FAILURE_SERVICE, why);
	/* S12: storage never restarts under its programs, whatever the cause. */
	if (keep_is_active(core) && (!is_excused || core->traits[item].is_storage))
		restart_count(core, item, why);
}

/* ---- restarts ---- */

static bool may_be_storage(const struct keeper_core *core, unsigned item)
{
	return core->traits[item].is_storage || core->traits[item].is_external;
}

/* Does a restart of `item` rely on `earlier`? An item that has not begun yet counts only if it may
 * be storage: an address may be deferred, and a script may call cmrunserv. */
static bool relies_on(const struct keeper_core *core, unsigned item, unsigned earlier)
{
	const struct keep_item *it = &core->items[earlier];

	if (!core->traits[item].is_program || core->traits[earlier].is_unmonitored ||
	    it->is_disabled)
		return false;
	return it->has_started || it->call || it->cannot_defer || may_be_storage(core, earlier);
}

bool keep_waits_for_script(const struct keeper_core *core, unsigned item)
{
	bool has_script = false;

	for (unsigned i = 1; i < item; i++) {
		has_script |= core->traits[i].is_unmonitored && core->items[i].call == CALL_START;
		if (has_script && may_be_storage(core, i))
			return true;
	}
	return false;
}

void keep_check_before(struct keeper_core *core, unsigned item)
{
	for (unsigned i = 1; i < item; i++)
		if (relies_on(core, item, i))
			core->items[i].check_at = core->now;
}

/* S12: a program that starts without its mount writes into the underlying directory.
 * The checks that keep_check_before() has asked for have begun when this is called. */
static bool is_all_well_before(struct keeper_core *core, unsigned item)
{
	for (unsigned i = 1; i < item; i++) {
		const struct keep_item *it = &core->items[i];
		const bool is_well = it->state == ITEM_UP && !it->is_faulty &&
				     !it->unsure_until.ns && !it->lapses;

		if (!relies_on(core, item, i) || (is_well && !it->call))
			continue;
		if (!is_well && !*core->doing)
			keep_print(core->doing, "%s starts when %s is up", KEEP_NAME(core, item),
				   KEEP_NAME(core, i));
		return false;
	}
	return true;
}

static bool is_all_down_after(const struct keeper_core *core, unsigned item)
{
	for (unsigned i = item + 1; i <= core->count; i++)
		if (core->items[i].state != ITEM_DOWN)
			return false;
	return true;
}

static bool awaits_dependants(const struct keeper_core *core)
{
	return core->run.is_cycling && core->order.is_base && core->order.cycle != core->run.cycles;
}

/* A cycle lasts until all items are up again. The first start has no cycles, because no dependent
 * package runs yet. */
static void cycle_update(struct keeper_core *core)
{
	struct keep_run *run = &core->run;
	bool are_all_up = true;

	for (unsigned i = 1; i <= core->count; i++)
		are_all_up &= (core->items[i].state == ITEM_UP && !core->items[i].is_faulty) ||
			      core->items[i].is_disabled;
	if (are_all_up) {
		run->is_cycling = false;
	} else if (!run->is_cycling && run->phase == COPY_RUNNING &&
		   is_in_cycle(core, core->count)) {
		run->is_cycling = true;
		run->cycles++;
	}
	if (awaits_dependants(core))
		keep_print(core->doing, "restarts when packaged has stopped its dependants");
}

static void restart_try(struct keeper_core *core, unsigned item)
{
	struct keep_item *it = &core->items[item];

	if (!it->has_started || it->is_disabled || !keep_is_due(core, it->start_at) ||
	    !is_all_well_before(core, item) || !keep_is_proven(core, item))
		return;
	it->start_at = keep_after(core, RESTART_PAUSE_MS);
	keep_start(core, item);
}

/* After a failure, the next attach waits for the time of the next check. */
static void attach_try(struct keeper_core *core, unsigned item)
{
	const struct keep_item *it = &core->items[item];
	const bool has_failed = it->lapses || (it->is_faulty && core->traits[item].is_leased);

	if (!has_failed || keep_is_due(core, it->check_at))
		keep_call(core, item, CALL_ATTACH);
}

/* Begin the item's next stop, restart, attach or check, if one is due. */
static void item_go_on(struct keeper_core *core, unsigned item)
{
	const bool is_to_detach = core->order.wanted == COPY_DETACHED;
	struct keep_item *it = &core->items[item];

	restart_window_check(core, it);
	it->is_detached |= it->is_half_detached && !is_to_detach;
	if (it->call)
		return;
	if (it->state != ITEM_DOWN && is_in_cycle(core, item)) {
		if (is_all_down_after(core, item) && !awaits_dependants(core))
			keep_stop(core, item);
	} else if (it->state == ITEM_UNKNOWN) {
		keep_stop(core, item);
	} else if (core->lock != LOCK_HELD) {
		return;
	} else if (it->state == ITEM_DOWN) {
		restart_try(core, item);
	} else if (it->is_detached && !is_to_detach) {
		attach_try(core, item);
	} else if (keep_is_due(core, it->check_at)) {
		keep_call(core, item, CALL_CHECK);
	}
}

/* ---- roles ---- */

unsigned keep_role_next(const struct keeper_core *core, bool promotes)
{
	for (unsigned n = 1; n <= core->count; n++) {
		const unsigned i = promotes ? n : core->count + 1 - n;
		const struct keep_item *it = &core->items[i];
		const bool is_changing = it->call == CALL_PROMOTE || it->call == CALL_DEMOTE;

		if (core->traits[i].has_roles && (it->is_promoted != promotes || is_changing))
			return i;
	}
	return 0;
}

static void role_on(struct keeper_core *core)
{
	const bool promotes = core->order.wanted == COPY_PROMOTED;
	const unsigned item = keep_role_next(core, promotes);
	const struct keep_item *it = &core->items[item];

	if (!item || it->state != ITEM_UP || it->call || is_in_cycle(core, item))
		return;
	if (!promotes)
		keep_call(core, item, CALL_DEMOTE);
	else if (!it->is_role_unsure && !keep_awaits_lease(core, item) &&
		 keep_is_proven(core, item) && !keep_awaits_late_writes(core))
		keep_call(core, item, CALL_PROMOTE);
}

/* S5: the planner orders no promotion while a role is unsure. So such an order is older than the
 * doubt, and another instance may have been promoted since. */
static void stale_promotion_refuse(struct keeper_core *core)
{
	char why[KEEP_TEXT_BYTES];

	if (core->order.wanted != COPY_PROMOTED || core->order.is_maintained)
		return;
	for (unsigned i = 1; i <= core->count; i++) {
		const struct keep_item *it = &core->items[i];

		if (!it->is_role_unsure || it->is_promoted || it->call == CALL_PROMOTE)
			continue;
		keep_print(why,
			   "%s: is not promoted after maintenance, a detach or a restart, and "
			   "another instance may be promoted",
			   KEEP_NAME(core, i));
		keep_fail(core, 0, FAILURE_SERVICE, why);
	}
}

/* ---- the package ---- */

/* Detach all items, and then the lock. */
static void detach_on(struct keeper_core *core)
{
	bool is_ready = true;

	keep_print(core->doing, "%s", core->detach_why);
	if (!keep_is_due(core, core->again_at))
		return;
	for (unsigned i = 1; i <= core->count; i++) {
		const struct keep_item *it = &core->items[i];

		if (it->state == ITEM_UP && !it->call && !it->is_detached)
			keep_call(core, i, CALL_DETACH);
		is_ready &= !it->call && (it->state == ITEM_UP || it->is_disabled);
	}
	if (is_ready)
		keep_act(core, ACT_DETACH, 0);
}

void keep_run_on(struct keeper_core *core)
{
	struct keep_run *run = &core->run;
	bool is_any_detached = false;

	if (core->asked == ACT_DETACH && core->lock == LOCK_NONE) {
		if (core->order.wanted == COPY_DETACHED)
			run->phase = COPY_DETACHED;
		else
			keep_act(core, ACT_LOCK, 0);
		return;
	}
	if (!core->io_ended_at.ns)
		core->io_ended_at = core->now;
	stale_promotion_refuse(core);
	if (!keep_is_active(core))
		return;
	cycle_update(core);
	for (unsigned i = 1; i <= core->count; i++) {
		item_go_on(core, i);
		is_any_detached |= core->items[i].is_detached;
	}
	if (core->lock != LOCK_HELD) {
		keep_print(core->doing, "waits for its lock%s%s", *core->lock_why ? ": " : "",
			   core->lock_why);
		return;
	}
	run->is_attaching &= is_any_detached;
	if (run->phase == COPY_STARTING && !keep_start_on(core))
		return;
	run->phase = COPY_RUNNING;
	if (core->order.wanted == COPY_DETACHED)
		detach_on(core);
	else
		role_on(core);
}
