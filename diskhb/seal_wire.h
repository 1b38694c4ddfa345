/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * seal_wire.h - the keyed hash by which a record proves that a node of the cluster has written it.
 *
 * Callers: record_wire.c, which seals and judges every record; area.c and `holdfast disk init`, which make
 * the seal of a disk; key_io.c, which reads the cluster's key.
 *
 * The hash is BLAKE2b. Each disk has a key of its own, derived from the cluster's key, the cluster's id and
 * the disk's index. A record names its kind, its node and its offset. So it is good at one offset of one disk
 * only, and nobody without the cluster's key can make one. A seal does not prove that a record is the newest:
 * whoever can write the disk can put an old one back.
 *
 * Pure: no I/O, no clock, no allocation.
 */
#ifndef HOLDFAST_SEAL_WIRE_H
#define HOLDFAST_SEAL_WIRE_H

#include <stddef.h>
#include <stdint.h>

enum {
	CLUSTER_KEY_BYTES = 32,
	CLUSTER_KEY_PRINT_BYTES = 8,
	CLUSTER_KEY_PRINT_TEXT_BYTES = 2 * CLUSTER_KEY_PRINT_BYTES + 1,
	SEAL_BYTES = 16,
};

struct cluster_key {
	int is_set; /* 0: the cluster has no key */
	uint8_t bytes[CLUSTER_KEY_BYTES];
};

/* Of one disk. */
struct record_seal {
	int is_keyed; /* 0: records have zeros for a hash */
	uint8_t key[CLUSTER_KEY_BYTES];
};

/* The fingerprint, which tells keys apart without revealing them; zeros where there is no key. */
void cluster_key_print(const struct cluster_key *key, uint8_t print[CLUSTER_KEY_PRINT_BYTES]);

/* In hexadecimal; returns text. */
char *cluster_key_print_text(const uint8_t print[CLUSTER_KEY_PRINT_BYTES],
			     char text[CLUSTER_KEY_PRINT_TEXT_BYTES]);

/* disk_index: which of the cluster's disks it is. */
void record_seal_set(struct record_seal *seal, const struct cluster_key *key, uint64_t cluster,
		     uint8_t disk_index);

/* The hash of `bytes`; zeros without a key. `seal` may be NULL: no key. */
void record_seal_make(const struct record_seal *seal, const uint8_t *data, size_t bytes,
		      uint8_t hash[SEAL_BYTES]);

/* Is it the hash of `bytes`? */
int record_seal_ok(const struct record_seal *seal, const uint8_t *data, size_t bytes,
		   const uint8_t hash[SEAL_BYTES]);

#endif
