/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * setup.h - makes this machine a node: key, lock disks, the applied file, a running clusterd.
 *
 * Callers: `holdfast cluster create` and `join`, cmapplyconf, cmcheckconf, cmruncl. Functions return 0, or a
 * code with the reason in admin->err. Each step keeps what an earlier run has done, so a command that was
 * interrupted may be given again. The applied file comes last: with it the machine is a node.
 */
#ifndef HOLDFAST_CLI_SETUP_H
#define HOLDFAST_CLI_SETUP_H

#include "cli/cluster/draft.h"

extern const struct option_row setup_node_options[];  /* --node */
extern const struct option_row setup_force_options[]; /* --force */

/* Set admin->self: by --node, by the host's name, or by the addresses. All of them must be this machine's. */
int setup_self(struct admin *admin, const struct cluster_conf *conf);

/* Make the lock disks ready; with `is_preview`, only see that it would work. */
int setup_disks(struct admin *admin, const struct cluster_conf *conf, int is_preview);

/* Write the node's name and the applied file, and start clusterd. */
int setup_apply(struct admin *admin, const struct cluster_file *draft);

/* Start the clusterd of this node unless it runs, and wait until it answers. Then admin_look(). */
int setup_start(struct admin *admin);

/* All of that for the first node, from a checked draft. Then invite the others, and wait until they answer.
 * are_disks_checked: the caller has run disk_checks_run() on this node. */
int setup_found(struct admin *admin, struct cluster_file *draft, bool are_disks_checked);

/* Start all nodes, make the first view if none knows one, and wait until they are members. */
int setup_form(struct admin *admin);

/* A part of setup_form(): make the first view, unless a node knows one. */
int setup_first_view(struct admin *admin);

#endif
