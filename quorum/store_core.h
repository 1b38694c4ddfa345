/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * store_core.h - a member's store: an acceptor of Disk Paxos in a file that is replaced whole.
 *
 * Caller: the dispatcher, for this node and for its peers. No clock, no I/O, no allocation.
 *
 * The store holds the newest decided view, and blocks for its successor. It serves only while that
 * view names it. It answers only when all blocks that it holds are saved. Who asks about an older
 * view gets no answer, and learns the newer one from the next heartbeat.
 *
 * ---- A store that was rolled back (S12) ----
 *
 * A restored file looks whole, but has forgotten its promises. Only others can tell.
 *  1. Each save has a version, which every message reports. Peers witness the highest.
 *  2. Whoever relies on a store saves that witness first: the proposer before it tells a decision,
 *     the coordinator before it commits.
 *  3. After a start the store is not trusted. It neither serves nor saves, so its version stays.
 *  4. It is trusted when all witnesses have answered, and none has witnessed more. If one has,
 *     the store is given up, and the node joins with a new one.
 * In a running cluster the witnesses are the replicas. Otherwise they are all nodes, for our view may
 * be an old one. That is why a cluster waits for all after a power failure. The wait ends early at an
 * operator's word, or after AUTO_START_TIMEOUT if a peer or the arbiters vouch: time alone is no
 * witness. A rollback that only the absent could tell goes unnoticed. So would a copy of a file whose
 * node still runs among the absent: host/cluster_file.h keeps that out.
 */
#ifndef HOLDFAST_STORE_CORE_H
#define HOLDFAST_STORE_CORE_H

#include "base/mono.h"
#include "quorum/store_wire.h"

/* These matter until the store is trusted. */
struct store_facts {
	nodes_t witnesses;
	nodes_t alive; /* they show life without an answer, so they may be a cluster */
	int arbiters_vouch;
	int hears_other_era; /* a peer answers that may be another cluster */
	int is_outrun;	     /* a node that cannot be asked has a later view, or may have */
};

struct store_out {
	int save;	 /* save core->image now; store_core_saved() must follow, once */
	nodes_t answers; /* store_core_answer() has one for these */
};

struct store_core {
	unsigned self;
	uint32_t member_ms;
	struct store_image image;
	/* Trust. */
	int is_trusted, is_rolled_back, has_waited;
	nodes_t vouched;
	nodes_t awaited; /* witnesses that have yet to answer */
	mono_t listens_until, waits_until;
	/* Saves. */
	int is_dirty, is_saving, is_slow;
	int blocks_dirty, blocks_saving; /* the view or a block is not saved yet */
	struct store_version saved;
	mono_t save_at, slow_at;
	/* Blocks and requests. */
	nodes_t proposers;
	nodes_t former_proposers; /* in the blocks that image.view has replaced */
	nodes_t asking, reading;
	uint64_t tokens[VIEW_SLOTS];
};

/* `image` is what the file holds; one without a view is a new store. auto_start_ms 0: for ever. */
void store_core_init(struct store_core *core, mono_t now, unsigned self,
		     const struct store_image *image, uint32_t member_ms, uint32_t auto_start_ms);

/* A former incarnation of this boot trusted the store at this version. So do we, unless the file is
 * older: then it was rolled back, whatever peers have witnessed. */
void store_core_resume(struct store_core *core, const struct store_version *trusted);

/* This view is decided. One that is not newer changes nothing. */
void store_core_view(struct store_core *core, const struct view *view);

/* A peer has answered. It reports its own store, and what it has witnessed of ours. That is NULL if
 * its view is newer than ours, or if it may still listen to our former incarnation. */
void store_core_heard(struct store_core *core, unsigned from, const struct store_version *its,
		      const struct store_version *ours);

/* Another store shows this block of ours. Ours is written first, so it must not be newer. */
void store_core_compare(struct store_core *core, uint64_t epoch, uint64_t sequence);

/* Our block on an arbiter tells of view `epoch`. A view is saved before it is written there. */
void store_core_outrun(struct store_core *core, uint64_t epoch);

/* A request about the successor of view `epoch`. It may be repeated. */
void store_core_request(struct store_core *core, unsigned from, uint64_t epoch,
			const struct store_request *request);

/* Take the answer for a node. Returns 0 if there is none yet. */
int store_core_answer(struct store_core *core, unsigned to, struct store_answer *answer);

/* This incarnation has stopped all for good. It is the one that the view names, or follows that. Its successors will tell so. */
void store_core_stopped(struct store_core *core, uint32_t incarnation, uint32_t named);

/* Something else in the same file has changed. */
void store_core_touch(struct store_core *core);

/* The save has ended: 0, or an error. One that has failed is repeated. */
void store_core_saved(struct store_core *core, mono_t now, int rc);

/* What follows from all of that. */
void store_core_step(struct store_core *core, mono_t now, const struct store_facts *facts,
		     struct store_out *out);
mono_t store_core_deadline(const struct store_core *core);

/* Our block, if it is saved and this node may write it to other stores of view `epoch`; else NULL. */
const struct store_block *store_core_own_block(const struct store_core *core, uint64_t epoch);

/* The report of a node whose view is `epoch`. */
struct store_report store_core_report(const struct store_core *core, uint64_t epoch);

#endif
