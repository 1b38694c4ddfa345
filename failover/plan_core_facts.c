/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * plan_core_facts.c - reads the world for the planner: the copies of each package, where it may stay or start,
 * and its links to others; see plan_core_parts.h.
 */
#include <stdlib.h>
#include <string.h>

#include "failover/plan_core_parts.h"

/* ---- copies ---- */

static int is_lost(const struct plan_world *world, unsigned package, unsigned node)
{
	enum copy_state state = world->states[package].copies[node].state;

	return world->nodes[node].state == NODE_LOST && state != COPY_HALTED &&
	       state != COPY_DETACHED;
}

unsigned plan_proven(const struct plan_world *world, unsigned package)
{
	unsigned proven = PROVEN_ALL;

	EACH_NODE (n, ALL_NODES) {
		if (is_lost(world, package, n))
			proven &= world->nodes[n].proven;
		else if (world->packages[package]->type == PACKAGE_FAILOVER &&
			 world->states[package].copies[n].state == COPY_DETACHED)
			proven = 0;
	}
	return proven;
}

/* S5: a lost copy has ended only when that is proven. */
static enum copy_state state_of(const struct plan_world *world, unsigned package, unsigned node)
{
	enum copy_state state = world->states[package].copies[node].state;
	unsigned needed = world->packages[package]->waits_for_all ? PROVEN_ALL : PROVEN_PROCESSES;

	if (is_lost(world, package, node))
		return needed & ~world->nodes[node].proven ? COPY_LOST : COPY_HALTED;
	if (state == COPY_DETACHED)
		return state;
	return state == COPY_LOST || world->nodes[node].state == NODE_DOWN ? COPY_HALTED : state;
}

/* Why no copy may be on this node, not even one that runs. */
static enum why stay_bar(const struct plan_world *world, const struct item *item, unsigned node)
{
	const struct copy *copy = &item->state->copies[node];
	int is_alive = item->alive & node_bit(node);

	if (!item->positions[node] && (!is_alive || item_is_automatic(item)))
		return WHY_NOT_LISTED;
	if (item->state->is_halted)
		return WHY_HALTED;
	if (copy->is_halted)
		return WHY_COPY_HALTED;
	if (!world->is_quorate && (!is_alive || world->conf->policy != CLUSTER_FREEZE))
		return WHY_NO_QUORUM;
	if (world->nodes[node].state == NODE_LEAVING)
		return WHY_NODE_LEAVING;
	return WHY_NONE;
}

static enum why fault_bar(const struct item *item, unsigned node)
{
	const struct copy *copy = &item->state->copies[node];

	if (!copy->failures || copy->failures < item->package->threshold)
		return copy->lacks == FAILURE_VALUE ? WHY_NO_VALUE : WHY_NONE;
	if (copy_is_barred_by_reset(copy))
		return WHY_RESET;
	return copy->failure == FAILURE_LOCK ? WHY_REFUSED : WHY_THRESHOLD;
}

static enum why start_bar(const struct plan_world *world, const struct item *item, unsigned node)
{
	static const enum why of_node[] = { [NODE_DOWN] = WHY_NODE_DOWN,
					    [NODE_PAUSED] = WHY_NODE_PAUSED,
					    [NODE_DETACHING] = WHY_NODE_DETACHING,
					    [NODE_ABSENT] = WHY_NODE_ABSENT,
					    [NODE_LOST] = WHY_NODE_LOST };
	const struct copy *copy = &item->state->copies[node];

	if (world->nodes[node].state == NODE_LOST && world->nodes[node].is_back)
		return WHY_NODE_BACK;
	if (of_node[world->nodes[node].state])
		return of_node[world->nodes[node].state];
	if (!item->positions[node])
		return WHY_NOT_LISTED;
	/* S11: a start would also replace the report by which this boot remembers that copy. */
	if (copy->is_revoked)
		return WHY_REVOKED;
	if (copy->is_disabled)
		return WHY_DISABLED;
	if (copy->lacks == FAILURE_DISK)
		return WHY_NO_DISK;
	return copy->lacks ? WHY_NO_NETWORK : WHY_NONE;
}

