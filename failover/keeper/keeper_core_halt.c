/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * keeper_core_halt.c - a package that is to halt. Begin reading at keep_halt_on().
 *
 * Resources stop in reverse order. Then the control group is emptied, and the lock is released.
 * The mildest means comes first:
 *
 *	1. Stop the resource. Try once more, unless it is unmonitored or has timed out.
 *	   Processes that the stop leaves get time to end: the drain.
 *	2. Kill its processes, and stop it. Try that twice too, then go on with the next resource.
 *	3. Revoke the lock, which takes the disks away, if a takeover needs no more than that.
 *	4. Go on trying from step 2, and report BLOCKED unless that soon succeeds.
 */
#include "failover/keeper/keeper_core_parts.h"

constexpr uint32_t HURRIED_MS = 1000; /* for a call when time is short */

void keep_halt_fail(struct keeper_core *core, bool is_late, const char *why)
{
	if (core->run.halt_failure)
		return;
	core->run.halt_failure = is_late ? FAILURE_HALT_TIMEOUT : FAILURE_HALT;
	core->run.is_halt_spared = core->order.is_maintained || core->run.is_spared;
	keep_print(core->run.halt_why, "%s", why);
}

/* ---- when the disks may be taken away ---- */

/* S5: is the item harmless without the guarded disks? */
static bool is_revocable(const struct keeper_core *core, unsigned item)
{
	return core->is_guarded && !core->package->waits_for_all &&
	       !(core->needs[item] & ~(unsigned)PROVEN_DATA);
}

/* S5: may the item stay behind when the disks are given up? The processes that are left in the
 * package's control group, item 0, may be those of any program. */
static bool may_stay_behind(const struct keeper_core *core, unsigned item)
{
	for (unsigned i = 1; item == 0 && i <= core->count; i++)
		if (core->traits[i].is_program && !is_revocable(core, i))
			return false;
	return is_revocable(core, item);
}

/* Shorten a deadline, so that the disks can be given up at revoke_at. */
static mono_t hurried(const struct keeper_core *core, mono_t until)
{
	const mono_t least = keep_after(core, HURRIED_MS);

	return mono_min(until, mono_before(least, core->revoke_at) ? core->revoke_at : least);
}

/* When the disks are unreachable, every stop would hang on them. So each step is cut short.
 * An unmonitored item keeps its time, because an interrupted stop of it would be unclean. */
static void diskless_hurry(const struct keeper_core *core, unsigned item, mono_t *until)
{
	if (core->order.is_diskless && !core->run.is_blocked && is_revocable(core, item) &&
	    !core->traits[item].is_unmonitored)
		*until = mono_min(*until, keep_after(core, HURRIED_MS));
}

/* ---- the stop of one item, in a halt or for a restart ---- */

void keep_stop(struct keeper_core *core, unsigned item)
{
	struct keep_item *it = &core->items[item];

	it->state = ITEM_UNKNOWN;
	/* A drain cannot fail, and takes no time from the other stops. */
	if (it->must_drain && !it->has_drained && keep_may_drain(core)) {
		keep_call(core, item, CALL_DRAIN);
		keep_halt_prolong(core, mono_left_ms(core->now, it->until));
		return;
	}
	if (it->level < LEVEL_KILL && (core->run.is_forced || it->skips_stop))
		it->level = LEVEL_KILL;
	if (it->skips_stop)
		keep_call(core, item, CALL_CLEAR);
	else
		keep_call(core, item, it->level < LEVEL_KILL ? CALL_STOP : CALL_KILL);
	if (core->run.phase == COPY_HALTING && !core->run.is_blocked && is_revocable(core, item))
		it->until = hurried(core, it->until);
}

/* A stuck item may have waited for the one that has just stopped, as an agent for a hung server. */
static void stuck_retry_once(struct keeper_core *core, unsigned stopped)
{
	for (unsigned i = stopped + 1; i <= core->count; i++) {
		struct keep_item *it = &core->items[i];

		if (it->level == LEVEL_STUCK && !it->was_retried) {
			it->level = LEVEL_KILL_AGAIN;
			it->was_retried = true;
		}
	}
}

static void stop_succeeded(struct keeper_core *core, unsigned item)
{
	struct keep_item *it = &core->items[item];

	core->run.has_leftovers |= it->is_given_up;
	it->state = ITEM_DOWN;
	it->level = LEVEL_STOP;
	it->needs_stop = it->is_promoted = it->is_detached = it->is_half_detached = false;
	it->is_faulty = it->must_drain = it->has_drained = false;
	it->unsure_until = (mono_t){};
	it->skips_stop = item == 0;
	keep_check_before(core, item);
	if (item && !keep_has_stop_by(core))
		stuck_retry_once(core, item);
}

/* A resource that has never worked here may be just as broken on the next node, and resets would
 * cost one node after the other. Its stop may also lack what the admin, or the halt of a package
 * that it depends on, has taken away. So only its processes are killed, and the stop is unclean
 * (S11). Processes that do not end are a fault of this machine, and still block the halt. */
