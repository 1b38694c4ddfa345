/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lapse_io.c - notices that a floating address was missing during the call of a program; see
 * docs/internals/takeover.md. Caller: loop_io.c.
 *
 * The kernel reports when it got each address. So a lapse shows even after the address is back, and
 * without asking clusterd.
 */
#include "failover/keeper/lapse_io.h"
#include "base/timing_cluster.h"
#include "failover/client/address_io.h"
#include "host/clock.h"

static struct {
	struct address_watch watch;
	bool is_waiting; /* the call has not begun, because an address is missing */
} items[KEEP_ITEMS];

/* Is it worth waiting for the addresses that are missing now? No lapse outlasts a lease. An address
 * that stays away longer is broken, and no later call waits for it. */
static bool is_lapse(const struct keeper *keeper, unsigned missing_count)
{
	static unsigned broken_count;
	static mono_t until; /* 0: only broken addresses are missing */

	if (!until.ns && missing_count > broken_count)
		until = address_patience_end(timing_lease_ms(keeper->conf->member_ms));
	if (missing_count > broken_count && mono_before(clock_now(), until))
		return true;
	broken_count = missing_count;
	until = (mono_t){};
	return false;
}

/* A halt waits for no address, and pre-scripts and storage need none. */
static bool is_watched(const struct keeper *keeper, const struct keeper_core *core, unsigned item)
{
	return item && core->items[item].call && !keeper->order.is_by_hand &&
	       core->run.phase != COPY_HALTING &&
	       keeper->package->resources[item - 1].kind > RESOURCE_ADDRESS;
}

void lapse_forget(unsigned item)
{
	items[item].watch.count = 0;
	items[item].is_waiting = false;
}

bool lapse_holds_up(const struct keeper *keeper, const struct keeper_core *core, unsigned item)
{
	items[item].is_waiting = is_watched(keeper, core, item) &&
				 is_lapse(keeper,
					  address_watch_begin(&items[item].watch, keeper->package));
	return items[item].is_waiting;
}

enum keep_lapse lapse_look(const struct keeper *keeper, const struct keeper_core *core,
			   unsigned item)
{
	if (!is_watched(keeper, core, item))
		return LAPSE_NONE;
	if (items[item].is_waiting)
		return LAPSE_AWAITED;
	if (core->traits[item].is_external &&
	    address_watch_has_lapse(&items[item].watch, keeper->package))
		return LAPSE_IN_CALL;
	return LAPSE_NONE;
}
