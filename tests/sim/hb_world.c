/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * hb_world.c - simulated machines on mock disks; see hb_world.h.
 */
#include "tests/sim/hb_world.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* "n2"; "n2b" of the second machine that is configured so. */
static const char *called(const struct world *world, const struct machine *machine)
{
	static char name[16];
	char rank = 'a';

	for (const struct machine *other = world->machines; other < machine; other++)
		rank = (char)(rank + (other->node == machine->node));
	snprintf(name, sizeof name, rank == 'a' ? "n%u" : "n%u%c", machine->node, rank);
	return name;
}

/* ---- set up ---- */

void hb_world_init(struct world *world, unsigned disks, unsigned nodes_max, uint32_t sector_bytes,
		   const struct hb_config *config)
{
	memset(world, 0, sizeof *world);
	sim_begin(&world->sim);
	world->disks = disks;
	world->nodes_max = nodes_max;
	world->config = *config;
	world->config.disks = disks;
	world->config.nodes_max = (uint16_t)nodes_max;
	world->drain_ms = config->drain_ms;
	world->nonces = 1;
	for (unsigned d = 0; d < disks; d++) {
		struct hb_area *area = &world->areas[d];
		int no_layout = disk_layout_set(&area->layout, sector_bytes, nodes_max, 0);

		assert(!no_layout);
		area->super = (struct super_record){ .head = { .cluster = 77, .sequence = 1 },
						     .cluster_name = "sim",
						     .disk_index = (uint8_t)(d + 1),
						     .disks_count = (uint8_t)disks,
						     .nodes_max = (uint16_t)nodes_max,
						     .sector_bytes = sector_bytes,
						     .claim_window_ms = config->claim_window_ms,
						     .created_by = "sim" };
		super_out(area->block, &area->super);
		mock_disk_init(&world->media[d], area->layout.end, sector_bytes);
		memcpy(world->media[d].bytes, area->block, RECORD_BYTES);
	}
}

void hb_world_free(struct world *world)
{
	sim_end(&world->sim);
	for (size_t i = 0; i < world->machines_count; i++)
		for (unsigned d = 0; d < DISKS_MAX; d++)
			mock_request_drop(&world->machines[i].requests[d].io);
	for (unsigned d = 0; d < world->disks; d++)
		mock_disk_free(&world->media[d]);
}

struct machine *machine_add(struct world *world, uint16_t node)
{
	struct machine *machine = &world->machines[world->machines_count++];

	assert(world->machines_count <= MACHINES_MAX);
	machine->node = node;
	machine->machine_id = (uint8_t)world->machines_count;
	machine->hardware.zero_ns = 1000 * MONO_NS_PER_MS;
	machine->hardware.reset_at_ns = SIM_NEVER;
	words_init(&machine->words);
	return machine;
}

/* ---- oracles ---- */

/* A write whose process is no more. The only events of this world. */
struct ghost {
	struct sim_event event;
	uint16_t node;
	unsigned disk;
	int had_lease;
	struct hb_request request;
};

static int is_excused(const struct world *world, const struct machine *machine)
{
	return world->sim.now_ns < machine->excused_until_ns;
}

int machine_is_owner(const struct world *world, const struct machine *machine)
{
	enum hb_stage stage = machine->core.stage;

	/* Who has begun to leave owns nothing any more. */
	return machine->state == MACHINE_RUNNING && stage == HB_STAGE_ACTIVE &&
	       !is_excused(world, machine) &&
	       mono_before(sim_clock(&machine->hardware, world->sim.now_ns), machine->lease_until);
}

static void owners_check(struct world *world)
{
	for (size_t i = 0; i < world->machines_count; i++)
		for (size_t j = 0; j < i; j++)
			if (world->machines[i].node == world->machines[j].node &&
			    machine_is_owner(world, &world->machines[i]) &&
			    machine_is_owner(world, &world->machines[j]))
				sim_violated(&world->sim, "machines %zu and %zu both own slot %u",
					     j + 1, i + 1, world->machines[i].node);
}

