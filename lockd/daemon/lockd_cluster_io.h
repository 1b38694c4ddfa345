/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lockd_cluster_io.h - `lockd --cluster`: takes the options from the applied cluster file, and follows that file.
 *
 * Caller: lockd.c. One process has one set of options. For another set lockd executes itself anew, and adopts its
 * commands as after any restart. A command cannot move to other lock disks or other data disks. clusterd refuses
 * such a file while it runs; if one comes all the same, lockd stops in order first.
 * A disk that hangs in the kernel puts the restart off, unless the lock disks change (lockd_heir_io.h).
 */
#ifndef HOLDFAST_LOCKD_CLUSTER_IO_H
#define HOLDFAST_LOCKD_CLUSTER_IO_H

#include "lockd/daemon/lockd.h"

/* Complete the options, once; their texts are static. RC_STATE: there is no cluster, or it has no lock disk.
 * Other errors are those of cluster_file_load(). */
int lockd_cluster_read(struct lockd_options *options, struct err *err);

/* Open the disks, and wait for them as long as it takes. Returns 0, or RC_CANCELLED: lockd is to end or to restart.
 * A lockd that follows another in this boot does not wait, for it must answer for that one's commands. It goes by
 * the superblock that the other has left in the run directory, and other disks count as missing. When it
 * finds such disks and no command is left, it restarts. */
int lockd_cluster_disks_open(struct lockd *lockd, struct err *err);

/* Without a lockd this node has no arbiter, and its loss of quorum resets it (S8). So a restart that keeps the
 * commands waits until this says 1. One for other disks does not ask.
 * It judges the files, and tries the installed program in a child: ask again. The log tells what is wrong. 1 without --cluster. */
int lockd_cluster_heir_would_start(struct lockd *lockd);

/* Has the file changed since lockd looked at it, or is clusterd yet to take it? It looks with each heartbeat. 0 without --cluster. */
int lockd_cluster_file_is_new(void);

/* Is the file gone? Then no other lockd follows this one. 0 without --cluster. */
int lockd_cluster_is_deleted(void);

/* S5: RC_BUSY while the file gives this lock other data disks than this lockd has. 0 without --cluster. */
int lockd_cluster_guards_check(const char *lock, struct err *err);

/* See that this superblock is there, before a lock is taken (S11). 0 without --cluster; RC_INTERNAL. */
int lockd_cluster_super_keep(const struct lockd *lockd, struct err *err);

#endif
