/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * stream_wire.c - greetings; see stream_wire.h.
 */
#include "host/stream/stream_wire.h"

#include <sodium/crypto_generichash.h>
#include <sodium/crypto_verify_16.h>

#include "base/bytes.h"

enum {
	MAGIC = 0x53534648, /* "HFSS" */
	HASH_BYTES = 16,
	HASHED_BYTES = STREAM_GREETING_BYTES - HASH_BYTES,
};

void stream_greeting_encode(const struct stream_greeting *greeting,
			    const uint8_t key[STREAM_KEY_BYTES],
			    uint8_t data[STREAM_GREETING_BYTES])
{
	struct bytes_out out = bytes_out(data, HASHED_BYTES);

	bytes_put32(&out, MAGIC);
	bytes_put(&out, 2, greeting->format);
	bytes_put(&out, 2, greeting->kind);
	bytes_put(&out, 2, greeting->purpose);
	bytes_put(&out, 2, greeting->version);
	bytes_put32(&out, greeting->timeout_ms);
	bytes_put_block(&out, greeting->label, sizeof greeting->label);
	bytes_put_block(&out, greeting->public_key, sizeof greeting->public_key);
	bytes_put_block(&out, greeting->nonce, sizeof greeting->nonce);
	assert(out.at == out.end);
	crypto_generichash(data + HASHED_BYTES, HASH_BYTES, data, HASHED_BYTES, key,
			   STREAM_KEY_BYTES);
}

int stream_greeting_decode(const uint8_t data[STREAM_GREETING_BYTES],
			   struct stream_greeting *greeting)
{
	struct bytes_in in = bytes_in(data, HASHED_BYTES);

	memset(greeting, 0, sizeof *greeting);
	if (bytes_get32(&in) != MAGIC)
		return -1;
	greeting->format = bytes_get16(&in);
	if (greeting->format != STREAM_FORMAT)
		return 0;
	greeting->kind = bytes_get16(&in);
	greeting->purpose = bytes_get16(&in);
	greeting->version = bytes_get16(&in);
	greeting->timeout_ms = bytes_get32(&in);
	bytes_get_block(&in, greeting->label, sizeof greeting->label);
	bytes_get_block(&in, greeting->public_key, sizeof greeting->public_key);
	bytes_get_block(&in, greeting->nonce, sizeof greeting->nonce);
	return greeting->label[STREAM_LABEL_BYTES - 1] ? -1 : 0;
}

int stream_greeting_is_sealed(const uint8_t data[STREAM_GREETING_BYTES],
			      const uint8_t key[STREAM_KEY_BYTES])
{
	uint8_t hash[HASH_BYTES];

	crypto_generichash(hash, sizeof hash, data, HASHED_BYTES, key, STREAM_KEY_BYTES);
	return crypto_verify_16(hash, data + HASHED_BYTES) == 0;
}
