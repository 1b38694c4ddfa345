/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * paxos_world.c - claimers and disks in virtual time; see paxos_world.h.
 */
#include "tests/sim/paxos_world.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/rc.h"
#include "quorum/paxos_wire.h"

enum { CLUSTER = 99, LATENCY_MS = 5 };

/* ---- oracles ---- */

static int same(const struct paxos_value *a, const struct paxos_value *b)
{
	return a->node == b->node && a->bytes == b->bytes &&
	       memcmp(a->data, b->data, a->bytes) == 0;
}

/* Somebody was told, or a record says, that this is decided. */
static void decided(struct paxos_world *world, uint64_t epoch, const struct paxos_value *value,
		    const char *who)
{
	assert(epoch > 0 && epoch < EPOCHS_MAX);
	for (unsigned i = 0; i < world->unmade_count; i++)
		if (same(&world->unmade[i], value))
			sim_violated(&world->sim,
				     "epoch %" PRIu64 ": %s has %.*s, which was never chosen",
				     epoch, who, value->bytes, value->data);
	if (!world->decided[epoch].known) {
		world->decided[epoch].known = 1;
		world->decided[epoch].value = *value;
	} else if (!same(&world->decided[epoch].value, value)) {
		sim_violated(&world->sim, "epoch %" PRIu64 ": %s has %.*s, but it was %.*s", epoch,
			     who, value->bytes, value->data, world->decided[epoch].value.bytes,
			     world->decided[epoch].value.data);
	}
}

static void answer_check(struct paxos_world *world, struct claimer *c,
			 const struct paxos_answer *answer)
{
	static const char *const words[] = {
		"?", "granted", "lost", "decided", "nothing", "unknown"
	};

	if (!c->is_claim && !c->is_look)
		sim_violated(&world->sim, "n%u is answered, and did not ask", c->node);
	if (answer->why != PAXOS_WHY_NONE)
		sim_say(&world->sim, "n%u: unknown: %s%s", c->node, paxos_why_text(answer->why),
			c->is_claim && answer->outcome == PAXOS_UNKNOWN ? "; may be decided yet"
									: "");
	else if (answer->outcome == PAXOS_NOTHING)
		sim_say(&world->sim, "n%u: nothing was decided yet", c->node);
	else
		sim_say(&world->sim, "n%u: %s %" PRIu64 " %.*s", c->node, words[answer->outcome],
			answer->epoch, answer->value.bytes, answer->value.data);
	if (answer->outcome == PAXOS_NOT_MADE && world->unmade_count < UNMADE_MAX)
		world->unmade[world->unmade_count++] = c->value;
	if (c->is_claim && answer->why == PAXOS_WHY_NONE && answer->epoch != c->epoch)
		sim_violated(&world->sim, "n%u is answered about another epoch", c->node);
	if (answer->outcome == PAXOS_GRANTED && !(c->is_claim && same(&answer->value, &c->value)))
		sim_violated(&world->sim, "n%u is granted what it did not ask for", c->node);
	if (answer->outcome == PAXOS_LOST && !(c->is_claim && !same(&answer->value, &c->value)))
		sim_violated(&world->sim, "n%u has lost with its own value", c->node);
	if (answer->why == PAXOS_WHY_CONFLICT)
		sim_violated(&world->sim, "n%u has found two decisions", c->node);
	if (answer->outcome <= PAXOS_DECIDED)
		decided(world, answer->epoch, &answer->value, "an answer");
	if (c->is_look && !world->disks_lie &&
	    (answer->outcome == PAXOS_NOTHING || answer->outcome == PAXOS_DECIDED) &&
	    answer->epoch < c->answered_before)
		sim_violated(&world->sim,
			     "n%u looks and sees epoch %" PRIu64 ", but %" PRIu64 " was told",
			     c->node, answer->epoch, c->answered_before);
	if (answer->outcome <= PAXOS_DECIDED && answer->epoch > world->highest_answered)
		world->highest_answered = answer->epoch;
	c->last = *answer;
	c->answers++;
	c->last_reads = c->reads;
	c->last_writes = c->writes;
	c->is_claim = c->is_look = 0;
}

