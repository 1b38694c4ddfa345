/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * mount_tools_io.h - runs fsck, mount and umount with the options of a resource `fs_name`.
 *
 * Callers: file_system_io.c, keeper.c, and agent_io.c for bind mounts. Each call waits for its tool, and returns 0 or an rc with *err.
 */
#ifndef HOLDFAST_MOUNT_TOOLS_IO_H
#define HOLDFAST_MOUNT_TOOLS_IO_H

#include "failover/keeper/resource.h"
#include "host/mount_bind.h"

enum { MOUNT_AGAIN_MS = 1000 }; /* between the tries of fs_mount_retry_count */

/* Before any fsck: let the kernel replay the journal of an ext3 or ext4 that has crashed. The disk tells the type, as it does to fsck.
 * e2fsck 1.47.0 destroys files when it replays fast commits. A superblock need not show that the journal has some.
 * 0 means that fsck may run, and not that the journal is clean: without fast_commit in the superblock,
 * a file system that the kernel refuses is left to fsck. */
int journal_replay(const char *source, struct err *err);

/* Its work, for holdfast-keeper --replay: mount that file system nowhere, and unmount it. `journal`: its external journal, or "". */
int journal_replay_here(const char *source, const char *journal, struct err *err);

/* Errors that fsck has corrected are none. */
int fsck_run(const struct resource *resource, const char *source, struct err *err);

/* With the package's retries. `handle` stands for the directory, unless it is NULL. */
int mount_run(const struct keeper *keeper, const struct resource *resource, const char *source,
	      const char *handle, struct err *err);

/* Once, and never lazily. */
int umount_run(const struct resource *resource, const char *point, struct err *err);

/* Around a program that mounts with these options, which may be NULL. A bind mount is never a peer of its source.
 * The second is for a first that has returned 0. It passes the program's `status` on, or returns RC_STATE. */
int bind_begin(struct mount_bind *bind, const char *options, const char *directory,
	       struct err *err);
int bind_finish(struct mount_bind *bind, int status, struct err *err);

#endif
