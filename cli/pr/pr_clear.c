/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * pr_clear.c - `holdfast pr clear`: remove all keys and the reservation.
 */
#include <stdio.h>

#include "cli/pr/cmd_pr.h"
#include "cli/pr/session.h"

static int confirm(struct pr_run *run)
{
	char what[512], wanted[32], held[80];
	int status = pr_run_state_read(run);
	uint32_t total = run->state.keys.total;

	if (status)
		return status;
	if (total == pr_run_key_count(run, run->key) && (total > 0 || pr_given.registers))
		return 0; /* nobody else is there */
	pr_reservation_text(&run->state.reservation, held, sizeof held);
	snprintf(what, sizeof what,
		 "removes all %u keys from %s, and the reservation (%s): everybody may write then",
		 total, pr_client_name(run->client), held);
	snprintf(wanted, sizeof wanted, "%u", total);
	return pr_run_confirm(run, what, "the number of keys", wanted);
}

static const char *lacks(const struct pr_run *run)
{
	if (run->state.keys.total)
		return "keys are there again";
	return run->state.reservation.is_held ? "a reservation is there still" : NULL;
}

static int act(struct pr_run *run)
{
	struct pr_change change = {
		.out = { .command = PR_CLEAR, .key = run->key },
		.lacks = lacks,
	};
	int status = confirm(run);

	snprintf(change.done, sizeof change.done, "all keys and the reservation removed");
	return status ? status : pr_run_change(run, &change);
}

int pr_clear_command(struct cli *cli)
{
	return pr_run_act(cli, PR_ACT_CLEARS, act);
}
