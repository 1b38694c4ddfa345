/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * plan_core_place.c - each package chooses its nodes, and the copy to be promoted; see plan_core_parts.h.
 *
 * A node has a list of merits, WHY_ASKED to WHY_LIST. The first in which two nodes differ decides between them,
 * and is the reason that the admin reads. A package judges a node by trying its whole group there.
 */
#include <assert.h>
#include <string.h>

#include "failover/plan_core_parts.h"

enum { MERITS = WHY_LIST - WHY_ASKED + 1, NO_VICTIM = NO_PRIORITY + 1 };

struct offer {
	int64_t merits[MERITS]; /* more is better */
	int64_t stickiness;	/* its part of the score */
};

#define MERIT(offer, why) ((offer)->merits[(why) - WHY_ASKED])

/* ---- taking nodes ---- */

static void holds_count(struct planner *p, const struct item *item, int sign)
{
	plan_load(p->held, item, item->holds, sign);
	if (item->priority <= p->priority)
		plan_load(p->firm, item, item->holds, sign);
}

static void take(struct planner *p, struct item *item, uint16_t nodes)
{
	holds_count(p, item, -1);
	plan_load(p->placed, item, nodes, 1);
	item->kept = item->fixed & item->alive;
	item->targets = item->kept | nodes;
	EACH_NODE (n, nodes & item->stays)
		if (!plan_break(p, item, n).kind)
			item->kept |= node_bit(n);
	item->is_placed = 1;
}

static void give_back(struct planner *p, struct item *item)
{
	holds_count(p, item, 1);
	plan_load(p->placed, item, item->targets & ~item->fixed, -1);
	item->targets = item->kept = 0;
	item->is_placed = 0;
}

/* ---- the merits of a node ---- */

/* Where a package sticks. While it is halted that is where its group is, or else where it ran last: so a
 * plan stays the same while its steps are taken. */
static uint16_t home_of(const struct item *item, uint16_t of_group)
{
	if (item->present || !item_is_single(item))
		return item->present;
	return of_group ?: node_bit(item->state->last_node);
}

static void member_judge(const struct item *member, unsigned node, uint16_t of_group,
			 struct offer *offer)
{
	uint16_t bit = node_bit(node);

	/* Its group has come here, and it has yet to follow. */
	if (of_group & bit && !member->present && node_bit(member->state->last_node) & ~bit)
		MERIT(offer, WHY_ARRIVING) = 1;
	MERIT(offer, WHY_ASKED) += (member->asked & bit) != 0;
	MERIT(offer, WHY_PARTNERS)++;
	MERIT(offer, WHY_NETWORK) -= (member->offline & bit) != 0;
	MERIT(offer, WHY_ARRIVING) |= (member->in[COPY_STARTING] & bit) != 0;
	MERIT(offer, WHY_ANCHORED) |= (member->anchored & bit) != 0;
	MERIT(offer, WHY_SCORE) += member->scores[node];
	if (home_of(member, of_group) & bit) {
		offer->stickiness += member->package->stickiness;
		MERIT(offer, WHY_STAYS) += member->in[COPY_PROMOTED] & bit ? 2 : 1;
	}
}

/* The list and the policies of a group are those of its most important member. */
static void policy_judge(const struct item *leader, unsigned node, int others, int is_sticky,
			 struct offer *offer)
{
	const struct package *package = leader->package;
	int fails_back = package->fails_back && !is_sticky;

	if (package->failover == FAILOVER_MIN_PACKAGE_NODE)
		MERIT(offer, WHY_FEWEST) = !fails_back && MERIT(offer, WHY_STAYS) ? 0 : -others;
	else
		MERIT(offer, WHY_FAILBACK) = fails_back && leader->positions[node] == 1;
	MERIT(offer, WHY_LIST) = -leader->positions[node];
}

