/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * off_core.h - decides whether a proven power cut has ended another node (S5).
 *
 * Caller: lockd_off_io.c. A fence device proves that an outlet is off. It cannot prove that the
 * outlet feeds the right machine. So the shared disks must agree before a lock passes on:
 *
 *  1. The proof names the incarnation that was known before the cut. It says nothing about a later
 *     one, which may run on the machine after it was switched on again.
 *  2. A heartbeat that was sent before the cut lands within the node's I/O timeout, and our next
 *     round reads it. The sum of both is the grace. A record that appears later voids the proof.
 *  3. A majority of the disks was read after the grace and the drain. So the node's last writes have
 *     landed, and no heartbeat was missed.
 *  4. These reads also show that the node's lease is over (`silent` in base/timing_peer.h). So a
 *     node that still has power and was only slow cannot go on under its locks.
 *  5. A proof is void for a node that has a copy: the cut may have hit only one of the two (S12).
 *  6. After a void proof the caller takes no other for that node. It would come from the same wrong outlet.
 *  7. A confirmed proof still holds for its own boot after the node has booted again. It is dropped if
 *     the next incarnation continues that boot, for then the machine was never off.
 *
 * All moments are of this machine's CLOCK_BOOTTIME. Pure; the memory is the caller's.
 */
#ifndef HOLDFAST_OFF_CORE_H
#define HOLDFAST_OFF_CORE_H

#include "base/mono.h"

struct off_proof {
	uint32_t incarnation; /* 0: there is no proof */
	mono_t told_at;	      /* the power was off before this moment */
};

struct off_facts {
	/* From the node's newest heartbeat. */
	uint32_t incarnation, first, lease_ms, io_timeout_ms;
	mono_t changed_at; /* our first sight of it */
	int has_copy;	   /* two machines wrote its slot, or it wrote after its end */
	/* Our own. */
	mono_t read_at; /* its slot was read on a majority of the disks since then */
	uint32_t round_ms, drain_ms, drift_ppm; /* round_ms: the longest time between two reads */
};

enum off_verdict { OFF_NONE, OFF_CHECKING, OFF_CONFIRMED, OFF_VOID };

enum off_verdict off_judge(const struct off_proof *proof, const struct off_facts *facts);

/* Incarnations of one node, both ends included. Zeros: none. */
struct off_range {
	uint32_t first, last;
};

struct off_memory {
	struct off_range confirmed; /* the newest boot, while its proof is confirmed */
	struct off_range ended;	    /* the latest earlier boots that were confirmed off */
};

/* Step 7. Call it with every verdict. */
void off_remember(struct off_memory *memory, enum off_verdict verdict,
		  const struct off_facts *facts);

#endif
