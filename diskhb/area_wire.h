/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * area_wire.h - the records of one request of the heartbeat: a read of all slots, a write of one.
 *
 * Callers: hb_io and the simulator of the tests, which decode and encode; hb_core, which works on the
 * records.
 *
 * Pure: no I/O, no clock, no allocation.
 */
#ifndef HOLDFAST_AREA_WIRE_H
#define HOLDFAST_AREA_WIRE_H

#include "diskhb/slot_wire.h"
#include "diskhb/super_wire.h"

/* The disk as it was opened. */
struct hb_area {
	struct super_record super;
	struct disk_layout layout;
	struct record_seal seal;
	uint8_t block[RECORD_BYTES]; /* the superblock's bytes: a read must show the same */
};

/* A slot without its last words. */
struct hb_slot {
	struct heartbeat_record beat;
	struct outbox_record outbox;
	struct acks_record acks;
	struct message_record message;
};

/* What a read showed. A record may be believed only if its head.verdict is RECORD_OK. */
struct hb_view {
	int super_same; /* the superblock is the one that the disk was opened with */
	/* Of the reader's own slot, and only of a read with claims; else zeros. */
	struct claim_record claim;
	uint32_t own_incarnation;	  /* the largest in its good records behind the heartbeat */
	uint32_t beat_print, claim_print; /* checksums, which tell whether damage has changed */
	struct hb_slot slots[NODES_MAX];  /* of node i + 1, nodes_max of them */
};

/* Length of a read of the slots, or of slots and claims. It begins at the superblock. */
uint32_t hb_area_bytes(const struct hb_area *area, int with_claims);

/* Decode a read of hb_area_bytes() for the reader `node` (0: an observer). */
void hb_view_in(const struct hb_area *area, const uint8_t *bytes, uint16_t node, int with_claims,
		struct hb_view *view);

/* Decode the last words in the slot of `node`. Returns how many of the records are good. */
unsigned hb_words_in(const struct hb_area *area, const uint8_t slot[SLOT_BYTES], uint16_t node,
		     struct words_record words[SLOT_WORDS_RECORDS]);

/* Encode a slot for this disk. All its records get the header of the heartbeat. */
void hb_slot_out(const struct hb_area *area, const struct hb_slot *slot,
		 const struct words_record words[SLOT_WORDS_RECORDS], uint64_t wall_s,
		 uint8_t bytes[SLOT_BYTES]);

/* Encode a claim for this disk, layout.claim_bytes long. */
void hb_claim_out(const struct hb_area *area, const struct claim_record *claim, uint64_t wall_s,
		  uint8_t *bytes);

#endif
