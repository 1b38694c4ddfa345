/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * address_core.h - decides when a floating address is renewed, for how long, and when it is announced (S5).
 *
 * Caller: cluster/addresses/held_io.c. No clock, no I/O, no allocation. base/timing_cluster.h has the proof.
 *
 * Ownership: the struct is the caller's, and zeros are a fresh one.
 */
#ifndef HOLDFAST_ADDRESS_CORE_H
#define HOLDFAST_ADDRESS_CORE_H

#include "base/mono.h"

#define ADDRESS_FOR_EVER UINT32_MAX

enum {
	ADDRESS_STEP_MS = 100
}; /* the caller steps at least as often as this, and with each lease */

struct address_core {
	mono_t expires;	   /* in the kernel */
	mono_t refresh_at; /* of one that lasts for ever */
	mono_t announce_at;
	unsigned announced;
	int is_removed, is_doubted, was_late;
};

struct address_out {
	uint32_t lifetime_s; /* not 0: put it into the kernel with this */
	int removes, announces;
};

/* `until` is s + A of the node's last lease, or MONO_NEVER. */
struct address_out address_core_step(struct address_core *core, mono_t now, mono_t until);

/* The kernel has answered so long after the step that gave a lifetime. That counts from when it arrived, and so may end
 * too late. The next step then gives one that fits, or removes the address. */
void address_core_answered(struct address_core *core, int64_t took_ms);

/* The kernel may not have what it was given. */
void address_core_doubt(struct address_core *core);

/* Neighbours may believe that the address is elsewhere. */
void address_core_announce(struct address_core *core);

#endif
