/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * arbiter_core.c - requests to arbiters; see arbiter_core.h.
 */
#include "quorum/arbiter_core.h"

#include "base/timing_cluster.h"

void arbiter_core_init(struct arbiter_core *core, unsigned self, uint32_t member_ms)
{
	*core = (struct arbiter_core){ .self = self, .member_ms = member_ms };
}

static struct arbiter *find(struct arbiter_core *core, uint64_t identity)
{
	for (unsigned i = 0; i < core->count; i++)
		if (core->arbiters[i].identity == identity)
			return &core->arbiters[i];
	return NULL;
}

/* Without a free slot an arbiter counts as failed, until a former one has answered. */
static void slots_take(struct arbiter_core *core, mono_t now, const struct view_settings *settings)
{
	for (unsigned a = 0; settings && a < VIEW_ARBITERS_MAX && settings->arbiters[a]; a++)
		if (!find(core, settings->arbiters[a]) && core->count < ARBITER_SLOTS)
			core->arbiters[core->count++] = (struct arbiter){
				.identity = settings->arbiters[a],
				.poll_at = now,
				.rewrite_at = mono_add_ms(now, timing_rewrite_ms(core->member_ms)),
			};
}

void arbiter_core_view(struct arbiter_core *core, mono_t now, const struct view *view)
{
	slots_take(core, now, &view->settings);
	for (unsigned i = 0; i < core->count; i++) {
		struct arbiter *arbiter = &core->arbiters[i];

		arbiter->request.token = 0;
		arbiter->is_requested = 0;
	}
}

void arbiter_core_request(struct arbiter_core *core, uint64_t identity,
			  const struct store_request *request)
{
	struct arbiter *arbiter = find(core, identity);

	if (arbiter)
		arbiter->request = *request;
}

void arbiter_core_untry(struct arbiter_core *core, uint64_t identity)
{
	struct arbiter *arbiter = find(core, identity);

	if (arbiter)
		arbiter->health = arbiter->told = ARBITER_UNTRIED;
}

/* ---- answers ---- */

/* The newest decision is accepted from any block. Returns 0 if it is no view of ours. */
static int decision_read(struct arbiter *arbiter, const struct view *view,
			 const struct paxos_block *blocks, struct arbiter_news *news)
{
	const struct paxos_block *newest = blocks;
	struct view decided;

	for (unsigned i = 1; i < VIEW_NODES_MAX; i++)
		if (blocks[i].decided_epoch > newest->decided_epoch)
			newest = &blocks[i];
	if (newest->decided_epoch > view->epoch) {
		/* One that is only wanted may hold what is left of another cluster. */
		if (view->epoch && !arbiter->was_in_view)
			return 0;
		if (store_value_view(&newest->decided, newest->decided_epoch, &decided) ||
		    decided.epoch != newest->decided_epoch ||
		    view_is_foreign(view, decided.epoch, decided.creation))
			return 0;
		if (!view_descends(&decided, view->epoch)) {
			arbiter->other_epoch = decided.epoch;
			return 0;
		}
		news->view = decided;
	}
	arbiter->epoch = newest->decided_epoch;
	arbiter->other_epoch = 0;
	return 1;
}

/* S12: a former cluster with the same key has counted the same epochs, and a server may have kept its blocks. */
static int is_of_another_cluster(const struct paxos_block *block, const struct view *view)
{
	struct view its;

	return block->decided_epoch == view->epoch &&
	       store_value_view(&block->decided, view->epoch, &its) == 0 &&
	       view_is_foreign(view, its.epoch, its.creation);
}

/* Only replicas write blocks for a view (rule 7). Returns 0 if one of theirs cannot be read. */
static int blocks_read(const struct arbiter_core *core, struct arbiter *arbiter,
		       const struct view *view, const struct paxos_block *blocks,
		       struct arbiter_news *news)
{
	struct store_block reduced[VIEW_SLOTS] = { 0 };
	nodes_t damaged = 0;

