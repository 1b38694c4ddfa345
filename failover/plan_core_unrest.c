/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * plan_core_unrest.c - notices packages that chase each other; see plan_core_parts.h.
 *
 * Packages choose by where the others run, so tangled rules can make them go round. This ends it:
 *  1. The circumstances are all that the planner reads, except where the copies are.
 *  2. The turn counts how often a healthy package goes down under the same circumstances.
 *  3. At a limit, no copy is stopped any more that may stay and has what it needs.
 *  4. Then copies are only added, and that has an end.
 */
#include "failover/plan_core_parts.h"

/* A collision only keeps the packages still until the next change. */
static void mix(uint32_t *hash, uint32_t word)
{
	*hash = (*hash ^ word) * 16777619U;
	*hash ^= *hash >> 15;
}

static void item_mix(uint32_t *hash, const struct planner *p, const struct item *item)
{
	const struct package *package = item->package;

	mix(hash, package->priority << 16 | package->copies << 8 | package->failover << 1 |
			  (unsigned)package->fails_back);
	mix(hash, (uint32_t)package->stickiness << 2 | item->state->is_enabled << 1 |
			  item->state->is_maintained);
	for (unsigned c = 0; c < CLUSTER_CAPACITIES_MAX; c++)
		mix(hash, item->weights[c]);
	for (unsigned kind = LINK_NEEDS; kind <= LINK_EXCLUSIVE; kind++)
		EACH_LINK (link, p, item, kind)
			mix(hash,
			    link->other << 8 | link->location << 4 | link->is_promoted << 2 | kind);
	EACH_NODE (n, p->world->conf->node_set) {
		const struct copy *copy = &item->state->copies[n];

		mix(hash, item->bars[n].kind << 24 | item->positions[n] << 16 |
				  copy->failures << 8 | copy->is_cycling << 7 | copy->lacks << 2 |
				  copy->is_asked << 1 | copy->can_promote);
		mix(hash, (uint32_t)item->scores[n]);
		mix(hash, (uint32_t)copy->promotion);
	}
}

void plan_unrest_read(struct planner *p)
{
	uint32_t hash = 2166136261U;

	EACH_NODE (n, ALL_NODES)
		for (unsigned c = 0; c < CLUSTER_CAPACITIES_MAX; c++)
			mix(&hash, p->world->conf->nodes[n].limits[c].value);
	for (unsigned i = 0; i < p->count; i++)
		item_mix(&hash, p, p->order[i]);
	p->plan->circumstances = (uint16_t)hash;
	for (unsigned i = 0; i < p->count; i++) {
		const struct item *item = p->order[i];

		if (item->state->circumstances == p->plan->circumstances &&
		    item->state->unrest >= 4 + 2 * item->package->copies) {
			p->plan->is_restless = 1;
			p->restless = item->index;
		}
	}
}

uint16_t plan_steady(const struct planner *p, const struct item *item)
{
	uint16_t steady = p->plan->is_restless ? item->stays : 0;

	EACH_LINK (link, p, item, LINK_NEEDS) {
		const struct item *needed = &p->items[link->other];

		steady &= link_reach(link,
				     needed->fixed & (link->is_promoted ? needed->in[COPY_PROMOTED]
									: needed->alive));
	}
	return steady;
}
