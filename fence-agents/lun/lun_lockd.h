/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lun_lockd.h - fence_lun on disks that lockd guards: it asks lockd, and registers no key of its own.
 *
 * Caller: fence_lun.c. On such disks only the holder of a lock has a key (lockd/guard/guard_core.h), and lockd would
 * eject any other. So `off` lets lockd take the lock from the node. The proof stays the agent's own reading of the
 * disks. Results are those of an SDK operation: 0, or fence_fail().
 */
#ifndef HOLDFAST_LUN_LOCKD_H
#define HOLDFAST_LUN_LOCKD_H

#include "fence-agents/lun/lun_session.h"

/* Ask lockd about the open units, and set lun->lockd if it guards them. A missing lockd is a failure only where
 * one is expected. RC_CONFIG: a unit is a lock disk, only some are guarded, or nodes= contradicts lockd. */
int lun_lockd_open(struct fence_ctx *ctx);

/* The two below need lun->lockd. */

int lun_lockd_off(struct fence_ctx *ctx, const struct lun_node *node);

/* May this node take the locks of the units? Not after an ejection (S10). */
int lun_lockd_may_take(struct fence_ctx *ctx);

#endif
