/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * mounts.h - unmount every file system of a device, and end the processes that prevent it.
 *
 * Callers: lockd, for the devices of a lock; the keeper, for a file system. They say what comes when.
 *
 * Any user can make a mount namespace (with a user namespace), which has its own copy of each mount. So the mounts
 * of all namespaces are looked at.
 *
 * What is mounted on or below a mount of the device is unmounted first, and its users are ended too. The cover of a slave stays.
 * So are those of a mount that keeps it busy by propagation: mounts_tied.c.
 * A container or a sandbox must not go on writing to the folder that an unmount uncovers: mounts_volumes.c.
 *
 * Killing cannot win against a loop that starts the next user at once. A barrier does:
 *	1. A child covers the mount with a file system that never answers. New users sleep in that.
 *	2. The old users are killed.
 *	3. The child detaches the barrier, and unmounts. Then the sleepers get an error.
 * The mount itself is never detached lazily, so its unmount still proves that nobody uses it (S11).
 * A child that is killed leaves a dead barrier, which the next call unmounts like any other cover.
 */
#ifndef HOLDFAST_MOUNTS_H
#define HOLDFAST_MOUNTS_H

#include <stdint.h>
#include <sys/types.h>

/* Who counts as a user of a mount. Each includes those before it. */
enum mounts_search {
	MOUNTS_OPEN,   /* descriptors, bound sockets, folder, root and program */
	MOUNTS_MAPPED, /* memory maps, and who waits in the open of a FIFO */
	MOUNTS_COMING, /* those who come meanwhile: by the barrier; with SIGKILL */
	MOUNTS_HIDDEN, /* threads, sleeping calls, and users who hold files that cannot be seen; it may hit a bystander */
};

/* For a file system that has other mounts, which must stay. A container may have another of its folders on the same path. */
struct mounts_only {
	const char *point;
	uint64_t origin; /* as in struct mounted */
	int is_layer;	 /* instead: the overlays that have a layer there, and are nobody's root */
};

/* One attempt. The caller repeats it, the mildest first. */
struct mounts_attempt {
	/* For processes that keep it from being unmounted, and for all in a container that has it as a volume; 0: none.
	 * Such a volume is unmounted only after SIGKILL. */
	int signal;
	enum mounts_search search;
	/* Where the caller has mounted it. A container just loses its copy there, and goes on. NULL: not known. */
	const char *bare;
	/* A copy that a user namespace has locked ends with all processes of its mount namespace, unless this says so of one
	 * of them. It may be NULL. */
	int (*is_spared)(pid_t pid);
};

/* `number`: "8:16", as in sysfs; with `only` it may be "" for any.
 * A slow search of one user's processes goes on in a child, which ends with the caller's thread.
 * `only` may be NULL. Returns how many mounts it has found; they may be gone now.
 * S1: a mount table that cannot be read counts as one. */
size_t mounts_end(const char *number, const struct mounts_only *only,
		  const struct mounts_attempt *attempt);

/* Would mounts_end() make one of them private, so that an unmount below it does not reach a peer that is to stay? */
int mounts_need_isolation(const char *number, const struct mounts_only *only);

/* For a busy block device that is in no mount table, as after "umount -l": signal who uses a file on it. That proves nothing.
 * Files of btrfs are not found, for they show other numbers. `point` is for messages. */
void mounts_detached_end(const char *number, const char *point, int signal,
			 enum mounts_search search);

/* Signal who has the block device itself open. Not for a disk, which lockd has open too. `node` is for messages. */
void mounts_openers_end(const char *number, const char *node, int signal);

/* For any device that a process may have opened exclusively, which /proc does not show. lockd and multipathd are spared.
 * So is who only reads, without `ends_readers`. */
void mounts_claimers_end(const char *number, const char *node, int signal, int ends_readers);

/* Before giving up: wait for those searches, 20 s at most. Returns whether there was one. */
int mounts_searches_await(void);

/* A child whose unmount has outlasted its time and SIGKILL, and has not ended yet. 0: none. */
pid_t mounts_late(void);

#endif
