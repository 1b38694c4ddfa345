/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cmhaltnode.c - take nodes out of the cluster in order; default: this one.
 */
#include "cli/cm/commands.h"
#include "cli/cm/halt.h"

static int halt(struct admin *admin)
{
	nodes_t nodes;

	if (admin_look(admin) || admin_choose_args(admin, node_bit(admin->self), &nodes))
		return admin->err.rc;
	return halt_nodes(admin, nodes, 0);
}

static int run(struct cli *cli)
{
	return admin_run(cli, halt);
}

const struct command cmhaltnode = {
	.name = "cmhaltnode",
	.args = "[NODE]...",
	.summary = "take nodes out of the cluster cleanly; default: this one",
	.options = halt_options,
	.run = run,
	CM_EXITS,
};
