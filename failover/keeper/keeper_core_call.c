/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * keeper_core_call.c - begins calls, cancels them at their deadlines, and interprets their results.
 */
#include <assert.h>

#include "failover/keeper/keeper_core_parts.h"

/* ---- beginning and cancelling ---- */

/* An unmonitored resource gets only one stop, so that stop may take what is left of the halt.
 * S5: but not if it could write beside the next holder of the lock. */
static mono_t only_stop_deadline(const struct keeper_core *core, mono_t timeout)
{
	const mono_t least = keep_after(core, KEEP_KILL_MS);
	const mono_t most = mono_min(timeout, mono_min(core->halt_until, core->revoke_at));

	if (core->lock == LOCK_LOST && (!core->is_guarded || core->run.is_unreserved))
		return least;
	return mono_before(least, most) ? most : least;
}

mono_t keep_call_deadline(const struct keeper_core *core, unsigned item, enum keep_call call)
{
	const mono_t timeout = keep_after(core, core->traits[item].timeout_ms[call]);

	if (call == CALL_KILL && core->traits[item].is_unmonitored)
		return only_stop_deadline(core, timeout);
	return timeout;
}

void keep_call(struct keeper_core *core, unsigned item, enum keep_call call)
{
	struct keep_item *it = &core->items[item];

	assert(!it->call);
	it->call = call;
	it->until = keep_call_deadline(core, item, call);
	it->is_cancelled = it->is_late = it->has_lapse = false;
	/* A check that is asked for from now on follows this call. */
	it->check_at = MONO_NEVER;
	keep_act(core, ACT_CALL, item);
}

void keep_cancel(struct keeper_core *core, unsigned item)
{
	/* The keeper does not wait longer for a process that hangs in the kernel. The process of a
	 * start is in the resource's control group, so the stop waits for it. */
	constexpr uint32_t KILLED_MS = 1000;
	struct keep_item *it = &core->items[item];

	if (!it->call || it->is_cancelled)
		return;
	it->is_cancelled = true;
	it->until = keep_after(core, KILLED_MS);
	keep_act(core, ACT_CANCEL, item);
}

/* ---- results for an item that is up ---- */

/* A check could not tell. Returns whether that is still tolerated. */
static bool unsure_tolerate(struct keeper_core *core, unsigned item)
{
	struct keep_item *it = &core->items[item];

	if (!it->unsure_until.ns)
		it->unsure_until = keep_after(core, core->traits[item].unsure_ms);
	if (mono_reached(core->now, it->unsure_until))
		return false;
	it->check_at = mono_min(it->check_at, it->unsure_until);
	if (core->traits[item].is_supervised)
		it->check_at = mono_min(it->check_at, keep_after(core, KEEP_AGAIN_MS));
	return true;
}

/* An attach includes a check. */
static void checked(struct keeper_core *core, unsigned item, enum keep_call call,
		    enum keep_outcome outcome, const char *why)
{
	const struct keep_traits *traits = &core->traits[item];
	const bool is_done = outcome == OUTCOME_DONE;
	struct keep_item *it = &core->items[item];

	/* S5: a leased resource outlasts the lease until its attach has succeeded. */
	if (call == CALL_ATTACH && (is_done || !traits->is_leased))
		it->is_detached = it->is_half_detached = false;
	/* A timeout only shows that the supervisor is busy, as systemd is during a reload. */
	if (!is_done && it->is_late && traits->is_supervised)
		outcome = OUTCOME_UNREACHED;
	if (outcome == OUTCOME_UNREACHED && unsure_tolerate(core, item))
		return;
	it->unsure_until = (mono_t){};
	if (is_done)
		it->is_faulty = false;
	else
		keep_fault(core, item, why);
}

static void detached(struct keeper_core *core, unsigned item, bool is_done, const char *why)
{
	core->items[item].is_detached = is_done;
	core->items[item].is_half_detached = !is_done;
	if (is_done)
		return;
	keep_print(core->detach_why, "%s", why);
	core->again_at = keep_after(core, KEEP_AGAIN_MS);
}

/* ---- results that do not count ---- */

