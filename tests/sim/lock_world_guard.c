/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_world_guard.c - the data disks of the lock "db", the guards that reserve them, and the oracle that
 * watches every write; see lock_world.h.
 *
 * A machine has one path to each disk. From the start of a command it has dirty pages, and tries to write them in
 * every millisecond. It stops when it has written them all at a release, or is reset.
 */
#include "tests/sim/lock_world_parts.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>

#include "base/rc.h"

enum { KEY_CLUSTER = 7, PATIENCE_MS = 1500 };

/* An action of a guard on its way. It takes effect, and is answered later. */
struct errand {
	struct sim_event event;
	unsigned node, lockd;
	int has_effect;
	struct guard_action action;
	uint64_t key;
	uint32_t job;
	int is_read;
	struct guard_sight sight;
	uint64_t keys[LW_MACHINES];
	enum guard_term term;
};

static void guard_step(struct lw_world *world, struct lw_node *node, struct guard_event *event);

/* ---- the disks ---- */

static int may_write(const struct lw_disk *disk, uint32_t machine)
{
	return !disk->holder || disk->keys[machine];
}

static void disk_eject(struct lw_world *world, struct lw_disk *disk, uint32_t by,
		       struct errand *errand)
{
	for (uint32_t m = 1; m < LW_MACHINES; m++) {
		if (disk->keys[m] != errand->action.key)
			continue;
		disk->keys[m] = 0;
		sim_say(&world->sim, "n%u: ejects node %u from disk %u", errand->node,
			pr_key_node(errand->action.key), errand->action.disk + 1);
		/* Like LIO, it aborts the writes of the reservation holder alone. */
		errand->sight.has_aborted = disk->aborts;
		if (disk->holder == m && disk->aborts)
			disk->lands_ms[m] = 0;
		if (disk->holder == m)
			disk->holder = by;
	}
}

static void job_effect(struct lw_world *world, const struct lw_node *node, struct errand *errand)
{
	struct lw_disk *disk = &world->data[errand->action.disk];
	const uint32_t m = node->machine;
	const enum guard_job job = errand->action.job;

	if (job == GUARD_JOB_REGISTER)
		disk->keys[m] = errand->key;
	else if (job == GUARD_JOB_RESERVE && disk->keys[m] == errand->key && !disk->holder)
		disk->holder = m;
	else if (job == GUARD_JOB_EJECT && disk->keys[m] == errand->key)
		disk_eject(world, disk, m, errand);
	else if (job == GUARD_JOB_UNREGISTER && disk->keys[m] == errand->key)
		disk->keys[m] = 0;
	if (!disk->keys[disk->holder])
		disk->holder = 0;
	errand->is_read = !chance(world->faults.read_fails / 2);
	errand->sight.type = disk->holder ? GUARD_TYPE : PR_TYPE_NONE;
	errand->sight.holder = disk->keys[disk->holder];
	errand->sight.paths_in = disk->keys[m] == errand->key;
	errand->sight.paths_out = !errand->sight.paths_in;
	errand->sight.has_one_path = 1;
	for (uint32_t i = 1; i < LW_MACHINES; i++)
		if (disk->keys[i])
			errand->keys[errand->sight.keys_count++] = disk->keys[i];
}

/* ---- the oracle ---- */

void lw_guard_writes(struct lw_world *world)
{
	for (uint32_t m = 1; m <= world->machines && m < LW_MACHINES; m++)
		for (unsigned d = 0; world->dirty_term[m] && d < LW_DATA_DISKS; d++) {
			if (!may_write(&world->data[d], m))
				continue;
			world->data[d].lands_ms[m] = sim_ms(&world->sim) + world->config.drain_ms -
						     2;
			if (world->excluded_in)
				lw_views_write(world, world->dirty_term[m]);
			if (world->dirty_term[m] < world->data_term)
				sim_violated(&world->sim,
					     "data of term %" PRIu64
					     " is written to disk %u in term %" PRIu64,
					     world->dirty_term[m], d + 1, world->data_term);
		}
}

