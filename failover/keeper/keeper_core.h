/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * keeper_core.h - decides what the keeper of a package does next: start, monitor, restart, stop.
 *
 * Caller: loop_io.c. An "item" is a resource: items 1 to `count` are in the order of their start.
 * Item 0 is the package's control group, which is emptied at the end of a halt. A "call" is one
 * action on one item, and an item has at most one call at a time. The core knows a resource only by
 * its traits (keeper_traits_wire.h).
 *
 *	keeper_core.c		takes events
 *	keeper_core_call.c	begins calls, and interprets their results
 *	keeper_core_start.c	the first start, in order and after the proofs
 *	keeper_core_run.c	monitoring, restarts, roles, detaching
 *	keeper_core_halt.c	the halt, and its escalation
 *	keeper_core_time.c	waits that count against no timeout
 *	keeper_core_status.c	state and text for the report
 *
 * Invariants:
 *  - S5: nothing starts without the package's lock, nor before the proof that it needs.
 *  - S7: a package with a disk that no reservation guards starts, or is promoted, only
 *    IO_DRAIN_TIME after the former writer has ended.
 *  - S12: a program restarts only when all resources before it have passed a check since its end.
 *  - S12: an agent or a unit restarts only when the dependent packages have stopped.
 *  - S11: a daemon that has left its control group in maintenance or a detach restarts inside it.
 *  - S11: the processes of a failed start or an interrupted change are killed before the stop.
 *  - S11: the state is HALTED only when each item is gone or has lost its disks, and the lock is
 *    given up. Only with has_leftovers may something be left that is no process.
 *
 * Ownership: the struct is the caller's. A restarted keeper loads the saved members of `run` and
 * `items`. It resumes no call: a start counts as failed, a stop is repeated, and all is checked.
 */
#ifndef HOLDFAST_KEEPER_CORE_H
#define HOLDFAST_KEEPER_CORE_H

#include "base/mono.h"
#include "failover/keeper/keeper_traits_wire.h"
#include "failover/state_wire.h"

enum { KEEP_ITEMS = PACKAGE_RESOURCES_MAX + 1, KEEP_TEXT_BYTES = 256 };

enum keep_outcome {
	OUTCOME_DONE,
	OUTCOME_FAILED,
	OUTCOME_REFUSED,    /* a start has failed, and needs no stop */
	OUTCOME_HOPELESS,   /* the same, and no other node would do better */
	OUTCOME_VANISHED,   /* somebody has killed the process of the call, or its agent */
	OUTCOME_ABANDONED,  /* the call has ended with the previous keeper */
	OUTCOME_NOT_UNDONE, /* a start or a stop has failed, and may have left what no call ends */
	OUTCOME_UNREACHED,  /* a check cannot tell: Holdfast's daemons or systemd did not answer */
	OUTCOME_LINGERS,    /* a stop has succeeded, and has left processes */
	OUTCOME_ENDING,	    /* after a stop, the monitor says that the resource still runs */
};

/* The numbers of these two enums are saved in a file, so only append. */
enum keep_state { ITEM_DOWN, ITEM_UNKNOWN, ITEM_UP };

/* How far the stop of an item has escalated. */
enum keep_level { LEVEL_STOP, LEVEL_STOP_AGAIN, LEVEL_KILL, LEVEL_KILL_AGAIN, LEVEL_STUCK };

struct keep_item {
	enum keep_state state;
	enum keep_call call;
	enum keep_level level;
	bool is_cancelled; /* the keeper has killed the call */
	bool is_late;	   /* because of its timeout */

	bool has_started;  /* at least once */
	bool is_deferred;  /* later items may start ahead of it */
	bool cannot_defer; /* later items must wait for it after all */
	bool is_disabled;  /* it is not to run, as after cmhaltserv */
	bool is_promoted;
	bool is_detached;
	bool is_half_detached; /* a detach has failed: it needs another detach, or an attach */

	bool needs_stop;      /* even if it is DOWN */
	bool skips_stop;      /* its processes are killed, but its stop action is not run */
	bool must_kill_first; /* before the stop, because a change may still go on */
	bool must_drain;      /* this stop has left processes */
	bool has_drained;     /* and they have had their time */
	bool has_stopped;     /* before the drain, so that the next stop only cleans up */
	bool was_retried;     /* after it was stuck, because another item has stopped */
	bool is_given_up;     /* its stop does not work, and the admin must clean up */

