/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cmruncl.c - start a cluster that is down.
 */
#include "cli/cluster/absent.h"
#include "cli/cluster/admin_wait.h"
#include "cli/cluster/setup.h"
#include "cli/cm/commands.h"
#include "cli/cm/halt.h"
#include "cli/package/packages.h"
#include "host/clock.h"

static const char *names[CLUSTER_NODES_MAX];
static unsigned names_count;
static int ignored;

static const struct option_row options[] = {
	{ "node", 'n', "NODE",
	  "start only these nodes; each other node must be halted, or proven off", .list = names,
	  .count = &names_count, .most = CLUSTER_NODES_MAX },
	{ "force", 'f', NULL, "has no effect: it does not prove that the other nodes are off",
	  .flag = &ignored },
	{ "yes", 'y', NULL, "cut the power of the others without asking", .flag = &cli_given.yes },
	{ .rows = cm_probe_options },
	{ .rows = cm_change_options },
	{ 0 },
};

static int down_check(struct admin *admin, nodes_t nodes)
{
	FOR_EACH_NODE (n, nodes) {
		json_t *status = admin_status(admin, n);
		const int is_up = member_is_true(status, "quorate");

		if (!status)
			return ADMIN_FAIL(admin, admin->err.rc,
					  "start its clusterd, or name the other nodes with -n",
					  "%s does not answer", admin->names[n]);
		json_decref(status);
		if (is_up)
			return ADMIN_FAIL(admin, RC_STATE, "cmrunnode adds a node to it",
					  "the cluster is already running on %s", admin->names[n]);
	}
	return 0;
}

/* *halted are those of the nodes that answer. */
static int halted_find(struct admin *admin, nodes_t nodes, nodes_t *halted)
{
	*halted = 0;
	FOR_EACH_NODE (n, nodes) {
		json_t *status = admin_status(admin, n);
		const int is_halted = member_is(status, "state", "halted");
		const int is_ejected = member_is_true(status, "ejected");

		if (!status && !admin_is_silence(admin->err.rc))
			return admin->err.rc;
		if (!status)
			continue;
		json_decref(status);
		if (!is_halted)
			return ADMIN_FAIL(admin, RC_STATE, "wait for it, or halt it: cmhaltnode",
					  "%s is not off: its clusterd answers", admin->names[n]);
		if (is_ejected)
			return ADMIN_FAIL(admin, RC_STATE, "reboot it, or switch it off",
					  "%s was ejected from its data disks", admin->names[n]);
		*halted |= node_bit(n);
	}
	return 0;
}

/* The halted take part for a moment. If they have the last votes, the others lose their quorum when they go. */
static int votes_check(struct admin *admin, nodes_t nodes, nodes_t halted)
{
	FOR_EACH_NODE (n, nodes)
		if (!halted || member_number(admin_node(admin, n), "votes"))
			return 0;
	return ADMIN_FAIL(admin, RC_STATE, "name a node with votes too, or change NODE_VOTES",
			  "%s has no vote, and would lose its quorum", ADMIN_NAMES(admin, nodes));
}

/* The node that knows the newest view; of equals, its coordinator. */
static unsigned best_find(struct admin *admin, nodes_t nodes)
{
	json_int_t best_rank = -1;
	unsigned best = 0;

	FOR_EACH_NODE (n, nodes) {
		json_t *status = admin_status(admin, n);
		const json_int_t rank = 2 * member_number(status, "epoch") +
					member_is(status, "coordinator", admin->names[n]);

		json_decref(status);
		if (rank > best_rank) {
			best_rank = rank;
			best = n;
		}
	}
	return best;
}

