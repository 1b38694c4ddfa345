/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * plan_core_parts.h - what the files of the planner share. docs/internals/placement.md has the rules.
 *
 *	plan_core_facts.c	reads the world into sets of nodes
 *	plan_core_unrest.c	notices packages that chase each other
 *	plan_core_order.c	forms groups, and says who chooses first
 *	plan_core_fit.c		says whether a package fits on a node, beside those that have chosen
 *	plan_core_place.c	chooses among the nodes on which it fits
 *	plan_core_steps.c	finds the steps; it alone decides what is safe now
 *	plan_core_say.c		has the words
 *
 * In every set of nodes, node n is bit n - 1.
 */
#ifndef HOLDFAST_PLAN_CORE_PARTS_H
#define HOLDFAST_PLAN_CORE_PARTS_H

#include "failover/plan_core.h"

enum why {
	WHY_NONE,
	/* It cannot be there. */
	WHY_NOT_LISTED,
	WHY_NODE_DOWN,
	WHY_NODE_PAUSED,
	WHY_NODE_DETACHING,
	WHY_NODE_ABSENT,
	WHY_NODE_LEAVING,
	WHY_NODE_LOST,
	WHY_NODE_BACK,
	WHY_NO_QUORUM,
	WHY_HALTED,
	WHY_COPY_HALTED,
	WHY_NOT_ENABLED,
	WHY_DISABLED,
	WHY_THRESHOLD,
	WHY_RESET,
	WHY_REFUSED,
	WHY_NO_NETWORK,
	WHY_NO_DISK,
	WHY_NO_VALUE,
	WHY_NEEDS_UNKNOWN,
	WHY_NEEDS,
	WHY_NEEDS_HERE,
	WHY_NEEDS_PROMOTED,
	WHY_NEEDS_PROMOTED_HERE,
	WHY_APART,
	WHY_EXCLUSIVE,
	WHY_FULL,
	/* It stays as it is. */
	WHY_MAINTAINED,
	WHY_FROZEN,
	WHY_RESTLESS,
	WHY_BLOCKED,
	WHY_UNDER_BLOCKED,
	WHY_LEFTOVERS,
	WHY_DETACHED,
	WHY_UNSEEN,
	/* What speaks for a node, the weightiest first. */
	WHY_ASKED,
	WHY_PARTNERS,
	WHY_NETWORK,
	WHY_ARRIVING,
	WHY_ANCHORED,
	WHY_ROOM,
	WHY_SCORE,
	WHY_FEWEST,
	WHY_FAILBACK,
	WHY_STAYS,
	WHY_LIST,
	/* Other reasons for a node. */
	WHY_DRAGGED,
	WHY_RAN_LAST,
	WHY_ONLY,
	WHY_EVERYWHERE,
	WHY_ENOUGH,
	/* Of steps. */
	WHY_FAILED,
	WHY_NEED_STOPS,
	WHY_NEED_DEMOTED,
	WHY_PROMOTION,
	WHY_NO_PROMOTION,
	WHY_UNPROVEN,
	WHY_REVOKED,
	WHY_AWAITS_STOP,
	WHY_AWAITS_START,
	WHY_AWAITS_DEMOTE,
	WHY_AWAITS_PROMOTE,
	WHY_AWAITS_ROLE,
	WHY_AWAITS_ROOM,
	WHYS,
};

enum link_kind { LINK_NEEDS, LINK_NEEDED, LINK_APART, LINK_EXCLUSIVE };

/* One end of a dependency. */
struct link {
	uint16_t other, next;
	uint8_t location, is_promoted;
};

enum {
	ALL_NODES = (1 << CLUSTER_NODES_MAX) - 1,
	LINKS_MAX = 4 * PACKAGES_MAX * PACKAGE_LIST_MAX + 1,
	NO_PRIORITY = UINT16_MAX,
};

/* A package. */
struct item {
	const struct package *package;
	const struct package_state *state;
	uint16_t index, links[LINK_EXCLUSIVE + 1];
	int32_t scores[CLUSTER_NODES_MAX + 1];
	uint8_t positions[CLUSTER_NODES_MAX + 1]; /* in its list, from 1; 0: not in it */
	uint32_t weights[CLUSTER_CAPACITIES_MAX];
	struct plan_reason bars[CLUSTER_NODES_MAX + 1]; /* why it cannot start there, or is stuck */

	/* Its copies. */
	uint16_t in[COPY_STATES]; /* COPY_LOST: those whose end is not proven */
	uint16_t present;	  /* all but the halted and the lost */
	uint16_t alive;		  /* they start or run */
	uint16_t revoked;	  /* halted; only who ejects them may start */
	uint16_t left;		  /* halted or lost, with leftovers; they count as COPY_BLOCKED */
	uint16_t cycling;	  /* as in struct copy */
	uint16_t stuck;		  /* no step can touch them */
	uint16_t stays, starts;	  /* where it may, if it is enabled or asked */
	uint16_t offline;	  /* where it lacks its network or a disk */
	uint16_t asked;
	uint16_t refused; /* asked in vain */
	int is_stranded;  /* it found no node in an earlier round, so it has no say */
	uint16_t vacated; /* it left these nodes of its own accord in an earlier round */

