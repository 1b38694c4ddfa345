/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * keeper_core_run.c - a package that is to run: start order, proofs, restarts, promotion, detaching.
 */
#include <string.h>

#include "base/timing_peer.h"
#include "failover/keeper/keeper_core_parts.h"
#include "failover/package_names_wire.h"

enum { START_PAUSE_MS = 500 }; /* between two restarts */
enum { FROZEN_LOOK_MS = 100 };

/* ---- failures ---- */

static int is_alive(const struct keeper_core *core)
{
	return core->run.phase == COPY_STARTING || core->run.phase == COPY_RUNNING;
}

void keep_fail(struct keeper_core *core, unsigned item, enum failure failure, const char *why)
{
	if (!is_alive(core))
		return;
	core->run.failure = failure;
	/* A start or a promotion that has run nothing, as on a full /run, is worth no reset. */
	core->run.is_spared = core->order.is_maintained || core->is_unprepared;
	keep_word(core->run.why, "%s", why);
	if (failure != FAILURE_SERVICE) {
		keep_halt_begin(core);
		return;
	}
	core->run.phase = COPY_FAILING;
	/* What an attach finds has happened while nobody watched, perhaps by the admin's hand. */
	core->run.fails_fast = item && keep_resource(core, item)->fails_fast &&
			       !core->run.is_attaching;
}

/* S12: an agent or a unit may be a mount. So all that follows it is down while it restarts. */
static int restarts_what_follows(const struct keeper_core *core, unsigned item)
{
	return keep_kind(core, item) == RESOURCE_AGENT || keep_kind(core, item) == RESOURCE_UNIT;
}

static int is_in_restart(const struct keeper_core *core, unsigned item)
{
	for (unsigned i = 1; i <= item; i++)
		if (restarts_what_follows(core, i) && core->items[i].has_started &&
		    core->items[i].state != ITEM_UP)
			return 1;
	return 0;
}

/* The window opens with the first restart. */
static void window_look(struct keeper_core *core, struct keep_item *it)
{
	if (it->restarts && keep_is_due(core, it->window_ends))
		it->restarts = 0;
}

/* Only the planner orders a promotion after a restart: scores change, and dependants stop first. Returns whether the restart
 * of this item would end one. */
static int roles_doubt(struct keeper_core *core, unsigned item)
{
	int has_roles = 0;

	for (unsigned i = item; restarts_what_follows(core, item) && i <= core->count; i++)
		if (keep_has_roles(core, i))
			has_roles = core->items[i].is_role_unsure = 1;
	return has_roles && core->order.wanted == COPY_PROMOTED;
}

int keep_is_ahead(const struct keeper_core *core, unsigned item)
{
	for (unsigned i = 1; i < item && keep_kind(core, item) > RESOURCE_ADDRESS; i++)
		if (core->items[i].is_deferred && !core->items[i].has_started)
			return 1;
	return 0;
}

/* What fails ahead of its addresses may need them. So that does not count, and the next try waits for them. */
static int ahead_excuse(struct keeper_core *core, unsigned item)
{
	if (!keep_is_ahead(core, item))
		return 0;
	for (unsigned i = 1; i < item; i++)
		core->items[i].cannot_defer |= core->items[i].is_deferred;
	return 1;
}

void keep_fault(struct keeper_core *core, unsigned item, const char *why)
{
	const struct resource *resource = keep_resource(core, item);
	struct keep_item *it = &core->items[item];
	const int is_excused = ahead_excuse(core, item) || it->is_ill || it->is_unchecked ||
			       is_in_restart(core, item - 1);

	it->is_ill = core->order.is_maintained && is_alive(core);
	it->is_unchecked = it->is_ill;
	it->state = it->is_ill ? ITEM_UP : ITEM_UNKNOWN;
	/* S11: the admin may start what was refused, and then it needs its stop. */
	it->is_refused &= !it->is_ill;
	/* What the admin has done is no reason to fail fast. */
	if (!it->is_ill && roles_doubt(core, item))
		keep_fail(core, is_excused ? 0 : item, FAILURE_SERVICE, why);
	/* What the admin has stopped during maintenance starts again, and has not failed. */
	if (it->is_ill || !is_alive(core) || (is_excused && resource->kind >= RESOURCE_ADDRESS))
		return;
	window_look(core, it);
	if (it->restarts >= it->restarts_max && it->restarts_max < PACKAGE_INFINITY) {
		keep_fail(core, item, FAILURE_SERVICE, why);
		return;
	}
	if (it->restarts++ == 0)
		it->window_ends = keep_after(core, resource->restart_window_ms ?: UINT32_MAX);
	core->run.restarts++;
	keep_word(core->restart_why, "%s", why);
}

