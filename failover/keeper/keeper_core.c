/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * keeper_core.c - the keeper's events, its calls and their deadlines; see keeper_core.h.
 */
#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/timing_cluster.h"
#include "failover/keeper/keeper_core_parts.h"

enum { VANISHED_MAX = 3, ROUGH_MAX_MS = 10000, LAPSE_PAUSE_MS = 1000 };

void keep_init(struct keeper_core *core, const struct package *package)
{
	memset(core, 0, sizeof *core);
	core->package = package;
	core->count = package->resources_count;
	core->run.phase = COPY_STARTING;
	core->order.stop_by = core->rough_at = core->revoke_at = MONO_NEVER;
	core->items[0] = (struct keep_item){ .is_touched = 1, .is_refused = 1 };
	for (unsigned i = 1; i <= core->count; i++) {
		const struct resource *resource = keep_resource(core, i);

		core->items[i].restarts_max = resource->restarts;
		core->items[i].is_off = resource->kind == RESOURCE_SERVICE &&
					!resource->service.command;
	}
}

/* ---- words ---- */

void keep_word(char text[KEEP_TEXT_BYTES], const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, KEEP_TEXT_BYTES, fmt, ap);
	va_end(ap);
}

const char *keep_kind_word(enum resource_kind kind)
{
	static const char *const words[RESOURCE_KINDS] = {
		"pre_script", "volumes", "file_system", "address",
		"script",     "agent",	 "unit",	"service",
	};

	return words[kind];
}

const char *keep_call_word(enum keep_call call)
{
	static const char *const words[] = { "",	"defer",  "start",  "check",
					     "promote", "demote", "stop",   "kill",
					     "clear",	"detach", "attach", "drain" };

	return words[call];
}

const char *keep_name(const struct keeper_core *core, unsigned item, char text[KEEP_TEXT_BYTES])
{
	if (item)
		keep_word(text, "%s %s", keep_kind_word(keep_kind(core, item)),
			  keep_resource(core, item)->name);
	else
		keep_word(text, "control group");
	return text;
}

/* It names the whole limit, so that the text stays the same while the call lasts. */
static void call_word(const struct keeper_core *core, unsigned item, char text[KEEP_TEXT_BYTES])
{
	const enum keep_call call = core->items[item].call;
	mono_t until = keep_call_deadline(core, item, call);
	char limit[48] = "";

	if (call == CALL_START && core->run.phase == COPY_STARTING)
		until = mono_min(until, keep_after(core, core->package->run_ms));
	if (keep_kind(core, item) == RESOURCE_ADDRESS ||
	    (call == CALL_STOP && keep_kind(core, item) == RESOURCE_FILE_SYSTEM))
		until = MONO_NEVER; /* see keep_awaits_address() and flushes_prolong() */
	if (!mono_is_never(until))
		snprintf(limit, sizeof limit, ", for %lld s at most",
			 ((long long)mono_diff_ms(core->now, until) + 999) / 1000);
	keep_word(text, "%s: %s is under way%s", KEEP_NAME(core, item), keep_call_word(call),
		  limit);
}

void keep_text(const struct keeper_core *core, char text[KEEP_TEXT_BYTES])
{
	const struct keep_run *run = &core->run;
	const char *why = strcmp(run->why, run->halt_why) != 0 ? run->why : "";

	keep_word(text, "%s%s%s", run->halt_why, *run->halt_why && *why ? "; before that, " : "",
		  why);
	if (!*text)
		keep_word(text, "%s", core->doing);
	for (unsigned i = 0; !*text && i <= core->count; i++)
		if (core->items[i].call && core->items[i].call != CALL_CHECK)
			call_word(core, i, text);
	for (unsigned i = 1; !*text && i <= core->count; i++)
		if (core->items[i].state == ITEM_UP && core->items[i].excused_until.ns)
			keep_word(text, "%s: %s", KEEP_NAME(core, i),
				  keep_kind(core, i) == RESOURCE_UNIT
					  ? "waits for systemd"
					  : "its monitor fails because it cannot reach packaged");
}

/* ---- calls ---- */

enum { THOROUGH_MS = 10000 }; /* between two checks that are more than a glance */