void paxos_world_inspect(struct paxos_world *world)
{
	for (unsigned d = 0; d < world->disks; d++)
		for (uint16_t n = 1; n <= world->layout.nodes_max; n++) {
			uint64_t at = disk_layout_arbiter_at(&world->layout, n);
			struct paxos_block block;

			paxos_block_in(world->media[d].bytes + at,
				       &(struct record_want){
					       .node = n, .cluster = CLUSTER, .offset = at },
				       &block);
			if (block.head.verdict == RECORD_OK && block.decided_epoch)
				decided(world, block.decided_epoch, &block.decided, "a record");
		}
}

/* ---- requests ---- */

static void step(struct paxos_world *world, struct claimer *c, struct paxos_event *event);

static void request_out(struct paxos_world *world, struct claimer *c,
			const struct paxos_action *action)
{
	struct mock_request *request = &c->requests[action->disk];
	const struct disk_layout *layout = &world->layout;
	struct mock_fate fate = { .lands_ns = LATENCY_MS * MONO_NS_PER_MS,
				  .ends_ns = LATENCY_MS * MONO_NS_PER_MS,
				  .fault = MOCK_NO_FAULT };
	int is_write = action->kind == PAXOS_ACTION_WRITE;

	assert(!request->in_use); /* one at a time */
	if (world->fate)
		world->fate(world, c, action->disk, is_write, &fate);
	*request = (struct mock_request){
		.is_write = is_write,
		.token = action->token,
		.deadline_ns = sim_clock_reaches(&c->machine, action->deadline),
		.offset = disk_layout_arbiter_at(layout, is_write ? c->node : 1),
		.bytes = is_write ? layout->arbiter_bytes : layout->sequence_bytes,
	};
	mock_request_begin(request, world->sim.now_ns, &fate);
	if (is_write)
		paxos_block_out(request->data, action->block,
				&(struct record_want){ .node = c->node,
						       .cluster = CLUSTER,
						       .offset = request->offset });
	if (world->trace_requests)
		sim_say(&world->sim, "n%u %s disk %u", c->node, is_write ? "writes" : "reads",
			action->disk + 1);
	c->writes += (unsigned)is_write;
	c->reads += (unsigned)!is_write;
}

static void request_answer(struct paxos_world *world, struct claimer *c, unsigned d)
{
	static struct paxos_block blocks[NODES_MAX];
	struct mock_request *request = &c->requests[d];
	enum mock_answer answer = mock_request_answer(request, world->sim.now_ns);
	struct paxos_event event = {
		.kind = answer == MOCK_ENDED_LATE ? PAXOS_EVENT_LATE
			: request->is_write	  ? PAXOS_EVENT_WRITE_DONE
						  : PAXOS_EVENT_READ_DONE,
		.disk = d,
		.token = request->token,
		.rc = answer == MOCK_TIMED_OUT ? RC_TIMEOUT : request->rc,
		.outstanding = answer == MOCK_TIMED_OUT,
		.blocks = blocks,
	};

	if (answer == MOCK_NO_ANSWER)
		return;
	if (event.kind == PAXOS_EVENT_READ_DONE && event.rc == 0)
		for (uint16_t n = 1; n <= world->layout.nodes_max; n++) {
			uint64_t at = disk_layout_arbiter_at(&world->layout, n);

			paxos_block_in(request->data + (at - request->offset),
				       &(struct record_want){
					       .node = n, .cluster = CLUSTER, .offset = at },
				       &blocks[n - 1]);
		}
	if (answer != MOCK_TIMED_OUT)
		mock_request_drop(request);
	step(world, c, &event);
}

/* ---- claimers ---- */

