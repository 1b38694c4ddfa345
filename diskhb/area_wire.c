/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * area_wire.c - the records of one request of the heartbeat; see area_wire.h.
 */
#include "diskhb/area_wire.h"

#include <string.h>

#include "base/crc32c.h"

uint32_t hb_area_bytes(const struct hb_area *area, int with_claims)
{
	return (uint32_t)(with_claims ? area->layout.arbiter_at : area->layout.claims_at);
}

static struct record_want want_of(const struct hb_area *area, uint16_t node)
{
	return (struct record_want){ .node = node,
				     .cluster = area->super.head.cluster,
				     .seal = &area->seal };
}

unsigned hb_words_in(const struct hb_area *area, const uint8_t slot[SLOT_BYTES], uint16_t node,
		     struct words_record words[SLOT_WORDS_RECORDS])
{
	const struct record_want want = want_of(area, node);
	unsigned good = 0;

	for (unsigned i = 0; i < SLOT_WORDS_RECORDS; i++)
		good += words_in(slot + SLOT_WORDS_AT + i * RECORD_BYTES, &want, i, &words[i]) ==
			RECORD_OK;
	return good;
}

static void incarnation_raise(struct hb_view *view, const struct record_head *head)
{
	if (head->verdict == RECORD_OK && view->own_incarnation < head->incarnation)
		view->own_incarnation = head->incarnation;
}

/* What a node needs to claim its slot. */
static void own_in(const struct hb_area *area, const uint8_t *bytes, uint16_t node,
		   struct hb_view *view)
{
	const uint8_t *slot = bytes + disk_layout_slot_at(node);
	const struct hb_slot *own = &view->slots[node - 1];
	struct record_want want = want_of(area, node);
	struct words_record words[SLOT_WORDS_RECORDS];

	want.offset = disk_layout_claim_at(&area->layout, node);
	if (claim_in(bytes + want.offset, &want, &view->claim) > RECORD_OK)
		view->claim_print = crc32c(bytes + want.offset, RECORD_BYTES);
	if (own->beat.head.verdict > RECORD_OK)
		view->beat_print = crc32c(slot + SLOT_HEARTBEAT_AT, RECORD_BYTES);
	incarnation_raise(view, &own->outbox.head);
	incarnation_raise(view, &own->acks.head);
	incarnation_raise(view, &own->message.head);
	hb_words_in(area, slot, node, words);
	for (unsigned i = 0; i < SLOT_WORDS_RECORDS; i++)
		incarnation_raise(view, &words[i].head);
}

void hb_view_in(const struct hb_area *area, const uint8_t *bytes, uint16_t node, int with_claims,
		struct hb_view *view)
{
	memset(view, 0, offsetof(struct hb_view, slots));
	view->super_same = memcmp(bytes, area->block, RECORD_BYTES) == 0;
	for (uint16_t n = 1; n <= area->layout.nodes_max; n++) {
		const struct record_want want = want_of(area, n);
		const uint8_t *at = bytes + disk_layout_slot_at(n);
		struct hb_slot *slot = &view->slots[n - 1];

		heartbeat_in(at + SLOT_HEARTBEAT_AT, &want, &slot->beat);
		outbox_in(at + SLOT_OUTBOX_AT, &want, &slot->outbox);
		acks_in(at + SLOT_ACKS_AT, &want, &slot->acks);
		message_in(at + SLOT_MESSAGE_AT, &want, &slot->message);
	}
	if (with_claims && node != 0)
		own_in(area, bytes, node, view);
}

void hb_slot_out(const struct hb_area *area, const struct hb_slot *slot,
		 const struct words_record words[SLOT_WORDS_RECORDS], uint64_t wall_s,
		 uint8_t bytes[SLOT_BYTES])
{
	struct hb_slot here = *slot;

	here.beat.head.cluster = area->super.head.cluster;
	here.beat.head.seal = &area->seal;
	here.beat.wall_s = wall_s;
	here.outbox.head = here.acks.head = here.message.head = here.beat.head;
	heartbeat_out(bytes + SLOT_HEARTBEAT_AT, &here.beat);
	outbox_out(bytes + SLOT_OUTBOX_AT, &here.outbox);
	acks_out(bytes + SLOT_ACKS_AT, &here.acks);
	message_out(bytes + SLOT_MESSAGE_AT, &here.message);
	for (unsigned i = 0; i < SLOT_WORDS_RECORDS; i++) {
		struct words_record record = words[i];

		record.head = here.beat.head;
		words_out(bytes + SLOT_WORDS_AT + i * RECORD_BYTES, i, &record);
	}
}

void hb_claim_out(const struct hb_area *area, const struct claim_record *claim, uint64_t wall_s,
		  uint8_t *bytes)
{
	struct claim_record here = *claim;

	here.head.cluster = area->super.head.cluster;
	here.head.seal = &area->seal;
	here.wall_s = wall_s;
	memset(bytes, 0, area->layout.claim_bytes);
	claim_out(bytes, &here, disk_layout_claim_at(&area->layout, here.head.node));
}
