/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lapse_io.c - notices that a floating address was missing during a call; see docs/addresses.md. Caller: loop_io.c.
 *
 * The kernel tells when it got each address. So a lapse shows even after the address is back, and without clusterd.
 */
#include "failover/client/address_io.h"
#include "failover/keeper/keeper.h"
#include "host/clock.h"

enum { WAIT_MS = 10000 };

static struct {
	struct address_watch watch;
	mono_t wait_until; /* 0: its call does not wait */
} items[KEEP_ITEMS];

static int is_watched(const struct keeper *keeper, const struct keeper_core *core, unsigned item)
{
	const enum keep_call call = core->items[item].call;

	return item && !keeper->order.is_by_hand &&
	       keeper->package->resources[item - 1].kind > RESOURCE_ADDRESS &&
	       (call == CALL_START || call == CALL_CHECK || call == CALL_ATTACH);
}

void lapse_forget(unsigned item)
{
	items[item].watch.count = 0;
	items[item].wait_until.ns = 0;
}

int lapse_holds_up(const struct keeper *keeper, const struct keeper_core *core, unsigned item)
{
	if (!is_watched(keeper, core, item) ||
	    address_watch_begin(&items[item].watch, keeper->package)) {
		items[item].wait_until.ns = 0;
		return 0;
	}
	if (!items[item].wait_until.ns)
		items[item].wait_until = mono_add_ms(clock_now(), WAIT_MS);
	return mono_before(clock_now(), items[item].wait_until);
}

int lapse_is_seen(const struct keeper *keeper, const struct keeper_core *core, unsigned item)
{
	const enum resource_kind kind = keeper->package->resources[item - 1].kind;

	return (kind == RESOURCE_AGENT || kind == RESOURCE_UNIT) &&
	       is_watched(keeper, core, item) &&
	       (items[item].wait_until.ns ||
		address_watch_has_lapse(&items[item].watch, keeper->package));
}
