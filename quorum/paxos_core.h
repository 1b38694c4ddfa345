/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * paxos_core.h - decides one value for each epoch on a set of disks, by Disk Paxos (Gafni and
 * Lamport). No safety rests on time.
 *
 * Callers: paxos_io.c, for the cluster lock and for each named lock; the simulator of the tests. A step
 * function: no clock, no I/O, no allocation.
 *
 * ---- What is on a disk ----
 *
 * Every node has one block on every disk. It alone writes it, and all read it:
 *	epoch			the epoch that the node takes part in
 *	mbal			the highest ballot that it has begun in that epoch
 *	bal, value		the highest ballot in which it has chosen a value, and the value
 *	decided_epoch, decided	the last decision that it knows
 * A block is one record of 512 bytes, so it is old or new, never both. One request reads all blocks of a
 * disk. A ballot is 64 times a round plus the node's number, so no two nodes share one. A majority is 1
 * of 1 disk, 2 of 2, 2 of 3.
 *
 * ---- A claim of epoch e ----
 *
 *	phase 1	Take a ballot b above all seen in e. On each disk, write (e, b, bal, value), then read all
 *		blocks. Done when that has worked on a majority.
 *	phase 2	Take the value v with the highest bal of epoch e among all blocks read and our own. If
 *		there is none, take ours. On each disk, write (e, b, b, v), then read all blocks. v is
 *		decided when that has worked on a majority.
 *
 * What a read may show:
 *  - A block of e with mbal > b: the ballot has failed. A larger one is tried after a random pause.
 *  - A block of a later epoch: the claim ends, its outcome unknown.
 *  - The decision of e: the claim ends with it.
 *
 * A read counts only if every block in it can be understood, and if it shows our own block as we last
 * wrote it on this disk. Otherwise our write was lost or misdirected, or the read is stale: the block is
 * written again.
 *
 * ---- At most one value is decided for an epoch ----
 *
 * Claim. Let node p have decided (e, b, v). Then every block of e with a bal above b has the value v,
 * whoever writes it.
 *
 * Proof, by contradiction. Let b' be the smallest bal above b that is written with another value, and q
 * the node that writes it.
 *  1. p wrote and then read phase 2 of b on a majority of disks. q wrote and then read phase 1 of b' on a
 *     majority. The two majorities share a disk d.
 *  2. If q's phase 1 write to d had come before p's read of d, p would have read an mbal of at least b'
 *     there, for a node's blocks only grow. Then p would not have decided.
 *  3. So p's phase 2 write to d came before q's read of d. There q read (e, b, b, v), or a later block of
 *     p.
 *  4. It was no block of a later epoch, or q would have given up. So it had a bal of at least b.
 *  5. q chose the value with the highest bal that it read. That bal is at least b, by step 4, and below
 *     b', or q would have given up.
 *  6. b' is the smallest bal above b with another value. So the value that q chose is v, a contradiction.
 *
 * A node's blocks only grow: it writes to one disk in order. What it has begun it knows from its memory
 * or, after a crash, from a majority of its blocks.
 *
 * A second decision of e is such a block, so it has the same value. What a node copies from another's
 * `decided` is a decision. Values are never chosen from `decided`.
 *
 * ---- Weights, and a disk at home ----
 *
 * The stores of a view are disks with weights. A majority is then more than half of the total weight.
 * Any two of those share a disk, and the proof asks for no more.
 *
 * One of them is the node's own. Each block goes there first, and to the others when that write has
 * ended. So after a crash this disk alone tells all that the node has begun.
 *
 * ---- A write that lands late ----
 *
 * It harms nothing. A disk gets no further request of this node until the late one has ended (S7), so the
 * node's writes land in order. And no write counts before a later read has shown it.
 * This needs a target that ends the writes of a former session. tgtd does so only at a reset, which it gets only
 * by iscsi:// and under its own vendor name (host/disk/disk_iscsi.c).
 *
 * ---- The ballot that is prepared in advance ----
 *
 * Phase 1 does not need the value. So when our own value was decided for e, the write that tells it also
 * begins phase 1 of e + 1, and a read completes it. The claim of e + 1 is then phase 2 alone: one write
 * and one read for each disk. The proof does not ask how much time lies between the phases. If another
 * node has begun a ballot meanwhile, the read of phase 2 shows it.
 *
 * ---- Nothing decided is forgotten ----
 *
 *  1. A node that has chosen a value in an epoch leaves that epoch only after it has seen the decision. It
 *     takes the decision along in the same block.
 *  2. So a majority of disks shows the last decision, a later one, or the value chosen.
 *  3. A reader that finds only the value chosen completes the ballot itself, after giving its owner a
 *     moment.
 * If a node begins an epoch and never looked at an undecided earlier one, the earlier one stays unknown.
 *
 * ---- What is assumed ----
 *
 *  - A block stays as it was written. diskhb/witness_core.h guards against disks that break this.
 *  - A node is one process at a time; the slot of the heartbeat sees to that. When an incarnation begins,
 *    the writes of the former one have landed, or never will (the wait in the claim of the slot; on
 *    tgtd, the reset at the opening). If another process writes to our block, incarnation and nonce show
 *    it, and the core ends: PAXOS_WHY_DUPLICATE.
 *  - A read shows one moment of the disk. A read that mixes moments is not noticed.
 *  - The first read of an incarnation shows the disk as it is; the node takes its own block over from it.
 *    Nothing can prove this, for this incarnation has written nothing yet. For the same reason a look
 *    without a write proves nothing against a disk that lies.
 *
 * Memory is the caller's. Blocks are used during the step only.
 */
