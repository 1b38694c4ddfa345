/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * pr_preempt.c - `holdfast pr preempt`: eject another key, and take its reservation.
 */
#include <stdio.h>

#include "cli/common/output.h"
#include "cli/pr/cmd_pr.h"
#include "cli/pr/session.h"

static enum pr_command command(void)
{
	return pr_given.aborts ? PR_PREEMPT_AND_ABORT : PR_PREEMPT;
}

/* Nobody is ejected who is not there, whatever a target answers to that. */
static int nobody_there(struct pr_run *run)
{
	static const struct pr_reply not_sent = { .meaning = PR_MEANS_NOT_SENT };
	struct err err = { 0 };
	char key[PR_KEY_TEXT_BYTES];

	pr_view_result(&run->out, command(), "conflict", STYLE_BAD, "not done: nobody has that key",
		       &not_sent, &run->state);
	err_set(&err, RC_STATE, "\"holdfast pr keys\" tells what is registered",
		"%s: key %s is not registered, so there is nobody to eject; nothing was done",
		pr_client_name(run->client), pr_key_text(run->victim, key));
	return cli_fail(run->cli, &err);
}

static int confirm(struct pr_run *run)
{
	const struct pr_state *state = &run->state;
	char what[512], key[PR_KEY_TEXT_BYTES], held[80];
	int status;

	if (run->victim == run->key)
		return cli_usage(run->cli, "the key to eject is the one of this side");
	status = pr_run_state_read(run);
	if (status)
		return status;
	/* A reservation may outlive the registration of its holder, on targets that break SPC-4. */
	if (pr_run_key_count(run, run->victim) == 0 && state->keys.total == state->keys.count &&
	    !(state->reservation.is_held && state->reservation.key == run->victim))
		return nobody_there(run);
	pr_reservation_text(&state->reservation, held, sizeof held);
	snprintf(what, sizeof what, "ejects %s from %s (registered %u times; reservation: %s)%s",
		 pr_key_text(run->victim, key), pr_client_name(run->client),
		 pr_run_key_count(run, run->victim), held,
		 pr_given.registers
			 ? "; this side is registered first, also if it was itself ejected"
			 : "");
	return pr_run_confirm(run, what, "the key", key);
}

static const char *lacks(const struct pr_run *run)
{
	return pr_run_key_count(run, run->victim) ? "the ejected key is there again" : NULL;
}

static int act(struct pr_run *run)
{
	struct pr_change change = {
		.out = { .command = command(),
			 .key = run->key,
			 .service_key = run->victim,
			 .type = run->type },
		.lacks = lacks,
	};
	char key[PR_KEY_TEXT_BYTES];
	int status = confirm(run);

	snprintf(change.done, sizeof change.done, "%s ejected%s", pr_key_text(run->victim, key),
		 pr_given.aborts ? ", its commands aborted"
				 : "; commands that it has under way may still land");
	return status ? status : pr_run_change(run, &change);
}

int pr_preempt_command(struct cli *cli)
{
	return pr_run_act(cli, PR_ACT_EJECTS, act);
}
