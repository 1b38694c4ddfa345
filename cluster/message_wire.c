/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * message_wire.c - the bytes of a message; see message_wire.h.
 */
#include "cluster/message_wire.h"

#include "base/rc.h"

enum {
	FLAG_KNOWS_RECEIVER = 1,
	FLAG_WANTS_REPLY = 2,
	FLAG_PROPOSING = 4,
	FLAG_TRUSTED = 8,
	FLAG_SLOW = 16,
	FLAG_QUORATE = 32,
	FLAG_DECIDING = 64,
	FLAG_OLD_CONFIG = 128,
	STATE_BY_HAND = 64,
	STATE_NEEDS_ERA = 128,
	PARTS_OF_STORE = MESSAGE_REQUEST | MESSAGE_ANSWER,
	PARTS_ALL = MESSAGE_VIEW | PARTS_OF_STORE | MESSAGE_CHUNK,
	CHUNK_HEAD_BYTES = 32,
};

static_assert(MESSAGE_HEARTBEAT_BYTES + VIEW_BYTES + CHUNK_HEAD_BYTES + LOG_CHUNK_MAX <=
		      MESSAGE_BYTES_MAX,
	      "a chunk fits");

static int heartbeat_in(struct bytes_in *in, struct message *message)
{
	struct message_head *head = &message->head;
	struct report *report = &message->report;
	unsigned flags = bytes_get8(in), state = bytes_get8(in);

	message->parts = bytes_get8(in);
	report->needs_era = !!(state & STATE_NEEDS_ERA);
	report->runs_by_hand = !!(state & STATE_BY_HAND);
	state &= ~(unsigned)(STATE_NEEDS_ERA | STATE_BY_HAND);
	if (state > NODE_EVICTED || message->parts & ~PARTS_ALL)
		return RC_PROTOCOL;
	head->knows_receiver = !!(flags & FLAG_KNOWS_RECEIVER);
	head->wants_reply = !!(flags & FLAG_WANTS_REPLY);
	report->is_proposing = !!(flags & FLAG_PROPOSING);
	report->store.is_trusted = !!(flags & FLAG_TRUSTED);
	report->store.is_slow = !!(flags & FLAG_SLOW);
	report->store.is_deciding = !!(flags & FLAG_DECIDING);
	report->is_quorate = !!(flags & FLAG_QUORATE);
	report->keeps_old_config = !!(flags & FLAG_OLD_CONFIG);
	report->state = state;
	report->incarnation = head->incarnation = bytes_get32(in);
	head->serial = bytes_get64(in);
	head->beat = bytes_get32(in);
	head->stamp.ns = (int64_t)bytes_get64(in);
	head->echo_incarnation = bytes_get32(in);
	head->echo.ns = (int64_t)bytes_get64(in);
	report->epoch = bytes_get32(in);
	report->epoch |= (uint64_t)bytes_get16(in) << 32;
	report->creation = bytes_get16(in);
	report->suspects = bytes_get16(in);
	report->declared_off = bytes_get16(in);
	report->bounds.reset_ms = bytes_get32(in);
	report->bounds.address_ms = bytes_get32(in);
	store_version_in(in, &report->store.version);
	report->log.saved.epoch = bytes_get64(in);
	report->log.saved.length = bytes_get64(in);
	report->log.received.epoch = bytes_get64(in);
	report->log.received.length = bytes_get64(in);
	report->log.committed = bytes_get64(in);
	store_version_in(in, &message->witnessed);
	report->shaky = bytes_get16(in);
	report->store.stopped = bytes_get32(in);
	report->follows = bytes_get32(in);
	report->store.proposers = bytes_get16(in);
	if (!head->incarnation || !report->store.version.identity)
		return RC_PROTOCOL;
	return message->parts && !report->epoch ? RC_PROTOCOL : 0;
}

static void heartbeat_out(struct bytes_out *out, const struct message *message)
{
	const struct message_head *head = &message->head;
	const struct report *report = &message->report;

	bytes_put8(out, (head->knows_receiver ? FLAG_KNOWS_RECEIVER : 0) |
				(head->wants_reply ? FLAG_WANTS_REPLY : 0) |
				(report->is_proposing ? FLAG_PROPOSING : 0) |
				(report->store.is_trusted ? FLAG_TRUSTED : 0) |
				(report->store.is_slow ? FLAG_SLOW : 0) |
				(report->store.is_deciding ? FLAG_DECIDING : 0) |
				(report->keeps_old_config ? FLAG_OLD_CONFIG : 0) |
				(report->is_quorate ? FLAG_QUORATE : 0));
	bytes_put8(out, (uint8_t)(report->state | (report->needs_era ? STATE_NEEDS_ERA : 0) |
				  (report->runs_by_hand ? STATE_BY_HAND : 0)));
	bytes_put8(out, (uint8_t)message->parts);
	bytes_put32(out, head->incarnation);
	bytes_put64(out, head->serial);
	bytes_put32(out, head->beat);
	bytes_put64(out, (uint64_t)head->stamp.ns);
	bytes_put32(out, head->echo_incarnation);
	bytes_put64(out, (uint64_t)head->echo.ns);
	bytes_put32(out, (uint32_t)report->epoch);
	bytes_put16(out, (uint16_t)(report->epoch >> 32));
	bytes_put16(out, report->creation);
	bytes_put16(out, report->suspects);
	bytes_put16(out, report->declared_off);
	bytes_put32(out, report->bounds.reset_ms);
	bytes_put32(out, report->bounds.address_ms);
	store_version_out(out, &report->store.version);
	bytes_put64(out, report->log.saved.epoch);
	bytes_put64(out, report->log.saved.length);
	bytes_put64(out, report->log.received.epoch);
	bytes_put64(out, report->log.received.length);
	bytes_put64(out, report->log.committed);
	store_version_out(out, &message->witnessed);
	bytes_put16(out, report->shaky);
	bytes_put32(out, report->store.stopped);
	bytes_put32(out, report->follows);
	bytes_put16(out, report->store.proposers);
}

