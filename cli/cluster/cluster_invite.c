/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cluster_invite.c - `holdfast cluster invite`: let a node join that was added or reinstalled.
 */
#include "cli/cluster/cmd_cluster.h"
#include "cli/cluster/invitation.h"

const struct option_row cluster_invite_options[] = {
	{ .rows = invitation_options },
	{ .rows = options_timeout },
	{ .rows = options_output },
	{ 0 },
};

static int invite(struct admin *admin)
{
	nodes_t nodes, running;

	if (admin_look(admin) || admin_choose_args(admin, 0, &nodes))
		return admin->err.rc;
	running = nodes & ~admin_silent(admin, nodes);
	if (running)
		return ADMIN_FAIL(admin, RC_STATE, "cmrunnode starts a halted node",
				  "%s: has joined already", ADMIN_NAMES(admin, running));
	if (invitation_serve(admin, nodes) ||
	    (member_is_true(admin->status, "quorate") && admin_await_members(admin, nodes)))
		return admin->err.rc;
	admin_say(admin, "done", "Joined: %s.", ADMIN_NAMES(admin, nodes));
	return 0;
}

int cluster_invite_run(struct cli *cli)
{
	return cli->args_count ? admin_run(cli, invite) : cli_usage(cli, "which node?");
}
