/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * package_stop.c - `holdfast package stop`: stop packages, until they are started again.
 */
#include "cli/package/cmd_package.h"

static int with_dependants;

const struct option_row package_stop_options[] = {
	{ "node", 'n', "NODE", "stop only the instances on these nodes",
	  CHANGE_NODES(CLUSTER_NODES_MAX) },
	{ "with-dependants", 0, NULL, "also stop the packages that need them",
	  .flag = &with_dependants },
	{ .rows = change_options },
	{ 0 },
};

static int stop_one(struct admin *admin, const char *name)
{
	return change_one(admin, name, "package-stop",
			  json_pack("{s:o*, s:b}", "nodes", change_nodes(), "with_dependants",
				    with_dependants),
			  GOAL_DOWN);
}

static int stop(struct admin *admin)
{
	return change_each(admin, stop_one);
}

int package_stop_run(struct cli *cli)
{
	return change_run(cli, stop);
}
