/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_core_fate.c - what has become of a holder, and by which proof; see lock_core.h.
 */
#include <string.h>

#include "base/crc32c.h"
#include "base/timing_peer.h"
#include "lockd/locks/lock_core_parts.h"
#include "reservations/pr_wire.h"

static uint32_t longer(uint32_t a_ms, uint32_t b_ms)
{
	return a_ms > b_ms ? a_ms : b_ms;
}

/* What have we seen of the silence of `former`, which is replaced now? */
static struct lock_silence silence_of(const struct lock_core *core, uint16_t node,
				      const struct lock_peer *former)
{
	const int has_ended = former->state == LOCK_PEER_DEAD || former->state == LOCK_PEER_LEFT;
	struct lock_silence silence = { .first = former->first,
					.last = former->incarnation,
					.from = core->now };

	/* Our heartbeat has waited for the owner that it found in our slot. */
	silence.is_lease_over = node == core->config.node || (has_ended && !former->undead);
	/* During a gap in our rounds it may have written heartbeats that are erased now. */
	if (former->state == LOCK_PEER_SUSPECT)
		silence.from = mono_before(former->changed_at, core->steady_from)
				       ? core->steady_from
				       : former->changed_at;
	return silence;
}

void lock_former_keep(struct lock_core *core, uint16_t node, const struct lock_peer *former,
		      uint32_t first)
{
	struct lock_former *kept = core->formers[node - 1];

	if (former->state == LOCK_PEER_NEVER || (first != 0 && first <= former->incarnation))
		return;
	core->silences[node - 1] = silence_of(core, node, former);
	if (former->state == LOCK_PEER_LEFT && !former->undead)
		return;
	/* Reboots with the same watchdog share an entry, so they push nothing out. */
	if (!kept->last || kept->watchdog_ms != former->watchdog_ms ||
	    kept->grain_ms != former->grain_ms) {
		memmove(kept + 1, kept, (LOCK_FORMERS_MAX - 1) * sizeof *kept);
		*kept = (struct lock_former){ .first = former->first ? former->first
								     : former->incarnation,
					      .watchdog_ms = former->watchdog_ms,
					      .grain_ms = former->grain_ms };
	}
	kept->last = former->incarnation;
	kept->lease_ms = longer(kept->lease_ms, former->lease_ms);
}

void lock_peers_see(struct lock_core *core, const struct lock_peer *peers)
{
	for (uint16_t i = 0; i < core->config.nodes_max; i++) {
		if (peers[i].state == LOCK_PEER_NEVER)
			continue;
		if (peers[i].incarnation != core->seen[i].incarnation) {
			lock_former_keep(core, i + 1, &core->seen[i], peers[i].first);
			core->seen_at[i] = core->now;
		}
		core->seen[i] = peers[i];
	}
}

void lock_core_term_see(struct lock_core *core, uint32_t slot, uint64_t term, mono_t now)
{
	if (core->terms_seen[slot].term != term)
		core->terms_seen[slot] = (struct lock_term_sight){ .term = term, .at = now };
}

/* Since when have we looked for the heartbeats of that term's holder? */
static mono_t sought_from(const struct lock_core *core, uint32_t slot, uint64_t term)
{
	const struct lock_term_sight *sight = &core->terms_seen[slot];

	if (sight->term != term)
		return core->now;
	return mono_before(sight->at, core->joined_at) ? core->joined_at : sight->at;
}

/* Is the term newer than the heartbeats that we have read? Our lease tells when our last good round began. */
static int is_ahead(const struct lock_core *core, const struct lock_term *term,
		    const struct lock_peer *peers, mono_t from)
{
	uint32_t known = 0;

	if (term->node == core->config.node)
		known = core->incarnation;
	else if (term->node <= core->config.nodes_max)
		known = peers[term->node - 1].incarnation;
	return term->incarnation > known &&
	       !mono_before(from, lock_lease_less(core, core->config.lease_ms));
}