/* Why no step may touch the copy on this node. */
static enum why fixed_why(const struct planner *p, const struct item *item, unsigned node)
{
	uint16_t bit = node_bit(node);

	if (item->in[COPY_BLOCKED] & bit)
		return item->left & bit ? WHY_LEFTOVERS : WHY_BLOCKED;
	if (item->in[COPY_DETACHED] & bit)
		return item->state->copies[node].is_unseen ? WHY_UNSEEN : WHY_DETACHED;
	if (item->present & p->nodes[NODE_ABSENT] & bit)
		return WHY_NODE_ABSENT;
	if (!p->world->is_quorate && item->alive & bit && !stay_bar(p->world, item, node))
		return WHY_FROZEN;
	return WHY_NONE;
}

static void copies_read(const struct planner *p, struct item *item)
{
	EACH_NODE (n, ALL_NODES)
		item->in[state_of(p->world, item->index, n)] |= node_bit(n);
	/* S11: what a halted copy may have left counts as that copy, whatever becomes of its node.
	 * The log may still show a lost one from before it ran by hand. */
	EACH_NODE (n, item->in[COPY_HALTED] | item->in[COPY_LOST])
		if (item->state->copies[n].has_leftovers)
			item->left |= node_bit(n);
	item->in[COPY_HALTED] &= ~item->left;
	item->in[COPY_BLOCKED] |= item->left;
	item->present = (uint16_t)~(item->in[COPY_HALTED] | item->in[COPY_LOST]) | item->left;
	item->alive = item->present &
		      ~(item->in[COPY_FAILING] | item->in[COPY_HALTING] | item->in[COPY_BLOCKED]);
	EACH_NODE (n, ALL_NODES) {
		const struct copy *copy = &item->state->copies[n];
		enum why fixed = fixed_why(p, item, n), stay = stay_bar(p->world, item, n);
		enum why fault = fault_bar(item, n);
		uint16_t bit = node_bit(n);

		item->bars[n] = because(fixed ?: stay ?: fault ?: start_bar(p->world, item, n), n, item->index);
		if (fixed)
			item->stuck |= bit;
		else if (!stay && (!fault || item->state->is_maintained))
			item->stays |= item->alive & bit;
		if (!item->bars[n].kind)
			item->starts |= bit;
		if (copy->lacks == FAILURE_NETWORK || copy->lacks == FAILURE_DISK)
			item->offline |= bit;
		if (copy->is_revoked)
			item->revoked |= bit;
		if (copy->is_cycling)
			item->cycling |= bit;
		if (copy->is_asked)
			item->asked |= item->starts & ~item->alive & bit;
	}
}

/* ---- the file ---- */

static void list_read(const struct cluster_conf *conf, struct item *item)
{
	const struct package *package = item->package;
	uint16_t sets[CLUSTER_NODES_MAX + 1], others = conf->node_set;
	uint8_t position = 0;

	for (unsigned i = 0; i < package->nodes_count; i++) {
		sets[i] = node_bit(cluster_conf_node(conf, package->nodes[i].name));
		others &= ~sets[i];
	}
	for (unsigned i = 0; i < package->nodes_count; i++) {
		uint16_t set = strcmp(package->nodes[i].name, "*") == 0 ? others : sets[i];

		if (package->nodes[i].score <= -PACKAGE_INFINITY)
			continue;
		EACH_NODE (n, set) {
			item->positions[n] = ++position;
			item->scores[n] = package->nodes[i].score;
		}
	}
}

static void weights_read(const struct cluster_conf *conf, struct item *item)
{
	const struct package *package = item->package;

	for (unsigned c = 0; c < conf->capacities_count; c++) {
		item->weights[c] = conf->capacities[c].weight;
		for (unsigned w = 0; w < package->weights_count; w++)
			if (strcmp(package->weights[w].name, conf->capacities[c].name) == 0)
				item->weights[c] = package->weights[w].thousandths;
	}
}

