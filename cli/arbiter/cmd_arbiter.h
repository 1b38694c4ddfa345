/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cmd_arbiter.h - `holdfast arbiter`: the clusters of a quorum server.
 *
 * Callers: main.c, and the files of this folder.
 */
#ifndef HOLDFAST_CLI_CMD_ARBITER_H
#define HOLDFAST_CLI_CMD_ARBITER_H

#include <jansson.h>

#include "cli/common/command.h"

extern const struct command arbiter_commands[];
extern const struct option_row arbiter_remove_options[];

/* Each is in the file of its name, and returns the exit status. */
int arbiter_key_run(struct cli *cli);
int arbiter_add_run(struct cli *cli);
int arbiter_list_run(struct cli *cli);
int arbiter_remove_run(struct cli *cli);

/* Ask the arbiterd of this machine, as rpc_client_ask(). */
int arbiterd_ask(const char *op, json_t *fields, json_t **answer, struct err *err);

/* Ask it for a change to a cluster, and print that it is `done`. Takes `fields`; returns the exit status. */
int arbiterd_change(struct cli *cli, const char *op, const char *cluster, json_t *fields,
		    const char *done);

#endif
