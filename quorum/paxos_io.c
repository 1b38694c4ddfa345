/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * paxos_io.c - one sequence of decisions on real disks; see paxos_io.h.
 */
#include "quorum/paxos_io.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/crc32c.h"
#include "host/boot_timer.h"
#include "host/clock.h"

enum {
	RETRY_SHARE = 10, /* of io_timeout_ms: the pause after a failure */
	RETRY_MIN_MS = 5,
	RETRY_MAX_MS = 100,
	SECTOR_MAX_BYTES = 4096,
	CONFIRM_POLL_MS = 10,
};

#define TOKEN_MASK ((UINT64_C(1) << PAXOS_IO_TOKEN_BITS) - 1)

#define DAMAGE_NEXT "see DAMAGE in holdfast-disk(8)"

/* Bytes that are no block, and since when a disk shows them. */
struct damage {
	uint32_t print;
	mono_t since; /* ns 0: none */
};

struct paxos_io {
	struct boot_timer timer;
	struct paxos_io_setup setup;
	struct paxos_core core;
	struct paxos_disk core_disks[DISKS_MAX];
	uint64_t tokens[DISKS_MAX]; /* the core's, of the request under way */
	int is_write[DISKS_MAX];
	/* Requests that were refused at once: their answer comes with the next turn of the loop. */
	int refused_rc[DISKS_MAX];
	paxos_io_done *done;
	void *done_context;
	int has_answer;	   /* in core.answer: it has yet to be given */
	mono_t answer_at;  /* not before */
	unsigned sequence; /* as the witness counts them */
	uint64_t known;	   /* the witness's epoch when the operation began */
	struct damage damage[DISKS_MAX][NODES_MAX];
	mono_t foreign_at[DISKS_MAX]; /* see witness_may_write() */
	int is_damaged[DISKS_MAX];    /* by the last read */
	mono_t began_at;
	struct paxos_io_cost cost, answer_cost; /* so far; up to the answer */
};

/* ---- requests ---- */

static struct record_want block_of(const struct paxos_io *io, const struct hb_area *area,
				   uint16_t node)
{
	const struct disk_layout *layout = &area->layout;

	return (struct record_want){
		.node = node,
		.cluster = area->super.head.cluster,
		.seal = &area->seal,
		.offset = io->setup.lock == PAXOS_IO_CLUSTER
				  ? disk_layout_arbiter_at(layout, node)
				  : disk_layout_lock_at(layout, (uint16_t)io->setup.lock, node),
	};
}

/* The core counts from 1; an answer to an earlier core must not be taken for its own. */
static uint64_t token_of(const struct paxos_io *io, uint64_t token)
{
	return io->setup.token | ((token + io->setup.seed) & TOKEN_MASK);
}

/* 0, or why it was not handed to the disk. */
static int request_send(struct paxos_io *io, const struct paxos_action *action)
{
	const struct hb_area *area = io->setup.areas[action->disk];
	static uint8_t sector[SECTOR_MAX_BYTES];
	struct disk_request request = {
		.token = token_of(io, action->token),
		.deadline = action->deadline,
	};
	struct err err = { 0 };
	struct record_want first;

	if (!area)
		return RC_UNREACHABLE;
	first = block_of(io, area, action->kind == PAXOS_ACTION_WRITE ? io->setup.node : 1);
	if (action->kind == PAXOS_ACTION_WRITE) {
		if (!witness_may_write(io->setup.witness, action->disk,
				       io->foreign_at[action->disk]))
			return RC_PROTOCOL;
		memset(sector, 0, sizeof sector);
		paxos_block_out(sector, action->block, &first);
		request.op = DISK_WRITE;
		request.bytes = area->layout.arbiter_bytes;
		request.data = sector;
		io->cost.writes++;
		io->setup.witness->sequences[io->sequence].was_written = 1;
	} else {
		request.op = DISK_READ;
		request.bytes = area->layout.nodes_max * area->layout.arbiter_bytes;
		io->cost.reads++;
	}
	request.sector = first.offset / area->layout.sector_bytes;
	return io->setup.submit(action->disk, &request, io->setup.context, &err);
}

