/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_world.c - nodes with named locks, in simulated time; see lock_world.h.
 */
#include "tests/sim/lock_world_parts.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/rc.h"
#include "base/timing_peer.h"

enum { SUSPECT_MS = 300, JOIN_MS = 100, PILL_MS = 4 * BEAT_MS };

/* ---- clocks, leases ---- */

static mono_t clock_of(const struct lw_node *node, int64_t ms)
{
	return sim_clock(&node->hardware, ms * MONO_NS_PER_MS);
}

static mono_t lease_of(const struct lw_world *world, const struct lw_node *node)
{
	if (!node->lease_is_there || node->stamp_ms < 0)
		return (mono_t){ INT64_MIN };
	return mono_add_ms(clock_of(node, node->stamp_ms), world->config.lease_ms);
}

int lw_is_awake(const struct lw_world *world, const struct lw_node *node)
{
	return node->state == LW_UP && sim_is_awake(&world->sim, &node->hardware);
}

int lw_rests(const struct lw_world *world, const struct lw_node *node)
{
	for (size_t i = 0; i < LW_ASKS; i++)
		if (node->asks[i].is_old && lw_process_runs(world, &node->asks[i]))
			return 1;
	for (size_t i = 0; i < LOCK_JOBS_MAX; i++)
		if (node->core.jobs[i].stage != LOCK_STAGE_NONE &&
		    lock_core_job_rests(&node->core, node->core.jobs[i].id))
			return 1;
	return 0;
}

static int is_healthy(const struct lw_world *world, const struct lw_node *node)
{
	return node->state == LW_UP && node->lease_is_there &&
	       sim_ms(&world->sim) - node->steady_ms <= BEAT_MS;
}

/* ---- actions of the core ---- */

/* The oracle "healthy". A term of a view has the oracle "spared". */
static void claim_check(struct lw_world *world, const struct lw_node *node,
			const struct lock_action *action)
{
	const struct lw_slot *slot = &world->slots[action->slot];
	const struct lock_term *before;
	const struct lw_node *holder;

	if (action->term < 2 || action->term != slot->last + 1)
		return;
	before = &slot->terms[slot->last - 1];
	holder = &world->nodes[before->node - 1];
	if (before->kind == LOCK_HELD && !before->epoch && holder != node &&
	    before->incarnation == holder->incarnation && is_healthy(world, holder))
		sim_violated(&world->sim, "node %u claims %s, which the healthy node %u holds",
			     node->node, before->name, holder->node);
}

static const char *result_word(enum lock_result result)
{
	static const char *const words[] = { "?",	"released", "timeout",	 "full",
					     "lost",	"dropped",  "broken",	 "absent",
					     "free",	"refused",  "elsewhere", "keyless",
					     "confirm", "unknown",  "excluded" };

	return words[result];
}

static struct lw_ask *ask_of(struct lw_node *node, uint32_t job)
{
	for (size_t i = 0; i < LW_ASKS; i++)
		if (node->asks[i].in_use && node->asks[i].job == job)
			return &node->asks[i];
	return NULL;
}

static void told(struct lw_world *world, struct lw_node *node, struct lw_ask *ask,
		 const struct lock_action *action)
{
	switch (action->told) {
	case LOCK_TOLD_WAITING:
		sim_say(&world->sim, "n%u: %s: waits for node %u (%s%s)", node->node, ask->name,
			action->holder->node, lock_fate_word(action->fate),
			mono_is_never(action->at) ? "" : ", until then");
		break;
	case LOCK_TOLD_GRANTED:
		sim_say(&world->sim, "n%u: %s: granted, term %" PRIu64, node->node, ask->name,
			action->term);
		if (action->epoch && action->proof != LOCK_PROOF_RELEASE)
			sim_say(&world->sim, "n%u: %s: proof: %s", node->node, ask->name,
				lock_proof_word(action->proof));
		ask->told_held = 1;
		lw_process_start(world, node, ask, action);
		break;
	case LOCK_TOLD_DRAIN:
	case LOCK_TOLD_GUARD:
		sim_say(&world->sim, "n%u: %s: waits for its data disks", node->node, ask->name);
		break;
	case LOCK_TOLD_LEASE:
		sim_say(&world->sim, "n%u: %s: the lease is too short", node->node, ask->name);
		break;
	case LOCK_TOLD_DISK:
		sim_say(&world->sim, "n%u: %s: disks: %s", node->node, ask->name,
			rc_word(action->rc));
		break;
	}
}

