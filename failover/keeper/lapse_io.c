/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lapse_io.c - notices that a floating address was missing during a call; see docs/internals/takeover.md. Caller: loop_io.c.
 *
 * The kernel tells when it got each address. So a lapse shows even after the address is back, and without clusterd.
 */
#include "base/timing_cluster.h"
#include "failover/client/address_io.h"
#include "failover/keeper/keeper.h"
#include "host/clock.h"

static struct {
	struct address_watch watch;
	int is_waiting;
} items[KEEP_ITEMS];

/* No lapse outlasts a lease. An address that does is broken, and nothing waits for it. */
static int is_lapse(const struct keeper *keeper, unsigned missing)
{
	static unsigned broken;
	static mono_t until; /* 0: no other is missing */

	/* MEMBER_TIMEOUT may have been raised since the keeper has read it. */
	if (!until.ns && missing > broken)
		until = address_patience_end(timing_lease_ms(keeper->conf->member_ms));
	if (missing > broken && mono_before(clock_now(), until))
		return 1;
	broken = missing;
	until.ns = 0;
	return 0;
}

/* A halt waits for nothing. */
static int is_watched(const struct keeper *keeper, const struct keeper_core *core, unsigned item)
{
	return item && core->items[item].call && !keeper->order.is_by_hand &&
	       core->run.phase != COPY_HALTING &&
	       keeper->package->resources[item - 1].kind > RESOURCE_ADDRESS;
}

void lapse_forget(unsigned item)
{
	items[item].watch.count = 0;
	items[item].is_waiting = 0;
}

int lapse_holds_up(const struct keeper *keeper, const struct keeper_core *core, unsigned item)
{
	items[item].is_waiting = is_watched(keeper, core, item) &&
				 is_lapse(keeper,
					  address_watch_begin(&items[item].watch, keeper->package));
	return items[item].is_waiting;
}

enum keep_lapse lapse_look(const struct keeper *keeper, const struct keeper_core *core,
			   unsigned item)
{
	const enum resource_kind kind = keeper->package->resources[item - 1].kind;

	if (!is_watched(keeper, core, item))
		return LAPSE_NONE;
	if (items[item].is_waiting)
		return LAPSE_AWAITED;
	if ((kind == RESOURCE_AGENT || kind == RESOURCE_UNIT) &&
	    address_watch_has_lapse(&items[item].watch, keeper->package))
		return LAPSE_IN_CALL;
	return LAPSE_NONE;
}
