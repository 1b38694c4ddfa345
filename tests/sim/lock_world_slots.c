/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_world_slots.c - the slots on the lock disk, and reads and claims on their way; see lock_world.h.
 */
#include "tests/sim/lock_world_parts.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>

#include "base/rc.h"

enum { HANG_MS = 4000 };

/* A read or a claim on its way. It is two events: it takes effect, then it is answered. */
struct request {
	struct sim_event event;
	int is_claim;
	int decides; /* a claim that was given up and may still be decided; nobody is answered */
	unsigned node;
	uint32_t incarnation, boot;
	uint32_t slot;
	uint64_t token, term;
	struct lock_term value;
	int64_t answer_ms;
	/* The answer, made when it takes effect. */
	enum paxos_outcome outcome;
	int rc;
	uint64_t said_term;
	struct lock_term said;
};

static void request_effect(struct sim *sim, struct sim_event *event);

/* Schedule a copy of a request. */
static struct request *request_at(struct lw_world *world, const struct request *request,
				  int64_t at_ms, void (*happen)(struct sim *, struct sim_event *))
{
	struct request *copy = sim_at(&world->sim, at_ms * MONO_NS_PER_MS, happen, sizeof *copy);
	struct sim_event event = copy->event;

	*copy = *request;
	copy->event = event;
	return copy;
}

/* The first request, from this event on, that has yet to take effect; NULL: none. */
static struct request *request_from(struct sim_event *event)
{
	while (event && event->happen != request_effect)
		event = event->next;
	return (struct request *)event;
}

static int same(const struct lock_term *a, const struct lock_term *b)
{
	return a->kind == b->kind && a->node == b->node && a->incarnation == b->incarnation &&
	       a->wall_s == b->wall_s && strcmp(a->command, b->command) == 0 &&
	       strcmp(a->name, b->name) == 0;
}

static void decide(struct lw_world *world, uint32_t s, const struct lock_term *value)
{
	struct lw_slot *slot = &world->slots[s];

	assert(slot->last < LW_TERMS);
	slot->terms[slot->last++] = *value;
	slot->shown = chance(world->faults.unshown) ? slot->last - 1 : slot->last;
}

/* Another's claim of that term, which was in doubt, is completed by ours. */
static int other_wins(struct lw_world *world, const struct request *mine)
{
	for (struct request *other = request_from(world->sim.events); other;
	     other = request_from(other->event.next))
		if (other->decides && other->slot == mine->slot && other->term == mine->term &&
		    dice(2)) {
			decide(world, other->slot, &other->value);
			sim_cancel(&world->sim, &other->event);
			return 1;
		}
	return 0;
}

static void claim_effect(struct lw_world *world, struct request *p)
{
	struct lw_slot *slot = &world->slots[p->slot];
	int fails = !p->decides && chance(world->faults.claim_lost);

	p->outcome = PAXOS_UNKNOWN;
	p->rc = RC_TIMEOUT;
	if (p->term > slot->last + 1) {
		sim_violated(&world->sim,
			     "node %u claims term %" PRIu64 " of slot %u, of which %" PRIu64
			     " are decided",
			     p->node, p->term, p->slot, slot->last);
		return;
	}
	if (!p->decides && !world->nodes[p->node - 1].disk_ok)
		return;
	if (fails && chance(world->faults.claim_late)) {
		/* Decided later, by whoever completes it. */
		request_at(world, p, sim_ms(&world->sim) + dice(1500), request_effect)->decides = 1;
		return;
	}
	if (fails && dice(2))
		return;
	if (p->term == slot->last + 1 && (p->decides || !other_wins(world, p)))
		decide(world, p->slot, &p->value);
	if (p->decides)
		return;
	if (slot->shown < p->term)
		slot->shown = p->term;
	/* Of a term that was passed it may be impossible to tell. */
	if (fails || (p->term < slot->last && dice(2)))
		return;
	p->said = slot->terms[p->term - 1];
	p->said_term = p->term;
	p->outcome = same(&p->said, &p->value) ? PAXOS_GRANTED : PAXOS_LOST;
	p->rc = 0;
}