static bool was_killed(enum keep_outcome outcome)
{
	return outcome == OUTCOME_VANISHED || outcome == OUTCOME_ABANDONED;
}

/* Somebody has killed the process of this call. Returns whether the call is made again.
 * S11: a start or a change of role may be half done, which only a stop undoes. */
static bool killed_call_repeat(struct keeper_core *core, unsigned item, enum keep_call call,
			       enum keep_outcome outcome)
{
	constexpr unsigned REPEATS_MAX = 3;
	const bool runs_stop = call == CALL_STOP || call == CALL_KILL;
	struct keep_item *it = &core->items[item];

	if (it->is_cancelled || call == CALL_START || call == CALL_PROMOTE || call == CALL_DEMOTE)
		return false;
	/* A script that dies in its stop has failed. */
	if (runs_stop && outcome == OUTCOME_VANISHED && core->traits[item].is_unmonitored)
		return false;
	/* A stop may kill its keeper each time. Other calls are not to blame for a keeper's end. */
	if ((runs_stop || outcome == OUTCOME_VANISHED) && ++it->repeats > REPEATS_MAX)
		return false;
	if (call == CALL_CHECK)
		it->check_at = core->now;
	/* S5: an address may have lost its lifetime, and the order may change before the repeat. */
	it->is_half_detached |= call == CALL_DETACH;
	return true;
}

/* A floating address lapses a moment before the lease does, and may return. A call that fails in
 * that moment does not count. A daemon that starts in it may never listen on the address.
 * Returns whether the call is made again after a pause; a start is undone first. */
static bool lapsed_call_repeat(struct keeper_core *core, struct keep_item *it, enum keep_call call,
			       enum keep_outcome outcome)
{
	constexpr uint32_t PAUSE_MS = 1000;
	const bool may_be_deaf = outcome == OUTCOME_DONE && call == CALL_START &&
				 core->package->ip_wait != IP_WAIT_NO && it->lapses < 2;
	const bool has_failed = outcome == OUTCOME_FAILED ||
				(outcome != OUTCOME_DONE && it->is_late);

	if (call != CALL_START && call != CALL_CHECK && call != CALL_ATTACH)
		return false;
	if (!it->has_lapse || core->run.phase == COPY_HALTING || !(may_be_deaf || has_failed)) {
		it->lapses = 0;
		return false;
	}
	it->lapses++;
	it->check_at = it->start_at = keep_after(core, PAUSE_MS);
	core->start_spent_ns = 0;
	return true;
}

/* ---- the end of a call ---- */

/* S11: could what this failed call has begun come about after the stop? A change of role that has
 * failed by itself leaves only a daemon, which deserves an orderly stop. */
static bool may_go_on(const struct keeper_core *core, unsigned item, enum keep_outcome outcome)
{
	const struct keep_item *it = &core->items[item];

	if (it->call == CALL_START)
		return !core->traits[item].stop_ends_start;
	return (it->call == CALL_PROMOTE || it->call == CALL_DEMOTE) &&
	       (it->is_cancelled || was_killed(outcome));
}

/* S11: the daemon may finish the start after the stop, unseen. So the stop counts as unclean. */
static void start_by_daemon_failed(struct keeper_core *core, unsigned item, const char *text)
{
	char why[KEEP_TEXT_BYTES];

	keep_print(why, "%s: its start has failed, but its daemon may still come up: %s",
		   KEEP_NAME(core, item),
		   core->items[item].is_cancelled ? "it was interrupted" : text);
	keep_halt_fail(core, false, why);
	core->run.has_leftovers = true;
	keep_fail(core, 0, core->run.phase == COPY_STARTING ? FAILURE_START : FAILURE_SERVICE, why);
}

static void result_take(struct keeper_core *core, unsigned item, enum keep_call call,
			enum keep_outcome outcome, const char *text)
{
	const bool is_done = outcome == OUTCOME_DONE;
	struct keep_item *it = &core->items[item];
	char why[KEEP_TEXT_BYTES];

