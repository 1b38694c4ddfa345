/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cmrunnode.c - let halted nodes join the cluster; default: this one.
 */
#include "cli/cluster/setup.h"
#include "cli/cm/commands.h"
#include "cli/package/packages.h"

static const struct option_row options[] = {
	{ .rows = cm_probe_options },
	{ .rows = cm_change_options },
	{ 0 },
};

static int start(struct admin *admin)
{
	nodes_t nodes, running;

	if ((cm_given.is_preview ? admin_look : setup_start)(admin) ||
	    admin_choose_args(admin, node_bit(admin->self), &nodes) ||
	    (cm_given.is_preview ? admin_preview_all(admin, nodes, "run")
				 : admin_ask_all(admin, nodes, "run", &running)))
		return admin->err.rc;
	if (cm_given.is_preview) {
		admin_say(admin, "preview", "Would start %s.", ADMIN_NAMES(admin, nodes));
		packages_foretell(admin, "join", nodes);
		return 0;
	}
	if (cm_given.is_verbose)
		admin_say(admin, "waiting", "Waiting for %s to join ...",
			  ADMIN_NAMES(admin, nodes));
	if (admin_await_members(admin, nodes))
		return admin->err.rc;
	FOR_EACH_NODE (n, nodes)
		admin_say(admin, "running", "Node %s is running.", admin->names[n]);
	return 0;
}

static int run(struct cli *cli)
{
	return admin_run(cli, start);
}

const struct command cmrunnode = {
	.name = "cmrunnode",
	.args = "[NODE]...",
	.summary = "let halted nodes join the cluster; default: this one",
	.options = options,
	.run = run,
	CM_EXITS,
};
