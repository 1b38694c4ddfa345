/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * arbiter_core.h - this node's use of the stores that are no members: lock disks and servers.
 *
 * Caller: the dispatcher. No clock, no I/O, no allocation.
 *
 * It passes on the requests of the proposer. In between it reads each arbiter every M. That tells
 * whether the arbiter works before it is needed, and whether it knows a newer view. An arbiter that
 * lacks the present view, or shows our block damaged, is written our block. So is one that has left
 * the view: whoever comes with an older view learns the newer one there, and decides nothing.
 *
 * A read does not tell whether an arbiter still takes writes. So it is written our block every 10 M.
 * That takes nothing back (S2, S7):
 *  1. The block is the saved one of our own store, and the proposer writes there first.
 *  2. So no block that we have sent to an arbiter is newer.
 *  3. It is one of this core's requests, and these land in order.
 * It is put off while a member is silent, so a claim does not find it under way.
 *
 * ---- What every kind of arbiter must do ----
 *
 *  - Keep one paxos_block for each node. A write is durable when it is answered.
 *  - Refuse a request for another identity than its own. A store made anew has a new one (rule 5).
 *  - Answer each request once, whenever that is. This core asks one thing at a time.
 *  - Never let a write land after a later one of that node, also across a restart (rule 6). A server
 *    can tell by (epoch, sequence). For a disk, lockd waits until the earlier write has ended.
 * A read may be stale. Disk Paxos notices that, and no lease rests on an arbiter.
 */
#ifndef HOLDFAST_ARBITER_CORE_H
#define HOLDFAST_ARBITER_CORE_H

#include "base/mono.h"
#include "quorum/store_wire.h"

/* Those of the view, those that are to follow, and former ones. */
enum { ARBITER_SLOTS = 4 * VIEW_ARBITERS_MAX };

struct arbiter_facts {
	mono_t now;
	const struct view *view;
	const struct view_settings *wanted; /* its arbiters are tried too; may be NULL */
	const struct store_block *own;	    /* NULL: this node may not write now */
	int is_recorded;		    /* a quorum of the view's stores has the view */
	int is_calm;			    /* all members answer */
};

enum arbiter_action_kind {
	ARBITER_READ,
	ARBITER_WRITE,
	ARBITER_WORKS,
	ARBITER_FAILS,	   /* an alarm, and no more (S8) */
	ARBITER_RETIRED,   /* no view needs it any more, and it tells so (rule 9) */
	ARBITER_ABANDONED, /* the same, but it could not be told */
};

struct arbiter_action {
	enum arbiter_action_kind kind;
	uint64_t identity;
	const struct store_block *block; /* WRITE: valid until the next call */
	int has_other_history;		 /* FAILS: that is why */
};

struct arbiter_out {
	struct arbiter_action actions[2 * ARBITER_SLOTS];
	size_t count;
};

/* What an answer has brought. */
struct arbiter_news {
	struct view view;	    /* a newer view; epoch 0: none */
	struct store_answer answer; /* for the proposer; token 0: none */
	uint64_t own_epoch;	    /* of the view in our own block; 0: not known */
};

enum arbiter_health { ARBITER_UNTRIED, ARBITER_GOOD, ARBITER_BAD };

struct arbiter {
	uint64_t identity;
	enum arbiter_health health, told;
	int has_told_history; /* of other_epoch; it may have been failing before, for another reason */
	int was_in_view;
	int is_busy, is_writing;
	int is_read;	/* its last request was a read that succeeded */
	int is_damaged; /* our block there */
	int write_failed;
	uint64_t epoch;	      /* the newest view that it has shown */
	uint64_t other_epoch; /* a higher one that it shows instead, of another history; 0: none */
	uint64_t written;     /* the newest view that it was written */
	mono_t poll_at, late_at, rewrite_at;
	struct store_request request; /* of the proposer; it stays until it has succeeded */
	int is_requested;	      /* it is what is under way */
};

struct arbiter_core {
	unsigned self;
	uint32_t member_ms;
	unsigned count;
	struct arbiter arbiters[ARBITER_SLOTS];
};

void arbiter_core_init(struct arbiter_core *core, unsigned self, uint32_t member_ms);

/* A view was learned. Requests about the former one are forgotten. */
void arbiter_core_view(struct arbiter_core *core, mono_t now, const struct view *view);

/* A request of the proposer to an arbiter of the view. It is repeated until it succeeds. */
void arbiter_core_request(struct arbiter_core *core, uint64_t identity,
			  const struct store_request *request);

/* Nothing has reached this arbiter so far. So its next answer tells how it is, also if that is a failure again. */
void arbiter_core_untry(struct arbiter_core *core, uint64_t identity);

/* A READ or WRITE has ended. blocks: of a READ with rc 0, node n at [n - 1], VIEW_NODES_MAX of them. */
void arbiter_core_done(struct arbiter_core *core, mono_t now, const struct view *view,
		       uint64_t identity, int rc, const struct paxos_block *blocks,
		       struct arbiter_news *news);

/* What follows from all of that. */
void arbiter_core_step(struct arbiter_core *core, const struct arbiter_facts *facts,
		       struct arbiter_out *out);
mono_t arbiter_core_deadline(const struct arbiter_core *core);

/* How many arbiters of `settings` work. */
unsigned arbiter_core_working(const struct arbiter_core *core,
			      const struct view_settings *settings);

/* The highest epoch that any has shown, of whichever history; 0: none. */
uint64_t arbiter_core_highest(const struct arbiter_core *core);

/* Were most arbiters of the view read, and know neither a later view nor another era? */
int arbiter_core_vouches(const struct arbiter_core *core, const struct view *view);

#endif