void lw_guard_started(struct lw_world *world, const struct lw_node *node, uint64_t term)
{
	const uint32_t own = node->machine;

	assert(world->machines < LW_MACHINES);
	if (!world->dirty_term[own])
		world->dirty_term[own] = term;
	if (term < world->data_term)
		return;
	world->data_term = term;
	for (uint32_t m = 1; m <= world->machines; m++)
		for (unsigned d = 0; m != own && d < LW_DATA_DISKS; d++)
			if (world->data[d].lands_ms[m] > sim_ms(&world->sim))
				sim_violated(&world->sim,
					     "term %" PRIu64
					     " starts while a write to disk %u is under way",
					     term, d + 1);
}

static void pages_flush(struct lw_world *world, uint32_t machine)
{
	for (unsigned d = 0; d < LW_DATA_DISKS; d++)
		if (!may_write(&world->data[d], machine))
			return;
	if (!world->dirty_term[machine])
		return;
	world->dirty_term[machine] = 0;
	for (unsigned d = 0; d < LW_DATA_DISKS; d++)
		world->data[d].lands_ms[machine] = 0;
}

/* ---- errands ---- */

static void errand_happen(struct sim *sim, struct sim_event *event);

static void errand_after(struct lw_world *world, const struct errand *errand, unsigned ms)
{
	struct errand *copy = sim_at(&world->sim, world->sim.now_ns + ms * MONO_NS_PER_MS,
				     errand_happen, sizeof *copy);
	const struct sim_event event = copy->event;

	*copy = *errand;
	copy->event = event;
}

static void errand_effect(struct lw_world *world, const struct lw_node *node, struct errand *errand)
{
	const int fails = chance(world->faults.read_fails / 2);

	if (errand->action.kind == GUARD_ACTION_JOB && !fails && !node->data_is_gone)
		job_effect(world, node, errand);
	if (errand->action.kind == GUARD_ACTION_READ_TERM && !fails && node->disk_ok && errand->job)
		errand->term = world->slots[node->guard_slot].last == node->guard_term
				       ? GUARD_TERM_OURS
				       : GUARD_TERM_NEWER;
	errand->has_effect = 1;
	errand_after(world, errand, dice(world->faults.latency_ms + 1));
}

static void errand_happen(struct sim *sim, struct sim_event *event)
{
	struct lw_world *world = (struct lw_world *)sim;
	struct errand *errand = (struct errand *)event;
	struct lw_node *node = &world->nodes[errand->node - 1];

	errand->sight.keys = errand->keys;
	if (node->state != LW_UP || node->lockds != errand->lockd)
		return;
	if (!lw_is_awake(world, node))
		errand_after(world, errand, 1);
	else if (!errand->has_effect)
		errand_effect(world, node, errand);
	else
		guard_step(world, node,
			   &(struct guard_event){ .kind = errand->action.kind == GUARD_ACTION_JOB
								  ? GUARD_EVENT_DONE
								  : GUARD_EVENT_TERM,
						  .disk = errand->action.disk,
						  .sight = errand->is_read ? &errand->sight : NULL,
						  .token = errand->action.token,
						  .term = errand->term });
}

/* ---- the guard of a node ---- */

static void told(struct lw_world *world, struct lw_node *node, const struct guard_action *action)
{
	struct lock_event event = { .kind = LOCK_EVENT_GUARDED,
				    .job = node->guard_job,
				    .rc = RC_STATE };

	if (action->kind == GUARD_ACTION_TAKEN || action->is_clean)
		event.rc = 0;
	if (action->kind == GUARD_ACTION_RELEASED) {
		event.kind = LOCK_EVENT_UNGUARDED;
		node->guard_job = 0;
	}
	if (action->kind == GUARD_ACTION_EJECTED) {
		sim_say(&world->sim, "n%u: finds itself ejected", node->node);
		world->ejections++;
		if (event.job && node->guard_term == world->data_term &&
		    node->guard_term == world->slots[node->guard_slot].last)
			sim_violated(&world->sim, "node %u holds the newest term, and was ejected",
				     node->node);
	}
	assert(node->guard_told_count < LW_GUARD_TOLD);
	if (event.job)
		node->guard_told[node->guard_told_count++] = event;
}

