/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cmhaltpkg.c - halt packages, and disable their AUTO_RUN.
 */
#include "cli/package/change.h"

static const struct option_row options[] = {
	{ "node", 'n', "NODE", "halt only the instances on these nodes",
	  CHANGE_NODES(CLUSTER_NODES_MAX) },
	{ .rows = cm_change_options },
	{ 0 },
};

static int halt_one(struct admin *admin, const char *name)
{
	json_t *survey = packages_named(admin, &name, 1);
	const json_t *package = member_named(survey, "packages", name);
	int is_failover = member_is(package, "type", "failover");
	int runs = !change_given.nodes_count &&
		   (member_count(package, "on") || !member_is_true(package, "settled") ||
		    package_has_copy(package, NULL, "lost"));

	if (!survey)
		return admin->err.rc;
	for (unsigned i = 0; i < change_given.nodes_count; i++)
		runs |= member_has(package, "on", change_given.nodes[i]) ||
			package_has_copy(package, change_given.nodes[i], "lost");
	json_decref(survey);
	if (!runs)
		return ADMIN_FAIL(admin, RC_STATE, "cmmodpkg -d keeps it from starting",
				  "package %s is not running%s", name,
				  change_given.nodes_count ? " there" : "");
	return change_one(admin, name, "package-stop",
			  json_pack("{s:o*}", "nodes", is_failover ? NULL : change_nodes()),
			  GOAL_DOWN);
}

static int halt(struct admin *admin)
{
	return change_each(admin, halt_one);
}

static int run(struct cli *cli)
{
	return change_run(cli, halt);
}

const struct command cmhaltpkg = {
	.name = "cmhaltpkg",
	.args = "PACKAGE...",
	.summary = "halt packages, and disable their AUTO_RUN",
	.options = options,
	.run = run,
	CM_EXITS,
};