#ifndef HOLDFAST_PAXOS_CORE_H
#define HOLDFAST_PAXOS_CORE_H

#include <stddef.h>
#include <stdint.h>

#include "base/mono.h"
#include "quorum/paxos_wire.h"

enum {
	PAXOS_DISKS_MAX = 19, /* the stores of a view: 16 members and 3 arbiters */
	PAXOS_ACTIONS_MAX = PAXOS_DISKS_MAX + 1,
};

struct paxos_config {
	uint16_t node, nodes_max;
	unsigned disks;		 /* 1..PAXOS_DISKS_MAX */
	const unsigned *weights; /* of each disk, read by paxos_core_init() alone; NULL: 1 each */
	uint32_t incarnation, nonce;
	uint32_t io_timeout_ms;
	uint32_t retry_ms; /* pause after a failure, and the least one after a collision */
	uint64_t seed;	   /* not the same on two nodes */
	int owns_next;	   /* after a grant, make the next epoch cheap */
	int is_new;	   /* this node has never written its block: damage there hides nothing */
};

enum paxos_event_kind {
	PAXOS_EVENT_TICK,
	PAXOS_EVENT_READ_DONE,	/* answer to PAXOS_ACTION_READ, once */
	PAXOS_EVENT_WRITE_DONE, /* answer to PAXOS_ACTION_WRITE, once */
	PAXOS_EVENT_LATE,	/* a request that was answered as outstanding has now ended */
	PAXOS_EVENT_CLAIM,
	PAXOS_EVENT_LOOK,    /* what was decided last? */
	PAXOS_EVENT_PREPARE, /* begin `epoch` already; not answered; dropped while one is under way */
	PAXOS_EVENT_CANCEL, /* the operation is not answered any more */
};

struct paxos_event {
	enum paxos_event_kind kind;
	mono_t now;
	/* READ_DONE, WRITE_DONE, LATE */
	unsigned disk; /* 0..disks-1 */
	uint64_t token;
	int rc;
	int outstanding; /* it may still land: LATE follows */
	const struct paxos_block
		*blocks; /* READ_DONE with rc 0: of node i + 1, nodes_max of them */
	/* CLAIM, PREPARE */
	uint64_t epoch; /* not 0 */
	uint64_t known; /* CLAIM: an epoch that is known from elsewhere to be decided; 0: none */
	const uint8_t *data; /* CLAIM: the value */
	uint16_t bytes;	     /* 1..PAXOS_VALUE_MAX */
	mono_t deadline;     /* CLAIM, LOOK; not never */
};

enum paxos_why {
	PAXOS_WHY_NONE,
	PAXOS_WHY_DISKS,       /* too few disks answered; rc, disk: of one of them */
	PAXOS_WHY_DAMAGED,     /* the block of `node` on `disk` cannot be read */
	PAXOS_WHY_NEWER,       /* it is of a newer format */
	PAXOS_WHY_FORGED,      /* it was not written with the cluster's key */
	PAXOS_WHY_LIES,	       /* `disk` does not show what was written to it */
	PAXOS_WHY_COLLISIONS,  /* others claimed at the same time, again and again */
	PAXOS_WHY_PASSED,      /* `epoch` of the answer, a later one, has begun */
	PAXOS_WHY_DUPLICATE,   /* another machine writes our blocks; final */
	PAXOS_WHY_CONFLICT,    /* two decisions of one epoch differ; final */
	PAXOS_WHY_NUMBERS,     /* no larger ballot is left */
	PAXOS_WHY_FORGOTTEN,   /* the disks do not show a decision that is known */
	PAXOS_WHY_UNCONFIRMED, /* decided, but `node` has not told it back (paxos_io.c) */
};

