/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * package_start.c - `holdfast package start`: start packages, forget their failures, and let them fail over.
 */
#include "cli/package/cmd_package.h"
#include "cli/package/probe.h"

const struct option_row package_start_options[] = {
	{ "node", 'n', "NODE", "start it on this node; default: the best node",
	  CHANGE_NODES(CLUSTER_NODES_MAX) },
	{ .rows = change_options },
	{ 0 },
};

static int start_one(struct admin *admin, const char *name)
{
	if (probe_applied(admin, name))
		return admin->err.rc;
	return change_one(admin, name, "package-start",
			  json_pack("{s:o*, s:b}", "nodes", change_nodes(), "enable", 1), GOAL_UP);
}

static int start(struct admin *admin)
{
	change_given.lingers = 1;
	return change_each(admin, start_one);
}

int package_start_run(struct cli *cli)
{
	return change_run(cli, start);
}
