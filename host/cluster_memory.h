/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * cluster_memory.h - what other programs read of clusterd's memory, a file beside its socket.
 *
 * Callers: lockd, packaged and the keepers. No call asks a daemon, or waits. cluster/daemon/memory_io.h has the whole file.
 */
#ifndef HOLDFAST_CLUSTER_MEMORY_H
#define HOLDFAST_CLUSTER_MEMORY_H

#include "base/mono.h"
#include "host/cluster_file.h"

#define CLUSTERD_SOCKET "/run/holdfast/clusterd.sock"
#define CLUSTERD_SOCKET_VARIABLE "HOLDFAST_CLUSTERD_SOCKET"

/* The file begins with the boot. Here are the times of the lease; and the length of the cluster file, in 32 bits, with its
 * text behind that. These places never change. */
enum { CLUSTERD_LEASE_AT = 88, CLUSTERD_FILE_AT = 804 };

/* As in the progress "lease" of an attach. Under the policy freeze `stop_by` is never. */
struct clusterd_lease_times {
	mono_t until, stop_by;
};

/* S6: the newest lease of this node. Returns 0 if no clusterd has run in this boot. */
int clusterd_lease_read(struct clusterd_lease_times *lease);

/* S5: load the cluster file that is in force. The one on disk may have been replaced a moment ago. So while anything may rest on
 * the lease, the text of clusterd counts. A removal counts once the lease is over. Errors are those of cluster_file_load(). */
int clusterd_file_load(struct cluster_file *file, struct err *err);

#endif
