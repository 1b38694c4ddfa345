/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * witness_core.c - marks of decisions; see witness_core.h.
 */
#include "diskhb/witness_core.h"

#include <string.h>

#include "base/crc32c.h"

enum { WINNER_SHIFT = 9, EPOCH_SHIFT = 15 };

uint64_t witness_mark(uint64_t epoch, uint16_t winner, const uint8_t *value, size_t bytes)
{
	return epoch << EPOCH_SHIFT | (uint64_t)(winner - 1) << WINNER_SHIFT |
	       crc32c(value, bytes) % (1u << WINNER_SHIFT);
}

uint64_t witness_epoch(const struct witness *witness, unsigned sequence)
{
	return witness->memory->marks[sequence] >> EPOCH_SHIFT;
}

static void recent_add(struct witness *witness, unsigned sequence)
{
	size_t at = 0;

	while (at < WITNESS_RECENT - 1 && witness->recent[at] != sequence)
		at++;
	memmove(witness->recent + 1, witness->recent, at * sizeof witness->recent[0]);
	witness->recent[0] = (uint16_t)sequence;
}

void witness_learn(struct witness *witness, unsigned sequence, uint64_t mark)
{
	struct witness_sequence *state = &witness->sequences[sequence];
	const uint64_t epoch = mark >> EPOCH_SHIFT, known = witness_epoch(witness, sequence);

	if (epoch == 0 || epoch < known || mark == witness->memory->marks[sequence])
		return;
	recent_add(witness, sequence);
	state->has_conflict = epoch == known;
	if (state->has_conflict)
		return;
	witness->memory->marks[sequence] = mark;
	state->agreed = 0;
}

uint16_t witness_grant(struct witness *witness, unsigned sequence)
{
	struct witness_sequence *state = &witness->sequences[sequence];
	const uint64_t epoch = witness_epoch(witness, sequence);
	const uint64_t missing = witness->awaited & ~state->agreed &
				 ~(sequence ? witness->lost : 0);
	const int is_incumbent = state->granted && state->granted + 1 >= epoch;

	if (missing && !is_incumbent)
		return (uint16_t)(__builtin_ctzll(missing) + 1);
	state->granted = epoch;
	return 0;
}

void witness_read(struct witness *witness, unsigned disk, const struct hb_view *view, mono_t at)
{
	witness->read_at[disk] = at;
	witness->empty[disk] = 0;
	for (unsigned n = 0; n < witness->nodes_max; n++) {
		const struct heartbeat_record *beat = &view->slots[n].beat;
		const uint64_t bit = UINT64_C(1) << n;

		if (beat->head.verdict == RECORD_EMPTY)
			witness->empty[disk] |= bit;
		if (beat->head.verdict != RECORD_OK)
			continue;
		witness->memory->joined |= bit;
		for (size_t i = 0; i < SLOT_MARKS; i++) {
			const unsigned sequence = beat->marked[i];

			if (sequence > witness->locks_max)
				continue;
			witness_learn(witness, sequence, beat->marks[i]);
			if (beat->marks[i] == witness->memory->marks[sequence])
				witness->sequences[sequence].agreed |= bit;
		}
	}
}

void witness_tell(const struct witness *witness, struct heartbeat_record *beat)
{
	/* Not in turn: a node that reads every other heartbeat would miss the same marks for ever. */
	const size_t from = crc32c(&beat->head.sequence, sizeof beat->head.sequence);
	uint16_t known[WITNESS_SEQUENCES] = { 0 };
	size_t count = 0;

	for (uint16_t sequence = 0; sequence <= witness->locks_max; sequence++)
		if (witness->memory->marks[sequence])
			known[count++] = sequence;
	for (size_t i = 0; count && i < SLOT_MARKS; i++) {
		beat->marked[i] = i < WITNESS_RECENT ? witness->recent[i]
						     : known[(from + i) % count];
		beat->marks[i] = witness->memory->marks[beat->marked[i]];
	}
}

/* A node writes no block before its heartbeat is on a majority of the disks. */
int witness_is_unused(const struct witness *witness, uint16_t node, mono_t at)
{
	const uint64_t bit = UINT64_C(1) << (node - 1);
	unsigned empty = 0;

	for (unsigned d = 0; d < witness->disks; d++)
		empty += (witness->empty[d] & bit) && mono_before(at, witness->read_at[d]);
	return !(witness->memory->joined & bit) && empty > witness->disks / 2;
}

int witness_may_write(const struct witness *witness, unsigned disk, mono_t foreign_at)
{
	return foreign_at.ns == 0 || mono_before(foreign_at, witness->read_at[disk]);
}
