/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_world_processes.c - commands that run under locks, and the oracles that watch them; see lock_world.h.
 */
#include "tests/sim/lock_world_parts.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

int lw_runs_here(const struct lw_world *world, const struct lw_node *node)
{
	for (size_t i = 0; i < LW_PROCESSES; i++)
		if (world->processes[i].is_alive && world->processes[i].machine == node->machine)
			return 1;
	return 0;
}

/* A machine that stood still cannot know at once that it did. */
static int is_excused(const struct lw_world *world, unsigned node)
{
	int64_t thawed_ns = world->nodes[node - 1].hardware.frozen_until_ns;

	return thawed_ns > 0 && world->sim.now_ns < thawed_ns + THAW_MS * MONO_NS_PER_MS;
}

static void holders_check(struct lw_world *world, const struct lw_process *one)
{
	for (size_t i = 0; i < LW_PROCESSES && !one->is_guarded; i++) {
		const struct lw_process *other = &world->processes[i];

		if (other != one && other->is_alive && strcmp(other->name, one->name) == 0 &&
		    !is_excused(world, one->node) && !is_excused(world, other->node))
			sim_violated(&world->sim,
				     "two holders of %s: node %u (term %" PRIu64
				     ") and node %u (term %" PRIu64 ")",
				     one->name, other->node, other->term, one->node, one->term);
	}
}

void lw_process_start(struct lw_world *world, const struct lw_node *node, struct lw_ask *ask,
		      const struct lock_action *action)
{
	size_t free_place = LW_PROCESSES;

	for (size_t i = 0; i < LW_PROCESSES; i++)
		if (!world->processes[i].is_alive)
			free_place = i;
	assert(free_place < LW_PROCESSES);
	if (ask->guard)
		lw_guard_started(world, node, action->term);
	else if (action->term <= world->last_term[action->slot] && !is_excused(world, node->node))
		sim_violated(&world->sim, "term %" PRIu64 " of %s is not above %" PRIu64,
			     action->term, ask->name, world->last_term[action->slot]);
	if (world->last_term[action->slot] < action->term)
		world->last_term[action->slot] = action->term;
	for (size_t s = 0; s < LW_SLOTS; s++)
		if (world->slots[s].last &&
		    (strcmp(world->slots[s].terms[0].name, ask->name) == 0) != (s == action->slot))
			sim_violated(&world->sim, "%s is in slot %zu and in slot %" PRIu32,
				     ask->name, s, action->slot);
	ask->process = (int)free_place;
	ask->slot = action->slot;
	ask->term = action->term;
	world->processes[free_place] = (struct lw_process){
		.is_alive = 1,
		.is_guarded = ask->guard != 0,
		.node = node->node,
		.machine = node->machine,
		.term = action->term,
		.ends_ms = sim_ms(&world->sim) + ask->run_ms,
		.stuck = ask->stuck,
	};
	snprintf(world->processes[free_place].name, sizeof world->processes[free_place].name, "%s",
		 ask->name);
	holders_check(world, &world->processes[free_place]);
	world->grants++;
}

void lw_process_ends(struct lw_world *world, int process, int64_t at_ms)
{
	struct lw_process *it;

	if (process < 0)
		return;
	it = &world->processes[process];
	if (it->is_alive && !it->stuck && at_ms < it->ends_ms)
		it->ends_ms = at_ms;
}

int lw_process_runs(const struct lw_world *world, const struct lw_ask *ask)
{
	return ask->process >= 0 && world->processes[ask->process].is_alive;
}

/* The place of one that has ended may be another's. */
static void processes_forget(struct lw_world *world)
{
	for (unsigned i = 0; i < world->nodes_count; i++)
		for (size_t a = 0; a < LW_ASKS; a++)
			if (!lw_process_runs(world, &world->nodes[i].asks[a]))
				world->nodes[i].asks[a].process = -1;
}

void lw_processes_run(struct lw_world *world)
{
	for (size_t i = 0; i < LW_PROCESSES; i++) {
		struct lw_process *process = &world->processes[i];

		if (process->is_alive && sim_ms(&world->sim) >= process->ends_ms)
			process->is_alive = 0;
		if (process->is_alive &&
		    world->nodes[process->node - 1].hardware.frozen_until_ns > 0)
			holders_check(world, process);
	}
	processes_forget(world);
}