/* The timer rings when the core wants it, or at once when something waits for the next turn. */
static void timer_set(struct paxos_io *io)
{
	mono_t next = paxos_core_deadline(&io->core);

	for (unsigned d = 0; d < io->setup.disks; d++)
		if (io->refused_rc[d])
			next = io->core.now;
	if (io->has_answer)
		next = mono_min(next, io->answer_at);
	boot_timer_set(&io->timer, next);
}

/* One event into the core, and out what it wants. */
static void step(struct paxos_io *io, struct paxos_event *event)
{
	struct paxos_out out;

	event->now = clock_now();
	paxos_core_step(&io->core, event, &out);
	for (size_t i = 0; i < out.count; i++) {
		const struct paxos_action *action = &out.actions[i];

		if (action->kind == PAXOS_ACTION_DONE) {
			io->has_answer = 1;
			io->answer_at = event->now;
			io->answer_cost = io->cost;
			continue;
		}
		io->tokens[action->disk] = action->token;
		io->is_write[action->disk] = action->kind == PAXOS_ACTION_WRITE;
		io->refused_rc[action->disk] = request_send(io, action);
	}
	timer_set(io);
}

/* Hold what the disks say against what the nodes remember: rules 3 to 5 of witness_core.h. */
static void answer_check(struct paxos_io *io, struct paxos_answer *answer)
{
	struct witness *witness = io->setup.witness;
	const struct paxos_value *value = &answer->value;
	const int is_grant = answer->outcome == PAXOS_GRANTED;
	struct paxos_answer refusal = { .outcome = PAXOS_UNKNOWN };

	if (answer->why != PAXOS_WHY_NONE)
		return;
	if (value->node)
		witness_learn(witness, io->sequence,
			      witness_mark(answer->epoch, value->node, value->data, value->bytes));
	refusal.epoch = witness_epoch(witness, io->sequence);
	if (witness->sequences[io->sequence].has_conflict)
		refusal.why = PAXOS_WHY_CONFLICT;
	else if (is_grant && answer->epoch < refusal.epoch)
		refusal.why = PAXOS_WHY_PASSED;
	else if (answer->outcome != PAXOS_LOST && answer->epoch < io->known)
		refusal.why = PAXOS_WHY_FORGOTTEN;
	else if (is_grant)
		refusal.node = witness_grant(witness, io->sequence);
	if (refusal.node)
		refusal.why = PAXOS_WHY_UNCONFIRMED;
	if (refusal.why != PAXOS_WHY_NONE)
		*answer = refusal;
}

/* Last in whatever the loop has called: done() may ask anew, and may free `io`. */
static void answer_give(struct paxos_io *io)
{
	struct paxos_answer answer;
	struct paxos_io_cost cost;

	if (!io->has_answer)
		return;
	answer = io->core.answer;
	answer_check(io, &answer);
	io->has_answer = answer.why == PAXOS_WHY_UNCONFIRMED &&
			 mono_before(io->core.now, io->core.deadline);
	io->setup.witness->has_waited |= io->has_answer;
	io->answer_at = mono_add_ms(io->core.now, CONFIRM_POLL_MS);
	cost = io->answer_cost;
	cost.took_ns = io->core.now.ns - io->began_at.ns;
	timer_set(io);
	if (!io->has_answer)
		io->done(&answer, &cost, io->done_context);
}

static void fired(struct boot_timer *timer)
{
	struct paxos_io *io = timer->data;
	struct paxos_event event = { .kind = PAXOS_EVENT_TICK };

	for (unsigned d = 0; d < io->setup.disks; d++)
		if (io->refused_rc[d]) {
			event.kind = io->is_write[d] ? PAXOS_EVENT_WRITE_DONE
						     : PAXOS_EVENT_READ_DONE;
			event.disk = d;
			event.token = io->tokens[d];
			event.rc = io->refused_rc[d];
			io->refused_rc[d] = 0;
			break; /* if there is more, the timer rings again */
		}
	step(io, &event);
	answer_give(io);
}

/* `disk init` writes every block, so zeros are damage too. But damage hides nothing where it was there before
 * the node ever joined: then the block counts as empty. */
