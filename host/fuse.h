/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * fuse.h - FUSE file systems that do not answer.
 *
 * Callers: lockd, packaged and the keeper, when a process does not end on SIGKILL. A process that waits for such a file
 * system cannot end until its server answers. Root's own file systems are left alone.
 * mounts.c makes one on purpose, as its barrier.
 */
#ifndef HOLDFAST_FUSE_H
#define HOLDFAST_FUSE_H

/* Cut off every user's file system that somebody waits for. Returns how many there were. */
int fuse_abort_waiting(void);

/* Make a file system that never answers. Its root is a folder, or else a file. `connection` is a fresh descriptor of
 * /dev/fuse. Whoever looks into the file system sleeps until that is closed, and then gets an error.
 * With -1 it is an empty folder that cannot be written, and the error comes at once.
 * Returns a descriptor for move_mount(2), or -1. */
int fuse_silent_make(int connection, int is_folder);

#endif
