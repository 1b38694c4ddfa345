/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * keeper_io.h - start the keeper of a package on this machine, give it orders, and read its
 * reports.
 *
 * Callers: packaged; the commands that start a package by hand; the keeper, for its own side.
 *
 * A keeper is one process, holdfast-keeper, which starts, watches and stops one package. It
 * outlives whoever started it. Text, order and report are files in /run/holdfast/packages/NAME
 * (folder_io.h). Each tells a state and no change, so that either side may be killed at any point.
 * No call waits for the keeper or for a disk, unless it says so.
 */
#ifndef HOLDFAST_KEEPER_IO_H
#define HOLDFAST_KEEPER_IO_H

#include <jansson.h>
#include <uv.h>

#include "base/mono.h"
#include "failover/state_wire.h"

enum halt_reason { HALT_BY_ADMIN, HALT_BY_FAILURE, HALT_BY_PLAN };

/* The desired state of a package on this machine. */
struct keeper_order {
	/* COPY_RUNNING or COPY_PROMOTED. COPY_HALTED also cuts a start short. With COPY_DETACHED
	 * the resources go on without any daemon, and the keeper ends. */
	enum copy_state wanted;
	unsigned proven;    /* about former instances; each resource waits for its own proof (S5) */
	uint64_t epoch;	    /* of the start: the fencing token */
	mono_t stop_by;	    /* the halt must be over by then, even by force; or MONO_NEVER */
	bool is_maintained; /* monitor, but neither restart nor fail */
	bool is_diskless;   /* its guarded disks are unreachable, and its halt has had its time */
	bool is_baseless;   /* a package that it needs has stopped first, or is in maintenance */
	bool is_base;	    /* another package needs it on the same node */
	bool is_needed;	    /* by a package that has an instance on any node */
	bool is_by_hand;    /* the operator's confirmation stands in for lease and lock */
	bool trusts_ids;    /* of a start by hand: its guarded disks need show no key */
	bool was_promoted;  /* when it was last detached; it is attached in that role */
	unsigned cycle;	    /* the last one of the report for which its dependants have stopped */
	uint32_t drain_ms;  /* IO_DRAIN_TIME, which may have been raised since the keeper began */
	unsigned detaches;  /* how often COPY_DETACHED has been ordered */
	unsigned resets;    /* when this changes, restarts count from 0 */
	enum halt_reason halt_reason;
	char reset_service[CLUSTER_WORD_BYTES]; /* only those of this service; "": of all */
};

/* The status of a package on this machine. */
struct keeper_report {
	/* HALTED means that nothing is left (S11); then the keeper ends. After a failed start it
	 * halts by itself. After a later failure it reports FAILING, and waits for the order to
	 * halt. While BLOCKED it goes on trying to halt. */
	enum copy_state state;
	enum failure failure;	   /* of the start, or while the package ran */
	enum failure halt_failure; /* also if the halt has then succeeded by force */
	bool fails_fast;	   /* the resource that has failed has this setting */
	bool is_spared;		   /* the failure came in maintenance, or before anything was run */
	bool is_halt_spared;	   /* the halt has failed in maintenance, or after such a failure */
	bool has_leftovers;	   /* an unclean stop: a script or agent may have left something */
	bool is_revoked;	   /* its disks were taken from a resource that did not stop */
	bool is_left;		   /* and that resource, or a user of the disks, is still there */
	bool is_unleased;	   /* a resource is still detached, or was started by hand */
	bool is_role_unsure;	   /* as in struct copy */
	bool is_maintained;	   /* as in the last order that the keeper has read */
	bool is_baseless;	   /* likewise */
	bool is_restarting;	   /* a resource that has run is down, and is to start again */
	bool is_alive;		   /* the keeper */
	bool is_unread;		   /* the report cannot be read, and STARTING stands in for it */
	unsigned detaches;	   /* how many of the ordered detaches are over */
	unsigned cycle;		   /* numbers the present restart of an agent or a unit; 0: none */
	unsigned restarts;	   /* of all resources together */
	char text[256];		   /* what the keeper does or waits for, or what has failed */
	char restart_why[256];	   /* the cause of the last restart */
	char halted_service[CLUSTER_WORD_BYTES]; /* the first that cmhaltserv has halted */
	char killed_service[CLUSTER_WORD_BYTES]; /* the first whose last stop needed SIGKILL */
};

/* Start a keeper. With a text it begins anew, and the report says STARTING from now on. With NULL
 * it takes up what a former one has left or detached: it checks each resource, and stops nothing
 * that is well. RC_BUSY: one is alive. */
int keeper_start(const char *name, const char *text, const struct keeper_order *order,
		 struct err *err);

int keeper_tell(const char *name, const struct keeper_order *order, struct err *err);

/* The last order. RC_STATE: there is none. RC_INTERNAL: it cannot be read. */
int keeper_order_read(const char *name, struct keeper_order *order);

/* RC_STATE: nothing of this package is on this machine. `resources` may be NULL; else it gets a new
 * array with `kind`, `name`, `status` (up, down, unknown), `restarts` and `restarts_max` (null:
 * unlimited) of each. */
int keeper_read(const char *name, struct keeper_report *report, json_t **resources);

/* The text with which it was started; free() it. NULL: none. */
char *keeper_text(const char *name);

/* The ending of a record in the state folder: an agent has started, and not stopped. Its name has
 * the boot id. */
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

/* An empty folder beside those of the keepers: the state folder lacks some leftovers or detached
 * copies. Then any package may have left something on any node. */
#define KEEPER_UNSAVED ".unsaved"

/* The nodes on which it may have left something, as far as this machine's files know; node n is bit
 * n - 1. They are those of packages/NAME.left in the state folder, and `self` if the last report
 * says so. This may wait for the disk. */
unsigned keeper_leftovers(const char *name, unsigned self);

/* Likewise those of packages/NAME.detached: where it was detached, by the last log that this
 * machine has seen. And `self`, if a start by hand is on record. */
unsigned keeper_detached(const char *name, unsigned self);

/* Likewise those of KEEPER_ANY, on which any package may have been started by hand. */
#define KEEPER_ANY ".any"
unsigned keeper_doubted(void);

/* SIGKILL to the keeper alone. Its package runs on. */
void keeper_end(const char *name);

/* For a keeper that does not obey: SIGKILL to it and to all processes of its package. This may
 * wait. */
void keeper_kill(const char *name);

/* As they stand in the file. */
int keeper_reports_are_same(const struct keeper_report *one, const struct keeper_report *other);

/* Take the files of a halted package away, if its report is still `seen`. Returns whether they are
 * gone. S11: a start by hand may have come since, and its files are all that tells of it. No start
 * comes in between. */
int keeper_forget(const char *name, const struct keeper_report *seen);

/* Call `changed` at once for each package that is here. Later call it from the loop, when a report
 * has changed or a keeper has ended. Once in a process. */
int keepers_watch(uv_loop_t *loop, void (*changed)(const char *name), struct err *err);

/* The package's log on this machine. `log_file` is that of its configuration, or NULL. */
void keeper_log_path(const char *name, const char *log_file, char *path, size_t size);

/* May root open the log by its path? As trust_check(). */
int keeper_log_check(const char *path, struct err *err);

/* open(2) of a plain file of our own that lies below folders of root alone. */
int keeper_log_open(const char *path, int flags);

#endif
