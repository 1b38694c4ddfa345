/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * plan_core_order.c - prepares a round of the planner: which packages choose a node together, and in which
 * order all choose; see plan_core_parts.h.
 */
#include <stdlib.h>

#include "failover/plan_core_parts.h"

/* ---- sorting ---- */

static int keys_compare(const void *a, const void *b)
{
	return (*(const int64_t *)a > *(const int64_t *)b) -
	       (*(const int64_t *)a < *(const int64_t *)b);
}

static int needs_are_ordered(const struct planner *p, const struct item *item)
{
	EACH_LINK (link, p, item, LINK_NEEDS)
		if (p->items[link->other].sorting != SORTED)
			return 0;
	return 1;
}

/* Its group follows at once where it can, so that no other package takes the node in between. */
static void order_append(struct planner *p, struct item *item)
{
	if (item->sorting == SORTED)
		return;
	item->sorting = SORTED;
	p->order[p->count++] = item;
	EACH_LINK (link, p, item, LINK_NEEDED) {
		struct item *next = &p->items[link->other];

		if (next->group == item->group && next->priority == item->priority &&
		    needs_are_ordered(p, next))
			order_append(p, next);
	}
}

static void order_add(struct planner *p, struct item *item)
{
	if (item->sorting != UNSORTED)
		return;
	item->sorting = SORTING;
	EACH_LINK (link, p, item, LINK_NEEDS)
		order_add(p, &p->items[link->other]);
	order_append(p, item);
}

/* By rising key, then by slot. What a package needs is drawn ahead of it. */
void plan_sort(struct planner *p, int64_t (*key)(const struct item *item))
{
	int64_t keys[PACKAGES_MAX] = { 0 };
	unsigned count = p->count;

	for (unsigned i = 0; i < count; i++) {
		keys[i] = key(p->order[i]) * PACKAGES_MAX + p->order[i]->index;
		p->order[i]->sorting = UNSORTED;
	}
	qsort(keys, count, sizeof *keys, keys_compare);
	p->count = 0;
	for (unsigned i = 0; i < count; i++)
		order_add(p, &p->items[keys[i] % PACKAGES_MAX]);
}

/* ---- what packages pass on to each other ---- */

static int is_partner(const struct planner *p, const struct item *item, const struct link *link)
{
	return link->location == ON_SAME_NODE && item_is_single(item) &&
	       item_is_single(&p->items[link->other]);
}

/* A request moves the partners that run. It starts none that would not start by itself. */
static void drag(struct planner *p, struct item *item, const struct item *asker)
{
	item->dragged = asker->asked;
	item->asker = asker->index;
	for (unsigned kind = LINK_NEEDS; kind <= LINK_NEEDED; kind++)
		EACH_LINK (link, p, item, kind) {
			struct item *other = &p->items[link->other];

			if (is_partner(p, item, link) && !other->dragged && !other->asked &&
			    (other->stays ||
			     (item_is_automatic(other) && other->starts && !other->is_stranded)))
				drag(p, other, asker);
		}
}

static void possible_find(const struct planner *p, struct item *item)
{
	int is_moved = item_is_single(item) && item->dragged & item->starts & ~item->alive;

	item->fixed = item->stuck |
		      (item->state->is_maintained && !is_moved ? item->stays
							       : plan_steady(p, item));
	item->possible = item->stays | item_starts(item);
	if (nodes_count(item->fixed) >= item->package->copies)
		item->possible = 0;
	item->priority = (uint16_t)item_own_priority(item);
	EACH_LINK (link, p, item, LINK_NEEDS)
		item->possible &= link_reach(link, p->items[link->other].possible);
	item->possible |= item->fixed & item->alive;
}

static void needed_inherit(struct planner *p, const struct item *item)
{
	uint16_t anchored = item->anchored | item->fixed | (item->stays & ~item_starts(item));

	EACH_LINK (link, p, item, LINK_NEEDS) {
		struct item *needed = &p->items[link->other];

		if (item_has_say(item) && item->priority < needed->priority)
			needed->priority = item->priority;
		if (anchored && (item_has_say(item) || item->fixed))
			needed->anchored |= needed->alive &
					    (link->location == ON_SAME_NODE ? anchored : ALL_NODES);
	}
}

/* One that lends no priority still chooses after what it needs. */
static void priority_lower(const struct planner *p, struct item *item)
{
	EACH_LINK (link, p, item, LINK_NEEDS)
		if (p->items[link->other].priority > item->priority)
			item->priority = p->items[link->other].priority;
}

/* ---- groups ---- */

static struct item *group_of(struct item *item)
{
	while (item->group != item)
		item = item->group = item->group->group;
	return item;
}

/* A package has no say in where a more important one runs, unless the admin moves them. */
static int is_mate(const struct planner *p, const struct item *item, const struct link *link)
{
	return is_partner(p, item, link) &&
	       (item->dragged || item->priority == p->items[link->other].priority);
}

/* It joins the groups of what it needs, if some node remains for them all. */
static void group_join(struct planner *p, struct item *item)
{
	uint16_t common = item->possible;

	EACH_LINK (link, p, item, LINK_NEEDS)
		if (is_mate(p, item, link))
			common &= group_of(&p->items[link->other])->common;
	if (!common || !item_has_say(item))
		return;
	EACH_LINK (link, p, item, LINK_NEEDS)
		if (is_mate(p, item, link))
			group_of(item)->group = group_of(&p->items[link->other]);
	group_of(item)->common = common;
}

/* From here on `group` is the member that chooses first, and the others follow it in a list. */
static void members_link(struct planner *p)
{
	struct item *lasts[PACKAGES_MAX] = { 0 };

	for (unsigned i = 0; i < p->count; i++) {
		struct item *item = p->order[i], **last = &lasts[item->group->index];

		item->common = item->group->common;
		item->group = *last ? (*last)->group : item;
		item->next_member = NULL;
		if (*last)
			(*last)->next_member = item;
		*last = item;
	}
}

static int64_t joining_key(const struct item *item)
{
	return (int64_t)!item->asked << 17 | item->priority << 1 | !item->stays;
}

/* Among equals: what the admin asks for, then packages of many copies, then those with the fewest nodes. */
static int64_t choosing_key(const struct item *item)
{
	int64_t key = item->priority << 2 | !item->dragged << 1 | item_is_single(item);

	key = key * (CLUSTER_NODES_MAX + 1) + nodes_count(item->group->common);
	return key * PACKAGES_MAX + item->group->index;
}

void plan_order(struct planner *p)
{
	for (unsigned i = 0; i < p->count; i++)
		p->order[i]->dragged = p->order[i]->anchored = 0;
	for (unsigned i = 0; i < PACKAGES_MAX; i++)
		if (p->items[i].asked)
			drag(p, &p->items[i], &p->items[i]);
	for (unsigned i = 0; i < p->count; i++)
		possible_find(p, p->order[i]);
	for (unsigned i = p->count; i--;)
		needed_inherit(p, p->order[i]);
	for (unsigned i = 0; i < p->count; i++) {
		priority_lower(p, p->order[i]);
		p->order[i]->group = p->order[i];
		p->order[i]->common = p->order[i]->possible;
	}
	plan_sort(p, joining_key);
	for (unsigned i = 0; i < p->count; i++)
		group_join(p, p->order[i]);
	for (unsigned i = 0; i < p->count; i++)
		p->order[i]->group = group_of(p->order[i]);
	plan_sort(p, choosing_key);
	members_link(p);
}
