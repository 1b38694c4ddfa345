/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cmd_pr.h - the subcommands of `holdfast pr`.
 *
 * Callers: main.c.
 */
#ifndef HOLDFAST_CLI_CMD_PR_H
#define HOLDFAST_CLI_CMD_PR_H

#include "cli/common/command.h"

extern const struct command pr_commands[];

/* Each returns the exit status. */
int pr_keys_command(struct cli *cli);
int pr_reservation_command(struct cli *cli);
int pr_capabilities_command(struct cli *cli);
int pr_full_status_command(struct cli *cli);
int pr_register_command(struct cli *cli);
int pr_unregister_command(struct cli *cli);
int pr_reserve_command(struct cli *cli);
int pr_release_command(struct cli *cli);
int pr_preempt_command(struct cli *cli);
int pr_clear_command(struct cli *cli);

#endif
