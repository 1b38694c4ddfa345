/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * ring_wire.h - the key ring: the one or two keys that protect what nodes send each other.
 *
 * Callers: the channels and the remote commands of clusterd; the command that founds a cluster.
 * docs/internals/format-cluster.md has the file.
 *
 * A node sends with its first key, and accepts both. Nobody uses a key as it is: ring_derive() makes one
 * for each purpose.
 *
 * Pure: no I/O, no clock, no allocation.
 */
#ifndef HOLDFAST_RING_WIRE_H
#define HOLDFAST_RING_WIRE_H

#include <stddef.h>
#include <stdint.h>

enum {
	RING_KEYS_MAX = 2,
	RING_KEY_BYTES = 32,
	RING_CONTEXT_BYTES_MAX = 128, /* purpose and context together */
	RING_FILE_BYTES_MAX = 10 + RING_KEYS_MAX * (4 + RING_KEY_BYTES),
};

struct ring_key {
	uint32_t generation; /* counts rotations; 0: derived from the cluster key */
	uint32_t id;	     /* a fingerprint; no secret */
	uint8_t bytes[RING_KEY_BYTES];
};

struct ring {
	unsigned count; /* 1 or 2 */
	struct ring_key keys[RING_KEYS_MAX];
};

void ring_key_set(struct ring_key *key, uint32_t generation, const uint8_t bytes[RING_KEY_BYTES]);

/* The ring of a cluster that has never rotated. */
void ring_first(struct ring *ring, const uint8_t cluster_key[RING_KEY_BYTES]);

/* NULL: the ring has no such key. */
const struct ring_key *ring_find(const struct ring *ring, uint32_t id);

/* A key for one purpose. `context` may be NULL. */
void ring_derive(const struct ring_key *key, const char *purpose, const void *context, size_t bytes,
		 uint8_t derived[RING_KEY_BYTES]);

/* The file. Returns 0 or RC_PROTOCOL; and the number of bytes. */
int ring_in(const uint8_t *data, size_t bytes, struct ring *ring);
size_t ring_out(uint8_t data[RING_FILE_BYTES_MAX], const struct ring *ring);

#endif
