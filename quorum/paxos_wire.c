/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * paxos_wire.c - a node's block of Disk Paxos; see paxos_wire.h.
 */
#include "quorum/paxos_wire.h"

#include <string.h>

#include "base/bytes.h"

/* A value has a proposer exactly when it has a length, and nothing lies behind it. */
static int value_ok(const struct paxos_value *value)
{
	if (value->bytes > PAXOS_VALUE_MAX || value->node > NODES_MAX ||
	    (value->node == 0) != (value->bytes == 0))
		return 0;
	for (size_t i = value->bytes; i < PAXOS_VALUE_MAX; i++)
		if (value->data[i])
			return 0;
	return 1;
}

static int block_ok(const struct paxos_block *block)
{
	return value_ok(&block->value) && value_ok(&block->decided) &&
	       (block->epoch != 0 || block->mbal == 0) && block->bal <= block->mbal &&
	       (block->bal == 0) == (block->value.node == 0) &&
	       (block->decided_epoch == 0) == (block->decided.node == 0) &&
	       (block->decided_epoch != 0 || block->decided_ballot == 0);
}

int paxos_epoch_ok(uint64_t epoch, uint64_t decided)
{
	return epoch <= PAXOS_EPOCH_MAX && (epoch <= decided || epoch - decided <= PAXOS_STEP_MAX);
}

enum record_verdict paxos_block_in(const uint8_t bytes[RECORD_BYTES],
				   const struct record_want *want, struct paxos_block *block)
{
	struct record_want here = *want;
	struct bytes_in in = bytes_in(bytes + RECORD_BODY_AT, RECORD_BODY_BYTES);
	enum record_verdict verdict;

	memset(block, 0, sizeof *block);
	here.magic = RECORD_PAXOS;
	verdict = record_in(bytes, &here, &block->head);
	if (verdict != RECORD_OK)
		return verdict;
	block->epoch = bytes_get64(&in);
	block->mbal = bytes_get64(&in);
	block->bal = bytes_get64(&in);
	block->decided_epoch = bytes_get64(&in);
	block->decided_ballot = bytes_get64(&in);
	block->value.node = bytes_get16(&in);
	block->decided.node = bytes_get16(&in);
	block->value.bytes = bytes_get16(&in);
	block->decided.bytes = bytes_get16(&in);
	bytes_get_block(&in, block->value.data, PAXOS_VALUE_MAX);
	bytes_get_block(&in, block->decided.data, PAXOS_VALUE_MAX);
	if (block_ok(block) && paxos_epoch_ok(block->epoch, block->decided_epoch) &&
	    block->decided_epoch <= PAXOS_EPOCH_MAX)
		return RECORD_OK;
	return record_refuse(block, sizeof *block);
}

void paxos_block_out(uint8_t bytes[RECORD_BYTES], const struct paxos_block *block,
		     const struct record_want *want)
{
	struct bytes_out out = bytes_out(bytes + RECORD_BODY_AT, RECORD_BODY_BYTES);
	const struct record_head head = {
		.magic = RECORD_PAXOS,
		.version = RECORD_VERSION,
		.node = want->node,
		.cluster = want->cluster,
		.sequence = block->head.sequence,
		.incarnation = block->head.incarnation,
		.nonce = block->head.nonce,
		.position = (uint32_t)(want->offset / RECORD_BYTES),
		.seal = want->seal,
	};

	assert(block_ok(block));
	bytes_put64(&out, block->epoch);
	bytes_put64(&out, block->mbal);
	bytes_put64(&out, block->bal);
	bytes_put64(&out, block->decided_epoch);
	bytes_put64(&out, block->decided_ballot);
	bytes_put16(&out, block->value.node);
	bytes_put16(&out, block->decided.node);
	bytes_put16(&out, block->value.bytes);
	bytes_put16(&out, block->decided.bytes);
	bytes_put_block(&out, block->value.data, PAXOS_VALUE_MAX);
	bytes_put_block(&out, block->decided.data, PAXOS_VALUE_MAX);
	bytes_put_zeros(&out);
	record_out(bytes, &head);
}

void paxos_blank_out(uint8_t *out, uint64_t from, size_t bytes, const struct super_record *super,
		     const struct disk_layout *layout)
{
	static const struct paxos_block blank;
	struct record_want want = { .cluster = super->head.cluster, .seal = super->head.seal };

	memset(out, 0, bytes);
	for (int lock = 0; lock < layout->locks_max + 2; lock++)
		for (want.node = 1; want.node <= layout->nodes_max; want.node++) {
			if (lock < layout->locks_max)
				want.offset = disk_layout_lock_at(layout, (uint16_t)lock,
								  want.node);
			else if (lock == layout->locks_max)
				want.offset = disk_layout_arbiter_at(layout, want.node);
			else
				want.offset = disk_layout_views_at(layout, want.node);
			if (want.offset >= from && want.offset - from < bytes)
				paxos_block_out(out + (want.offset - from), &blank, &want);
		}
}
