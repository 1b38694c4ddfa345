/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * clusterd_client_io.h - how to reach clusterd with host/rpc/rpc_client.h.
 *
 * Callers: `holdfast`, the cm commands, and clusterd itself. The protocol is docs/clusterd-protocol.md.
 */
#ifndef HOLDFAST_CLUSTERD_CLIENT_IO_H
#define HOLDFAST_CLUSTERD_CLIENT_IO_H

#include "host/cluster_file.h"
#include "host/rpc/rpc_client.h"

extern const struct rpc_daemon clusterd_daemon;

/* Only clusterd talks to it. */
extern const struct rpc_daemon packaged_daemon;

/* Leave word beside that socket that the cluster was deleted, for the next clusterd of this boot. 0 or err->rc. */
int clusterd_deletion_tell(const char *socket, struct err *err);

/* Was there such a word? It is gone afterwards. */
int clusterd_deletion_take(const char *socket);

/* Where clusterd's memory, a file beside its socket, has `until` and `stop_by` of the lease; and the length of the cluster file,
 * in 32 bits, with its text behind that. It begins with the boot. That never changes. */
enum { CLUSTERD_LEASE_AT = 88, CLUSTERD_FILE_AT = 804 };

/* S5: load the cluster file by which clusterd works. The one on disk may have been replaced or removed a moment ago, so that is
 * read only if clusterd has left none in this boot. It asks no daemon. Errors are those of cluster_file_load(). */
int clusterd_file_load(struct cluster_file *file, struct err *err);

/* As in the progress "lease" of an attach. Under the policy freeze `stop_by` is never. */
struct clusterd_lease_times {
	mono_t until, stop_by;
};

/* S6: the newest lease of this node. It asks no daemon, and does not wait. Returns 0 if no clusterd has run in this boot. */
int clusterd_lease_read(struct clusterd_lease_times *lease);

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