/* A holder was last alive at `from`. When must its watchdog have reset it? */
static mono_t gone_at(const struct lock_core *core, const struct lock_term *term,
		      const struct lock_peer *peer, mono_t from)
{
	/* A later lockd may have adopted the term, under a longer lease. The watchdog may have changed too. */
	return mono_add_ms(from,
			   timing_peer_gone_ms(longer(term->lease_ms, peer->lease_ms),
					       longer(term->watchdog_ms, peer->watchdog_ms),
					       longer(term->grain_ms, peer->grain_ms),
					       core->config.drain_ms, core->config.drift_ppm));
}

/* Is the term's incarnation in first..incarnation? All of these are one holder. */
static int is_followed(const struct lock_term *term, uint32_t incarnation, uint32_t first)
{
	return term->incarnation == incarnation ||
	       (first != 0 && term->incarnation >= first && term->incarnation < incarnation);
}

int lock_term_is_ours(const struct lock_core *core, const struct lock_term *term)
{
	return term->node == core->config.node &&
	       (is_followed(term, core->incarnation, core->first) || lock_view_covers(core, term));
}

enum lock_peer_state lock_holder_state(const struct lock_core *core, const struct lock_term *said,
				       const struct lock_peer *peers)
{
	const struct lock_peer *peer = &peers[said->node - 1];

	if (said->node == core->config.node || said->node > core->config.nodes_max ||
	    peer->undead || !is_followed(said, peer->incarnation, peer->first))
		return LOCK_PEER_NEVER;
	return peer->state;
}

static int was_cut_off(const struct lock_term *term, const struct lock_peer *peer)
{
	return peer->off_last != 0 && is_followed(term, peer->off_last, peer->off_first);
}

/* A new incarnation has replaced the holder, no later than `from`. */
static enum lock_fate fate_replaced(const struct lock_core *core, const struct lock_term *term,
				    mono_t from, mono_t *at)
{
	const struct lock_config *own = &core->config;
	const struct lock_silence *silence = &core->silences[term->node - 1];
	const int is_seen = silence->last && is_followed(term, silence->last, silence->first);
	uint32_t lease_ms = term->lease_ms, watchdog_ms = term->watchdog_ms,
		 grain_ms = term->grain_ms;
	mono_t gone;

	if (term->watchdog_ms == 0)
		return LOCK_FATE_UNPROVABLE;
	for (size_t i = 0; i < LOCK_FORMERS_MAX; i++) {
		const struct lock_former *former = &core->formers[term->node - 1][i];

		if (!former->last || !is_followed(term, former->last, former->first))
			continue;
		if (former->watchdog_ms == 0)
			return LOCK_FATE_UNPROVABLE;
		lease_ms = longer(lease_ms, former->lease_ms);
		watchdog_ms = longer(watchdog_ms, former->watchdog_ms);
		grain_ms = longer(grain_ms, former->grain_ms);
	}
	*at = mono_add_ms(
		from, timing_peer_ended_ms(watchdog_ms, grain_ms, own->drain_ms, own->drift_ppm));
	/* A newcomer that found the slot erased has not waited for the holder's lease (S5). */
	gone = mono_add_ms(is_seen ? silence->from : from,
			   timing_peer_gone_ms(lease_ms, watchdog_ms, grain_ms, own->drain_ms,
					       own->drift_ppm));
	if (!(is_seen && silence->is_lease_over) && mono_before(*at, gone))
		*at = gone;
	return mono_reached(core->now, *at) ? LOCK_FATE_OVER : LOCK_FATE_PENDING;
}

