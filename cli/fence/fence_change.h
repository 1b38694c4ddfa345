/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fence_change.h - which devices worked when they were last tried and do not now
 *
 * Callers: fence_test.c, around a test. It reads the history first, because the test adds to it. A
 * daily test needs this: a node can lose its second level and still be fenceable.
 */
#ifndef HOLDFAST_CLI_FENCE_CHANGE_H
#define HOLDFAST_CLI_FENCE_CHANGE_H

#include "cli/fence/fence.h"
#include "cli/fence/fence_proofs.h"

/* Say each of them on stderr. `before` is the history from before the test. */
void fence_change_warn(const struct fence_run *run, const struct fence_proofs *before,
		       const struct fencer_report *report);

#endif