static void action_do(struct lw_world *world, struct lw_node *node,
		      const struct lock_action *action)
{
	struct lw_ask *ask = ask_of(node, action->job);

	if (node->is_clustered)
		lw_views_check(world, node, action);
	if (ask && ask->is_package)
		lw_package_check(world, node, action);
	if (action->kind == LOCK_ACTION_CLAIM)
		claim_check(world, node, action);
	switch (action->kind) {
	case LOCK_ACTION_READ:
	case LOCK_ACTION_CLAIM:
		lw_request(world, node, action);
		break;
	case LOCK_ACTION_END:
		sim_say(&world->sim, "n%u: %s: ends (%s)", node->node, ask->name,
			lock_why_word(action->why));
		if (!ask->deaf)
			lw_process_ends(world, ask->process,
					sim_ms(&world->sim) + dice(KILL_TAKES_MS));
		break;
	case LOCK_ACTION_KILL:
		if (!action->is_ended)
			sim_say(&world->sim, "n%u: %s: killed (%s)", node->node, ask->name,
				lock_why_word(action->why));
		ask->killing = 1;
		lw_process_ends(world, ask->process, sim_ms(&world->sim) + dice(KILL_TAKES_MS));
		break;
	case LOCK_ACTION_GUARD:
		lw_guard_take(world, node, action);
		break;
	case LOCK_ACTION_UNGUARD:
		lw_guard_release(world, node);
		break;
	case LOCK_ACTION_TELL:
		told(world, node, ask, action);
		break;
	case LOCK_ACTION_DONE:
		sim_say(&world->sim, "n%u: %s: %s%s%s", node->node, ask->name,
			result_word(action->result), action->why == LOCK_WHY_NONE ? "" : ", ",
			action->why == LOCK_WHY_NONE ? "" : lock_why_word(action->why));
		world->lost += action->result == LOCK_DONE_LOST;
		world->exclusions += action->result == LOCK_DONE_EXCLUDED;
		if (action->result == LOCK_DONE_EXCLUDED && world->excluded_in < ask->lost_in)
			world->excluded_in = ask->lost_in;
		world->breaks += action->result == LOCK_DONE_BROKEN;
		if (action->result == LOCK_DONE_KEYLESS && world->data_term)
			sim_violated(&world->sim, "node %u takes disks that were in use for a copy",
				     node->node);
		if (lw_process_runs(world, ask))
			sim_violated(&world->sim, "node %u says that %s is over, but it runs",
				     node->node, ask->name);
		ask->in_use = 0;
		break;
	}
}

void lw_step(struct lw_world *world, struct lw_node *node, struct lock_event *event)
{
	struct lock_out *out = &world->out;

	event->guards = lw_guard_look(world, node);
	event->now = clock_of(node, sim_ms(&world->sim));
	event->lease_until = lease_of(world, node);
	event->peers = node->peers;
	event->wall_s = (uint64_t)sim_ms(&world->sim);
	event->watchdog_ms = node->has_watchdog ? world->config.watchdog_ms : 0;
	event->grain_ms = world->config.grain_ms;
	lock_core_step(&node->core, event, out);
	for (size_t i = 0; i < out->count; i++)
		action_do(world, node, &out->actions[i]);
}

/* ---- the heartbeat ---- */

