/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_io.h - what the files of lockd's part for named locks share: lock_io.c runs the core,
 * lock_ops_io.c takes requests, lock_say_io.c has what clients are told, lock_list_io.c the list,
 * lock_guard_io.c the data disks, lock_old_io.c what a former lockd has left, lock_view_io.c clusterd,
 * lock_keep_io.c, lock_detached_io.c and lock_standby_io.c packages.
 *
 * Callers: these files.
 */
#ifndef HOLDFAST_LOCKD_LOCK_IO_H
#define HOLDFAST_LOCKD_LOCK_IO_H

#include "lockd/daemon/lockd.h"
#include "lockd/guard/guard_io.h"
#include "lockd/locks/lock_core.h"
#include "lockd/locks/lock_run_io.h"
#include "lockd/locks/lock_slot_io.h"

/* A command gets SIGTERM when 1/3 of the lease is left, and SIGKILL at 1/6. */
enum { LOCK_TERM_PART = 3, LOCK_KILL_PART = 6 };

struct lock_list;

/* The last term of a guarded lock, as read while this node has no job for it. */
struct lock_standby {
	uint32_t slot;
	uint32_t reading_in; /* the incarnation in which a read is under way; 0: none */
	mono_t look_at;	     /* when the next is due */
	uint64_t term;	     /* 0: none is known */
	struct lock_term said;
	mono_t seen_at; /* our first sight of it */
};

/* The guard of a lock, and the job that it serves. */
struct lock_guard {
	struct lockd_locks *locks;
	struct guard *guard;
	uint32_t job; /* 0: none */
	uint32_t slot;
	uint64_t term;
	struct lock_keys keys[GUARD_DISKS_MAX]; /* of its struct lock_guard_facts */
	struct err why;				/* of LOCK_WHY_GUARD */
	unsigned missing; /* of LOCK_TOLD_GUARD: a disk that does not answer */
	struct lock_standby standby;
};

/* A job of the core, and who asked for it. */
struct lock_ask {
	struct lockd_locks *locks;
	struct lock_ask *next;
	uint32_t id;
	struct rpc_call *call;	 /* "lock" or "break"; NULL: answered, or gone */
	struct rpc_call *unlock; /* NULL: none */
	struct rpc_peer *peer;	 /* of the call, to find it by; not looked into */
	char name[LOCK_NAME_MAX + 1];
	struct lock_run *run;	  /* NULL: of a break or an ejection */
	struct lock_guard *guard; /* NULL: none */
	enum lock_told told;	  /* last */
	int is_held, is_resting, is_over;
	int is_old;	       /* of a former lockd; the core does not know it yet */
	int is_adopted;	       /* of a former lockd, whether the core knows it or not */
	bool is_stop_told;     /* the keeper on `call` knows that lockd stops */
	int is_killed;	       /* while it was old; the log has said why */
	int is_in_doubt;       /* it was found after its lease, and its lock is not read yet */
	uint32_t reading_in;   /* the incarnation in which that read is under way; 0: none */
	struct lock_note note; /* once it was granted */
	int is_empty, is_gone; /* the core is still to be told */
	mono_t told_until;     /* the end of the lease, as told to the client */
	char left[160];	       /* why it cannot be freed; empty: nothing is stuck */
	struct err disk;       /* the last error of the disks */
};

/* An event that the core is still to be told. */
struct lock_later {
	struct lock_later *next;
	struct lock_event event;
};

/* How things stand with clusterd. */
struct lock_cluster {
	mono_t told_at; /* when it sent its last view; 0: none has come */
	mono_t awaited_until; /* until then a stop waits for the first view: the former lockd may be attached */
	char closed[160];	     /* why this node takes no lock; empty: it may */
	int was_wanted, was_resting; /* as answered */
	uint64_t held_sum;	     /* likewise */
	int is_joining;		     /* it is no member yet, and talks with one that has a lease */
	int has_called;		     /* it knows that this has changed */
	json_int_t watch;	     /* its last, */
	mono_t watch_at;	     /* and since when */
	mono_t second_since; /* since then this node is a member, and this machine is not; 0: not so */
};

