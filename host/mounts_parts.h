/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * mounts_parts.h - what mounts.c and the files mounts_*.c share.
 */
#ifndef HOLDFAST_MOUNTS_PARTS_H
#define HOLDFAST_MOUNTS_PARTS_H

#include <stdio.h>

#include "host/mounts.h"

enum { MOUNTS_MAX = 1024, SPACES_MAX = 1024, TEXT_BYTES = 64 };

/* For all unmounts of one attempt, and for all seals. A user can make many mounts that hang. */
enum { ROUND_MS = 4000 };

/* How long the searches behind a barrier are waited for. */
enum { BARRIER_SEARCH_MS = 4000 };

struct space {
	pid_t pid;	       /* of a thread in this namespace */
	char name[TEXT_BYTES]; /* "mnt:[4026531841]" */
	int is_first;	       /* of the threads of its process that still live */
};

struct mount {
	long id; /* of this mount, in all namespaces */
	struct space space;
	char *point;
	const struct mount *parent; /* not NULL: it is here only because it lies below that */
	long tied_below; /* not 0: only because it is tied to another; the id of its parent */
	long group; /* of its peers, to which unmounts below it propagate; 0: none that must be spared */
	int is_slave;
	int is_kept; /* in this round, for a container that may still write */
	int error;   /* of its unmount in this round */
};

struct mounts {
	const char *number;
	const struct mounts_only *only;
	const char
		*detached; /* its former point; then `all` is empty, and the number alone counts */
	int is_node;	   /* with that: the device itself is meant, and not its files */
	int spares_daemons, spares_readers; /* with that: see mounts_claimers_end() */
	unsigned unread;		    /* mount tables */
	struct mount all[MOUNTS_MAX];
	size_t count;
	struct space spaces[SPACES_MAX]; /* that were looked at */
	size_t spaces_count;
};

/* ---- mounts_spaces.c ---- */

void mounts_processes_each(void (*found)(pid_t pid, void *context), void *context);

/* For each process, the namespaces of its threads. So one namespace comes many times. */
void mounts_spaces_each(void (*found)(const struct space *space, void *context), void *context);

/* Signal all processes in the namespaces of these mounts, in one pass; `how` they have them is for the log. Without
 * `by_any_thread` only the first counts: another may be that of a container engine, on a visit. */
void mounts_spaces_signal(const struct mount *const *mounts, size_t count, const char *how,
			  int signal, int by_any_thread);

int mounts_is_in_chroot(pid_t pid);

/* For a child, which ends with ESRCH if it cannot. Returns /proc/self, which that namespace may lack. */
int mounts_space_enter(pid_t pid);

/* The mount table of its whole namespace, also if it is in a chroot. NULL, with errno; EAGAIN: a child was late, or could not be made. */
FILE *mounts_table_open(pid_t pid);

/* ---- mounts.c ---- */

/* NULL: it is not among them. */
const struct mount *mounts_get(const struct mounts *mounts, long id);

/* Add a copy of it and of its point, unless it is known or there is no room. */
void mounts_append(struct mounts *mounts, const struct mount *mount);

/* A number from a file of /proc; -1: not known. */
long mounts_number_read(int folder, const char *path, const char *name);

/* For a child. `self` is /proc/self. The id of the mount of one of its descriptors; -1: not known. */
long mounts_id_of(int fd, int self);

/* For a child in its namespace: open a mount, and change to the folder that has its mount point. Returns -1 if the path leads
 * elsewhere: a user may own a folder on it. */
int mounts_open(const struct mount *mount, int self);

/* Try once. 0, an errno, or -1 if that is late. */
int mounts_unmount(const struct mounts *mounts, const struct mount *mount);

/* Does this file of /proc tell of a descriptor on one of the mounts? `pid` is the process that it stems from. */
int mounts_have(const struct mounts *mounts, pid_t pid, const char *fdinfo);

/* ---- mounts_tied.c ---- */

/* Append the mounts that the kernel would unmount with the busy ones. It takes about 2 s at most. */
void mounts_tied_add(struct mounts *mounts);

/* Does the mount `id`, as that process sees it, stand on the same folder of a peer of this one's parent? */
int mounts_are_tied(const struct mount *mount, pid_t pid, long id);

/* What a mount stands on; all 0: not known, as when it has gone meanwhile. */
struct footing {
	long parent;	    /* the id of that mount */
	uint32_t folder;    /* a checksum of the file system, and of the path in it */
	int is_reached;	    /* by propagation: that mount is a slave */
	int is_shared;	    /* that mount may have peers */
	int is_stacked;	    /* it covers the root of that mount */
	int is_sealed;	    /* that mount is a seal */
	int is_bare;	    /* that folder is `bare` */
	int has_other_root; /* its namespace has, than the caller */
	int is_on_own; /* it stands on that root, or on a file system that the caller does not see */
};

void mounts_footings_find(const struct mounts *mounts, const char *bare,
			  struct footing footings[MOUNTS_MAX]);

/* Does this process still see that one? */
int mounts_tied_is_there(const struct mount *mount, pid_t pid);

/* ---- mounts_seal.c ---- */

/* Put a seal beneath it. 0, or an errno. EALREADY: the folder is immutable, and needs none. ESTALE: its path does not lead to it now.
 * EINVAL: it cannot have one, for it is stacked, or a user namespace has locked a mount beside it. */
int mounts_seal(const struct mount *mount, const struct footing *footing);

/* ---- mounts_volumes.c ---- */

/* Before the unmounts: signal the containers, and seal the folders. It sets `is_kept` for what must not be unmounted yet. */
void mounts_volumes_secure(struct mounts *mounts, const struct mounts_attempt *attempt);

/* ---- mounts_users.c ---- */

void mounts_users_end(const struct mounts *mounts, int signal, enum mounts_search search);

/* Kill the users, and wait until they are gone. `barrier` is the process that keeps new ones out. */
void mounts_users_drain(const struct mounts *mounts, enum mounts_search search, pid_t barrier);

#endif
