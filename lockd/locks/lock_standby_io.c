/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_standby_io.c - would this node be refused a lock that another member holds (S12)? See lock_io.h.
 *
 * Under clusterd a standby reads the term of each guarded lock now and then. So the planner stops no package for a move
 * that must fail. This is only a forecast: each take checks the disks itself (lock_core_view.h).
 * It ends with the holder's membership. A takeover is then tried, and its refusal says what to do.
 */
#include <string.h>

#include "host/clock.h"
#include "lockd/locks/lock_io.h"

/* Between two reads. A new holder also has so long to set its first key. */
enum { LOOK_MS = 2000 };

static void slot_read(uint64_t passed, const struct lock_slot_answer *answer, void *context)
{
	struct lock_guard *link = context;
	struct lock_standby *standby = &link->standby;
	const uint32_t slots = link->locks->core.config.slots;
	const int is_other = answer->told && strcmp(answer->told->name, link->guard->lock) != 0;

	if (is_other && ++passed < slots) {
		standby->slot = (standby->slot + 1) % slots;
		lock_slot_read(link->locks->slots, standby->slot, passed, slot_read, link);
		return;
	}
	standby->reading_in = 0;
	standby->look_at = mono_add_ms(clock_now(), LOOK_MS);
	if (!answer->told || is_other) {
		standby->term = 0;
	} else if (standby->term != answer->term) {
		standby->term = answer->term;
		standby->said = *answer->told;
		standby->seen_at = clock_now();
	}
}

void lock_standbys_look(struct lockd_locks *locks, mono_t now)
{
	const struct lock_core *core = &locks->core;

	if (!core->config.is_clustered || !core->incarnation || core->stopping ||
	    mono_reached(now, core->view.until))
		return;
	for (unsigned g = 0; g < locks->guards_count; g++) {
		struct lock_guard *link = &locks->guards[g];
		struct lock_standby *standby = &link->standby;

		if (link->job)
			standby->term = 0;
		if (link->job || standby->reading_in == core->incarnation ||
		    mono_before(now, standby->look_at))
			continue;
		if (!standby->term)
			standby->slot = lock_name_slot(link->guard->lock, core->config.slots);
		standby->reading_in = core->incarnation;
		lock_slot_read(locks->slots, standby->slot, 0, slot_read, link);
	}
}

int lock_standby_is_misled(const struct lockd_locks *locks, unsigned g)
{
	const struct lock_standby *standby = &locks->guards[g].standby;
	const struct lock_guard_facts *guard = &locks->guard_facts[g];
	const struct lock_view *view = &locks->core.view;
	const uint32_t digest = lock_term_disks(&standby->said);

	if (!standby->term || locks->guards[g].job || standby->said.kind != LOCK_HELD ||
	    standby->said.node == locks->core.config.node ||
	    !((view->members & ~view->lost) >> (standby->said.node - 1) & 1))
		return 0;
	return lock_ids_differ(guard, digest) ||
	       (lock_key_lacks(guard, digest, standby->said.key_from) &&
		mono_reached(guard->keys_at, mono_add_ms(standby->seen_at, LOOK_MS)));
}
