/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_core_view.c - which lease counts, and what a view says of a holder; see lock_core_view.h.
 */
#include <string.h>

#include "lockd/locks/lock_core_parts.h"

static int set_has(uint64_t nodes, uint16_t node)
{
	return (nodes >> (node - 1) & 1) != 0;
}

/* ---- this node ---- */

int lock_view_admits(const struct lock_core *core)
{
	return core->view.since &&
	       set_has(core->view.members & ~core->view.lost, core->config.node);
}

int lock_view_covers(const struct lock_core *core, const struct lock_term *term)
{
	return lock_view_admits(core) && term->epoch >= core->view.since &&
	       term->epoch <= core->view.epoch;
}

/* A claim writes to the disks, so it needs their lease too. */
mono_t lock_start_until(const struct lock_core *core)
{
	if (!core->config.is_clustered)
		return lock_lease_less(core, core->config.term_left_ms);
	return core->view.must_stop ? core->now : mono_min(core->view.until, core->lease_until);
}

struct lock_lease lock_core_lease(const struct lock_core *core)
{
	if (core->config.is_clustered)
		return (struct lock_lease){ core->view.stop_by, core->view.stop_ms,
					    core->view.stop_ms / 2 };
	return (struct lock_lease){ core->lease_until, core->config.term_left_ms,
				    core->config.kill_left_ms };
}

mono_t lock_end_at(const struct lock_core *core, const struct lock_job *job)
{
	if (!core->config.is_clustered)
		return lock_lease_less(core, core->config.term_left_ms);
	if (job->is_package) /* H4: packaged ends it. */
		return MONO_NEVER;
	if (core->view.must_stop)
		return core->now;
	return mono_add_ms(core->view.stop_by, -(int64_t)core->view.stop_ms);
}

mono_t lock_kill_at(const struct lock_core *core, const struct lock_job *job)
{
	if (!core->config.is_clustered)
		return lock_lease_less(core, core->config.kill_left_ms);
	/* H2. A node that was evicted has the rest of its lease, but none of the next. */
	if (!core->view.must_stop && !lock_view_covers(core, &job->value))
		return core->now;
	if (job->is_package) /* H4: its lock is not lost. */
		return MONO_NEVER;
	return mono_add_ms(core->view.stop_by, -(int64_t)lock_core_lease(core).kill_left_ms);
}

enum lock_gate lock_view_gate(const struct lock_core *core, const struct lock_job *job)
{
	if (!core->config.is_clustered)
		return LOCK_GATE_OPEN;
	if (core->view.epoch < job->epoch_least)
		return LOCK_GATE_SOON;
	if (job->is_break || job->victim)
		return LOCK_GATE_OPEN;
	/* A paused node keeps what it runs, so also what it has detached. */
	if (!lock_view_admits(core) || (core->view.is_closed && !lock_job_is_detached(core, job)))
		return LOCK_GATE_SHUT;
	return core->view.is_attached ? LOCK_GATE_OPEN : LOCK_GATE_SOON;
}

void lock_view_take(struct lock_core *core, const struct lock_view *view)
{
	const struct lock_view *old = &core->view;
	const int is_news = view->epoch != old->epoch || view->is_attached != old->is_attached ||
			    view->is_closed != old->is_closed ||
			    mono_reached(core->now, old->until) ||
			    memcmp(view->proven_in, old->proven_in, sizeof old->proven_in) != 0;

	/* Another machine may have been this node meanwhile. */
	if (view->since != old->since) {
		memset(core->is_swept, 0, sizeof core->is_swept);
		core->sweep_slot %= core->config.slots;
	}
	core->view = *view;
	for (size_t i = 0; is_news && i < LOCK_JOBS_MAX; i++)
		if (core->jobs[i].stage == LOCK_STAGE_SEEK)
			core->jobs[i].again = core->now;
}

/* ---- waivers ---- */

int lock_core_may_waive(const struct lock_core *core, const char *name)
{
	for (size_t i = 0; i < LOCK_JOBS_MAX; i++) {
		const struct lock_job *job = &core->jobs[i];
		const int only_looks = job->stage == LOCK_STAGE_SEEK ||
				       job->stage == LOCK_STAGE_READ;

		if (job->stage == LOCK_STAGE_NONE || strcmp(job->value.name, name) != 0)
			continue;
		if (!job->is_release && (!only_looks || (job->in_doubt && !job->unwanted)))
			return 0;
	}
	return lock_view_admits(core) && mono_before(core->now, core->view.until) &&
	       !core->dropping;
}

