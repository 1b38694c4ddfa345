/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * key_io.h - the file of the cluster's key: the same on every node, for root's eyes only.
 *
 * Callers: lockd, `holdfast disk`, `holdfast key`. The file has one line, 64 hexadecimal digits. A cluster
 * without the file has no key, and its disks are not sealed.
 *
 * Whoever reads a key wipes it (cluster_key_wipe()) once the seals of its disks are made.
 */
#ifndef HOLDFAST_KEY_IO_H
#define HOLDFAST_KEY_IO_H

#include "base/err.h"
#include "diskhb/seal_wire.h"

#define CLUSTER_KEY_PATH "/etc/holdfast/key"

/* What everybody says of a cluster without a key, behind its name; and the next step. */
#define CLUSTER_KEY_NONE                                                                           \
	"has no key: whoever can write its disks can take its locks and reset its nodes"
#define CLUSTER_KEY_NONE_NEXT "see holdfast-key(8)"

/* Read the key of `path`. NULL: of $HOLDFAST_KEY_FILE, or else of CLUSTER_KEY_PATH, where no file means no key
 * (key->is_set is 0). 0, or RC_CONFIG. */
int cluster_key_read(const char *path, struct cluster_key *key, struct err *err);

/* Make a new one at `path` (NULL: as above), mode 0600. The file is there whole or not at all, and one that
 * exists is never replaced: RC_STATE. */
int cluster_key_create(const char *path, struct cluster_key *key, struct err *err);

/* The path that NULL stands for. */
const char *cluster_key_path(void);

void cluster_key_wipe(struct cluster_key *key);

#endif
