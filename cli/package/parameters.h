/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * parameters.h - the parameters of a package's OCF agents, against what their metadata declares.
 *
 * Caller: files.c. The agents of this machine are asked. One that is not here, or gives no metadata, is not judged.
 */
#ifndef HOLDFAST_CLI_PACKAGE_PARAMETERS_H
#define HOLDFAST_CLI_PACKAGE_PARAMETERS_H

#include "cli/cluster/admin.h"
#include "failover/package_wire.h"

/* Warns of each that is unknown. RC_CONFIG, with admin->err: one that is required is missing. */
int parameters_check(struct admin *admin, const struct package *package);

#endif
