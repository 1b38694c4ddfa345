/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * pr_keys.c - `holdfast pr keys`: the keys that are registered.
 */
#include "cli/pr/cmd_pr.h"
#include "cli/pr/session.h"

static int show(struct pr_run *run)
{
	struct err err = { 0 };

	if (pr_keys_in(run->answer.data, run->answer.bytes, &run->state.keys, &err))
		return cli_fail(run->cli, &err);
	pr_view_keys(&run->out, &run->state.keys);
	return CLI_EXIT_OK;
}

int pr_keys_command(struct cli *cli)
{
	return pr_run_look(cli, PR_READ_KEYS, show);
}