void keep_started(struct keeper_core *core, unsigned item, enum keep_outcome outcome,
		  const char *why)
{
	struct keep_item *it = &core->items[item];

	if (outcome == OUTCOME_DONE) {
		it->state = it->is_off ? ITEM_UNKNOWN : ITEM_UP;
		it->has_started = 1;
		/* The next start relies on them, and this one may have taken long. */
		for (unsigned i = 1; i < item && item < core->count; i++)
			if (keep_kind(core, i) == RESOURCE_UNIT)
				core->items[i].check_at = core->items[i].thorough_at = core->now;
		return;
	}
	/* S11: that is a failed halt, which keeps the package from starting elsewhere. */
	if (outcome == OUTCOME_NOT_UNDONE) {
		it->is_refused = core->run.has_leftovers = 1;
		core->run.halt_failure = core->run.halt_failure ?: FAILURE_HALT;
		keep_fail(core, item, FAILURE_START, why);
		if (!*core->run.why)
			keep_word(core->run.why, "%s", why);
		return;
	}
	if (outcome == OUTCOME_FAILED && ahead_excuse(core, item))
		return;
	/* An address needs the lease. */
	if (outcome == OUTCOME_FAILED && core->is_frozen &&
	    keep_kind(core, item) == RESOURCE_ADDRESS)
		return;
	it->is_refused |= outcome == OUTCOME_REFUSED || outcome == OUTCOME_HOPELESS;
	if (!it->has_started && keep_kind(core, item) == RESOURCE_ADDRESS)
		keep_fail(core, item, FAILURE_ADDRESS, why);
	else if (!it->has_started && !it->is_off)
		keep_fail(core, item,
			  outcome == OUTCOME_HOPELESS ? FAILURE_START : FAILURE_START_HERE, why);
	/* No copy is promoted while this one restarts. So it gets one try. */
	else if (!it->is_off && restarts_what_follows(core, item) && keep_is_role_unsure(core) &&
		 !core->order.is_maintained)
		keep_fail(core, item, FAILURE_SERVICE, why);
	else if (!it->is_off)
		keep_fault(core, item, why);
}

/* ---- starting ---- */

/* S11: the release of a lock proves little of a lost node. It may have leftovers, a dependant that still stops, or a copy
 * that was started by hand. Only a reservation keeps those from the disks. */
static unsigned leftovers_need(const struct keeper_core *core)
{
	return core->run.is_unreserved ? PROVEN_PROCESSES : 0;
}

static int is_proven(struct keeper_core *core, unsigned item)
{
	const unsigned needs = core->package->waits_for_all ? PROVEN_ALL : core->needs[item];
	const unsigned lacks = (needs | leftovers_need(core)) & ~core->order.proven;

	if (lacks && !*core->doing)
		keep_word(core->doing, "%s waits for proof that the previous node %s",
			  KEEP_NAME(core, item),
			  lacks & PROVEN_PROCESSES   ? "runs nothing any more"
			  : lacks & PROVEN_ADDRESSES ? "has lost its addresses"
						     : "can no longer write");
	return !lacks;
}

int keep_has_begun(const struct keeper_core *core)
{
	for (unsigned i = 1; i <= core->count; i++)
		if (core->items[i].is_touched)
			return 1;
	return 0;
}

/* Does it use a disk that no reservation guards? The server of a mount has one. An agent such as ZFS may, and so may
 * whatever needs takeover_proof all. */
