/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * cluster_file.h - the configuration that is in force on this node, and the folder that keeps it.
 *
 * Callers: clusterd, lockd, and the commands. The folder is $HOLDFAST_STATE_DIR, or /var/lib/holdfast.
 * Nobody edits its files: the first command of a cluster writes them, and after that clusterd alone.
 */
#ifndef HOLDFAST_CLUSTER_FILE_H
#define HOLDFAST_CLUSTER_FILE_H

#include <limits.h>
#include <sys/stat.h>

#include "base/cluster_conf.h"

#define CLUSTER_FILE_APPLIED "cluster.conf"
#define CLUSTER_FILE_LOCK "clusterd.lock" /* outlasts cmdeleteconf */
#define CLUSTER_FILE_FORMER                                                                        \
	"cluster.conf.old"		  /* the one before; its arbiters are still to be told */
#define CLUSTER_FILE_SEEN "arbiters-seen" /* how far servers and etcd had come */
#define CLUSTER_FILE_NAME "node-name"	  /* which node this is; without it, the host's name */
#define CLUSTER_FILE_MEMBER "member"	  /* store and log */
#define CLUSTER_FILE_MACHINE "machine"	  /* where this folder was made */
#define CLUSTER_FILE_KEYS "network-keys"  /* if not derived; a new node needs a copy */
#define CLUSTER_FILE_KEYS_MARK "has-network-keys" /* empty; the derived key is retired */
#define EVENT_FILE "events"			  /* cluster/client/event.h */
#define EVENT_FILE_OLDER "events.1"

/* It must not move. The text may hold secrets. */
struct cluster_file {
	char path[PATH_MAX];
	char text[CLUSTER_CONF_BYTES_MAX + 2]; /* a byte too many shows a file that is too long */
	size_t bytes;
	struct cluster_conf conf;
	unsigned self; /* the number of this node */
};

/* The path of a file in the folder. Returns `path`. */
const char *cluster_file_path(char path[PATH_MAX], const char *name);

/* The same for what this node keeps of a package: with the ending "conf", its file. */
const char *cluster_file_package_path(char path[PATH_MAX], const char *package, const char *ending);

/* Load a configuration of the folder. RC_STATE: there is none. RC_CONFIG: it is wrong, is not to be trusted,
 * or does not name this node. RC_INTERNAL: it cannot be read. */
int cluster_file_load(struct cluster_file *file, const char *name, struct err *err);

/* S12: a copy of this folder would be a second node with the same vote and slot. So the folder notes where it
 * was made: the UUID of the machine (SMBIOS 3, 7.2.1), if it has one, and its own identity (file.h).
 * RC_CONFIG: the note names another machine or folder. RC_INTERNAL: it cannot be read. */
int cluster_file_check_machine(struct err *err);

/* The same, and a missing note is written. RC_INTERNAL also if that fails. */
int cluster_file_note_machine(struct err *err);

/* Could only root have written this file of the state? It may be missing. 0, or RC_CONFIG. */
int cluster_file_check_owner(const char *name, struct err *err);

/* The name of this node: as CLUSTER_FILE_NAME gives it, or else the machine's. 0 or err->rc. */
int cluster_file_own_name(char *name, size_t size, struct err *err);

/* Write CLUSTER_FILE_NAME if it is missing, so that a new host name changes nothing. 0, or RC_INTERNAL. */
int cluster_file_note_name(const char *name, struct err *err);

/* S12: would this machine still be the same node of a file that it has loaded? 0 or err->rc. */
int cluster_file_check_name(const struct cluster_file *file, struct err *err);

/* Empty the applied file: the first step of a removal. No clusterd starts from it then, when its keys are gone. */
int cluster_file_void(struct err *err);

/* Make this node forget its cluster. The cluster key stays. */
int cluster_file_remove(struct err *err);

/* Give a file that has its `path` another text; only in memory. After an error it must be loaded again. */
int cluster_file_take(struct cluster_file *file, const char *text, size_t bytes, struct err *err);

/* Was the applied file replaced, written or removed since the last call with this `seen`? */
int cluster_file_has_changed(struct stat *seen);

/* Is it gone, or does it hold another text than was loaded? One that cannot be read misleads nobody, and does not count. */
int cluster_file_differs(const struct cluster_file *file);

#endif
