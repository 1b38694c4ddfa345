/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * plan_core.h - decides where each package runs, and which steps lead there.
 *
 * Callers: packaged, for itself and for every preview; the simulator. No clock, no I/O, no allocation.
 *
 * The plan is a function of the world alone. Every node works out the same one, and takes those of its own steps that
 * are ready. Then the world has changed, and all plan again.
 */
#ifndef HOLDFAST_PLAN_CORE_H
#define HOLDFAST_PLAN_CORE_H

#include "failover/package_wire.h"
#include "failover/state_wire.h"

enum plan_node_state {
	NODE_DOWN, /* it has ended altogether: only its detached copies count */
	NODE_UP,
	NODE_PAUSED,	/* it keeps what it runs, and takes nothing new */
	NODE_DETACHING, /* the same, until it halts or attaches again */
	NODE_ABSENT,	/* the same, and it takes no step: its packaged does not run */
	NODE_LEAVING,	/* it stops all */
	NODE_LOST,	/* its copies count as COPY_LOST, except the detached */
};

struct plan_node {
	enum plan_node_state state;
	unsigned proven; /* LOST: enum proven */
	int is_back;	 /* LOST: another boot of it is a member. That changes no step of a plan. */
};

struct plan_world {
	const struct cluster_conf *conf; /* names, capacities, guarded disks, the policy */
	int is_quorate;
	struct plan_node nodes[CLUSTER_NODES_MAX + 1];
	const struct package *packages[PACKAGES_MAX]; /* NULL: a free slot */
	struct package_state states[PACKAGES_MAX];
};

enum plan_action { PLAN_FENCE, PLAN_DEMOTE, PLAN_STOP, PLAN_START, PLAN_PROMOTE };

/* plan_say() puts it into words. */
struct plan_reason {
	uint8_t kind, node;
	uint16_t other;
};

/* One that is under way is no step any more. */
struct plan_step {
	uint8_t action, node;
	uint8_t is_ready; /* it waits for nothing. All ready steps may be taken at once, or any of them. */
	uint16_t package; /* FENCE: the first that waits for it */
	struct plan_reason reason;
	struct plan_reason waits; /* why it is not ready */
};

enum {
	PLAN_STEPS_MAX = (4 * PACKAGES_MAX + 1) * CLUSTER_NODES_MAX,
	PLAN_TEXT_BYTES = 384,
};

struct plan {
	uint16_t targets[PACKAGES_MAX];	  /* where each is to run; node n is bit n - 1 */
	uint8_t dragged_to[PACKAGES_MAX]; /* the node to which a request moves it; 0: none */
	struct plan_reason why[PACKAGES_MAX][CLUSTER_NODES_MAX + 1]; /* there, or not there */
	uint16_t circumstances; /* a hash of the world, without where the copies are */
	int is_restless;	/* packages have chased each other: what runs stays */
	size_t steps_count;
	struct plan_step steps[PLAN_STEPS_MAX]; /* in an order that works */
};

void plan_make(const struct plan_world *world, struct plan *plan);

/* A clause without a capital or a full stop: "it needs db, which runs on b". Returns `text`. */
const char *plan_say(const struct plan_world *world, unsigned package, struct plan_reason reason,
		     char text[PLAN_TEXT_BYTES]);

/* What is proven of all lost copies of a package; PROVEN_ALL if it has none. Nothing is while the only copy of a failover
 * package is detached: a lost copy may turn out to be that, after the keeper of its successor has begun (S5). */
unsigned plan_proven(const struct plan_world *world, unsigned package);

#endif
