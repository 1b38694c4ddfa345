/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cmapplyconf.c - check a cluster file, and put it in force on all nodes.
 */
#include "cli/cluster/invitation.h"
#include "cli/cluster/setup.h"
#include "cli/cm/check.h"
#include "cli/cm/commands.h"
#include "cli/cm/halt.h"
#include "cli/package/files.h"

#define QUESTION "Modify the cluster configuration?"

static struct check check;
static int ignored;

static const struct option_row options[] = {
	{ "file", 'C', "FILE", "the cluster file", .text = &check.path },
	{ .rows = files_options },
	{ "quick", 'k', NULL, "has no effect: all is checked", .flag = &ignored },
	{ "full", 'K', NULL, "the same", .flag = &ignored },
	{ .rows = cm_yes_options },
	{ .rows = setup_force_options },
	{ .rows = setup_node_options },
	{ .rows = invitation_options },
	{ .rows = cm_change_options },
	{ 0 },
};

/* Can that node still reach this one with the file that it has? */
static int is_in_reach(const struct admin *admin, unsigned node)
{
	const struct cluster_conf *now = &check.applied.conf, *next = &check.draft.conf;
	int shares = 0;

	for (unsigned c = 0; c < now->heartbeats_count && c < next->heartbeats_count; c++)
		shares |= strcmp(now->nodes[node].heartbeats[c].ip,
				 next->nodes[node].heartbeats[c].ip) == 0 &&
			  strcmp(now->nodes[admin->self].heartbeats[c].ip,
				 next->nodes[admin->self].heartbeats[c].ip ?: "") == 0;
	return shares && now->port == next->port;
}

static int follows_log(const json_t *status, const void *)
{
	return member_is_true(status, "quorate") &&
	       !member_is_true(json_object_get(status, "config"), "log_differs");
}

/* An earlier change may be in the log, and not yet in the file or in the daemon. *answer gets the hash of the text. */
static int unchanged_await(struct admin *admin, json_t **answer)
{
	if (admin_await(admin, admin->self, "finish an earlier change", follows_log, NULL) ||
	    admin_ask(admin, 0, "config", NULL, answer))
		return admin->err.rc;
	if (member_is(*answer, "text", check.applied.text))
		return 0;
	json_decref(*answer);
	return ADMIN_FAIL(admin, RC_STATE, "look at it with cmgetconf",
			  "the configuration has changed meanwhile");
}

static int change(struct admin *admin)
{
	const struct cluster_conf *next = &check.draft.conf;
	nodes_t members = admin_listed(admin, "members");
	json_t *answer = NULL;
	int rc;

	if (check.is_same) {
		if (unchanged_await(admin, &answer))
			return admin->err.rc;
	} else if ((!check.is_halted && admin_consent(admin, QUESTION)) ||
		   (check.has_new_disks && setup_disks(admin, next, 0)) ||
		   check_submit(admin, &check, 0, &answer)) {
		return admin->err.rc;
	}
	if (next->disks_count && !check.applied.conf.disks_count)
		admin_say(admin, "next",
			  "The lock disk needs lockd. Run now on each node: systemctl start lockd");
	rc = check_await(admin, member_text(answer, "hash"), &members);
	json_decref(answer);
	if (rc == RC_TIMEOUT)
		cli_warn(admin->cli, "the change is in the log, and stands: each node takes it as "
				     "soon as it can");
	if (rc)
		return rc;
	admin_say(admin, "done", "The configuration is in force on %s.",
		  ADMIN_NAMES(admin, members));
	FOR_EACH_NODE (n, next->node_set)
		if (next->nodes[n].has_power && !check.applied.conf.nodes[n].has_power)
			admin_say(admin, "next",
				  "Try the new fence devices from each other node: holdfast fence "
				  "test %s",
				  next->nodes[n].name);
	FOR_EACH_NODE (n, next->node_set & admin->nodes & ~members)
		admin_say(admin, "next",
			  is_in_reach(admin, n)
				  ? "%s takes it when it returns. Until then an override there "
				    "uses the old fence devices."
				  : "%s cannot return with its old file. Copy this one to it: see "
				    "ADDED NODES in holdfast-cluster(8).",
			  admin->names[n]);
	FOR_EACH_NODE (n, next->node_set & ~admin->nodes)
		admin_say(admin, "next", "Let the new node join: holdfast cluster invite %s",
			  next->nodes[n].name);
	FOR_EACH_NODE (n, admin->nodes & ~next->node_set)
		admin_say(admin, "next",
			  "Run on %s: cmdeleteconf --local. Until then an override there would "
			  "make a second cluster.",
			  admin->names[n]);
	if (admin->nodes & ~next->node_set)
		admin_say(admin, "next",
			  "Then switch it off or cut it off, and run here: holdfast key rotate. "
			  "Until both are done, a removed node can give commands as root. Erase "
			  "its key file too: with that and a way to an arbiter anybody can stop "
			  "the cluster.");
	if (admin->nodes & ~next->node_set && next->auto_start_ms && !next->disks_count)
		admin_say(admin, "warning",
			  "warning: with AUTO_START_TIMEOUT, removed nodes that an override has "
			  "declared off may form a second cluster; boot them without clusterd");
	return 0;
}