/* Is any machine still able to act, or to write, as this incarnation of the node? */
static const struct machine *incarnation_lives(const struct world *world, uint16_t node,
					       uint32_t incarnation)
{
	for (size_t i = 0; i < world->machines_count; i++) {
		const struct machine *machine = &world->machines[i];

		if (machine->node != node || is_excused(world, machine))
			continue;
		if (machine->state == MACHINE_RUNNING && !machine->left &&
		    machine->joined == incarnation && machine->lease_until.ns >= 0 &&
		    /* Where the lease's end resets nothing, dead is what rested on it. */
		    !(machine->config.flags & SLOT_FLAG_SURVIVES &&
		      mono_reached(sim_clock(&machine->hardware, world->sim.now_ns),
				   machine->lease_until)))
			return machine;
	}
	return NULL;
}

static void dead_check(struct world *world, const struct machine *observer,
		       const struct hb_note *note)
{
	const struct machine *machine = incarnation_lives(world, note->node, (uint32_t)note->value);

	/* Before its first write it has told nobody, so the incarnation may be used again. It will forget this one. */
	if (machine && !observer->core.joined &&
	    machine->config.nonce != hb_core_peer(&observer->core, note->node)->last.head.nonce)
		return;
	assert(world->told_dead_count < TOLD_MAX);
	world->told_dead[world->told_dead_count].nonce =
		hb_core_peer(&observer->core, note->node)->last.head.nonce;
	world->told_dead[world->told_dead_count++].incarnation = (uint32_t)note->value;
	if (machine)
		sim_violated(&world->sim, "n%u holds node %u for dead, but machine %u lives",
			     observer->node, note->node, machine->machine_id);
	for (const struct sim_event *event = world->sim.events; event; event = event->next) {
		const struct ghost *ghost = (const struct ghost *)event;

		if (ghost->had_lease && ghost->node == note->node &&
		    ghost->request.incarnation == (uint32_t)note->value)
			sim_violated(&world->sim,
				     "n%u holds node %u for dead, but a write has yet to land",
				     observer->node, note->node);
	}
}

static void above_check(struct world *world, const struct machine *machine, uint32_t incarnation)
{
	for (size_t i = 0; i < world->machines_count && !is_excused(world, machine); i++) {
		const struct machine *peer = &world->machines[i];
		const struct record_head *known = &peer->core.peers[machine->node - 1].last.head;

		if (machine_is_owner(world, peer) && known->incarnation >= incarnation &&
		    known->nonce != machine->config.nonce)
			sim_violated(&world->sim,
				     "n%u is active by incarnation %u, but n%u knows %u",
				     machine->node, incarnation, peer->node, known->incarnation);
	}
}

/* Does this disk show a pill of that kind in the sender's outbox, for that reader? */
static int pill_lies(const struct world *world, const struct machine *sender, unsigned d,
		     uint16_t to, const struct slot_pill *pill)
{
	const struct record_want want = { .node = sender->node,
					  .cluster = world->areas[d].super.head.cluster,
					  .seal = &world->areas[d].seal };
	struct outbox_record outbox;

	return outbox_in(world->media[d].bytes + disk_layout_slot_at(sender->node) + SLOT_OUTBOX_AT,
			 &want, &outbox) == RECORD_OK &&
	       outbox.head.incarnation == sender->core.slot.beat.head.incarnation &&
	       outbox.pills[to - 1].id == pill->id && outbox.pills[to - 1].kind == pill->kind &&
	       outbox.pills[to - 1].incarnation == pill->incarnation;
}

static void mail_check(struct world *world, struct machine *sender, const struct hb_note *note)
{
	const struct slot_pill *pill = &sender->posted[note->node - 1];
	unsigned lies = 0;

	if (note->mail == HB_MAIL_DELIVERED && !world->misdirects) {
		for (unsigned d = 0; d < world->disks; d++)
			lies += pill_lies(world, sender, d, note->node, pill);
		if (lies < world->disks / 2 + 1)
			sim_violated(&world->sim,
				     "n%u's pill to node %u counts as delivered, on %u of %u",
				     sender->node, note->node, lies, world->disks);
	}
	if (note->mail != HB_MAIL_EXPIRED)
		return;
	for (size_t i = 0; i < world->machines_count; i++)
		if (world->machines[i].node == note->node &&
		    world->machines[i].state == MACHINE_RUNNING && !world->machines[i].left &&
		    world->machines[i].joined == pill->incarnation && !world->machines[i].acted &&
		    !is_excused(world, &world->machines[i]) &&
		    world->machines[i].lease_until.ns >= 0)
			sim_violated(&world->sim,
				     "n%u's pill to node %u expired, but its machine runs",
				     sender->node, note->node);
}

