/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * plan_core_steps.c - the steps from what runs to what is to run, and what each waits for; see plan_core_parts.h.
 *
 * Any of the ready steps may be taken, and the others not. This is safe:
 *  1. A start or a promotion counts every copy that is there now, also those whose stop is ready.
 *  2. It also counts the starts that were found ready before it.
 *  3. It relies only on copies that run, and that no step of this plan stops.
 */
#include <assert.h>
#include <string.h>

#include "failover/plan_core_parts.h"

struct stepper {
	const struct planner *p;
	struct load loads[CLUSTER_NODES_MAX + 1]; /* what is there, and what is ready to start */
	uint16_t fences;
	/* Where a package is gone before its dependants: the nodes, and one stop that each of them waits for. */
	uint16_t gone_early[PACKAGES_MAX];
	struct plan_reason stops_above[PACKAGES_MAX][CLUSTER_NODES_MAX + 1];
};

static void step_insert(struct plan *plan, size_t at, struct plan_step step)
{
	assert(plan->steps_count < PLAN_STEPS_MAX);
	memmove(&plan->steps[at + 1], &plan->steps[at], (plan->steps_count++ - at) * sizeof step);
	plan->steps[at] = step;
}

static void step_add(const struct stepper *s, enum plan_action action, const struct item *item,
		     unsigned node, struct plan_reason reason, struct plan_reason waits)
{
	step_insert(s->p->plan, s->p->plan->steps_count,
		    (struct plan_step){ (uint8_t)action, (uint8_t)node, !waits.kind, item->index,
					reason, waits });
}

/* S5: `item` waits for the end of the lost copies of `lost`. Fencing comes before all other steps. */
static struct plan_reason fence_wait(struct stepper *s, const struct item *item,
				     const struct item *lost)
{
	EACH_NODE (n, lost->in[COPY_LOST] & ~s->fences) {
		step_insert(s->p->plan, nodes_count(s->fences),
			    (struct plan_step){ PLAN_FENCE, (uint8_t)n, 1, item->index,
						because(WHY_UNPROVEN, n, lost->index), NO_REASON });
		s->fences |= node_bit(n);
	}
	return because(WHY_UNPROVEN, node_first(lost->in[COPY_LOST]), lost->index);
}

static uint16_t stopping(const struct item *item)
{
	return item->present & ~item->kept & ~item->fixed;
}

/* ---- down ---- */

/* Dependants stop first, also theirs. Without quorum a node learns nothing of the others, and waits for none of them. */
static struct plan_reason dependants_wait(const struct stepper *s, const struct item *item,
					  unsigned node, int is_demotion)
{
	const struct planner *p = s->p;

	EACH_LINK (link, p, item, LINK_NEEDED) {
		const uint16_t stops = stopping(&p->items[link->other]);
		uint16_t users = (stops | s->gone_early[link->other]) &
				 link_reach(link, node_bit(node)) &
				 ~link_reach(link, link_kept(link, item));

		if (!p->world->is_quorate)
			users &= node_bit(node);
		if (!users || (is_demotion && !link->is_promoted))
			continue;
		return users & stops
			       ? because(WHY_AWAITS_STOP, node_first(users & stops), link->other)
			       : s->stops_above[link->other][node_first(users)];
	}
	return NO_REASON;
}

/* A copy halts by itself when it loses its lock, and waits for no dependant then. What it needs must still wait for those. */
static void early_ends_note(struct stepper *s, const struct item *item)
{
	EACH_NODE (n, item->links[LINK_NEEDS] ? ALL_NODES & ~item->present : 0) {
		s->stops_above[item->index][n] = dependants_wait(s, item, n, 0);
		if (s->stops_above[item->index][n].kind)
			s->gone_early[item->index] |= node_bit(n);
	}
}

