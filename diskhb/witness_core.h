/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * witness_core.h - what the nodes remember of decisions, so that a disk which forgets one cannot have it made twice.
 *
 * Callers: hb_io.c hands in every heartbeat and asks what the next one shall tell; paxos_io.c hands in every
 * decision and asks whether it may be granted. No clock, no I/O, no allocation.
 *
 * Disk Paxos assumes that a block stays written. A keyed hash cannot show that, for an older copy has a good hash
 * too. So, for each sequence of decisions (the cluster lock, each named lock):
 *  1. A node keeps a mark of the latest decision that it knows: epoch, winner, digest of the value. A mark gives
 *     way only to one of a later epoch. lockd keeps the marks over restarts.
 *  2. Heartbeats carry the marks, and whoever reads one learns it.
 *  3. Nobody proposes a value for an epoch that its mark has reached, nor believes disks that show less.
 *  4. Two different marks of one epoch are a conflict. Nothing of that epoch is granted or held any more.
 *  5. Where the cluster has a key, a grant waits until every live node has told its mark back. The incumbent,
 *     who was granted the epoch before, does not wait. Without a key nobody waits: who is fast enough to need
 *     this rule can forge a heartbeat as well. For named locks, a node outside of clusterd's view does not
 *     count as alive: the disk would take longer to say so.
 *
 * Claim: two nodes that see each other alive are never granted the same epoch e, whatever the blocks show.
 *  1. By induction at most one of them was granted e - 1. So the other one, p, waited for this one, q.
 *  2. q told p's mark of e. So q had no other mark of e before, by rule 1, and had not been granted e.
 *  3. If q decides e for itself afterwards, it finds a conflict or a later epoch, and is not granted e.
 *
 * docs/internals/format-disk.md says what remains undetected.
 *
 * Ownership: all memory is the caller's.
 */
#ifndef HOLDFAST_WITNESS_CORE_H
#define HOLDFAST_WITNESS_CORE_H

#include "base/mono.h"
#include "diskhb/area_wire.h"

enum {
	WITNESS_SEQUENCES = LOCKS_MAX + 1, /* 0: the cluster lock; 1 + n: named lock n */
	/* A heartbeat tells so many marks that changed last, and a changing choice of all. */
	WITNESS_RECENT = SLOT_MARKS / 2,
};

/* What outlives the process. Each member is one word, so that a kill tears none. Zeros: nothing is known. */
struct witness_memory {
	uint64_t joined; /* bit n-1: a heartbeat of node n was ever seen */
	uint64_t marks[WITNESS_SEQUENCES];
};

struct witness_sequence {
	uint64_t agreed;      /* bit n-1: node n has told our mark */
	uint64_t granted;     /* the last epoch that this process was granted */
	uint8_t has_conflict; /* another mark of the same epoch was seen */
	uint8_t was_written;  /* the caller's: this process has written its block */
};

/* The caller sets the first four members; the others begin as zeros. */
struct witness {
	struct witness_memory *memory;
	unsigned disks;
	uint16_t nodes_max, locks_max;
	int has_waited;	  /* a grant was put off; the caller clears it */
	uint64_t awaited; /* the caller's; bit n-1: a grant waits for node n (rule 5) */
	uint64_t lost;	  /* the caller's: but that of a named lock not for these */
	uint16_t recent[WITNESS_RECENT];
	/* The last read of each disk: when it was submitted, and which slots were empty. */
	mono_t read_at[DISKS_MAX];
	uint64_t empty[DISKS_MAX];
	struct witness_sequence sequences[WITNESS_SEQUENCES];
};

/* The mark of a decision. epoch: 1 to 2^48; winner: 1 to 64. */
uint64_t witness_mark(uint64_t epoch, uint16_t winner, const uint8_t *value, size_t bytes);

/* A decision was made, read or remembered. sequence: 0..locks_max. */
void witness_learn(struct witness *witness, unsigned sequence, uint64_t mark);

/* The latest epoch that is known to be decided; 0: none. */
uint64_t witness_epoch(const struct witness *witness, unsigned sequence);

/* The mark of `sequence` is our own decision. Returns a node that has yet to tell it back; or 0, and then it
 * counts as granted. */
uint16_t witness_grant(struct witness *witness, unsigned sequence);

/* The slots of a disk were read, by a request that was submitted `at`. */
void witness_read(struct witness *witness, unsigned disk, const struct hb_view *view, mono_t at);

/* Fill in the marks of a heartbeat; its sequence number chooses among them. */
void witness_tell(const struct witness *witness, struct heartbeat_record *beat);

/* Is it known that `node` had never joined by the moment `at`? Then it had written no block. */
int witness_is_unused(const struct witness *witness, uint16_t node, mono_t at);

/* At `foreign_at` (ns 0: never) a read of blocks showed none of this cluster. That is damage, or another disk.
 * Only the superblock tells which, so a write must wait until the heartbeat has read the disk again. */
int witness_may_write(const struct witness *witness, unsigned disk, mono_t foreign_at);

#endif
