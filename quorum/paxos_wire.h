/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * paxos_wire.h - a node's block of Disk Paxos, and how a claim can end.
 *
 * Callers: paxos_core, paxos_io, lockd's locks, `holdfast disk show`. The cluster lock and each named
 * lock is one sequence of decisions, in which every node has one block. The bytes are described in
 * docs/internals/format-disk.md.
 *
 * A block is one record, so it is written whole or not at all. A node begins the next epoch in the same
 * write that tells the last decision, and no torn write can keep one and lose the other.
 *
 * Pure: no I/O, no clock, no allocation.
 */
#ifndef HOLDFAST_PAXOS_WIRE_H
#define HOLDFAST_PAXOS_WIRE_H

#include "diskhb/super_wire.h"

enum {
	PAXOS_VALUE_MAX = 200,
	/* A node may begin an epoch at most this far ahead of the last decision that it knows. Without a
	 * bound, one large number would leave no epoch to anybody after it. */
	PAXOS_STEP_MAX = 1000,
};

/* Decided every millisecond, epochs reach it in 8900 years. */
#define PAXOS_EPOCH_MAX (UINT64_C(1) << 48)

struct paxos_value {
	uint16_t node; /* that proposed it; 0: no value */
	uint16_t bytes;
	uint8_t data[PAXOS_VALUE_MAX]; /* zeros behind `bytes` */
};

/* mbal, bal and value are dblock[p] = (mbal, bal, inp) of Gafni and Lamport, for the instance `epoch`. */
struct paxos_block {
	struct record_head head;
	uint64_t epoch; /* 0: the node has not taken part yet; then mbal is 0 too */
	uint64_t mbal;	/* highest ballot that the node has begun */
	uint64_t bal;	/* highest ballot in which it has chosen `value`; 0: none, and no value */
	struct paxos_value value;
	uint64_t decided_epoch; /* of the last decision that it knows; 0: none, and no `decided` */
	uint64_t decided_ballot;
	struct paxos_value decided;
};

/* How a claim ends, or a look for the last decision. */
enum paxos_outcome {
	PAXOS_GRANTED = 1, /* claim: our value is decided, all bytes of it */
	PAXOS_LOST,	   /* claim: another value is decided */
	PAXOS_DECIDED,	   /* look: this is the last decision */
	PAXOS_NOTHING,	   /* look: nothing was decided yet */
	PAXOS_UNKNOWN,	   /* it failed; the value of a claim may still be decided later */
	PAXOS_NOT_MADE,	   /* claim: it failed before its value was written anywhere */
};

/* May a node begin `epoch`, if the last decision that it knows is `decided` (0: none)? */
int paxos_epoch_ok(uint64_t epoch, uint64_t decided);

/* want: node, cluster, seal and byte offset; its magic is filled in. Everything but the header is zeroed
 * when the verdict is not RECORD_OK. A block whose epochs are not plausible is RECORD_INVALID. */
enum record_verdict paxos_block_in(const uint8_t bytes[RECORD_BYTES],
				   const struct record_want *want, struct paxos_block *block);

/* Sequence, incarnation and nonce come from the block's header, the rest of the header from `want`. */
void paxos_block_out(uint8_t bytes[RECORD_BYTES], const struct paxos_block *block,
		     const struct record_want *want);

/* What a new disk holds from byte `from` on, for `bytes` (both multiples of RECORD_BYTES): a block without an
 * epoch for each node in each sequence, and zeros around them. So an erased block is never taken for an unused one. */
void paxos_blank_out(uint8_t *out, uint64_t from, size_t bytes, const struct super_record *super,
		     const struct disk_layout *layout);

#endif
