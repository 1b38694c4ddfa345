/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * absent.h - proof that nodes are off, before the cluster is told so (rule S5).
 *
 * Callers: `holdfast cluster override` and `confirm`, cmruncl -n, `holdfast package`; all after admin_look().
 */
#ifndef HOLDFAST_CLI_ABSENT_H
#define HOLDFAST_CLI_ABSENT_H

#include "cli/cluster/admin.h"

/* RC_STATE: by admin->status, this node shows life on a channel. */
int absent_silence_check(struct admin *admin, unsigned node);

/* For a node without clusterd, whose made-up status has `port`, and `addresses` for each node.
 * RC_STATE: something listens at that port of one of them. */
int absent_knock(struct admin *admin, nodes_t nodes);

/* A new look. RC_STATE: that node shows life to this one or to a peer, or its clusterd answers. */
int absent_off_check(struct admin *admin, unsigned node);

/* The operator types the node's name, at the terminal or on stdin. That look is taken before and after. */
int absent_vouch(struct admin *admin, unsigned node);

/* The same for a node that is back: its earlier boot has ended (S12). */
int absent_vouch_reboot(struct admin *admin, const char *name);

/* Wait, and say so: a write may still land after its machine has ended. For words that clusterd does not get.
 * The time is the longest that `conf` or one of the present nodes knows. It fails if one of them does not answer. */
struct cluster_conf;
int absent_drain(struct admin *admin, const struct cluster_conf *conf, nodes_t present);

/* RC_STATE: by this status, a node is heard that the configuration lacks. Nobody could vouch for it. */
int absent_strangers_check(struct admin *admin, const json_t *status);

/* Each of these is fenced, or else vouched for, until all are off at once. If one shows life, none is touched. */
int absent_prove(struct admin *admin, nodes_t silent, nodes_t *vouched);

/* Let `asked` go on without these nodes. Each is fenced, or vouched for. One that answers is refused. */
int absent_override(struct admin *admin, unsigned asked, nodes_t absent);

#endif
