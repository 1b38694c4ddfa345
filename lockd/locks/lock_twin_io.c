/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_twin_io.c - finds a twin: a data disk that has the identifier of the holder's, and is another (S12). See lock_io.h.
 *
 * At a takeover a twin looks like a target that has lost its keys. So a standby must tell them apart before:
 *  1. A disk that has shown a key of another node is shared. That settles it for as long as this lockd runs.
 *  2. A take ends within the guard's patience. It leaves the holder's key on each disk, or the term ends.
 *  3. So any other disk is a twin, once a living node has held the same term for longer than that.
 * A target may lose its keys before we have seen one, while the holder cannot reach it. That passes for a twin, which is safe.
 */
#include <string.h>

#include "host/clock.h"
#include "lockd/locks/lock_io.h"

enum { READ_EVERY_MS = 2000 };

static const struct lock_guard_facts *facts_of(const struct lock_guard *link)
{
	return &link->locks->guard_facts[link - link->locks->guards];
}

/* Step 1. Returns the disks for which it has not happened; bit d: disk d. An operator who takes the disks by hand vouches for them. */
static uint32_t disks_in_doubt(struct lock_guard *link)
{
	const uint64_t others = ~(UINT64_C(1) << (link->locks->lockd->options.node - 1));
	uint32_t reserving = 0;

	for (unsigned d = 0; d < link->guard->units_count; d++) {
		const struct pr_facts *facts = pr_io_facts(link->guard->units[d].io);

		reserving |= (uint32_t)(facts->reserves == 1) << d;
		if (lock_guard_registered(link->guard, facts) & others ||
		    facts_of(link)->is_by_hand)
			link->twins.shared |= UINT32_C(1) << d;
	}
	link->twins.found &= ~link->twins.shared;
	return reserving & ~link->twins.shared;
}

static int must_show_key(const struct lock_guard *link, const struct lock_term *said)
{
	return said && said->kind == LOCK_HELD && facts_of(link)->is_ready &&
	       lock_disks_same(lock_term_disks(said), facts_of(link)->reserving) &&
	       lock_holder_state(&link->locks->core, said, link->locks->peers) == LOCK_PEER_ALIVE;
}

/* Step 2, with time for us to read the keys, and to see the holder fall silent. */
static int64_t key_due_ms(const struct lock_guard *link)
{
	const struct guard_config *config = &link->guard->core.config;

	return (int64_t)config->patience_ms + config->drain_ms +
	       link->locks->core.config.member_timeout_ms;
}

static void term_read(uint64_t token, const struct lock_slot_answer *answer, void *context)
{
	const struct lock_term *said = answer->rc == 0 && answer->term ? answer->told : NULL;
	struct lock_guard *link = context;
	struct lock_twins *twins = &link->twins;
	const mono_t now = clock_now();

	(void)token;
	twins->read_at = mono_add_ms(now, READ_EVERY_MS);
	if (said && strcmp(said->name, link->guard->lock) != 0) {
		twins->passed++;
	} else if (!must_show_key(link, said)) {
		twins->term = 0;
	} else if (twins->term != answer->term) {
		twins->term = answer->term;
		twins->key_due = mono_add_ms(now, key_due_ms(link));
	} else if (mono_reached(now, twins->key_due)) {
		twins->found = disks_in_doubt(link);
	}
}

void lock_twins_look(struct lock_guard *link)
{
	const struct lock_core *core = &link->locks->core;
	struct lock_twins *twins = &link->twins;
	uint32_t slot;

	if (!core->config.is_clustered || !core->incarnation ||
	    disks_in_doubt(link) == twins->found || link->job ||
	    twins->passed >= core->config.slots || !mono_reached(clock_now(), twins->read_at))
		return;
	slot = lock_name_slot(link->guard->lock, core->config.slots) + twins->passed;
	twins->read_at = MONO_NEVER;
	lock_slot_read(link->locks->slots, slot % core->config.slots, 0, term_read, link);
}

int lock_twin_check(const struct lock_guard *link, unsigned disk, struct err *err)
{
	if (!(link->twins.found >> disk & 1))
		return 0;
	return err_set(err, RC_CONFIG,
		       "let it lead to the same disk on all nodes, and restart lockd",
		       "%s: has not shown the key of a living holder, so it is another disk with "
		       "the same identifier",
		       pr_io_facts(link->guard->units[disk].io)->name);
}
