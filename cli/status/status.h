/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * status.h - `holdfast status`: one answer across fence devices, watchdog, disks, locks and nodes.
 *
 * Caller: main.c.
 */
#ifndef HOLDFAST_CLI_STATUS_H
#define HOLDFAST_CLI_STATUS_H

#include "cli/common/command.h"

extern const struct option_row status_options[];

int status_command(struct cli *cli);

#endif
