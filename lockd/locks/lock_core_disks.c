/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_core_disks.c - are this node's data disks those of the last term (S12)? See "The same disks" in lock_core_view.h.
 */
#include "lockd/locks/lock_core_parts.h"
#include "reservations/pr_wire.h"

const struct lock_guard_facts *lock_guard_facts(const struct lock_core *core, unsigned guard)
{
	static const struct lock_guard_facts none = { .is_ready = 1 };

	return guard ? &core->guards[guard - 1] : &none;
}

/* ---- by their identifiers ---- */

int lock_urls_mislead(const struct lock_guard_facts *guard, uint32_t digest)
{
	return lock_urls_same(digest, guard->seen) && !lock_disks_same(digest, guard->seen) &&
	       !lock_disks_same(digest, guard->reserving);
}

int lock_ids_differ(const struct lock_guard_facts *guard, uint32_t digest)
{
	return guard->is_ready && !guard->is_handed && lock_urls_mislead(guard, digest);
}

int lock_urls_differ(const struct lock_guard_facts *guard, const struct lock_term *said)
{
	const uint32_t digest = said->guard ?: said->known;

	if (guard->is_handed)
		return 0;
	if (digest)
		return !lock_urls_same(digest, guard->seen);
	/* A break and an ejection may name no disks although there are some. */
	return guard->reserving && said->kind != LOCK_BROKEN && !said->is_fence;
}

int lock_job_has_other_ids(const struct lock_core *core, const struct lock_job *job)
{
	return core->config.is_clustered &&
	       lock_ids_differ(lock_guard_facts(core, job->named_guard), job->last_guard);
}

/* ---- by their keys ---- */

/* Keys count their terms modulo 2^16. */
static int is_before(uint16_t a, uint16_t b)
{
	return (uint16_t)(a - b) > INT16_MAX;
}

/* A take by hand sets 0, and its release the highest number. Such a key counts as one of the term `due`. */
static uint16_t term_of(uint64_t key, uint16_t due)
{
	const uint16_t term = pr_key_incarnation(key);

	return term == 0 || term == UINT16_MAX ? due : term;
}

/* The term of the oldest key that the disks show, of those from `due` on. 0: one of them shows none. */
static uint16_t key_oldest(const struct lock_guard_facts *guard, uint16_t due)
{
	uint16_t oldest = 0;

	for (unsigned d = 0; d < guard->disks; d++) {
		int is_shown = 0;

		if (!(guard->keyed >> d & 1))
			continue;
		for (unsigned i = 0; i < guard->keys[d].count; i++) {
			const uint64_t key = guard->keys[d].keys[i];
			const uint16_t term = term_of(key, due);

			if (pr_key_cluster(key) != guard->key_cluster || is_before(term, due))
				continue;
			is_shown = 1;
			if (!oldest || is_before(term, oldest))
				oldest = term;
		}
		if (!is_shown)
			return 0;
	}
	return oldest;
}

/* 0: these disks are believed without a key. */
static uint16_t key_due(const struct lock_guard_facts *guard, uint32_t digest, uint16_t key_from)
{
	return !guard->is_handed && lock_urls_same(digest, guard->seen) ? key_from : 0;
}

/* The term says which disks reserve. A copy that cannot has no key either. */
int lock_key_lacks(const struct lock_guard_facts *guard, uint32_t digest, uint16_t key_from)
{
	const uint16_t due = key_due(guard, digest, key_from);

	if (!guard->needs_keys || !guard->is_ready || !due || lock_urls_mislead(guard, digest))
		return 0;
	return !lock_disks_same(digest, guard->reserving) || !key_oldest(guard, due);
}

static int lacks_key(const struct lock_core *core, const struct lock_job *job)
{
	return lock_key_lacks(lock_guard_facts(core, job->named_guard), job->last_guard,
			      job->last_key_from);
}

int lock_job_awaits_key(const struct lock_core *core, const struct lock_job *job)
{
	return lacks_key(core, job) &&
	       mono_before(lock_guard_facts(core, job->named_guard)->keys_at,
			   core->terms_seen[job->slot].at);
}

/* ---- both ---- */

int lock_job_is_misled(const struct lock_core *core, const struct lock_job *job)
{
	return lock_job_has_other_ids(core, job) || lacks_key(core, job);
}

void lock_job_name_disks(const struct lock_core *core, struct lock_job *job)
{
	const struct lock_guard_facts *guard = lock_guard_facts(core, job->guard);
	const uint16_t due = key_due(guard, job->last_guard, job->last_key_from);
	struct lock_term *value = &job->value;

	/* A break forgets only what is in the way. */
	if (job->is_break) {
		value->known = lock_job_has_other_ids(core, job) ? 0 : job->last_guard;
		value->key_from = lock_job_is_misled(core, job) ? 0 : job->last_key_from;
		return;
	}
	value->guard = guard->digest;
	value->known = guard->digest ? 0 : guard->reserving;
	value->is_unused = job->victim && core->config.is_clustered &&
			   !lock_urls_same(job->last_guard, guard->seen);
	job->is_first_key = 0;
	if (!guard->keyed) {
		value->key_from = 0;
	} else if (due) {
		value->key_from = key_oldest(guard, due) ?: due;
	} else if (job->victim) {
		value->key_from = lock_urls_same(job->last_guard, guard->seen) ? job->last_key_from
									       : 0;
	} else if (guard->keeps_key) {
		value->key_from = pr_key_incarnation(guard->key);
	} else {
		value->key_from = lock_key_term(job->term);
		job->is_first_key = !guard->is_handed;
	}
}