static void peer_look(struct lw_world *world, struct lw_node *node, const struct lw_node *other)
{
	struct lock_peer *peer = &node->peers[other->node - 1];
	mono_t now = clock_of(node, sim_ms(&world->sim));
	uint32_t watchdog_ms = other->has_watchdog ? world->config.watchdog_ms : 0;
	int64_t silent_ms, gone_ms;

	if (!other->published)
		return;
	if (peer->state == LOCK_PEER_NEVER || peer->incarnation != other->incarnation) {
		*peer = (struct lock_peer){ .state = LOCK_PEER_ALIVE,
					    .incarnation = other->incarnation,
					    .first = other->first,
					    .lease_ms = world->config.lease_ms,
					    .watchdog_ms = watchdog_ms,
					    .grain_ms = world->config.grain_ms,
					    .changed_at = now };
		node->seen_sequence[other->node - 1] = other->sequence;
	}
	if (peer->state == LOCK_PEER_DEAD &&
	    node->seen_sequence[other->node - 1] != other->sequence) {
		node->seen_sequence[other->node - 1] = other->sequence;
		peer->changed_at = now;
		peer->undead = 1;
		if (other->pill_ms == INT64_MAX)
			world->nodes[other->node - 1].pill_ms = sim_ms(&world->sim) + PILL_MS;
	}
	if (peer->state == LOCK_PEER_DEAD || peer->state == LOCK_PEER_LEFT)
		return;
	if (other->left) {
		peer->state = LOCK_PEER_LEFT;
		return;
	}
	if (node->seen_sequence[other->node - 1] != other->sequence) {
		node->seen_sequence[other->node - 1] = other->sequence;
		peer->changed_at = now;
		peer->watchdog_ms = watchdog_ms;
		peer->state = LOCK_PEER_ALIVE;
	}
	silent_ms = mono_diff_ms(peer->changed_at, now);
	gone_ms = timing_peer_gone_ms(world->config.lease_ms, watchdog_ms, world->config.grain_ms,
				      world->config.drain_ms, world->config.drift_ppm);
	if (silent_ms >= SUSPECT_MS)
		peer->state = LOCK_PEER_SUSPECT;
	if (watchdog_ms && silent_ms >= gone_ms)
		peer->state = LOCK_PEER_DEAD;
}

static void beat(struct lw_world *world, struct lw_node *node)
{
	if (is_healthy(world, node))
		node->steady_ms = sim_ms(&world->sim);
	for (unsigned i = 0; i < world->nodes_count; i++)
		if (i + 1 != node->node)
			peer_look(world, node, &world->nodes[i]);
	node->stamp_ms = sim_ms(&world->sim);
	node->sequence++;
	node->last = (struct lock_peer){ .state = LOCK_PEER_SUSPECT,
					 .incarnation = node->incarnation,
					 .first = node->first,
					 .watchdog_ms = node->has_watchdog
								? world->config.watchdog_ms
								: 0,
					 .grain_ms = world->config.grain_ms };
}

/* Whose `lock run` lives goes on, the others are ended. */
static void adopt(struct lw_world *world, struct lw_node *node, struct lw_ask *ask)
{
	struct lock_event event = { .kind = LOCK_EVENT_ADOPT,
				    .job = ask->job,
				    .slot = ask->slot,
				    .term = ask->term,
				    .is_package = ask->is_package,
				    .told = &world->slots[ask->slot].terms[ask->term - 1] };

	sim_say(&world->sim, "n%u: %s: adopted, term %" PRIu64, node->node, ask->name, ask->term);
	if (ask->guard && !node->guard_job &&
	    (node->guard.memory.is_dirty || node->guard.memory.is_ejected)) {
		lw_guard_serve(node, ask->job, ask->slot, ask->term);
		event.guard = ask->guard;
	}
	ask->is_old = 0;
	ask->gone_due = !ask->has_client;
	lw_step(world, node, &event);
}

void lw_adopt(struct lw_world *world, struct lw_node *node)
{
	for (size_t i = 0; i < LW_ASKS; i++)
		if (node->asks[i].is_old)
			adopt(world, node, &node->asks[i]);
	if (!node->guard_job && node->guard.stage == GUARD_HELD)
		lw_guard_release(world, node);
}

static void join(struct lw_world *world, struct lw_node *node)
{
	const struct lock_peer former = node->last;
	struct lock_event event = { .kind = LOCK_EVENT_JOINED,
				    .former = node->left ? NULL : &former };

	node->incarnation++;
	if (node->first == 0)
		node->first = node->incarnation;
	node->is_new = 0;
	node->lease_is_there = 1;
	node->published = 1;
	node->left = 0;
	node->steady_ms = sim_ms(&world->sim);
	beat(world, node);
	event.incarnation = node->incarnation;
	event.first = node->first;
	sim_say(&world->sim, "n%u: active, incarnation %" PRIu32, node->node, node->incarnation);
	lw_step(world, node, &event);
	if (!node->is_clustered)
		lw_adopt(world, node);
}

