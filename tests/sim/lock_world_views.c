/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_world_views.c - clusterd as the named locks see it, and the oracles of lock_core_view.h; see lock_world.h.
 *
 * The views are a simple truth that needs no quorum. A node hears of them once in a beat, unless it is cut off.
 */
#include "tests/sim/lock_world_parts.h"

#include <assert.h>
#include <inttypes.h>

enum { MEMBER_MS = 300, LEASE_MS = 800, STOP_MS = 400, PROVEN_MS = 1820, DROPPED_MS = 2000 };

static uint64_t bit_of(const struct lw_node *node)
{
	return UINT64_C(1) << (node->node - 1);
}

/* ---- the cluster ---- */

static void view_next(struct lw_world *world, const struct lw_node *node, const char *what)
{
	world->view.epoch++;
	assert(world->view.epoch < LW_VIEWS);
	sim_say(&world->sim, "view %" PRIu64 ": node %u %s", world->view.epoch, node->node, what);
}

static void membership_end(struct lw_world *world, struct lw_node *node, const char *what)
{
	view_next(world, node, what);
	world->ended[world->view.epoch] = (uint8_t)node->node;
	world->view.members &= ~bit_of(node);
}

static void lose(struct lw_world *world, struct lw_node *node, const char *what)
{
	membership_end(world, node, what);
	world->view.lost |= bit_of(node);
	node->lost_ms = sim_ms(&world->sim);
}

/* Has the membership that node had in view `from` ended by view `to`? */
static int has_ended(const struct lw_world *world, unsigned node, uint64_t from, uint64_t to)
{
	while (++from <= to)
		if (world->ended[from] == node)
			return 1;
	return 0;
}

static void cluster_run(struct lw_world *world, struct lw_node *node)
{
	const int64_t now_ms = sim_ms(&world->sim);
	struct lock_view *view = &world->view;

	if (view->members & bit_of(node) && now_ms >= node->heard_ms + MEMBER_MS)
		lose(world, node, "is lost");
	if (!(view->lost & bit_of(node)) || world->freezes || now_ms < node->lost_ms + PROVEN_MS)
		return;
	view->proven_in[node->node - 1] = view->epoch;
	view->proofs[node->node - 1] = LOCK_PROOF_WATCHDOG;
	if (now_ms < node->lost_ms + DROPPED_MS)
		return;
	view->lost &= ~bit_of(node);
	view_next(world, node, "is lost no more");
}

/* ---- the clusterd of a node ---- */

static void admit(struct lw_world *world, struct lw_node *node)
{
	if (world->view.members & bit_of(node))
		lose(world, node, "is lost, and a member anew");
	else if (world->view.lost & bit_of(node))
		return;
	else
		view_next(world, node, "joins");
	world->view.members |= bit_of(node);
	node->clusterd.view.since = world->view.epoch;
}

static void hear(struct lw_world *world, struct lw_node *node, mono_t now)
{
	struct lw_clusterd *own = &node->clusterd;
	struct lock_view view;

	if (own->view.since && has_ended(world, node->node, own->view.since, world->view.epoch)) {
		own->view.since = 0;
	} else if (own->view.since && node->is_halted && !own->is_attached) {
		membership_end(world, node, "leaves");
		own->view.since = 0;
	} else if (!own->view.since && !own->is_attached && !node->is_halted) {
		admit(world, node);
	}
	view = world->view;
	view.since = own->view.since;
	view.until = view.since ? mono_add_ms(now, LEASE_MS) : own->view.until;
	view.stop_by = world->freezes ? MONO_NEVER : mono_add_ms(view.until, STOP_MS);
	view.stop_ms = STOP_MS;
	own->view = view;
	if (view.since)
		node->heard_ms = sim_ms(&world->sim);
}

