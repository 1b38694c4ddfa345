/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * log_wire.c - entries of the log; see log_wire.h.
 */
#include "cluster/log_wire.h"

int log_entry_in(struct bytes_in *in, struct log_entry *entry)
{
	struct bytes_in rest = *in;

	if (bytes_left(&rest) < LOG_ENTRY_HEAD_BYTES)
		return 0;
	entry->index = bytes_get64(&rest);
	entry->key = bytes_get32(&rest);
	entry->bytes = bytes_get16(&rest);
	entry->value = rest.at;
	if (entry->bytes > LOG_VALUE_MAX || entry->bytes > bytes_left(&rest))
		return 0;
	in->at = rest.at + entry->bytes;
	return 1;
}

void log_entry_out(struct bytes_out *out, const struct log_entry *entry)
{
	bytes_put64(out, entry->index);
	bytes_put32(out, entry->key);
	bytes_put16(out, entry->bytes);
	if (entry->bytes)
		bytes_put_block(out, entry->value, entry->bytes);
}

int log_entries_ok(const uint8_t *entries, size_t bytes, uint64_t after, uint64_t last)
{
	struct bytes_in in = bytes_in(entries, bytes);
	struct log_entry entry;

	while (log_entry_in(&in, &entry)) {
		if (entry.index <= after)
			return 0;
		after = entry.index;
	}
	return bytes_left(&in) == 0 && after == last;
}
