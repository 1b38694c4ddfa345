/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * keeper_core_parts.h - what the files of the keeper's core share. Nobody else includes it.
 */
#ifndef HOLDFAST_KEEPER_CORE_PARTS_H
#define HOLDFAST_KEEPER_CORE_PARTS_H

#include "base/timing.h"
#include "failover/keeper/keeper_core.h"

enum {
	KEEP_KILL_MS = 10000, /* for killed processes to end */
	KEEP_DEVICE_MS =
		TIMING_DEVICE_MS, /* for a call on an address or a disk; for lockd's answer */
	KEEP_AGAIN_MS = 3000,	  /* before what has failed for good is tried once more */
};

#define KEEP_NAME(core, item) keep_name(core, item, (char[KEEP_TEXT_BYTES]){ 0 })

static inline const struct resource *keep_resource(const struct keeper_core *core, unsigned item)
{
	return &core->package->resources[item - 1];
}

static inline enum resource_kind keep_kind(const struct keeper_core *core, unsigned item)
{
	return item ? keep_resource(core, item)->kind : RESOURCE_KINDS;
}

static inline int kind_is_script(enum resource_kind kind)
{
	return kind == RESOURCE_PRE_SCRIPT || kind == RESOURCE_SCRIPT;
}

static inline int kind_is_device(enum resource_kind kind)
{
	return kind >= RESOURCE_VOLUMES && kind <= RESOURCE_ADDRESS;
}

static inline mono_t keep_after(const struct keeper_core *core, uint32_t ms)
{
	return ms == UINT32_MAX ? MONO_NEVER : mono_add_ms(core->now, ms);
}

/* Has the moment come? If not, the core wakes then. */
int keep_is_due(struct keeper_core *core, mono_t when);
void keep_word(char text[KEEP_TEXT_BYTES], const char *fmt, ...)
	__attribute__((format(printf, 2, 3)));
void keep_act(struct keeper_core *core, enum keep_act act, unsigned item);
void keep_call(struct keeper_core *core, unsigned item, enum keep_call call);
void keep_cancel(struct keeper_core *core, unsigned item);

/* Is an address being started or stopped? That waits for clusterd and for the network, so no timeout of the package runs. */
int keep_awaits_address(const struct keeper_core *core);

/* Of a call that begins now; of any wait for an address. */
mono_t keep_call_deadline(const struct keeper_core *core, unsigned item, enum keep_call call);
mono_t keep_address_deadline(const struct keeper_core *core);

/* keeper_core_time.c. In each step: while `now` is still that of the last event; before the event is taken; after a halt has gone on. */
void keep_time_charge(struct keeper_core *core, const struct keep_event *event);
void keep_calls_prolong(struct keeper_core *core, const struct keep_event *event);
void keep_clearing_prolong(struct keeper_core *core, const struct keep_event *event);

/* keeper_core_run.c */
void keep_run_on(struct keeper_core *core);
void keep_started(struct keeper_core *core, unsigned item, enum keep_outcome outcome,
		  const char *why);
int keep_has_roles(const struct keeper_core *core, unsigned item);
void keep_check_before(struct keeper_core *core, unsigned item);

/* Has anything been started that has not stopped since? */
int keep_has_begun(const struct keeper_core *core);

/* Is a script starting, and behind it a file system, an agent or a unit that the item needs?
 * Then that script must not wait for the item. */
int keep_waits_for_script(const struct keeper_core *core, unsigned item);
void keep_fault(struct keeper_core *core, unsigned item, const char *why);
void keep_fail(struct keeper_core *core, unsigned item, enum failure failure, const char *why);

/* keeper_core_halt.c */
void keep_halt_begin(struct keeper_core *core);
void keep_halt_on(struct keeper_core *core);
void keep_stop(struct keeper_core *core, unsigned item);

/* Move the end of a halt that is under way. */
void keep_halt_prolong(struct keeper_core *core, int64_t ms);
void keep_stopped(struct keeper_core *core, unsigned item, enum keep_outcome outcome,
		  const char *why);
void keep_roughen(struct keeper_core *core);
void keep_halt_unforked(struct keeper_core *core, int64_t ms);
void keep_block(struct keeper_core *core);
/* What is stuck gets one more try before the halt counts as blocked. */
void keep_unblock(struct keeper_core *core);

/* Has an address before it been deferred, and not come yet? */
int keep_is_ahead(const struct keeper_core *core, unsigned item);

/* Is it an agent that is known to have another daemon start a guest or a container? */
int keep_asks_a_daemon(const struct keeper_core *core, unsigned item);

/* The failed start of such an agent may leave what no stop can see. The package fails, and starts nowhere until the admin says so. */
void keep_start_left(struct keeper_core *core, unsigned item, const char *how);

#endif
