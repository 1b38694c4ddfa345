/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * words.h - last words: the latest events of a node as lines of text, kept in its slot so that the
 * survivors can say why it died.
 *
 * Callers: hb_io (writing), `holdfast disk lastwords` (reading). A ring of four records; the oldest
 * is emptied when the newest is full. A line lies in one record, whole, so that a record that was
 * torn costs its own lines and no other. Lines are numbered; a new incarnation goes on where its
 * predecessor ended, so that a reboot does not wipe out what led to it.
 *
 * On the disk a line is "WALL BOOT TEXT": seconds since 1970, milliseconds since the machine
 * was booted, what happened.
 *
 * Pure: no I/O, no clock, no allocation.
 */
#ifndef HOLDFAST_WORDS_H
#define HOLDFAST_WORDS_H

#include "diskhb/area_wire.h"

enum { WORDS_LINE_MAX = 200 }; /* bytes with stamps and newline; longer text is cut */

struct words {
	struct words_record records[SLOT_WORDS_RECORDS];
	unsigned current;
	uint64_t next_line; /* number of the next one */
	uint64_t unwritten; /* number of the first line that was never handed to a disk */
};

void words_init(struct words *words);

/* Take over what the slot of `node` holds. Returns how many records were good; the others are left out. */
unsigned words_take(struct words *words, const struct hb_area *area, const uint8_t slot[SLOT_BYTES],
		    uint16_t node);

/* If the slot has lines that we do not know, take them over, and put our unwritten lines behind them. */
void words_follow(struct words *words, const struct words *slot);

/* Add a line. Control characters in it become blanks. */
void words_add(struct words *words, uint64_t wall_s, uint64_t boot_ms, const char *text);

struct words_line {
	uint64_t number;
	uint64_t wall_s, boot_ms;
	const char *text; /* not ended by NUL */
	size_t bytes;
};

/* The next line after number `after` (0: the first that is there): 1 and *line filled, or 0. */
int words_next(const struct words *words, uint64_t after, struct words_line *line);

#endif