static void guard_step(struct lw_world *world, struct lw_node *node, struct guard_event *event)
{
	struct guard_out out;

	event->now = sim_clock(&node->hardware, world->sim.now_ns);
	guard_core_step(&node->guard, event, &out);
	for (size_t i = 0; i < out.count; i++) {
		const struct guard_action *action = &out.actions[i];

		if (action->kind == GUARD_ACTION_REMEMBER)
			node->guard_memory = node->guard.memory;
		else if (action->kind == GUARD_ACTION_JOB || action->kind == GUARD_ACTION_READ_TERM)
			errand_after(world,
				     &(struct errand){ .node = node->node,
						       .lockd = node->lockds,
						       .action = *action,
						       .key = node->guard.memory.key,
						       .job = node->guard_job },
				     1 + dice(world->faults.latency_ms + 1));
		else
			told(world, node, action);
	}
}

void lw_guard_make(struct lw_world *world, struct lw_node *node)
{
	const struct guard_config config = { .disks = LW_DATA_DISKS,
					     .interval_ms = BEAT_MS,
					     .drain_ms = world->config.drain_ms,
					     .patience_ms = PATIENCE_MS,
					     .keeps_reserved = world->keeps_keys };

	if (node->guard_boot != node->boot)
		node->guard_memory = (struct guard_memory){ 0 };
	node->guard_boot = node->boot;
	node->guard_job = node->guard_told_count = 0;
	node->lockds++;
	guard_core_init(&node->guard, &config, &node->guard_memory);
}

const struct lock_guard_facts *lw_guard_look(const struct lw_world *world, struct lw_node *node)
{
	node->guard_facts = (struct lock_guard_facts){
		.is_ready = !node->data_is_gone &&
			    (node->guard_job || !node->guard.memory.is_dirty),
		.is_barred = node->guard.memory.is_ejected,
		.digest = 1,
		.seen = 1,
		.reserving = 1,
		.needs_keys = world->keeps_keys,
		.keyed = world->keeps_keys ? (1 << LW_DATA_DISKS) - 1 : 0,
		.keys_at = MONO_NEVER,
		.disks = LW_DATA_DISKS,
		.key_cluster = KEY_CLUSTER,
		.keys = node->keys,
	};
	for (unsigned d = 0; d < LW_DATA_DISKS; d++) {
		uint64_t nodes = 0;

		for (uint32_t m = 1; m <= world->machines && m < LW_MACHINES; m++)
			if (world->data[d].keys[m])
				nodes |= UINT64_C(1) << (pr_key_node(world->data[d].keys[m]) - 1);
		node->registered[d] = nodes;
		node->keys[d] = (struct lock_keys){ world->data[d].keys, LW_MACHINES };
	}
	return &node->guard_facts;
}

void lw_guard_serve(struct lw_node *node, uint32_t job, uint32_t slot, uint64_t term)
{
	assert(node->guard_job == 0);
	node->guard_job = job;
	node->guard_slot = slot;
	node->guard_term = term;
}

void lw_guard_take(struct lw_world *world, struct lw_node *node, const struct lock_action *action)
{
	sim_say(&world->sim, "n%u: db: decided, term %" PRIu64 "; takes the disks", node->node,
		action->term);
	lw_guard_serve(node, action->job, action->slot, action->term);
	guard_step(world, node,
		   &(struct guard_event){ .kind = GUARD_EVENT_TAKE,
					  .key = pr_key_make(KEY_CLUSTER, (uint16_t)node->node,
							     (uint16_t)action->term),
					  .is_unsettled = action->is_unsettled,
					  .former = action->holder ? action->holder->node : 0 });
}

void lw_guard_release(struct lw_world *world, struct lw_node *node)
{
	pages_flush(world, node->machine);
	guard_step(world, node, &(struct guard_event){ .kind = GUARD_EVENT_RELEASE });
}

void lw_guard_run(struct lw_world *world, struct lw_node *node)
{
	if (mono_reached(sim_clock(&node->hardware, world->sim.now_ns),
			 guard_core_deadline(&node->guard)))
		guard_step(world, node, &(struct guard_event){ .kind = GUARD_EVENT_TICK });
	for (unsigned i = 0; i < node->guard_told_count; i++)
		lw_step(world, node, &node->guard_told[i]);
	node->guard_told_count = 0;
}