void lw_core_make(struct lw_world *world, struct lw_node *node)
{
	struct lock_config config = world->config;

	config.node = (uint16_t)node->node;
	config.is_clustered = node->is_clustered;
	config.watchdog_ms = node->has_watchdog ? config.watchdog_ms : 0;
	memset(node->peers, 0, sizeof node->peers);
	memset(node->seen_sequence, 0, sizeof node->seen_sequence);
	lock_core_init(&node->core, &config, clock_of(node, sim_ms(&world->sim)));
	node->lease_is_there = 0;
	lw_guard_make(world, node);
	node->inherited_ms = node->stamp_ms;
	node->stamp_ms = -1;
	node->stopping = 0;
	node->join_ms = sim_ms(&world->sim) + JOIN_MS;
	node->is_new = 1;
}

/* ---- what users ask for ---- */

static int is_active(const struct lw_world *world, const struct lw_node *node)
{
	return lw_is_awake(world, node) && node->lease_is_there && !node->stopping;
}

static struct lw_ask *ask_new(struct lw_node *node, const char *name)
{
	for (size_t i = 0; i < LW_ASKS; i++) {
		struct lw_ask *ask = &node->asks[i];

		if (ask->in_use)
			continue;
		*ask = (struct lw_ask){ .in_use = 1, .job = ++node->next_job, .process = -1 };
		snprintf(ask->name, sizeof ask->name, "%s", name);
		return ask;
	}
	return NULL;
}

void lw_ask(struct lw_world *world, unsigned number, const char *name, int64_t wait_ms,
	    int64_t run_ms, int deaf, int stuck)
{
	struct lw_node *node = &world->nodes[number - 1];
	struct lock_event event = { .kind = LOCK_EVENT_ACQUIRE,
				    .name = name,
				    .wait_until = MONO_NEVER };
	struct lw_ask *ask;

	if (!is_active(world, node) || !lock_core_has_room(&node->core))
		return;
	ask = ask_new(node, name);
	if (!ask)
		return;
	ask->guard = event.guard = strcmp(name, "db") == 0 && !node->has_no_guard;
	ask->has_client = 1;
	ask->run_ms = run_ms;
	ask->deaf = deaf;
	ask->stuck = stuck;
	event.is_package = ask->is_package = node->is_clustered && node->runs_packages;
	event.job = ask->job;
	if (wait_ms >= 0)
		event.wait_until = mono_add_ms(clock_of(node, sim_ms(&world->sim)), wait_ms);
	lw_step(world, node, &event);
}

void lw_break(struct lw_world *world, unsigned number, const char *name, uint64_t confirmed)
{
	struct lw_node *node = &world->nodes[number - 1];
	struct lock_event event = {
		.kind = LOCK_EVENT_BREAK, .name = name, .by = "op", .confirmed = confirmed
	};
	struct lw_ask *ask;

	if (!is_active(world, node) || !lock_core_has_room(&node->core))
		return;
	ask = ask_new(node, name);
	if (!ask)
		return;
	ask->is_break = 1;
	event.guard = strcmp(name, "db") == 0 && !node->has_no_guard;
	event.job = ask->job;
	lw_step(world, node, &event);
}

void lw_exclude(struct lw_world *world, unsigned number)
{
	struct lw_node *node = &world->nodes[number - 1];
	struct lock_event event = {
		.kind = LOCK_EVENT_ACQUIRE,
		.name = "db",
		.guard = 1,
		.victim = (uint16_t)__builtin_ffsll((long long)world->view.lost),
		.lost_in = world->view.epoch,
		.wait_until = mono_add_ms(clock_of(node, sim_ms(&world->sim)), 1000)
	};
	struct lw_ask *ask;

	if (!event.victim || !is_active(world, node) || !lock_core_has_room(&node->core))
		return;
	ask = ask_new(node, "db");
	if (!ask)
		return;
	ask->lost_in = event.lost_in;
	event.job = ask->job;
	lw_step(world, node, &event);
}

