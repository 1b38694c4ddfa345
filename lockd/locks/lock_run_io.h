/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_run_io.h - the command that runs under a lock, as lockd sees it: its control group
 * (host/group.h), which lockd ends when `holdfast lock run` has not.
 *
 * Callers: lock_io.c; lock_old_io.c for the commands of a former lockd.
 *
 * Which lock a group belongs to is noted on the group itself, from before the command begins until the lock is
 * released. So the next lockd of this boot finds it, whatever its options are. Each group is held by one
 * lockd alone (group_hold()).
 *
 * A lock that names devices is free only when they are (lock_device_io.h): a file system that the command
 * has mounted stays mounted when the command has ended, and takes writes. A process of its own frees them.
 * The devices of a package are its keeper's to free. They are noted here only for the case that their caches go stale.
 *
 * A process that hangs in the kernel for GIVE_UP_LEASES leases takes the node with it (S4): what it was
 * writing may still reach the disk. So does an unmount or a flush, if no write completes for as long.
 * A lock waits without limit for a lock that was taken inside it, and for a slow search of a device's users.
 * A busy device never resets the node, because any user can keep one busy.
 *
 * Without a control group lockd knows the first process of the command and its process group, no more.
 * The note is a file then (lock_note_io.h).
 *
 * Ownership: lock_run_open() and lock_runs_find() allocate; lock_run_free() lets go, the memory goes when
 * its thread is through.
 */
#ifndef HOLDFAST_LOCKD_LOCK_RUN_IO_H
#define HOLDFAST_LOCKD_LOCK_RUN_IO_H

#include "lockd/daemon/lockd.h"
#include "lockd/locks/lock_core.h"

struct lock_run;

/* What is noted. */
struct lock_note {
	char name[LOCK_NAME_MAX + 1], by[LOCK_BY_MAX + 1];
	int is_detached; /* a package runs without a term; only `name` counts */
	uint32_t slot;
	uint64_t term;
	uint64_t epoch; /* of the term; not 0: the group has `until` only as it was at first */
	uint32_t guard, known; /* as in the term, whose end must name the same disks (S12) */
	uint16_t key_from;     /* likewise */
	uint32_t incarnation;  /* of the lockd that got it */
	mono_t until;	       /* the end of the lease, as its `lock run` was told last */
	uint32_t term_left_ms, kill_left_ms; /* of that lease */
};

/* Called from the loop, repeatedly. `left` describes the leftovers; NULL: there are none any more. */
typedef void lock_run_over(void *context, const char *left);

/* What will run. */
struct lock_run_setup {
	const char *name;
	const char *group;    /* NULL: none */
	pid_t leader, client; /* the first a child of the second; both 0 for a package */
	const json_t
		*devices; /* array of absolute paths, to be free before the lock is; NULL: none */
};

/* 0, or an error: then the command must not begin. */
int lock_run_open(struct lockd *lockd, const struct lock_run_setup *setup, lock_run_over *over,
		  void *context, struct lock_run **opened, struct err *err);

/* Write the note. 0, or an error: then the command must not begin. */
int lock_run_note(struct lock_run *run, const struct lock_note *note, struct err *err);

/* The devices that it has yet to free, as lock_device_parse() takes them; NULL: none. The run owns them. */
const json_t *lock_run_devices(const struct lock_run *run);

/* Has the flush of one of them failed? `run` may be NULL. */
int lock_run_is_unwritten(const struct lock_run *run);

/* Look their paths up again when the lock is granted. A disk may have come back under another number. */
void lock_run_devices_renew(struct lock_run *run);

/* The control group of a package, which no process stands for; NULL: it is a command of `lock run`. */
const char *lock_run_package(const struct lock_run *run);

/* What runs is no concern of this run any more. Its note stays as it is. */
void lock_run_disown(struct lock_run *run);

/* Has its `lock run` ended? Of a package: was its control group removed? */
int lock_run_is_alone(const struct lock_run *run);

/* Is `leader` the first process of this run, and `client` its parent? The first may have ended. */
int lock_run_is_of(const struct lock_run *run, pid_t leader, pid_t client);

/* The keeper has stopped the package and freed its devices. S11: an empty group does not prove that, because units and
 * the last stops run outside it. So the run is over only after this call, or when the keeper has removed the group. */
void lock_run_stopped_set(struct lock_run *run);

/* Another node may have written to its devices. They will not be unmounted or flushed; the node is given up. */
void lock_run_stale_set(struct lock_run *run);
bool lock_run_is_stale(const struct lock_run *run);

/* While it is in doubt whether they are stale, its processes are ended, and its devices wait. */
void lock_run_doubt_set(struct lock_run *run, int is_in_doubt);

/* End all that is left of the command, then call its lock_run_over, even if that was called before. */
void lock_run_end(struct lock_run *run);

/* The command never began, or nothing is left of it, or lockd ends. */
void lock_run_free(struct lock_run *run);

/* Find the commands that former lockds of this boot, cluster and node have noted. `found` owns each run, and
 * returns the context for its callback, or NULL to give back that of a control group.
 * 0, or an error: then this node must not become active. RC_BUSY: another
 * lockd holds one of the commands, which must not be touched. */
typedef void *lock_run_found(struct lock_run *run, const struct lock_note *note, void *context);
int lock_runs_find(struct lockd *lockd, lock_run_found *found, lock_run_over *over, void *context,
		   struct err *err);

#endif
