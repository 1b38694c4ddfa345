/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * hb_io.c - runs the heartbeat's core; see hb_io.h.
 */
#include "diskhb/hb_io.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "host/boot_timer.h"
#include "host/clock.h"

/* Where tokens carry a number of the heartbeat that asked; below is the core's own count. */
#define GENERATION_ONE (UINT64_C(1) << 44)
#define GENERATION_MASK (UINT64_C(0x7fff) << 44)
static_assert((GENERATION_MASK & ~HB_IO_TOKEN_MASK) == 0 && !(GENERATION_MASK & HB_IO_TOKEN_BIT),
	      "the other bits are others'");

struct hb_io {
	struct boot_timer timer;
	struct hb_core core;
	struct hb_io_disk disks[DISKS_MAX];
	uint64_t generation;	     /* in the tokens: late answers may come from before this one */
	int reads_claims[DISKS_MAX]; /* the read under way */
	int is_write[DISKS_MAX];
	/* Requests that were refused at once: their answer waits for the end of the step. */
	int refused_rc[DISKS_MAX];
	uint64_t refused_token[DISKS_MAX];
	struct words *words;
	struct hb_former *last;
	struct hb_handover *handover; /* NULL: none */
	struct witness *witness;      /* NULL: none */
	hb_io_noted *noted;
	void *context;
	int stepping;
	struct hb_view view;
	struct hb_out out;
	uint8_t bytes[SLOT_BYTES]; /* of a write */
};

static uint64_t wall_s(void)
{
	time_t now = time(NULL);

	return now > 0 ? (uint64_t)now : 0;
}

void hb_io_say(struct words *words, const char *text)
{
	words_add(words, wall_s(), (uint64_t)(clock_now().ns / MONO_NS_PER_MS), text);
}

/* ---- requests ---- */

/* Before it is handed to the disk: what may have been written was known. */
static void last_keep(struct hb_io *io, const struct hb_slot *slot)
{
	if (io->last)
		*io->last = (struct hb_former){ .incarnation = slot->beat.head.incarnation,
						.nonce = io->core.config.nonce,
						.first = slot->beat.first,
						.sequence = slot->beat.head.sequence };
}

static void request_submit(struct hb_io *io, const struct hb_action *action)
{
	const struct hb_io_disk *disk = &io->disks[action->disk];
	const struct disk_layout *layout;
	struct disk_request request = { .token = action->token | io->generation | HB_IO_TOKEN_BIT,
					.urgent_at = action->urgent_at,
					.deadline = action->deadline };
	struct hb_slot slot;
	struct err err;

	io->is_write[action->disk] = action->kind == HB_ACTION_WRITE_SLOT ||
				     action->kind == HB_ACTION_WRITE_CLAIM;
	io->refused_token[action->disk] = action->token;
	if (!disk->disk) {
		io->refused_rc[action->disk] = RC_UNREACHABLE;
		return;
	}
	layout = &disk->area->layout;
	if (io->handover)
		hb_handover_keep(&io->core, action, io->handover);
	switch (action->kind) {
	case HB_ACTION_READ:
	case HB_ACTION_READ_CLAIMS:
		io->reads_claims[action->disk] = action->kind == HB_ACTION_READ_CLAIMS;
		request.op = DISK_READ;
		request.bytes = hb_area_bytes(disk->area, io->reads_claims[action->disk]);
		break;
	case HB_ACTION_WRITE_SLOT:
		io->words->unwritten = io->words->next_line;
		last_keep(io, action->slot);
		slot = *action->slot;
		if (io->witness)
			witness_tell(io->witness, &slot.beat);
		hb_slot_out(disk->area, &slot, io->words->records, wall_s(), io->bytes);
		request.op = DISK_WRITE;
		request.sector = disk_layout_slot_at(io->core.config.node) / layout->sector_bytes;
		request.bytes = SLOT_BYTES;
		request.data = io->bytes;
		break;
	default:
		hb_claim_out(disk->area, action->claim, wall_s(), io->bytes);
		request.op = DISK_WRITE;
		request.sector = disk_layout_claim_at(layout, io->core.config.node) /
				 layout->sector_bytes;
		request.bytes = layout->claim_bytes;
		request.data = io->bytes;
		break;
	}
	io->refused_rc[action->disk] = disk_submit(disk->disk, &request, &err);
}

/* The peers that are alive, or that we have not watched for long enough to doubt it. */
static uint64_t peers_awaited(const struct hb_core *core)
{
	uint64_t awaited = 0;

	for (uint16_t node = 1; node <= core->config.nodes_max; node++) {
		const struct hb_peer *peer = hb_core_peer(core, node);

		if ((peer->state == HB_PEER_ALIVE || peer->state == HB_PEER_SUSPECT) &&
		    !(peer->last.flags & SLOT_FLAG_LINK_TEST) &&
		    mono_before(core->now,
				mono_add_ms(peer->changed_at, core->config.member_timeout_ms)))
			awaited |= UINT64_C(1) << (node - 1);
	}
	return awaited;
}

static void step_once(struct hb_io *io, struct hb_event *event)
{
	char text[WORDS_LINE_MAX];

	event->now = clock_now();
	hb_core_step(&io->core, event, &io->out);
	/* Said first: the slot that is written now shall have it, for it may be the last one. */
	for (size_t i = 0; i < io->out.count; i++)
		if (io->out.actions[i].kind == HB_ACTION_NOTE)
			hb_io_say(io->words,
				  hb_note_text(&io->out.actions[i].note, text, sizeof text));
	for (size_t i = 0; i < io->out.count; i++)
		if (io->out.actions[i].kind != HB_ACTION_NOTE)
			request_submit(io, &io->out.actions[i]);
	for (size_t i = 0; i < io->out.count; i++)
		if (io->out.actions[i].kind == HB_ACTION_NOTE)
			io->noted(&io->out.actions[i].note, io->context);
}

