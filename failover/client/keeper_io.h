/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * keeper_io.h - start the keeper of a package on this machine, give it orders, and read its reports.
 *
 * Callers: packaged; the commands that start a package by hand; the keeper, for its own side.
 *
 * A keeper is one process, holdfast-keeper, which starts, watches and stops one package. It outlives whoever started it.
 * Text, order and report are files in /run/holdfast/packages/NAME (folder_io.h).
 * Each tells a state and no change, so that either side may be killed at any point.
 * No call waits for the keeper or for a disk, unless it says so.
 */
#ifndef HOLDFAST_KEEPER_IO_H
#define HOLDFAST_KEEPER_IO_H

#include <jansson.h>
#include <uv.h>

#include "base/mono.h"
#include "failover/state_wire.h"

enum halt_reason { HALT_BY_ADMIN, HALT_BY_FAILURE, HALT_BY_PLAN };

struct keeper_order {
	/* COPY_RUNNING, COPY_PROMOTED; COPY_HALTED, which also cuts a start short; or COPY_DETACHED: all goes on without
	 * any daemon, and the keeper ends. */
	enum copy_state wanted;
	unsigned proven;   /* of former copies: each resource waits for its own proof (S5) */
	uint64_t epoch;	   /* of the start: the fencing token */
	mono_t stop_by;	   /* all must be over by then, however roughly; or MONO_NEVER */
	int is_maintained; /* watch, but neither restart nor fail */
	int is_diskless;   /* its guarded disks are away, and its halt has had its time */
	int is_baseless; /* it fails or halts, and a package that it needs has stopped first, or is in maintenance */
	int is_base;	   /* another package needs it on the same node */
	int is_needed;	   /* by a package that has a copy on any node */
	unsigned cycle;	   /* of the report: the last one for which its dependants have stopped */
	int is_by_hand;	   /* no cluster runs: the operator's word stands for lease and lock */
	uint32_t lock_sum; /* of a start by hand: package_lock_sum() at that time */
	uint32_t drain_ms; /* IO_DRAIN_TIME, which may have been raised since the keeper began */
	int trusts_ids;	   /* of a start by hand: its guarded disks need show no key */
	int was_promoted;  /* when it was last detached; it is attached in that role */
	unsigned detaches; /* how often COPY_DETACHED has been ordered */
	unsigned resets;   /* when it changes, restarts count from 0 */
	enum halt_reason halt_reason;
	char reset_service[CLUSTER_WORD_BYTES]; /* those of this one; "": of all */
};

struct keeper_report {
	/* HALTED is said only when nothing is left (S11); then the keeper ends. After a failed start it clears up
	 * by itself. After a later failure it says FAILING, and waits for the order. BLOCKED: it goes on trying. */
	enum copy_state state;
	enum failure failure;	   /* of the start, or while it ran */
	enum failure halt_failure; /* also if a rougher means has worked */
	int fails_fast;		   /* the resource that failed has this setting */
	int is_spared;		   /* that failure came in maintenance, or before a keeper ran */
	int is_halt_spared;	   /* that of the halt came in maintenance, or after a spared one */
	int has_inner_lock;	   /* a `lock run` has begun in it */
	int has_leftovers;	   /* perhaps, even when HALTED: a script has not cleared up */
	int is_left; /* it has halted by a revocation, and a resource or a user of its disks is left */
	int is_revoked;	    /* its disks were taken from what did not stop */
	int is_unleased;    /* some of it is still detached, or as it was started by hand */
	int is_role_unsure; /* as in struct copy */
	int is_maintained;  /* as in the last order that it has read */
	int is_baseless;    /* likewise */
	unsigned detaches;  /* of those in the order, how many it has read to be over */
	unsigned cycle;	    /* the serial of the present restart of an agent or a unit; 0: none */
	int is_restarting;  /* a resource that has run is down, and is to start again */
	int is_alive;	    /* the keeper */
	int is_unread;	    /* the report cannot be read, and STARTING stands in for it */
	unsigned restarts;  /* of all its resources together */
	char text[256];	    /* what it does or waits for; or what has failed */
	char restart_why[256];			 /* of the last one */
	char halted_service[CLUSTER_WORD_BYTES]; /* the first that cmhaltserv has halted */
	char killed_service[CLUSTER_WORD_BYTES]; /* the first whose last stop needed SIGKILL */
};

