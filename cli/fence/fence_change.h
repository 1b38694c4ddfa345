/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fence_change.h - which devices worked when they were last tried and do not now
 *
 * Callers: fence_test.c, around a test. The history is read before it, because the test is in it
 * afterwards. This is what a daily test is for: its verdict may be the same as ever while the second
 * way to fence a node is lost.
 */
#ifndef HOLDFAST_CLI_FENCE_CHANGE_H
#define HOLDFAST_CLI_FENCE_CHANGE_H

#include "cli/fence/fence.h"
#include "cli/fence/fence_proofs.h"

/* Say each of them on stderr. `before` is the history from before the test. */
void fence_change_warn(const struct fence_run *run, const struct fence_proofs *before,
		       const struct fencer_report *report);

#endif
