/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * keeper_core_halt.c - a package that is to halt. The mildest means comes first:
 *
 *	1. Stop each resource. Try once more, unless it is a script, or its time is up.
 *	   The daemons of a script or an agent get their time after that stop: the drain.
 *	2. Kill its processes, and stop what is left. Try that twice too, then go on with the next resource.
 *	   An agent that has never worked here, or has lost its base, ends with its processes, and may have left something.
 *	3. Take the disks away, if a takeover would need no more than that of what is left.
 *	4. Go on trying from step 2. Say BLOCKED unless that soon succeeds.
 */
#include <string.h>

#include "failover/keeper/keeper_core_parts.h"
#include "failover/package_names_wire.h"

/* Time for two more tries. A stop that fails at once, as for a passing lack of memory, is through all steps in milliseconds. */
enum { HOPE_MS = 2 * KEEP_AGAIN_MS + 1000 };

static void halt_failed(struct keeper_core *core, int is_late, const char *why)
{
	if (core->run.halt_failure)
		return;
	core->run.halt_failure = is_late ? FAILURE_HALT_TIMEOUT : FAILURE_HALT;
	core->run.is_halt_spared = core->order.is_maintained || core->run.is_spared;
	keep_word(core->run.halt_why, "%s", why);
}

int keep_asks_a_daemon(const struct keeper_core *core, unsigned item)
{
	const struct resource *it = keep_resource(core, item);

	return package_agent_setting(it, "VirtualDomain", "config") ||
	       package_agent_setting(it, "docker", "image") ||
	       package_agent_setting(it, "docker-compose", "dirpath");
}

void keep_start_left(struct keeper_core *core, unsigned item, const char *how)
{
	char why[KEEP_TEXT_BYTES];

	keep_word(why, "%s: its start has failed, but its daemon may still come up: %s",
		  KEEP_NAME(core, item), how);
	halt_failed(core, 0, why);
	core->run.has_leftovers = 1;
	keep_fail(core, 0, core->run.phase == COPY_STARTING ? FAILURE_START : FAILURE_SERVICE, why);
}

/* OCF agents count on it that their start ends before their stop begins. That matters if they ask others to act. */
static int may_finish(const struct keeper_core *core, unsigned item)
{
	const struct resource *it = keep_resource(core, item);

	if (core->items[item].call != CALL_START || it->kind != RESOURCE_AGENT)
		return 0;
	return keep_asks_a_daemon(core, item) ||
	       (!core->run.failure && mono_is_never(core->order.stop_by) &&
		strncmp(it->agent.type, "ocf:", 4) == 0 &&
		resource_reach(it) == REACH_BEYOND_DISKS);
}

/* S5: is it harmless without its disks? */
static int is_revocable(const struct keeper_core *core, unsigned item)
{
	return core->is_guarded && !core->package->waits_for_all &&
	       !(core->needs[item] & ~(unsigned)PROVEN_DATA);
}

/* S5: may the item stay behind when the disks are given up? The processes that are left in the
 * package's control group, item 0, may be those of any program. */
static bool may_stay_behind(const struct keeper_core *core, unsigned item)
{
	for (unsigned i = 1; item == 0 && i <= core->count; i++)
		if (!kind_is_device(keep_kind(core, i)) && !is_revocable(core, i))
			return false;
	return is_revocable(core, item);
}

/* The time for everything but the disks ends at revoke_at. A call that begins later gets a second. */
static mono_t hurried(const struct keeper_core *core, mono_t until)
{
	const mono_t least = keep_after(core, 1000);

	return mono_min(until, mono_before(least, core->revoke_at) ? core->revoke_at : least);
}

/* A diskless package hangs on its disks, so what they can be taken from gets a second for each step. A script is left its time,
 * for one that is cut short keeps the package from starting elsewhere. */
static void diskless_hurry(const struct keeper_core *core, unsigned item, mono_t *until)
{
	if (core->order.is_diskless && !core->run.is_blocked && is_revocable(core, item) &&
	    !kind_is_script(keep_kind(core, item)))
		*until = mono_min(*until, keep_after(core, 1000));
}