	FOR_EACH_NODE (n, view->replicas)
		if (store_block_reduce(&blocks[n - 1], view->epoch, &reduced[n]) ||
		    (arbiter->was_in_view && is_of_another_cluster(&blocks[n - 1], view)) ||
		    (reduced[n].mbal && store_block_owner(&reduced[n]) != n)) {
			damaged |= node_bit(n);
			reduced[n] = (struct store_block){ 0 };
		}
	arbiter->is_damaged = nodes_have(damaged, core->self);
	/* On one that is only wanted, "our" block may be another cluster's. It proves no rollback. */
	if (arbiter->was_in_view) {
		store_answer_fill(&news->answer, reduced, core->self);
		news->own_epoch = blocks[core->self - 1].decided_epoch;
	}
	return !damaged;
}

void arbiter_core_done(struct arbiter_core *core, mono_t now, const struct view *view,
		       uint64_t identity, int rc, const struct paxos_block *blocks,
		       struct arbiter_news *news)
{
	struct arbiter *arbiter = find(core, identity);
	int ok = rc == 0;

	assert(arbiter && arbiter->is_busy);
	*news = (struct arbiter_news){ 0 };
	arbiter->is_busy = 0;
	if (arbiter->is_writing) {
		arbiter->write_failed = !ok;
		arbiter->is_damaged = 0;
		arbiter->is_read = 0;
	} else {
		ok = arbiter->is_read = ok && decision_read(arbiter, view, blocks, news);
		if (news->view.epoch) {
			arbiter->is_read = 0; /* it is read again, with that view */
			return;
		}
		ok = ok && blocks_read(core, arbiter, view, blocks, news);
	}
	if (!ok || arbiter->write_failed) {
		arbiter->health = ARBITER_BAD;
		arbiter->poll_at = mono_add_ms(now, timing_beat_ms(core->member_ms) / 2);
	} else if (!arbiter->is_writing) {
		/* A new one has to show that it can be written. */
		if (arbiter->was_in_view || arbiter->epoch >= view->epoch)
			arbiter->health = ARBITER_GOOD;
		arbiter->poll_at = mono_add_ms(now, core->member_ms);
	}
	if (ok && arbiter->is_requested) {
		news->answer.token = arbiter->request.token;
		arbiter->request.token = 0;
	}
}

/* ---- requests ---- */

static struct arbiter_action *action_add(struct arbiter_out *out, enum arbiter_action_kind kind,
					 const struct arbiter *arbiter)
{
	out->actions[out->count] = (struct arbiter_action){ kind, arbiter->identity, NULL,
							    arbiter->other_epoch != 0 };
	return &out->actions[out->count++];
}

/* The proposer goes first, and an arbiter that is not the view's is left alone. */
static int is_rewrite_due(const struct arbiter *arbiter, const struct arbiter_facts *facts)
{
	return facts->is_calm && !arbiter->request.token &&
	       mono_reached(facts->now, arbiter->rewrite_at) &&
	       view_has_arbiter(&facts->view->settings, arbiter->identity);
}

/* The block that the arbiter should be written now, if any. Every write follows a read: a node that
 * was rolled back finds out before it overwrites what it has forgotten. */
static const struct store_block *block_due(const struct arbiter *arbiter,
					   const struct arbiter_facts *facts)
{
	if (!arbiter->is_read)
		return NULL;
	if (arbiter->request.token && store_is_write(&arbiter->request))
		return &arbiter->request.block;
	if (arbiter->is_damaged || arbiter->write_failed || is_rewrite_due(arbiter, facts) ||
	    (arbiter->epoch < facts->view->epoch && !arbiter->request.token))
		return facts->own;
	return NULL;
}

static void request_next(const struct arbiter_core *core, struct arbiter *arbiter,
			 const struct arbiter_facts *facts, struct arbiter_out *out)
{
	const struct store_block *block = block_due(arbiter, facts);
	int is_urgent = arbiter->request.token || (block && arbiter->written < facts->view->epoch);

	if (mono_before(facts->now, arbiter->poll_at) &&
	    (arbiter->health == ARBITER_BAD || !is_urgent))
		return;
	arbiter->is_busy = 1;
	arbiter->is_writing = block != NULL;
	arbiter->is_requested = arbiter->request.token &&
				store_is_write(&arbiter->request) == arbiter->is_writing;
	arbiter->poll_at = facts->now;
	arbiter->late_at = mono_add_ms(facts->now, core->member_ms);
	if (block) {
		arbiter->written = facts->view->epoch;
		arbiter->rewrite_at = mono_add_ms(facts->now, timing_rewrite_ms(core->member_ms));
	}
	action_add(out, block ? ARBITER_WRITE : ARBITER_READ, arbiter)->block = block;
}