void lw_vanish(struct lw_world *world, unsigned number, const char *name)
{
	struct lw_node *node = &world->nodes[number - 1];

	for (size_t i = 0; i < LW_ASKS; i++) {
		struct lw_ask *ask = &node->asks[i];

		if (!ask->in_use || !ask->has_client || strcmp(ask->name, name) != 0)
			continue;
		sim_say(&world->sim, "n%u: %s: its `lock run` is killed", number, name);
		ask->has_client = 0;
		ask->gone_due = 1;
		return;
	}
}

/* ---- time ---- */

/* `lock run` sees that its command has ended, or that the lease is about to. */
static void clients_run(struct lw_world *world, struct lw_node *node)
{
	for (size_t i = 0; i < LW_ASKS; i++) {
		struct lw_ask *ask = &node->asks[i];
		struct lock_event event = { .kind = LOCK_EVENT_GONE, .job = ask->job };

		if (ask->in_use && ask->gone_due && lw_is_awake(world, node)) {
			ask->gone_due = 0;
			lw_step(world, node, &event);
		}
		if (!ask->in_use || !ask->told_held)
			continue;
		if (ask->has_client && !ask->deaf && !node->is_clustered &&
		    sim_ms(&world->sim) >=
			    node->stamp_ms + world->config.lease_ms - world->config.kill_left_ms)
			lw_process_ends(world, ask->process, sim_ms(&world->sim));
		if (!lw_is_awake(world, node) || (node->is_clustered && ask->is_old) ||
		    lw_process_runs(world, ask))
			continue;
		if (ask->killing) {
			event.kind = LOCK_EVENT_EMPTY;
			ask->killing = 0;
			lw_step(world, node, &event);
		} else if (ask->has_client) {
			event.kind = LOCK_EVENT_UNLOCK;
			ask->has_client = 0;
			lw_step(world, node, &event);
		}
	}
}

static void watchdog_run(struct lw_world *world, struct lw_node *node)
{
	int64_t bound_ms = world->config.lease_ms + world->config.watchdog_ms +
			   world->config.grain_ms;
	int awake = lw_is_awake(world, node);

	if (node->state == LW_OFF || node->renewed_ms < 0)
		return;
	if (awake &&
	    (lw_rests(world, node) ||
	     (node->lease_is_there && sim_ms(&world->sim) - node->stamp_ms < 2 * BEAT_MS))) {
		if (node->renewed_ms < node->stamp_ms)
			node->renewed_ms = node->stamp_ms;
	} else if (awake) {
		node->renewed_ms = sim_ms(&world->sim);
	}
	if (sim_ms(&world->sim) < node->renewed_ms + bound_ms)
		return;
	sim_say(&world->sim, "n%u: its watchdog fires", node->node);
	if (awake && world->sim.now_ns > node->hardware.paused_until_ns &&
	    !lw_runs_here(world, node))
		sim_violated(&world->sim, "node %u is reset, but nothing rested on its lease",
			     node->node);
	world->resets++;
	lw_machine_end(world, node);
}

static void node_stop(struct lw_world *world, struct lw_node *node)
{
	struct lock_event event = { .kind = LOCK_EVENT_STOP };

	lw_packages_end(world, node);
	lw_step(world, node, &event);
	if (lock_core_is_busy(&node->core) || lw_rests(world, node))
		return;
	sim_say(&world->sim, "n%u: goodbye", node->node);
	if (node->disk_ok && node->lease_is_there)
		node->left = 1;
	node->state = LW_IDLE;
	node->lease_is_there = 0;
	node->renewed_ms = -1;
}

/* Until this lockd has a lease, the commands of the former one have what was left of its. */
static void old_run(struct lw_world *world, struct lw_node *node)
{
	int64_t until_ms = node->inherited_ms + world->config.lease_ms;

	for (size_t i = 0; i < LW_ASKS; i++) {
		struct lw_ask *ask = &node->asks[i];

		/* A stop does not wait to be active: the node has said no word yet. */
		if (ask->is_old && node->stopping && !lw_process_runs(world, ask))
			ask->in_use = ask->is_old = 0;
		if (!ask->is_old || node->is_clustered || !lw_process_runs(world, ask))
			continue;
		if (sim_ms(&world->sim) >= until_ms - world->config.kill_left_ms)
			lw_process_ends(world, ask->process, sim_ms(&world->sim) + KILL_TAKES_MS);
		if (sim_ms(&world->sim) < until_ms)
			continue;
		sim_say(&world->sim, "n%u: gives itself up: the command of %s does not end",
			node->node, ask->name);
		world->resets++;
		lw_machine_end(world, node);
		return;
	}
}

