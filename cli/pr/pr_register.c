/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * pr_register.c - `holdfast pr register`: register a key, or replace that of this initiator port.
 */
#include <stdio.h>

#include "cli/pr/cmd_pr.h"
#include "cli/pr/session.h"

static const char *lacks(const struct pr_run *run)
{
	return pr_run_key_count(run, run->key) ? NULL : "the key is not there";
}

static int act(struct pr_run *run)
{
	struct pr_change change = {
		.out = { .command = pr_given.ignore_existing ? PR_REGISTER_AND_IGNORE : PR_REGISTER,
			 .key = run->old_key,
			 .service_key = run->key,
			 .aptpl = (unsigned)pr_given.aptpl,
			 .all_target_ports = (unsigned)pr_given.all_ports },
		.lacks = lacks,
	};
	char key[PR_KEY_TEXT_BYTES];

	snprintf(change.done, sizeof change.done, "%s registered", pr_key_text(run->key, key));
	return pr_run_change(run, &change);
}

int pr_register_command(struct cli *cli)
{
	return pr_run_act(cli, PR_ACT_PLAIN, act);
}
