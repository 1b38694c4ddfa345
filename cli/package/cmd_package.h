/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cmd_package.h - `holdfast package`: its subcommands, each in the file of its name. Caller: main.c.
 */
#ifndef HOLDFAST_CLI_PACKAGE_CMD_PACKAGE_H
#define HOLDFAST_CLI_PACKAGE_CMD_PACKAGE_H

#include "cli/package/change.h"

extern const struct command package_commands[];

extern const struct option_row package_add_options[], package_show_options[],
	package_start_options[], package_stop_options[], package_plan_options[],
	package_log_options[], package_maintain_options[], package_remove_options[],
	package_break_glass_options[], package_give_back_options[];

int package_add_run(struct cli *cli);
int package_list_run(struct cli *cli);
int package_show_run(struct cli *cli);
int package_start_run(struct cli *cli);
int package_stop_run(struct cli *cli);
int package_move_run(struct cli *cli);
int package_plan_run(struct cli *cli);
int package_why_run(struct cli *cli);
int package_log_run(struct cli *cli);
int package_maintain_run(struct cli *cli);
int package_remove_run(struct cli *cli);
int package_detach_run(struct cli *cli);
int package_attach_run(struct cli *cli);
int package_forget_run(struct cli *cli);
int package_break_glass_run(struct cli *cli);
int package_give_back_run(struct cli *cli);

#endif