	keep_print(why, "%s: %s %s%s", KEEP_NAME(core, item), keep_call_word(call),
		   it->is_late ? "has timed out" : "has failed: ", it->is_late ? "" : text);
	if (call == CALL_DEFER && is_done)
		it->is_deferred = true;
	else if (call == CALL_DEFER)
		it->cannot_defer = true;
	else if (call == CALL_DRAIN)
		it->has_drained = true;
	else if (call == CALL_START)
		keep_started(core, item, outcome, why);
	else if (keep_call_stops(call))
		keep_stopped(core, item, outcome, why);
	else if (it->state != ITEM_UP)
		return; /* it has failed meanwhile */
	else if (call == CALL_CHECK || call == CALL_ATTACH)
		checked(core, item, call, outcome, why);
	else if (call == CALL_DETACH)
		detached(core, item, is_done, why);
	else if (is_done)
		it->is_promoted = call == CALL_PROMOTE;
	else
		keep_fail(core, item, FAILURE_SERVICE, why);
}

static void call_finish(struct keeper_core *core, unsigned item, enum keep_outcome outcome,
			const char *text)
{
	struct keep_item *it = &core->items[item];
	const enum keep_call call = it->call;
	const bool is_outdated = !mono_is_never(it->check_at); /* a newer check is asked for */

	if (!call)
		return;
	it->must_kill_first = outcome != OUTCOME_DONE &&
			      (it->must_kill_first || may_go_on(core, item, outcome));
	if (call == CALL_START && core->traits[item].starts_by_daemon &&
	    (outcome == OUTCOME_FAILED || was_killed(outcome)))
		start_by_daemon_failed(core, item, text);
	it->call = CALL_NONE;
	/* A drain gives back to the halt the time that it has not used. */
	if (call == CALL_DRAIN && !it->is_cancelled)
		keep_halt_prolong(core, -mono_left_ms(core->now, it->until));
	it->check_at = mono_min(it->check_at, keep_after(core, core->traits[item].check_every_ms));
	if (was_killed(outcome) && killed_call_repeat(core, item, call, outcome))
		return;
	it->repeats = 0;
	if (lapsed_call_repeat(core, it, call, outcome))
		return;
	if (outcome == OUTCOME_DONE && !core->order.is_maintained && !is_outdated &&
	    (call == CALL_START || call == CALL_CHECK || call == CALL_ATTACH))
		it->is_role_unsure = it->is_excused = it->is_unconfirmed = false;
	result_take(core, item, call, outcome, text);
}

/* S11: an agent's monitor also accepts a daemon that the admin has started by hand. That daemon is
 * outside the control group, where no kill would reach it. So the check fails, uncounted. */
void keep_call_ended(struct keeper_core *core, const struct keep_event *event)
{
	struct keep_item *it = &core->items[event->item];
	const bool has_processes = event->has_processes[event->item];
	const bool confirms = it->is_unconfirmed &&
			      (it->call == CALL_CHECK || it->call == CALL_ATTACH);

	if (event->outcome == OUTCOME_DONE && confirms && it->has_daemon && !has_processes) {
		it->is_excused = true;
		if (!it->is_faulty)
			keep_act(core, ACT_TELL_STRAY, event->item);
		call_finish(core, event->item, OUTCOME_FAILED, "it runs outside its control group");
		return;
	}
	if (event->outcome == OUTCOME_DONE && !confirms)
		it->has_daemon = has_processes;
	call_finish(core, event->item, event->outcome, event->text);
}

void keep_calls_expire(struct keeper_core *core)
{
	for (unsigned i = 0; i <= core->count; i++) {
		struct keep_item *it = &core->items[i];

		if (!it->call || !mono_reached(core->now, it->until))
			continue;
		if (it->is_cancelled) {
			call_finish(core, i, OUTCOME_FAILED, "it hangs in the kernel");
		} else {
			it->is_late = true;
			keep_cancel(core, i);
		}
	}
}

void keep_calls_abandon(struct keeper_core *core)
{
	for (unsigned i = 0; i <= core->count; i++)
		call_finish(core, i, OUTCOME_ABANDONED, "the keeper was killed meanwhile");
}
