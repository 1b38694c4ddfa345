/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * table_wire.c - entries of the table; see table_wire.h.
 */
#include "cluster/client/table_wire.h"

int table_entry_out(struct bytes_out *out, unsigned key, const void *value, size_t bytes)
{
	assert(key < TABLE_KEYS && bytes <= TABLE_VALUE_MAX);
	if ((size_t)(out->end - out->at) < TABLE_ENTRY_HEAD_BYTES + bytes)
		return 0;
	bytes_put16(out, (uint16_t)key);
	bytes_put16(out, (uint16_t)bytes);
	bytes_put_block(out, value, bytes);
	return 1;
}

int table_entry_in(struct bytes_in *in, struct table_entry *entry)
{
	struct bytes_in rest = *in;

	if (bytes_left(&rest) < TABLE_ENTRY_HEAD_BYTES)
		return 0;
	entry->key = bytes_get16(&rest);
	entry->bytes = bytes_get16(&rest);
	entry->value = rest.at;
	if (entry->key >= TABLE_KEYS || entry->bytes > TABLE_VALUE_MAX ||
	    entry->bytes > bytes_left(&rest))
		return 0;
	in->at = rest.at + entry->bytes;
	return 1;
}

int table_mode_out(struct bytes_out *out, unsigned node, uint32_t incarnation, enum table_mode mode)
{
	uint8_t value[TABLE_MODE_BYTES];
	struct bytes_out inner = bytes_out(value, sizeof value);

	bytes_put32(&inner, incarnation);
	bytes_put8(&inner, (uint8_t)mode);
	return table_entry_out(out, node, value, sizeof value);
}

enum table_mode table_mode_in(const uint8_t *value, size_t bytes, uint32_t incarnation)
{
	struct bytes_in in;
	uint8_t mode;

	if (bytes < TABLE_MODE_BYTES)
		return TABLE_UNTOLD;
	in = bytes_in(value, bytes);
	mode = bytes_get32(&in) == incarnation ? bytes_get8(&in) : TABLE_UNTOLD;
	return mode == TABLE_DETACHING || mode == TABLE_WAITING ? mode : mode & TABLE_ABSENT;
}