static int has_members(const json_t *status, const void *count)
{
	return member_is_true(status, "quorate") &&
	       json_array_size(json_object_get(status, "members")) == *(const size_t *)count;
}

static int removed_halt(struct admin *admin, nodes_t removed, nodes_t *halted)
{
	const int rc = halt_ask(admin, removed, halted);

	return rc != RC_STATE ? rc
			      : ADMIN_FAIL(admin, rc,
					   "first apply a file that gives it a vote, or make room "
					   "on its disk",
					   "%s would lose quorum without %s",
					   ADMIN_NAMES(admin, admin->nodes & ~removed),
					   ADMIN_NAMES(admin, removed));
}

/* Only a view can change the configuration (S3). So the nodes form one in which nothing starts.
 * A preview only checks that they could, and leaves the work undone. */
static int meeting_hold(struct admin *admin, nodes_t removed, int (*work)(struct admin *admin))
{
	const size_t staying = nodes_count(admin->nodes & ~removed);
	nodes_t started, halted = 0;
	struct err why;
	int rc;

	if (admin_nodes_check(admin, admin->nodes))
		return admin->err.rc;
	if (cm_given.is_preview)
		return admin_preview_all(admin, admin->nodes, "run-idle");
	admin_say(admin, "waiting", "The nodes meet to take the change. Nothing starts on them.");
	rc = admin_ask_all(admin, admin->nodes, "run-idle", &started) || setup_first_view(admin) ||
	     admin_await_members(admin, admin->nodes) || removed_halt(admin, removed, &halted) ||
	     admin_await(admin, admin->self, "go on without the removed nodes", has_members,
			 &staying) ||
	     admin_look(admin) || work(admin);
	why = admin->err;
	if (halt_ask(admin, started & ~halted, &halted) == 0)
		admin_say(admin, "halted", "The cluster is halted again. Start it: cmruncl");
	else if (!rc)
		return admin->err.rc;
	admin->err = why;
	return rc ? why.rc : 0;
}

/* S3: this node has the file already. Only a view knows whether the cluster has a newer one. */
static int sameness_prove(struct admin *admin)
{
	return check_submit(admin, &check, 1, NULL) ?: change(admin);
}

static int same_apply(struct admin *admin)
{
	if (check_look(admin, &check))
		return admin->err.rc;
	if (check_all_halted(admin))
		return meeting_hold(admin, 0, sameness_prove);
	return ADMIN_FAIL(admin, RC_STATE, "start it with cmruncl or cmrunnode, and try again",
			  "this node has that file, but without quorum it cannot know whether "
			  "cluster %s has a newer one",
			  check.draft.conf.name);
}

static int knows_view(const json_t *status)
{
	return member_number(status, "epoch") || member_is_true(status, "formed");
}

