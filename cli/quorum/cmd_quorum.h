/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cmd_quorum.h - `holdfast quorum`: who goes on after which failure.
 *
 * Caller: main.c.
 */
#ifndef HOLDFAST_CLI_CMD_QUORUM_H
#define HOLDFAST_CLI_CMD_QUORUM_H

#include "cli/common/command.h"

extern const struct command quorum_commands[];

extern const struct option_row quorum_explain_options[];
int quorum_explain_run(struct cli *cli);

#endif