/* Start a keeper. With a text it begins anew, and the report says STARTING from now on. With NULL it takes up what a
 * former one has left or detached: it checks each resource, and stops nothing that is well. RC_BUSY: one is alive. */
int keeper_start(const char *name, const char *text, const struct keeper_order *order,
		 struct err *err);

int keeper_tell(const char *name, const struct keeper_order *order, struct err *err);

/* The last order. RC_STATE: there is none. RC_INTERNAL: it cannot be read. */
int keeper_order_read(const char *name, struct keeper_order *order);

/* RC_STATE: nothing of this package is on this machine. `resources` may be NULL; else it gets a new array with `kind`,
 * `name`, `status` (up, down, unknown), `restarts` and `restarts_max` (null: unlimited) of each. */
int keeper_read(const char *name, struct keeper_report *report, json_t **resources);

/* The text with which it was started; free() it. NULL: none. */
char *keeper_text(const char *name);

/* The ending of a record in the state folder: an agent has started, and not stopped. Its name has the boot id. */
#define KEEPER_STARTED "started"
enum { KEEPER_RECORD_BYTES = 80 };

/* The exit status of holdfast-keeper --after-crash. Any other counts as unknown. */
enum crash_finding {
	CRASH_CLEAR,
	CRASH_STOPPED = 10,
	CRASH_RESTARTED, /* a package of this boot has it */
	CRASH_UNKNOWN,
	CRASH_RUNS,
};

/* An empty folder beside those of the keepers: the state folder lacks some leftovers or detached copies. Then any package may
 * have left something on any node. */
#define KEEPER_UNSAVED ".unsaved"

/* The same, as a bit in the mode of `packages` in the state folder. A mode needs no room. */
#define KEEPER_UNSAVED_MODE S_ISVTX

/* The nodes on which it may have left something, as far as this machine's files know; node n is bit n - 1. They are
 * those of packages/NAME.left in the state folder, and `self` if the last report says so. This may wait for the disk. */
unsigned keeper_leftovers(const char *name, unsigned self);

/* Likewise those of packages/NAME.detached: where it was detached, by the last log that this machine has seen.
 * And `self`, if a start by hand is on record. */
unsigned keeper_detached(const char *name, unsigned self);

/* Likewise those on which any package may have been started by hand. That mark has this for a name. */
#define KEEPER_ANY ".any"
unsigned keeper_doubted(void);

/* SIGKILL to the keeper alone. Its package runs on. */
void keeper_end(const char *name);

/* For a keeper that does not obey: SIGKILL to it and to all processes of its package. This may wait. */
void keeper_kill(const char *name);

/* As they stand in the file. */
int keeper_reports_are_same(const struct keeper_report *one, const struct keeper_report *other);

/* Take the files of a halted package away, if its report is still `seen`. Returns whether they are gone.
 * S11: a start by hand may have come since, and its files are all that tells of it. No start comes in between. */
int keeper_forget(const char *name, const struct keeper_report *seen);

/* Call `changed` at once for each package that is here. Later call it from the loop, when a report has changed or a
 * keeper has ended. Once in a process. */
int keepers_watch(uv_loop_t *loop, void (*changed)(const char *name), struct err *err);

/* The package's log on this machine. `log_file` is that of its configuration, or NULL. */
void keeper_log_path(const char *name, const char *log_file, char *path, size_t size);

/* May root open the log by its path? As trust_check(). */
int keeper_log_check(const char *path, struct err *err);

/* open(2) of a plain file of our own that lies below folders of root alone. */
int keeper_log_open(const char *path, int flags);

#endif
