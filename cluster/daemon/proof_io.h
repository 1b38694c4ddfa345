/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * proof_io.h - makes known what is proven of lost nodes (S5), and how the fencing goes.
 *
 * Callers: node_io.c and status_io.c. Parts have proof_of() in clusterd.h.
 *
 * The coordinator may have been deposed without knowing it. So it puts each proof into the log, and all nodes take
 * it from there. An entry counts only in the view that it names, for the node may be lost again in a later one.
 */
#ifndef HOLDFAST_PROOF_IO_H
#define HOLDFAST_PROOF_IO_H

#include "cluster/daemon/clusterd.h"

/* A device is asked; it has answered. */
void proof_asked(struct clusterd *daemon, const struct takeover_action *ask);
void proof_answered(struct clusterd *daemon, const struct takeover_action *ask,
		    enum power_proof proof, const char *why);

/* Add `proof` and `fencing` to the status of a node. */
void proof_status(const struct clusterd *daemon, unsigned node, json_t *status);

#endif
