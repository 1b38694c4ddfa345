/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fuzz_channel_wire.c - packets, frames, echoes and the file of the key ring, from any bytes and back.
 *
 * LINK: base pkg:libsodium cluster/channels/packet_wire.c cluster/client/ring_wire.c cluster/channels/frame_wire.c cluster/channels/echo_wire.c
 */
#include "base/bytes.h"
#include "base/crc32c.h"
#include "cluster/channels/echo_wire.h"
#include "cluster/channels/frame_wire.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void packets(const uint8_t *data, size_t size)
{
	static const struct ring ring = { .count = 1 };
	static const struct packet_place place;
	struct packet got,
		sent = { .kind = PACKET_MESSAGE, .from = 1, .session = 1, .bytes = size };
	uint8_t sealed[PACKET_BYTES_MAX];
	size_t bytes;

	assert(packet_open(data, size, &ring, &place, &got) != PACKET_ACCEPTED);
	if (size > MESSAGE_BYTES_MAX)
		return;
	memcpy(sent.message, data, size);
	bytes = packet_seal(sealed, ring.keys, &place, &sent);
	assert(packet_open(sealed, bytes, &ring, &place, &got) == PACKET_ACCEPTED);
	assert(got.bytes == size && memcmp(got.message, data, size) == 0);
}

/* The input as noise, and then as a packet: that must arrive. */
static void frames(const uint8_t *data, size_t size)
{
	struct frame_reader reader = { 0 };
	uint8_t frame[FRAME_BYTES_MAX];
	int got = 0;

	for (size_t i = 0; i < size; i++)
		frame_in(&reader, data[i]);
	if (size == 0 || size > PACKET_BYTES_MAX)
		return;
	for (size_t i = 0, bytes = frame_out(frame, data, size); i < bytes; i++)
		got = frame_in(&reader, frame[i]);
	assert(got == (int)size && memcmp(reader.data, data, size) == 0);
}

static void rings(const uint8_t *data, size_t size)
{
	uint8_t file[2 * RING_FILE_BYTES_MAX], again[RING_FILE_BYTES_MAX];
	struct bytes_out out = bytes_out(file, sizeof file);
	struct ring ring;

	if (size + 4 > sizeof file)
		return;
	bytes_put_block(&out, data, size);
	bytes_put32(&out, crc32c(data, size));
	if (ring_in(file, size + 4, &ring) == 0)
		assert(ring_out(again, &ring) == size + 4 && memcmp(again, file, size + 4) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	packets(data, size);
	frames(data, size);
	rings(data, size);
	echo_is_reply(data, size, 0, 0);
	echo_is_reply(data, size, 1, 0);
	return 0;
}
