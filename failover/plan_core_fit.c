/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * plan_core_fit.c - whether a package fits on a node: dependencies, rivals, capacity; see plan_core_parts.h.
 *
 * Packages choose one after the other. One that runs holds its node until its turn. Only a package of a higher
 * priority may displace it.
 */
#include "failover/plan_core_parts.h"

static void load_add(struct load *load, const struct item *item, int sign)
{
	load->packages += sign;
	for (unsigned c = 0; c < CLUSTER_CAPACITIES_MAX; c++)
		load->weights[c] += sign * (int64_t)item->weights[c];
}

void plan_load(struct load *loads, const struct item *item, uint16_t nodes, int sign)
{
	EACH_NODE (n, nodes)
		load_add(&loads[n], item, sign);
}

unsigned plan_exceeds(const struct planner *p, const struct item *item, unsigned node,
		      const struct load *load, const struct load *more)
{
	const struct cluster_conf *conf = p->world->conf;

	for (unsigned c = 0; c < conf->capacities_count; c++) {
		const struct cluster_limit *limit = &conf->nodes[node].limits[c];
		int64_t sum = item->weights[c] + load->weights[c] + (more ? more->weights[c] : 0);

		if (limit->is_set && item->weights[c] && sum > limit->value)
			return c + 1;
	}
	return 0;
}

struct plan_reason plan_break(const struct planner *p, const struct item *item, unsigned node)
{
	EACH_LINK (link, p, item, LINK_NEEDS) {
		const struct item *needed = &p->items[link->other];

		if (needed->is_placed &&
		    !(link_reach(link, link_kept(link, needed)) & node_bit(node)))
			return because(link->is_promoted ? WHY_NEED_DEMOTED : WHY_NEED_STOPS, node,
				       link->other);
	}
	return NO_REASON;
}

/* Of one that has not chosen yet, the best is assumed. */
static struct plan_reason needs_misfit(const struct planner *p, const struct item *item,
				       unsigned node)
{
	EACH_LINK (link, p, item, LINK_NEEDS) {
		const struct item *needed = &p->items[link->other];
		uint16_t set = link->is_promoted ? needed->promoted : needed->targets;

		if (link_reach(link, needed->is_placed ? set : needed->possible) & node_bit(node))
			continue;
		if (!set)
			return because(link->is_promoted ? WHY_NEEDS_PROMOTED : WHY_NEEDS, node,
				       link->other);
		if (link->location == ON_DIFFERENT_NODE)
			return because(WHY_APART, node, link->other);
		return because(link->is_promoted ? WHY_NEEDS_PROMOTED_HERE : WHY_NEEDS_HERE,
			       node_first(set), link->other);
	}
	return NO_REASON;
}

static struct plan_reason rivals_misfit(const struct planner *p, const struct item *item,
					enum link_kind kind, uint16_t nodes, unsigned *victim)
{
	EACH_LINK (link, p, item, kind) {
		const struct item *rival = &p->items[link->other];
		uint16_t taken = (rival->targets | rival->fixed) & nodes;
		/* If both run there already, the first to choose stays. */
		uint16_t held = rival->is_placed || item->stays & nodes ? 0 : rival->holds & nodes;

		if (rival->left & nodes)
			return rival->bars[node_first(rival->left & nodes)];
		if (taken || (held && rival->priority <= item->priority))
			return because(kind == LINK_APART ? WHY_APART : WHY_EXCLUSIVE,
				       node_first(taken ?: held), link->other);
		if (held && rival->priority < *victim)
			*victim = rival->priority;
	}
	return NO_REASON;
}

/* The least important give way. Returns the highest priority among them. */
static unsigned victim_find(const struct planner *p, const struct item *item, unsigned node)
{
	struct load held = p->held[node];

	/* One that can stay displaces nobody, so it needs no exact answer. */
	for (unsigned i = p->count; !item->holds && i--;) {
		const struct item *other = p->order[i];

		if (!(other->holds & node_bit(node)) || other->is_placed)
			continue;
		load_add(&held, other, -1);
		if (!plan_exceeds(p, item, node, &p->placed[node], &held))
			return other->priority;
	}
	return item->priority;
}

static struct plan_reason room_misfit(const struct planner *p, const struct item *item,
				      unsigned node, unsigned *victim)
{
	int is_there = item->stays & node_bit(node);
	unsigned full = plan_exceeds(p, item, node, &p->placed[node],
				     is_there ? NULL : &p->firm[node]);

	if (full)
		return because(WHY_FULL, node, full - 1);
	if (!is_there && *victim && plan_exceeds(p, item, node, &p->placed[node], &p->held[node])) {
		unsigned priority = victim_find(p, item, node);

		if (priority < *victim)
			*victim = priority;
	}
	return NO_REASON;
}

static struct plan_reason own_bar(const struct planner *p, const struct item *item, unsigned node)
{
	if (item->bars[node].kind && !(item->fixed & ~item->stuck & node_bit(node)))
		return item->bars[node];
	if (item_is_automatic(item))
		return because(WHY_RESTLESS, node, p->restless);
	return because(item->state->is_maintained ? WHY_MAINTAINED : WHY_NOT_ENABLED, node, 0);
}

struct plan_reason plan_misfit(const struct planner *p, const struct item *item, unsigned node,
			       unsigned *victim)
{
	uint16_t bit = node_bit(node), starts = item_starts(item);
	unsigned displaced = *victim;
	struct plan_reason why;

	if (!((item->stays | starts) & ~item->fixed & bit))
		return own_bar(p, item, node);
	if (item->fixed && nodes_count(item->fixed) >= item->package->copies)
		return own_bar(p, item, node_first(item->fixed));
	why = needs_misfit(p, item, node);
	if (!why.kind && !(starts & bit))
		why = plan_break(p, item, node);
	if (!why.kind)
		why = rivals_misfit(p, item, LINK_EXCLUSIVE, ALL_NODES, &displaced);
	if (!why.kind)
		why = rivals_misfit(p, item, LINK_APART, bit, &displaced);
	if (!why.kind)
		why = room_misfit(p, item, node, &displaced);
	if (!why.kind)
		*victim = displaced;
	return why;
}
