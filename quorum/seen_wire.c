/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * seen_wire.c - what was seen of a store; see seen_wire.h.
 */
#include "quorum/seen_wire.h"

#include "base/crc32c.h"

#define MAGIC RECORD_MAGIC('H', 'F', 'w', '1')

enum { CRC_AT = SEEN_BYTES - 4 };

int seen_note(struct seen *seen, const struct netstore_answer *answer,
	      const struct paxos_block blocks[VIEW_NODES_MAX])
{
	int has_changed = seen->identity != answer->area.identity;

	if (has_changed)
		*seen = (struct seen){ .identity = answer->area.identity };
	if (seen->has_forgotten)
		return 0;
	seen->has_forgotten = answer->revision < seen->revision;
	seen->revision = answer->revision;
	for (unsigned i = 0; i < VIEW_NODES_MAX; i++) {
		const struct netstore_mark mark = { blocks[i].epoch, blocks[i].head.sequence };

		/* Damage is no lie, and its node mends it. */
		if (blocks[i].head.verdict > RECORD_OK)
			continue;
		seen->has_forgotten |= netstore_mark_before(mark, seen->marks[i]);
		has_changed |= netstore_mark_before(seen->marks[i], mark);
		seen->marks[i] = mark;
	}
	return has_changed || seen->has_forgotten;
}

int seen_in(const uint8_t data[SEEN_BYTES], struct seen *seen)
{
	struct bytes_in in = bytes_in(data, CRC_AT), crc = bytes_in(data + CRC_AT, 4);
	uint32_t word;

	if (bytes_get32(&in) != MAGIC || bytes_get32(&crc) != crc32c(data, CRC_AT))
		return RC_PROTOCOL;
	word = bytes_get32(&in);
	seen->has_forgotten = word & 0xff;
	seen->source = word >> 8;
	seen->identity = bytes_get64(&in);
	seen->revision = bytes_get64(&in);
	for (unsigned i = 0; i < VIEW_NODES_MAX; i++) {
		seen->marks[i].epoch = bytes_get64(&in);
		seen->marks[i].sequence = bytes_get64(&in);
	}
	return 0;
}

void seen_out(uint8_t data[SEEN_BYTES], const struct seen *seen)
{
	struct bytes_out out = bytes_out(data, SEEN_BYTES);

	bytes_put32(&out, MAGIC);
	bytes_put32(&out, seen->has_forgotten | seen->source << 8);
	bytes_put64(&out, seen->identity);
	bytes_put64(&out, seen->revision);
	for (unsigned i = 0; i < VIEW_NODES_MAX; i++) {
		bytes_put64(&out, seen->marks[i].epoch);
		bytes_put64(&out, seen->marks[i].sequence);
	}
	bytes_put32(&out, crc32c(data, CRC_AT));
}
