/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fuzz_disk_format1.c - the conversion of lock disks of format 1. The first byte chooses an area;
 * the rest are the bodies of its first eight records, which get right headers and checksums.
 *
 * Beside surviving: a second conversion changes nothing, as an interrupted upgrade needs it.
 *
 * LINK: cli/disk/format1.c lockd/locks/lock_term_wire.c quorum diskhb base
 */
#include <assert.h>
#include <string.h>

#include "base/bytes.h"
#include "base/crc32c.h"
#include "cli/disk/format1.h"
#include "diskhb/slot_wire.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void header_write(uint8_t block[RECORD_BYTES], uint32_t magic)
{
	const struct record_head head = { .magic = magic, .version = 1, .node = 1, .cluster = 1 };
	struct bytes_out checksum = bytes_out(block + RECORD_CRC_AT, 4);
	uint8_t header[RECORD_BYTES] = {};

	record_out(header, &head);
	memcpy(block, header, RECORD_BODY_AT);
	bytes_put32(&checksum, crc32c(block, RECORD_CRC_AT));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const uint32_t slot_magics[] = { RECORD_HEARTBEAT, RECORD_OUTBOX, RECORD_ACKS,
						RECORD_MESSAGE,	  RECORD_WORDS,	 RECORD_WORDS,
						RECORD_WORDS,	  RECORD_WORDS };
	const struct super_record super = { .head.cluster = 1 };
	uint8_t once[SLOT_BYTES] = {}, twice[SLOT_BYTES];
	struct disk_layout layout;
	struct err err;

	if (size == 0 || size > SLOT_BYTES || disk_layout_set(&layout, 512, 2, 1))
		return 0;

	const uint64_t areas[] = { SLOTS_AT, layout.arbiter_at, layout.locks_at };
	const uint64_t at = areas[data[0] % 3];

	memcpy(once, data, size);
	for (size_t i = 0; i < SLOT_BYTES / RECORD_BYTES; i++)
		header_write(once + i * RECORD_BYTES,
			     at == SLOTS_AT ? slot_magics[i] : RECORD_PAXOS);
	if (format1_range_convert(once, at, sizeof once, &super, &layout, "disk", &err) != 0)
		return 0;
	memcpy(twice, once, sizeof twice);
	assert(format1_range_convert(twice, at, sizeof twice, &super, &layout, "disk", &err) == 0);
	assert(memcmp(once, twice, sizeof once) == 0);
	return 0;
}