/* Has the cluster ever run, as far as the nodes that answer know? */
static int has_formed(struct admin *admin)
{
	int has = knows_view(admin->status) || member_is(admin->status, "state", "halted");

	FOR_EACH_NODE (n, admin->nodes & ~node_bit(admin->self)) {
		json_t *status = has ? NULL : admin_status(admin, n);

		has |= knows_view(status);
		json_decref(status);
	}
	return has;
}

/* A cluster without quorum refuses a change, unless it is new or all its nodes can meet. */
static int cluster_preview(struct admin *admin)
{
	if (check.is_halted && meeting_hold(admin, 0, change))
		return admin->err.rc;
	if (check.is_same && admin_look(admin) == 0 && !member_is_true(admin->status, "quorate") &&
	    has_formed(admin) && same_apply(admin))
		return admin->err.rc;
	admin_say(admin, "preview", "Would %s cluster %s.",
		  check.is_same		    ? "change nothing in"
		  : check.applied.conf.name ? "modify"
					    : "create",
		  check.draft.conf.name);
	return 0;
}

static int cluster_apply(struct admin *admin)
{
	check.shows_chain = cm_given.is_verbose;
	if (check_run(admin, &check))
		return admin->err.rc;
	if (cm_given.is_preview)
		return cluster_preview(admin);
	if (check.is_halted)
		return admin_consent(admin, QUESTION)
			       ?: meeting_hold(admin,
					       admin->nodes & ~check.draft.conf.node_set &
						       ~node_bit(admin->self),
					       change);
	if (check.is_same && setup_apply(admin, &check.draft))
		return admin->err.rc;
	if (member_is_true(admin->status, "quorate"))
		return change(admin);
	if (has_formed(admin))
		return same_apply(admin);
	if (setup_found(admin, &check.draft, true))
		return admin->err.rc;
	admin_say(admin, "done", "The configuration is applied. Start the cluster: cmruncl");
	return 0;
}

static int packages_apply(struct admin *admin)
{
	if (files_await_packaged(admin) || files_check(admin) ||
	    (!cm_given.is_preview && admin_consent(admin, "Modify the package configuration?")))
		return admin->err.rc;
	return files_apply(admin);
}

/* Does each node say that it has never known a view? */
static int is_new(struct admin *admin)
{
	int is_so = !knows_view(admin->status);

	FOR_EACH_NODE (n, admin->nodes) {
		json_t *status = is_so ? admin_status(admin, n) : NULL;

		is_so = status && !knows_view(status);
		json_decref(status);
	}
	return is_so;
}

static int apply(struct admin *admin)
{
	nodes_t halted;

	if (files_read(admin) || (check.path && cluster_apply(admin)))
		return admin->err.rc;
	if (!files.count)
		return 0;
	files.next_conf = check.path ? &check.draft.conf : nullptr;
	files_advise(admin, files.next_conf);
	if (cm_given.is_preview && check.path && !check.applied.conf.name)
		return files_check_alone(admin, &check.draft.conf);
	if (admin_look(admin))
		return admin->err.rc;
	if (cm_given.is_preview && is_new(admin))
		return files_check(admin);
	/* The nodes of a new cluster wait for its first view. */
	if (is_new(admin) &&
	    (admin_ask_all(admin, admin->nodes, "halt", &halted) || admin_look(admin)))
		return admin->err.rc;
	files.start_later = check_all_halted(admin);
	if (!files.start_later)
		return packages_apply(admin);
	if (meeting_hold(admin, 0, packages_apply))
		return admin->err.rc;
	return cm_given.is_preview ? files_check(admin) : 0;
}

static int run(struct cli *cli)
{
	if (!check.path && !files.paths_count && !files.list_path)
		return cli_usage(cli, "which file? -C FILE, or -P FILE");
	return admin_run(cli, apply);
}

const struct command cmapplyconf = {
	.name = "cmapplyconf",
	.args = "",
	.summary = "check files of the cluster and of packages, and put them in force on all nodes",
	.options = options,
	.run = run,
	CM_EXITS,
};
