/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cluster_override.c - `holdfast cluster override`: go on without the nodes that this one waits for.
 */
#include "cli/cluster/absent.h"
#include "cli/cluster/cmd_cluster.h"

const struct option_row cluster_override_options[] = {
	{ "yes", 'y', NULL,
	  "cut power without asking; nodes without a fence device still need your confirmation",
	  .flag = &cli_given.yes },
	{ .rows = options_timeout },
	{ .rows = options_output },
	{ 0 },
};

static int override(struct admin *admin)
{
	nodes_t absent, unheard;

	if (admin_look(admin))
		return admin->err.rc;
	unheard = admin->nodes & ~admin_heard(admin);
	if (admin_choose_args(admin, unheard, &absent))
		return admin->err.rc;
	if (member_is_true(admin->status, "quorate"))
		return ADMIN_FAIL(admin, RC_STATE, "for a lost node: holdfast cluster confirm",
				  "this node has quorum, and needs no override");
	if (member_is(admin->status, "state", "halted"))
		return ADMIN_FAIL(admin, RC_STATE, "start it: cmrunnode", "this node is halted");
	if (unheard & ~absent)
		return ADMIN_FAIL(admin, RC_STATE, "name all absent nodes, or none",
				  "absent too: %s", ADMIN_NAMES(admin, unheard & ~absent));
	return absent_override(admin, admin->self, absent)
		       ?: admin_await_members(admin, node_bit(admin->self));
}

int cluster_override_run(struct cli *cli)
{
	return admin_run(cli, override);
}
