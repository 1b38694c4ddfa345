/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * pr_unregister.c - `holdfast pr unregister`: remove the registration of this initiator port.
 */
#include <stdio.h>

#include "cli/pr/cmd_pr.h"
#include "cli/pr/session.h"

/* The key may still be there afterwards: another port or session may have it too. */
static int act(struct pr_run *run)
{
	struct pr_change change = {
		.out = { .command = PR_REGISTER,
			 .key = run->key,
			 .all_target_ports = (unsigned)pr_given.all_ports },
	};
	char key[PR_KEY_TEXT_BYTES];

	snprintf(change.done, sizeof change.done, "%s unregistered", pr_key_text(run->key, key));
	return pr_run_change(run, &change);
}

int pr_unregister_command(struct cli *cli)
{
	return pr_run_act(cli, PR_ACT_PLAIN, act);
}
