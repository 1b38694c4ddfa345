/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * package_forget.c - `holdfast package forget`: give your word that a package which was left detached has ended.
 */
#include "cli/cluster/absent.h"
#include "cli/cluster/draft.h"
#include "cli/package/cmd_package.h"

/* S5: the log frees the package at once, so the drain comes before. */
static int word_take(struct admin *admin, nodes_t nodes, int is_unseen)
{
	static struct cluster_file applied;
	const unsigned node = nodes_after(nodes, 0);
	const json_int_t epoch = member_number(admin->status, "epoch");

	if (draft_fetch(admin, &applied, NULL) ||
	    (is_unseen ? absent_vouch_reboot(admin, admin->names[node])
		       : absent_vouch(admin, node)))
		return admin->err.rc;
	absent_drain(admin, &applied.conf);
	if (admin_look(admin))
		return admin->err.rc;
	/* The word is about the copy that the operator saw. Another detach would have changed the view. */
	if (member_number(admin->status, "epoch") != epoch)
		return ADMIN_FAIL(admin, RC_STATE, "see holdfast package list, and try again",
				  "the view has changed meanwhile, so your word is not taken");
	return 0;
}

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
	if (!cm_given.is_preview && word_take(admin, nodes, is_unseen))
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