static int has_open_disk(const struct keeper_core *core)
{
	for (unsigned i = 1; i <= core->count; i++) {
		const struct resource *it = keep_resource(core, i);
		const struct resource_use use = resource_use(it);
		const int is_unknown = it->kind == RESOURCE_AGENT && !use.address &&
				       (it->agent.is_disks_only ||
					resource_reach(it) == REACH_BEYOND_DISKS);
		const int stores = package_mount_point(it) && !package_mount_is_in_memory(it);

		if ((stores || use.device || use.group || is_unknown) &&
		    core->needs[i] & PROVEN_PROCESSES)
			return 1;
	}
	return core->run.is_unreserved || core->package->waits_for_all;
}

/* S7: a stop succeeds though the target still has a write that the kernel has given up. Nothing tells of that, so each
 * start waits. On a disk that reserves, the ejection sees to it.
 *  1. A keeper begins after the former copy has halted, or its node was lost. So the wait counts from then.
 *  2. A proof by watchdog or power includes its own drain.
 *  3. A `lock run` or a lost node may have had the lock until now. So with any other proof the wait counts from the grant; it always
 *     does for a guarded disk that cannot reserve.
 *  4. A promotion is ordered after the former writer was demoted. It waits likewise, from that order. */
static int awaits_late_writes(struct keeper_core *core)
{
	if (!has_open_disk(core) ||
	    keep_is_due(core, mono_add_ms(core->io_ended_at,
					  timing_stretch_ms(core->io_drain_ms, core->drift_ppm))))
		return 0;
	keep_word(core->doing, "waits for late writes to its disks (IO_DRAIN_TIME)");
	return 1;
}

/* A frozen node keeps what runs, and restarts it. Nothing else starts or is promoted. */
static int awaits_lease(struct keeper_core *core, unsigned item)
{
	if (!core->is_frozen)
		return 0;
	keep_word(core->doing, "%s waits for quorum", KEEP_NAME(core, item));
	keep_is_due(core, keep_after(core, FROZEN_LOOK_MS));
	return 1;
}

static void item_start(struct keeper_core *core, unsigned item)
{
	struct keep_item *it = &core->items[item];

	it->state = ITEM_UNKNOWN;
	it->is_touched = 1;
	keep_call(core, item, CALL_START);
}

static int may_defer(const struct keeper_core *core, unsigned item)
{
	if (keep_kind(core, item) != RESOURCE_ADDRESS || core->package->ip_wait == IP_WAIT_YES ||
	    core->package->waits_for_all || core->items[item].cannot_defer)
		return 0;
	/* Many daemons of a distribution list the interfaces once, and miss an address that comes later. */
	for (unsigned i = item; core->package->ip_wait == IP_WAIT_AUTO && i <= core->count; i++)
		if (keep_kind(core, i) == RESOURCE_AGENT || keep_kind(core, i) == RESOURCE_UNIT)
			return 0;
	while (item < core->count && keep_kind(core, item) == RESOURCE_ADDRESS)
		item++;
	return keep_kind(core, item) >= RESOURCE_AGENT;
}

/* S12: while systemd restarts a unit, what that mounts may be gone. Checks that are due have begun. */
static int follows_doubtful_unit(const struct keeper_core *core, unsigned item)
{
	for (unsigned i = 1; i < item; i++)
		if (keep_kind(core, i) == RESOURCE_UNIT &&
		    (core->items[i].call || core->items[i].excused_until.ns))
			return 1;
	return 0;
}

/* A later service may be a monitor, whose early probe would fail only when the address has come. */
static int follows_service_ahead(const struct keeper_core *core, unsigned item)
{
	return core->package->ip_wait == IP_WAIT_AUTO && keep_is_ahead(core, item) &&
	       keep_kind(core, item - 1) == RESOURCE_SERVICE;
}

