/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * change_wait.h - follows packages after a change, until they have settled.
 *
 * Caller: change.c. A survey that is returned is the caller's; nullptr comes with admin->err.
 */
#ifndef HOLDFAST_CLI_PACKAGE_CHANGE_WAIT_H
#define HOLDFAST_CLI_PACKAGE_CHANGE_WAIT_H

#include "cli/cluster/admin_wait.h"

/* Is an instance running or promoted on that node? nullptr stands for any node. */
bool package_is_up(const json_t *package, const char *node);

/* A survey from a node with quorum. It waits out a restart of the daemons or a change of view. */
json_t *change_survey(struct admin *admin, struct admin_wait *wait);

/* Print the progress since the survey `before`, and return the survey in which the packages of
 * the array `names` have settled and each node that runs one has just shown that it is alive.
 * `lingers`: they must also stay so for a moment. */
json_t *change_settle(struct admin *admin, const json_t *names, const json_t *before, bool lingers);

#endif
