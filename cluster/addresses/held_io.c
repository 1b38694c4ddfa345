/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * held_io.c - carries out what address_core.h decides, in the thread; see addresses.h.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/addresses/addresses.h"
#include "host/clock.h"

static_assert(ADDRESS_FOR_EVER == NETLINK_FOR_EVER, "one number");

static void held_remove(struct held *it)
{
	it->why.rc = 0;
	for (unsigned side = 0; side < FLOATING_SIDES; side++)
		if (floating_remove(&it->address, side, &it->why))
			address_core_doubt(&it->core);
}

static void held_put(const struct round *round, struct held *it, enum floating_side side,
		     uint32_t lifetime_s)
{
	it->why.rc = 0;
	if (floating_put(&it->address, side, it->lan.device, lifetime_s, &it->why) ||
	    (side != it->side && floating_remove(&it->address, !side, &it->why)))
		address_core_doubt(&it->core);
	else
		it->side = side;
	/* S6: the lifetime counts from when the kernel got it. This thread may have stood still before. */
	if (mono_reached(clock_now(), round->until)) {
		held_remove(it);
		it->is_announced = 0;
	}
}

static void held_step(const struct round *round, struct held *it, enum floating_side side,
		      const struct lan *lan)
{
	const mono_t now = clock_now();
	struct address_out out;

	if (lan->device != it->lan.device || lan->has_link != it->lan.has_link ||
	    memcmp(lan->mac, it->lan.mac, IP_MAC_BYTES) != 0) {
		address_core_doubt(&it->core);
		address_core_announce(&it->core);
	}
	it->lan = *lan;
	out = address_core_step(&it->core, now, round->until);
	it->is_announced = out.announces;
	if (out.removes)
		held_remove(it);
	if (out.lifetime_s) {
		held_put(round, it, side, out.lifetime_s);
		address_core_answered(&it->core, mono_diff_ms(now, clock_now()));
	}
	if (it->is_announced)
		lan_announce(lan, &it->address.ip);
}

static void subnets_look(struct round *round)
{
	free(round->addresses);
	free(round->subnets);
	round->subnets_rc = netlink_addresses(&round->addresses, &round->subnets_count);
	round->subnets = calloc(round->subnets_count + 1, sizeof *round->subnets);
	if (!round->subnets) {
		round->subnets_rc = -ENOMEM;
		return;
	}
	for (size_t i = 0; i < round->subnets_count; i++) {
		struct subnet *it = &round->subnets[i];

		it->has_link = !round->addresses[i].is_floating &&
			       if_indextoname(round->addresses[i].device, it->interface) &&
			       floating_look(round->home, it->interface).has_link;
	}
}

void round_run(struct round *round)
{
	enum floating_side side = FLOATING_PRIMARY;
	struct lan lan = { 0 };

	for (size_t i = 0; i < round->count; i++) {
		struct held *it = &round->held[i];

		if (round->drops_all || it->must_go) {
			held_remove(it);
			it->is_dropped = !it->why.rc;
			continue;
		}
		/* Most have the interfaces of the one before. */
		if (i == 0 || it[-1].must_go ||
		    memcmp(it->address.interfaces, it[-1].address.interfaces,
			   sizeof it->address.interfaces) != 0)
			side = floating_choose(round->home, &it->address, &lan);
		held_step(round, it, side, &lan);
	}
	if (round->wants_subnets)
		subnets_look(round);
}