static void block_take(struct paxos_io *io, unsigned d, const uint8_t *bytes,
		       const struct record_want *want, struct paxos_block *block)
{
	const enum record_verdict verdict = paxos_block_in(bytes, want, block);
	struct damage *damage = &io->damage[d][want->node - 1];
	uint32_t print;

	if (verdict == RECORD_OK || verdict == RECORD_NEWER)
		return;
	print = crc32c(bytes, RECORD_CRC_AT);
	if (damage->since.ns == 0 || damage->print != print)
		*damage = (struct damage){ print, clock_now() };
	if (witness_is_unused(io->setup.witness, want->node, damage->since))
		block->head.verdict = RECORD_EMPTY;
	else if (verdict == RECORD_EMPTY)
		block->head.verdict = RECORD_FOREIGN;
}

void paxos_io_answered(struct paxos_io *io, unsigned d, const struct disk_answer *answer)
{
	static struct paxos_block blocks[NODES_MAX];
	const struct hb_area *area = io->setup.areas[d];
	struct paxos_event event = {
		.kind = answer->kind == DISK_LATE  ? PAXOS_EVENT_LATE
			: answer->op == DISK_WRITE ? PAXOS_EVENT_WRITE_DONE
						   : PAXOS_EVENT_READ_DONE,
		.disk = d,
		.token = io->tokens[d],
		.rc = answer->rc,
		.outstanding = answer->is_outstanding,
		.blocks = blocks,
	};

	if (answer->token != token_of(io, io->tokens[d]))
		return;
	if (event.kind == PAXOS_EVENT_READ_DONE && event.rc == 0) {
		int is_ours = 0;

		io->is_damaged[d] = 0;
		for (uint16_t n = 1; n <= area->layout.nodes_max; n++) {
			const uint32_t at = (n - 1u) * area->layout.arbiter_bytes;
			const struct record_want want = block_of(io, area, n);

			assert(at + RECORD_BYTES <= answer->bytes);
			block_take(io, d, answer->data + at, &want, &blocks[n - 1]);
			is_ours |= blocks[n - 1].head.verdict == RECORD_OK;
			io->is_damaged[d] |= blocks[n - 1].head.verdict > RECORD_OK;
		}
		if (!is_ours)
			io->foreign_at[d] = clock_now();
	}
	step(io, &event);
	answer_give(io);
}

/* ---- operations ---- */

static int begin(struct paxos_io *io, paxos_io_done *done, void *context, struct err *err)
{
	if (paxos_core_is_busy(&io->core) || io->has_answer)
		return err_set(err, RC_BUSY, "try again when it is done",
			       "a decision is already being waited for");
	io->done = done;
	io->done_context = context;
	io->began_at = clock_now();
	io->known = witness_epoch(io->setup.witness, io->sequence);
	io->cost = (struct paxos_io_cost){ 0 };
	return 0;
}

int paxos_io_claim(struct paxos_io *io, uint64_t epoch, const void *value, size_t bytes,
		   mono_t deadline, paxos_io_done *done, void *context, struct err *err)
{
	struct paxos_event event = { .kind = PAXOS_EVENT_CLAIM,
				     .epoch = epoch,
				     .data = value,
				     .bytes = (uint16_t)bytes,
				     .deadline = deadline };
	int rc;

	if (epoch == 0 || bytes < 1 || bytes > PAXOS_VALUE_MAX)
		return err_set(err, RC_CONFIG, "epochs count from 1",
			       "epoch %" PRIu64 " with a value of %zu bytes cannot be claimed",
			       epoch, bytes);
	rc = begin(io, done, context, err);
	event.known = io->known;
	if (rc == 0)
		step(io, &event);
	return rc;
}

int paxos_io_look(struct paxos_io *io, mono_t deadline, paxos_io_done *done, void *context,
		  struct err *err)
{
	struct paxos_event event = { .kind = PAXOS_EVENT_LOOK, .deadline = deadline };
	int rc = begin(io, done, context, err);

	if (rc == 0)
		step(io, &event);
	return rc;
}

void paxos_io_prepare(struct paxos_io *io, uint64_t epoch)
{
	struct paxos_event event = { .kind = PAXOS_EVENT_PREPARE, .epoch = epoch };

	step(io, &event);
}

int paxos_io_is_idle(const struct paxos_io *io)
{
	return !io->has_answer && !paxos_core_is_busy(&io->core) &&
	       !paxos_core_is_waiting(&io->core);
}

int paxos_io_is_damaged(const struct paxos_io *io, unsigned disk)
{
	return io->is_damaged[disk];
}

void paxos_io_area(struct paxos_io *io, unsigned disk, const struct hb_area *area)
{
	io->setup.areas[disk] = area;
}