/* A request or an answer: a token and blocks. */
static int blocks_in(struct bytes_in *in, uint64_t epoch, uint64_t *token,
		     struct store_block *blocks, unsigned count)
{
	if (bytes_left(in) < sizeof *token)
		return RC_PROTOCOL;
	*token = bytes_get64(in);
	for (unsigned i = 0; i < count; i++)
		if (store_block_in(in, epoch, &blocks[i]))
			return RC_PROTOCOL;
	return *token ? 0 : RC_PROTOCOL;
}

static void blocks_out(struct bytes_out *out, uint64_t token, const struct store_block *blocks,
		       unsigned count)
{
	bytes_put64(out, token);
	for (unsigned i = 0; i < count; i++)
		store_block_out(out, &blocks[i]);
}

static int chunk_in(struct bytes_in *in, struct log_chunk *chunk)
{
	if (bytes_left(in) < CHUNK_HEAD_BYTES || bytes_left(in) > CHUNK_HEAD_BYTES + LOG_CHUNK_MAX)
		return RC_PROTOCOL;
	chunk->epoch = bytes_get64(in);
	chunk->after = bytes_get64(in);
	chunk->last = bytes_get64(in);
	chunk->whole_at = bytes_get64(in);
	chunk->bytes = (uint16_t)bytes_left(in);
	chunk->entries = in->at;
	return log_entries_ok(in->at, chunk->bytes, chunk->after, chunk->last) ? 0 : RC_PROTOCOL;
}

int peer_message_in(const uint8_t *data, size_t bytes, struct message *message)
{
	struct bytes_in in = bytes_in(data, bytes);
	uint64_t epoch;

	if (bytes && bytes_get8(&in) != MESSAGE_VERSION)
		return RC_UNSUPPORTED;
	if (bytes < MESSAGE_HEARTBEAT_BYTES || heartbeat_in(&in, message))
		return RC_PROTOCOL;
	epoch = message->report.epoch;
	if (message->parts & MESSAGE_VIEW &&
	    (view_in(&in, &message->view) || message->view.epoch != epoch))
		return RC_PROTOCOL;
	if (message->parts & MESSAGE_CHUNK)
		return message->parts & PARTS_OF_STORE ? RC_PROTOCOL
						       : chunk_in(&in, &message->chunk);
	if (message->parts & MESSAGE_REQUEST &&
	    blocks_in(&in, epoch, &message->request.token, &message->request.block, 1))
		return RC_PROTOCOL;
	if (message->parts & MESSAGE_ANSWER &&
	    blocks_in(&in, epoch, &message->answer.token, message->answer.blocks, STORE_SHOWN))
		return RC_PROTOCOL;
	return bytes_left(&in) ? RC_PROTOCOL : 0;
}

size_t peer_message_out(uint8_t data[MESSAGE_BYTES_MAX], const struct message *message)
{
	struct bytes_out out = bytes_out(data, MESSAGE_BYTES_MAX);

	bytes_put8(&out, MESSAGE_VERSION);
	heartbeat_out(&out, message);
	assert(out.at - data == MESSAGE_HEARTBEAT_BYTES);
	if (message->parts & MESSAGE_VIEW)
		view_out(&out, &message->view);
	if (message->parts & MESSAGE_REQUEST)
		blocks_out(&out, message->request.token, &message->request.block, 1);
	if (message->parts & MESSAGE_ANSWER)
		blocks_out(&out, message->answer.token, message->answer.blocks, STORE_SHOWN);
	if (message->parts & MESSAGE_CHUNK) {
		bytes_put64(&out, message->chunk.epoch);
		bytes_put64(&out, message->chunk.after);
		bytes_put64(&out, message->chunk.last);
		bytes_put64(&out, message->chunk.whole_at);
		bytes_put_block(&out, message->chunk.entries, message->chunk.bytes);
	}
	return (size_t)(out.at - data);
}
