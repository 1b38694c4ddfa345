/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * check.h - all that can be known of a cluster file before it is applied.
 *
 * Callers: cmcheckconf, and cmapplyconf, which checks first. Nothing is changed.
 */
#ifndef HOLDFAST_CLI_CM_CHECK_H
#define HOLDFAST_CLI_CM_CHECK_H

#include "cli/cluster/draft.h"

struct check {
	const char *path;  /* NULL: the applied file */
	unsigned is_quick; /* look at the file alone */
	int shows_chain;
	/* The results. */
	struct cluster_file draft;   /* with all NODE_IDs */
	struct cluster_file applied; /* without a name if there is none */
	char replaces[32];	     /* the hash of `applied` */
	int is_same, has_new_disks;
	int is_halted; /* all nodes are, so no coordinator has judged it */
};

/* If it differs from an applied file, the coordinator has judged it, and admin->status is filled. */
int check_run(struct admin *admin, struct check *check);

/* admin_look(), and note which file the change replaces. This node may get a newer one before the change is submitted. */
int check_look(struct admin *admin, struct check *check);

/* After check_look(): the op "apply", repeated while another change is under way. */
int check_submit(struct admin *admin, const struct check *check, int is_preview, json_t **answer);

/* Wait until *members have the file with this hash in force. Those that the change has dropped are taken out. */
int check_await(struct admin *admin, const char *hash, nodes_t *members);

/* After admin_look(): does each node say that it is halted? */
int check_all_halted(struct admin *admin);

#endif
