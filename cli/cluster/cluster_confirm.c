/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cluster_confirm.c - `holdfast cluster confirm`: the operator's word that a lost node is off, or that its earlier boot is over.
 */
#include "cli/cluster/absent.h"
#include "cli/cluster/cmd_cluster.h"

static int confirm(struct admin *admin)
{
	const char *name = admin->cli->args[0];
	json_int_t epoch;
	nodes_t node;
	int is_back;

	if (admin_look(admin) || admin_choose_args(admin, 0, &node))
		return admin->err.rc;
	if (!member_is_true(admin->status, "quorate"))
		return ADMIN_FAIL(admin, RC_STATE, "see holdfast cluster override",
				  "this node has no quorum");
	if (!(node & admin_listed(admin, "lost")))
		return ADMIN_FAIL(admin, RC_STATE, NULL, "%s is not lost: no proof is awaited",
				  name);
	/* The word is about the view that the operator saw, however long he takes. */
	epoch = member_number(admin->status, "epoch");
	is_back = (node & admin_listed(admin, "members")) ||
		  member_is_true(admin_node(admin, nodes_after(node, 0)), "rejoining");
	if ((is_back ? absent_vouch_reboot(admin, name)
		     : absent_vouch(admin, nodes_after(node, 0))) ||
	    admin_ask(admin, 0, "confirm", json_pack("{s:s, s:I}", "node", name, "epoch", epoch),
		      NULL))
		return admin->err.rc;
	admin_say(admin, "confirmed",
		  is_back ? "The earlier boot of %s counts as ended. What it ran may start again."
			  : "%s counts as off. What it ran may start elsewhere.",
		  name);
	admin_say(admin, "next",
		  "If holdfast status still shows it as lost after IO_DRAIN_TIME, the coordinator "
		  "has restarted: confirm again.");
	return 0;
}

int cluster_confirm_run(struct cli *cli)
{
	return cli->args_count == 1 ? admin_run(cli, confirm) : cli_usage(cli, "name one node");
}