/* What a failback may stir up does not count as load. Else it would end its own cause. */
static void movers_subtract(const struct planner *p, const struct item *item, uint8_t *seen,
			    int *others)
{
	if (seen[item->index] || item->is_placed)
		return;
	seen[item->index] = 1;
	EACH_NODE (n, item->holds)
		others[n]--;
	for (unsigned kind = LINK_NEEDS; kind <= LINK_EXCLUSIVE; kind++)
		EACH_LINK (link, p, item, kind)
			movers_subtract(p, &p->items[link->other], seen, others);
}

static void others_count(const struct planner *p, const struct item *item, int *others)
{
	uint8_t seen[PACKAGES_MAX] = { 0 };

	EACH_NODE (n, ALL_NODES)
		others[n] = p->placed[n].packages + p->held[n].packages;
	for (const struct item *member = item; member; member = member->next_member)
		if (member->package->fails_back &&
		    member->package->failover == FAILOVER_MIN_PACKAGE_NODE)
			movers_subtract(p, member, seen, others);
}

static void node_judge(struct planner *p, struct item *item, unsigned node, int others,
		       struct offer *offer)
{
	const struct item *leader = item->group;
	int is_sticky = 0;
	uint16_t bit = node_bit(node), of_group = 0;
	unsigned victim = NO_VICTIM;

	assert(leader);
	*offer = (struct offer){ 0 };
	for (const struct item *member = item->group; member; member = member->next_member) {
		of_group |= member->present;
		is_sticky |= member->package->stickiness > 0;
		if (item_own_priority(member) < item_own_priority(leader))
			leader = member;
	}
	for (struct item *member = item; member; member = member->next_member) {
		take(p, member, plan_misfit(p, member, node, &victim).kind ? 0 : bit);
		if (member->targets & bit)
			member_judge(member, node, of_group, offer);
	}
	for (struct item *member = item; member; member = member->next_member)
		give_back(p, member);
	MERIT(offer, WHY_ROOM) = victim;
	MERIT(offer, WHY_SCORE) += offer->stickiness;
	policy_judge(leader, node, others, is_sticky, offer);
}

/* Those of `nodes` that would have room for the follower beside a copy of `item`. */
static uint16_t follower_room(const struct planner *p, const struct item *item,
			      const struct item *follower, uint16_t nodes)
{
	struct load loads[CLUSTER_NODES_MAX + 1];

	if (!p->world->conf->capacities_count)
		return nodes;
	memcpy(loads, p->firm, sizeof loads);
	if (!item->is_placed)
		plan_load(loads, item, nodes & ~item->holds & ~item->fixed, 1);
	EACH_NODE (n, nodes & ~follower->stays & ~follower->fixed)
		if (plan_exceeds(p, follower, n, &p->placed[n], &loads[n]))
			nodes &= ~node_bit(n);
	return nodes;
}

/* A package of many copies is in no group. It counts the dependants that only a copy here would serve. */
static int followers_count(const struct planner *p, const struct item *item, unsigned node,
			   uint16_t chosen, int is_promoted)
{
	int count = 0;

	EACH_LINK (link, p, item, LINK_NEEDED) {
		const struct item *follower = &p->items[link->other];
		uint16_t fits = follower_room(p, item, follower, follower->common);
		uint16_t wanted = follower->dragged ?: fits & ~follower->offline ?: fits;

		if (link->location != ON_SAME_NODE || (is_promoted && !link->is_promoted) ||
		    !item_has_say(follower) || wanted & chosen || !(wanted & node_bit(node)))
			continue;
		count += follower->dragged ? PACKAGES_MAX : follower->priority <= item->priority;
	}
	return count;
}

static void followers_judge(const struct planner *p, const struct item *item, uint16_t chosen,
			    struct offer *offers)
{
	if (item_is_single(item) || !item->links[LINK_NEEDED])
		return;
	chosen |= item->fixed & item->alive;
	EACH_NODE (n, item->possible)
		MERIT(&offers[n], WHY_PARTNERS) = followers_count(p, item, n, chosen, 0);
}

