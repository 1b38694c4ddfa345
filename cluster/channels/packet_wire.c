/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * packet_wire.c - the sealed packet; see packet_wire.h.
 */
#include "cluster/channels/packet_wire.h"

#include <sodium/crypto_aead_xchacha20poly1305.h>

#include "base/bytes.h"

enum {
	MAGIC = 'H' | 'F' << 8,
	NONCE_AT = PACKET_HEAD_BYTES - crypto_aead_xchacha20poly1305_ietf_NPUBBYTES,
	/* What a key is derived from: the head from the sender to the session. */
	CONTEXT_AT = 4,
	CONTEXT_BYTES = NONCE_AT + 8 - CONTEXT_AT,
	GREETING_BYTES = 16 + PACKET_BOOT_BYTES,
};

static void session_key(const struct ring_key *key, const uint8_t *head,
			const struct packet_place *place, uint8_t derived[RING_KEY_BYTES])
{
	uint8_t context[CONTEXT_BYTES + sizeof place->source];

	memcpy(context, head + CONTEXT_AT, CONTEXT_BYTES);
	memcpy(context + CONTEXT_BYTES, place->source, sizeof place->source);
	ring_derive(key, "holdfast packet", context, sizeof context, derived);
}

size_t packet_seal(uint8_t data[PACKET_BYTES_MAX], const struct ring_key *key,
		   const struct packet_place *place, const struct packet *packet)
{
	struct bytes_out out = bytes_out(data, PACKET_HEAD_BYTES + MESSAGE_BYTES_MAX);
	uint8_t derived[RING_KEY_BYTES], *body = data + PACKET_HEAD_BYTES;
	size_t bytes;

	bytes_put16(&out, MAGIC);
	bytes_put8(&out, PACKET_VERSION);
	bytes_put8(&out, (uint8_t)packet->kind);
	bytes_put8(&out, packet->from);
	bytes_put8(&out, place->to);
	bytes_put32(&out, place->cluster);
	bytes_put32(&out, place->channel);
	bytes_put32(&out, key->generation);
	bytes_put32(&out, key->id);
	bytes_put64(&out, packet->session);
	bytes_put64(&out, packet->counter);
	bytes_put64(&out, packet->salt);
	if (packet->kind == PACKET_MESSAGE) {
		bytes_put_block(&out, packet->message, packet->bytes);
	} else {
		bytes_put64(&out, packet->challenge);
		bytes_put64(&out, packet->echo);
		bytes_put_block(&out, packet->boot, PACKET_BOOT_BYTES);
	}
	bytes = (size_t)(out.at - body);
	session_key(key, data, place, derived);
	crypto_aead_xchacha20poly1305_ietf_encrypt(body, NULL, body, bytes, data, PACKET_HEAD_BYTES,
						   NULL, data + NONCE_AT, derived);
	explicit_bzero(derived, sizeof derived);
	return bytes + PACKET_EXTRA_BYTES;
}

static enum packet_fate body_open(const uint8_t *data, size_t bytes, const struct ring_key *key,
				  const struct packet_place *place, struct packet *packet)
{
	struct bytes_in in = bytes_in(packet->message, bytes - PACKET_EXTRA_BYTES);
	uint8_t derived[RING_KEY_BYTES];
	int failed;

	session_key(key, data, place, derived);
	failed = crypto_aead_xchacha20poly1305_ietf_decrypt(
		packet->message, NULL, NULL, data + PACKET_HEAD_BYTES, bytes - PACKET_HEAD_BYTES,
		data, PACKET_HEAD_BYTES, data + NONCE_AT, derived);
	explicit_bzero(derived, sizeof derived);
	if (failed)
		return PACKET_FORGED;
	packet->bytes = bytes_left(&in);
	if (packet->kind == PACKET_MESSAGE)
		return PACKET_ACCEPTED;
	if (packet->bytes != GREETING_BYTES)
		return PACKET_MALFORMED;
	packet->challenge = bytes_get64(&in);
	packet->echo = bytes_get64(&in);
	bytes_get_block(&in, packet->boot, PACKET_BOOT_BYTES);
	return PACKET_ACCEPTED;
}

enum packet_fate packet_open(const uint8_t *data, size_t bytes, const struct ring *ring,
			     const struct packet_place *place, struct packet *packet)
{
	struct bytes_in in = bytes_in(data, bytes);
	const struct ring_key *key;
	uint32_t generation;

	if (bytes < 3 || bytes_get16(&in) != MAGIC)
		return PACKET_MALFORMED;
	if (bytes_get8(&in) != PACKET_VERSION)
		return PACKET_OTHER_VERSION;
	if (bytes < PACKET_EXTRA_BYTES || bytes > PACKET_BYTES_MAX)
		return PACKET_MALFORMED;
	packet->kind = bytes_get8(&in);
	packet->from = bytes_get8(&in);
	if (bytes_get8(&in) != place->to || bytes_get32(&in) != place->cluster ||
	    bytes_get32(&in) != place->channel)
		return PACKET_FOREIGN;
	generation = bytes_get32(&in);
	key = ring_find(ring, bytes_get32(&in));
	packet->session = bytes_get64(&in);
	packet->counter = bytes_get64(&in);
	packet->salt = bytes_get64(&in);
	if (packet->kind == PACKET_NONE || packet->kind >= PACKET_KINDS || !packet->from ||
	    packet->from > VIEW_NODES_MAX || !packet->session)
		return PACKET_MALFORMED;
	if (!key)
		return generation < ring->keys[0].generation ? PACKET_OLD_KEY : PACKET_WRONG_KEY;
	return body_open(data, bytes, key, place, packet);
}
