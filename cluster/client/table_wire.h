/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * table_wire.h - the table: the keys of the log that belong to packaged.
 *
 * Callers: clusterd and packaged. Key n tells of the packaged of node n. clusterd looks into no other.
 *
 * Pure: no I/O, no clock, no allocation.
 */
#ifndef HOLDFAST_TABLE_WIRE_H
#define HOLDFAST_TABLE_WIRE_H

#include "base/bytes.h"

enum {
	TABLE_KEYS = 8192,
	TABLE_VALUE_MAX = 800,
	TABLE_ENTRY_HEAD_BYTES = 4,
	TABLE_PAGE_BYTES = 30000, /* of entries in one line of the protocol */
	TABLE_MODE_BYTES = 5,
};

struct table_entry {
	uint16_t key, bytes;
	const uint8_t *value;
};

/* Of a mode that a reader does not know, the two low bits count. */
enum table_mode {
	TABLE_UNTOLD,
	TABLE_SERVING,
	TABLE_LEAVING,
	TABLE_ABSENT,
	TABLE_DETACHING = 4 | TABLE_SERVING,
	TABLE_WAITING = 8 | TABLE_SERVING, /* it starts nothing yet, or is unsure that it can */
};

/* Returns 0 if there is no room. */
int table_entry_out(struct bytes_out *out, unsigned key, const void *value, size_t bytes);

/* Returns 0, and takes nothing, at the end or at what is no entry. The value points into the input. */
int table_entry_in(struct bytes_in *in, struct table_entry *entry);

/* A mode holds for one incarnation of its node. For any other it is TABLE_UNTOLD. */
int table_mode_out(struct bytes_out *out, unsigned node, uint32_t incarnation,
		   enum table_mode mode);
enum table_mode table_mode_in(const uint8_t *value, size_t bytes, uint32_t incarnation);

#endif
