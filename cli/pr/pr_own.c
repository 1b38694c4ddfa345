/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * pr_own.c - `holdfast pr register`, `unregister`, `reserve` and `release`, which eject nobody.
 */
#include <stdio.h>

#include "cli/pr/cmd_pr.h"
#include "cli/pr/session.h"

static const char *register_lacks(const struct pr_run *run)
{
	return pr_run_key_count(run, run->key) ? NULL : "the key is not there";
}

static int register_act(struct pr_run *run)
{
	struct pr_change change = {
		.out = { .command = pr_given.ignore_existing ? PR_REGISTER_AND_IGNORE : PR_REGISTER,
			 .key = run->old_key,
			 .service_key = run->key,
			 .aptpl = (unsigned)pr_given.aptpl,
			 .all_target_ports = (unsigned)pr_given.all_ports },
		.lacks = register_lacks,
	};
	char key[PR_KEY_TEXT_BYTES];

	snprintf(change.done, sizeof change.done, "%s registered", pr_key_text(run->key, key));
	return pr_run_change(run, &change);
}

int pr_register_command(struct cli *cli)
{
	return pr_run_act(cli, PR_ACT_PLAIN, register_act);
}

/* The key may still be there afterwards: another port or session may have it too. */
static int unregister_act(struct pr_run *run)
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
	return pr_run_act(cli, PR_ACT_PLAIN, unregister_act);
}

static const char *reserve_lacks(const struct pr_run *run)
{
	if (pr_run_key_holds(run) && run->state.reservation.type == run->type)
		return NULL;
	return "another reservation is there";
}

static int reserve_act(struct pr_run *run)
{
	struct pr_change change = {
		.out = { .command = PR_RESERVE, .key = run->key, .type = run->type },
		.lacks = reserve_lacks,
	};
	char key[PR_KEY_TEXT_BYTES];

	snprintf(change.done, sizeof change.done, "reserved by %s: %s", pr_key_text(run->key, key),
		 pr_type_word(run->type));
	return pr_run_change(run, &change);
}

int pr_reserve_command(struct cli *cli)
{
	return pr_run_act(cli, PR_ACT_PLAIN, reserve_act);
}

static const char *release_lacks(const struct pr_run *run)
{
	const struct pr_reservation *r = &run->state.reservation;

	if (r->is_held && !pr_type_is_all_registrants(r->type) && r->key == run->key)
		return "another session with this key holds it still";
	return NULL;
}

static int release_act(struct pr_run *run)
{
	struct pr_change change = {
		.out = { .command = PR_RELEASE, .key = run->key, .type = run->type },
		.lacks = release_lacks,
	};
	char key[PR_KEY_TEXT_BYTES];

	snprintf(change.done, sizeof change.done, "not reserved by %s any more",
		 pr_key_text(run->key, key));
	return pr_run_change(run, &change);
}

int pr_release_command(struct cli *cli)
{
	return pr_run_act(cli, PR_ACT_PLAIN, release_act);
}