void lock_waiver_take(struct lock_core *core, const char *name, const struct lock_waiver *waiver)
{
	for (size_t i = 0; i < LOCK_JOBS_MAX; i++) {
		const struct lock_job *job = &core->jobs[i];

		if (job->stage == LOCK_STAGE_NONE || !job->holder.kind ||
		    strcmp(job->holder.name, name) != 0)
			continue;
		core->terms_seen[job->slot].waiver = *waiver;
		lock_slot_wake(core, job->slot);
	}
}

static int is_waived(const struct lock_core *core, uint32_t slot, uint64_t term,
		     const struct lock_term *said)
{
	const struct lock_term_sight *sight = &core->terms_seen[slot];

	return sight->term == term && mono_before(sight->at, sight->waiver.asked_at) &&
	       sight->waiver.node == said->node && sight->waiver.epoch >= said->epoch &&
	       said->kind == LOCK_HELD;
}

/* ---- holders ---- */

/* The lost nodes whose processes may still run. */
static uint64_t unproven(const struct lock_view *view)
{
	uint64_t nodes = view->lost;

	for (unsigned i = 0; i < NODES_MAX; i++)
		if (view->proven_in[i] == view->epoch)
			nodes &= ~(UINT64_C(1) << i);
	return nodes;
}

static struct lock_verdict verdict_of(enum lock_fate fate, enum lock_proof proof)
{
	return (struct lock_verdict){ .fate = fate, .at = MONO_NEVER, .proof = proof };
}

struct lock_verdict lock_view_fate(const struct lock_core *core, const struct lock_peer *peers,
				   const struct lock_term *said)
{
	const struct lock_view *view = &core->view;
	const enum lock_peer_state on_disk = lock_holder_state(core, said, peers);
	const int is_self = said->node == core->config.node;

	if (lock_term_is_ours(core, said))
		return verdict_of(LOCK_FATE_OURS, LOCK_PROOF_RELEASE);
	if (!core->config.is_clustered && on_disk != LOCK_PEER_ALIVE)
		return on_disk == LOCK_PEER_LEFT
			       ? verdict_of(LOCK_FATE_OVER, LOCK_PROOF_RELEASE)
			       : verdict_of(LOCK_FATE_UNPROVABLE, LOCK_PROOF_VIEW);
	if (view->epoch < said->epoch)
		return verdict_of(LOCK_FATE_ALIVE, LOCK_PROOF_VIEW);
	if (set_has(unproven(view), said->node))
		return verdict_of(LOCK_FATE_PENDING, LOCK_PROOF_VIEW);
	if (set_has(view->members & ~view->lost, said->node) &&
	    !(is_self && said->epoch < view->since))
		return verdict_of(LOCK_FATE_ALIVE, LOCK_PROOF_VIEW);
	return verdict_of(LOCK_FATE_OVER, view->proven_in[said->node - 1] > said->epoch
						  ? view->proofs[said->node - 1]
						  : LOCK_PROOF_VIEW);
}

struct lock_verdict lock_view_verdict(const struct lock_core *core, const struct lock_peer *peers,
				      const struct lock_guard_facts *guard, uint32_t slot,
				      uint64_t term, const struct lock_term *said)
{
	const struct lock_verdict verdict = is_waived(core, slot, term, said)
						    ? verdict_of(LOCK_FATE_OVER, LOCK_PROOF_RELEASE)
						    : lock_view_fate(core, peers, said);
	const enum lock_fate fate = verdict.fate;

	if (fate == LOCK_FATE_UNPROVABLE)
		return verdict;
	if (lock_can_eject(core, guard, term, said) && (fate != LOCK_FATE_OURS || said->owed))
		return verdict_of(fate == LOCK_FATE_PENDING ? LOCK_FATE_OVER : fate,
				  LOCK_PROOF_RESERVATION);
	if (!said->owed || lock_term_is_held_here(core, slot, term) ||
	    (said->kind == LOCK_HELD && (fate == LOCK_FATE_ALIVE || fate == LOCK_FATE_PENDING)))
		return verdict;
	/* The term was to eject others, and a disk shows none of their keys. The target may have lost them. */
	if (!core->config.is_clustered ||
	    (said->guard != guard->digest && !lock_disks_same(said->guard, guard->digest)))
		return verdict_of(LOCK_FATE_UNPROVABLE, LOCK_PROOF_VIEW);
	if (core->view.epoch < said->epoch || said->owed & unproven(&core->view))
		return verdict_of(LOCK_FATE_PENDING, LOCK_PROOF_VIEW);
	return verdict_of(LOCK_FATE_OVER, fate == LOCK_FATE_OURS ? LOCK_PROOF_VIEW : verdict.proof);
}