static void step(struct paxos_world *world, struct claimer *c, struct paxos_event *event)
{
	struct paxos_out out;

	event->now = sim_clock(&c->machine, world->sim.now_ns);
	paxos_core_step(&c->core, event, &out);
	for (size_t i = 0; i < out.count; i++)
		if (out.actions[i].kind == PAXOS_ACTION_DONE)
			answer_check(world, c, out.actions[i].answer);
		else
			request_out(world, c, &out.actions[i]);
	if ((c->is_claim || c->is_look) != paxos_core_is_busy(&c->core))
		sim_violated(&world->sim, "n%u was not answered", c->node);
}

void claimer_start(struct paxos_world *world, uint16_t n)
{
	struct claimer *c = &world->claimers[n - 1];
	struct paxos_config config = world->config;

	assert(!c->is_up);
	c->node = n;
	c->is_up = 1;
	c->incarnation++;
	config.node = n;
	config.nodes_max = world->layout.nodes_max;
	config.disks = world->disks;
	config.incarnation = c->incarnation;
	config.nonce = n * 1000u + c->incarnation;
	config.seed = world->config.seed * 31 + n * 7919u + c->incarnation;
	paxos_core_init(&c->core, &config, c->core_disks);
}

void claimer_crash(struct paxos_world *world, uint16_t n, int landing)
{
	struct claimer *c = &world->claimers[n - 1];

	assert(c->is_up);
	for (unsigned d = 0; d < world->disks; d++) {
		struct mock_request *request = &c->requests[d];

		if (landing && request->is_write) {
			request->lands_ns = world->sim.now_ns;
			mock_request_land(request, &world->media[d], world->sim.now_ns);
		}
		mock_request_drop(request);
	}
	c->is_up = c->is_claim = c->is_look = 0;
	sim_say(&world->sim, "n%u crashes", n);
}

static struct claimer *begin(struct paxos_world *world, uint16_t n, int64_t timeout_ms)
{
	struct claimer *c = &world->claimers[n - 1];

	assert(c->is_up && !c->is_claim && !c->is_look);
	c->reads = c->writes = 0;
	c->answered_before = world->highest_answered;
	c->deadline_ns = world->sim.now_ns + timeout_ms * MONO_NS_PER_MS;
	return c;
}

void claimer_claim(struct paxos_world *world, uint16_t n, uint64_t epoch, const char *text,
		   int64_t timeout_ms)
{
	struct claimer *c = begin(world, n, timeout_ms);
	struct paxos_event event = { .kind = PAXOS_EVENT_CLAIM,
				     .epoch = epoch,
				     .deadline = sim_clock(&c->machine, c->deadline_ns) };
	int bytes;

	if (text)
		bytes = snprintf((char *)c->value.data, PAXOS_VALUE_MAX, "%s", text);
	else
		bytes = snprintf((char *)c->value.data, PAXOS_VALUE_MAX, "n%u/%u/%u", n,
				 c->incarnation, ++c->values);
	c->value.node = n;
	c->value.bytes = (uint16_t)bytes;
	c->is_claim = 1;
	c->epoch = epoch;
	event.data = c->value.data;
	event.bytes = c->value.bytes;
	sim_say(&world->sim, "n%u claims %" PRIu64 " %.*s", n, epoch, bytes, c->value.data);
	step(world, c, &event);
}

void claimer_look(struct paxos_world *world, uint16_t n, int64_t timeout_ms)
{
	struct claimer *c = begin(world, n, timeout_ms);
	struct paxos_event event = { .kind = PAXOS_EVENT_LOOK,
				     .deadline = sim_clock(&c->machine, c->deadline_ns) };

	c->is_look = 1;
	sim_say(&world->sim, "n%u looks", n);
	step(world, c, &event);
}

void claimer_prepare(struct paxos_world *world, uint16_t n, uint64_t epoch)
{
	struct paxos_event event = { .kind = PAXOS_EVENT_PREPARE, .epoch = epoch };

	step(world, &world->claimers[n - 1], &event);
}

void claimer_cancel(struct paxos_world *world, uint16_t n)
{
	struct claimer *c = &world->claimers[n - 1];
	struct paxos_event event = { .kind = PAXOS_EVENT_CANCEL };

	c->is_claim = c->is_look = 0;
	step(world, c, &event);
}

