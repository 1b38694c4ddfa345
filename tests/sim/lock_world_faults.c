/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_world_faults.c - what befalls machines and their lockds; see lock_world.h.
 */
#include "tests/sim/lock_world_parts.h"

#include <inttypes.h>
#include <string.h>

#include "base/timing_peer.h"

static int is_frozen(const struct lw_world *world, const struct lw_node *node)
{
	return world->sim.now_ns < node->hardware.frozen_until_ns;
}

void lw_machine_end(struct lw_world *world, struct lw_node *node)
{
	for (size_t i = 0; i < LW_PROCESSES; i++)
		if (world->processes[i].machine == node->machine)
			world->processes[i].is_alive = 0;
	world->dirty_term[node->machine] = 0;
	node->state = LW_OFF;
	node->lease_is_there = 0;
	node->renewed_ms = -1;
	node->hardware.paused_until_ns = node->hardware.frozen_until_ns = 0;
	node->pill_ms = INT64_MAX;
	memset(node->asks, 0, sizeof node->asks);
}

void lw_reset(struct lw_world *world, unsigned number)
{
	sim_say(&world->sim, "n%u is reset", number);
	lw_machine_end(world, &world->nodes[number - 1]);
}

void lw_boot(struct lw_world *world, unsigned number)
{
	struct lw_node *node = &world->nodes[number - 1];

	if (node->state != LW_OFF)
		return;
	if (!node->machine)
		node->machine = node->machine_id = ++world->machines;
	node->boot = ++world->boots;
	node->first = 0;
	node->state = LW_IDLE;
	lw_restart(world, number);
}

void lw_restart(struct lw_world *world, unsigned number)
{
	struct lw_node *node = &world->nodes[number - 1];

	if (node->state != LW_IDLE)
		return;
	for (size_t i = 0; i < LW_ASKS; i++) {
		struct lw_ask *ask = &node->asks[i];

		/* Others it knows nothing of. */
		ask->in_use = ask->is_old = ask->in_use && ask->told_held;
		ask->killing = 0;
		ask->job = ++node->next_job;
		if (ask->in_use && !ask->has_client)
			lw_process_ends(world, ask->process, sim_ms(&world->sim) + KILL_TAKES_MS);
	}
	sim_say(&world->sim, "n%u: lockd starts", number);
	node->state = LW_UP;
	node->renewed_ms = node->has_watchdog ? sim_ms(&world->sim) : -1;
	lw_core_make(world, node);
}

void lw_kill(struct lw_world *world, unsigned number)
{
	struct lw_node *node = &world->nodes[number - 1];

	if (node->state != LW_UP || is_frozen(world, node))
		return;
	sim_say(&world->sim, "n%u: lockd is killed", number);
	node->state = LW_IDLE;
	node->hardware.paused_until_ns = 0;
	node->lease_is_there = 0;
	lw_requests_drain(world, number);
}

static void machine_replace(struct lw_world *world, unsigned number, int is_clone)
{
	struct lw_node *node = &world->nodes[number - 1];

	/* The old machine is cut off from the disks, but runs on until its watchdog resets it. As that
	 * is later than what its successor relies on, it is the same as if it was a ghost: its
	 * processes go when the time has come. */
	if (node->state != LW_UP || is_frozen(world, node))
		return;
	sim_say(&world->sim, "n%u: %s takes its place", number,
		is_clone ? "a clone" : "another machine");
	for (size_t i = 0; i < LW_PROCESSES; i++)
		if (world->processes[i].is_alive && world->processes[i].machine == node->machine) {
			world->processes[i].stuck = 0;
			lw_process_ends(world, (int)i,
					node->stamp_ms + world->config.lease_ms +
						world->config.watchdog_ms + world->config.grain_ms);
			world->processes[i].stuck = 1;
		}
	memset(node->asks, 0, sizeof node->asks);
	node->state = LW_OFF;
	node->machine = ++world->machines;
	if (!is_clone)
		node->machine_id = node->machine;
	node->boot = ++world->boots;
	node->first = 0;
	node->lease_is_there = 0;
	node->renewed_ms = -1;
	node->hardware.paused_until_ns = 0;
	node->state = LW_UP;
	lw_core_make(world, node);
	/* The heartbeat waits for the old one's lease ("silent"). */
	node->join_ms = sim_ms(&world->sim) +
			timing_peer_silent_ms(world->config.lease_ms, 50, world->config.drift_ppm);
}

void lw_replace(struct lw_world *world, unsigned number)
{
	machine_replace(world, number, 0);
}

void lw_clone(struct lw_world *world, unsigned number)
{
	machine_replace(world, number, 1);
}

void lw_pause(struct lw_world *world, unsigned number, int64_t ms)
{
	if (is_frozen(world, &world->nodes[number - 1]))
		return;
	sim_say(&world->sim, "n%u: lockd stands still for %" PRId64 " ms", number, ms);
	sim_pause(&world->sim, &world->nodes[number - 1].hardware, ms * MONO_NS_PER_MS);
}

/* All that is told by its clock comes so much later. */
void lw_freeze(struct lw_world *world, unsigned number, int64_t ms)
{
	struct lw_node *node = &world->nodes[number - 1];

	if (!lw_is_awake(world, node))
		return;
	sim_say(&world->sim, "n%u: the machine stands still for %" PRId64 " ms, and its clock",
		number, ms);
	sim_freeze(&world->sim, &node->hardware, ms * MONO_NS_PER_MS);
	node->join_ms += ms;
	if (node->stamp_ms >= 0)
		node->stamp_ms += ms;
	if (node->renewed_ms >= 0)
		node->renewed_ms += ms;
	for (size_t i = 0; i < LW_PROCESSES; i++)
		if (world->processes[i].is_alive && world->processes[i].machine == node->machine &&
		    world->processes[i].ends_ms < INT64_MAX - ms)
			world->processes[i].ends_ms += ms;
}

void lw_disk(struct lw_world *world, unsigned number, int ok)
{
	sim_say(&world->sim, "n%u: disk %s", number, ok ? "good" : "gone");
	world->nodes[number - 1].disk_ok = ok;
}

void lw_watchdog_fails(struct lw_world *world, unsigned number)
{
	sim_say(&world->sim, "n%u: its watchdog fails", number);
	world->nodes[number - 1].has_watchdog = 0;
	world->nodes[number - 1].renewed_ms = -1;
}

void lw_stop(struct lw_world *world, unsigned number)
{
	if (!lw_is_awake(world, &world->nodes[number - 1]))
		return;
	sim_say(&world->sim, "n%u: lockd is to stop", number);
	world->nodes[number - 1].stopping = 1;
}
