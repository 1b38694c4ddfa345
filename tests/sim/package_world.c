/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * package_world.c - packages made by chance, and the oracles that judge where they run; see package_world.h.
 */
#include "tests/sim/package_world.h"

#include <string.h>

static const char *const node_names[] = { NULL, "n1", "n2", "n3", "n4" };
static const char *const names[] = { "p0", "p1", "p2", "p3", "p4", "p5", "p6" };

/* ---- the configuration ---- */

static void dependencies_make(struct package_world *w, unsigned p)
{
	static const char *const conditions[] = { "up", "down", "promoted" };
	static const char *const locations[] = { "same_node", "any_node", "different_node",
						 "all_nodes" };
	struct package *package = &w->packages[p];

	for (unsigned q = 0; q < p; q++) {
		struct package_dependency it = { .package = names[q] };

		if (!chance(1200 / (p + 1)))
			continue;
		if (chance(250)) {
			it.condition = NEEDS_DOWN;
			it.location = chance(250) ? ON_ALL_NODES : ON_SAME_NODE;
		} else if (chance(300)) {
			it.location = chance(300) ? ON_DIFFERENT_NODE : ON_ANY_NODE;
		}
		if (it.condition == NEEDS_UP && w->packages[q].type == PACKAGE_PROMOTABLE &&
		    chance(700))
			it.condition = NEEDS_PROMOTED;
		package->dependencies[package->dependencies_count++] = it;
		sim_say(&w->sim, "    needs p%u %s, %s", q, conditions[it.condition],
			locations[it.location]);
	}
}

static void package_make(struct package_world *w, unsigned p)
{
	struct package *it = &w->packages[p];
	unsigned first = dice(w->nodes);
	int has_scores = chance(300);

	*it = (struct package){ .name = names[p],
				.weights = { { "memory", dice(3) } },
				.weights_count = 1 };
	it->type = chance(750) ? PACKAGE_FAILOVER : PACKAGE_MULTI_NODE + dice(2);
	it->copies = it->type == PACKAGE_FAILOVER ? 1 : 2 + dice(3);
	it->failover = chance(200);
	it->fails_back = chance(400);
	it->stickiness = chance(200) ? 30 : it->fails_back ? 0 : PACKAGE_INFINITY;
	it->priority = chance(400) ? 1 + dice(5) : 0;
	it->threshold = 1 + dice(3);
	it->blocks = chance(500);
	it->node_fails_fast = chance(100);
	it->waits_for_all = chance(200);
	sim_say(&w->sim,
		"p%u: type %d, copies %u, policy %d, failback %d, stickiness %d, priority %u, "
		"weight %u",
		p, it->type, it->copies, it->failover, it->fails_back, it->stickiness, it->priority,
		it->weights[0].thousandths);
	WORLD_EACH_NODE (i, w) {
		struct package_node node = { node_names[1 + (first + i) % w->nodes],
					     has_scores ? (int32_t)dice(100) : 0 };

		if (i > 1 && chance(150))
			continue;
		it->nodes[it->nodes_count++] = node;
		sim_say(&w->sim, "    on %s %d", node.name, node.score);
	}
	dependencies_make(w, p);
	w->log.states[p].is_enabled = 1;
}

void package_world_begin(struct package_world *w)
{
	sim_begin(&w->sim);
	memset(&w->log, 0, sizeof w->log);
	memset(w->machines, 0, sizeof w->machines);
	memset(w->left, 0, sizeof w->left);
	w->nodes = 2 + dice(WORLD_NODES - 1);
	w->count = 1 + dice(WORLD_PACKAGES);
	w->conf = (struct cluster_conf){ .node_set = (uint16_t)((1 << w->nodes) - 1),
					 .guards = { { .lock = "p0" } },
					 .capacities = { { .name = "memory" } } };
	w->conf.guards_count = chance(300);
	w->conf.capacities_count = chance(400);
	WORLD_EACH_NODE (n, w) {
		w->conf.nodes[n].name = node_names[n];
		w->conf.nodes[n].limits[0] = (struct cluster_limit){
			.value = w->conf.capacities_count ? 2 + dice(3) : 99, .is_set = 1
		};
		w->log.nodes[n].state = NODE_UP;
		w->machines[n].is_on = 1;
		sim_say(&w->sim, "n%u: capacity %u", n, w->conf.nodes[n].limits[0].value);
	}
	WORLD_EACH_PACKAGE (p, w)
		package_make(w, p);
}

/* ---- the oracles ---- */

static int is_in(const struct package_world *w, unsigned p, unsigned n, enum copy_state first,
		 enum copy_state last)
{
	return w->machines[n].keepers[p].state >= first && w->machines[n].keepers[p].state <= last;
}

static int is_there(const struct package_world *w, unsigned p, unsigned n)
{
	return w->machines[n].keepers[p].state != COPY_HALTED;
}

static int holds(const struct package_world *w, unsigned p, unsigned n)
{
	return is_there(w, p, n) || w->left[n][p];
}

static const struct package_dependency *dependency_of(const struct package_world *w, unsigned p,
						      unsigned q)
{
	for (unsigned d = 0; d < w->packages[p].dependencies_count; d++)
		if (w->packages[p].dependencies[d].package == names[q])
			return &w->packages[p].dependencies[d];
	return NULL;
}

