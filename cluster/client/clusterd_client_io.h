/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * clusterd_client_io.h - how to reach clusterd with host/rpc/rpc_client.h.
 *
 * Callers: `holdfast`, the cm commands, and clusterd itself. The protocol is docs/clusterd-protocol.md.
 */
#ifndef HOLDFAST_CLUSTERD_CLIENT_IO_H
#define HOLDFAST_CLUSTERD_CLIENT_IO_H

#include "host/rpc/rpc_client.h"

extern const struct rpc_daemon clusterd_daemon;

/* Only clusterd talks to it. */
extern const struct rpc_daemon packaged_daemon;

/* Does the clusterd of this status hear that node on no network? One that is halted does not listen, and cannot tell. */
int clusterd_is_silent(const json_t *status, const char *name);

/* Ask all nodes of a status at once, for an op that only looks. Returns a new object with the good answers by
 * the names of the nodes. A node that the status does not hear gets half a second. */
json_t *clusterd_ask_all(const json_t *status, const char *op, int64_t timeout_ms);

/* Of an arbiter in a status: is it a lock disk that lockd will read once it has watched its slot? */
int clusterd_arbiter_is_coming(const json_t *arbiter);

#endif