/* A node's read completes what its former incarnations left half done. */
static void former_complete(struct lw_world *world, const struct request *look)
{
	for (struct request *old = request_from(world->sim.events), *next; old; old = next) {
		next = request_from(old->event.next);
		if (!old->decides || old->slot != look->slot || old->node != look->node ||
		    old->incarnation == look->incarnation)
			continue;
		if (old->term == world->slots[old->slot].last + 1)
			decide(world, old->slot, &old->value);
		sim_cancel(&world->sim, &old->event);
	}
}

static void read_effect(struct lw_world *world, struct request *p)
{
	struct lw_slot *slot = &world->slots[p->slot];

	if (!world->nodes[p->node - 1].disk_ok || chance(world->faults.read_fails)) {
		p->rc = RC_TIMEOUT;
		return;
	}
	former_complete(world, p);
	/* A look that finds only a choice completes it, sometimes later. */
	if (slot->shown < slot->last && dice(2))
		slot->shown = slot->last;
	p->said_term = slot->shown;
	if (p->said_term)
		p->said = slot->terms[p->said_term - 1];
}

static void request_answer(struct sim *sim, struct sim_event *event)
{
	struct lw_world *world = (struct lw_world *)sim;
	const struct request *p = (struct request *)event;
	struct lw_node *node = &world->nodes[p->node - 1];
	struct lock_event answer = { .kind = p->is_claim ? LOCK_EVENT_CLAIMED : LOCK_EVENT_READ,
				     .token = p->token,
				     .rc = p->rc,
				     .outcome = p->outcome,
				     .term = p->said_term,
				     .told = p->said_term ? &p->said : NULL };

	/* An incarnation that is over asks nothing any more. */
	if (node->boot != p->boot || node->incarnation != p->incarnation || node->state != LW_UP)
		return;
	/* A pause may be cut short, so the answer does not wait for its end. */
	if (lw_is_awake(world, node))
		lw_step(world, node, &answer);
	else
		request_at(world, p, sim_ms(sim) + 1, request_answer);
}

static void request_effect(struct sim *sim, struct sim_event *event)
{
	struct lw_world *world = (struct lw_world *)sim;
	struct request *p = (struct request *)event;

	if (p->is_claim)
		claim_effect(world, p);
	else
		read_effect(world, p);
	if (!p->decides)
		request_at(world, p, p->answer_ms, request_answer);
}

void lw_request(struct lw_world *world, const struct lw_node *node,
		const struct lock_action *action)
{
	int64_t effect_ms = sim_ms(&world->sim) + 1 + dice(world->faults.latency_ms + 1);
	struct request request = { .is_claim = action->kind == LOCK_ACTION_CLAIM,
				   .node = node->node,
				   .incarnation = node->incarnation,
				   .boot = node->boot,
				   .slot = action->slot,
				   .token = action->token,
				   .term = action->term,
				   .answer_ms = effect_ms + 1 +
						dice(world->faults.latency_ms + 1) };

	if (request.is_claim)
		request.value = *action->value;
	/* A disk that is gone fails at once, or hangs. */
	if (request.is_claim && !node->disk_ok && dice(2)) {
		effect_ms += HANG_MS;
		request.answer_ms += HANG_MS;
	}
	if (request.value.kind == LOCK_HELD && node->has_watchdog &&
	    node->renewed_ms > node->stamp_ms) {
		/* Nothing may begin to rest now. */
		request.outcome = PAXOS_NOT_MADE;
		request.rc = RC_BUSY;
		request_at(world, &request, sim_ms(&world->sim) + 1, request_answer);
		return;
	}
	request_at(world, &request, effect_ms, request_effect);
}

void lw_requests_drain(struct lw_world *world, unsigned node)
{
	int64_t latest_ns = world->sim.now_ns + world->config.drain_ms * MONO_NS_PER_MS;

	for (struct request *p = request_from(world->sim.events), *next; p; p = next) {
		next = request_from(p->event.next);
		if (p->node == node && p->event.at_ns > latest_ns)
			sim_move(&world->sim, &p->event, latest_ns);
	}
}
