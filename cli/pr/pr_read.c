/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * pr_read.c - `holdfast pr keys`, `reservation`, `capabilities` and `full-status`.
 */
#include "cli/pr/cmd_pr.h"
#include "cli/pr/session.h"

static int keys_show(struct pr_run *run)
{
	struct err err = { 0 };

	if (pr_keys_in(run->answer.data, run->answer.bytes, &run->state.keys, &err))
		return cli_fail(run->cli, &err);
	pr_view_keys(&run->out, &run->state.keys);
	return CLI_EXIT_OK;
}

int pr_keys_command(struct cli *cli)
{
	return pr_run_look(cli, PR_READ_KEYS, keys_show);
}

static int reservation_show(struct pr_run *run)
{
	struct err err = { 0 };

	if (pr_reservation_in(run->answer.data, run->answer.bytes, &run->state.reservation, &err))
		return cli_fail(run->cli, &err);
	/* The keys tell who "all registrants" are. */
	if (pr_type_is_all_registrants(run->state.reservation.type) && pr_run_keys_read(run))
		return CLI_EXIT_NOT;
	pr_view_reservation(&run->out, &run->state);
	return CLI_EXIT_OK;
}

int pr_reservation_command(struct cli *cli)
{
	return pr_run_look(cli, PR_READ_RESERVATION, reservation_show);
}

static int capabilities_show(struct pr_run *run)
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
	return pr_run_look(cli, PR_REPORT_CAPABILITIES, capabilities_show);
}

static int full_status_show(struct pr_run *run)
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
	return pr_run_look(cli, PR_READ_FULL_STATUS, full_status_show);
}
