/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * keeper_core.h - decides what the keeper of a package does next: start, watch, restart, stop.
 *
 * Caller: keeper.c. Items 1 to `count` are the resources, in the order of their start. Item 0 is the package's control
 * group, which is only ever cleared. An item has one call at a time, so its number is the token.
 *
 * What always holds:
 *  - S5: nothing starts without the package's lock, nor before what it needs is proven.
 *  - S7: a package with a disk that no reservation guards starts, or is promoted, only IO_DRAIN_TIME after the former writer has ended.
 *  - S12: a program starts again only when all before it has passed a check since its end.
 *  - S12: an agent or a unit of a base restarts only when its dependants have stopped.
 *  - S11: a daemon that has left its control group in maintenance or a detach starts again inside it.
 *  - S11: no stop begins while a start that has failed, or a change that was cut short, still has processes.
 *  - S11: HALTED is said only when each item is gone, or has lost its disks, and the lock is given up.
 *    Only with has_leftovers may something be left that is no process.
 *
 * Ownership: the struct is the caller's. The next keeper goes on from a copy of `run` and `items`.
 */
#ifndef HOLDFAST_KEEPER_CORE_H
#define HOLDFAST_KEEPER_CORE_H

#include "base/mono.h"
#include "failover/package_wire.h"
#include "failover/state_wire.h"

enum { KEEP_ITEMS = PACKAGE_RESOURCES_MAX + 1, KEEP_TEXT_BYTES = 256 };

/* For so long an agent's checks with OUTCOME_UNREACHED do not count: time enough to restart the daemons. */
enum { KEEP_EXCUSE_MS = 120000 };

/* The numbers of these four enums are kept in files: only append, and leave gaps alone. */
enum keep_call {
	CALL_NONE,
	CALL_DEFER,
	CALL_START,
	CALL_CHECK,
	CALL_PROMOTE,
	CALL_DEMOTE,
	CALL_STOP,
	CALL_KILL,  /* kill its processes, then stop what is no process */
	CALL_CLEAR, /* kill its processes, and no more */
	CALL_DETACH,
	CALL_ATTACH,
	CALL_DRAIN, /* wait for the processes that a stop has left */
};

enum keep_outcome {
	OUTCOME_DONE,
	OUTCOME_FAILED,
	OUTCOME_REFUSED,    /* a start has failed, and no stop is to follow */
	OUTCOME_HOPELESS,   /* the same, and no other node would do better */
	OUTCOME_VANISHED,   /* somebody has killed the child that made the call, or its agent */
	OUTCOME_NOT_UNDONE, /* a start or a stop has failed, and may have left what no call can end */
	OUTCOME_UNREACHED, /* a check cannot tell: an agent has missed the daemons, or systemd is busy */
	OUTCOME_NOT_BEGUN,   /* the keeper was killed before it let the child begin */
	OUTCOME_LINGERS = 9, /* a stop has succeeded, and has left processes */
	OUTCOME_ENDING,	     /* after a stop its monitor says that it still runs */
	OUTCOMES,
};

enum keep_state { ITEM_DOWN, ITEM_UNKNOWN, ITEM_UP };
enum keep_rung { RUNG_STOP, RUNG_STOP_AGAIN, RUNG_KILL, RUNG_KILL_AGAIN, RUNG_STUCK };

