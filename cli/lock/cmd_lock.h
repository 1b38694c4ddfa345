/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cmd_lock.h - `holdfast lock`: the cluster lock and the named locks, through lockd.
 *
 * Caller: main.c. Each subcommand is in the file of its name.
 */
#ifndef HOLDFAST_CLI_CMD_LOCK_H
#define HOLDFAST_CLI_CMD_LOCK_H

#include "cli/common/command.h"

/* Exit statuses of `run`, beside those of COMMAND. As env(1) and timeout(1): 125 to 127. */
enum {
	LOCK_EXIT_NOT_GOT = 120,
	LOCK_EXIT_LOST = 121,
	LOCK_EXIT_NO_LOCKD = 122,
	LOCK_EXIT_FAILED = 125,
	LOCK_EXIT_NOT_EXECUTABLE = 126,
	LOCK_EXIT_NOT_FOUND = 127,
	LOCK_EXIT_SIGNAL = 128, /* and the number of the signal that ended it */
};

extern const struct command lock_commands[];

/* Each beside the code that uses them. */
extern const struct option_row lock_claim_options[], lock_run_options[];

/* The names that lockd knows, for the shell; named.c. */
void lock_names_complete(const struct cli *cli);

int lock_status_command(struct cli *cli);
int lock_claim_command(struct cli *cli);
int lock_record_command(struct cli *cli);
int lock_run_command(struct cli *cli);
int lock_list_command(struct cli *cli);
int lock_show_command(struct cli *cli);
int lock_break_command(struct cli *cli);

/* 0, or CLI_EXIT_USAGE after a message: it is no lock's name. */
int lock_name_check(const struct cli *cli, const char *name);

/* Who asks: the user, and behind sudo the one who used it. */
void lock_user(char *text, size_t size);

#endif