/* What speaks against a copy of p on n, beside all others. NULL: nothing. */
static const char *clash(const struct package_world *w, unsigned p, unsigned n)
{
	/* The disk is taken from a lost copy. */
	int is_guarded = p == 0 && w->conf.guards_count && !w->packages[p].waits_for_all;
	unsigned copies = 0, weight = 0;

	WORLD_EACH_NODE (m, w)
		copies += (m == n || holds(w, p, m)) &&
			  !(is_guarded && w->log.nodes[m].state == NODE_LOST);
	if (copies > w->packages[p].copies)
		return "too many copies";
	WORLD_EACH_PACKAGE (q, w) {
		const struct package_dependency *it = dependency_of(w, p, q)
							      ?: dependency_of(w, q, p);

		if (q == p || is_there(w, q, n))
			weight += w->packages[q].weights[0].thousandths;
		if (!it || !(it->condition == NEEDS_DOWN ||
			     (it->condition == NEEDS_UP && it->location == ON_DIFFERENT_NODE)))
			continue;
		WORLD_EACH_NODE (m, w)
			if ((holds(w, q, m) || w->machines[m].keepers[q].is_left) &&
			    (m == n || it->location == ON_ALL_NODES))
				return "beside a rival";
	}
	return weight > w->conf.nodes[n].limits[0].value ? "beyond the capacity" : NULL;
}

void package_world_judge(struct package_world *w)
{
	WORLD_EACH_PACKAGE (p, w) {
		int promoted = 0;

		WORLD_EACH_NODE (n, w) {
			if (is_there(w, p, n) && clash(w, p, n))
				sim_violated(&w->sim, "p%u on n%u: %s", p, n, clash(w, p, n));
			promoted += is_there(w, p, n) && w->machines[n].is_promoted[p];
			promoted += w->left[n][p] == LEFT_PROMOTED;
		}
		if (promoted > 1)
			sim_violated(&w->sim, "p%u is promoted twice", p);
	}
}

static int is_within(const struct package_dependency *it, unsigned n, unsigned m)
{
	return it->location == ON_ANY_NODE || (it->location == ON_SAME_NODE) == (m == n);
}

/* A failure or a death that has just happened cannot be known to others. */
static int has_needs(const struct package_world *w, unsigned p, unsigned n)
{
	WORLD_EACH_PACKAGE (q, w) {
		const struct package_dependency *it = dependency_of(w, p, q);
		int is_met = 0;

		if (!it || it->condition == NEEDS_DOWN)
			continue;
		WORLD_EACH_NODE (m, w) {
			int is_up = is_in(w, q, m, COPY_RUNNING, COPY_FAILING) ||
				    is_in(w, q, m, COPY_DETACHED, COPY_DETACHED);

			is_up &= it->condition == NEEDS_UP || w->machines[m].is_promoted[q];
			is_up |= w->log.states[q].copies[m].state == COPY_DETACHED;
			is_met |= is_within(it, n, m) && is_up;
		}
		if (!is_met)
			return 0;
	}
	return 1;
}

void package_world_judge_action(struct package_world *w, unsigned p, unsigned n,
				enum turn_action action)
{
	if (action == TURN_START && !has_needs(w, p, n))
		sim_violated(&w->sim, "p%u starts on n%u ahead of what it needs", p, n);
	if (action != TURN_STOP && action != TURN_DEMOTE && action != TURN_CYCLE)
		return;
	WORLD_EACH_PACKAGE (q, w) {
		const struct package_dependency *it = dependency_of(w, q, p);

		if (!it || it->condition == NEEDS_DOWN || w->log.states[q].is_maintained ||
		    (action == TURN_CYCLE && it->location != ON_SAME_NODE) ||
		    (action == TURN_DEMOTE && it->condition == NEEDS_UP) ||
		    (it->location != ON_SAME_NODE && w->packages[p].copies > 1))
			continue;
		WORLD_EACH_NODE (m, w) {
			int is_bound = w->log.nodes[m].state == NODE_LOST ||
				       w->log.nodes[m].state == NODE_ABSENT;

			WORLD_EACH_PACKAGE (r, w)
				is_bound |= w->log.states[r].copies[m].state == COPY_DETACHED ||
					    (it->location != ON_SAME_NODE &&
					     w->log.states[r].copies[m].state == COPY_BLOCKED);
			if (!is_bound && is_within(it, n, m) &&
			    is_in(w, q, m, COPY_STARTING,
				  it->location == ON_SAME_NODE ? COPY_BLOCKED : COPY_HALTING))
				sim_violated(&w->sim, "p%u goes down on n%u under p%u", p, n, q);
		}
	}
}

static int may_start(const struct package_world *w, unsigned p, unsigned n)
{
	const struct package_state *state = &w->log.states[p];
	const struct copy *copy = &state->copies[n];
	int is_listed = 0;

	for (unsigned i = 0; i < w->packages[p].nodes_count; i++)
		is_listed |= w->packages[p].nodes[i].name == node_names[n];
	return is_listed && state->is_enabled && !state->is_halted &&
	       w->log.nodes[n].state == NODE_UP && !copy->is_disabled && !copy->lacks &&
	       copy->failures < w->packages[p].threshold;
}

void package_world_judge_rest(struct package_world *w)
{
	WORLD_EACH_PACKAGE (p, w)
		WORLD_EACH_NODE (n, w) {
			const struct package_state *state = &w->log.states[p];

			if (state->copies[n].state != w->machines[n].keepers[p].state ||
			    state->copies[n].is_asked || state->copies[n].is_cycling)
				sim_violated(&w->sim, "the log is wrong about p%u on n%u", p, n);
			if (is_there(w, p, n) &&
			    (state->is_halted || (!state->is_maintained && !has_needs(w, p, n))))
				sim_violated(&w->sim, "p%u should not run on n%u", p, n);
			if (!is_there(w, p, n) && !state->is_maintained && may_start(w, p, n) &&
			    has_needs(w, p, n) && !clash(w, p, n))
				sim_violated(&w->sim, "p%u could run on n%u, and does not", p, n);
		}
}
