/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * clusterd_client_io.h - how to reach clusterd with host/rpc/rpc_client.h.
 *
 * Callers: `holdfast`, the cm commands, and clusterd itself. The protocol is docs/internals/clusterd-protocol.md.
 */
#ifndef HOLDFAST_CLUSTERD_CLIENT_IO_H
#define HOLDFAST_CLUSTERD_CLIENT_IO_H

#include "host/cluster_memory.h"
#include "host/rpc/rpc_client.h"

extern const struct rpc_daemon clusterd_daemon;

/* Only clusterd talks to it. */
extern const struct rpc_daemon packaged_daemon;

/* Leave word beside that socket that the cluster was deleted, for the next clusterd of this boot. 0 or err->rc. */
int clusterd_deletion_tell(const char *socket, struct err *err);

/* Was there such a word? It is gone afterwards. */
int clusterd_deletion_take(const char *socket);

/* Does the clusterd of this status hear that node on no network? One that is halted does not listen, and cannot tell. */
int clusterd_is_silent(const json_t *status, const char *name);

/* Ask all nodes of a status at once, for an op that only looks. Returns a new object with the good answers by
 * the names of the nodes. A node that the status does not hear gets half a second. */
json_t *clusterd_ask_all(const json_t *status, const char *op, int64_t timeout_ms);

/* The same; the object `failures` gets the result code of each bad answer. */
json_t *clusterd_ask_each(const json_t *status, const char *op, int64_t timeout_ms,
			  json_t *failures);

/* Of an arbiter in a status: is it a lock disk that lockd will read once it has watched its slot? */
int clusterd_arbiter_is_coming(const json_t *arbiter);

#endif
