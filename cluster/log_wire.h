/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * log_wire.h - the log of a cluster and its entries.
 *
 * Callers: log_core, the codecs of messages and of a member's file, and whoever reads the log.
 *
 * An entry gives a key a value. A later entry of the same key supersedes it, and compaction drops
 * it. So indexes ascend, with gaps. Entries have the same bytes in memory, in a message and in a file.
 *
 * Pure: no I/O, no clock, no allocation.
 */
#ifndef HOLDFAST_LOG_WIRE_H
#define HOLDFAST_LOG_WIRE_H

#include "base/bytes.h"

enum {
	LOG_BYTES_MAX = 640 * 1024,
	LOG_ENTRY_HEAD_BYTES = 14,
	LOG_VALUE_MAX = 800,
	LOG_CHUNK_MAX = LOG_ENTRY_HEAD_BYTES + LOG_VALUE_MAX,
};

/* How new a log is. Positions are ordered by epoch, then by length. */
struct log_position {
	uint64_t epoch;	 /* of the view whose coordinator's log this one copies */
	uint64_t length; /* the index of its last entry; they count from 1 */
};

struct log_entry {
	uint64_t index;
	uint32_t key;
	uint16_t bytes;
	const uint8_t *value; /* points into what the entry was read from */
};

struct log {
	struct log_position position;
	uint64_t committed; /* entries up to this index are known to be committed */
	uint32_t bytes;
	uint8_t entries[LOG_BYTES_MAX];
};

/* What the sender has of the entries above `after`, up to and with `last`. */
struct log_chunk {
	uint64_t epoch; /* of its log */
	uint64_t after, last;
	uint64_t whole_at; /* a copy of this length lacks nothing that may be committed */
	uint16_t bytes;
	const uint8_t *entries; /* points into the log, or into the message */
};

/* What a node tells all others about its log. */
struct log_report {
	struct log_position saved;    /* on its disk: this is the acknowledgement */
	struct log_position received; /* the next chunk is to begin here */
	uint64_t committed;
};

static inline int log_is_before(struct log_position a, struct log_position b)
{
	return a.epoch != b.epoch ? a.epoch < b.epoch : a.length < b.length;
}

/* Take the next entry from `in`. Returns 1, or 0 if no whole entry is left. */
int log_entry_in(struct bytes_in *in, struct log_entry *entry);
void log_entry_out(struct bytes_out *out, const struct log_entry *entry);

/* Are these whole entries, with indexes that ascend from above `after` to exactly `last`? */
int log_entries_ok(const uint8_t *entries, size_t bytes, uint64_t after, uint64_t last);

#endif
