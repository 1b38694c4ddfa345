/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cmd_key.h - `holdfast key`: the keys that seal a cluster's disks and packets.
 *
 * Caller: main.c.
 */
#ifndef HOLDFAST_CLI_CMD_KEY_H
#define HOLDFAST_CLI_CMD_KEY_H

#include "cli/common/command.h"

extern const struct command key_commands[];

/* Each is in the file of its name, and returns the exit status. */
int key_new_command(struct cli *cli);
int key_rotate_command(struct cli *cli);
int key_show_command(struct cli *cli);

#endif