static void node_run(struct lw_world *world, struct lw_node *node)
{
	struct lock_event tick = { .kind = LOCK_EVENT_TICK };
	mono_t now = clock_of(node, sim_ms(&world->sim));

	if (!lw_is_awake(world, node))
		return;
	if (node->has_watchdog && sim_ms(&world->sim) >= node->pill_ms) {
		sim_say(&world->sim, "n%u: a pill resets it", node->node);
		lw_machine_end(world, node);
		return;
	}
	old_run(world, node);
	if (node->state != LW_UP)
		return;
	/* The lease first (S6). */
	if (node->lease_is_there && mono_reached(now, lease_of(world, node))) {
		sim_say(&world->sim, "n%u: lease lost", node->node);
		node->lease_is_there = 0;
		node->join_ms = sim_ms(&world->sim) + JOIN_MS;
	}
	lw_guard_run(world, node);
	if (mono_reached(now, lock_core_deadline(&node->core)))
		lw_step(world, node, &tick);
	if ((sim_ms(&world->sim) + 7 * node->node) % BEAT_MS == 0) {
		if (node->lease_is_there && node->disk_ok)
			beat(world, node);
		lw_step(world, node, &tick);
		if (node->stopping)
			node_stop(world, node);
	}
	if (node->state == LW_UP && !node->lease_is_there && !node->stopping && node->disk_ok &&
	    (node->is_new || node->is_clustered || !lw_rests(world, node)) &&
	    sim_ms(&world->sim) >= node->join_ms)
		join(world, node);
}

void lw_run(struct lw_world *world, int64_t until_ms)
{
	while (sim_ms(&world->sim) < until_ms && !world->sim.violation[0]) {
		/* Processes end and watchdogs fire before the events of the same moment. */
		world->sim.now_ns += MONO_NS_PER_MS;
		lw_processes_run(world);
		lw_guard_writes(world);
		for (unsigned i = 0; i < world->nodes_count; i++)
			watchdog_run(world, &world->nodes[i]);
		sim_go(&world->sim, world->sim.now_ns);
		for (unsigned i = 0; i < world->nodes_count; i++) {
			if (world->nodes[i].is_clustered)
				lw_views_run(world, &world->nodes[i]);
			node_run(world, &world->nodes[i]);
			clients_run(world, &world->nodes[i]);
		}
	}
}

void lw_init(struct lw_world *world, unsigned nodes, uint64_t seed)
{
	sim_end(&world->sim);
	memset(world, 0, sizeof *world);
	world->nodes_count = nodes;
	sim_begin(&world->sim);
	random_seed(seed);
	world->faults.latency_ms = 5;
	world->config = (struct lock_config){
		.nodes_max = LW_NODES,
		.lease_ms = 1200,
		.watchdog_ms = 400,
		.grain_ms = 100,
		.drain_ms = 100,
		.drift_ppm = 2000,
		.member_timeout_ms = SUSPECT_MS,
		.steady_ms = 3 * BEAT_MS,
		.slots = LW_SLOTS,
		.term_left_ms = 400,
		.kill_left_ms = 200,
		.poll_ms = 50,
		.look_ms = BEAT_MS,
	};
	for (unsigned i = 0; i < nodes; i++)
		world->nodes[i] = (struct lw_node){ .node = i + 1,
						    .disk_ok = 1,
						    .has_watchdog = 1,
						    .stamp_ms = -1,
						    .renewed_ms = -1,
						    .pill_ms = INT64_MAX,
						    .hardware = { .ppm = (int32_t)i * 300 - 300,
								  .zero_ns = (i + 1) *
									     INT64_C(7777777777),
								  .reset_at_ns = SIM_NEVER } };
}