/* The node's newest record is of that very incarnation, or of one that follows it. */
static enum lock_fate fate_seen(const struct lock_core *core, const struct lock_term *term,
				const struct lock_peer *peer, mono_t *at)
{
	if (peer->is_off)
		return LOCK_FATE_OVER;
	switch (peer->state) {
	case LOCK_PEER_DEAD:
	case LOCK_PEER_LEFT:
		if (!peer->undead)
			return LOCK_FATE_OVER;
		if (peer->watchdog_ms == 0)
			return LOCK_FATE_UNPROVABLE;
		/* Our own lease says that the disks were read within its length. */
		*at = mono_add_ms(gone_at(core, term, peer, peer->changed_at),
				  core->config.lease_ms);
		return mono_reached(core->now, *at) ? LOCK_FATE_OVER : LOCK_FATE_PENDING;
	case LOCK_PEER_SUSPECT:
		if (peer->watchdog_ms == 0)
			return LOCK_FATE_UNPROVABLE;
		/* The heartbeat's core says when, after reads that prove it. */
		*at = gone_at(core, term, peer, peer->changed_at);
		return LOCK_FATE_PENDING;
	case LOCK_PEER_ALIVE:
	case LOCK_PEER_NEVER:
		break;
	}
	return LOCK_FATE_ALIVE;
}

int lock_core_is_replaced(const struct lock_core *core, const struct lock_term *term,
			  const struct lock_peer *peers)
{
	const struct lock_peer *peer;

	if (term->node == core->config.node)
		return !lock_term_is_ours(core, term);
	if (term->node > core->config.nodes_max)
		return 0;
	peer = &peers[term->node - 1];
	return peer->state != LOCK_PEER_NEVER && peer->incarnation > term->incarnation &&
	       !is_followed(term, peer->incarnation, peer->first);
}

/* The fate of a holder if nobody ejects it. `from` is as sought_from() says. */
static enum lock_fate fate_of(const struct lock_core *core, const struct lock_term *term,
			      const struct lock_peer *peers, mono_t from, mono_t *at)
{
	const struct lock_config *own = &core->config;
	const struct lock_peer *peer;

	*at = MONO_NEVER;
	if (is_ahead(core, term, peers, from))
		return LOCK_FATE_ALIVE;
	if (term->node == own->node) {
		if (lock_term_is_ours(core, term))
			return LOCK_FATE_OURS;
		return fate_replaced(core, term, core->joined_at, at);
	}
	if (term->node > own->nodes_max)
		return LOCK_FATE_UNPROVABLE;
	peer = &peers[term->node - 1];
	if (peer->state != LOCK_PEER_NEVER && is_followed(term, peer->incarnation, peer->first))
		return fate_seen(core, term, peer, at);
	if (was_cut_off(term, peer))
		return LOCK_FATE_OVER;
	if (lock_core_is_replaced(core, term, peers))
		return fate_replaced(core, term, core->seen_at[term->node - 1], at);
	/* The disks have lost the heartbeat of the holder. If it lives, it writes another. */
	if (mono_reached(core->now, gone_at(core, term, peer, from)))
		return LOCK_FATE_UNPROVABLE;
	return LOCK_FATE_ALIVE;
}

/* From when on a silence that began at `from` is too long for a healthy holder. */
static mono_t overdue_at(const struct lock_core *core, const struct lock_term *term,
			 const struct lock_peer *peer, mono_t from)
{
	const uint32_t timeout_ms = longer(term->member_timeout_ms, core->config.member_timeout_ms);
	/* A later lockd may have adopted the term, with slower heartbeats. */
	const int64_t round_ms = peer->interval_ms + 2 * (int64_t)peer->io_timeout_ms;

	if (mono_before(from, core->steady_from))
		from = core->steady_from;
	return mono_add_ms(from, round_ms > timeout_ms ? round_ms : timeout_ms);
}

