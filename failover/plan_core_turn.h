/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * plan_core_turn.h - one node's turn: what it writes into the log, and what it does once that is committed.
 *
 * Callers: packaged; the simulator. No clock, no I/O, no allocation.
 *
 * ---- Claim: a failover package has one copy at most that is not proven to have ended (S5) ----
 *
 *  1. A node starts a keeper only after its own write has said STARTING, and under the lease of the same membership.
 *     It starts the file that the plan saw, or nothing.
 *  2. A write is refused if the log or the view has changed since the plan. So the plan saw all other copies.
 *  3. A copy becomes HALTED only by its own node, when nothing is left; or when the view says that the node has ended.
 *     A detached copy needs the report of its keeper for that, or an operator's word.
 *  4. While another copy is not HALTED, the planner starts nothing without the proof that the package needs.
 * A write that is lost or refused does no harm: the next turn begins with what is really on the machine.
 */
#ifndef HOLDFAST_PLAN_CORE_TURN_H
#define HOLDFAST_PLAN_CORE_TURN_H

#include "failover/plan_core.h"

/* What is true of a package on this machine. Zeros: nothing. */
struct turn_fact {
	uint8_t has_keeper;				  /* or the last report of one */
	uint8_t state, failure, halt_failure, fails_fast; /* as that says */
	uint8_t has_leftovers;				  /* perhaps, though it has halted */
	uint8_t is_revoked; /* its stop has given up the disks, which costs the node a reboot (S10) */
	uint8_t is_left;    /* such a stop of this boot has left something */
	uint8_t is_by_hand;
	uint8_t is_maintained; /* its keeper knows that */
	uint8_t is_unleased;   /* some of it would outlast the lease */
	uint8_t is_baseless;   /* a package that it needs has stopped first */
	uint8_t is_spared; /* its failure costs no node: it came in maintenance or before its keeper, or a base is in doubt */
	uint8_t is_halt_spared; /* nor does that of its halt, which came in maintenance or after that */
	uint8_t wants_cycle; /* an agent or a unit of it restarts once its dependants have stopped */
	uint8_t is_forgiven; /* failure_window has passed */
	bool may_retry;	     /* plan_retry_pause_ms() has passed since it last ran anywhere */
	uint8_t is_overdue;  /* successor_halt_timeout has passed */
	uint8_t must_rest; /* it neither starts nor is attached now; after a failure here, for example */
	uint8_t lacks, can_promote, is_role_unsure, is_cycling; /* as in struct copy */
	uint8_t is_lack_old; /* it was found so after maintenance, a detach or a new file, and nothing has failed */
	bool lacks_only_link; /* of an address; unlike a monitored_subnet, that never fails fast */
	int32_t promotion;
};

/* How long a node waits before it tries a package again that no other node can run. */
uint32_t plan_retry_pause_ms(unsigned failures_in_row);

enum turn_action {
	TURN_NOTHING,
	TURN_START,
	TURN_STOP,
	TURN_PROMOTE,
	TURN_DEMOTE,
	TURN_DETACH,
	TURN_ATTACH,
	TURN_CYCLE,   /* let that restart begin */
	TURN_FORGET,  /* the report of a keeper that has ended */
	TURN_GIVE_UP, /* reset this machine */
};

struct turn {
	unsigned self;
	int may_start;	  /* every member has told what it runs */
	uint16_t waiting; /* the members for which nothing stops yet; node n is bit n - 1 */
	int is_first;	  /* this node has not told yet */
	int is_detaching;
	struct turn_fact facts[PACKAGES_MAX];
	/* The outcome. */
	uint8_t actions[PACKAGES_MAX]; /* enum turn_action */
	uint8_t is_step[PACKAGES_MAX]; /* of the plan; then it has a reason */
	struct plan_reason reasons[PACKAGES_MAX];
};

/* A node that joins is no longer where anything ran last. So the lists count when a cluster starts. The last write of a
 * node that leaves may be lost, but nothing starts before the first write of each member. */
void plan_join(struct plan_world *world, unsigned node);

/* `world` comes as the log has it, and leaves with the states that are to be written. */
void plan_turn(struct plan_world *world, struct turn *turn, struct plan *plan);

#endif