/* ---- actions ---- */

static void request_start(struct world *world, struct machine *machine,
			  const struct hb_action *action)
{
	struct hb_request *request = &machine->requests[action->disk];
	const struct hb_area *area = &world->areas[action->disk];
	int is_slot = action->kind == HB_ACTION_WRITE_SLOT;
	struct mock_fate fate;

	if (request->io.in_use)
		sim_violated(&world->sim, "n%u has two requests on disk %u", machine->node,
			     action->disk + 1);
	mock_request_drop(&request->io);
	*request = (struct hb_request){ .io = { .token = action->token,
						.deadline_ns = sim_clock_reaches(
							&machine->hardware, action->deadline) },
					.with_claims = action->kind == HB_ACTION_READ_CLAIMS,
					.incarnation = machine->core.slot.beat.head.incarnation };
	hb_handover_keep(&machine->core, action, &machine->handover);
	machine->urgents += mono_reached(machine->core.now, action->urgent_at);
	switch (action->kind) {
	case HB_ACTION_READ:
	case HB_ACTION_READ_CLAIMS:
		request->io.bytes = hb_area_bytes(area, request->with_claims);
		machine->reads++;
		break;
	case HB_ACTION_WRITE_SLOT:
		machine->joined = action->slot->beat.head.incarnation;
		machine->former = (struct hb_former){
			.incarnation = action->slot->beat.head.incarnation,
			.nonce = machine->config.nonce,
			.first = action->slot->beat.first,
			.sequence = action->slot->beat.head.sequence
		};
		request->io.is_write = 1;
		request->io.bytes = SLOT_BYTES;
		request->io.offset = disk_layout_slot_at(machine->node);
		machine->writes++;
		break;
	default:
		request->io.is_write = 1;
		request->io.bytes = area->layout.claim_bytes;
		request->io.offset = disk_layout_claim_at(&area->layout, machine->node);
		break;
	}
	fate = world->fate(world, machine, action->disk, request->io.is_write);
	mock_request_begin(&request->io, world->sim.now_ns, &fate);
	for (size_t i = 0; i < NODES_MAX && is_slot; i++)
		if (action->slot->outbox.pills[i].kind)
			machine->posted[i] = action->slot->outbox.pills[i];
	if (is_slot)
		hb_slot_out(area, action->slot, machine->words.records, 0, request->io.data);
	else if (request->io.is_write)
		hb_claim_out(area, action->claim, 0, request->io.data);
	if (world->io_in_trace)
		sim_say(&world->sim, "%s %s disk %u", called(world, machine),
			!request->io.is_write ? "reads"
			: is_slot	      ? "writes"
					      : "claims on",
			action->disk + 1);
}

static void note_take(struct world *world, struct machine *machine, const struct hb_note *note)
{
	char text[640];

	if (note->kind == HB_NOTE_PEER && note->state == HB_PEER_DEAD)
		dead_check(world, machine, note);
	if (note->kind == HB_NOTE_MAIL)
		mail_check(world, machine, note);
	if (note->kind == HB_NOTE_COPY && !world->has_copies)
		sim_violated(&world->sim, "n%u takes itself for a copy", machine->node);
	if (note->kind == HB_NOTE_ACTIVE) {
		above_check(world, machine, (uint32_t)note->value);
		machine->stored_incarnation = (uint32_t)note->value;
	}
	for (size_t i = 0; note->kind == HB_NOTE_ACTIVE && !is_excused(world, machine) &&
			   i < world->told_dead_count;
	     i++)
		if (world->told_dead[i].nonce == machine->config.nonce &&
		    world->told_dead[i].incarnation == (uint32_t)note->value)
			sim_violated(&world->sim,
				     "n%u is active by incarnation %u, held for dead before",
				     machine->node, (unsigned)note->value);
	if (note->kind == HB_NOTE_DIE ||
	    (note->kind == HB_NOTE_REFUSED && note->value == HB_REFUSED_DYING))
		machine->acted = 1;
	if (note->kind == HB_NOTE_LEFT) {
		machine->left = 1;
		machine->hardware.reset_at_ns = SIM_NEVER;
	}
	sim_say(&world->sim, "%s: %s", called(world, machine),
		hb_note_text(note, text, sizeof text));
	if (world->noted)
		world->noted(world, machine, note);
}

