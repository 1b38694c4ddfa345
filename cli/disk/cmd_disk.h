/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cmd_disk.h - `holdfast disk`: shared disks.
 *
 * Caller: main.c. Each subcommand is in the file of its name.
 */
#ifndef HOLDFAST_CLI_CMD_DISK_H
#define HOLDFAST_CLI_CMD_DISK_H

#include "cli/common/command.h"

extern const struct command disk_commands[];

/* Each beside the code that uses them. */
extern const struct option_row disk_init_options[], disk_test_options[], disk_doctor_options[],
	disk_lastwords_options[];

int disk_init_command(struct cli *cli);
int disk_show_command(struct cli *cli);
int disk_lastwords_command(struct cli *cli);
int disk_watch_command(struct cli *cli);
int disk_test_command(struct cli *cli);
int disk_rebind_command(struct cli *cli);
int disk_upgrade_command(struct cli *cli);
int disk_doctor_command(struct cli *cli);

#endif