/* What proves that the holder is over. */
static enum lock_proof proof_of(const struct lock_core *core, const struct lock_term *term,
				const struct lock_peer *peers)
{
	const struct lock_peer *peer = &peers[term->node - 1];

	if (lock_term_is_ours(core, term))
		return LOCK_PROOF_RELEASE;
	if (term->node == core->config.node || !is_followed(term, peer->incarnation, peer->first))
		return was_cut_off(term, peer) ? LOCK_PROOF_POWER : LOCK_PROOF_WATCHDOG;
	if (peer->state == LOCK_PEER_LEFT && !peer->undead)
		return LOCK_PROOF_RELEASE;
	return peer->is_off ? LOCK_PROOF_POWER : LOCK_PROOF_WATCHDOG;
}

/* The first moment at which a silent or replaced holder may be ejected. */
static mono_t eject_at(const struct lock_core *core, const struct lock_term *term,
		       const struct lock_peer *peers, mono_t from)
{
	const struct lock_peer *peer = &peers[term->node - 1];

	if (term->node == core->config.node || lock_core_is_replaced(core, term, peers))
		return core->now;
	return overdue_at(core, term, peer,
			  is_followed(term, peer->incarnation, peer->first) ? peer->changed_at
									    : from);
}

uint64_t lock_term_writers(const struct lock_term *said)
{
	return said->owed | UINT64_C(1) << (said->node - 1);
}

static int is_dead_by_time(const struct lock_term *term, const struct lock_peer *peer)
{
	return peer->state == LOCK_PEER_DEAD && !peer->undead &&
	       is_followed(term, peer->incarnation, peer->first);
}

static int has_same_disks(const struct lock_guard_facts *guard, const struct lock_term *said)
{
	return lock_disks_same(said->guard, guard->digest);
}

uint16_t lock_key_term(uint64_t term)
{
	return (uint16_t)term ? (uint16_t)term : UINT16_MAX;
}

/* How many terms before `term` was a key of `key_term` made? Keys count modulo 2^16. */
static uint16_t key_age(uint16_t key_term, uint64_t term)
{
	return (uint16_t)(lock_key_term(term) - key_term);
}

/* A holder's key must be of that very term. That of an owed ejection may be as old as the term says. */
static int is_writers(const struct lock_guard_facts *guard, uint64_t key, uint64_t term,
		      const struct lock_term *said)
{
	const uint64_t earlier = said->kind == LOCK_HELD ? said->owed : lock_term_writers(said);
	const uint16_t node = pr_key_node(key), key_term = pr_key_incarnation(key);

	if (pr_key_cluster(key) != guard->key_cluster || node < 1 || node > NODES_MAX)
		return 0;
	if (node == said->node && pr_key_incarnation(key) == lock_key_term(term))
		return 1;
	if (!(earlier >> (node - 1) & 1))
		return 0;
	return !said->owed_from ||
	       (key_term && key_age(key_term, term) <= key_age(said->owed_from, term));
}

static int shows_writer(const struct lock_guard_facts *guard, unsigned d, uint64_t term,
			const struct lock_term *said)
{
	for (unsigned i = 0; i < guard->keys[d].count; i++)
		if (is_writers(guard, guard->keys[d].keys[i], term, said))
			return 1;
	return 0;
}

/* The earlier of two values of owed_from. */
static uint16_t from_earlier(uint16_t a, uint16_t b, uint64_t term)
{
	if (!a || !b)
		return 0;
	return key_age(a, term) > key_age(b, term) ? a : b;
}

/* A key gives way only to a later one. So the disks will show none that is older than those they show now. */
uint16_t lock_owed_from(const struct lock_guard_facts *guard, uint64_t term,
			const struct lock_term *said)
{
	uint16_t from = lock_key_term(term);

	for (unsigned d = 0; d < guard->disks; d++) {
		if (!shows_writer(guard, d, term, said))
			return said->owed_from;
		for (unsigned i = 0; i < guard->keys[d].count; i++) {
			const uint64_t key = guard->keys[d].keys[i];

			if (is_writers(guard, key, term, said))
				from = from_earlier(from, pr_key_incarnation(key), term);
		}
	}
	return from;
}