/* One that has rebooted is lost, and keeps its power only if it halts as a member. The view may have dropped it. */
static void idle_await(struct admin *admin, nodes_t idle)
{
	enum { WAIT_MS = 10000, LOOK_MS = 100 };
	struct admin_wait wait = admin_wait_begin(admin);

	wait.deadline = mono_add_ms(wait.began, WAIT_MS);
	FOR_EACH_NODE (n, idle)
		while (admin_wait_check(admin, &wait, "", "%s to join", admin->names[n]) == 0) {
			json_t *status = admin_status(admin, n);
			const int waits = status && !member_is_true(status, "quorate");

			json_decref(status);
			if (!waits)
				break;
			clock_sleep_until(mono_add_ms(clock_now(), LOOK_MS));
		}
}

/* The log may have brought other votes, and a disk may be full. Then the helpers cannot go, and all halt again. */
static int helpers_halt(struct admin *admin, nodes_t nodes, nodes_t helpers)
{
	nodes_t halted;
	const int rc = halt_ask(admin, helpers, &halted);

	if (rc != RC_STATE)
		return rc;
	return halt_ask(admin, nodes | helpers, &halted)
		       ?: ADMIN_FAIL(admin, RC_STATE,
				     "see NODE_VOTES and df /var/lib/holdfast, or start more nodes",
				     "%s would lose quorum without %s, so all are halted again",
				     ADMIN_NAMES(admin, nodes), ADMIN_NAMES(admin, helpers));
}

/* S3: a halted node may alone know what was changed or detached last. So it takes part until the others have the log. */
static int part_start(struct admin *admin, nodes_t nodes, nodes_t halted)
{
	const nodes_t silent = admin->nodes & ~nodes & ~halted;
	nodes_t running, idle = 0;
	struct err why;
	int rc;

	if (halted)
		admin_say(admin, "waiting",
			  "For a moment %s takes part, to hand over its log. Nothing starts there.",
			  ADMIN_NAMES(admin, halted));
	rc = admin_ask_all(admin, nodes, "run", &running) ||
	     admin_ask_all(admin, halted, "run-idle", &idle) ||
	     (silent ? absent_override(admin, best_find(admin, nodes | halted), silent)
		     : setup_first_view(admin)) ||
	     admin_await_members(admin, nodes);
	why = admin->err;
	if (rc == 0 && silent)
		idle_await(admin, idle);
	if (helpers_halt(admin, nodes, idle) && !rc)
		return admin->err.rc;
	admin->err = why;
	if (rc || admin_await_members(admin, nodes))
		return admin->err.rc;
	admin_say(admin, "formed", "Cluster %s is up, with %s.",
		  member_text(admin->status, "cluster"), ADMIN_NAMES(admin, nodes));
	return 0;
}

static int start(struct admin *admin)
{
	nodes_t nodes, absent, halted;

	if ((cm_given.is_preview ? admin_look : setup_start)(admin) ||
	    admin_choose(admin, names, names_count, admin->nodes, &nodes) ||
	    down_check(admin, nodes) ||
	    (nodes == admin->nodes ? admin_names_check : admin_nodes_check)(admin, nodes))
		return admin->err.rc;
	absent = admin->nodes & ~nodes;
	if (halted_find(admin, absent, &halted) || admin_nodes_check(admin, halted) ||
	    votes_check(admin, nodes, halted))
		return admin->err.rc;
	if (cm_given.is_preview) {
		if (admin_preview_all(admin, nodes, "run") ||
		    admin_preview_all(admin, halted, "run-idle"))
			return admin->err.rc;
		admin_say(admin, "preview", "Would start %s%s%s.", ADMIN_NAMES(admin, nodes),
			  absent ? ", after proof that nothing runs on " : "",
			  absent ? ADMIN_NAMES(admin, absent) : "");
		packages_foretell(admin, "join", nodes);
		return 0;
	}
	if (cm_given.is_verbose)
		admin_say(admin, "waiting", "Waiting for the cluster to form ...");
	return absent ? part_start(admin, nodes, halted) : setup_form(admin);
}

static int run(struct cli *cli)
{
	return admin_run(cli, start);
}

const struct command cmruncl = {
	.name = "cmruncl",
	.args = "",
	.summary = "start a cluster that is down",
	.options = options,
	.run = run,
	CM_EXITS,
};
