/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * completion.h - what a shell may offer for the word that is being typed.
 *
 * `holdfast completion -- WORD...` prints it: a line for each candidate, with a tab and an explanation
 * behind it where there is one. A line that begins with a colon tells the shell to add what it knows
 * itself. The scripts completion.bash, .zsh and .fish ask for it and hold no list of their own.
 * Callers: main.c, and the commands that can complete their arguments (struct command.complete).
 */
#ifndef HOLDFAST_CLI_COMPLETION_H
#define HOLDFAST_CLI_COMPLETION_H

#include "cli/common/command.h"

/* Offer a word if cli->typed is its beginning. about may be NULL. */
void completion_offer(const struct cli *cli, const char *word, const char *about);

/* Files; for struct command.complete too. */
void completion_files(const struct cli *cli);

/* For the command that was found; words are those behind it, without the one being typed. */
void completion_print(struct cli *cli, const struct option_row *rows, int count, char **words);

#endif