/* ---- choosing ---- */

static enum why difference(const struct offer *a, const struct offer *b)
{
	enum why why = WHY_ASKED;

	while (why < WHY_LIST && MERIT(a, why) == MERIT(b, why))
		why++;
	return why;
}

static unsigned best_of(const struct offer *offers, uint16_t nodes)
{
	unsigned best = node_first(nodes);

	EACH_NODE (n, nodes) {
		enum why why = difference(&offers[n], &offers[best]);

		if (MERIT(&offers[n], why) > MERIT(&offers[best], why))
			best = n;
	}
	return best;
}

static struct plan_reason victory(const struct item *item, const struct offer *offers,
				  unsigned winner, unsigned loser)
{
	const struct offer *won = &offers[winner], *lost = &offers[loser];
	enum why why = difference(won, lost);

	if (why <= WHY_PARTNERS && item->dragged & ~item->asked & node_bit(winner))
		return because(WHY_DRAGGED, winner, item->asker);
	if (why == WHY_SCORE &&
	    MERIT(won, why) - won->stickiness <= MERIT(lost, why) - lost->stickiness)
		why = WHY_STAYS;
	if (why == WHY_FEWEST && MERIT(won, WHY_STAYS))
		why = WHY_STAYS;
	if (why == WHY_STAYS && !(item->alive & node_bit(winner)))
		why = WHY_RAN_LAST;
	if (why == WHY_FAILBACK && (item->alive & node_bit(winner) || !item->state->last_node))
		why = WHY_LIST;
	return because(why, winner, 0);
}

/* Why it takes a node when it has no choice. */
static struct plan_reason walkover(const struct planner *p, const struct item *item, unsigned node)
{
	if (item->asked & node_bit(node))
		return because(WHY_ASKED, node, 0);
	if (!item_is_single(item))
		return because(WHY_EVERYWHERE, node, 0);
	EACH_LINK (link, p, item, LINK_NEEDS)
		if (link->location == ON_SAME_NODE)
			return because(link->is_promoted ? WHY_NEEDS_PROMOTED_HERE : WHY_NEEDS_HERE,
				       node, link->other);
	return because(item_is_automatic(item) ? WHY_ONLY : WHY_STAYS, node, 0);
}

static uint16_t nodes_choose(struct planner *p, struct item *item, uint16_t open)
{
	struct plan_reason *why = p->plan->why[item->index];
	unsigned wanted = item->package->copies - nodes_count(item->fixed), best = 0;
	struct offer offers[CLUSTER_NODES_MAX + 1] = { 0 };
	int others[CLUSTER_NODES_MAX + 1];
	uint16_t chosen = 0;

	if (nodes_count(open) <= wanted) {
		EACH_NODE (n, open)
			why[n] = walkover(p, item, n);
		return open;
	}
	others_count(p, item, others);
	EACH_NODE (n, open)
		node_judge(p, item, n, others[n], &offers[n]);
	while (wanted--) {
		followers_judge(p, item, chosen, offers);
		best = best_of(offers, open);
		chosen |= node_bit(best);
		open &= ~node_bit(best);
	}
	EACH_NODE (n, open)
		why[n] = item_is_single(item) || item->alive & node_bit(n)
				 ? victory(item, offers, best, n)
				 : because(WHY_ENOUGH, n, 0);
	EACH_NODE (n, chosen) {
		followers_judge(p, item, chosen & ~node_bit(n), offers);
		why[n] = victory(item, offers, n, best_of(offers, open & item->alive ?: open));
	}
	return chosen;
}

/* ---- the promoted copy ---- */

