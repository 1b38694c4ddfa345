/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * view_core_parts.h - what the files of the core share. view_core.c has the lease and decides when to
 * claim; view_core_plan.c works out what; view_core_request.c serves the operator.
 */
#ifndef HOLDFAST_VIEW_CORE_PARTS_H
#define HOLDFAST_VIEW_CORE_PARTS_H

#include "cluster/view_core.h"

struct view_plan {
	nodes_t clique;	 /* the best set of members with this node that all hear each other */
	int is_due;	 /* `next` should be claimed, and this node can win it */
	unsigned turn;	 /* so many others should try first */
	int is_worse;	 /* there may be a better clique without this node */
	int is_disputed; /* one who stays still hears one who is to go */
	struct view next;
};

void view_plan_make(const struct view_core *core, const struct view_facts *facts,
		    struct view_plan *plan);

/* A view of this node as the only replica, with `members` as they report themselves. */
void view_plan_decree(const struct view_core *core, const struct view_facts *facts, nodes_t members,
		      struct view *next);

void view_request_step(struct view_core *core, const struct view_facts *facts,
		       struct view_out *out);

/* Those of `nodes` that report the store which the view names. */
nodes_t view_core_named_stores(const struct view_core *core, nodes_t nodes);

/* Those of `nodes` that have saved the newest log. */
nodes_t view_core_best_logs(const struct view_core *core, nodes_t nodes);

/* Those of `nodes`, but for this one, that have not answered since a moment. */
nodes_t view_core_unconfirmed(const struct view_core *core, nodes_t nodes, mono_t since);

/* Has the moment come? If not, the core is stepped again then. */
int view_core_reached(struct view_core *core, mono_t now, mono_t moment);

struct view_action *view_core_act(struct view_out *out, enum view_action_kind kind);

#endif
