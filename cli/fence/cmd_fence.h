/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cmd_fence.h - the subcommands of `holdfast fence`.
 *
 * Caller: main.c.
 */
#ifndef HOLDFAST_CLI_CMD_FENCE_H
#define HOLDFAST_CLI_CMD_FENCE_H

#include "cli/common/command.h"

extern const struct command fence_commands[];

#endif
