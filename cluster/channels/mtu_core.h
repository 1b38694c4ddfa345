/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * mtu_core.h - decides whether the path to one peer drops large packets, and finds the size that still passes.
 *
 * Caller: mtu_io.c, with one core for each peer and subnet. Sizes are those of whole IP packets.
 *
 * A search begins with one probe of the full size, and ends if that is answered. Otherwise each round probes the full
 * size again, the largest size answered so far, and that size plus 1, 2, 4 ... bytes. Only a peer that answers small
 * probes is blamed for the large ones, so a firewall that drops all probes raises no alarm.
 *
 * Ownership: the struct is the caller's; zeros are a fresh one. Pure: no I/O, no clock, no allocation.
 */
#ifndef HOLDFAST_MTU_CORE_H
#define HOLDFAST_MTU_CORE_H

#include "base/mono.h"

constexpr unsigned MTU_SMALLEST = 68;
constexpr unsigned MTU_LARGEST = 9216;
constexpr unsigned MTU_PROBES_MAX = 18; /* of one round */
constexpr int MTU_ROUND_MS = 250;	/* at least */
constexpr int MTU_PAUSE_MS = 3000;	/* between searches */

struct mtu_core {
	unsigned mtu;  /* the result of the last search; 0: no fault was found */
	unsigned full; /* the size that should pass */
	/* Of the search that is under way. */
	unsigned rounds, idle_rounds; /* all, and the latest in which `passed` did not grow */
	unsigned passed;
	mono_t due_at;
};

/* A probe of that size was answered. */
void mtu_core_answer(struct mtu_core *core, unsigned bytes);

/* Begin the next round, once due_at is reached. Returns the number of probes to send. */
unsigned mtu_core_round(struct mtu_core *core, mono_t now, unsigned full,
			unsigned probes[MTU_PROBES_MAX]);

#endif