void lock_job_owe_own(const struct lock_core *core, struct lock_job *job)
{
	const uint16_t own = pr_key_incarnation(core->guards[job->guard - 1].key);

	job->value.owed_from = job->value.owed ? from_earlier(job->value.owed_from, own, job->term)
					       : own;
	job->value.owed |= UINT64_C(1) << (core->config.node - 1);
}

/* A copy of a disk may have its identifier and old keys, but none that came later (S12). For our own term we saw
 * them before. */
int lock_can_eject(const struct lock_core *core, const struct lock_guard_facts *guard,
		   uint64_t term, const struct lock_term *said)
{
	for (unsigned d = 0; d < guard->disks && !lock_term_is_ours(core, said); d++)
		if (!shows_writer(guard, d, term, said))
			return 0;
	return has_same_disks(guard, said);
}

struct lock_verdict lock_core_verdict(const struct lock_core *core, const struct lock_peer *peers,
				      const struct lock_guard_facts *guard, uint32_t slot,
				      uint64_t term, const struct lock_term *said)
{
	struct lock_verdict verdict = { .proof = LOCK_PROOF_WATCHDOG };
	const mono_t from = sought_from(core, slot, term);
	const enum lock_fate fate = fate_of(core, said, peers, from, &verdict.at);

	if (said->kind == LOCK_DETACHED)
		return (struct lock_verdict){ .fate = LOCK_FATE_UNPROVABLE,
					      .at = MONO_NEVER,
					      .proof = LOCK_PROOF_OPERATOR };
	/* Without clusterd only a heartbeat shows that a member lives. */
	if (said->epoch && (core->config.is_clustered || !is_ahead(core, said, peers, from)))
		return lock_view_verdict(core, peers, guard, slot, term, said);
	verdict.fate = fate;
	if (lock_can_eject(core, guard, term, said) && (fate != LOCK_FATE_OURS || said->owed)) {
		verdict.proof = LOCK_PROOF_RESERVATION;
		if (fate != LOCK_FATE_PENDING && fate != LOCK_FATE_UNPROVABLE)
			return verdict;
		verdict.at = eject_at(core, said, peers, from);
		verdict.fate = mono_reached(core->now, verdict.at) ? LOCK_FATE_OVER
								   : LOCK_FATE_PENDING;
		return verdict;
	}
	if (fate == LOCK_FATE_OVER || fate == LOCK_FATE_OURS)
		verdict.proof = proof_of(core, said, peers);
	if (!said->owed)
		return verdict;
	if (said->kind == LOCK_HELD &&
	    (fate == LOCK_FATE_ALIVE || lock_term_is_held_here(core, slot, term)))
		return verdict;
	/* The target may have lost all keys. Time covers the holders before too, for they fell silent earlier. */
	if (said->kind == LOCK_HELD && has_same_disks(guard, said) &&
	    (verdict.proof == LOCK_PROOF_WATCHDOG ||
	     (verdict.proof == LOCK_PROOF_POWER && is_dead_by_time(said, &peers[said->node - 1]))))
		return verdict;
	return (struct lock_verdict){ .fate = LOCK_FATE_UNPROVABLE,
				      .at = MONO_NEVER,
				      .proof = LOCK_PROOF_WATCHDOG };
}

uint32_t lock_name_slot(const char *name, uint32_t slots)
{
	return crc32c(name, strlen(name)) % slots;
}

const char *lock_why_word(enum lock_why why)
{
	static const char *const words[] = { "none", "lease", "broken", "stop", "dying",
					     "gone", "taken", "guard",	"view" };

	return (size_t)why < sizeof words / sizeof words[0] ? words[why] : "?";
}

const char *lock_fate_word(enum lock_fate fate)
{
	static const char *const words[] = { "ours", "alive", "pending", "unprovable", "over" };

	return (size_t)fate < sizeof words / sizeof words[0] ? words[fate] : "?";
}