/* One after the other, but all addresses at once. Returns whether all are up. */
static int start_on(struct keeper_core *core)
{
	/* Its dependants start as soon as it runs. */
	int is_whole = core->count || !leftovers_need(core) || is_proven(core, 0), is_behind = 0;

	for (unsigned i = 1; i <= core->count; i++) {
		struct keep_item *it = &core->items[i];
		const int is_address = keep_kind(core, i) == RESOURCE_ADDRESS;

		if (it->state == ITEM_UP || it->is_off)
			continue;
		if ((is_behind && !is_address) || follows_doubtful_unit(core, i) ||
		    follows_service_ahead(core, i))
			return 0;
		if (it->state == ITEM_DOWN && !it->call && !it->has_started &&
		    keep_is_due(core, it->start_at) && !awaits_lease(core, i)) {
			if (is_proven(core, i)) {
				item_start(core, i);
			} else if (!it->is_deferred && may_defer(core, i)) {
				it->is_touched = 1;
				keep_call(core, i, CALL_DEFER);
			}
		}
		if (!is_address)
			return 0;
		is_whole = 0;
		is_behind |= !it->is_deferred || it->cannot_defer;
	}
	return is_whole;
}

static void start_time_look(struct keeper_core *core)
{
	const mono_t until = mono_add_ms(keep_after(core, core->package->run_ms),
					 -core->run.start_spent_ns / MONO_NS_PER_MS);
	char why[KEEP_TEXT_BYTES] = "its start takes longer than run_script_timeout";

	/* While it waits for a proof, it says so. That time does not count. */
	core->is_counting = !*core->doing && !keep_awaits_address(core);
	if (!core->is_counting || !keep_is_due(core, until))
		return;
	/* A keeper that has stood still may have yet to hear that the start has ended in time. */
	if (!core->knows_all) {
		core->wake = core->now;
		return;
	}
	for (unsigned i = 1; i <= core->count; i++) {
		/* It is made again, with the whole time. */
		if (core->items[i].call == CALL_START && core->items[i].has_lapse) {
			core->items[i].is_late = 1;
			keep_cancel(core, i);
			return;
		}
		if (core->items[i].call != CALL_START)
			continue;
		keep_word(why, "%s has not started within run_script_timeout", KEEP_NAME(core, i));
		core->items[i].is_refused = kind_is_script(keep_kind(core, i));
		core->run.has_leftovers |= core->items[i].is_refused;
	}
	keep_fail(core, 0, FAILURE_START_TIMEOUT, why);
}

/* ---- running ---- */

static int is_storage(enum resource_kind kind)
{
	return kind == RESOURCE_VOLUMES || kind == RESOURCE_FILE_SYSTEM;
}

/* Does a restart of `item` rely on `earlier`? What has not begun yet counts only if it may be storage: an address may be
 * deferred, and a script may call cmrunserv. */
static int relies_on(const struct keeper_core *core, unsigned item, unsigned earlier)
{
	const struct keep_item *it = &core->items[earlier];
	const enum resource_kind kind = keep_kind(core, earlier);

	return !kind_is_device(keep_kind(core, item)) && !kind_is_script(kind) && !it->is_off &&
	       (it->has_started || it->call || it->cannot_defer || is_storage(kind) ||
		restarts_what_follows(core, earlier));
}

int keep_waits_for_script(const struct keeper_core *core, unsigned item)
{
	int has_script = 0;

	for (unsigned i = 1; i < item; i++) {
		has_script |= kind_is_script(keep_kind(core, i)) &&
			      core->items[i].call == CALL_START;
		if (has_script &&
		    (is_storage(keep_kind(core, i)) || restarts_what_follows(core, i)))
			return 1;
	}
	return 0;
}

void keep_check_before(struct keeper_core *core, unsigned item)
{
	for (unsigned i = 1; i < item; i++)
		if (relies_on(core, item, i))
			core->items[i].check_at = core->items[i].thorough_at = core->now;
}

/* S12: a program that starts without its mount writes into the bare directory. Checks that are due have begun. */
static int is_all_well_before(struct keeper_core *core, unsigned item)
{
	for (unsigned i = 1; i < item; i++) {
		const struct keep_item *it = &core->items[i];
		const int is_well = it->state == ITEM_UP && !it->is_ill && !it->excused_until.ns &&
				    !it->lapses;

		if (!relies_on(core, item, i) || (is_well && !it->call))
			continue;
		if (!is_well && !*core->doing)
			keep_word(core->doing, "%s starts when %s is up", KEEP_NAME(core, item),
				  KEEP_NAME(core, i));
		return 0;
	}
	return 1;
}

