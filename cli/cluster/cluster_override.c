/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cluster_override.c - `holdfast cluster override`: go on without the nodes that this one waits for.
 */
#include "cli/cluster/absent.h"
#include "cli/cluster/cmd_cluster.h"

const struct option_row cluster_override_options[] = {
	{ "yes", 'y', NULL, "cut power without asking; it vouches for nothing",
	  .flag = &cli_given.yes },
	{ .rows = options_timeout },
	{ .rows = options_output },
	{ 0 },
};

static nodes_t unheard(const struct admin *admin)
{
	nodes_t nodes = admin->nodes & ~node_bit(admin->self);
	json_t *channel;
	size_t i;

	FOR_EACH_NODE (n, admin->nodes)
		json_array_foreach (json_object_get(admin_node(admin, n), "channels"), i, channel)
			if (!member_is(channel, "name", "disk") &&
			    !member_is(channel, "state", "down"))
				nodes &= ~node_bit(n);
	return nodes;
}

static int override(struct admin *admin)
{
	nodes_t absent;

	if (admin_look(admin) || admin_choose_args(admin, unheard(admin), &absent))
		return admin->err.rc;
	if (member_is_true(admin->status, "quorate"))
		return ADMIN_FAIL(admin, RC_STATE, "for a lost node: holdfast cluster confirm",
				  "this node has quorum, and needs no override");
	if (member_is(admin->status, "state", "halted"))
		return ADMIN_FAIL(admin, RC_STATE, "start it: cmrunnode", "this node is halted");
	if (unheard(admin) & ~absent)
		return ADMIN_FAIL(admin, RC_STATE, "name all absent nodes, or none",
				  "absent too: %s", ADMIN_NAMES(admin, unheard(admin) & ~absent));
	return absent_override(admin, admin->self, absent)
		       ?: admin_await_members(admin, node_bit(admin->self));
}

int cluster_override_run(struct cli *cli)
{
	return admin_run(cli, override);
}
