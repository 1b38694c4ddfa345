/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * pr_full_status.c - `holdfast pr full-status`: every registration with its initiator port.
 */
#include "cli/pr/cmd_pr.h"
#include "cli/pr/session.h"

static int show(struct pr_run *run)
{
	struct pr_full_status walk;
	struct err err = { 0 };

	if (pr_full_status_in(run->answer.data, run->answer.bytes, &walk, &err) ||
	    pr_view_full_status(&run->out, &walk, &err))
		return cli_fail(run->cli, &err);
	return CLI_EXIT_OK;
}

int pr_full_status_command(struct cli *cli)
{
	return pr_run_look(cli, PR_READ_FULL_STATUS, show);
}
