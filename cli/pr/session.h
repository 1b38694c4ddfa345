/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * session.h - what the subcommands of `holdfast pr` share: one session with one disk.
 *
 * A subcommand sends one command and reads back the result. "Done" means read back, not sent. The
 * outcome of a command without an answer is unknown. Others are ejected only with --for-real, and
 * after a typed confirmation.
 *
 * Functions that return int give 0, or the exit status after a message, unless they say otherwise.
 */
#ifndef HOLDFAST_CLI_SESSION_H
#define HOLDFAST_CLI_SESSION_H

#include "cli/pr/pr_view.h"

/* The options; cmd_pr.c. */
extern struct pr_given {
	const char *key, *old_key, *type, *initiator;
	unsigned nexus;
	int aborts, aptpl, registers, ignore_existing, all_ports;
} pr_given;

struct pr_run {
	const struct cli *cli;
	struct output out;
	struct pr_client *client;
	struct pr_client_answer answer;
	struct pr_state state;
	uint64_t key, old_key, victim;
	enum pr_type type;
	int leaves_no_key; /* so any path of a multipath device will do */
};

/* ---- session.c ---- */

/* Open the disk, send a PERSISTENT RESERVE IN command, and let `show` print run->answer. */
int pr_run_look(const struct cli *cli, enum pr_command command, int (*show)(struct pr_run *run));

/* Open the disk and call `act`. PR_ACT_EJECTS: the second argument is a key to eject. */
enum pr_act { PR_ACT_PLAIN, PR_ACT_EJECTS, PR_ACT_CLEARS };
int pr_run_act(const struct cli *cli, enum pr_act kind, int (*act)(struct pr_run *run));

/* Read into run->state: the keys alone, or keys and reservation. */
int pr_run_keys_read(struct pr_run *run);
int pr_run_state_read(struct pr_run *run);

/* Explain why run->answer is not what was asked for. */
int pr_run_fail(const struct pr_run *run, enum pr_command command);

/* ---- session_change.c ---- */

enum { PR_SENTENCE_BYTES = 200 };

struct pr_change {
	struct pr_out out;
	/* Looks at run->state afterwards. Returns what is wrong with it, or NULL. May be NULL. */
	const char *(*lacks)(const struct pr_run *run);
	char done[PR_SENTENCE_BYTES]; /* printed on success */
};

/* Register if --register was given. Then send the command, read back, and print the result. */
int pr_run_change(struct pr_run *run, const struct pr_change *change);

/* Demand --for-real, and have `wanted` typed. `what` tells the harm; `label` names `wanted`. */
int pr_run_confirm(const struct pr_run *run, const char *what, const char *label,
		   const char *wanted);

/* By run->state: how often a key is registered, and whether run->key holds the reservation (1). */
uint32_t pr_run_key_count(const struct pr_run *run, uint64_t key);
int pr_run_key_holds(const struct pr_run *run);

#endif
