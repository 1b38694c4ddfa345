/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cmd_agent.h - `holdfast agent`: the kit for those who write fence agents.
 *
 * Caller: main.c.
 */
#ifndef HOLDFAST_CLI_CMD_AGENT_H
#define HOLDFAST_CLI_CMD_AGENT_H

#include "cli/common/command.h"

extern const struct command agent_commands[];

/* Each is in the file of its name, and returns the exit status. */
int agent_new_command(struct cli *cli);
int agent_conform_command(struct cli *cli);

extern const struct option_row agent_new_options[], agent_conform_options[];

#endif