static struct plan_reason down_reason(const struct planner *p, const struct item *item,
				      unsigned node)
{
	const struct copy *copy = &item->state->copies[node];

	if (copy->state == COPY_FAILING)
		return because(WHY_FAILED, node, 0);
	if (item_is_single(item) && item->asked & item->targets)
		return because(WHY_ASKED, node_first(item->targets), 0);
	if (!(item->targets & node_bit(node)))
		return p->plan->why[item->index][node];
	if (!(item->kept & node_bit(node)))
		return plan_break(p, item, node);
	return copy->can_promote && copy->promotion >= 0 ? item->why_promoted
							 : because(WHY_NO_PROMOTION, node, 0);
}

static void downs_add(const struct stepper *s, const struct item *item)
{
	const struct planner *p = s->p;
	uint16_t promoted = item->in[COPY_PROMOTING] | item->in[COPY_PROMOTED];

	EACH_NODE (n, promoted & ~item->kept_promoted & ~item->fixed)
		step_add(s, PLAN_DEMOTE, item, n, down_reason(p, item, n),
			 item->in[COPY_PROMOTING] & node_bit(n)
				 ? because(WHY_AWAITS_PROMOTE, n, item->index)
				 : dependants_wait(s, item, n, 1));
	EACH_NODE (n, stopping(item) & ~item->in[COPY_HALTING])
		step_add(s, PLAN_STOP, item, n, down_reason(p, item, n),
			 (promoted | item->in[COPY_DEMOTING]) & node_bit(n)
				 ? because(WHY_AWAITS_DEMOTE, n, item->index)
				 : dependants_wait(s, item, n, 0));
}

/* ---- up ---- */

/* S5: may its keeper begin before the end of the lost node is proven? Then the keeper holds each
 * resource back until that resource has its proof. */
static int has_own_proof(const struct cluster_conf *conf, const struct package *package)
{
	if (package->waits_for_all)
		return 0;
	return package_guards(package, conf) || !package_awaits_end(package, false);
}

static struct plan_reason copies_wait(struct stepper *s, const struct item *item, unsigned node,
				      uint16_t ready)
{
	uint16_t lost = item->in[COPY_LOST];

	if (item->present & node_bit(node))
		return because(WHY_AWAITS_STOP, node, item->index);
	if (item->revoked && !has_own_proof(s->p->world->conf, item->package))
		return because(WHY_REVOKED, node_first(item->revoked), item->index);
	if (lost && has_own_proof(s->p->world->conf, item->package))
		lost = 0;
	if (nodes_count(item->present | lost | ready) < item->package->copies)
		return NO_REASON;
	return lost ? fence_wait(s, item, item)
		    : because(WHY_AWAITS_STOP, node_first(stopping(item)), item->index);
}

static struct plan_reason rivals_wait(struct stepper *s, const struct item *item,
				      enum link_kind kind, uint16_t nodes)
{
	EACH_LINK (link, s->p, item, kind) {
		const struct item *rival = &s->p->items[link->other];

		if (rival->in[COPY_LOST] & nodes)
			return fence_wait(s, item, rival);
		if (rival->revoked & nodes)
			return because(WHY_REVOKED, node_first(rival->revoked & nodes),
				       link->other);
		if (rival->present & nodes)
			return because(WHY_AWAITS_STOP, node_first(rival->present & nodes),
				       link->other);
	}
	return NO_REASON;
}

static struct plan_reason needs_wait(const struct planner *p, const struct item *item,
				     unsigned node)
{
	EACH_LINK (link, p, item, LINK_NEEDS) {
		const struct item *needed = &p->items[link->other];
		uint16_t up = link->is_promoted ? needed->in[COPY_PROMOTED]
						: (uint16_t)~needed->in[COPY_STARTING];
		unsigned where = node_first(link->is_promoted ? needed->promoted : needed->targets);

		/* S1: the log does not tell whether its mounts are there. It may still start by hand, or have failed. */
		EACH_NODE (n, needed->in[COPY_DETACHED])
			if (n == node || needed->state->copies[n].is_unseen)
				up &= (uint16_t)~node_bit(n);
		if (!(link_reach(link, link_kept(link, needed) & up) & node_bit(node)))
			return because(link->is_promoted ? WHY_AWAITS_PROMOTE : WHY_AWAITS_START,
				       link->location == ON_SAME_NODE ? node : where, link->other);
	}
	return NO_REASON;
}

