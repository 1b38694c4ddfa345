/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * plan_core.c - the rounds of the planner; see plan_core.h and plan_core_parts.h.
 *
 * A package has a say in where others run: it lends them its priority, draws its group, and holds its node.
 * If it then finds no node itself, others would move for nothing. So all choose again, without its say.
 * They also do if it leaves its node anyway. Else one would avoid that node now, and move there afterwards.
 */
#include <string.h>

#include "failover/plan_core_parts.h"

/* The result of every round is safe. Later ones only spare moves. */
enum { ROUNDS_MAX = 7 };

/* A request drags partners that would start by themselves. One that finds no node must not spoil it by dragging others. */
static int spoilers_find(struct planner *p)
{
	int is_in_vain = 0, has_found = 0;

	for (unsigned i = 0; i < p->count; i++)
		is_in_vain |= p->order[i]->asked & ~p->order[i]->targets;
	for (unsigned i = 0; is_in_vain && i < p->count; i++) {
		struct item *item = p->order[i];

		if (item->dragged && !item->asked && !item->stays && !item->targets &&
		    !item->is_stranded)
			has_found = item->is_stranded = 1;
	}
	return has_found;
}

/* What the admin has asked for and cannot have must move nothing. */
static int requests_refuse(struct planner *p)
{
	int has_refused = 0;

	for (unsigned i = 0; i < p->count; i++) {
		struct item *item = p->order[i];
		uint16_t refused = item->asked & ~item->targets;

		EACH_NODE (n, refused)
			item->bars[n] = p->plan->why[item->index][n];
		item->asked &= ~refused;
		item->refused |= refused;
		has_refused |= refused != 0;
	}
	for (unsigned i = 0; has_refused && i < p->count; i++)
		p->order[i]->is_stranded = 0;
	return has_refused;
}

static int stranded_find(struct planner *p)
{
	int had_say = 0;

	for (unsigned i = 0; i < p->count; i++) {
		struct item *item = p->order[i];

		if (item->targets || item->is_stranded || !item->possible)
			continue;
		item->is_stranded = 1;
		had_say |= item->links[LINK_NEEDS] || item->stays;
	}
	return had_say;
}

static int vacated_find(struct planner *p)
{
	int has_found = 0;

	for (unsigned i = 0; i < p->count; i++) {
		struct item *item = p->order[i];

		has_found |= item->vacates & item->holds;
		item->vacated |= item->vacates;
	}
	return has_found;
}

void plan_make(const struct plan_world *world, struct plan *plan)
{
	struct planner p = { .world = world, .plan = plan };
	unsigned rounds = 0;

	memset(plan, 0, offsetof(struct plan, steps));
	plan_read(&p);
	plan_unrest_read(&p);
	do {
		plan_order(&p);
		plan_place(&p);
	} while (++rounds < ROUNDS_MAX && (spoilers_find(&p) || requests_refuse(&p) ||
					   stranded_find(&p) || vacated_find(&p)));
	for (unsigned i = 0; i < p.count; i++) {
		const struct item *item = p.order[i];

		plan->targets[item->index] = item->targets;
		if (item_is_single(item))
			plan->dragged_to[item->index] = (uint8_t)node_first(
				item->targets & item->dragged & ~item->alive);
		EACH_NODE (n, item->refused & ~item->targets)
			plan->why[item->index][n] = item->bars[n];
	}
	plan_steps(&p);
}
