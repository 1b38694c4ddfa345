/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cmd_device.h - `holdfast device`: profiles of SNMP devices.
 *
 * Caller: main.c.
 */
#ifndef HOLDFAST_CLI_CMD_DEVICE_H
#define HOLDFAST_CLI_CMD_DEVICE_H

#include "cli/common/command.h"

extern const struct command device_commands[];

/* Each is in the file of its name, and returns the exit status. */
int device_check_command(struct cli *cli);
int device_list_command(struct cli *cli);

extern const struct option_row device_check_options[], device_list_options[];

#endif
