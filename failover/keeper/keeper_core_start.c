/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * keeper_core_start.c - the first start of a package: its order, its proofs and its timeout.
 */
#include "base/timing_peer.h"
#include "failover/keeper/keeper_core_parts.h"

bool keep_has_begun(const struct keeper_core *core)
{
	for (unsigned i = 1; i <= core->count; i++)
		if (core->items[i].needs_stop)
			return true;
	return false;
}

/* ---- what a start waits for ---- */

bool keep_is_proven(struct keeper_core *core, unsigned item)
{
	unsigned needs = core->package->waits_for_all ? PROVEN_ALL : core->needs[item], lacks;

	/* S11: a lost node that has released the lock may still have an unclean stop, a dependent
	 * package or an instance started by hand. Only a reservation keeps those off the disks. */
	if (core->run.is_unreserved)
		needs |= PROVEN_PROCESSES;
	lacks = needs & ~core->order.proven;
	if (lacks && !*core->doing)
		keep_print(core->doing, "%s waits for proof that the previous node %s",
			   KEEP_NAME(core, item),
			   lacks & PROVEN_PROCESSES   ? "runs nothing any more"
			   : lacks & PROVEN_ADDRESSES ? "has lost its addresses"
						      : "can no longer write");
	return !lacks;
}

/* May the package write to a disk or a file server that no reservation guards? */
static bool has_unguarded_disk(const struct keeper_core *core)
{
	for (unsigned i = 1; i <= core->count; i++)
		if (core->traits[i].may_store && core->needs[i] & PROVEN_PROCESSES)
			return true;
	return core->run.is_unreserved || core->package->waits_for_all;
}

/* S7: a stop succeeds even if the target still has a write that the kernel has given up. Nothing
 * reports such a write, so each start waits for IO_DRAIN_TIME, counted from io_ended_at:
 *  1. A keeper begins after the former instance has halted, or after its node was lost. A proof by
 *     watchdog or power includes its own drain. So the wait usually counts from the keeper's start.
 *  2. With any other proof, a `lock run` or a lost node may have had the lock until its grant. Then
 *     the wait counts from the grant. It always does for a guarded disk that cannot reserve.
 *  3. A promotion is ordered after the former writer was demoted. It waits from that order. */
bool keep_awaits_late_writes(struct keeper_core *core)
{
	const int64_t drain_ms = timing_stretch_ms(core->io_drain_ms, core->drift_ppm);

	if (!has_unguarded_disk(core) ||
	    keep_is_due(core, mono_add_ms(core->io_ended_at, drain_ms)))
		return false;
	keep_print(core->doing, "waits for late writes to its disks (IO_DRAIN_TIME)");
	return true;
}

/* S4: a frozen node keeps and restarts what runs. Nothing else starts or is promoted there. */
bool keep_awaits_lease(struct keeper_core *core, unsigned item)
{
	constexpr uint32_t POLL_MS = 100;

	if (!core->is_frozen)
		return false;
	keep_print(core->doing, "%s waits for quorum", KEEP_NAME(core, item));
	keep_is_due(core, keep_after(core, POLL_MS));
	return true;
}

/* ---- starting ahead of an address (ip_wait) ---- */

bool keep_is_ahead(const struct keeper_core *core, unsigned item)
{
	for (unsigned i = 1; i < item && core->traits[item].is_program; i++)
		if (core->items[i].is_deferred && !core->items[i].has_started)
			return true;
	return false;
}

bool keep_ahead_excuse(struct keeper_core *core, unsigned item)
{
	if (!keep_is_ahead(core, item))
		return false;
	for (unsigned i = 1; i < item; i++)
		core->items[i].cannot_defer |= core->items[i].is_deferred;
	return true;
}

/* With "ip_wait auto" only the first program goes ahead. The next may be its monitor, whose early
 * probe would fail only when the address has come. */
static bool follows_program_ahead(const struct keeper_core *core, unsigned item)
{
	return core->package->ip_wait == IP_WAIT_AUTO && keep_is_ahead(core, item) &&
	       core->traits[item - 1].is_program;
}

/* ---- the start of one item ---- */

void keep_start(struct keeper_core *core, unsigned item)
{
	core->items[item].state = ITEM_UNKNOWN;
	core->items[item].needs_stop = true;
	keep_call(core, item, CALL_START);
}

static void start_succeeded(struct keeper_core *core, unsigned item)
{
	struct keep_item *it = &core->items[item];

	it->state = it->is_disabled ? ITEM_UNKNOWN : ITEM_UP;
	it->has_started = true;
	/* This start may have taken long, and the next one relies on the earlier items. */
	for (unsigned i = 1; i < item && item < core->count; i++)
		if (core->traits[i].is_supervised)
			core->items[i].check_at = core->now;
}

