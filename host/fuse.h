/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * fuse.h - FUSE file systems of users that do not answer.
 *
 * Callers: lockd, when a process does not end on SIGKILL. A process that waits for such a file
 * system cannot end until its server answers. Root's own file systems are left alone.
 */
#ifndef HOLDFAST_FUSE_H
#define HOLDFAST_FUSE_H

/* Cut off every user's file system that somebody waits for. Returns how many there were. */
int fuse_abort_waiting(void);

#endif
