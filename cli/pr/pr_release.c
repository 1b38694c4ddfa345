/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * pr_release.c - `holdfast pr release`: give the reservation up; registrations stay.
 */
#include <stdio.h>

#include "cli/pr/cmd_pr.h"
#include "cli/pr/session.h"

static const char *lacks(const struct pr_run *run)
{
	const struct pr_reservation *r = &run->state.reservation;

	if (r->is_held && !pr_type_is_all_registrants(r->type) && r->key == run->key)
		return "another session with this key holds it still";
	return NULL;
}

static int act(struct pr_run *run)
{
	struct pr_change change = {
		.out = { .command = PR_RELEASE, .key = run->key, .type = run->type },
		.lacks = lacks,
	};
	char key[PR_KEY_TEXT_BYTES];

	snprintf(change.done, sizeof change.done, "not reserved by %s any more",
		 pr_key_text(run->key, key));
	return pr_run_change(run, &change);
}

int pr_release_command(struct cli *cli)
{
	return pr_run_act(cli, PR_ACT_PLAIN, act);
}