void keep_halt_prolong(struct keeper_core *core, int64_t ms)
{
	if (core->run.phase == COPY_HALTING)
		core->run.halt_until = mono_add_ms(core->run.halt_until, ms);
}

void keep_stop(struct keeper_core *core, unsigned item)
{
	const enum resource_kind kind = keep_kind(core, item);
	/* Only a call that follows the killing runs outside the control group. */
	const int is_doomed = core->is_doomed && (kind_is_script(kind) || kind == RESOURCE_AGENT);
	struct keep_item *it = &core->items[item];

	it->state = ITEM_UNKNOWN;
	/* A drain takes no time from other stops, and cannot fail. It gives back what it has not used. */
	if (it->must_drain && !it->has_drained && keep_may_drain(core)) {
		keep_call(core, item, CALL_DRAIN);
		keep_halt_prolong(core, mono_left_ms(core->now, it->until));
		return;
	}
	if (it->rung < RUNG_KILL && (core->run.is_rough || it->is_refused || is_doomed))
		it->rung = RUNG_KILL;
	if (it->is_refused)
		keep_call(core, item, CALL_CLEAR);
	else
		keep_call(core, item, it->rung < RUNG_KILL ? CALL_STOP : CALL_KILL);
	if (core->run.phase == COPY_HALTING && !core->run.is_blocked && is_revocable(core, item))
		it->until = hurried(core, it->until);
}

/* After the last resource of the kind `below`, those `above` that are stuck get one more try, if there is time. */
static void above_retry(struct keeper_core *core, unsigned stopped, enum resource_kind below,
			enum resource_kind above)
{
	if (!stopped || keep_kind(core, stopped) != below ||
	    (stopped > 1 && keep_kind(core, stopped - 1) == below) ||
	    !mono_is_never(core->order.stop_by))
		return;
	for (unsigned i = 1; i <= core->count; i++)
		if (keep_kind(core, i) == above && core->items[i].rung == RUNG_STUCK)
			core->items[i].rung = RUNG_KILL_AGAIN;
}

void keep_stopped(struct keeper_core *core, unsigned item, enum keep_outcome outcome,
		  const char *why)
{
	struct keep_item *it = &core->items[item];
	const int is_halting = core->run.phase == COPY_HALTING;

	it->has_stopped = outcome == OUTCOME_LINGERS;
	if (outcome == OUTCOME_LINGERS || outcome == OUTCOME_ENDING) {
		it->must_drain = 1;
		it->is_refused = kind_is_script(keep_kind(core, item));
		return;
	}
	if (outcome == OUTCOME_DONE) {
		core->run.has_leftovers |= it->is_given_up;
		it->state = ITEM_DOWN;
		it->rung = RUNG_STOP;
		it->is_touched = it->is_promoted = it->is_detached = it->is_ill = it->has_hung = 0;
		it->is_half_detached = it->must_drain = it->has_drained = 0;
		it->excused_until = (mono_t){ 0 };
		it->is_refused = item == 0;
		keep_check_before(core, item);
		/* An unmount thaws, and that may let a service end. Others would need the mount for their stop. */
		above_retry(core, item, RESOURCE_FILE_SYSTEM, RESOURCE_SERVICE);
		above_retry(core, item, RESOURCE_VOLUMES, RESOURCE_FILE_SYSTEM);
		/* An agent may have waited for a server that hung. */
		above_retry(core, item, RESOURCE_UNIT, RESOURCE_AGENT);
		above_retry(core, item, RESOURCE_SERVICE, RESOURCE_AGENT);
		return;
	}
	if (outcome == OUTCOME_NOT_UNDONE) {
		core->run.halt_failure = core->run.halt_failure ?: FAILURE_HALT;
		keep_word(core->run.halt_why, "%s", why);
		core->run.has_leftovers = it->is_refused = 1;
		keep_fail(core, item, FAILURE_SERVICE, why);
		return;
	}
	/* A script that has had its turn gets no other, also if it was cut short. The failure keeps the package from starting elsewhere. */
	if (kind_is_script(keep_kind(core, item)) && !it->is_refused) {
		halt_failed(core, it->is_late, why);
		it->is_refused = core->run.has_leftovers = 1;
		return;
	}
	it->has_hung |= it->is_cancelled;
	if (it->is_cancelled)
		it->rung = it->rung < RUNG_KILL ? RUNG_KILL : RUNG_STUCK;
	else
		it->rung++;
	/* A stop that was cut short for haste has not failed. */
	if (is_halting &&
	    (it->rung == RUNG_STUCK || (it->rung == RUNG_KILL && !core->run.is_rough)))
		halt_failed(core, it->is_late, why);
	if (it->rung != RUNG_STUCK)
		return;
	keep_fail(core, item, FAILURE_SERVICE, why);
	/* It may be just as broken on the next node, and a reset would cost one after the other. So the admin decides (S11).
	 * So he does if he, or the stop of a base, may have taken away what it needs. Processes that do not end are a fault of this machine, and
	 * still block. */
	if (keep_kind(core, item) == RESOURCE_AGENT &&
	    (!it->has_started || it->is_unconfirmed || core->order.is_baseless) &&
	    !it->is_refused) {
		it->is_given_up = it->is_refused = 1;
		it->rung = RUNG_KILL_AGAIN;
	}
}