	/* In maintenance and while a package is detached, the admin may do anything to it. */
	bool is_faulty;	     /* it has failed during maintenance */
	bool is_excused;     /* its next failure is the admin's doing, and is not counted */
	bool is_unconfirmed; /* no start or check has passed since maintenance or a detach */
	bool is_role_unsure; /* no check has seen its role since then, or since a failure */
	bool has_daemon;     /* it had processes in its control group when it was last monitored */

	unsigned restarts, restarts_max;
	unsigned repeats;	  /* of a call whose process was killed */
	unsigned wish, wish_done; /* serial numbers of cmrunserv and cmhaltserv */
	mono_t window_ends;	  /* then `restarts` returns to 0 */
	mono_t unsure_until;	  /* its checks cannot tell; 0: the last one could */

	/* The rest is not saved. */
	mono_t until; /* the deadline of the call */
	mono_t start_at, check_at;
	bool has_lapse;	 /* a floating address has lapsed during the call */
	unsigned lapses; /* calls in a row that were repeated for that reason */
};

/* The state of the whole package. All of it is saved. */
struct keep_run {
	enum copy_state phase; /* STARTING, RUNNING, FAILING, HALTING, HALTED or DETACHED */
	enum failure failure, halt_failure;
	unsigned resets;   /* as in the last order */
	unsigned restarts; /* of all items together */
	/* A cycle is the restart of an external resource, together with all that follow it. */
	unsigned cycles;
	bool is_cycling;
	bool fails_fast;     /* the failed resource asks for a reset of the node */
	bool is_spared;	     /* the failure came in maintenance, or before anything was run */
	bool is_halt_spared; /* the halt has failed in maintenance, or after a spared failure */
	bool has_leftovers;  /* an unclean stop: a script or an agent has not confirmed its end */
	bool is_forced;	     /* the halt: processes are killed before each stop */
	bool is_blocked;
	bool is_attaching;
	bool is_unreserved; /* a guarded disk cannot reserve; a restarted lockd may not know */
	bool is_revoked;    /* the keeper gives up its lock by ACT_REVOKE */
	bool is_left;	    /* and a resource, or a user of the disks, is still there */
	char why[KEEP_TEXT_BYTES], halt_why[KEEP_TEXT_BYTES];
};

/* The desired state. struct keeper_order explains the members. */
struct keep_order {
	enum copy_state wanted;
	unsigned proven, resets, detaches, cycle;
	mono_t stop_by;
	const char *reset_service;
	bool is_maintained, is_by_hand, is_diskless, is_baseless, is_base, is_needed;
};

enum keep_lock { LOCK_NONE, LOCK_PENDING, LOCK_HELD, LOCK_LOST };

enum keep_lapse : unsigned char {
	LAPSE_NONE,
	LAPSE_AWAITED, /* the item's call has not begun, because a floating address is missing */
	LAPSE_IN_CALL, /* an address has gone since the call began, and may be back */
};

struct keep_event {
	enum {
		KEEP_TIME,    /* it follows all other news, so only it makes timeouts expire */
		KEEP_ORDER,   /* with `order` */
		KEEP_DONE,    /* the call of `item` has ended, with `outcome` and `text` */
		KEEP_DIED,    /* the main process of `item` has ended */
		KEEP_LOCK,    /* the lock's state is `lock` */
		KEEP_REFUSED, /* the last action on the lock has failed */
		KEEP_WISH,    /* cmrunserv or cmhaltserv, for `item` */
	} kind;
	unsigned item;
	enum keep_outcome outcome;
	const char *text;
	struct keep_order order;

	/* KEEP_LOCK */
	enum keep_lock lock;
	bool is_recalled;   /* lockd stops, and waits for the lock */
	bool is_ejected;    /* the keeper's own revocation has ejected this node */
	bool is_unreserved; /* one of the lock's disks cannot reserve */
	bool is_undrained;  /* no proof has waited for the writes of the former holder */

	/* KEEP_WISH */
	unsigned wish;
	bool is_to_run;
	int restarts; /* -1: as the package says */

	/* KEEP_ORDER and KEEP_DONE: the item is an agent with processes in its control group. */
	bool has_processes[KEEP_ITEMS];