/* lockd renews at watchdogd with the lease that the core tells; it never takes one back. */
static void lease_take(struct machine *machine)
{
	mono_t until = hb_core_lease_until(&machine->core);

	if (until.ns <= machine->lease_until.ns)
		return;
	machine->lease_until = until;
	if (machine->config.watchdog_ms > 0 && !(machine->config.flags & SLOT_FLAG_SURVIVES))
		machine->hardware.reset_at_ns = sim_clock_reaches(
			&machine->hardware,
			mono_add_ms(until, (int64_t)machine->config.watchdog_ms +
						   machine->config.grain_ms));
}

static void core_step(struct world *world, struct machine *machine, struct hb_event *event)
{
	struct hb_out *out = malloc(sizeof *out);

	assert(out);
	event->now = sim_clock(&machine->hardware, world->sim.now_ns);
	hb_core_step(&machine->core, event, out);
	lease_take(machine);
	if (machine->core.stage < HB_STAGE_JOIN)
		machine->joined = 0; /* a join that came to nothing */
	for (size_t i = 0; i < out->count; i++)
		if (out->actions[i].kind == HB_ACTION_NOTE)
			note_take(world, machine, &out->actions[i].note);
		else
			request_start(world, machine, &out->actions[i]);
	owners_check(world);
	free(out);
	/* Whoever acts on a pill is reset by it. */
	if (machine->acted && machine->state == MACHINE_RUNNING && machine->config.watchdog_ms > 0)
		machine_reset(world, machine);
}

void machine_event(struct world *world, struct machine *machine, struct hb_event *event)
{
	if (machine->state == MACHINE_RUNNING)
		core_step(world, machine, event);
}

/* ---- the life of a machine ---- */

static void process_begin(struct world *world, struct machine *machine)
{
	struct err err;
	int rc;

	machine->config = world->config;
	machine->config.node = machine->node;
	snprintf(machine->config.name, sizeof machine->config.name, "n%u-%u", machine->node,
		 machine->machine_id);
	memset(machine->config.machine, machine->machine_id, MACHINE_ID_BYTES);
	memset(machine->config.boot, (int)machine->boots, MACHINE_ID_BYTES);
	machine->config.boot[0] = machine->machine_id;
	machine->config.nonce = world->nonces++;
	machine->config.former = machine->former;
	machine->config.handover = machine->handover;
	machine->config.remembered_since = machine->remembered_since;
	machine->config.incarnation = machine->stored_incarnation + 1;
	machine->state = MACHINE_RUNNING;
	machine->hardware.paused_until_ns = 0;
	machine->hardware.reset_at_ns = SIM_NEVER;
	machine->lease_until = (mono_t){ -1 };
	machine->acted = machine->left = 0;
	machine->joined = 0;
	rc = hb_core_init(&machine->core, &machine->config,
			  sim_clock(&machine->hardware, world->sim.now_ns), &err);
	if (rc)
		sim_violated(&world->sim, "init: %s", err.text);
}

void machine_start(struct world *world, struct machine *machine)
{
	assert(machine->state == MACHINE_OFF);
	machine->boots++;
	machine->former = (struct hb_former){ 0 };
	machine->handover = (struct hb_handover){ 0 };
	machine->remembered_since = (mono_t){ 0 };
	process_begin(world, machine);
}

