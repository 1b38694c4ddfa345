/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * package_world.h - nodes that take their turns on one log, and the keepers that obey them.
 *
 * Caller: tests/failover/test_plan_sim.c. The planner and the turn are the real ones. The oracles look at the
 * keepers, and not at what the log says of them.
 */
#ifndef HOLDFAST_TESTS_PACKAGE_WORLD_H
#define HOLDFAST_TESTS_PACKAGE_WORLD_H

#include "failover/plan_core_turn.h"
#include "tests/sim/sim.h"

enum { WORLD_NODES = 4, WORLD_PACKAGES = 7 };

/* The log and the view. */
struct package_log {
	unsigned version;
	unsigned untold; /* bit n: it has joined, and has not written yet */
	struct plan_node nodes[WORLD_NODES + 1];
	struct package_state states[WORLD_PACKAGES];
};

struct package_machine {
	int is_on; /* a lost node may still be */
	int is_detaching;
	enum { WRITE_NONE, WRITE_SENT, WRITE_COMMITTED } stage;
	struct package_log mirror, write;
	uint8_t actions[WORLD_PACKAGES], is_promoted[WORLD_PACKAGES];
	struct turn_fact keepers[WORLD_PACKAGES];
};

struct package_world {
	struct sim sim;
	struct cluster_conf conf;
	unsigned nodes, count;
	struct package
		packages[WORLD_PACKAGES]; /* "p0", "p1"...; each depends on earlier ones only */
	struct package_log log;
	struct package_machine machines[WORLD_NODES + 1];
	/* What a failed stop has left. No keeper knows of it for long. */
	enum { LEFT_NOTHING, LEFT_COPY, LEFT_PROMOTED } left[WORLD_NODES + 1][WORLD_PACKAGES];
};

#define WORLD_EACH_NODE(n, w) for (unsigned n = 1; n <= (w)->nodes; n++)
#define WORLD_EACH_PACKAGE(p, w) for (unsigned p = 0; p < (w)->count; p++)

/* A cluster and its packages, by chance. Nothing runs yet. */
void package_world_begin(struct package_world *w);

/* The oracles: at every moment; when an action is committed; when all has come to rest. */
void package_world_judge(struct package_world *w);
void package_world_judge_action(struct package_world *w, unsigned p, unsigned n,
				enum turn_action action);
void package_world_judge_rest(struct package_world *w);

#endif
