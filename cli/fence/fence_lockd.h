/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fence_lockd.h - hand proofs of power off to this node's lockd, which then frees the target's locks.
 *
 * Caller: fence_act_cut(). Fencing does not depend on lockd: it goes on where lockd does not run or
 * does not answer. lockd/daemon/off_core.h says what lockd makes of a proof.
 */
#ifndef HOLDFAST_CLI_FENCE_LOCKD_H
#define HOLDFAST_CLI_FENCE_LOCKD_H

#include "cli/fence/fence.h"

/* The other nodes with their incarnations. Call it BEFORE the cut: an incarnation that is learned
 * later may have begun after the power came back. A new reference, or NULL. */
json_t *fence_lockd_peers(const struct fence_run *run);

/* Report each target whose power was proven off and whose name is that of exactly one peer. */
void fence_lockd_tell(struct fence_run *run, const json_t *peers,
		      const struct fencer_report *report);

#endif
