/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * seen_wire.h - what a node has seen of network stores, by which it knows one that was restored from a backup.
 *
 * Caller: cluster/stores. docs/internals/format-arbiter.md has the file.
 *
 * Reads of these stores are never stale. So a store whose revision or block has gone back has forgotten a
 * write. It stays refused, also when it has caught up, until it is made anew and has another identity.
 *
 * Pure: no I/O, no clock, no allocation.
 */
#ifndef HOLDFAST_SEEN_WIRE_H
#define HOLDFAST_SEEN_WIRE_H

#include "quorum/netstore_wire.h"

enum { SEEN_BYTES = 28 + 16 * VIEW_NODES_MAX };

/* Of one store. Zeros: nothing was seen. */
struct seen {
	uint64_t identity, revision;
	uint32_t has_forgotten;
	uint32_t
		source; /* 24 bits of a hash of the address that has told this identity; 0: not known */
	struct netstore_mark marks[VIEW_NODES_MAX];
};

/* Take in the answer to a request that was made after the last answer had come. Returns 1 if more than
 * the revision has changed. */
int seen_note(struct seen *seen, const struct netstore_answer *answer,
	      const struct paxos_block blocks[VIEW_NODES_MAX]);

/* 0, or RC_PROTOCOL. */
int seen_in(const uint8_t data[SEEN_BYTES], struct seen *seen);
void seen_out(uint8_t data[SEEN_BYTES], const struct seen *seen);

#endif