/* ---- links ---- */

static int name_compare(const void *name, const void *item)
{
	return strcmp(name, (*(struct item *const *)item)->package->name);
}

static int names_compare(const void *a, const void *b)
{
	return name_compare((*(struct item *const *)a)->package->name, b);
}

static void link_add(struct planner *p, struct item *from, const struct item *to,
		     enum link_kind kind, const struct package_dependency *dependency)
{
	p->links[++p->links_count] = (struct link){ to->index, from->links[kind],
						    (uint8_t)dependency->location,
						    dependency->condition == NEEDS_PROMOTED };
	from->links[kind] = (uint16_t)p->links_count;
}

static void dependency_read(struct planner *p, struct item *item, unsigned index)
{
	const struct package_dependency *dependency = &item->package->dependencies[index];
	struct item **other = bsearch(dependency->package, p->order, p->count,
				      sizeof(struct item *), name_compare);
	int is_down = dependency->condition == NEEDS_DOWN;

	if (!other && !is_down) {
		EACH_NODE (n, item->starts)
			item->bars[n] = because(WHY_NEEDS_UNKNOWN, n, index);
		item->starts = item->asked = 0;
	}
	if (!other)
		return;
	if (!is_down) {
		link_add(p, item, *other, LINK_NEEDS, dependency);
		link_add(p, *other, item, LINK_NEEDED, dependency);
	}
	if (is_down ||
	    (dependency->condition == NEEDS_UP && dependency->location == ON_DIFFERENT_NODE)) {
		enum link_kind kind = is_down && dependency->location != ON_SAME_NODE
					      ? LINK_EXCLUSIVE
					      : LINK_APART;

		link_add(p, item, *other, kind, dependency);
		link_add(p, *other, item, kind, dependency);
	}
}

/* What could not be stopped still uses what it needs on its node. */
static void blocks_spread(struct planner *p, const struct item *item)
{
	EACH_NODE (n, item->stuck) {
		struct plan_reason bar = item->bars[n];

		if (bar.kind == WHY_BLOCKED)
			bar = because(WHY_UNDER_BLOCKED, n, item->index);
		if (bar.kind != WHY_UNDER_BLOCKED)
			continue;
		EACH_LINK (link, p, item, LINK_NEEDS) {
			struct item *needed = &p->items[link->other];

			if (link->location != ON_SAME_NODE ||
			    !(needed->present & ~needed->stuck & node_bit(n)))
				continue;
			needed->stuck |= node_bit(n);
			needed->stays &= ~node_bit(n);
			needed->starts &= ~node_bit(n);
			needed->asked &= ~node_bit(n);
			needed->bars[n] = bar;
		}
	}
}

static int64_t slot_key(const struct item *item)
{
	return item->index;
}

void plan_read(struct planner *p)
{
	const struct plan_world *world = p->world;

	EACH_NODE (n, ALL_NODES)
		p->nodes[world->nodes[n].state] |= node_bit(n);
	for (unsigned i = 0; i < PACKAGES_MAX; i++) {
		struct item *item = &p->items[i];

		if (!world->packages[i])
			continue;
		item->package = world->packages[i];
		item->state = &world->states[i];
		item->index = (uint16_t)i;
		list_read(world->conf, item);
		weights_read(world->conf, item);
		copies_read(p, item);
		p->order[p->count++] = item;
	}
	qsort(p->order, p->count, sizeof(struct item *), names_compare);
	for (unsigned i = 0; i < p->count; i++)
		for (unsigned d = p->order[i]->package->dependencies_count; d--;)
			dependency_read(p, p->order[i], d);
	plan_sort(p, slot_key);
	for (unsigned i = p->count; world->is_quorate && i--;)
		blocks_spread(p, p->order[i]);
}
