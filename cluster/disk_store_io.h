/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * disk_store_io.h - a lock disk as an arbiter, through lockd (docs/lockd-protocol.md, "Stores").
 *
 * Caller: whoever carries out dispatch_ops.arbiter. The connection is the caller's: it takes the
 * answer with that id from rpc_client_next(). If the connection ends, the request has failed.
 */
#ifndef HOLDFAST_DISK_STORE_IO_H
#define HOLDFAST_DISK_STORE_IO_H

#include "lockd/client/lockd_client_io.h"
#include "quorum/store_wire.h"

/* Ask to write the block of `node`, or to read all if it is NULL. Errors: rpc_client_post(). */
int disk_store_post(struct rpc_client *client, uint64_t identity, unsigned node,
		    const struct paxos_block *block, json_int_t *id, struct err *err);

/* Returns 0 or lockd's cause. Blocks that the answer does not show count as damaged. */
int disk_store_answer(const json_t *answer, struct paxos_block blocks[VIEW_NODES_MAX],
		      struct err *err);

#endif
