/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * claims.h - would a change give one disk to two packages (S12)?
 *
 * Callers: the commands that apply packages or GUARDED_DISK lines, after admin_look().
 *
 * The rules across packages compare names. One disk has many, and each node may know it by another. So each node is asked
 * what the names lead to, and the identifiers of the disks are compared. A member must answer. A node that is down is
 * left out, and each start looks again on its own node (failover/daemon/alias_io.c).
 * The calls return 0, RC_CONFIG for a disk that is taken, or why a member has not answered; all with admin->err.
 */
#ifndef HOLDFAST_CLI_PACKAGE_CLAIMS_H
#define HOLDFAST_CLI_PACKAGE_CLAIMS_H

#include "cli/cluster/admin.h"
#include "failover/package_wire.h"

/* An applied file counts also if one of these replaces it, for an apply may end after any file. */
int claims_check_packages(struct admin *admin, const struct package *const *packages, size_t count);

/* For the guarded disks that `next` has, and the file in force has not. It needs quorum. */
int claims_check_guards(struct admin *admin, const struct cluster_conf *next);

#endif
