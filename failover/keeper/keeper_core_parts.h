/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * keeper_core_parts.h - what the files of the keeper's core share. Nobody else includes it.
 */
#ifndef HOLDFAST_KEEPER_CORE_PARTS_H
#define HOLDFAST_KEEPER_CORE_PARTS_H

#include "failover/keeper/keeper_core.h"

constexpr uint32_t KEEP_AGAIN_MS = 3000; /* the pause before a failed step is tried again */

#define KEEP_NAME(core, item) keep_name(core, item, (char[KEEP_TEXT_BYTES]){ 0 })

static inline const struct resource *keep_resource(const struct keeper_core *core, unsigned item)
{
	return &core->package->resources[item - 1];
}

static inline mono_t keep_after(const struct keeper_core *core, uint32_t ms)
{
	return ms == KEEP_NO_LIMIT ? MONO_NEVER : mono_add_ms(core->now, ms);
}

/* The package has not failed, and neither halts nor is detached. */
static inline bool keep_is_active(const struct keeper_core *core)
{
	return core->run.phase == COPY_STARTING || core->run.phase == COPY_RUNNING;
}

/* The halt must be over by a fixed time, as when the lease ends. */
static inline bool keep_has_stop_by(const struct keeper_core *core)
{
	return !mono_is_never(core->order.stop_by);
}

static inline bool keep_call_stops(enum keep_call call)
{
	return call == CALL_STOP || call == CALL_KILL || call == CALL_CLEAR;
}

/* ---- keeper_core.c ---- */

/* Has the moment come? If not, the core wakes then. */
bool keep_is_due(struct keeper_core *core, mono_t when);
void keep_act(struct keeper_core *core, enum keep_act act, unsigned item);

/* The package fails; `item` is the cause, or 0. Only the first failure counts. */
void keep_fail(struct keeper_core *core, unsigned item, enum failure failure, const char *why);

/* ---- keeper_core_call.c ---- */

void keep_call(struct keeper_core *core, unsigned item, enum keep_call call);
void keep_cancel(struct keeper_core *core, unsigned item);

/* The deadline of a call that begins now. */
mono_t keep_call_deadline(const struct keeper_core *core, unsigned item, enum keep_call call);

void keep_call_ended(struct keeper_core *core, const struct keep_event *event);
void keep_calls_expire(struct keeper_core *core);

/* End the calls that the previous keeper had in flight. */
void keep_calls_abandon(struct keeper_core *core);

/* ---- keeper_core_start.c ---- */

/* Go on with the first start. Returns whether all items are up. */
bool keep_start_on(struct keeper_core *core);
void keep_start(struct keeper_core *core, unsigned item);
void keep_started(struct keeper_core *core, unsigned item, enum keep_outcome outcome,
		  const char *why);

/* May the item start or be promoted? Each of these notes in `doing` what it waits for. */
bool keep_is_proven(struct keeper_core *core, unsigned item);
bool keep_awaits_lease(struct keeper_core *core, unsigned item);
bool keep_awaits_late_writes(struct keeper_core *core);

/* Has anything been started that has not stopped since? */
bool keep_has_begun(const struct keeper_core *core);

/* Has an earlier item been deferred, and not started yet? */
bool keep_is_ahead(const struct keeper_core *core, unsigned item);

/* The item has failed. If it was ahead, that does not count, and its next start waits. */
bool keep_ahead_excuse(struct keeper_core *core, unsigned item);

/* ---- keeper_core_run.c ---- */

void keep_run_on(struct keeper_core *core);

/* A running item has failed: restart it, or fail the package. */
void keep_fault(struct keeper_core *core, unsigned item, const char *why);

/* Check now all items that a restart of this item relies on. */
void keep_check_before(struct keeper_core *core, unsigned item);

/* Is a script starting, with a resource after it that the item relies on? Then the script's
 * cmrunserv must not wait for the item, or each would wait for the other. */
bool keep_waits_for_script(const struct keeper_core *core, unsigned item);

/* The next item to promote, or else to demote; 0: none. */
unsigned keep_role_next(const struct keeper_core *core, bool promotes);

/* ---- keeper_core_halt.c ---- */

void keep_halt_begin(struct keeper_core *core);
void keep_halt_on(struct keeper_core *core);
void keep_stop(struct keeper_core *core, unsigned item);
void keep_stopped(struct keeper_core *core, unsigned item, enum keep_outcome outcome,
		  const char *why);

/* Only the first failure of a halt counts. */
void keep_halt_fail(struct keeper_core *core, bool is_late, const char *why);

/* Kill all processes of the package now, and ask none to stop any more. */
void keep_force(struct keeper_core *core);
void keep_halt_unforked(struct keeper_core *core, int64_t unforked_ms);
void keep_block(struct keeper_core *core);

/* Stuck items get one more try before the halt counts as blocked again. */
void keep_unblock(struct keeper_core *core);

/* ---- keeper_core_time.c ---- */

/* In each step: first while `now` is still the time of the last event, then before the event is
 * taken, and last after a halt has gone on. */
void keep_time_charge(struct keeper_core *core, const struct keep_event *event);
void keep_calls_prolong(struct keeper_core *core, const struct keep_event *event);
void keep_clearing_prolong(struct keeper_core *core, const struct keep_event *event);

/* Move the end of halt_script_timeout, if the package is halting. */
void keep_halt_prolong(struct keeper_core *core, int64_t ms);

/* Is a leased resource starting or stopping? No timeout of the package runs meanwhile. */
bool keep_awaits_clusterd(const struct keeper_core *core);

/* ---- keeper_core_status.c ---- */

[[gnu::format(printf, 2, 3)]] void keep_print(char text[KEEP_TEXT_BYTES], const char *fmt, ...);

#endif