struct paxos_answer {
	enum paxos_outcome outcome;
	uint64_t
		epoch; /* of the claim; of the decision looked for; UNKNOWN: see PAXOS_WHY_PASSED */
	struct paxos_value value; /* GRANTED, LOST, DECIDED; .node is the winner */
	enum paxos_why why;	  /* UNKNOWN, NOT_MADE; PAXOS_WHY_NONE with all others */
	unsigned disk;
	uint16_t node;
	int rc;
};

enum paxos_action_kind {
	PAXOS_ACTION_READ,  /* the blocks of all nodes */
	PAXOS_ACTION_WRITE, /* our block */
	PAXOS_ACTION_DONE,  /* the operation is over */
};

struct paxos_action {
	enum paxos_action_kind kind;
	unsigned disk;
	uint64_t token;
	mono_t deadline;
	const struct paxos_block *block;   /* WRITE: valid until the next step */
	const struct paxos_answer *answer; /* DONE: as long */
};

struct paxos_out {
	struct paxos_action actions[PAXOS_ACTIONS_MAX];
	size_t count;
};

/* ---- the state; the caller provides the memory, the fields are the core's ---- */

enum paxos_path { PAXOS_PATH_IDLE, PAXOS_PATH_READ, PAXOS_PATH_WRITE, PAXOS_PATH_STUCK };

struct paxos_disk {
	enum paxos_path path;
	unsigned weight;
	uint64_t token;
	int is_write;
	uint64_t writing;   /* sequence of the block under way */
	uint64_t tried;	    /* largest that was handed to it */
	uint64_t written;   /* what it has: 0 unknown */
	uint64_t reading;   /* round of the read under way */
	uint64_t done;	    /* round whose read counted */
	int own_seen;	    /* our block was read from it in this incarnation */
	int lied;	    /* it showed our block otherwise than it was written */
	mono_t again;	    /* not before */
	enum paxos_why why; /* why its last read or write did not count */
	uint16_t why_node;
	int rc;
};

enum paxos_op { PAXOS_OP_NONE, PAXOS_OP_CLAIM, PAXOS_OP_LOOK };

enum paxos_stage {
	PAXOS_STAGE_IDLE,
	PAXOS_STAGE_LOOK,
	PAXOS_STAGE_PHASE1,
	PAXOS_STAGE_PHASE2,
	PAXOS_STAGE_PAUSE,
};

struct paxos_core {
	struct paxos_config config;
	mono_t now;
	unsigned quorum; /* the least weight that is a majority */
	uint64_t random;
	uint64_t next_token;
	struct paxos_disk *disks;
	const struct paxos_disk *home; /* written before all others; NULL: none */
	struct paxos_block own;	       /* as it should be on every disk */
	int recovered;		       /* own is what the disks had */
	enum paxos_why broken;	       /* DUPLICATE or CONFLICT: no more writes */
	uint64_t needs;		       /* sequence that a disk must have, to be of use */
	/* What runs. */
	enum paxos_stage stage;
	uint64_t round; /* each look and each phase is one */
	uint64_t owned; /* epoch whose phase 1 is complete with own.mbal; 0: none */
	uint64_t
		target; /* epoch that the phases are of: the claim's, or one to be completed first */
	struct paxos_value best; /* of the highest bal seen in `target` */
	uint64_t best_bal;
	uint64_t highest; /* mbal seen in `target` */
	uint64_t latest;  /* epoch seen */
	uint64_t chosen;  /* epoch above all decisions in which a value was seen, in this look */
	mono_t pause_until;
	unsigned collisions, looks;
	mono_t background_until; /* until when the block is written, and phase 1 done, unasked */
	/* The operation. */
	enum paxos_op op;
	uint64_t epoch, known; /* of the claim */
	struct paxos_value value;
	int made;
	mono_t deadline;
	struct paxos_answer answer;
	int answered; /* in this step */
};

/* `disks` is memory for config->disks of them, and lives as long as the core. */
void paxos_core_init(struct paxos_core *core, const struct paxos_config *config,
		     struct paxos_disk *disks);

/* Right after paxos_core_init(): disk `home` is this node's own, and holds `own` as its block. */
void paxos_core_resume(struct paxos_core *core, unsigned home, const struct paxos_block *own);

/* One event in, all that follows from it out; out is emptied first. CLAIM and LOOK only while no
 * operation is under way. */
void paxos_core_step(struct paxos_core *core, const struct paxos_event *event,
		     struct paxos_out *out);

/* The moment of the next TICK; MONO_NEVER while there is nothing to wait for. */
mono_t paxos_core_deadline(const struct paxos_core *core);

/* Is an operation under way? */
int paxos_core_is_busy(const struct paxos_core *core);

/* Is any request in the hands of a disk? */
int paxos_core_is_waiting(const struct paxos_core *core);

/* "too few disks answered"; static text. */
const char *paxos_why_text(enum paxos_why why);

#endif
