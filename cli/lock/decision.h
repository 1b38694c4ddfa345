/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * decision.h - ask lockd for a decision of the cluster lock, and print it.
 *
 * Callers: `holdfast lock claim` and `record`.
 */
#ifndef HOLDFAST_CLI_DECISION_H
#define HOLDFAST_CLI_DECISION_H

#include <jansson.h>

#include "cli/common/command.h"

/* Send `op` with `fields`, whose reference is taken. Returns the exit status: CLI_EXIT_OK if the
 * outcome is `good`, or if nothing was decided yet. */
int decision_ask(struct cli *cli, const char *op, json_t *fields, const char *good);

#endif