void keep_roughen(struct keeper_core *core)
{
	if (core->run.is_rough)
		return;
	core->run.is_rough = 1;
	for (unsigned i = 1; i <= core->count; i++) {
		const struct keep_item *it = &core->items[i];

		if (it->call != CALL_KILL && it->call != CALL_CLEAR)
			keep_cancel(core, i);
	}
	keep_act(core, ACT_KILL_ALL, 0);
}

/* The package itself may have taken all process numbers, and to kill it needs none. A lack that passes spoils no halt. */
void keep_halt_unforked(struct keeper_core *core, int64_t ms)
{
	enum { ORDERLY_MS = 60000, FAILED_MS = 2000 };

	if (ms < (core->run.halt_failure ? FAILED_MS : ORDERLY_MS))
		return;
	halt_failed(core, 1, "no process can be started for its halt");
	keep_roughen(core);
}

void keep_halt_begin(struct keeper_core *core)
{
	if (core->run.phase == COPY_HALTING)
		return;
	core->run.phase = COPY_HALTING;
	core->run.halt_until = keep_after(core, core->package->halt_ms);
	core->again_at = core->now;
	for (unsigned i = 1; i <= core->count; i++) {
		struct keep_item *it = &core->items[i];

		if (may_finish(core, i) || it->call == CALL_DRAIN)
			keep_halt_prolong(core, mono_left_ms(core->now, it->until));
		else if (it->call < CALL_STOP || it->call > CALL_CLEAR)
			keep_cancel(core, i);
		if (it->rung == RUNG_STUCK)
			it->rung = RUNG_KILL_AGAIN;
		/* S11: it waited for a restart, and the admin may have started it in maintenance. */
		it->is_touched |= it->is_unchecked && it->has_started &&
				  (keep_kind(core, i) == RESOURCE_AGENT ||
				   keep_kind(core, i) == RESOURCE_UNIT);
	}
}

static void stuck_retry(struct keeper_core *core)
{
	for (unsigned i = 0; i <= core->count; i++)
		if (core->items[i].rung == RUNG_STUCK)
			core->items[i].rung = RUNG_KILL_AGAIN;
}

void keep_block(struct keeper_core *core)
{
	core->run.is_blocked = 1;
	core->again_at = keep_after(core, KEEP_AGAIN_MS);
	stuck_retry(core);
}

void keep_unblock(struct keeper_core *core)
{
	core->run.is_blocked = 0;
	core->again_at = core->now;
	stuck_retry(core);
}