int keep_is_due(struct keeper_core *core, mono_t when)
{
	if (mono_reached(core->now, when))
		return 1;
	core->wake = mono_min(core->wake, when);
	return 0;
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

uint32_t keep_drain_ms(const struct keeper_core *core, unsigned item)
{
	enum { UNLIMITED_MS = 90000 };
	const uint32_t ms = kind_is_script(keep_kind(core, item))
				    ? core->package->halt_ms
				    : keep_resource(core, item)->halt_ms;

	return ms == UINT32_MAX ? UNLIMITED_MS : ms;
}

/* That is its only stop, so it gets what is left of the halt. S5: but not if it could write beside the next holder. */
static mono_t script_kill_deadline(const struct keeper_core *core, unsigned item)
{
	const mono_t least = keep_after(core, KEEP_KILL_MS);
	const mono_t most = mono_min(keep_after(core, keep_drain_ms(core, item)),
				     mono_min(core->run.halt_until, core->revoke_at));

	if (core->lock == LOCK_LOST && (!core->is_guarded || core->run.is_unreserved))
		return least;
	return mono_before(least, most) ? most : least;
}

/* An address waits for clusterd while the lease holds, and ends that wait itself. */
mono_t keep_address_deadline(const struct keeper_core *core)
{
	return keep_after(core, KEEP_DEVICE_MS + timing_lease_ms(TIMING_MEMBER_MAX_MS));
}

/* Scripts, LVM and fsck have only the limits of the whole package. */
mono_t keep_call_deadline(const struct keeper_core *core, unsigned item, enum keep_call call)
{
	const enum resource_kind kind = keep_kind(core, item);
	const struct resource *resource;
	int64_t looks_ms;

	if (call == CALL_DRAIN)
		return keep_after(core, keep_drain_ms(core, item));
	if (call == CALL_CLEAR || (call == CALL_KILL && kind == RESOURCE_SERVICE))
		return keep_after(core, KEEP_KILL_MS);
	if (kind_is_script(kind) && call == CALL_KILL)
		return script_kill_deadline(core, item);
	if (kind_is_script(kind))
		return call == CALL_START || call == CALL_STOP ? MONO_NEVER
							       : keep_after(core, KEEP_KILL_MS);
	if (call == CALL_START && (kind == RESOURCE_VOLUMES || kind == RESOURCE_FILE_SYSTEM))
		return MONO_NEVER;
	if (kind == RESOURCE_ADDRESS && call != CALL_CHECK)
		return keep_address_deadline(core);
	if (kind_is_device(kind))
		return keep_after(core, KEEP_DEVICE_MS);
	resource = keep_resource(core, item);
	/* An agent's monitor runs before and after each change. That is not the change's own time. */
	looks_ms = kind == RESOURCE_AGENT ? 2 * (int64_t)resource->monitor_ms : 0;
	if (call == CALL_START || call == CALL_PROMOTE)
		return mono_add_ms(keep_after(core, resource->start_ms), looks_ms);
	/* For a service, SIGKILL after its time is part of a good stop. */
	if (call == CALL_KILL || (call == CALL_STOP && kind == RESOURCE_SERVICE))
		return mono_add_ms(keep_after(core, resource->halt_ms), KEEP_KILL_MS + looks_ms);
	if (call == CALL_STOP || call == CALL_DEMOTE)
		return mono_add_ms(keep_after(core, resource->halt_ms), looks_ms);
	return keep_after(core, resource->monitor_ms ? resource->monitor_ms : KEEP_DEVICE_MS);
}

void keep_call(struct keeper_core *core, unsigned item, enum keep_call call)
{
	struct keep_item *it = &core->items[item];

	assert(!it->call);
	core->excused_ms = 0;
	it->call = call;
	it->until = keep_call_deadline(core, item, call);
	it->is_cancelled = it->is_late = it->has_lapse = 0;
	/* A check that is asked for from now on follows this call. */
	it->check_at = MONO_NEVER;
	it->may_glance = call == CALL_CHECK && core->run.phase == COPY_RUNNING &&
			 !it->excused_until.ns && !it->is_ill &&
			 !mono_reached(core->now, it->thorough_at);
	if (!it->may_glance)
		it->thorough_at = keep_after(core, THOROUGH_MS);
	keep_act(core, ACT_CALL, item);
}

int keep_awaits_address(const struct keeper_core *core)
{
	for (unsigned i = 1; i <= core->count; i++)
		if (keep_kind(core, i) == RESOURCE_ADDRESS && core->items[i].call &&
		    core->items[i].call != CALL_CHECK)
			return 1;
	return core->clears_added;
}

void keep_cancel(struct keeper_core *core, unsigned item)
{
	struct keep_item *it = &core->items[item];

	if (!it->call || it->is_cancelled)
		return;
	it->is_cancelled = 1;
	/* A child that hangs in the kernel is not waited for. One that starts something is in the control group. */
	it->until = keep_after(core, 1000);
	keep_act(core, ACT_CANCEL, item);
}

static mono_t check_time(const struct keeper_core *core, unsigned item)
{
	switch (keep_kind(core, item)) {
	case RESOURCE_VOLUMES:
		return keep_after(core, 60000);
	case RESOURCE_FILE_SYSTEM:
	case RESOURCE_ADDRESS:
		return keep_after(core, 10000);
	case RESOURCE_AGENT:
	case RESOURCE_UNIT:
		return keep_after(core, keep_resource(core, item)->monitor_every_ms ?: UINT32_MAX);
	default:
		return MONO_NEVER;
	}
}

/* Returns 0 once the time for that is over. A check is made then, whatever the interval. */
static int excuse(struct keeper_core *core, unsigned item)
{
	const struct resource *resource = keep_resource(core, item);
	const int is_unit = resource->kind == RESOURCE_UNIT;
	struct keep_item *it = &core->items[item];

	if (!it->excused_until.ns)
		it->excused_until = mono_add_ms(core->now, is_unit ? (int64_t)resource->halt_ms +
									     resource->start_ms
								   : KEEP_EXCUSE_MS);
	if (is_unit)
		it->check_at = mono_min(it->check_at, keep_after(core, KEEP_AGAIN_MS));
	if (mono_reached(core->now, it->excused_until))
		return 0;
	it->check_at = mono_min(it->check_at, it->excused_until);
	return 1;
}

/* A call on an item that is up. */
static void tended(struct keeper_core *core, unsigned item, enum keep_call call,
		   enum keep_outcome outcome, const char *why)
{
	struct keep_item *it = &core->items[item];
	const int is_done = outcome == OUTCOME_DONE;

	if (call == CALL_CHECK || call == CALL_ATTACH) {
		/* S5: an address has no lifetime until it is attached. Maintenance does not stop it. */
		if (call == CALL_ATTACH && (is_done || keep_kind(core, item) != RESOURCE_ADDRESS))
			it->is_detached = it->is_half_detached = 0;
		/* A check of a unit only asks systemd. That says nothing while it reloads. */
		if (!is_done && it->is_late && keep_kind(core, item) == RESOURCE_UNIT)
			outcome = OUTCOME_UNREACHED;
		if (outcome == OUTCOME_UNREACHED && excuse(core, item))
			return;
		it->excused_until = (mono_t){ 0 };
		if (is_done)
			it->is_ill = 0;
		else
			keep_fault(core, item, why);
	} else if (call == CALL_DETACH) {
		it->is_detached = is_done;
		it->is_half_detached = !is_done;
		if (!is_done) {
			keep_word(core->detach_why, "%s", why);
			core->again_at = keep_after(core, KEEP_AGAIN_MS);
		}
	} else if (is_done) {
		it->is_promoted = call == CALL_PROMOTE;
	} else {
		keep_fail(core, item, FAILURE_SERVICE, why);
	}
}

/* S11: our own drivers go on from what they find. A script or an agent may have done half, which only its stop undoes.
 * systemd finishes the start of a unit, and a second one might be refused. And a second stop of a script may find nothing to do. */
static int may_repeat(enum resource_kind kind, enum keep_call call, enum keep_outcome outcome)
{
	const int is_change = call == CALL_START || call == CALL_PROMOTE || call == CALL_DEMOTE;

	if (kind_is_script(kind) ? is_change || call == CALL_STOP || call == CALL_KILL
				 : (kind == RESOURCE_AGENT || kind == RESOURCE_UNIT) && is_change)
		return outcome == OUTCOME_NOT_BEGUN;
	return outcome == OUTCOME_NOT_BEGUN || outcome == OUTCOME_VANISHED;
}

/* S11: what such a call has begun could come about after the stop has looked. The stop of a unit or a service ends all of it.
 * A change of role that has ended by itself leaves a daemon, which is worth an orderly stop. */
static int may_go_on(const struct keeper_core *core, unsigned item, enum keep_outcome outcome)
{
	const struct keep_item *it = &core->items[item];

	if (it->call == CALL_START)
		return keep_kind(core, item) < RESOURCE_UNIT;
	return (it->call == CALL_PROMOTE || it->call == CALL_DEMOTE) &&
	       (it->is_cancelled || outcome == OUTCOME_VANISHED);
}

/* An address lapses before the lease does. A package that misses it for that moment is not ill. A daemon that has started
 * meanwhile may be deaf on it. Returns whether the call is made again after a pause; a start is undone first. */
static int lapse_excuse(struct keeper_core *core, struct keep_item *it, enum keep_call call,
			enum keep_outcome outcome)
{
	const int may_be_deaf = call == CALL_START && core->package->ip_wait != IP_WAIT_NO &&
				it->lapses < 2;

	if (call != CALL_START && call != CALL_CHECK && call != CALL_ATTACH)
		return 0;
	if (!it->has_lapse || core->run.phase == COPY_HALTING ||
	    !(outcome == OUTCOME_DONE ? may_be_deaf : outcome == OUTCOME_FAILED || it->is_late)) {
		it->lapses = 0;
		return 0;
	}
	it->lapses++;
	it->check_at = it->thorough_at = it->start_at = keep_after(core, LAPSE_PAUSE_MS);
	core->run.start_spent_ns = 0;
	return 1;
}

static void call_done(struct keeper_core *core, unsigned item, enum keep_outcome outcome,
		      const char *text)
{
	struct keep_item *it = &core->items[item];
	const enum keep_call call = it->call;
	const int is_outdated = !mono_is_never(it->check_at); /* a newer check is asked for */
	char why[KEEP_TEXT_BYTES];

	if (!call)
		return;
	it->is_midway = outcome != OUTCOME_DONE &&
			(it->is_midway || may_go_on(core, item, outcome));
	/* S11: the daemon may go on with that request, and finish it after the stop has looked. */
	if (call == CALL_START && (outcome == OUTCOME_FAILED || outcome == OUTCOME_VANISHED) &&
	    keep_asks_a_daemon(core, item))
		keep_start_left(core, item, it->is_cancelled ? "it was interrupted" : text);
	it->call = CALL_NONE;
	if (call == CALL_DRAIN && !it->is_cancelled)
		keep_halt_prolong(core, -mono_left_ms(core->now, it->until));
	it->check_at = mono_min(it->check_at, check_time(core, item));
	if (may_repeat(keep_kind(core, item), call, outcome) && !it->is_cancelled &&
	    ++it->vanished <= VANISHED_MAX) {
		if (call == CALL_START && core->run.phase != COPY_HALTING)
			it->state = ITEM_DOWN;
		if (call == CALL_CHECK)
			it->check_at = it->thorough_at = core->now;
		/* S5: it may have taken an address's lifetime, and the order may change before it is repeated. */
		it->is_half_detached |= call == CALL_DETACH;
		return;
	}
	it->vanished = 0;
	if (lapse_excuse(core, it, call, outcome))
		return;
	/* Each of these sees the role. */
	if (outcome == OUTCOME_DONE &&
	    (call == CALL_START || call == CALL_CHECK || call == CALL_ATTACH) &&
	    !core->order.is_maintained && !is_outdated)
		it->is_role_unsure = it->is_unchecked = it->is_unconfirmed = 0;
	keep_word(why, "%s: %s %s%s", KEEP_NAME(core, item), keep_call_word(call),
		  it->is_late ? "has timed out" : "has failed: ", it->is_late ? "" : text);
	if (call == CALL_DEFER && outcome == OUTCOME_DONE)
		it->is_deferred = 1;
	else if (call == CALL_DEFER)
		it->cannot_defer = 1;
	else if (call == CALL_DRAIN)
		it->has_drained = 1;
	else if (call == CALL_START)
		keep_started(core, item, outcome, why);
	else if (call == CALL_STOP || call == CALL_KILL || call == CALL_CLEAR)
		keep_stopped(core, item, outcome, why);
	else if (it->state == ITEM_UP)
		tended(core, item, call, outcome, why);
}

/* S11: the agent finds a daemon that the admin has started just as well. Its children would outlive its crash. */
static void call_ended(struct keeper_core *core, const struct keep_event *event)
{
	struct keep_item *it = &core->items[event->item];
	const int has_processes = event->has_processes[event->item];
	const int only_looks = it->call == CALL_CHECK || it->call == CALL_ATTACH;

	if (event->outcome == OUTCOME_DONE && only_looks && it->is_unconfirmed && it->has_daemon &&
	    !has_processes) {
		it->is_unchecked = 1;
		if (!it->is_ill)
			keep_act(core, ACT_TELL_STRAY, event->item);
		call_done(core, event->item, OUTCOME_FAILED, "it runs outside its control group");
		return;
	}
	if (event->outcome == OUTCOME_DONE && !(only_looks && it->is_unconfirmed))
		it->has_daemon = has_processes;
	call_done(core, event->item, event->outcome, event->text);
}

static void calls_expire(struct keeper_core *core)
{
	for (unsigned i = 0; i <= core->count; i++) {
		struct keep_item *it = &core->items[i];

		if (!it->call || !mono_reached(core->now, it->until))
			continue;
		if (it->is_cancelled) {
			call_done(core, i, OUTCOME_FAILED, "it hangs in the kernel");
		} else {
			it->is_late = 1;
			keep_cancel(core, i);
		}
	}
}

/* ---- events ---- */

static void order_take(struct keeper_core *core, const struct keep_event *event)
{
	const struct keep_order *order = &event->order;
	struct keep_run *run = &core->run;
	const int returns = (run->is_by_hand && !order->is_by_hand) ||
			    (run->phase == COPY_DETACHED && order->wanted != COPY_DETACHED);

	/* The second half of the time is for killing, and the last quarter for taking the disks. */
	if (order->stop_by.ns != core->order.stop_by.ns) {
		int64_t ms = mono_left_ms(core->now, order->stop_by) / 2;

		ms = ms < ROUGH_MAX_MS ? ms : ROUGH_MAX_MS;
		core->rough_at = mono_add_ms(order->stop_by, -ms);
		core->revoke_at = mono_add_ms(order->stop_by, -ms / 2);
	}
	for (unsigned i = 1; i <= core->count; i++) {
		struct keep_item *it = &core->items[i];

		if (order->resets != run->resets &&
		    (!*order->reset_service ||
		     strcmp(order->reset_service, keep_resource(core, i)->name) == 0))
			it->restarts = 0;
		it->is_role_unsure |= keep_has_roles(core, i) && (order->is_maintained || returns);
		/* What has ended before maintenance was a helper of the start. */
		if (order->is_maintained && !it->is_unconfirmed && !returns)
			it->has_daemon &= event->has_processes[i];
		it->is_unchecked |= order->is_maintained;
		it->is_unconfirmed |= order->is_maintained || returns;
		if (!kind_is_script(keep_kind(core, i)) &&
		    (returns || (core->order.is_maintained && !order->is_maintained)))
			it->check_at = core->now;
		it->is_detached |= returns && it->is_touched;
	}
	if (returns && run->phase != COPY_HALTING)
		core->asked = ACT_NONE;
	if (returns && run->phase == COPY_DETACHED)
		run->phase = COPY_RUNNING;
	if (order->is_baseless && !core->order.is_baseless)
		keep_unblock(core);
	run->is_attaching |= returns;
	run->resets = order->resets;
	run->is_by_hand = order->is_by_hand;
	if (order->wanted == COPY_PROMOTED && core->order.wanted != COPY_PROMOTED)
		core->io_ended_at = core->now;
	core->order = *order;
}

/* S11: another node may have the lock now. */
static void lock_lost(struct keeper_core *core, const char *text)
{
	char why[KEEP_TEXT_BYTES];
	const int is_touched = keep_has_begun(core);

	core->lock = LOCK_LOST;
	for (unsigned i = 1; i <= core->count; i++)
		if (core->items[i].call == CALL_KILL && kind_is_script(keep_kind(core, i)))
			core->items[i].until = mono_min(core->items[i].until,
							script_kill_deadline(core, i));
	keep_word(why, "its lock %s: %s", is_touched ? "is lost" : "cannot be acquired", text);
	keep_roughen(core);
	keep_fail(core, 0, is_touched ? FAILURE_SERVICE : FAILURE_LOCK, why);
	/* lockd waits for this stop, and packaged may be away. */
	if (is_touched)
		keep_halt_begin(core);
}

/* packaged may be away. But only packaged can stop the dependants first. */
static void lock_recalled(struct keeper_core *core, const char *text)
{
	keep_fail(core, 0, FAILURE_SERVICE, text);
	if (core->run.phase == COPY_FAILING && !core->order.is_needed)
		keep_halt_begin(core);
}

static void lock_refused(struct keeper_core *core, const char *text)
{
	if (core->asked == ACT_LOCK) {
		lock_lost(core, text);
	} else if (core->asked == ACT_DETACH) {
		keep_word(core->detach_why, "its lock cannot be detached: %s", text);
		core->again_at = keep_after(core, KEEP_AGAIN_MS);
		core->asked = ACT_LOCK;
	} else {
		keep_block(core);
		core->asked = ACT_LOCK;
	}
}

static void wish_take(struct keeper_core *core, const struct keep_event *event)
{
	struct keep_item *it = &core->items[event->item];

	it->wish = event->wish;
	it->is_off = !event->is_to_run;
	if (it->is_off && it->call == CALL_START)
		keep_cancel(core, event->item);
	if (it->state == ITEM_UP && (it->is_off || it->is_ill))
		it->state = ITEM_UNKNOWN;
	if (it->is_off)
		return;
	if (it->state == ITEM_DOWN)
		keep_check_before(core, event->item);
	/* S7: before the start has begun, no script has asked. Then it starts in its turn, after all waits. */
	it->has_started |= core->run.phase != COPY_STARTING || keep_has_begun(core);
	it->restarts = 0;
	it->restarts_max = event->restarts < 0 ? keep_resource(core, event->item)->restarts
					       : (unsigned)event->restarts;
}

static void event_take(struct keeper_core *core, const struct keep_event *event)
{
	char why[KEEP_TEXT_BYTES];

	switch (event->kind) {
	case KEEP_TIME:
		calls_expire(core);
		break;
	case KEEP_ORDER:
		order_take(core, event);
		break;
	case KEEP_DONE:
		call_ended(core, event);
		break;
	case KEEP_DIED:
		keep_word(why, "%s: %s", KEEP_NAME(core, event->item), event->text);
		if (core->items[event->item].state == ITEM_UP)
			keep_fault(core, event->item, why);
		break;
	case KEEP_LOCK:
		if (core->lock != LOCK_HELD && (event->is_undrained || event->is_unreserved))
			core->io_ended_at = core->now;
		core->lock = event->lock;
		core->is_doomed = event->is_doomed;
		core->run.is_unreserved |= event->is_unreserved;
		core->run.is_left |= event->is_ejected;
		keep_word(core->lock_why, "%s", event->text);
		/* That is no failure of the package. packaged may have seen only the renewal, and order nothing. */
		if (event->is_ending &&
		    (core->run.phase == COPY_STARTING || core->run.phase == COPY_RUNNING))
			keep_halt_begin(core);
		if (event->is_recalled)
			lock_recalled(core, event->text);
		if (event->lock == LOCK_LOST && core->asked != ACT_RELEASE)
			lock_lost(core, event->text);
		break;
	case KEEP_REFUSED:
		lock_refused(core, event->text);
		break;
	case KEEP_WISH:
		wish_take(core, event);
		break;
	}
}

void keep_step(struct keeper_core *core, const struct keep_event *event, struct keep_out *out)
{
	struct keep_run *run = &core->run;

	assert(event->item <= core->count);
	keep_time_charge(core, event);
	core->knows_all = event->kind == KEEP_TIME;
	core->now = event->now;
	core->is_frozen = event->is_frozen;
	core->is_unprepared = event->is_unprepared;
	core->run.has_inner_lock |= event->has_inner_lock;
	core->wake = MONO_NEVER;
	core->doing[0] = '\0';
	core->out = out;
	out->count = 0;
	keep_calls_prolong(core, event);
	event_take(core, event);
	if (run->phase == COPY_HALTED || run->phase == COPY_DETACHED)
		return;
	if (core->order.wanted == COPY_HALTED)
		keep_halt_begin(core);
	if (!core->asked) {
		keep_act(core, ACT_LOCK, 0);
		return;
	}
	if (run->phase == COPY_STARTING || run->phase == COPY_RUNNING)
		keep_run_on(core);
	if (run->phase == COPY_HALTING) {
		keep_halt_unforked(core, event->unforked_ms);
		keep_halt_on(core);
		keep_clearing_prolong(core, event);
	}
	for (unsigned i = 0; i <= core->count; i++) {
		struct keep_item *it = &core->items[i];

		if (it->call)
			core->wake = mono_min(core->wake, it->until);
		if (it->state == (it->is_off ? ITEM_DOWN : ITEM_UP) ||
		    (it->wish != it->wish_done && !it->is_off && keep_waits_for_script(core, i)))
			it->wish_done = it->wish;
	}
}

mono_t keep_deadline(const struct keeper_core *core)
{
	return core->wake;
}