	/* Of one round. */
	uint16_t fixed;	   /* stuck, steady, or in maintenance */
	uint16_t anchored; /* a dependant that could not start again needs these copies */
	uint16_t dragged;  /* it or a partner is asked there */
	uint16_t asker;	   /* that partner */
	uint16_t possible; /* where it could run if it had no rival */
	uint16_t priority; /* its own, or that of a dependant */
	struct item *group, *next_member;
	uint16_t common;  /* possible for its whole group */
	uint16_t holds;	  /* it runs there, and has not chosen yet */
	uint16_t vacates; /* it could stay there, and prefers another node */
	uint16_t targets, promoted;
	uint16_t kept, kept_promoted; /* those of them that go on without a break */
	struct plan_reason why_promoted;
	int is_placed;
	enum { UNSORTED, SORTING, SORTED } sorting;
};

/* What packages take of a node. */
struct load {
	int64_t weights[CLUSTER_CAPACITIES_MAX];
	int packages;
};

struct planner {
	const struct plan_world *world;
	struct plan *plan;
	uint16_t nodes[NODE_LOST + 1]; /* by state */
	struct item items[PACKAGES_MAX];
	struct item *order[PACKAGES_MAX]; /* each comes after all that it needs */
	unsigned count, links_count;
	struct link links[LINKS_MAX];
	/* Of those that have chosen; of those that hold; of those that hold and cannot be displaced any more. */
	struct load placed[CLUSTER_NODES_MAX + 1], held[CLUSTER_NODES_MAX + 1],
		firm[CLUSTER_NODES_MAX + 1];
	unsigned priority; /* of those that choose now */
	unsigned restless; /* the package that has gone down too often */
};

#define NO_REASON because(WHY_NONE, 0, 0)
#define EACH_NODE(n, set)                                                                          \
	for (unsigned n = node_first(set); (n); (n) = node_first((set) >> (n) << (n)))
#define EACH_LINK(l, p, item, kind)                                                                \
	for (const struct link *l = &(p)->links[(item)->links[kind]]; (l) != (p)->links;           \
	     (l) = &(p)->links[(l)->next])

static inline uint16_t node_bit(unsigned node)
{
	return (uint16_t)(1U << node >> 1);
}

static inline unsigned node_first(unsigned set)
{
	return (unsigned)__builtin_ffs((int)set);
}

static inline unsigned nodes_count(unsigned set)
{
	return (unsigned)__builtin_popcount(set);
}

static inline struct plan_reason because(enum why why, unsigned node, unsigned other)
{
	return (struct plan_reason){ (uint8_t)why, (uint8_t)node, (uint16_t)other };
}

static inline int item_is_single(const struct item *item)
{
	return item->package->type == PACKAGE_FAILOVER;
}

static inline int item_is_automatic(const struct item *item)
{
	return item->state->is_enabled && !item->state->is_maintained;
}

static inline unsigned item_own_priority(const struct item *item)
{
	return item->package->priority ?: NO_PRIORITY;
}

static inline int item_has_say(const struct item *item)
{
	return item->possible && !item->is_stranded;
}

/* A copy that fails, halts or is detached does not show what it was. */
static inline uint16_t item_maybe_promoted(const struct item *item)
{
	return item->present & ~(item->in[COPY_STARTING] | item->in[COPY_RUNNING]);
}

/* Where a copy of it may be started. */
static inline uint16_t item_starts(const struct item *item)
{
	return item->starts & (item_is_automatic(item) ? ALL_NODES : item->dragged);
}

/* The nodes on which a dependency is met, if what is needed is on the nodes of `set`. */
static inline uint16_t link_reach(const struct link *link, uint16_t set)
{
	if (!set || link->location == ON_SAME_NODE)
		return set;
	return link->location == ON_DIFFERENT_NODE && !(set & (set - 1)) ? (uint16_t)~set
									 : ALL_NODES;
}

/* S12: a dependant on the same node could write into the bare mount point of a copy that cycles. */
static inline uint16_t link_kept(const struct link *link, const struct item *needed)
{
	const uint16_t kept = link->is_promoted ? needed->kept_promoted : needed->kept;

	return link->location == ON_SAME_NODE ? kept & ~needed->cycling : kept;
}

/* plan_core_facts.c */
void plan_read(struct planner *p);

/* plan_core_unrest.c */
void plan_unrest_read(struct planner *p);

/* Its copies that must stay, to end an unrest. */
uint16_t plan_steady(const struct planner *p, const struct item *item);

/* plan_core_order.c */
void plan_sort(struct planner *p, int64_t (*key)(const struct item *item));
void plan_order(struct planner *p);

/* plan_core_fit.c */
void plan_load(struct load *loads, const struct item *item, uint16_t nodes, int sign);

/* The capacity, from 1, that `item` would exceed on top of two loads; 0: none. `more` may be NULL. */
unsigned plan_exceeds(const struct planner *p, const struct item *item, unsigned node,
		      const struct load *load, const struct load *more);

/* Why it does not fit. If it does, *victim falls to the highest priority that it displaces. */
struct plan_reason plan_misfit(const struct planner *p, const struct item *item, unsigned node,
			       unsigned *victim);

/* Why a copy cannot go on without a break: something that it needs does not. */
struct plan_reason plan_break(const struct planner *p, const struct item *item, unsigned node);

/* plan_core_place.c */
void plan_place(struct planner *p);

/* plan_core_steps.c */
void plan_steps(const struct planner *p);

#endif
