/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * halt.h - takes nodes out of the cluster in order.
 *
 * Callers: cmhaltcl, cmhaltnode, `holdfast package detach`, cmruncl -n and cmapplyconf; all after admin_look().
 */
#ifndef HOLDFAST_CLI_CM_HALT_H
#define HOLDFAST_CLI_CM_HALT_H

#include "cli/cluster/admin.h"

extern const struct option_row halt_options[];
extern int halt_detaches; /* -d */

/* All at once, so that nothing moves to a node that is about to halt. Without -f none may run anything,
 * and no member may stay behind without quorum, unless the whole cluster is to halt (is_all). */
int halt_nodes(struct admin *admin, nodes_t nodes, int is_all);

/* For `holdfast package plan`: the refusals and warnings that cmhaltnode -f has for these nodes. */
int halt_foresee(struct admin *admin, nodes_t nodes);

/* Only the request. *halted are those that have. RC_STATE: one has joined again, for other members would lose their quorum. */
int halt_ask(struct admin *admin, nodes_t nodes, nodes_t *halted);

#endif