struct lockd_locks {
	struct lockd *lockd;
	struct lock_cluster cluster;
	struct lock_core core;
	int is_core_there; /* from the first incarnation or view on */
	struct lock_peer peers[NODES_MAX];
	uint32_t boots[NODES_MAX]; /* CRC-32C of the boot id in the heartbeat of each */
	struct lock_out out;
	struct lock_slots *slots;
	struct lock_ask *asks;
	struct lock_list *lists;
	struct lock_later *later; /* the oldest first */
	struct lock_guard *guards;
	struct lock_guard_facts guard_facts[LOCKD_GUARDS_MAX];
	unsigned guards_count;
	/* What this boot has not given back, under other options than the present ones: locks by
	 * name, and data disks by hash. The value is true if this machine was ejected. */
	json_t *abandoned, *abandoned_disks;
	json_t *detached; /* the control groups of packages that run without a term, by name */
	const char **detached_names; /* its keys, for the core */
	struct boot_timer timer;
	uint32_t next_id;
	int is_stepping;
	int is_tick_due, is_drop_due; /* came up inside a step; the core is still to be told */
};

/* ---- lock_say_io.c ---- */

/* Add to `object` the holder of a term, and what a waiter on this node would conclude about it. */
void lock_put_verdict(struct lockd_locks *locks, json_t *object, uint32_t slot, uint64_t term,
		      const struct lock_term *holder);

/* Add to `object` how our data disks compare with those that this term remembers, if that can be told. */
void lock_put_disks(struct lockd_locks *locks, json_t *object, const struct lock_term *said);

/* Progress. */
void lock_say_told(struct lock_ask *ask, const struct lock_action *action);
void lock_say_ejecting(struct lock_ask *ask, const struct lock_action *action);
void lock_say_end(struct lock_ask *ask, const struct lock_action *action);
void lock_say_left(struct lock_ask *ask, const char *left);
void lock_say_lease(struct lock_ask *ask);

/* The final answers of an ask. */
void lock_say_done(struct lock_ask *ask, const struct lock_action *action);

/* ---- lock_list_io.c ---- */

void lock_list_run(struct rpc_call *call);
/* Fail all lists under way with RC_STATE. */
void lock_lists_fail(struct lockd_locks *locks);
void lock_lists_end(struct lockd_locks *locks);

/* ---- lock_old_io.c ---- */

/* Adopt the commands of a former lockd. 0, or an error: then this node must not become active. */
int lock_old_find(struct lockd_locks *locks, struct err *err);
/* Once an interval: end adopted commands whose `lock run` is gone, or whose lease runs out. */
void lock_old_look(struct lockd_locks *locks, mono_t now);
/* This node has become active, or under clusterd has a view: hand the adopted commands to the core. */
void lock_old_join(struct lockd_locks *locks);
/* End the adopted commands, because lockd ends before it became active. */
void lock_old_end(struct lockd_locks *locks);
/* The op: a `lock run` comes back to its lock. */
void lock_resume_run(struct rpc_call *call);

/* ---- lock_guard_io.c ---- */

int lock_guards_open(struct lockd_locks *locks, struct err *err);
void lock_guards_close(struct lockd_locks *locks);
/* NULL: that lock has no data disks. */
struct lock_guard *lock_guard_find(struct lockd_locks *locks, const char *name);
/* 0, or RC_STATE: the lock is in locks->abandoned, so this node must not take it (S10). */
int lock_abandoned_check(const struct lockd_locks *locks, const char *name, struct err *err);
/* The guard's number in events of the core; 0: none. */
unsigned lock_guard_number(const struct lock_ask *ask);
/* Bring locks->guard_facts up to date. */
void lock_guards_look(struct lockd_locks *locks);
/* LOCK_ACTION_GUARD, LOCK_ACTION_UNGUARD. */
void lock_guard_take(struct lock_ask *ask, const struct lock_action *action);
void lock_guard_release(struct lock_guard *link, int is_fenced);
/* Its package goes on without the lock; and the way back. `link` may be NULL. */
void lock_guard_detach(struct lock_guard *link);
void lock_guard_attach(struct lock_guard *link);
/* The command of a former lockd keeps its disks. Disks without a command are given back. */
void lock_guard_adopt(struct lock_ask *ask);
void lock_guards_sweep(struct lockd_locks *locks);
/* Once an interval: log lost paths, and publish an ejection in the heartbeat. */
void lock_guards_report(struct lockd_locks *locks);
/* Was this boot ejected from any data disk (S10)? */
int lock_guards_ejected(const struct lockd_locks *locks);
/* Is one of its disks known to have no reservations? */
int lock_guard_is_partial(const struct lock_guard *link);