struct keep_item {
	enum keep_state state;
	enum keep_call call;
	enum keep_rung rung;
	mono_t until; /* of the call */
	int is_cancelled, is_late;
	int is_touched; /* it needs a stop, even if it is DOWN */
	int is_refused; /* it gets none */
	int is_midway;	/* a change may still go on, so its processes are killed before the stop */
	int has_started, is_deferred, is_promoted, is_detached;
	int cannot_defer;     /* so what follows this address waits for it */
	int is_half_detached; /* a detach has failed: it needs another one, or an attach */
	int is_ill;	      /* it has failed during maintenance */
	int is_unchecked;     /* since maintenance, in which the admin was free to stop it */
	int is_unconfirmed;   /* no start or check has passed since maintenance or a detach */
	int is_role_unsure; /* no check has passed since a fault, or since the admin was free to change it */
	int has_daemon; /* an agent that had processes in its control group when it was last watched */
	int is_given_up;	     /* it has never worked here, and neither does its stop */
	int has_hung;		     /* in a stop */
	int must_drain, has_drained; /* in this stop */
	int has_stopped;	     /* an agent, before the drain; its next stop only clears up */
	unsigned restarts, restarts_max;
	mono_t window_ends, start_at;
	mono_t excused_until;	  /* 0: its last check has counted */
	unsigned wish, wish_done; /* serials of cmrunserv and cmhaltserv */
	int is_off;		  /* it is not to run */
	/* The next keeper begins these with 0. */
	mono_t check_at;
	mono_t thorough_at; /* until then a glance does for a check */
	int may_glance;	    /* in this call */
	unsigned vanished;
	int has_lapse;	 /* an address has lapsed during its call */
	unsigned lapses; /* calls in a row that were repeated for that */
};

struct keep_run {
	/* STARTING, RUNNING, FAILING, HALTING, HALTED, DETACHED */
	enum copy_state phase;
	enum failure failure, halt_failure;
	int fails_fast;
	int has_leftovers; /* perhaps: a script or an agent has not confirmed its end */
	int is_rough;	   /* nothing is asked to stop any more */
	int is_blocked, is_attaching, is_by_hand;
	int has_inner_lock; /* any event has said so */
	int64_t start_spent_ns;
	mono_t halt_until;
	unsigned resets, restarts;
	char why[KEEP_TEXT_BYTES], halt_why[KEEP_TEXT_BYTES];
	int is_unreserved; /* any grant has said so; a lockd that has restarted may not know */
	int is_revoked;	   /* it has given up its lock by ACT_REVOKE, or tries to */
	int is_left; /* that has ended its halt, with a resource or a user of its disks still there */
	unsigned
		cycles; /* a cycle is the restart of an agent or a unit, with all that follows it */
	int is_cycling;
	int is_spared;	    /* its failure came in maintenance, or is none of a resource */
	int is_halt_spared; /* the failure of its halt came in maintenance, or after a spared one */
};

/* As in struct keeper_order. */
struct keep_order {
	enum copy_state wanted;
	unsigned proven, resets;
	mono_t stop_by;
	int is_maintained, is_by_hand;
	const char *reset_service;
	int is_diskless, is_baseless;
	unsigned detaches;
	int is_base, is_needed;
	unsigned cycle;
};

enum keep_lock { LOCK_NONE, LOCK_PENDING, LOCK_HELD, LOCK_LOST };

enum keep_lapse {
	LAPSE_NONE,
	LAPSE_AWAITED, /* the item's call has not begun, for a floating address is missing */
	LAPSE_IN_CALL, /* one has gone since it began, and may be back */
};

struct keep_event {
	enum {
		KEEP_TIME,
		KEEP_ORDER,
		KEEP_DONE,    /* the call of `item`, with `outcome` and `text` */
		KEEP_DIED,    /* the main process of `item` */
		KEEP_LOCK,    /* its state is `lock` */
		KEEP_REFUSED, /* the last action on the lock */
		KEEP_WISH,
	} kind;
	mono_t now;
	unsigned item;
	enum keep_outcome outcome;
	int64_t unseen_ms; /* the call had ended so long ago */
	enum keep_lock lock;
	int is_ending;	   /* the lock, with the lease */
	int is_recalled;   /* the lock, by a lockd that stops */
	int is_doomed;	   /* lockd kills what runs in the control group, also what starts there */
	int is_ejected;	   /* by its own revocation */
	int is_unreserved; /* one of its disks cannot reserve */
	int is_undrained;  /* its proof includes no drain */
	const char *text;
	struct keep_order order;
	/* With KEEP_ORDER and KEEP_DONE, for each item: an agent with processes in its control group. */
	unsigned char has_processes[KEEP_ITEMS];
	unsigned char lapses[KEEP_ITEMS]; /* in every event: enum keep_lapse */
	int has_inner_lock;		  /* in every event: a `lock run` has begun in this copy */
	int has_added;			  /* in every event: an address of cmmodnet may be left */
	int is_unprepared; /* in every event: a start or a promotion has not got as far as its resource */
	int is_frozen; /* in every event: there is no lease, and by NO_QUORUM_POLICY no halt follows */
	unsigned char has_written
		[KEEP_ITEMS]; /* likewise: the disk that it stops, since the last event */
	int64_t unforked_ms;  /* likewise: for so long a call has found no process to run in */
	int64_t stalled_ms; /* likewise: so much of the time since the last event the keeper has stood still */
	unsigned wish;
	int is_to_run, restarts;
};

