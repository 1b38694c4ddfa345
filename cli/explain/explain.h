/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * explain.h - `holdfast explain`: what has happened to the cluster, as one story.
 *
 * Caller: main.c.
 */
#ifndef HOLDFAST_CLI_EXPLAIN_H
#define HOLDFAST_CLI_EXPLAIN_H

#include "cli/common/command.h"

extern const struct option_row explain_options[];

int explain_command(struct cli *cli);

#endif
