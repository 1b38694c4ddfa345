/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cmruncl.c - start a cluster that is down.
 */
#include "cli/cluster/absent.h"
#include "cli/cluster/setup.h"
#include "cli/cm/commands.h"
#include "cli/package/packages.h"

static const char *names[CLUSTER_NODES_MAX];
static unsigned names_count;
static int ignored;

static const struct option_row options[] = {
	{ "node", 'n', "NODE", "only these; each of the others must be halted, or proven off",
	  .list = names, .count = &names_count, .most = CLUSTER_NODES_MAX },
	{ "force", 'f', NULL, "has no effect: it proves nothing", .flag = &ignored },
	{ "yes", 'y', NULL, "cut the power of the others without asking", .flag = &cli_given.yes },
	{ .rows = cm_probe_options },
	{ .rows = cm_change_options },
	{ 0 },
};

/* *best is the node that knows the newest view; of equals, its coordinator. */
static int down_check(struct admin *admin, nodes_t nodes, unsigned *best)
{
	json_int_t best_rank = -1;

	FOR_EACH_NODE (n, nodes) {
		json_t *status = admin_status(admin, n);
		json_int_t rank = 2 * member_number(status, "epoch") +
				  member_is(status, "coordinator", admin->names[n]);
		int is_up = member_is_true(status, "quorate");

		if (!status)
			return ADMIN_FAIL(admin, admin->err.rc,
					  "start its clusterd, or name the other nodes with -n",
					  "%s does not answer", admin->names[n]);
		json_decref(status);
		if (is_up)
			return ADMIN_FAIL(admin, RC_STATE, "cmrunnode adds a node to it",
					  "the cluster is already running on %s", admin->names[n]);
		if (rank > best_rank) {
			best_rank = rank;
			*best = n;
		}
	}
	return 0;
}

static int start(struct admin *admin)
{
	nodes_t nodes, absent, running;
	unsigned best = 0;

	if ((cm_given.is_preview ? admin_look : setup_start)(admin) ||
	    admin_choose(admin, names, names_count, admin->nodes, &nodes) ||
	    down_check(admin, nodes, &best) || admin_nodes_check(admin, nodes))
		return admin->err.rc;
	absent = admin->nodes & ~nodes;
	if (cm_given.is_preview) {
		admin_say(admin, "preview", "Would start %s%s%s.", ADMIN_NAMES(admin, nodes),
			  absent ? ", after proof that nothing runs on " : "",
			  absent ? ADMIN_NAMES(admin, absent) : "");
		packages_foretell(admin, "join", nodes);
		return 0;
	}
	if (cm_given.is_verbose)
		admin_say(admin, "waiting", "Waiting for the cluster to form ...");
	if (!absent)
		return setup_form(admin);
	if (admin_ask_all(admin, nodes, "run", &running) || absent_override(admin, best, absent))
		return admin->err.rc;
	return admin_await_members(admin, nodes);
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
