/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * frame_wire.c - packets on a serial line; see frame_wire.h.
 */
#include "cluster/channels/frame_wire.h"

#include "base/bytes.h"
#include "base/crc32c.h"
#include "base/rc.h"

enum { LONGEST_RUN = 255 }; /* the one code that no zero follows */

size_t frame_out(uint8_t frame[FRAME_BYTES_MAX], const uint8_t *packet, size_t bytes)
{
	uint32_t crc = crc32c(packet, bytes);
	size_t code_at = 1, at = 2;

	assert(bytes <= PACKET_BYTES_MAX);
	frame[0] = 0;
	for (size_t i = 0; i < bytes + 4; i++) {
		uint8_t byte = i < bytes ? packet[i] : (uint8_t)(crc >> 8 * (i - bytes));

		if (byte)
			frame[at++] = byte;
		if (!byte || at - code_at == LONGEST_RUN) {
			frame[code_at] = (uint8_t)(at - code_at);
			code_at = at++;
		}
	}
	frame[code_at] = (uint8_t)(at - code_at);
	frame[at++] = 0;
	return at;
}

/* In place. Returns the new length; 0 if a run passes the end. */
static size_t unstuff(uint8_t *data, size_t bytes)
{
	size_t length = 0;

	for (size_t at = 0; at < bytes;) {
		size_t code = data[at];

		if (code > bytes - at)
			return 0;
		memmove(data + length, data + at + 1, code - 1);
		length += code - 1;
		at += code;
		if (code != LONGEST_RUN && at < bytes)
			data[length++] = 0;
	}
	return length;
}

int frame_in(struct frame_reader *reader, uint8_t byte)
{
	size_t bytes = reader->bytes;
	struct bytes_in crc;

	if (byte && bytes < sizeof reader->data)
		reader->data[reader->bytes++] = byte;
	if (byte || !bytes)
		return 0;
	reader->bytes = 0;
	bytes = unstuff(reader->data, bytes);
	if (bytes <= 4 || bytes - 4 > PACKET_BYTES_MAX)
		return RC_PROTOCOL;
	bytes -= 4;
	crc = bytes_in(reader->data + bytes, 4);
	return bytes_get32(&crc) == crc32c(reader->data, bytes) ? (int)bytes : RC_PROTOCOL;
}
