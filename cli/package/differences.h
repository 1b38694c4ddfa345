/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * differences.h - the lines in which the file of a package differs from the one in force. Callers: files.c, package_add.c.
 */
#ifndef HOLDFAST_CLI_PACKAGE_DIFFERENCES_H
#define HOLDFAST_CLI_PACKAGE_DIFFERENCES_H

#include "cli/package/packages.h"
#include "failover/package_wire.h"

/* For a package that exists. It says nothing if there are none, and shows no secret. 0, or a code with admin->err. */
int differences_tell(struct admin *admin, const struct package *next);

/* For a package that exists. If `next` has fewer resources of some kind, fewer dependencies or users, or a weaker proof, *lost names
 * that; else it is NULL. The name lasts until the next call. 0, or a code with admin->err. */
int differences_lost(struct admin *admin, const struct package *next, const char **lost);

#endif
