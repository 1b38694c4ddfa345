/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * ring_wire.c - the key ring; see ring_wire.h.
 */
#include "cluster/client/ring_wire.h"

#include <sodium/crypto_generichash.h>

#include "base/bytes.h"
#include "base/crc32c.h"
#include "base/rc.h"

static const uint8_t magic[6] = { 'H', 'F', 'n', 'k', 1, 0 }; /* with the format */

void ring_derive(const struct ring_key *key, const char *purpose, const void *context, size_t bytes,
		 uint8_t derived[RING_KEY_BYTES])
{
	uint8_t text[RING_CONTEXT_BYTES_MAX];
	struct bytes_out out = bytes_out(text, sizeof text);

	bytes_put_block(&out, purpose, strlen(purpose) + 1);
	if (context)
		bytes_put_block(&out, context, bytes);
	crypto_generichash(derived, RING_KEY_BYTES, text, (size_t)(out.at - text), key->bytes,
			   RING_KEY_BYTES);
}

void ring_key_set(struct ring_key *key, uint32_t generation, const uint8_t bytes[RING_KEY_BYTES])
{
	uint8_t print[RING_KEY_BYTES] = { 0 };
	struct bytes_in in = bytes_in(print, sizeof print);

	key->generation = generation;
	memcpy(key->bytes, bytes, RING_KEY_BYTES);
	ring_derive(key, "holdfast key id", NULL, 0, print);
	key->id = bytes_get32(&in);
}

void ring_first(struct ring *ring, const uint8_t cluster_key[RING_KEY_BYTES])
{
	uint8_t bytes[RING_KEY_BYTES];

	*ring = (struct ring){ .count = 1 };
	memcpy(ring->keys[0].bytes, cluster_key, RING_KEY_BYTES);
	ring_derive(&ring->keys[0], "holdfast network", NULL, 0, bytes);
	ring_key_set(&ring->keys[0], 0, bytes);
	explicit_bzero(bytes, sizeof bytes);
}

const struct ring_key *ring_find(const struct ring *ring, uint32_t id)
{
	for (unsigned k = 0; k < ring->count; k++)
		if (ring->keys[k].id == id)
			return &ring->keys[k];
	return NULL;
}

int ring_in(const uint8_t *data, size_t bytes, struct ring *ring)
{
	struct bytes_in in = bytes_in(data, bytes);

	if ((bytes != RING_FILE_BYTES_MAX && bytes != RING_FILE_BYTES_MAX - 4 - RING_KEY_BYTES) ||
	    memcmp(data, magic, sizeof magic) != 0)
		return RC_PROTOCOL;
	*ring = (struct ring){ 0 };
	for (in.at += sizeof magic; bytes_left(&in) > 4; in.at += RING_KEY_BYTES) {
		uint32_t generation = bytes_get32(&in);

		ring_key_set(&ring->keys[ring->count++], generation, in.at);
	}
	return bytes_get32(&in) == crc32c(data, bytes - 4) ? 0 : RC_PROTOCOL;
}

size_t ring_out(uint8_t data[RING_FILE_BYTES_MAX], const struct ring *ring)
{
	struct bytes_out out = bytes_out(data, RING_FILE_BYTES_MAX);

	bytes_put_block(&out, magic, sizeof magic);
	for (unsigned k = 0; k < ring->count; k++) {
		bytes_put32(&out, ring->keys[k].generation);
		bytes_put_block(&out, ring->keys[k].bytes, RING_KEY_BYTES);
	}
	bytes_put32(&out, crc32c(data, (size_t)(out.at - data)));
	return (size_t)(out.at - data);
}