enum keep_act {
	ACT_NONE,
	ACT_CALL,
	ACT_CANCEL, /* kill the child of the call; KEEP_DONE follows if it ends */
	ACT_KILL_ALL,
	ACT_TELL_STRAY, /* in the log: the daemon of `item` is outside its control group */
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
	unsigned needs[KEEP_ITEMS]; /* enum proven */
	int is_guarded;
	uint32_t io_drain_ms; /* IO_DRAIN_TIME */
	uint32_t drift_ppm;   /* CLOCK_DRIFT_PPM */
	mono_t io_ended_at;   /* the former copy has issued no write since; 0: not known yet */
	struct keep_run run;
	struct keep_item items[KEEP_ITEMS];
	struct keep_order order;
	enum keep_lock lock;
	enum keep_act asked; /* of the lock, last */
	int is_doomed;	     /* as in the last KEEP_LOCK */
	int is_frozen;	     /* as in the last event */
	int is_unprepared;   /* likewise */
	int knows_all;	     /* the event is KEEP_TIME, which follows all results */
	int is_counting;     /* the time, against run_script_timeout */
	int clears_added; /* item 0 is removing addresses of cmmodnet; until `added_until` at most */
	mono_t added_until;
	int64_t excused_ms; /* of stalls, since the last call began */
	mono_t now, wake, again_at, asked_at, asked_until, rough_at, revoke_at;
	mono_t hopes_until; /* so long a halt that is blocked does not say so */
	char doing[KEEP_TEXT_BYTES], lock_why[KEEP_TEXT_BYTES], detach_why[KEEP_TEXT_BYTES];
	char restart_why[KEEP_TEXT_BYTES];
	struct keep_out *out; /* during a step */
};

/* Is there time to wait for what a stop has left? */
static inline int keep_may_drain(const struct keeper_core *core)
{
	return !core->run.is_rough && !core->is_doomed && !core->order.is_diskless &&
	       mono_is_never(core->order.stop_by);
}

/* Fill in `needs`, `is_guarded` and `io_drain_ms` next. The first event is KEEP_ORDER. */
void keep_init(struct keeper_core *core, const struct package *package);
void keep_step(struct keeper_core *core, const struct keep_event *event, struct keep_out *out);
mono_t keep_deadline(const struct keeper_core *core);

/* May a timeout be running? Then the next event must tell of any stall. */
int keep_is_timed(const struct keeper_core *core);

/* For the report. */
enum copy_state keep_state(const struct keeper_core *core);
int keep_is_unleased(const struct keeper_core *core); /* some of it may outlast the lease */
int keep_is_role_unsure(const struct keeper_core *core);
void keep_text(const struct keeper_core *core, char text[KEEP_TEXT_BYTES]);

/* "service db". Returns `text`. */
const char *keep_name(const struct keeper_core *core, unsigned item, char text[KEEP_TEXT_BYTES]);
const char *keep_kind_word(enum resource_kind kind);
const char *keep_call_word(enum keep_call call);

/* How long the processes that a program has left may take to end. */
uint32_t keep_drain_ms(const struct keeper_core *core, unsigned item);

#endif
