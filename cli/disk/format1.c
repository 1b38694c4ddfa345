/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * format1.c - records of format 1; see format1.h.
 */
#include "cli/disk/format1.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/crc32c.h"
#include "diskhb/words.h"
#include "lockd/locks/lock_term_wire.h"
#include "quorum/paxos_wire.h"

/* Offsets within a record, and sizes, of format 1. */
enum {
	INCOMPAT_AT = 12,
	INCOMPAT_UPGRADING = 1,

	SUPER_NODES_AT = 126,
	SUPER_END_AT = 244,
	SUPER_LOCKS_AT = 272,
	SUPER_ARBITER_AT = 274, /* the last field; the current format has only Disk Paxos */

	HEARTBEAT_VIEW_AT = 180, /* an epoch, and a set of nodes that meant something else */
	HEARTBEAT_VIEW_BYTES = 16,

	MESSAGE_LENGTH_AT = 46,

	WORDS_LENGTH_AT = 52,
	WORDS_TEXT_AT = 56,
	WORDS_TEXT_BYTES = 452,

	PAXOS_LENGTHS_AT = 88, /* of the chosen value, then of the decided one */
	PAXOS_VALUES_AT = 92,
	PAXOS_VALUE_BYTES = 208,

	TERM_HEAD_BYTES = 64,
};

static uint64_t field_get(const uint8_t *block, size_t at, size_t width)
{
	struct bytes_in in = bytes_in(block + at, width);

	return bytes_get(&in, width);
}

static void field_set(uint8_t *block, size_t at, size_t width, uint64_t value)
{
	struct bytes_out out = bytes_out(block + at, width);

	bytes_put(&out, width, value);
}

/* Read the header. True if the checksum fits, and the format is 1 or the current one. */
static bool head_read(const uint8_t block[RECORD_BYTES], struct record_head *head)
{
	(void)record_in(block, &(struct record_want){}, head);
	return head->version == 1 || head->version == RECORD_VERSION;
}

static void record_finish(uint8_t block[RECORD_BYTES], struct record_head head,
			  const struct record_seal *seal)
{
	head.version = RECORD_VERSION;
	head.incompat = 0;
	head.seal = seal;
	record_out(block, &head);
}

/* ---- the superblock ---- */

bool format1_super_convert(uint8_t block[RECORD_BYTES])
{
	struct record_head head;
	struct disk_layout layout;

	if (!head_read(block, &head) || head.version != 1 || head.magic != RECORD_SUPER)
		return false;
	/* If there is no such layout, super_in() refuses the result. */
	(void)disk_layout_set(&layout, field_get(block, SUPER_NODES_AT + 2, 4),
			      field_get(block, SUPER_NODES_AT, 2),
			      field_get(block, SUPER_LOCKS_AT, 2));
	field_set(block, SUPER_END_AT, 8, layout.end);
	memset(block + SUPER_ARBITER_AT, 0, RECORD_SEAL_AT - SUPER_ARBITER_AT);
	record_finish(block, head, nullptr);
	return true;
}

void format1_super_mark(uint8_t block[RECORD_BYTES])
{
	field_set(block, INCOMPAT_AT, 4, INCOMPAT_UPGRADING);
	field_set(block, RECORD_CRC_AT, 4, crc32c(block, RECORD_CRC_AT));
}

/* ---- slots ---- */

struct old_words {
	uint64_t first_line; /* 0: none */
	char text[WORDS_TEXT_BYTES + 1];
};

static int by_first_line(const void *a, const void *b)
{
	const struct old_words *x = a, *y = b;

	return (x->first_line > y->first_line) - (x->first_line < y->first_line);
}

/* Add the lines that `words` does not have yet. A torn write can leave a line in two records. */
static void lines_add(struct words *words, struct old_words *old)
{
	char *rest = old->text;

	for (uint64_t number = old->first_line; strchr(rest, '\n'); number++) {
		char *text = strsep(&rest, "\n");
		const uint64_t wall_s = strtoull(text, &text, 10);
		const uint64_t boot_ms = strtoull(text, &text, 10);

		if (number >= words->next_line)
			words_add(words, wall_s, boot_ms, text + (*text == ' '));
	}
}

/* The records of last words have become shorter, so their lines are spread over them anew. */
static void words_convert(uint8_t ring[SLOT_WORDS_RECORDS * RECORD_BYTES], uint16_t node,
			  const struct super_record *super)
{
	struct old_words old[SLOT_WORDS_RECORDS] = {};
	struct record_head old_head = {};
	struct words words;

	for (size_t i = 0; i < SLOT_WORDS_RECORDS; i++) {
		const uint8_t *block = ring + i * RECORD_BYTES;
		const size_t length = field_get(block, WORDS_LENGTH_AT, 2);
		struct record_head head;

		if (!head_read(block, &head) || head.magic != RECORD_WORDS || head.node != node ||
		    head.cluster != super->head.cluster || length > WORDS_TEXT_BYTES)
			continue;
		if (head.version == 1)
			old_head = head;
		old[i].first_line = field_get(block, RECORD_BODY_AT, 8) % (UINT64_MAX / 2);
		memcpy(old[i].text, block + WORDS_TEXT_AT, length);
	}
	if (old_head.version != 1)
		return;
	qsort(old, SLOT_WORDS_RECORDS, sizeof old[0], by_first_line);
	words_init(&words);
	for (size_t i = 0; i < SLOT_WORDS_RECORDS; i++) {
		if (words.records[0].line == 0 && old[i].first_line)
			words.next_line = old[i].first_line;
		lines_add(&words, &old[i]);
	}
	for (unsigned i = 0; i < SLOT_WORDS_RECORDS; i++) {
		words.records[i].head = old_head;
		words_out(ring + (size_t)i * RECORD_BYTES, i, &words.records[i]);
	}
}

