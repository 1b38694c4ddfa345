/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cmmovepkg.c - move a package to another node in one step.
 */
#include "cli/package/change.h"

static const struct option_row options[] = {
	{ "node", 'n', "NODE", "move it to this node; default: the best other node",
	  CHANGE_NODES(1) },
	{ .rows = cm_change_options },
	{ 0 },
};

static int move(struct admin *admin)
{
	return change_each(admin, change_move);
}

static int run(struct cli *cli)
{
	return change_run(cli, move);
}

const struct command cmmovepkg = {
	.name = "cmmovepkg",
	.args = "PACKAGE",
	.summary = "move a package to another node in one step",
	.options = options,
	.run = run,
	CM_EXITS,
};
