/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * addresses.h - the parts of clusterd that keep floating addresses in the kernel; see docs/internals/takeover.md.
 *
 * Callers: the files of this folder.
 *
 *	addresses_io.c (ops, lease; on the loop) --round--> held_io.c (the kernel; in a thread)
 *	     `--> connections_io.c (tells peers of clients, and wakes those of a lost node)
 *
 * Ownership: the round is the thread's while it runs, and the loop's in between.
 */
#ifndef HOLDFAST_ADDRESSES_H
#define HOLDFAST_ADDRESSES_H

#include "cluster/addresses/address_core.h"
#include "host/net/floating_io.h"

struct held {
	struct floating address;
	struct address_core core;
	enum floating_side side; /* FLOATING_SIDES: not known */
	struct lan lan;
	struct err why; /* the kernel has refused it */
	int must_go;
	int is_dropped, is_announced; /* in this round */
	int is_told_standby, is_told_refused, is_told_lapsed;
};

/* One visit to all addresses. */
struct round {
	const char *home;
	mono_t until;
	int drops_all;
	struct held *held;
	size_t count;
	/* The subnets of this machine, if they are wanted. */
	int wants_subnets, subnets_rc;
	struct subnet {
		char interface[IFNAMSIZ];
		int has_link;
	} *subnets;
	struct netlink_address *addresses; /* one for each */
	size_t subnets_count;
};

/* held_io.c. It may wait. */
void round_run(struct round *round);

/* connections_io.c, between two rounds. */
void connections_follow(const struct round *round);

#endif
