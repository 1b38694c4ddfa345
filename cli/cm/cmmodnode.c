/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cmmodnode.c - pause or resume nodes; default: this one.
 */
#include "cli/cluster/admin.h"
#include "cli/cm/commands.h"
#include "cli/package/packages.h"

static int pauses, resumes;

static const struct option_row options[] = {
	{ "pause", 'p', NULL, "the node keeps its packages, and starts no new ones",
	  .flag = &pauses },
	{ "resume", 'r', NULL, "the node accepts packages again", .flag = &resumes },
	{ .rows = cm_change_options },
	{ 0 },
};

static int modify(struct admin *admin)
{
	const char *word = pauses ? "paused" : "resumed";
	nodes_t nodes;

	if (admin_look(admin) || admin_choose_args(admin, node_bit(admin->self), &nodes))
		return admin->err.rc;
	FOR_EACH_NODE (n, nodes) {
		const char *name = admin->names[n];

		if (admin_ask(admin, 0, "pause",
			      json_pack("{s:s, s:b, s:b}", "node", name, "paused", pauses,
					"preview", cm_given.is_preview),
			      NULL))
			return admin->err.rc;
		admin_say(admin, cm_given.is_preview ? "preview" : word, "Node %s %s %s.", name,
			  cm_given.is_preview ? "would be" : "is", word);
	}
	if (cm_given.is_preview)
		packages_foretell(admin, pauses ? "pause" : "join",
				  nodes & admin_listed(admin, "members"));
	return 0;
}

static int run(struct cli *cli)
{
	if (pauses == resumes)
		return cli_usage(cli, "say -p or -r");
	return admin_run(cli, modify);
}

const struct command cmmodnode = {
	.name = "cmmodnode",
	.args = "[NODE]...",
	.summary = "pause or resume nodes; default: this one",
	.options = options,
	.run = run,
	CM_EXITS,
};