	/* In every event. */
	mono_t now;
	bool is_frozen;	     /* there is no lease, and by NO_QUORUM_POLICY no halt follows */
	bool is_unprepared;  /* a start or a promotion has not got as far as its resource */
	bool has_added;	     /* an address of cmmodnet may be left */
	int64_t unforked_ms; /* for so long fork() has failed for some call */
	enum keep_lapse lapses[KEEP_ITEMS];
	bool has_written[KEEP_ITEMS]; /* the disk that the item stops, since the last event */
};

enum keep_act {
	ACT_NONE,
	ACT_CALL,
	ACT_CANCEL,	/* kill the process of the call; KEEP_DONE follows if it ends */
	ACT_KILL_ALL,	/* kill all processes of the package */
	ACT_TELL_STRAY, /* log that the daemon of `item` is outside its control group */
	/* KEEP_LOCK or KEEP_REFUSED must be the next event after each of these. */
	ACT_LOCK,
	ACT_RELEASE,
	ACT_REVOKE,
	ACT_DETACH,
};

struct keep_out {
	struct keep_action {
		enum keep_act act;
		unsigned item;
	} actions[2 * KEEP_ITEMS + 4];
	unsigned count;
};

struct keeper_core {
	const struct package *package;
	unsigned count;
	struct keep_traits traits[KEEP_ITEMS];

	/* The caller sets these after keep_init(). */
	unsigned needs[KEEP_ITEMS]; /* enum proven: the proof that each item needs */
	bool is_guarded;	    /* the package has guarded disks */
	uint32_t io_drain_ms;	    /* IO_DRAIN_TIME */
	uint32_t drift_ppm;	    /* CLOCK_DRIFT_PPM */

	struct keep_run run;
	struct keep_item items[KEEP_ITEMS];

	/* From the last events. */
	mono_t now;
	struct keep_order order;
	enum keep_lock lock;
	bool is_frozen, is_unprepared;
	bool may_time_out; /* the event is KEEP_TIME */

	enum keep_act asked; /* the last action on the lock */
	mono_t asked_at, asked_until;
	mono_t io_ended_at;	/* the former instance has issued no write since; 0: not known */
	int64_t start_spent_ns; /* of run_script_timeout */
	bool is_counting;	/* that time is running */
	mono_t halt_until;	/* the end of halt_script_timeout */
	mono_t force_at;	/* with order.stop_by: when the halt is forced */
	mono_t revoke_at;	/* and when the disks are given up */
	mono_t blocked_at;	/* a blocked halt is reported from then on */
	mono_t again_at;	/* the next try of a blocked halt or a failed detach */
	bool clears_added;	/* item 0 is removing addresses of cmmodnet */
	mono_t added_until;	/* at most until then */
	mono_t wake;

	char doing[KEEP_TEXT_BYTES]; /* what the package waits for */
	char lock_why[KEEP_TEXT_BYTES], detach_why[KEEP_TEXT_BYTES], restart_why[KEEP_TEXT_BYTES];
	struct keep_out *out; /* during a step */
};

/* Is there time to wait for the processes that a stop has left? */
static inline bool keep_may_drain(const struct keeper_core *core)
{
	return !core->run.is_forced && !core->order.is_diskless &&
	       mono_is_never(core->order.stop_by);
}

/* How long those processes may take to end. */
static inline uint32_t keep_drain_ms(const struct keeper_core *core, unsigned item)
{
	return core->traits[item].timeout_ms[CALL_DRAIN];
}

/* The first event must be KEEP_ORDER. */
void keep_init(struct keeper_core *core, const struct package *package);
void keep_step(struct keeper_core *core, const struct keep_event *event, struct keep_out *out);

/* When the core needs KEEP_TIME. */
mono_t keep_deadline(const struct keeper_core *core);

/* For the report. */
enum copy_state keep_state(const struct keeper_core *core);
bool keep_is_unleased(const struct keeper_core *core); /* a resource may outlast the lease */
bool keep_is_role_unsure(const struct keeper_core *core);
void keep_text(const struct keeper_core *core, char text[KEEP_TEXT_BYTES]);

/* "service db". Returns `text`. */
const char *keep_name(const struct keeper_core *core, unsigned item, char text[KEEP_TEXT_BYTES]);
const char *keep_call_word(enum keep_call call);

#endif
