/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * pr_reservation.c - `holdfast pr reservation`: the reservation holder, and the type.
 */
#include "cli/pr/cmd_pr.h"
#include "cli/pr/session.h"

static int show(struct pr_run *run)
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
	return pr_run_look(cli, PR_READ_RESERVATION, show);
}
