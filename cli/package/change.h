/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * change.h - asks packaged for a change, tells what follows from it, and judges the outcome.
 *
 * Callers: `holdfast package` and the cm commands, which differ only in what they ask. Both give -t to cm_given.
 */
#ifndef HOLDFAST_CLI_PACKAGE_CHANGE_H
#define HOLDFAST_CLI_PACKAGE_CHANGE_H

#include "cli/cm/commands.h"
#include "cli/package/packages.h"

enum change_goal {
	GOAL_SETTLED,	/* whatever comes of it */
	GOAL_NO_FAULT,	/* it may stay down, but not by a failure */
	GOAL_UP,	/* on the nodes that were given, or anywhere */
	GOAL_ELSEWHERE, /* the same, but not just where it was */
	GOAL_DOWN,
};

/* -n, or the like. */
extern struct change_given {
	const char *nodes[CLUSTER_NODES_MAX];
	unsigned nodes_count;
	int lingers; /* watch a moment longer: a service with a wrong setting ends at once */
} change_given;

#define CHANGE_NODES(at_most)                                                                      \
	.list = change_given.nodes, .count = &change_given.nodes_count, .most = (at_most)

extern const struct option_row change_options[]; /* --preview, --timeout, and those of output */

/* The nodes that were given, as a new array; NULL: none. */
json_t *change_nodes(void);

/* admin_run(), for a command that needs packages as its arguments. It has looked when the work begins. */
int change_run(struct cli *cli, int (*work)(struct admin *admin));

/* Ask an op, with `fields` (taken) and the name, and wait until the goal is reached or missed. */
int change_one(struct admin *admin, const char *name, const char *op, json_t *fields,
	       enum change_goal goal);

extern int change_was_refused; /* the last request: nothing has changed */

/* Call it for each argument. One that is refused is tried again behind the others, on which it may depend. */
int change_each(struct admin *admin, int (*one)(struct admin *admin, const char *name));

/* Wait until the packages of this array are settled, and judge them. `before` (may be NULL) is an earlier survey. */
int change_await(struct admin *admin, const json_t *names, const json_t *before,
		 enum change_goal goal);

/* Tell each copy whose state differs between two surveys: of the packages of the array `names`, or of all if that is NULL.
 * Returns their number. */
unsigned change_tell(struct admin *admin, const json_t *names, const json_t *before,
		     const json_t *now);

/* Is this subnet, or that of this address, up on that node? 1 or 0; -1: it does not tell. */
int change_has_link(const char *node, const char *ip);

/* Before a stop of that package of the survey; NULL: of all. It tells a caller who is inside one of its mounts. */
void change_folder_warn(struct admin *admin, const json_t *survey, const char *name);

/* What both front ends ask alike. */
int change_move(struct admin *admin, const char *name);
int change_delete(struct admin *admin, const char *name);
int change_maintenance(struct admin *admin, const char *name, int is_on);

/* Has a stop failed since `former`? A rougher means may have ended it all the same. */
int change_has_halted_badly(const json_t *package, const json_t *former);

#endif