/* Is a release under way that may yet find the machine clean? It ends in time. `link` may be NULL. */
int lock_guard_is_cleaning(const struct lock_guard *link);

/* Did the last probe of a disk show a key of that node, or fail? */
int lock_guard_may_have_key(const struct lock_guard *link, unsigned node);
/* Has this machine taken its disks, and is each known to have reservations? `link` may be NULL. */
int lock_guard_protects(const struct lock_guard *link);
/* A new incarnation has begun: reads of the former one get no answer. */
void lock_guards_join(struct lockd_locks *locks);
/* "guards" of the status; a new reference. */
json_t *lock_guards_json(struct lockd_locks *locks);

/* ---- lock_view_io.c ---- */

void lock_view_run(struct rpc_call *call);
/* Let the next heartbeat name the view, if this node has a lease in it. */
void lock_view_publish(struct lockd_locks *locks);

/* S12: a second machine with this node's name must not keep the slot from the one that is the member. */
void lock_view_slot_look(struct lockd_locks *locks, mono_t now);
/* Have clusterd ask again if the answer would differ. */
void lock_view_report(struct lockd_locks *locks);
/* Does a clusterd that still asks count lockd as a dependant? */
int lock_view_is_attached(const struct lockd_locks *locks);
/* Why clusterd lets this node take no lock; NULL: it does, or there is none. */
const char *lock_view_hindrance(const struct lockd_locks *locks);
/* "view" of the status; a new reference. */
json_t *lock_view_json(const struct lockd_locks *locks);

/* ---- lock_ops_io.c ---- */

extern const struct lockd_op lock_ops[];
void lock_ask_attach(struct lock_ask *ask, struct rpc_call *call);
/* Ask for a lock: the op "lock", or "keep". */
void lock_ask_run(struct rpc_call *call);

/* ---- lock_keep_io.c ---- */

void lock_keep_run(struct rpc_call *call);
/* lockd stops: ask each connected keeper, once, to stop its package. */
void lock_keepers_tell_stop(struct lockd_locks *locks);

/* ---- lock_detached_io.c ---- */

/* The package of this ask runs without a term. 0, or an error: the next lockd would not know. */
int lock_detached_note(struct lock_ask *ask, struct err *err);
/* Its control group says so already; or says so no more. */
void lock_detached_add(struct lockd_locks *locks, const char *name, const struct lock_run *run);
void lock_detached_remove(struct lockd_locks *locks, const char *name);
/* It has stopped, if it ran so at all. */
void lock_detached_end(struct lockd_locks *locks, const char *name);
/* Once an interval: forget those whose control group is gone. */
void lock_detached_look(struct lockd_locks *locks);

/* ---- lock_standby_io.c ---- */

/* Once an interval: read the terms that are due. */
void lock_standbys_look(struct lockd_locks *locks, mono_t now);
/* Does another member hold the lock of guard `g`, on other disks than ours? Call lock_guards_look() first. */
int lock_standby_is_misled(const struct lockd_locks *locks, unsigned g);

/* ---- lock_waive_io.c ---- */

void lock_waive_run(struct rpc_call *call);
void lock_waived_run(struct rpc_call *call);
/* "awaited" of the op `view`; a new reference. */
json_t *lock_awaited_json(const struct lockd_locks *locks);

/* ---- lock_io.c ---- */

struct lock_ask *lock_ask_make(struct lockd_locks *locks, const char *name);
/* NULL: it is gone. */
struct lock_ask *lock_ask_find(struct lockd_locks *locks, uint32_t id);
void lock_ask_free(struct lockd_locks *locks, struct lock_ask *ask);
/* Make the core, unless it is there. */
void lock_begin_core(struct lockd_locks *locks);
/* Tell the holders of a renewal. */
void lock_leases_tell(struct lockd_locks *locks, mono_t now);
void lock_step(struct lockd_locks *locks, struct lock_event *event);
/* From anywhere, also inside a step: the core hears of it when it can. */
void lock_step_later(struct lockd_locks *locks, const struct lock_event *event);
/* The lock_run_over callback of an ask. */
void lock_ask_left(void *ask, const char *left);

/* Bring locks->peers up to date. */
void lock_peers_look(struct lockd_locks *locks);
struct lockd_locks *lockd_locks_of(struct lockd *lockd);

#endif