static int awaits_dependants(const struct keeper_core *core)
{
	return core->run.is_cycling && core->order.is_base && core->order.cycle != core->run.cycles;
}

/* A cycle lasts until all is up again. No dependant runs before the first start is over. */
static void cycle_look(struct keeper_core *core)
{
	struct keep_run *run = &core->run;
	int is_whole = 1;

	for (unsigned i = 1; i <= core->count; i++)
		is_whole &= (core->items[i].state == ITEM_UP && !core->items[i].is_ill) ||
			    core->items[i].is_off;
	if (is_whole) {
		run->is_cycling = 0;
	} else if (!run->is_cycling && run->phase == COPY_RUNNING &&
		   is_in_restart(core, core->count)) {
		run->is_cycling = 1;
		run->cycles++;
	}
	if (awaits_dependants(core))
		keep_word(core->doing, "restarts when packaged has stopped its dependants");
}

static int is_all_down_after(const struct keeper_core *core, unsigned item)
{
	while (item++ < core->count)
		if (core->items[item].state != ITEM_DOWN)
			return 0;
	return 1;
}

static void item_tend(struct keeper_core *core, unsigned item)
{
	struct keep_item *it = &core->items[item];
	const int is_held = core->lock == LOCK_HELD;

	window_look(core, it);
	it->is_detached |= it->is_half_detached && core->order.wanted != COPY_DETACHED;
	if (it->call)
		return;
	if (it->state != ITEM_DOWN && is_in_restart(core, item)) {
		if (is_all_down_after(core, item) && !awaits_dependants(core))
			keep_stop(core, item);
	} else if (it->state == ITEM_UNKNOWN) {
		keep_stop(core, item);
	} else if (it->state == ITEM_DOWN) {
		if (it->has_started && !it->is_off && is_held && keep_is_due(core, it->start_at) &&
		    is_all_well_before(core, item) && is_proven(core, item)) {
			it->start_at = keep_after(core, START_PAUSE_MS);
			item_start(core, item);
		}
	} else if (it->is_detached && core->order.wanted != COPY_DETACHED) {
		const int has_failed = it->lapses ||
				       (it->is_ill && keep_kind(core, item) == RESOURCE_ADDRESS);

		if (is_held && (!has_failed || keep_is_due(core, it->check_at)))
			keep_call(core, item, CALL_ATTACH);
	} else if (is_held && keep_is_due(core, it->check_at)) {
		keep_call(core, item, CALL_CHECK);
	}
}

int keep_has_roles(const struct keeper_core *core, unsigned item)
{
	return core->package->type == PACKAGE_PROMOTABLE &&
	       keep_kind(core, item) == RESOURCE_AGENT &&
	       strncmp(keep_resource(core, item)->agent.type, "ocf:", 4) == 0;
}

/* The next item whose role must change; 0: none. */
static unsigned role_next(const struct keeper_core *core, int promotes)
{
	for (unsigned n = 1; n <= core->count; n++) {
		const unsigned i = promotes ? n : core->count + 1 - n;
		const struct keep_item *it = &core->items[i];

		if (keep_has_roles(core, i) &&
		    (it->is_promoted != promotes || it->call == CALL_PROMOTE ||
		     it->call == CALL_DEMOTE))
			return i;
	}
	return 0;
}

static void role_on(struct keeper_core *core)
{
	const int promotes = core->order.wanted == COPY_PROMOTED;
	const unsigned i = role_next(core, promotes);

	if (i && core->items[i].state == ITEM_UP && !core->items[i].call &&
	    !is_in_restart(core, i) &&
	    (!promotes || (!core->items[i].is_role_unsure && !awaits_lease(core, i) &&
			   is_proven(core, i) && !awaits_late_writes(core))))
		keep_call(core, i, promotes ? CALL_PROMOTE : CALL_DEMOTE);
}