static bool is_to_give_up(const struct keeper_core *core, unsigned item)
{
	const struct keep_item *it = &core->items[item];

	return core->traits[item].may_be_broken && !it->skips_stop &&
	       (!it->has_started || it->is_unconfirmed || core->order.is_baseless);
}

static void stop_escalate(struct keeper_core *core, unsigned item, const char *why)
{
	struct keep_item *it = &core->items[item];

	if (it->is_cancelled)
		it->level = it->level < LEVEL_KILL ? LEVEL_KILL : LEVEL_STUCK;
	else
		it->level++;
	/* A stop that keep_force() has cut short has not failed. */
	if (core->run.phase == COPY_HALTING &&
	    (it->level == LEVEL_STUCK || (it->level == LEVEL_KILL && !core->run.is_forced)))
		keep_halt_fail(core, it->is_late, why);
	if (it->level != LEVEL_STUCK)
		return;
	keep_fail(core, item, FAILURE_SERVICE, why);
	if (is_to_give_up(core, item)) {
		it->is_given_up = it->skips_stop = true;
		it->level = LEVEL_KILL_AGAIN;
	}
}

void keep_stopped(struct keeper_core *core, unsigned item, enum keep_outcome outcome,
		  const char *why)
{
	const bool is_unmonitored = core->traits[item].is_unmonitored;
	struct keep_item *it = &core->items[item];

	it->has_stopped = outcome == OUTCOME_LINGERS;
	if (outcome == OUTCOME_DONE) {
		stop_succeeded(core, item);
	} else if (outcome == OUTCOME_LINGERS || outcome == OUTCOME_ENDING) {
		it->must_drain = true;
		it->skips_stop = is_unmonitored;
	} else if (outcome == OUTCOME_NOT_UNDONE) {
		if (!core->run.halt_failure)
			core->run.halt_failure = FAILURE_HALT;
		keep_print(core->run.halt_why, "%s", why);
		it->skips_stop = core->run.has_leftovers = true;
		keep_fail(core, item, FAILURE_SERVICE, why);
	} else if (is_unmonitored && !it->skips_stop) {
		/* S11: a second stop might find nothing to do, and hide the failure. */
		keep_halt_fail(core, it->is_late, why);
		it->skips_stop = core->run.has_leftovers = true;
	} else {
		stop_escalate(core, item, why);
	}
}

/* ---- forcing and blocking ---- */

void keep_force(struct keeper_core *core)
{
	if (core->run.is_forced)
		return;
	core->run.is_forced = true;
	for (unsigned i = 1; i <= core->count; i++)
		if (core->items[i].call != CALL_KILL && core->items[i].call != CALL_CLEAR)
			keep_cancel(core, i);
	keep_act(core, ACT_KILL_ALL, 0);
}

/* The package itself may have used up the process table, and killing it needs no new process. */
void keep_halt_unforked(struct keeper_core *core, int64_t unforked_ms)
{
	enum { ORDERLY_MS = 60000, FAILED_MS = 2000 };

	if (unforked_ms < (core->run.halt_failure ? FAILED_MS : ORDERLY_MS))
		return;
	keep_halt_fail(core, true, "no process can be started for its halt");
	keep_force(core);
}

static void stuck_retry(struct keeper_core *core)
{
	for (unsigned i = 0; i <= core->count; i++)
		if (core->items[i].level == LEVEL_STUCK)
			core->items[i].level = LEVEL_KILL_AGAIN;
}

void keep_block(struct keeper_core *core)
{
	core->run.is_blocked = true;
	core->again_at = keep_after(core, KEEP_AGAIN_MS);
	stuck_retry(core);
}

void keep_unblock(struct keeper_core *core)
{
	core->run.is_blocked = false;
	core->again_at = core->now;
	stuck_retry(core);
}

/* ---- the halt of the package ---- */

/* Does the halt wait for this start, instead of cancelling it? */
static bool start_may_finish(const struct keeper_core *core, unsigned item)
{
	const struct keep_traits *traits = &core->traits[item];
	const bool is_planned = !core->run.failure && !keep_has_stop_by(core);

	return core->items[item].call == CALL_START &&
	       (traits->starts_by_daemon || (traits->start_should_finish && is_planned));
}

void keep_halt_begin(struct keeper_core *core)
{
	if (core->run.phase == COPY_HALTING)
		return;
	core->run.phase = COPY_HALTING;
	core->halt_until = keep_after(core, core->package->halt_ms);
	core->again_at = core->now;
	stuck_retry(core);
	for (unsigned i = 1; i <= core->count; i++) {
		struct keep_item *it = &core->items[i];

		if (start_may_finish(core, i) || it->call == CALL_DRAIN)
			keep_halt_prolong(core, mono_left_ms(core->now, it->until));
		else if (!keep_call_stops(it->call))
			keep_cancel(core, i);
		/* S11: the admin may have started it in maintenance, while its restart waited. */
		it->needs_stop |= it->is_excused && it->has_started && core->traits[i].is_external;
	}
}