/* The item stays UNKNOWN, so its stop follows even if the package does not fail. */
static void start_failed(struct keeper_core *core, unsigned item, enum keep_outcome outcome,
			 const char *why)
{
	const struct keep_traits *traits = &core->traits[item];
	struct keep_item *it = &core->items[item];

	if (outcome == OUTCOME_FAILED &&
	    (keep_ahead_excuse(core, item) || (traits->is_leased && core->is_frozen)))
		return;
	it->skips_stop |= outcome == OUTCOME_REFUSED || outcome == OUTCOME_HOPELESS;
	if (it->is_disabled)
		return;
	if (!it->has_started && traits->is_leased)
		keep_fail(core, item, FAILURE_ADDRESS, why);
	else if (!it->has_started)
		keep_fail(core, item,
			  outcome == OUTCOME_HOPELESS ? FAILURE_START : FAILURE_START_HERE, why);
	/* No instance is promoted while this one restarts. So the restart gets only one try. */
	else if (traits->is_external && keep_is_role_unsure(core) && !core->order.is_maintained)
		keep_fail(core, item, FAILURE_SERVICE, why);
	else
		keep_fault(core, item, why);
}

void keep_started(struct keeper_core *core, unsigned item, enum keep_outcome outcome,
		  const char *why)
{
	if (outcome == OUTCOME_DONE) {
		start_succeeded(core, item);
	} else if (outcome == OUTCOME_NOT_UNDONE) {
		/* S11: an unclean stop, which keeps the package from starting elsewhere. */
		core->items[item].skips_stop = core->run.has_leftovers = true;
		if (!core->run.halt_failure)
			core->run.halt_failure = FAILURE_HALT;
		keep_fail(core, item, FAILURE_START, why);
		if (!*core->run.why)
			keep_print(core->run.why, "%s", why);
	} else {
		start_failed(core, item, outcome, why);
	}
}

/* ---- the start of the package ---- */

/* S12: while a supervisor restarts an earlier item, a mount of that item may be gone. */
static bool follows_unsure_item(const struct keeper_core *core, unsigned item)
{
	for (unsigned i = 1; i < item; i++)
		if (core->traits[i].is_supervised &&
		    (core->items[i].call || core->items[i].unsure_until.ns))
			return true;
	return false;
}

/* It is the item's turn. Start it if it has its proof, or else let later items go ahead. */
static void first_start_try(struct keeper_core *core, unsigned item)
{
	struct keep_item *it = &core->items[item];

	if (it->state != ITEM_DOWN || it->call || it->has_started ||
	    !keep_is_due(core, it->start_at) || keep_awaits_lease(core, item))
		return;
	if (keep_is_proven(core, item)) {
		keep_start(core, item);
	} else if (core->traits[item].may_defer && !it->is_deferred && !it->cannot_defer) {
		it->needs_stop = true;
		keep_call(core, item, CALL_DEFER);
	}
}

/* Returns whether all items are up. */
static bool items_start(struct keeper_core *core)
{
	bool are_all_up = true, holds_up_others = false;

	/* A package without resources may have dependent packages, which start once it runs. */
	if (!core->count)
		return !core->run.is_unreserved || keep_is_proven(core, 0);
	for (unsigned i = 1; i <= core->count; i++) {
		const struct keep_item *it = &core->items[i];
		const bool is_parallel = core->traits[i].starts_in_parallel;

		if (it->state == ITEM_UP || it->is_disabled)
			continue;
		if ((holds_up_others && !is_parallel) || follows_unsure_item(core, i) ||
		    follows_program_ahead(core, i))
			return false;
		first_start_try(core, i);
		if (!is_parallel)
			return false;
		are_all_up = false;
		holds_up_others |= !it->is_deferred || it->cannot_defer;
	}
	return are_all_up;
}

static void start_timed_out(struct keeper_core *core)
{
	char why[KEEP_TEXT_BYTES] = "its start takes longer than run_script_timeout";

	for (unsigned i = 1; i <= core->count; i++) {
		struct keep_item *it = &core->items[i];

		if (it->call != CALL_START)
			continue;
		/* After the lapse of an address the start is made again, with the whole time. */
		if (it->has_lapse) {
			it->is_late = true;
			keep_cancel(core, i);
			return;
		}
		keep_print(why, "%s has not started within run_script_timeout", KEEP_NAME(core, i));
		it->skips_stop = core->traits[i].is_unmonitored;
		core->run.has_leftovers |= it->skips_stop;
	}
	keep_fail(core, 0, FAILURE_START_TIMEOUT, why);
}

static void start_timeout_check(struct keeper_core *core)
{
	const mono_t until = mono_add_ms(keep_after(core, core->package->run_ms),
					 -core->start_spent_ns / MONO_NS_PER_MS);

	/* `doing` names a wait, as for a proof. Such time does not count. */
	core->is_counting = !*core->doing && !keep_awaits_clusterd(core);
	if (!core->is_counting || !keep_is_due(core, until))
		return;
	if (core->may_time_out)
		start_timed_out(core);
	else
		core->wake = core->now;
}

bool keep_start_on(struct keeper_core *core)
{
	if ((keep_has_begun(core) || !keep_awaits_late_writes(core)) && items_start(core))
		return true;
	start_timeout_check(core);
	return false;
}