static void tell(struct lw_world *world, struct lw_node *node, mono_t now)
{
	struct lock_view *view = &node->clusterd.view;
	const int is_valid = mono_before(now, view->until);

	view->must_stop = !view->since || node->is_halted || (!is_valid && !world->freezes);
	view->is_closed = node->is_paused;
	view->is_attached = is_valid && !view->must_stop && lock_core_is_busy(&node->core);
	node->clusterd.is_attached |= view->is_attached;
	lw_step(world, node, &(struct lock_event){ .kind = LOCK_EVENT_VIEW, .view = view });
	lw_adopt(world, node);
	if (!view->is_attached && !lw_rests(world, node))
		node->clusterd.is_attached = 0;
}

void lw_packages_end(struct lw_world *world, const struct lw_node *node)
{
	for (size_t i = 0; i < LW_ASKS; i++)
		if (node->asks[i].in_use && node->asks[i].is_package)
			lw_process_ends(world, node->asks[i].process,
					sim_ms(&world->sim) + STOP_MS * 3 / 4);
}

void lw_views_run(struct lw_world *world, struct lw_node *node)
{
	const mono_t now = sim_clock(&node->hardware, world->sim.now_ns);
	struct lw_clusterd *own = &node->clusterd;

	cluster_run(world, node);
	if (node->state == LW_OFF || world->sim.now_ns < node->hardware.frozen_until_ns)
		return;
	if (own->boot != node->boot)
		*own = (struct lw_clusterd){ .boot = node->boot };
	if (own->is_attached &&
	    mono_reached(now, mono_add_ms(own->view.stop_by,
					  world->config.watchdog_ms + world->config.grain_ms))) {
		sim_say(&world->sim, "n%u: its watchdog fires", node->node);
		world->resets++;
		lw_machine_end(world, node);
		return;
	}
	/* packaged goes by the lease, whether lockd runs or not. */
	if (!own->view.since || node->is_halted ||
	    (!world->freezes && mono_reached(now, own->view.until)))
		lw_packages_end(world, node);
	if ((sim_ms(&world->sim) + 11 * node->node) % BEAT_MS)
		return;
	if (!node->is_cut)
		hear(world, node, now);
	if (lw_is_awake(world, node) && !chance(world->faults.view_late))
		tell(world, node, now);
}

/* ---- the oracles ---- */

void lw_views_check(struct lw_world *world, const struct lw_node *node,
		    const struct lock_action *action)
{
	const int ends = action->kind == LOCK_ACTION_END || action->kind == LOCK_ACTION_KILL;

	if (action->kind == LOCK_ACTION_TELL && action->told == LOCK_TOLD_GRANTED &&
	    !node->clusterd.is_attached)
		sim_violated(&world->sim, "node %u starts a command with no watchdog behind it",
			     node->node);
	if (ends &&
	    (action->why == LOCK_WHY_LEASE || action->why == LOCK_WHY_TAKEN ||
	     action->why == LOCK_WHY_GUARD) &&
	    !has_ended(world, node->node, action->epoch, world->view.epoch))
		sim_violated(&world->sim, "node %u is a member, and loses its lock (%s)",
			     node->node, lock_why_word(action->why));
}

/* H4 */
void lw_package_check(struct lw_world *world, const struct lw_node *node,
		      const struct lock_action *action)
{
	const bool kills_for_view = action->kind == LOCK_ACTION_KILL &&
				    action->why == LOCK_WHY_VIEW;

	if (action->kind == LOCK_ACTION_END ||
	    (kills_for_view && !has_ended(world, node->node, action->epoch, world->view.epoch)))
		sim_violated(&world->sim, "lockd of node %u ends a package whose lock is not lost",
			     node->node);
}

void lw_views_write(struct lw_world *world, uint64_t term)
{
	const struct lock_term *said =
		&world->slots[lock_name_slot("db", LW_SLOTS)].terms[term - 1];

	if (has_ended(world, said->node, said->epoch, world->excluded_in))
		sim_violated(&world->sim, "node %u writes, and was excluded in view %" PRIu64,
			     said->node, world->excluded_in);
}
