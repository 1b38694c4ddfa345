/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * package_move.c - `holdfast package move`: move a package; by default to the best other node.
 */
#include "cli/package/cmd_package.h"

static int move(struct admin *admin)
{
	return change_each(admin, change_move);
}

int package_move_run(struct cli *cli)
{
	if (cli->args_count == 2)
		change_given.nodes[change_given.nodes_count++] = cli->args[--cli->args_count];
	change_given.lingers = 1;
	return change_run(cli, move);
}
