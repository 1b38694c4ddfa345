/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * frame_wire.h - packets on a serial line.
 *
 * Caller: serial_io.c. A frame is a packet and its CRC-32C, stuffed by COBS (Cheshire and Baker, 1999), with
 * a zero at each end. So noise costs only the frame that it hits, and is not taken for forgery.
 *
 * Pure: no I/O, no clock, no allocation.
 */
#ifndef HOLDFAST_FRAME_WIRE_H
#define HOLDFAST_FRAME_WIRE_H

#include "cluster/channels/packet_wire.h"

enum { FRAME_BYTES_MAX = PACKET_BYTES_MAX + 4 + (PACKET_BYTES_MAX + 4) / 254 + 3 };

/* Zeros are a fresh one. */
struct frame_reader {
	size_t bytes;
	uint8_t data[FRAME_BYTES_MAX];
};

/* Returns the number of bytes. */
size_t frame_out(uint8_t frame[FRAME_BYTES_MAX], const uint8_t *packet, size_t bytes);

/* Take one byte. Returns 0 until a frame ends; then RC_PROTOCOL, or the length of the packet, which is in
 * reader->data until the next call. */
int frame_in(struct frame_reader *reader, uint8_t byte);

#endif
