/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cmrunpkg.c - start packages.
 */
#include "cli/package/change.h"
#include "cli/package/probe.h"

static int anywhere;

static const struct option_row options[] = {
	{ "node", 'n', "NODE",
	  "start it on this node; default: here, or on all nodes for a multi-node package",
	  CHANGE_NODES(CLUSTER_NODES_MAX) },
	{ "any", 'a', NULL, "start it on the node that its policy chooses", .flag = &anywhere },
	{ .rows = cm_change_options },
	{ 0 },
};

static int start_one(struct admin *admin, const char *name)
{
	json_t *survey = packages_named(admin, &name, 1);
	const json_t *package = member_named(survey, "packages", name);
	int is_failover = member_is(package, "type", "failover");
	int is_here = is_failover && !anywhere && !change_given.nodes_count, rc;
	char on[ADMIN_NAMES_BYTES];

	if (!survey)
		return admin->err.rc;
	if (is_here)
		change_given.nodes[change_given.nodes_count++] = admin->names[admin->self];
	if (is_failover && member_is(package, "status", "up"))
		rc = ADMIN_FAIL(admin, RC_STATE, "cmmovepkg moves it",
				"package %s is already running on %s", name,
				member_list(package, "on", on, sizeof on));
	else if (probe_applied(admin, name))
		rc = admin->err.rc;
	else
		rc = change_one(admin, name, "package-start",
				json_pack("{s:o*}", "nodes", change_nodes()), GOAL_UP);
	if (rc == 0 && !cm_given.is_preview && !member_is_true(package, "auto_run"))
		admin_say(admin, "next",
			  "Its AUTO_RUN is disabled. To let it fail over: cmmodpkg -e %s", name);
	change_given.nodes_count -= is_here;
	json_decref(survey);
	return rc;
}

static int start(struct admin *admin)
{
	return change_each(admin, start_one);
}

static int run(struct cli *cli)
{
	if (anywhere && change_given.nodes_count)
		return cli_usage(cli, "say -a or -n");
	return change_run(cli, start);
}

const struct command cmrunpkg = {
	.name = "cmrunpkg",
	.args = "PACKAGE...",
	.summary = "start packages",
	.options = options,
	.run = run,
	CM_EXITS,
};
