/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * store_wire.h - what a proposer asks of a store of any kind, and what a member's store holds.
 *
 * Callers: store_core (a member's store), arbiter_core (all others), the dispatcher and its codecs.
 *
 * A store has one block for each node. A node writes its own and reads all. Everything here is about
 * one instance of Disk Paxos, that for the successor of one view.
 *
 * Pure: no I/O, no clock, no allocation.
 */
#ifndef HOLDFAST_STORE_WIRE_H
#define HOLDFAST_STORE_WIRE_H

#include "base/bytes.h"
#include "quorum/paxos_wire.h"
#include "quorum/view_wire.h"

enum {
	STORE_TEXT_BYTES = 2 * RECORD_BYTES + 1,
	STORE_VERSION_BYTES = 20,
	STORE_BLOCK_BYTES_MAX = 24 + VIEW_BYTES,
	/* Rule 8: a block belongs to a store, which outlives incarnations. Its header says this one. */
	STORE_INCARNATION = 1,
};

/* The part of a paxos_block that is about this instance. All zero: the node has not taken part. */
struct store_block {
	uint64_t sequence; /* grows with each change, also across restarts */
	uint64_t mbal, bal;
	struct view value; /* if bal is not 0 */
};

struct store_request {
	uint64_t token;		  /* 0: no request */
	struct store_block block; /* to write; all zero: the request is a read */
};

static inline int store_is_write(const struct store_request *request)
{
	return request->block.sequence != 0;
}

/* Of all blocks a proposer needs three. So an answer fits into a datagram. */
enum store_shown { STORE_OWN, STORE_HIGHEST_MBAL, STORE_HIGHEST_BAL, STORE_SHOWN };

struct store_answer {
	uint64_t token;
	struct store_block blocks[STORE_SHOWN]; /* of a read; else zero */
};

/* Which store, and how far it has come. */
struct store_version {
	uint32_t identity;   /* random, made when the store is; not 0 (rule 5) */
	uint64_t epoch;	     /* of its view */
	uint64_t generation; /* counts its saves */
};

/* What a node tells all others about its store. */
struct store_report {
	struct store_version version; /* as saved */
	uint32_t stopped;	      /* as in the image */
	uint8_t is_trusted;	      /* no sign that it was rolled back: it takes part */
	uint8_t is_slow;	      /* a save takes M or longer, or fails for so long */
	uint8_t is_deciding;	      /* it saves a later view, and tells that only afterwards */
	nodes_t proposers;	      /* their blocks hold a value for the next view */
};

/* What a member's store holds. */
struct store_image {
	struct store_version version;
	struct view view;			    /* the newest that is known to be decided */
	struct store_block blocks[VIEW_SLOTS];	    /* for its successor */
	struct store_version witnessed[VIEW_SLOTS]; /* the newest that each peer has reported */
	uint32_t stopped; /* the last incarnation that stopped all in order; 0: none */
};

/* The node that has written a block with an mbal. */
static inline unsigned store_block_owner(const struct store_block *block)
{
	return (unsigned)(block->mbal % NODES_MAX) + 1;
}

/* Fill in the blocks of an answer to `reader`. */
void store_answer_fill(struct store_answer *answer, const struct store_block blocks[VIEW_SLOTS],
		       unsigned reader);

/* The whole block, with `view` as its last decision. */
void store_block_expand(const struct store_block *block, const struct view *view,
			struct paxos_block *whole);

/* The following return 0, or RC_PROTOCOL for what cannot be. `epoch` is that of the present view. */
int store_block_reduce(const struct paxos_block *whole, uint64_t epoch, struct store_block *block);
int store_block_in(struct bytes_in *in, uint64_t epoch, struct store_block *block);
void store_block_out(struct bytes_out *out, const struct store_block *block);

/* STORE_VERSION_BYTES, which the caller has made sure of. */
void store_version_in(struct bytes_in *in, struct store_version *version);
void store_version_out(struct bytes_out *out, const struct store_version *version);

/* The view in a value of Disk Paxos; it must be of `epoch`, or begin an era in its place. */
int store_value_view(const struct paxos_value *value, uint64_t epoch, struct view *view);

/* A whole block in a line of JSON: its record in hexadecimal digits, as of node 1 in cluster 1, at
 * offset 0 and without a key. Any other text, also NULL, is a damaged block. */
enum record_verdict store_text_in(const char *text, struct paxos_block *block);
void store_text_out(char text[STORE_TEXT_BYTES], const struct paxos_block *block);

/* S5: an heir has the number of its forerunner plus one, and its halt ends what they all ran. So it does not matter which of
 * them an open ballot will name. Any other incarnation has a random number. */
static inline int store_stop_covers(uint32_t stopped, uint32_t incarnation)
{
	enum { HEIRS_MOST = 4 };

	return stopped && stopped - incarnation <= HEIRS_MOST;
}

#endif
