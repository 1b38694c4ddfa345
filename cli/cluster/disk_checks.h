/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * disk_checks.h - runs the quick checks of `holdfast disk doctor` on the disks of a cluster file.
 *
 * Callers: `holdfast cluster create` and `join`, cmcheckconf, cmapplyconf, `holdfast package add`.
 * A lock disk that is unfit is refused; all else is a warning. Functions return 0, or a code with
 * the reason in admin->err.
 */
#ifndef HOLDFAST_CLI_DISK_CHECKS_H
#define HOLDFAST_CLI_DISK_CHECKS_H

#include "cli/cluster/admin.h"

/* Check on `node` the disks that `next` names and `now` does not. `now` may be nullptr. A disk that
 * stays is not touched, so that its failure hinders no change (S8). Needs admin->self. */
[[nodiscard]] int disk_checks_run(struct admin *admin, unsigned node,
				  const struct cluster_conf *next, const struct cluster_conf *now);

/* Warn of the flaws of one disk that is to be guarded, as that node sees it. */
void disk_checks_advise(struct admin *admin, unsigned node, const char *url);

#endif