/* Is an arbiter that is neither in the view nor wanted done with? */
static int retire(struct arbiter *arbiter, const struct arbiter_facts *facts,
		  struct arbiter_out *out)
{
	int is_told = arbiter->epoch >= facts->view->epoch;

	if (arbiter->was_in_view && facts->is_recorded &&
	    (is_told || arbiter->health == ARBITER_BAD)) {
		action_add(out, is_told ? ARBITER_RETIRED : ARBITER_ABANDONED, arbiter);
		arbiter->was_in_view = 0;
	}
	return !arbiter->was_in_view && !arbiter->is_busy;
}

void arbiter_core_step(struct arbiter_core *core, const struct arbiter_facts *facts,
		       struct arbiter_out *out)
{
	out->count = 0;
	slots_take(core, facts->now, &facts->view->settings);
	slots_take(core, facts->now, facts->wanted);
	for (unsigned i = 0; i < core->count;) {
		struct arbiter *arbiter = &core->arbiters[i];

		if (arbiter->is_busy && mono_reached(facts->now, arbiter->late_at))
			arbiter->health = ARBITER_BAD;
		if (arbiter->told != arbiter->health ||
		    (arbiter->other_epoch && !arbiter->has_told_history))
			action_add(out,
				   arbiter->health == ARBITER_GOOD ? ARBITER_WORKS : ARBITER_FAILS,
				   arbiter);
		arbiter->told = arbiter->health;
		arbiter->has_told_history = arbiter->other_epoch != 0;
		arbiter->was_in_view |= view_has_arbiter(&facts->view->settings, arbiter->identity);
		if (!view_has_arbiter(&facts->view->settings, arbiter->identity) &&
		    !view_has_arbiter(facts->wanted, arbiter->identity) &&
		    retire(arbiter, facts, out)) {
			*arbiter = core->arbiters[--core->count];
			continue;
		}
		if (!arbiter->is_busy)
			request_next(core, arbiter, facts, out);
		i++;
	}
}

mono_t arbiter_core_deadline(const struct arbiter_core *core)
{
	mono_t next = MONO_NEVER;

	for (unsigned i = 0; i < core->count; i++) {
		const struct arbiter *arbiter = &core->arbiters[i];

		if (!arbiter->is_busy)
			next = mono_min(next, arbiter->poll_at);
		else if (arbiter->health != ARBITER_BAD)
			next = mono_min(next, arbiter->late_at);
	}
	return next;
}

unsigned arbiter_core_working(const struct arbiter_core *core, const struct view_settings *settings)
{
	unsigned count = 0;

	for (unsigned i = 0; i < core->count; i++) {
		const struct arbiter *arbiter = &core->arbiters[i];

		count += view_has_arbiter(settings, arbiter->identity) &&
			 arbiter->health == ARBITER_GOOD;
	}
	return count;
}

uint64_t arbiter_core_highest(const struct arbiter_core *core)
{
	uint64_t highest = 0;

	for (unsigned i = 0; i < core->count; i++) {
		const uint64_t epoch = core->arbiters[i].other_epoch ?: core->arbiters[i].epoch;

		if (epoch > highest)
			highest = epoch;
	}
	return highest;
}

int arbiter_core_vouches(const struct arbiter_core *core, const struct view *view)
{
	unsigned count = 0;

	for (unsigned i = 0; i < core->count; i++) {
		const struct arbiter *arbiter = &core->arbiters[i];

		count += view_has_arbiter(&view->settings, arbiter->identity) &&
			 arbiter->health == ARBITER_GOOD &&
			 view_same_era(arbiter->epoch, view->epoch);
	}
	return 2 * count > view_arbiters(&view->settings);
}
