/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * pr_reserve.c - `holdfast pr reserve`: take the reservation.
 */
#include <stdio.h>

#include "cli/pr/cmd_pr.h"
#include "cli/pr/session.h"

static const char *lacks(const struct pr_run *run)
{
	if (pr_run_key_holds(run) && run->state.reservation.type == run->type)
		return NULL;
	return "another reservation is there";
}

static int act(struct pr_run *run)
{
	struct pr_change change = {
		.out = { .command = PR_RESERVE, .key = run->key, .type = run->type },
		.lacks = lacks,
	};
	char key[PR_KEY_TEXT_BYTES];

	snprintf(change.done, sizeof change.done, "reserved by %s: %s", pr_key_text(run->key, key),
		 pr_type_word(run->type));
	return pr_run_change(run, &change);
}

int pr_reserve_command(struct cli *cli)
{
	return pr_run_act(cli, PR_ACT_PLAIN, act);
}
