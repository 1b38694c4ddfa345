/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * test_packets.c - seals, frames, and which session of a peer is listened to.
 *
 * LINK: base pkg:libsodium cluster/channels/packet_wire.c cluster/client/ring_wire.c cluster/channels/frame_wire.c cluster/channels/session_core.c
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "cluster/channels/frame_wire.h"
#include "cluster/channels/session_core.h"

enum { OWN = 99, MEMBER_MS = 2000 };

static struct session_core core;
static struct session_event event;
static struct session_out out;

/* Sessions 10 to 19 are of boot 1, 20 to 29 of boot 2. */
static enum packet_fate hear(enum packet_kind kind, uint64_t session, uint64_t counter,
			     uint64_t echo)
{
	static struct packet packet;

	packet = (struct packet){ .kind = kind,
				  .session = session,
				  .counter = counter,
				  .echo = echo,
				  .boot = { (uint8_t)(session / 10) } };
	event.packet = &packet;
	session_core_step(&core, &event, &out);
	return out.fate;
}

#define PROOF(session, counter, fate)                                                              \
	assert_int_equal(hear(PACKET_ANSWER, session, counter, core.challenge), PACKET_##fate)
#define MESSAGE(session, counter, fate)                                                            \
	assert_int_equal(hear(PACKET_MESSAGE, session, counter, 0), PACKET_##fate)

static int session_10_is_proven(void **)
{
	event = (struct session_event){ .is_from_home = 1 };
	session_core_init(&core, OWN, 1000, MEMBER_MS);
	return hear(PACKET_ANSWER, 10, 5, 1000) != PACKET_ACCEPTED;
}

static void a_message_counts_once_on_each_channel(void **)
{
	MESSAGE(10, 4, STALE);
	MESSAGE(10, 8, ACCEPTED);
	MESSAGE(10, 6, ACCEPTED);
	MESSAGE(10, 6, REPLAYED);
	MESSAGE(10, 71, ACCEPTED);
	MESSAGE(10, 8, REPLAYED);
	MESSAGE(10, 7, REPLAYED);
	MESSAGE(10, 9, ACCEPTED);
	event.channel = 1;
	MESSAGE(10, 8, ACCEPTED);
}

static void a_restart_is_heard_and_its_past_leaves_no_state(void **)
{
	uint8_t before[sizeof core];

	MESSAGE(11, 1, STALE);
	assert_int_equal(out.reply, PACKET_ASK);
	PROOF(11, 2, ACCEPTED);
	MESSAGE(11, 3, ACCEPTED);
	memcpy(before, &core, sizeof core);
	event.now = mono_add_ms(event.now, MEMBER_MS);
	for (enum packet_kind kind = PACKET_MESSAGE; kind < PACKET_KINDS; kind++)
		assert_int_equal(hear(kind, 10, 5, 1000), PACKET_STALE);
	MESSAGE(11, 3, REPLAYED);
	assert_memory_equal(before, &core, sizeof core);
}

static void a_quick_reboot_waits_and_is_no_duplicate(void **)
{
	PROOF(20, 1, STALE);
	MESSAGE(10, 6, ACCEPTED); /* it was under way */
	PROOF(20, 2, STALE);
	event.now = mono_add_ms(event.now, MEMBER_MS);
	PROOF(20, 3, ACCEPTED);
}

static void late_copies_keep_no_reboot_out(void **)
{
	MESSAGE(10, 8, ACCEPTED);
	event.now = mono_add_ms(event.now, MEMBER_MS);
	event.channel = 1;
	MESSAGE(10, 7, ACCEPTED);
	PROOF(20, 1, ACCEPTED);
}

/* A device on one subnet can make a node send greetings there, and keep them. */
static void hoarded_greetings_keep_no_reboot_out(void **)
{
	event.now = mono_add_ms(event.now, MEMBER_MS);
	for (enum packet_kind kind = PACKET_MESSAGE + 1; kind < PACKET_KINDS; kind++)
		hear(kind, 10, 100 + kind, 0);
	PROOF(20, 1, ACCEPTED);
}

static void what_a_halted_node_has_missed_keeps_no_reboot_out(void **)
{
	event.now = mono_add_ms(event.now, MEMBER_MS);
	session_core_ignore(&core, event.now);
	MESSAGE(10, 6, STALE);
	PROOF(20, 1, ACCEPTED);
}

static void a_duplicate_displaces_nobody(void **)
{
	PROOF(20, 1, STALE);
	assert_true(out.ask_home);
	PROOF(10, 6, ACCEPTED);
	PROOF(20, 2, DUPLICATE);
	assert_true(out.reply == PACKET_REFUSE && out.echo == 20);
	MESSAGE(20, 3, STALE);
	MESSAGE(10, 7, ACCEPTED);
	event.now = mono_add_ms(event.now, MEMBER_MS);
	event.is_from_home = 0;
	PROOF(20, 4, STALE);
}

static void a_copy_of_the_same_boot_gives_way(void **)
{
	PROOF(11, 1, ACCEPTED);
	PROOF(10, 6, ACCEPTED);
	PROOF(11, 2, STALE);
	PROOF(10, 7, ACCEPTED);
	PROOF(11, 3, DUPLICATE);
}

static void a_refusal_is_for_one_session(void **)
{
	hear(PACKET_REFUSE, 10, 6, OWN + 1);
	assert_false(out.is_refused);
	hear(PACKET_REFUSE, 10, 7, OWN);
	assert_true(out.is_refused);
}

static void every_bit_is_sealed(void **)
{
	struct packet got, sent = { .kind = PACKET_ASK, .from = 1, .session = 3, .challenge = 7 };
	struct packet_place place = { 1, 2, 3, { 10, 0, 0, 1 } },
			    relayed = { 1, 2, 3, { 10, 0, 0, 9 } },
			    others[] = { { 0, 2, 3, { 0 } },
					 { 1, 0, 3, { 0 } },
					 { 1, 2, 0, { 0 } } };
	uint8_t data[PACKET_BYTES_MAX];
	struct ring ring;
	size_t bytes;

	ring_first(&ring, (uint8_t[RING_KEY_BYTES]){ 0 });
	bytes = packet_seal(data, ring.keys, &place, &sent);
	assert_int_equal(packet_open(data, bytes, &ring, &relayed, &got), PACKET_FORGED);
	assert_int_equal(packet_open(data, bytes, &ring, &place, &got), PACKET_ACCEPTED);
	assert_int_equal(got.challenge, 7);
	for (size_t i = 0; i < 3; i++)
		assert_int_equal(packet_open(data, bytes, &ring, &others[i], &got), PACKET_FOREIGN);
	for (size_t bit = 0; bit < 8 * bytes; bit++) {
		assert_int_not_equal(packet_open(data, bit / 8, &ring, &place, &got),
				     PACKET_ACCEPTED);
		data[bit / 8] ^= 1 << bit % 8;
		assert_int_not_equal(packet_open(data, bytes, &ring, &place, &got),
				     PACKET_ACCEPTED);
		data[bit / 8] ^= 1 << bit % 8;
	}
	/* docs/internals/channels.md */
	assert_true(PACKET_BYTES_MAX + 48 <= 1400);
}

static void frames_of_all_lengths_arrive_unless_damaged(void **)
{
	uint8_t packet[PACKET_BYTES_MAX], frame[FRAME_BYTES_MAX];
	struct frame_reader reader = { 0 };

	for (size_t size = 1; size <= sizeof packet; size++) {
		size_t bytes = frame_out(frame, memset(packet, size % 7 != 0, size), size);
		int got = 0;

		for (size_t i = 0; i < bytes; i++)
			assert_true(frame_in(&reader, frame[i] ^ (i == bytes / 2 ? 2 : 0)) <= 0);
		for (size_t i = 0; i < bytes; i++)
			got = frame_in(&reader, frame[i]);
		assert_int_equal(got, size);
		assert_memory_equal(reader.data, packet, size);
	}
}

#define STORY(name) cmocka_unit_test_setup(name, session_10_is_proven)

int main(void)
{
	const struct CMUnitTest tests[] = {
		STORY(a_message_counts_once_on_each_channel),
		STORY(a_restart_is_heard_and_its_past_leaves_no_state),
		STORY(a_quick_reboot_waits_and_is_no_duplicate),
		STORY(late_copies_keep_no_reboot_out),
		STORY(hoarded_greetings_keep_no_reboot_out),
		STORY(what_a_halted_node_has_missed_keeps_no_reboot_out),
		STORY(a_duplicate_displaces_nobody),
		STORY(a_copy_of_the_same_boot_gives_way),
		STORY(a_refusal_is_for_one_session),
		cmocka_unit_test(every_bit_is_sealed),
		cmocka_unit_test(frames_of_all_lengths_arrive_unless_damaged),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
