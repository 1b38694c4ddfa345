/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * store_wire.c - the blocks of a store; see store_wire.h.
 */
#include "quorum/store_wire.h"

#include "base/rc.h"

static_assert((int)VIEW_BYTES <= (int)PAXOS_VALUE_MAX, "a view is one value");

void store_answer_fill(struct store_answer *answer, const struct store_block blocks[VIEW_SLOTS],
		       unsigned reader)
{
	unsigned mbal = reader, bal = reader;

	for (unsigned n = 1; n <= VIEW_NODES_MAX; n++) {
		if (blocks[n].mbal > blocks[mbal].mbal)
			mbal = n;
		if (blocks[n].bal > blocks[bal].bal)
			bal = n;
	}
	answer->blocks[STORE_OWN] = blocks[reader];
	answer->blocks[STORE_HIGHEST_MBAL] = blocks[mbal];
	answer->blocks[STORE_HIGHEST_BAL] = blocks[bal];
}

static void value_make(struct paxos_value *value, const struct view *view)
{
	struct bytes_out out = bytes_out(value->data, VIEW_BYTES);

	value->node = view->coordinator;
	value->bytes = VIEW_BYTES;
	view_out(&out, view);
}

int store_value_view(const struct paxos_value *value, uint64_t epoch, struct view *view)
{
	struct bytes_in in = bytes_in(value->data, VIEW_BYTES);

	if (value->bytes != VIEW_BYTES || view_in(&in, view) || !view_succeeds(view, epoch - 1))
		return RC_PROTOCOL;
	return 0;
}

void store_block_expand(const struct store_block *block, const struct view *view,
			struct paxos_block *whole)
{
	*whole = (struct paxos_block){
		.head = { .verdict = RECORD_OK,
			  .incarnation = STORE_INCARNATION,
			  .sequence = block->sequence },
		.epoch = view->epoch + 1,
		.mbal = block->mbal,
		.bal = block->bal,
		.decided_epoch = view->epoch,
	};
	value_make(&whole->decided, view);
	if (block->bal)
		value_make(&whole->value, &block->value);
}

static int ballots_ok(const struct store_block *block)
{
	return (block->sequence == 0) == (block->mbal == 0) && block->bal <= block->mbal &&
	       store_block_owner(block) <= VIEW_NODES_MAX &&
	       (!block->bal || block->bal % NODES_MAX == block->mbal % NODES_MAX);
}

int store_block_reduce(const struct paxos_block *whole, uint64_t epoch, struct store_block *block)
{
	*block = (struct store_block){ 0 };
	if (whole->head.verdict > RECORD_OK || whole->epoch > epoch + 1)
		return RC_PROTOCOL;
	if (whole->epoch <= epoch)
		return 0;
	block->sequence = whole->head.sequence;
	block->mbal = whole->mbal;
	block->bal = whole->bal;
	if (!ballots_ok(block))
		return RC_PROTOCOL;
	return block->bal ? store_value_view(&whole->value, epoch + 1, &block->value) : 0;
}

int store_block_in(struct bytes_in *in, uint64_t epoch, struct store_block *block)
{
	if (bytes_left(in) < STORE_BLOCK_BYTES_MAX - VIEW_BYTES)
		return RC_PROTOCOL;
	*block = (struct store_block){ .sequence = bytes_get64(in) };
	block->mbal = bytes_get64(in);
	block->bal = bytes_get64(in);
	if (!ballots_ok(block))
		return RC_PROTOCOL;
	if (block->bal && (view_in(in, &block->value) || !view_succeeds(&block->value, epoch)))
		return RC_PROTOCOL;
	return 0;
}

void store_block_out(struct bytes_out *out, const struct store_block *block)
{
	bytes_put64(out, block->sequence);
	bytes_put64(out, block->mbal);
	bytes_put64(out, block->bal);
	if (block->bal)
		view_out(out, &block->value);
}

void store_version_in(struct bytes_in *in, struct store_version *version)
{
	version->identity = bytes_get32(in);
	version->epoch = bytes_get64(in);
	version->generation = bytes_get64(in);
}

void store_version_out(struct bytes_out *out, const struct store_version *version)
{
	bytes_put32(out, version->identity);
	bytes_put64(out, version->epoch);
	bytes_put64(out, version->generation);
}

static const struct record_want in_transit = { .node = 1, .cluster = 1 };
static const char digits[] = "0123456789abcdef";

enum record_verdict store_text_in(const char *text, struct paxos_block *block)
{
	uint8_t record[RECORD_BYTES] = { 0 };

	if (text && strspn(text, digits) == 2 * sizeof record && !text[2 * sizeof record])
		for (size_t i = 0; text[i]; i++)
			record[i / 2] |= (strchr(digits, text[i]) - digits) << (i % 2 ? 0 : 4);
	if (paxos_block_in(record, &in_transit, block) == RECORD_EMPTY)
		block->head.verdict = RECORD_FOREIGN;
	return block->head.verdict;
}

void store_text_out(char text[STORE_TEXT_BYTES], const struct paxos_block *block)
{
	uint8_t record[RECORD_BYTES];

	paxos_block_out(record, block, &in_transit);
	for (size_t i = 0; i < sizeof record; i++) {
		*text++ = digits[record[i] >> 4];
		*text++ = digits[record[i] & 15];
	}
	*text = '\0';
}