static void lock_await(struct keeper_core *core)
{
	char why[KEEP_TEXT_BYTES];

	if (core->lock == LOCK_LOST) {
		keep_word(why, "its disks are not released, and can be taken only by hand: %s",
			  core->lock_why);
		halt_failed(core, 0, why);
	}
	if (core->lock == LOCK_NONE || core->lock == LOCK_LOST) {
		core->run.phase = COPY_HALTED;
		for (unsigned i = 0; i <= core->count; i++)
			core->run.is_left |= core->items[i].is_touched;
		return;
	}
	keep_word(core->doing, "releases its lock%s%s", *core->lock_why ? ": " : "",
		  core->lock_why);
	if (core->asked == ACT_RELEASE)
		diskless_hurry(core, 0, &core->asked_until);
	if (!keep_is_due(core, core->asked_until))
		return;
	keep_word(why, "its lock is not released in time: %s", core->lock_why);
	halt_failed(core, 1, why);
	if (core->asked == ACT_RELEASE && is_revocable(core, 0)) {
		keep_act(core, ACT_REVOKE, 0);
		return;
	}
	keep_block(core);
	/* Its disks cannot be taken. So the stop of what is left is tried again. */
	for (unsigned i = 1; i <= core->count; i++)
		if (core->items[i].is_touched) {
			core->asked = ACT_LOCK;
			keep_is_due(core, core->again_at);
		}
}

static void halt_time_look(struct keeper_core *core)
{
	char why[KEEP_TEXT_BYTES] = "its halt takes longer than halt_script_timeout";

	if (keep_is_due(core, core->rough_at)) {
		keep_roughen(core);
	} else if (keep_awaits_address(core)) {
		return;
	} else if (!core->knows_all) {
		core->wake = mono_min(core->wake, core->run.halt_until);
	} else if (keep_is_due(core, core->run.halt_until)) {
		for (unsigned i = 1; i <= core->count; i++)
			if (core->items[i].call)
				keep_word(why, "%s has not stopped within halt_script_timeout",
					  KEEP_NAME(core, i));
		halt_failed(core, 1, why);
		keep_roughen(core);
	}
}

void keep_halt_on(struct keeper_core *core)
{
	int is_left = 0, may_revoke = 1;

	keep_is_due(core, core->hopes_until);
	if (core->asked == ACT_RELEASE || core->asked == ACT_REVOKE) {
		lock_await(core);
		return;
	}
	if (!core->run.is_rough)
		halt_time_look(core);
	/* The lease may have ended since the halt began. */
	for (unsigned i = 1; i <= core->count; i++)
		if ((core->items[i].call == CALL_START && !may_finish(core, i)) ||
		    (core->items[i].call == CALL_DRAIN && !keep_may_drain(core)))
			keep_cancel(core, i);
	/* A lock that was just detached must be taken up again, to be released. No stop waits for that (S8). */
	if (core->asked == ACT_DETACH) {
		keep_act(core, ACT_LOCK, 0);
		return;
	}
	if (!keep_is_due(core, core->again_at))
		return;
	for (unsigned i = core->count + 1; i-- > 0;) {
		struct keep_item *it = &core->items[i];

		if (it->is_touched && !it->call && it->rung != RUNG_STUCK)
			keep_stop(core, i);
		if (it->call) {
			diskless_hurry(core, i, &it->until);
			return;
		}
		is_left |= it->is_touched;
		may_revoke &= !it->is_touched || may_stay_behind(core, i);
	}
	if (!is_left) {
		keep_act(core, ACT_RELEASE, 0);
		if (is_revocable(core, 0))
			core->asked_until = hurried(core, core->asked_until);
	} else if (may_revoke) {
		keep_act(core, ACT_REVOKE, 0);
	} else {
		if (!core->run.is_blocked)
			core->hopes_until = keep_after(core, HOPE_MS);
		keep_block(core);
		keep_is_due(core, core->again_at);
	}
}
