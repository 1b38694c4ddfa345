/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * by_hand.h - a package that runs on this machine without the cluster.
 *
 * Callers: `holdfast package break-glass` and `give-back`. They need no daemon.
 */
#ifndef HOLDFAST_CLI_PACKAGE_BY_HAND_H
#define HOLDFAST_CLI_PACKAGE_BY_HAND_H

#include "cli/package/cmd_package.h"
#include "failover/client/keeper_io.h"

/* The argument is a name, the user is root, and admin knows the nodes. `applied` gets the cluster file. */
struct cluster_file;
int by_hand_begin(struct admin *admin, struct cluster_file *applied);

/* Into the system's log, and into this node's events for `holdfast explain`. */
void by_hand_record(struct admin *admin, const char *verb, const char *more);

/* Record the start beyond this boot (cluster/client/keepers_io.h), and start the keeper. */
int by_hand_start(struct admin *admin, const char *file, const struct cluster_conf *conf,
		  const struct keeper_order *order);

/* Remove that record, unless a keeper reports a copy or leftovers. One that stays costs the operator a word. */
void by_hand_record_tidy(struct admin *admin);

/* Ask for the operator's word that the leftovers on that node are cleared away. */
int by_hand_is_cleared(const char *node);

/* Has a copy by hand ended here with leftovers, or with an earlier boot? */
int by_hand_has_trace(const char *name);

/* Take the operator's word for its end, wait for the drain, and remove its record. */
int by_hand_trace_clear(struct admin *admin, const struct cluster_conf *conf);

/* Wait until its keeper reports this state, and tell what it does meanwhile. The record goes if it reports a clean end. */
int by_hand_await(struct admin *admin, enum copy_state wanted);

#endif
