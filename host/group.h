/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * group.h - the control group of a command: everything that the command has started, wherever it went.
 *
 * Callers: `holdfast lock run`, which makes one for its command, and lockd, which ends what is in it;
 * the keeper of a package.
 *
 * The groups are in a hierarchy of Holdfast's own: cgroup version 1, without controllers, named "holdfast".
 * A process is in the group of its parent. Session managers and container engines move processes in
 * the hierarchies that they know, and this one is mounted nowhere: each program opens it for itself. So only root
 * can leave its group, on purpose, and the kernel says when a group is empty. Groups that a container makes inside count
 * as part of it.
 *
 * A group of version 2 goes with it where there is one, for one purpose: the kernel kills all that is in it
 * at once, also what forks faster than it could be killed one by one.
 *
 * These calls may block while others change groups. Do not make them on the heartbeat's thread.
 */
#ifndef HOLDFAST_GROUP_H
#define HOLDFAST_GROUP_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/err.h"

enum { GROUP_NAME_BYTES = 256, GROUP_NOTE_BYTES = 4096 /* with the NUL */ };

/* Open the hierarchy, once in a program, before all other calls. RC_UNSUPPORTED, RC_PRIVILEGE. */
int group_begin(struct err *err);

/* Is there such a hierarchy on this machine, whoever may open it? Then commands may run in groups of it. In doubt there is (S1). */
int group_is_known(void);

/* Is that process, or with 0 this one, in one of them? It needs no group_begin(). */
int group_is_inside(pid_t pid);

/* Make a group; `name` is filled in. It is inside the group of this process, if that is in one: a command
 * that runs `holdfast lock run` itself has ended only when that one's command has. */
int group_make(char name[GROUP_NAME_BYTES], struct err *err);

/* Only the name, for a caller that must write it down before the group exists. */
int group_name_new(char name[GROUP_NAME_BYTES], struct err *err);

/* The name of a group that belongs to `base`, inside it or beside it. The same number, from 1, gives the same name. */
void group_derive(const char *base, unsigned number, int is_inside, char name[GROUP_NAME_BYTES]);

/* Make such a group, unless it is there. It fails inside a group that is closed. */
int group_ensure(const char *name, struct err *err);

/* Is it a name as group_make() gives it? */
int group_name_ok(const char *name);

/* Put a process into it. 0, or -errno. */
int group_enter(const char *name, pid_t pid);

/* Move this process back to where the group was made. Only before it has run any command. */
void group_leave(const char *name);

/* Call `found` for each process in it. What is born meanwhile may be missed. */
void group_members_each(const char *name, void (*found)(pid_t pid, void *context), void *context);

/* Let one of them go: it belongs to no group any more. */
void group_release(const char *name, pid_t pid);

/* Is it gone, or seen without a process at this moment? That is no proof of their end: group_close() is. */
int group_looks_empty(const char *name);

/* The id of a group of version 2, by its path from the root or by one of its processes. 0: none. */
uint64_t group_id_of_path(const char *path);
uint64_t group_id_of_process(pid_t pid);

/* Is the group of version 2 with this id gone, or without a process? It may be any of this machine.
 * One that cannot be read counts as having a process.
 * Where there are no such groups, each id is vacant. */
int group_id_is_vacant(uint64_t id);

/* Send a signal to all that is in it. What is born meanwhile may be missed. SIGTERM spares a su that has a child. */
void group_signal(const char *name, int signal);

/* Why a group does not close. The later outweighs the earlier. */
enum group_left {
	GROUP_EXITING, /* no process is seen: those that close their files are not listed */
	GROUP_INNER,   /* a group inside it still carries the note of its own lock */
	GROUP_RUNNING,
};

/* Send SIGKILL to the group and to the groups inside it; repeat until group_close() succeeds. */
enum group_left group_kill(const char *name);

/* Close it for good if no process is left in it. Returns 1 when it is closed. An exiting process
 * counts until the kernel has closed its files and finished its writes. io_uring is the exception;
 * see confine_late_writes(). */
int group_close(const char *name);

/* Take the closed group away, with its note. */
void group_remove(const char *name);

/* Only one process at a time holds a group, until it closes the descriptor or ends. Returns it, or -errno
 * (-EWOULDBLOCK: another holds it). */
int group_hold(const char *name);

/* Text that goes with the group and ends with it. 0, or -errno (-ENODATA: none; -ERANGE: longer). */
int group_note_set(const char *name, const char *text);
int group_note_get(const char *name, char *text, size_t size);

/* The group belongs to no lock any more, whatever runs in it. */
void group_note_remove(const char *name);

/* Call `found` for each group. 0, or -errno when not all could be seen. */
int group_each(void (*found)(const char *name, void *context), void *context);

/* The same for those inside this one, at any depth. */
int group_each_inside(const char *name, void (*found)(const char *name, void *context),
		      void *context);

#endif