void machine_restart(struct world *world, struct machine *machine)
{
	assert(machine->state == MACHINE_KILLED);
	process_begin(world, machine);
}

static void ghost_lands(struct sim *sim, struct sim_event *event)
{
	struct ghost *ghost = (struct ghost *)event;
	struct world *world = (struct world *)sim;

	mock_request_land(&ghost->request.io, &world->media[ghost->disk], sim->now_ns);
	mock_request_drop(&ghost->request.io);
}

/* What is on its way lands within the drain, whole or in part, or not at all. */
static void process_end(struct world *world, struct machine *machine)
{
	int64_t latest_ns = world->sim.now_ns + world->drain_ms * MONO_NS_PER_MS;

	for (unsigned d = 0; d < world->disks; d++) {
		struct hb_request *request = &machine->requests[d];
		struct ghost *ghost;

		if (!request->io.is_write || mock_request_lands(&request->io) == SIM_NEVER) {
			mock_request_drop(&request->io);
			continue;
		}
		request->io.lands_ns = sim_earlier(request->io.lands_ns, latest_ns);
		if (request->io.token % 3 == 0)
			request->io.fault.torn_sectors = (int)(request->io.token % 8);
		ghost = sim_at(&world->sim, request->io.lands_ns, ghost_lands, sizeof *ghost);
		ghost->node = machine->node;
		ghost->disk = d;
		ghost->had_lease = machine->lease_until.ns >= 0 &&
				   machine->joined == request->incarnation &&
				   !is_excused(world, machine);
		ghost->request = *request;
		*request = (struct hb_request){ 0 };
	}
}

void machine_kill(struct world *world, struct machine *machine)
{
	if (machine->state != MACHINE_RUNNING)
		return;
	process_end(world, machine);
	machine->state = MACHINE_KILLED;
	sim_say(&world->sim, "%s is killed", called(world, machine));
}

void machine_reset(struct world *world, struct machine *machine)
{
	if (machine->state == MACHINE_OFF)
		return;
	process_end(world, machine);
	machine->state = MACHINE_OFF;
	machine->hardware.reset_at_ns = SIM_NEVER;
	sim_say(&world->sim, "%s is reset", called(world, machine));
}

void machine_install(struct world *world, struct machine *machine)
{
	machine_reset(world, machine);
	machine->stored_incarnation = 0;
}

void machine_pause(struct world *world, struct machine *machine, int64_t ms)
{
	sim_pause(&world->sim, &machine->hardware, ms * MONO_NS_PER_MS);
}

/* What it was told, and will be, by its clock comes so much later. */
void machine_freeze(struct world *world, struct machine *machine, int64_t ms)
{
	if (machine->state != MACHINE_RUNNING || !sim_is_awake(&world->sim, &machine->hardware))
		return;
	sim_say(&world->sim, "%s stands still for %" PRId64 " ms, and its clock",
		called(world, machine), ms);
	sim_freeze(&world->sim, &machine->hardware, ms * MONO_NS_PER_MS);
	machine->excused_until_ns = machine->hardware.paused_until_ns + EXCUSE_MS * MONO_NS_PER_MS;
	for (unsigned d = 0; d < world->disks; d++) {
		machine->requests[d].io.submitted_ns += ms * MONO_NS_PER_MS;
		machine->requests[d].io.deadline_ns += ms * MONO_NS_PER_MS;
	}
}

void machine_copy(struct world *world, const struct machine *machine, struct machine *copy)
{
	assert(copy->state == MACHINE_OFF && copy->node == machine->node);
	for (unsigned d = 0; d < world->disks; d++)
		assert(!machine->requests[d].io.in_use);
	*copy = *machine;
	memset(copy->requests, 0, sizeof copy->requests);
	world->has_copies = 1;
	copy->excused_until_ns = world->sim.now_ns + EXCUSE_MS * MONO_NS_PER_MS;
	sim_say(&world->sim, "a copy is made of node %u", machine->node);
}

/* ---- time ---- */

