/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * package_forget.c - `holdfast package forget`: give your word that a package which was left detached has ended.
 */
#include "cli/cluster/absent.h"
#include "cli/package/cmd_package.h"

static int forget(struct admin *admin)
{
	const char *name = admin->cli->args[0], *node = change_given.nodes[0];
	json_t *answer = NULL;
	nodes_t nodes;
	int is_unseen;

	if (admin_choose(admin, &node, 1, 0, &nodes) ||
	    admin_ask(admin, 0, "package-forget",
		      json_pack("{s:s, s:s, s:b}", "name", name, "node", node, "preview", 1),
		      &answer)) {
		json_decref(answer);
		return admin->err.rc;
	}
	/* S12: the node answers, and has no trace of the package. So would a clone. */
	is_unseen = member_is_true(answer, "unseen");
	json_decref(answer);
	/* A halted node sends no heartbeats. */
	if (!is_unseen && !admin_silent(admin, nodes))
		return ADMIN_FAIL(admin, RC_STATE, "see holdfast package attach",
				  "%s is not off: its clusterd answers", node);
	if (!cm_given.is_preview && (is_unseen ? absent_vouch_reboot(admin, node)
					       : absent_vouch(admin, nodes_after(nodes, 0))))
		return admin->err.rc;
	return change_one(admin, name, "package-forget", json_pack("{s:s}", "node", node),
			  GOAL_NO_FAULT);
}

int package_forget_run(struct cli *cli)
{
	if (cli->args_count != 2)
		return cli_usage(cli, "name a package and a node");
	change_given.nodes[change_given.nodes_count++] = cli->args[--cli->args_count];
	return change_run(cli, forget);
}