/* ---- time ---- */

static int64_t claimer_tick(const struct claimer *c)
{
	return c->is_up ? sim_clock_reaches(&c->machine, paxos_core_deadline(&c->core)) : SIM_NEVER;
}

/* What is due now. */
static void happen(struct paxos_world *world)
{
	int64_t now_ns = world->sim.now_ns;

	for (unsigned i = 0; i < world->claimers_count; i++) {
		struct claimer *c = &world->claimers[i];

		for (unsigned d = 0; d < world->disks; d++) {
			struct mock_request *request = &c->requests[d];

			mock_request_land(request, &world->media[d], now_ns);
			request_answer(world, c, d);
		}
		if (claimer_tick(c) <= now_ns) {
			struct paxos_event event = { .kind = PAXOS_EVENT_TICK };

			step(world, c, &event);
			/* A moment that comes again and again would never let time go on. */
			if (claimer_tick(c) <= now_ns)
				sim_violated(&world->sim, "n%u ticks on the spot", c->node);
		}
		if ((c->is_claim || c->is_look) && now_ns > c->deadline_ns)
			sim_violated(&world->sim, "n%u is not answered in time", c->node);
	}
}

static int64_t next_moment(const struct paxos_world *world)
{
	int64_t next = SIM_NEVER;

	for (unsigned i = 0; i < world->claimers_count; i++) {
		const struct claimer *c = &world->claimers[i];

		next = sim_earlier(next, claimer_tick(c));
		for (unsigned d = 0; d < world->disks; d++)
			next = sim_earlier(next,
					   sim_earlier(mock_request_lands(&c->requests[d]),
						       mock_request_answers(&c->requests[d])));
	}
	return next;
}

void paxos_world_run(struct paxos_world *world, int64_t until_ms)
{
	int64_t next, until_ns = until_ms * MONO_NS_PER_MS;

	while ((next = next_moment(world)) <= until_ns && !world->sim.violation[0]) {
		sim_go(&world->sim, next);
		happen(world);
	}
	sim_go(&world->sim, until_ns);
	paxos_world_inspect(world);
}

static int is_busy(const struct paxos_world *world)
{
	for (unsigned i = 0; i < world->claimers_count; i++) {
		const struct claimer *c = &world->claimers[i];

		if (c->is_claim || c->is_look || (c->is_up && paxos_core_is_waiting(&c->core)))
			return 1;
	}
	return 0;
}

int paxos_world_settle(struct paxos_world *world, int64_t most_ms)
{
	int64_t next, until_ns = world->sim.now_ns + most_ms * MONO_NS_PER_MS;

	while ((next = next_moment(world)) != SIM_NEVER || is_busy(world)) {
		if (next > until_ns || world->sim.violation[0])
			return 0;
		sim_go(&world->sim, next);
		happen(world);
	}
	paxos_world_inspect(world);
	return 1;
}

void paxos_world_init(struct paxos_world *world, unsigned disks, unsigned claimers,
		      uint32_t sector_bytes, const struct paxos_config *config)
{
	int no_layout;

	memset(world, 0, sizeof *world);
	sim_begin(&world->sim);
	world->disks = disks;
	world->claimers_count = claimers;
	world->config = *config;
	no_layout = disk_layout_set(&world->layout, sector_bytes, claimers < 2 ? 2 : claimers, 0);
	assert(!no_layout && claimers <= CLAIMERS_MAX);
	for (unsigned d = 0; d < disks; d++)
		mock_disk_init(&world->media[d], world->layout.end, sector_bytes);
	for (unsigned i = 0; i < claimers; i++)
		world->claimers[i].node = (uint16_t)(i + 1);
}

void paxos_world_free(struct paxos_world *world)
{
	for (unsigned i = 0; i < CLAIMERS_MAX; i++)
		for (unsigned d = 0; d < DISKS_MAX; d++)
			mock_request_drop(&world->claimers[i].requests[d]);
	for (unsigned d = 0; d < world->disks; d++)
		mock_disk_free(&world->media[d]);
}
