/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * probe.h - does a node use the device, volume group or address of a package that runs nowhere?
 *
 * Callers: the commands that apply or start packages, after admin_look(). The calls return 0, or RC_STATE with
 * admin->err if a node does. A member that cannot tell gets a warning: one sick node must not keep a package down.
 */
#ifndef HOLDFAST_CLI_PACKAGE_PROBE_H
#define HOLDFAST_CLI_PACKAGE_PROBE_H

#include "cli/package/packages.h"
#include "failover/package_wire.h"

/* For a file that is about to be applied. Halted nodes are asked too. */
int probe_file(struct admin *admin, const struct package *package);

/* For a package of the cluster. Only members are asked, so that no start waits for a dead node. */
int probe_applied(struct admin *admin, const char *name);

/* Let a node validate the file `text` (taken) of a package. Returns 0, or any rc with admin->err; RC_CONFIG: it could not start there. */
int probe_validate(struct admin *admin, unsigned node, const char *name, json_t *text);

/* For a step of a move: would the control script on its node fail it? */
int probe_step(struct admin *admin, const json_t *step);

#endif