static void step(struct hb_io *io, struct hb_event *event)
{
	assert(!io->stepping);
	io->stepping = 1;
	step_once(io, event);
	for (unsigned d = 0; d < io->core.config.disks; d++)
		while (io->refused_rc[d]) {
			mono_t now = clock_now();
			struct hb_event refused = {
				.kind = io->is_write[d] ? HB_EVENT_WRITE_DONE : HB_EVENT_READ_DONE,
				.disk = d,
				.token = io->refused_token[d],
				.rc = io->refused_rc[d],
				.submitted_at = now,
				.ended_at = now,
			};

			io->refused_rc[d] = 0;
			step_once(io, &refused);
		}
	io->stepping = 0;
	boot_timer_set(&io->timer, hb_core_deadline(&io->core));
}

void hb_io_event(struct hb_io *io, struct hb_event *event)
{
	step(io, event);
}

/* Keep what former incarnations have said. */
static void words_look(struct hb_io *io, unsigned d, const uint8_t *bytes)
{
	struct words found;

	if (io->core.stage > HB_STAGE_CHECK || io->core.config.observer)
		return;
	words_take(&found, io->disks[d].area, bytes + disk_layout_slot_at(io->core.config.node),
		   io->core.config.node);
	words_follow(io->words, &found);
}

int hb_io_answer(struct hb_io *io, unsigned d, const struct disk_answer *answer)
{
	struct hb_event event = { .disk = d,
				  .token = answer->token & (GENERATION_ONE - 1),
				  .rc = answer->rc,
				  .outstanding = answer->is_outstanding,
				  .submitted_at = answer->submitted_at,
				  .ended_at = answer->ended_at };

	if (!(answer->token & HB_IO_TOKEN_BIT))
		return 0;
	if ((answer->token & GENERATION_MASK) != io->generation)
		return 1;
	if (answer->kind == DISK_LATE) {
		event.kind = HB_EVENT_LATE;
	} else if (answer->op == DISK_WRITE) {
		event.kind = HB_EVENT_WRITE_DONE;
	} else {
		event.kind = HB_EVENT_READ_DONE;
		if (answer->rc == 0) {
			assert(answer->bytes ==
			       hb_area_bytes(io->disks[d].area, io->reads_claims[d]));
			hb_view_in(io->disks[d].area, answer->data, io->core.config.node,
				   io->reads_claims[d], &io->view);
			words_look(io, d, answer->data);
			event.view = &io->view;
		}
	}
	if (io->witness && event.view)
		witness_read(io->witness, d, event.view, answer->submitted_at);
	step(io, &event);
	/* After reads alone: that we cannot read does not make anybody silent. */
	if (io->witness && event.view && io->disks[d].area->seal.is_keyed)
		io->witness->awaited = peers_awaited(&io->core);
	return 1;
}

static void timer_fired(struct boot_timer *timer)
{
	struct hb_event tick = { .kind = HB_EVENT_TICK };

	step(timer->data, &tick);
}

/* ---- creating and freeing ---- */

void hb_io_disk_set(struct hb_io *io, unsigned d, const struct hb_io_disk *disk)
{
	assert(d < io->core.config.disks && !io->stepping);
	io->disks[d] = *disk;
}

void hb_io_watchdog_set(struct hb_io *io, uint32_t watchdog_ms, uint32_t grain_ms)
{
	struct hb_event event = { .kind = HB_EVENT_WATCHDOG,
				  .watchdog_ms = watchdog_ms,
				  .grain_ms = grain_ms };

	step(io, &event);
}

void hb_io_handover_set(struct hb_io *io, struct hb_handover *handover)
{
	io->handover = handover;
}

void hb_io_witness_set(struct hb_io *io, struct witness *witness)
{
	io->witness = witness;
}

const struct hb_core *hb_io_core(const struct hb_io *io)
{
	return &io->core;
}

int hb_io_create(uv_loop_t *loop, const struct hb_config *config, const struct hb_io_disk *disks,
		 struct hb_former *last, struct words *words, hb_io_noted *noted, void *context,
		 struct hb_io **io, struct err *err)
{
	static uint64_t generations;
	struct hb_io *made = calloc(1, sizeof *made);
	int rc;

	if (!made)
		return err_set(err, RC_INTERNAL, NULL, "no memory");
	memcpy(made->disks, disks, config->disks * sizeof disks[0]);
	made->last = last;
	made->noted = noted;
	made->context = context;
	generations += GENERATION_ONE;
	made->generation = generations & GENERATION_MASK;
	made->words = words;
	rc = hb_core_init(&made->core, config, clock_now(), err);
	if (rc == 0 && boot_timer_init(&made->timer, loop, timer_fired, made))
		rc = err_set(err, RC_INTERNAL, NULL, "no timer");
	if (rc) {
		free(made);
		return rc;
	}
	boot_timer_set(&made->timer, hb_core_deadline(&made->core));
	*io = made;
	return 0;
}

static void timer_closed(struct boot_timer *timer)
{
	free(timer->data);
}

void hb_io_free(struct hb_io *io)
{
	boot_timer_close(&io->timer, timer_closed);
}