/* Force the halt when its time is up. */
static void halt_timeout_check(struct keeper_core *core)
{
	char why[KEEP_TEXT_BYTES] = "its halt takes longer than halt_script_timeout";

	if (keep_is_due(core, core->force_at)) {
		keep_force(core);
	} else if (keep_awaits_clusterd(core)) {
		return;
	} else if (!core->may_time_out) {
		core->wake = mono_min(core->wake, core->halt_until);
	} else if (keep_is_due(core, core->halt_until)) {
		for (unsigned i = 1; i <= core->count; i++)
			if (core->items[i].call)
				keep_print(why, "%s has not stopped within halt_script_timeout",
					   KEEP_NAME(core, i));
		keep_halt_fail(core, true, why);
		keep_force(core);
	}
}

/* The lease may have ended since the halt began. Then there is no time for these waits. */
static void waits_cancel(struct keeper_core *core)
{
	for (unsigned i = 1; i <= core->count; i++)
		if ((core->items[i].call == CALL_START && !start_may_finish(core, i)) ||
		    (core->items[i].call == CALL_DRAIN && !keep_may_drain(core)))
			keep_cancel(core, i);
}

/* Stop one item at a time, the last one first. Returns whether each is gone or stuck. */
static bool items_stop(struct keeper_core *core)
{
	for (unsigned i = core->count + 1; i-- > 0;) {
		struct keep_item *it = &core->items[i];

		if (it->needs_stop && !it->call && it->level != LEVEL_STUCK)
			keep_stop(core, i);
		if (it->call) {
			diskless_hurry(core, i, &it->until);
			return false;
		}
	}
	return true;
}

/* Release the lock if all items are gone. Revoke it if the rest is harmless without disks. */
static void lock_give_up(struct keeper_core *core)
{
	/* Time for two more tries. Stops that fail at once, as for a passing lack of memory, are
	 * through all levels in milliseconds, and must not cost the node. */
	constexpr uint32_t BLOCKED_AFTER_MS = 2 * KEEP_AGAIN_MS + 1000;
	bool is_any_left = false, may_revoke = true;

	for (unsigned i = 0; i <= core->count; i++) {
		is_any_left |= core->items[i].needs_stop;
		may_revoke &= !core->items[i].needs_stop || may_stay_behind(core, i);
	}
	if (!is_any_left) {
		keep_act(core, ACT_RELEASE, 0);
		if (is_revocable(core, 0))
			core->asked_until = hurried(core, core->asked_until);
	} else if (may_revoke) {
		keep_act(core, ACT_REVOKE, 0);
	} else {
		if (!core->run.is_blocked)
			core->blocked_at = keep_after(core, BLOCKED_AFTER_MS);
		keep_block(core);
		keep_is_due(core, core->again_at);
	}
}

static void lock_timed_out(struct keeper_core *core)
{
	char why[KEEP_TEXT_BYTES];

	keep_print(why, "its lock is not released in time: %s", core->lock_why);
	keep_halt_fail(core, true, why);
	if (core->asked == ACT_RELEASE && is_revocable(core, 0)) {
		keep_act(core, ACT_REVOKE, 0);
		return;
	}
	keep_block(core);
	/* The disks cannot be taken away. So try again to stop the items that are left. */
	if (keep_has_begun(core)) {
		core->asked = ACT_LOCK;
		keep_is_due(core, core->again_at);
	}
}

/* The package has halted when lockd has answered the release or the revocation. */
static void lock_await(struct keeper_core *core)
{
	char why[KEEP_TEXT_BYTES];

	if (core->lock == LOCK_LOST) {
		keep_print(why, "its disks are not released, and can be taken only by hand: %s",
			   core->lock_why);
		keep_halt_fail(core, false, why);
	}
	if (core->lock == LOCK_NONE || core->lock == LOCK_LOST) {
		core->run.phase = COPY_HALTED;
		core->run.is_left |= core->items[0].needs_stop || keep_has_begun(core);
		return;
	}
	keep_print(core->doing, "releases its lock%s%s", *core->lock_why ? ": " : "",
		   core->lock_why);
	if (core->asked == ACT_RELEASE)
		diskless_hurry(core, 0, &core->asked_until);
	if (keep_is_due(core, core->asked_until))
		lock_timed_out(core);
}

void keep_halt_on(struct keeper_core *core)
{
	keep_is_due(core, core->blocked_at);
	if (core->asked == ACT_RELEASE || core->asked == ACT_REVOKE) {
		lock_await(core);
		return;
	}
	if (!core->run.is_forced)
		halt_timeout_check(core);
	waits_cancel(core);
	/* A lock that was just detached must be taken up again, to be released.
	 * S8: the stops do not wait for the grant. */
	if (core->asked == ACT_DETACH)
		keep_act(core, ACT_LOCK, 0);
	else if (keep_is_due(core, core->again_at) && items_stop(core))
		lock_give_up(core);
}
