/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cmd_cluster.h - `holdfast cluster`: make a cluster, join it, watch it, and help it on.
 *
 * Caller: main.c. Each command is in the file of its name, and returns the exit status.
 */
#ifndef HOLDFAST_CLI_CMD_CLUSTER_H
#define HOLDFAST_CLI_CMD_CLUSTER_H

#include "cli/common/command.h"

extern const struct command cluster_commands[];

extern const struct option_row cluster_create_options[];
int cluster_create_run(struct cli *cli);

extern const struct option_row cluster_join_options[];
int cluster_join_run(struct cli *cli);

extern const struct option_row cluster_invite_options[];
int cluster_invite_run(struct cli *cli);

extern const struct option_row cluster_override_options[];
int cluster_override_run(struct cli *cli);

int cluster_confirm_run(struct cli *cli);

extern const struct option_row cluster_events_options[];
int cluster_events_run(struct cli *cli);

int cluster_metrics_run(struct cli *cli);

#endif
