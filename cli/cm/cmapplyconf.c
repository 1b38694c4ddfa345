/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cmapplyconf.c - check a cluster file, and put it in force on all nodes.
 */
#include "cli/cluster/invitation.h"
#include "cli/cluster/setup.h"
#include "cli/cm/check.h"
#include "cli/cm/commands.h"

#define QUESTION "Modify the cluster configuration?"

static struct check check;
static int ignored;

static const struct option_row options[] = {
	{ "file", 'C', "FILE", "the cluster file", .text = &check.path },
	{ "quick", 'k', NULL, "has no effect: all is checked", .flag = &ignored },
	{ "full", 'K', NULL, "the same", .flag = &ignored },
	{ .rows = cm_yes_options },
	{ .rows = setup_force_options },
	{ .rows = setup_node_options },
	{ .rows = invitation_options },
	{ .rows = cm_change_options },
	{ 0 },
};

static int is_in_force(const json_t *status, const void *hash)
{
	const json_t *config = json_object_get(status, "config");

	return member_is(config, "hash", hash) && member_is_true(config, "in_force") &&
	       member_is_true(status, "quorate");
}

static int change(struct admin *admin)
{
	const struct cluster_conf *next = &check.draft.conf;
	nodes_t members = admin_listed(admin, "members");
	json_t *answer = NULL;
	int rc = 0;

	if (check.is_same) {
		answer = json_incref(json_object_get(admin->status, "config"));
	} else if ((!check.is_halted && admin_consent(admin, QUESTION)) ||
		   (check.has_new_disks && setup_disks(admin, next, 0)) ||
		   check_submit(admin, &check, 0, &answer)) {
		return admin->err.rc;
	}
	FOR_EACH_NODE (n, members)
		rc = rc
			     ?: admin_await(admin, n, "put the configuration in force", is_in_force,
					    member_text(answer, "hash"));
	json_decref(answer);
	if (rc)
		return rc;
	admin_say(admin, "done", "The configuration is in force on %s.",
		  ADMIN_NAMES(admin, members));
	FOR_EACH_NODE (n, next->node_set & admin->nodes & ~members)
		admin_say(admin, "next", "%s takes it when it returns.", admin->names[n]);
	FOR_EACH_NODE (n, next->node_set & ~admin->nodes)
		admin_say(admin, "next", "Let the new node join: holdfast cluster invite %s",
			  next->nodes[n].name);
	FOR_EACH_NODE (n, admin->nodes & ~next->node_set)
		admin_say(admin, "next", "Run on %s: cmdeleteconf --local", admin->names[n]);
	return 0;
}

static int has_members(const json_t *status, const void *count)
{
	return member_is_true(status, "quorate") &&
	       json_array_size(json_object_get(status, "members")) == *(const size_t *)count;
}

/* Only a view can change the configuration (S3). So the nodes form one in which nothing starts. */
static int halted_change(struct admin *admin)
{
	const nodes_t removed = admin->nodes & ~check.draft.conf.node_set & ~node_bit(admin->self);
	nodes_t started, halted = 0;
	struct err why;
	int rc;

	if (admin_consent(admin, QUESTION))
		return admin->err.rc;
	admin_say(admin, "waiting", "The nodes meet to take the change. Nothing starts on them.");
	rc = admin_ask_all(admin, admin->nodes, "run-idle", &started) ||
	     admin_await_members(admin, admin->nodes) ||
	     admin_ask_all(admin, removed, "halt", &halted) ||
	     admin_await(admin, admin->self, "go on without the removed nodes", has_members,
			 &(size_t){ nodes_count(admin->nodes & ~removed) }) ||
	     admin_look(admin) || change(admin);
	why = admin->err;
	if (admin_ask_all(admin, started & ~halted, "halt", &halted) == 0)
		admin_say(admin, "halted", "The cluster is halted again. Start it: cmruncl");
	else if (!rc)
		return admin->err.rc;
	admin->err = why;
	return rc ? why.rc : 0;
}

static int apply(struct admin *admin)
{
	check.shows_chain = cm_given.is_verbose;
	if (check_run(admin, &check))
		return admin->err.rc;
	if (cm_given.is_preview) {
		admin_say(admin, "preview", "Would %s cluster %s.",
			  check.is_same		    ? "change nothing in"
			  : check.applied.conf.name ? "modify"
						    : "create",
			  check.draft.conf.name);
		return 0;
	}
	if (check.is_halted)
		return halted_change(admin);
	if (check.is_same && setup_apply(admin, &check.draft))
		return admin->err.rc;
	if (member_is_true(admin->status, "quorate"))
		return change(admin);
	if (!member_number(admin->status, "epoch") && setup_found(admin, &check.draft))
		return admin->err.rc;
	admin_say(admin, "done", "The configuration is applied. Start the cluster: cmruncl");
	return 0;
}

static int run(struct cli *cli)
{
	if (!check.path)
		return cli_usage(cli, "which file? -C FILE");
	return admin_run(cli, apply);
}

const struct command cmapplyconf = {
	.name = "cmapplyconf",
	.args = "",
	.summary = "check a cluster file, and put it in force on all nodes",
	.options = options,
	.run = run,
	CM_EXITS,
};