/* ---- blocks of Disk Paxos ---- */

/* Returns the length of the term in `to`, or -1 if `from` is no term. */
static int term_convert(const uint8_t *from, size_t length, uint8_t to[PAXOS_VALUE_MAX])
{
	struct bytes_in in = bytes_in(from, length);
	struct lock_term term = {};
	uint8_t machine_and_boot[2 * MACHINE_ID_BYTES];

	static_assert((int)LOCK_VALUE_MAX <= (int)PAXOS_VALUE_MAX);
	if (length < TERM_HEAD_BYTES || bytes_get8(&in) != 1)
		return -1;
	term.kind = bytes_get8(&in);
	term.node = bytes_get16(&in);
	term.incarnation = bytes_get32(&in);
	bytes_get_block(&in, machine_and_boot, sizeof machine_and_boot);
	term.lease_ms = bytes_get32(&in);
	term.watchdog_ms = bytes_get32(&in);
	term.grain_ms = bytes_get32(&in);
	term.wall_s = bytes_get64(&in);

	const size_t name = bytes_get8(&in);
	const size_t by = bytes_get8(&in);
	const size_t command = bytes_get8(&in);
	const bool by_operator = bytes_get8(&in);

	if (name > LOCK_NAME_MAX || by > LOCK_BY_MAX || command > LOCK_COMMAND_MAX ||
	    bytes_left(&in) != name + by + command)
		return -1;
	if (term.kind == LOCK_BROKEN)
		term.proof = by_operator ? LOCK_PROOF_OPERATOR : LOCK_PROOF_WATCHDOG;
	bytes_get_block(&in, term.name, name);
	bytes_get_block(&in, term.by, by);
	bytes_get_block(&in, term.command, command);
	return lock_value_out(to, &term);
}

/* Returns null, or why the block has no equivalent. */
static const char *paxos_convert(uint8_t block[RECORD_BYTES], bool is_named_lock)
{
	uint8_t values[2][PAXOS_VALUE_MAX] = {};

	for (size_t i = 0; i < 2; i++) {
		const uint8_t *old = block + PAXOS_VALUES_AT + i * PAXOS_VALUE_BYTES;
		int length = (int)field_get(block, PAXOS_LENGTHS_AT + 2 * i, 2);

		if (length > (is_named_lock ? PAXOS_VALUE_BYTES : PAXOS_VALUE_MAX))
			return "has a value longer than the limit of 200 bytes";
		if (is_named_lock && length > 0)
			length = term_convert(old, length, values[i]);
		else
			memcpy(values[i], old, length);
		if (length < 0)
			return "has a value that is no term of a lock";
		field_set(block, PAXOS_LENGTHS_AT + 2 * i, 2, length);
	}
	memcpy(block + PAXOS_VALUES_AT, values, sizeof values);
	if (!paxos_epoch_ok(field_get(block, RECORD_BODY_AT, 8),
			    field_get(block, RECORD_BODY_AT + 24, 8)))
		return "has an epoch above 2^48, or more than 1000 ahead of the last decision";
	return nullptr;
}

/* ---- any record ---- */

/* Returns null, or why the record has no equivalent. */
static const char *body_convert(uint8_t block[RECORD_BYTES], uint32_t magic, bool is_named_lock)
{
	if (magic == RECORD_PAXOS)
		return paxos_convert(block, is_named_lock);
	if (magic == RECORD_HEARTBEAT)
		memset(block + HEARTBEAT_VIEW_AT, 0, HEARTBEAT_VIEW_BYTES);
	if (magic == RECORD_MESSAGE && field_get(block, MESSAGE_LENGTH_AT, 2) > SLOT_MESSAGE_BYTES)
		field_set(block, MESSAGE_LENGTH_AT, 2, SLOT_MESSAGE_BYTES);
	return nullptr;
}

int format1_range_convert(uint8_t *bytes, uint64_t offset, size_t size,
			  const struct super_record *super, const struct disk_layout *layout,
			  const char *name, struct err *err)
{
	uint8_t blank[SLOT_BYTES];

	for (size_t done = 0; done < size; done += RECORD_BYTES) {
		const uint64_t at = offset + done;
		uint8_t *block = bytes + done;
		struct record_head head;
		const char *obstacle = nullptr;

		if (at < layout->claims_at && at % SLOT_BYTES == SLOT_WORDS_AT)
			words_convert(block, (uint16_t)(at / SLOT_BYTES), super);
		if (at % SLOT_BYTES == 0)
			paxos_blank_out(blank, at, sizeof blank, super, layout);
		if (!head_read(block, &head)) {
			/* In format 1 an unused block of Disk Paxos is zeros; now zeros are damage. */
			if (head.verdict == RECORD_EMPTY)
				memcpy(block, blank + at % SLOT_BYTES, RECORD_BYTES);
			continue;
		}
		if (head.version == 1)
			obstacle = body_convert(block, head.magic, at >= layout->locks_at);
		if (obstacle)
			return err_set(
				err, RC_CONFIG,
				"let that node claim the next epoch with the old release, or "
				"prepare the disk anew: holdfast disk init --force older",
				"%s: cannot be upgraded: the block of node %u in %s %s", name,
				head.node,
				at >= layout->locks_at ? "a named lock" : "the cluster lock",
				obstacle);
		record_finish(block, head, super->head.seal);
	}
	return 0;
}