/* A group leaves as a whole before it arrives. Else the rest of it could draw the first member back. */
static struct plan_reason group_wait(const struct item *item, unsigned node)
{
	for (const struct item *member = item->group; member; member = member->next_member) {
		uint16_t behind = stopping(member) & ~node_bit(node);

		if (member != item && behind)
			return because(WHY_AWAITS_STOP, node_first(behind), member->index);
	}
	return NO_REASON;
}

/* It has stopped under its dependants. If it were back before their stop, they would pass for sound. */
static struct plan_reason baseless_wait(const struct planner *p, const struct item *item,
					unsigned node)
{
	EACH_LINK (link, p, item, LINK_NEEDED)
		if (link->location == ON_SAME_NODE &&
		    stopping(&p->items[link->other]) & node_bit(node))
			return because(WHY_AWAITS_STOP, node, link->other);
	return NO_REASON;
}

static struct plan_reason start_wait(struct stepper *s, const struct item *item, unsigned node,
				     uint16_t ready)
{
	struct plan_reason why = copies_wait(s, item, node, ready);
	unsigned full = plan_exceeds(s->p, item, node, &s->loads[node], NULL);

	if (!why.kind)
		why = rivals_wait(s, item, LINK_EXCLUSIVE, ALL_NODES);
	if (!why.kind)
		why = rivals_wait(s, item, LINK_APART, node_bit(node));
	if (!why.kind)
		why = needs_wait(s->p, item, node);
	if (!why.kind)
		why = group_wait(item, node);
	if (!why.kind)
		why = baseless_wait(s->p, item, node);
	if (!why.kind && full)
		why = because(WHY_AWAITS_ROOM, node, full - 1);
	return why;
}

/* A copy that starts now may turn out to have the best score. */
static struct plan_reason promotion_wait(struct stepper *s, const struct item *item, unsigned node,
					 uint16_t ready)
{
	uint16_t rivals = item_maybe_promoted(item);
	uint16_t starting = (item->in[COPY_STARTING] & ~item->fixed) | ready |
			    (node_bit(node) & ~item->kept);

	if (item->in[COPY_LOST])
		return fence_wait(s, item, item);
	if (rivals)
		return because(rivals & item->alive ? WHY_AWAITS_DEMOTE : WHY_AWAITS_STOP,
			       node_first(rivals & item->alive ?: rivals), item->index);
	/* S5: the admin may have promoted it by hand. Or it restarts, and its score is old. */
	EACH_NODE (n, item->present)
		if (item->state->copies[n].is_role_unsure || item->state->copies[n].is_untold)
			return because(WHY_AWAITS_ROLE, n, item->index);
	return starting ? because(WHY_AWAITS_START, node_first(starting), item->index) : NO_REASON;
}

static void ups_add(struct stepper *s, const struct item *item)
{
	uint16_t ready = 0;

	EACH_NODE (n, item->targets & ~item->kept) {
		struct plan_reason waits = start_wait(s, item, n, ready);
		struct plan_reason reason = s->p->plan->why[item->index][n];

		if (reason.kind == WHY_STAYS)
			reason.kind = WHY_RAN_LAST;
		step_add(s, PLAN_START, item, n, reason, waits);
		if (!waits.kind)
			ready |= node_bit(n);
	}
	plan_load(s->loads, item, ready, 1);
	EACH_NODE (n, item->promoted & ~item->kept_promoted)
		step_add(s, PLAN_PROMOTE, item, n, item->why_promoted,
			 promotion_wait(s, item, n, ready));
}

void plan_steps(const struct planner *p)
{
	struct stepper s = { .p = p };

	for (unsigned i = p->count; i--;) {
		plan_load(s.loads, p->order[i], p->order[i]->present, 1);
		downs_add(&s, p->order[i]);
		early_ends_note(&s, p->order[i]);
	}
	for (unsigned i = 0; i < p->count; i++)
		ups_add(&s, p->order[i]);
}