static uint16_t promoted_choose(const struct planner *p, struct item *item, uint16_t current)
{
	struct offer offers[CLUSTER_NODES_MAX + 1] = { 0 };
	uint16_t open = 0;
	unsigned best;

	EACH_NODE (n, current | (item->targets & ~item->stuck & p->nodes[NODE_UP])) {
		const struct copy *copy = &item->state->copies[n];
		struct offer *offer = &offers[n];
		uint16_t bit = node_bit(n);

		if (!copy->can_promote || copy->promotion < 0)
			continue;
		open |= bit;
		MERIT(offer, WHY_PARTNERS) = followers_count(p, item, n, 0, 1);
		MERIT(offer, WHY_NETWORK) = !(item->offline & bit);
		MERIT(offer, WHY_ARRIVING) = (current & item->in[COPY_PROMOTING] & bit) != 0;
		MERIT(offer, WHY_ANCHORED) = current & bit &&
					     (item->anchored & bit || !item_is_automatic(item));
		MERIT(offer, WHY_SCORE) = (int64_t)copy->promotion +
					  (current & bit ? item->package->stickiness : 0);
		MERIT(offer, WHY_STAYS) = (current & bit) != 0;
		MERIT(offer, WHY_LIST) = -item->positions[n];
	}
	/* The score of a copy that does not run may be out of date. */
	if (open & item->kept)
		open &= item->kept;
	best = best_of(offers, open);
	item->why_promoted = because(WHY_PROMOTION, best, 0);
	EACH_NODE (n, open) {
		enum why why = difference(&offers[best], &offers[n]);

		if (why <= WHY_NETWORK)
			item->why_promoted.kind = (uint8_t)why;
	}
	return node_bit(best);
}

static void promoted_place(const struct planner *p, struct item *item)
{
	uint16_t current = (item->in[COPY_PROMOTING] | item->in[COPY_PROMOTED]) & item->kept;

	if (current & item->fixed || item->state->is_maintained ||
	    item_maybe_promoted(item) & item->fixed)
		item->promoted = current;
	else
		item->promoted = promoted_choose(p, item, current);
	item->kept_promoted = item->promoted & current;
	/* What a detached copy is, nobody knows. Those that rely on it go on. */
	if (!item->promoted)
		item->promoted = item->kept_promoted = item->in[COPY_DETACHED];
}

/* ---- a round ---- */

static void item_place(struct planner *p, struct item *item)
{
	struct plan_reason *why = p->plan->why[item->index];
	uint16_t open = 0;

	EACH_NODE (n, ALL_NODES) {
		unsigned victim = 0;

		why[n] = plan_misfit(p, item, n, &victim);
		if (!why[n].kind)
			open |= node_bit(n);
	}
	take(p, item, nodes_choose(p, item, open));
	EACH_LINK (link, p, item, LINK_NEEDS)
		if (link->location == ON_SAME_NODE)
			open |= p->items[link->other].vacates;
	item->vacates = item->targets ? item->stays & open & ~item->targets : 0;
	if (item->package->type == PACKAGE_PROMOTABLE)
		promoted_place(p, item);
}

void plan_place(struct planner *p)
{
	unsigned firm = 0;

	/* `held` and `firm` are empty after every round. */
	memset(p->placed, 0, sizeof p->placed);
	p->priority = 0;
	for (unsigned i = 0; i < p->count; i++) {
		struct item *item = p->order[i];

		item->targets = item->kept = item->promoted = item->kept_promoted = 0;
		item->is_placed = 0;
		item->holds = item_has_say(item) ? item->stays & item->possible & ~item->fixed : 0;
		item->holds &= ~item->vacated;
		if (item->dragged && item_is_single(item))
			item->holds &= item->dragged;
		plan_load(p->placed, item, item->fixed, 1);
		holds_count(p, item, 1);
	}
	for (unsigned i = 0; i < p->count; i++) {
		p->priority = p->order[i]->priority;
		for (; firm < p->count && p->order[firm]->priority <= p->priority; firm++)
			plan_load(p->firm, p->order[firm], p->order[firm]->holds, 1);
		item_place(p, p->order[i]);
	}
}
