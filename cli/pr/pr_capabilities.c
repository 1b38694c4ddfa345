/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * pr_capabilities.c - `holdfast pr capabilities`: what the target says that it can do.
 */
#include "cli/pr/cmd_pr.h"
#include "cli/pr/session.h"

static int show(struct pr_run *run)
{
	struct pr_capabilities capabilities;
	struct err err = { 0 };

	if (pr_capabilities_in(run->answer.data, run->answer.bytes, &capabilities, &err))
		return cli_fail(run->cli, &err);
	pr_view_capabilities(&run->out, &capabilities);
	return CLI_EXIT_OK;
}

int pr_capabilities_command(struct cli *cli)
{
	return pr_run_look(cli, PR_REPORT_CAPABILITIES, show);
}
