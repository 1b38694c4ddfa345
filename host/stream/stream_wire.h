/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * stream_wire.h - the three greetings that open a secure stream (docs/internals/format-stream.md).
 *
 * Callers: the files of host/stream. The input is hostile.
 *
 * Pure: no I/O, no clock, no allocation.
 */
#ifndef HOLDFAST_STREAM_WIRE_H
#define HOLDFAST_STREAM_WIRE_H

#include <stddef.h>
#include <stdint.h>

enum {
	STREAM_FORMAT = 1,
	STREAM_KEY_BYTES = 32,
	STREAM_LABEL_BYTES = 80,
	STREAM_NONCE_BYTES = 24,
	STREAM_GREETING_BYTES = 168,
	STREAM_TIMEOUT_LEAST_MS = 100,
	STREAM_TIMEOUT_MOST_MS = 600000,
};

enum stream_purpose { STREAM_COMMANDS = 1, STREAM_ARBITER, STREAM_INVITATION };

enum stream_greeting_kind {
	STREAM_HELLO = 1, /* of the caller */
	STREAM_WELCOME,	  /* of the listener */
	STREAM_PROOF,	  /* of the caller: its hello was no replay */
	STREAM_REFUSAL,	  /* of the listener, in place of a welcome; it proves nothing */
};

struct stream_greeting {
	unsigned format, kind, purpose, version;
	uint32_t timeout_ms;
	char label[STREAM_LABEL_BYTES];
	uint8_t public_key[STREAM_KEY_BYTES];
	uint8_t nonce[STREAM_NONCE_BYTES];
};

/* With its hash under this key. */
void stream_greeting_encode(const struct stream_greeting *greeting,
			    const uint8_t key[STREAM_KEY_BYTES],
			    uint8_t data[STREAM_GREETING_BYTES]);

/* 0, or -1 if it is none. Of another format, only that number is read. */
int stream_greeting_decode(const uint8_t data[STREAM_GREETING_BYTES],
			   struct stream_greeting *greeting);

/* Was it made with this key? */
int stream_greeting_is_sealed(const uint8_t data[STREAM_GREETING_BYTES],
			      const uint8_t key[STREAM_KEY_BYTES]);

#endif
