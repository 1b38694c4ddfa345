/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * package_forget.c - `holdfast package forget`: give your word that what a node ran without the cluster has ended.
 */
#include "cli/cluster/absent.h"
#include "cli/cluster/draft.h"
#include "cli/package/cmd_package.h"
#include "cluster/client/keepers_io.h"

/* The word is about the copy that the operator saw. Another detach would have changed the view. */
static int word_give(struct admin *admin, const char *node, json_int_t epoch, int is_first)
{
	if (admin_look(admin))
		return admin->err.rc;
	if (member_number(admin->status, "epoch") != epoch)
		return ADMIN_FAIL(admin, RC_STATE, "see holdfast package list, and try again",
				  "the view has changed meanwhile, so your word is not taken");
	return change_one(admin, admin->cli->args[0], "package-forget",
			  json_pack("{s:s, s:b}", "node", node, "anew", is_first), GOAL_NO_FAULT);
}

/* S5: the word on an earlier boot does not cover a start by hand in this one. The log may not know of that yet. */
static int new_copy_check(struct admin *admin, unsigned node)
{
	const char *name = admin->cli->args[0];
	json_t *answer = NULL;
	int rc = admin_ask(admin, node, "packages-by-hand", NULL, &answer);

	if (rc == 0 && (member_is_true(answer, "claimed") || member_has(answer, "names", name)))
		rc = ADMIN_FAIL(admin, RC_STATE, "see holdfast package give-back there",
				"%s may run %s: it was started by hand there since",
				admin->names[node], name);
	json_decref(answer);
	return admin_is_silence(rc) && !keepers_are_unknown(rc) ? 0 : rc;
}

/* S5: packaged refuses the word until the drain has passed. The first request begins that. */
static int word_take(struct admin *admin, unsigned node, int is_unseen)
{
	static struct cluster_file applied;
	const json_int_t epoch = member_number(admin->status, "epoch");
	const char *name = admin->names[node];
	int rc;

	if (draft_fetch(admin, &applied, NULL) ||
	    (!cm_given.is_preview &&
	     (is_unseen ? absent_vouch_reboot(admin, name) : absent_vouch(admin, node))) ||
	    (is_unseen && new_copy_check(admin, node)))
		return admin->err.rc;
	rc = word_give(admin, name, epoch, 1);
	if (rc != RC_BUSY || cm_given.is_preview)
		return rc;
	admin->err = (struct err){ 0 };
	if (absent_drain(admin, &applied.conf, node_bit(admin->self)) ||
	    (is_unseen ? new_copy_check(admin, node) : absent_off_check(admin, node)))
		return admin->err.rc;
	return word_give(admin, name, epoch, 0);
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
	return word_take(admin, nodes_after(nodes, 0), is_unseen);
}

static int doubt_vouch(struct admin *admin, unsigned node)
{
	static struct cluster_file applied;
	const char *name = admin->names[node];

	if (cm_given.is_preview) {
		admin_say(admin, "preview", "Would ask you to confirm that %s is off.", name);
		return 0;
	}
	if (draft_fetch(admin, &applied, nullptr) || absent_vouch(admin, node) ||
	    absent_drain(admin, &applied.conf, node_bit(admin->self)) ||
	    absent_off_check(admin, node) ||
	    admin_ask(admin, 0, "package-forget-node", json_pack("{s:s}", "node", name), nullptr))
		return admin->err.rc;
	admin_say(admin, "done", "Recorded that %s is off. See what starts: holdfast package list",
		  name);
	return 0;
}

/* Nobody knows which package that node may have started by hand. */
static int doubt_forget(struct admin *admin)
{
	nodes_t nodes;

	if (admin_choose_args(admin, 0, &nodes)) {
		snprintf(admin->err.next, sizeof admin->err.next,
			 "name a node, or a package and a node");
		return admin->err.rc;
	}
	if (admin_ask(admin, 0, "package-forget-node",
		      json_pack("{s:s, s:b}", "node", admin->cli->args[0], "preview", 1), nullptr))
		return admin->err.rc;
	return doubt_vouch(admin, nodes_after(nodes, 0));
}

int package_forget_run(struct cli *cli)
{
	if (cli->args_count == 1)
		return change_run(cli, doubt_forget);
	if (cli->args_count != 2)
		return cli_usage(cli, "name a package and a node");
	change_given.nodes[change_given.nodes_count++] = cli->args[--cli->args_count];
	return change_run(cli, forget);
}