/* S5: the planner orders no promotion while a role is unsure. So this order is older, and another copy may be promoted. */
static void old_order_look(struct keeper_core *core)
{
	char why[KEEP_TEXT_BYTES];

	if (core->order.wanted != COPY_PROMOTED || core->order.is_maintained)
		return;
	for (unsigned i = 1; i <= core->count; i++) {
		const struct keep_item *it = &core->items[i];

		if (!it->is_role_unsure || it->is_promoted || it->call == CALL_PROMOTE)
			continue;
		keep_word(why,
			  "%s: is not promoted after maintenance, a detach or a restart, and "
			  "another instance may be promoted",
			  KEEP_NAME(core, i));
		keep_fail(core, 0, FAILURE_SERVICE, why);
	}
}

static void detach_on(struct keeper_core *core)
{
	int is_ready = 1;

	keep_word(core->doing, "%s", core->detach_why);
	if (!keep_is_due(core, core->again_at))
		return;
	for (unsigned i = 1; i <= core->count; i++) {
		const struct keep_item *it = &core->items[i];

		if (it->state == ITEM_UP && !it->call && !it->is_detached)
			keep_call(core, i, CALL_DETACH);
		is_ready &= !it->call && (it->state == ITEM_UP || it->is_off);
	}
	if (is_ready)
		keep_act(core, ACT_DETACH, 0);
}

void keep_run_on(struct keeper_core *core)
{
	struct keep_run *run = &core->run;
	int is_detached = 0;

	if (core->asked == ACT_DETACH && core->lock == LOCK_NONE) {
		if (core->order.wanted == COPY_DETACHED)
			run->phase = COPY_DETACHED;
		else
			keep_act(core, ACT_LOCK, 0);
		return;
	}
	if (!core->io_ended_at.ns)
		core->io_ended_at = core->now;
	old_order_look(core);
	if (!is_alive(core))
		return;
	cycle_look(core);
	for (unsigned i = 1; i <= core->count; i++) {
		item_tend(core, i);
		is_detached |= core->items[i].is_detached;
	}
	if (core->lock != LOCK_HELD) {
		keep_word(core->doing, "waits for its lock%s%s", *core->lock_why ? ": " : "",
			  core->lock_why);
		return;
	}
	run->is_attaching &= is_detached;
	if (run->phase == COPY_STARTING &&
	    ((!keep_has_begun(core) && awaits_late_writes(core)) || !start_on(core))) {
		start_time_look(core);
		return;
	}
	run->phase = COPY_RUNNING;
	if (core->order.wanted == COPY_DETACHED)
		detach_on(core);
	else
		role_on(core);
}

int keep_is_unleased(const struct keeper_core *core)
{
	const struct keep_run *run = &core->run;
	int is_unleased = run->is_by_hand || run->is_attaching || run->phase == COPY_DETACHED;

	for (unsigned i = 1; i <= core->count; i++)
		is_unleased |= core->items[i].is_detached || core->items[i].is_half_detached ||
			       core->items[i].call == CALL_DETACH;
	return is_unleased;
}

int keep_is_role_unsure(const struct keeper_core *core)
{
	int is_unsure = 0;

	for (unsigned i = 1; i <= core->count; i++)
		is_unsure |= core->items[i].is_role_unsure;
	return is_unsure;
}

enum copy_state keep_state(const struct keeper_core *core)
{
	if (core->run.phase == COPY_HALTING && core->run.is_blocked &&
	    (mono_reached(core->now, core->hopes_until) || !mono_is_never(core->order.stop_by)))
		return COPY_BLOCKED;
	if (core->run.phase != COPY_RUNNING)
		return core->run.phase;
	if (core->run.is_attaching)
		return COPY_DETACHED;
	if (core->order.wanted == COPY_PROMOTED)
		return role_next(core, 1) ? COPY_PROMOTING : COPY_PROMOTED;
	if (!role_next(core, 0))
		return COPY_RUNNING;
	return core->order.wanted == COPY_DETACHED ? COPY_PROMOTED : COPY_DEMOTING;
}
