/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * mounts_parts.h - what mounts.c and mounts_users.c share.
 */
#ifndef HOLDFAST_MOUNTS_PARTS_H
#define HOLDFAST_MOUNTS_PARTS_H

#include "host/mounts.h"

enum { MOUNTS_MAX = 1024, SPACES_MAX = 1024, TEXT_BYTES = 64 };

/* How long the searches behind a barrier are waited for. */
enum { BARRIER_SEARCH_MS = 4000 };

struct mount {
	long id;		/* of this mount, in all namespaces */
	pid_t pid;		/* of one in its namespace */
	char space[TEXT_BYTES]; /* "mnt:[4026531841]" */
	char *point;
	const struct mount
		*parent; /* NULL for a mount of the device; else this one lies below it */
	int is_shared;	 /* unmounts below it propagate */
	int has_stayed;	 /* its unmount has failed in this round */
};

struct mounts {
	const char *number;
	const struct mounts_only *only;
	const char
		*detached; /* its former point; then `all` is empty, and the number alone counts */
	int is_node;	   /* with that: the device itself is meant, and not its files */
	unsigned unread;   /* mount tables */
	struct mount all[MOUNTS_MAX];
	size_t count;
	char spaces[SPACES_MAX][TEXT_BYTES]; /* that were looked at */
	size_t spaces_count;
};

/* ---- mounts.c ---- */

void mounts_processes_each(void (*found)(pid_t pid, void *context), void *context);

/* A number from a file of /proc; -1: not known. */
long mounts_number_read(int folder, const char *path, const char *name);

/* Does this file of /proc tell of a descriptor on one of the mounts? `pid` is the process that it stems from. */
int mounts_have(const struct mounts *mounts, pid_t pid, const char *fdinfo);

/* Does it end within that time? */
int mounts_child_ends(pid_t child, int ms);

/* Wait for a child for so long; then it is killed. Returns its exit status, -1: none. */
int mounts_child_wait(pid_t child, int ms);

/* ---- mounts_users.c ---- */

void mounts_users_end(const struct mounts *mounts, int signal, enum mounts_search search);

/* Kill the users, and wait until they are gone. `barrier` is the process that keeps new ones out. */
void mounts_users_drain(const struct mounts *mounts, enum mounts_search search, pid_t barrier);

#endif