/* ---- why ---- */

int paxos_io_error(const struct paxos_answer *answer, const char *what, struct err *err)
{
	const char *text = paxos_why_text(answer->why);
	unsigned disk = answer->disk + 1;

	switch (answer->why) {
	case PAXOS_WHY_DISKS:
		return err_set(err, answer->rc ? answer->rc : RC_TIMEOUT,
			       "look at the disks with holdfast disk doctor",
			       "%s: %s in time (disk %u: %s)", what, text, disk,
			       rc_word(answer->rc ? answer->rc : RC_TIMEOUT));
	case PAXOS_WHY_DAMAGED:
	case PAXOS_WHY_NEWER:
	case PAXOS_WHY_FORGED:
		return err_set(err, RC_PROTOCOL,
			       answer->why == PAXOS_WHY_NEWER ? "use the version of the other nodes"
			       : answer->why == PAXOS_WHY_FORGED
				       ? "find out who writes to this disk, and " DAMAGE_NEXT
				       : DAMAGE_NEXT,
			       "%s: disk %u: %s, that of node %u", what, disk, text, answer->node);
	case PAXOS_WHY_LIES:
		return err_set(err, RC_PROTOCOL, "replace the disk, or what caches its writes",
			       "%s: disk %u: %s", what, disk, text);
	case PAXOS_WHY_FORGOTTEN:
	case PAXOS_WHY_CONFLICT:
		return err_set(err, RC_PROTOCOL, "old blocks were put back: " DAMAGE_NEXT, "%s: %s",
			       what, text);
	case PAXOS_WHY_UNCONFIRMED:
		return err_set(err, RC_TIMEOUT, "make the same claim again", "%s: %s (node %u)",
			       what, text, answer->node);
	case PAXOS_WHY_COLLISIONS:
		return err_set(err, RC_BUSY, "try again", "%s: %s", what, text);
	case PAXOS_WHY_PASSED:
		return err_set(err, RC_STATE, "read the record, and claim the epoch after it",
			       "%s: %s (%" PRIu64 ")", what, text, answer->epoch);
	case PAXOS_WHY_DUPLICATE:
		return err_set(err, RC_STATE, "give each node a number of its own", "%s: %s", what,
			       text);
	default:
		return err_set(err, RC_INTERNAL, "stop the cluster, and report it", "%s: %s", what,
			       text);
	}
}

/* ---- creating and freeing ---- */

int paxos_io_create(const struct paxos_io_setup *setup, struct paxos_io **io, struct err *err)
{
	struct paxos_config config = {
		.node = setup->node,
		.disks = setup->disks,
		.incarnation = setup->incarnation,
		.nonce = setup->nonce,
		.io_timeout_ms = setup->io_timeout_ms,
		.retry_ms = setup->io_timeout_ms / RETRY_SHARE,
		.seed = setup->seed,
		.owns_next = setup->owns_next,
	};
	struct paxos_io *made;

	if (config.retry_ms < RETRY_MIN_MS)
		config.retry_ms = RETRY_MIN_MS;
	if (config.retry_ms > RETRY_MAX_MS)
		config.retry_ms = RETRY_MAX_MS;
	for (unsigned d = 0; d < setup->disks; d++)
		if (setup->areas[d])
			config.nodes_max = setup->areas[d]->layout.nodes_max;
	if (config.nodes_max == 0)
		return err_set(err, RC_UNREACHABLE, "look at the paths", "no disk was ever there");
	made = calloc(1, sizeof *made);
	if (!made)
		return err_set(err, RC_INTERNAL, NULL, "no memory");
	made->setup = *setup;
	made->sequence = (unsigned)(setup->lock - PAXOS_IO_CLUSTER);
	config.is_new = setup->incarnation == 1 &&
			!setup->witness->sequences[made->sequence].was_written;
	paxos_core_init(&made->core, &config, made->core_disks);
	if (boot_timer_init(&made->timer, setup->loop, fired, made) != 0) {
		free(made);
		return err_set(err, RC_INTERNAL, NULL, "no timer can be had");
	}
	*io = made;
	return 0;
}

static void timer_closed(struct boot_timer *timer)
{
	free(timer->data);
}

void paxos_io_free(struct paxos_io *io)
{
	if (io)
		boot_timer_close(&io->timer, timer_closed);
}