static void request_answer(struct world *world, struct machine *machine, unsigned d)
{
	static struct hb_view view;
	struct hb_request *request = &machine->requests[d];
	enum mock_answer answer = mock_request_answer(&request->io, world->sim.now_ns);
	struct hb_event event = { .kind = answer == MOCK_ENDED_LATE ? HB_EVENT_LATE
					  : request->io.is_write    ? HB_EVENT_WRITE_DONE
								    : HB_EVENT_READ_DONE,
				  .disk = d,
				  .token = request->io.token,
				  .rc = answer == MOCK_TIMED_OUT ? RC_TIMEOUT : request->io.rc,
				  .outstanding = answer == MOCK_TIMED_OUT,
				  .submitted_at = sim_clock(&machine->hardware,
							    request->io.submitted_ns),
				  .ended_at = sim_clock(&machine->hardware, world->sim.now_ns) };

	if (answer == MOCK_NO_ANSWER)
		return;
	if (event.kind == HB_EVENT_READ_DONE && event.rc == 0) {
		hb_view_in(&world->areas[d], request->io.data, machine->node, request->with_claims,
			   &view);
		event.view = &view;
	}
	if (answer != MOCK_TIMED_OUT)
		mock_request_drop(&request->io);
	core_step(world, machine, &event);
}

/* Everything that is due now, to one machine. */
static void machine_turn(struct world *world, struct machine *machine)
{
	struct hb_event tick = { .kind = HB_EVENT_TICK };

	for (unsigned d = 0; d < world->disks && machine->state == MACHINE_RUNNING; d++)
		request_answer(world, machine, d);
	if (machine->state == MACHINE_RUNNING &&
	    sim_clock_reaches(&machine->hardware, hb_core_deadline(&machine->core)) <=
		    world->sim.now_ns)
		core_step(world, machine, &tick);
}

static int64_t machine_next(const struct world *world, const struct machine *machine)
{
	int64_t next = machine->state == MACHINE_OFF ? SIM_NEVER : machine->hardware.reset_at_ns;
	int64_t turn = SIM_NEVER;

	for (unsigned d = 0; d < world->disks; d++) {
		next = sim_earlier(next, mock_request_lands(&machine->requests[d].io));
		turn = sim_earlier(turn, mock_request_answers(&machine->requests[d].io));
	}
	if (machine->state != MACHINE_RUNNING)
		return next;
	turn = sim_earlier(turn,
			   sim_clock_reaches(&machine->hardware, hb_core_deadline(&machine->core)));
	if (turn < machine->hardware.paused_until_ns)
		turn = machine->hardware.paused_until_ns;
	return sim_earlier(next, turn);
}

static int64_t world_next(const struct world *world)
{
	int64_t next = sim_next(&world->sim);

	for (size_t i = 0; i < world->machines_count; i++)
		next = sim_earlier(next, machine_next(world, &world->machines[i]));
	return next;
}

static void world_moment(struct world *world)
{
	int64_t now_ns = world->sim.now_ns;

	for (size_t i = 0; i < world->machines_count; i++)
		for (unsigned d = 0; d < world->disks; d++)
			mock_request_land(&world->machines[i].requests[d].io, &world->media[d],
					  now_ns);
	for (size_t i = 0; i < world->machines_count; i++) {
		struct machine *machine = &world->machines[i];

		if (machine->state != MACHINE_OFF && machine->hardware.reset_at_ns <= now_ns)
			machine_reset(world, machine);
		if (machine->state == MACHINE_RUNNING &&
		    sim_is_awake(&world->sim, &machine->hardware))
			machine_turn(world, machine);
	}
}

void hb_world_run(struct world *world, int64_t until_ms)
{
	int64_t next, until_ns = until_ms * MONO_NS_PER_MS;
	uint64_t moments = 0;

	while ((next = world_next(world)) <= until_ns && !world->sim.violation[0]) {
		moments = next > world->sim.now_ns ? 0 : moments + 1;
		if (moments > 100000)
			sim_violated(&world->sim, "time stands still");
		sim_go(&world->sim, next);
		world_moment(world);
	}
	sim_go(&world->sim, until_ns);
}
