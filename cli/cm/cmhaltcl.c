/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cmhaltcl.c - halt all nodes of the cluster.
 */
#include "cli/cm/commands.h"
#include "cli/cm/halt.h"

static int halt(struct admin *admin)
{
	nodes_t silent, unsure;

	if (admin_look(admin))
		return admin->err.rc;
	silent = admin_silent(admin, admin->nodes);
	/* Only a view with quorum tells that a silent node runs nothing. */
	unsure = silent;
	if (member_is_true(admin->status, "quorate"))
		unsure &= admin_listed(admin, "members") | admin_listed(admin, "lost");
	if (admin_nodes_check(admin, admin->nodes & ~silent) ||
	    (!member_is_true(admin->status, "quorate") &&
	     admin_removals_check(admin, admin_saying(admin, "quorate"))) ||
	    halt_nodes(admin, admin->nodes & ~silent, 1))
		return admin->err.rc;
	if (unsure)
		return ADMIN_FAIL(admin, RC_UNREACHABLE, "run cmhaltnode there",
				  "%s: does not answer, and may still run",
				  ADMIN_NAMES(admin, unsure));
	return 0;
}

static int run(struct cli *cli)
{
	return admin_run(cli, halt);
}

const struct command cmhaltcl = {
	.name = "cmhaltcl",
	.args = "",
	.summary = "halt all nodes of the cluster",
	.options = halt_options,
	.run = run,
	CM_EXITS,
};
