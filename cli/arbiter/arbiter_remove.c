/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * arbiter_remove.c - `holdfast arbiter remove`: make the quorum server forget a cluster.
 */
#include "cli/arbiter/cmd_arbiter.h"
#include "cli/common/options.h"

static int force;

const struct option_row arbiter_remove_options[] = {
	{ "force", 0, NULL, "also while its nodes are connected", .flag = &force },
	{ .rows = options_output },
	{ 0 },
};

int arbiter_remove_run(struct cli *cli)
{
	if (cli->args_count != 1)
		return cli_usage(cli, "which cluster?");
	return arbiterd_change(cli, "remove", cli->args[0], json_pack("{s:b}", "force", force),
			       "removed");
}
