/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * log_core.h - keeps one log on all replicas of a view (vertical Paxos: a primary and its backups).
 *
 * Caller: the dispatcher. No clock, no I/O, no allocation. Rules are those of docs/internals/views.md.
 *
 * The coordinator orders the entries. It sends its log in chunks to every node that it hears, in each
 * view from the beginning. So newcomers, lagging members and a new coordinator need nothing special.
 * An entry is committed when every replica has saved it. The coordinator saves before it sends, and
 * again before it commits. So each save that counts has a witness in another file (store_core.h).
 *
 * ---- Claim: every replica of view e has saved all that is committed in e or before ----
 *
 *  1. For entries committed in e that is the rule. Assume the claim for e - 1.
 *  2. A replica of both views has the earlier entries by the assumption. The coordinator of e is one.
 *  3. A new replica was proposed by the coordinator of e - 1, after it had saved all that was
 *     committed (rule 2). That coordinator has committed nothing since (rules 1 and 4).
 *  4. A log is replaced only by a greater one that is whole (rule 3). That is a longer log of the same
 *     coordinator, or the log of a later one, which has the entries by step 2.
 *
 * An entry that was not committed when its view ended may be committed by the next one, or vanish.
 *
 * ---- A replica that has restarted ----
 *
 * Its file may be a backup, of which step 2 is not true, and the witnesses of that may be absent. So
 * it is no replica of the next view, and claims none, while any node has shown a greater log. It
 * borrows that log from whoever has it: the coordinator may be gone. By step 4 that loses nothing.
 */
#ifndef HOLDFAST_LOG_CORE_H
#define HOLDFAST_LOG_CORE_H

#include "cluster/message_wire.h"

struct log_out {
	int save;	    /* the member's file is to be saved */
	nodes_t send;	    /* these have something to hear */
	uint64_t committed; /* entries up to this index are committed now; 0: no news */
};

struct log_follower {
	struct log_position received;
	uint64_t acknowledged; /* the length that it has saved in this view */
	mono_t lags_at;	       /* unless it makes progress */
};

struct log_core {
	unsigned self;
	uint32_t member_ms;
	struct view view;
	int is_coordinator, is_frozen;
	struct log_position saving, saved;
	uint64_t told; /* log_out.committed, last time */
	struct log_out pending;
	uint64_t whole_at, committed_at; /* the greatest of all chunks in `incoming` */
	unsigned lender;		 /* see log_core_borrow() */
	uint32_t lender_incarnation;
	nodes_t borrowers; /* replicas that have restarted with less log than ours */
	/* The coordinator's. */
	uint64_t inherited;    /* the length at which the view began */
	uint64_t acknowledged; /* by all other replicas */
	uint64_t committing;   /* is committed by the save under way */
	nodes_t lagging;       /* replicas that are behind, and have made no progress for M */
	struct log_follower followers[VIEW_SLOTS];
	/* Last, for log_core_init() touches only what is in use. */
	struct log log;
	struct log incoming; /* the copy that is being received */
};

/* The caller has put into core->log what the member's file holds. */
void log_core_init(struct log_core *core, unsigned self, uint32_t member_ms);

/* The file is not saved for a commit alone. So a daemon notes for its heir how much of the saved log is committed, and the heir
 * recalls that after log_core_init(). Else its readers would go back in time. */
void log_core_note(const struct log_core *core, struct log_position *committed);
void log_core_recall(struct log_core *core, struct log_position committed);

/* A view was learned. */
void log_core_view(struct log_core *core, const struct view *view, int is_coordinator);

/* This node proposes a successor of the view. Until the next view it confirms and commits nothing. */
void log_core_freeze(struct log_core *core);

/* Take chunks from this node alone; 0: from the coordinator. Only for a replica that has restarted. */
void log_core_borrow(struct log_core *core, unsigned lender, uint32_t incarnation);

/* Add an entry, and set its index. RC_STATE: this node is not the coordinator. RC_BUSY: the view is
 * changing, or the log is full until earlier entries are committed. RC_CONFIG: the value is too long,
 * or the log is full for good. */
int log_core_append(struct log_core *core, struct log_entry *entry);

/* The newest report of a peer; a chunk of the present view, with the report that it came with. */
void log_core_report(struct log_core *core, unsigned from, const struct report *report);
void log_core_chunk(struct log_core *core, unsigned from, const struct report *report,
		    const struct log_chunk *chunk);

/* core->log has been handed to the disk; that save has succeeded. */
void log_core_saving(struct log_core *core);
void log_core_saved(struct log_core *core);

/* What follows from all of that. */
void log_core_step(struct log_core *core, mono_t now, struct log_out *out);
mono_t log_core_deadline(const struct log_core *core);

/* For a message: our report; the chunk that `to` needs next, if it returns 1. */
struct log_report log_core_own_report(const struct log_core *core);
int log_core_next_chunk(const struct log_core *core, unsigned to, struct log_chunk *chunk);

#endif
