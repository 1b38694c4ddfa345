/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * view_core.h - decides which view to propose, when, and whether this node may go on (rules S2-S4).
 *
 * Caller: the dispatcher. No clock, no I/O, no allocation. docs/internals/views.md tells the whole story.
 *
 * The core compares the view with the newest report of every node. Where they differ it works out
 * the view that should follow (view_core_plan.c), and has Disk Paxos claim it. A poor proposal may
 * evict a healthy node, but it cannot split the cluster: there is one successor, whoever proposes.
 *
 * ---- The lease ----
 *
 * A member of view e may run until s + L if, in answers written after its own moment s,
 *  (a) replicas that are a quorum of e know no later view, and
 *  (b) nor does any proposer whose value for e + 1 one of their stores holds.
 * So nodes with most votes stay alive while they talk, even if they cannot complete their ballot (S8).
 *
 * Claim: at s no node had learned a successor of e.
 *  1. The first to learn one is a replica p of e, whose own block has the value on a quorum.
 *  2. Each of those stores keeps a value of p until it has a later view. Two quorums share a store.
 *     So if p had learned by s, a store of (a) names p as a proposer.
 *  3. p has saved the view before it learned it. From then on it reports a later view, also after a
 *     restart. That contradicts (b).
 * Hence whoever learns of a view without the member may count that member's bounds from then (S5).
 *
 * ---- An override ----
 *
 * The operator's word takes the place of witnesses. So the view may be an old one, whose successors only the absent know.
 * Hence the word always leads into a new era, whether a view is forced or a quorum decides it.
 *  1. A node that hears the word needs an era. It reports that until it is in another one, even if the request fails.
 *  2. Whoever sees that of a replica proposes only the first view of a drawn era.
 *  3. Meanwhile the trust in the store does not pass to the next daemon, which would not know of the word.
 * A quorum never decrees: the rest of it might miss the decree, and go on in the old view.
 *
 * ---- A daemon that restarts ----
 *
 * A new incarnation may follow the former one of the same boot: it takes on its services, with their lease and
 * their watchdog as they are. A view that replaces the one by the other has lost nothing.
 *  1. Before a view names it, the heir renews only within the bounds of the last incarnation that was named. The rule
 *     of the lease asks nothing else of it. So peers may count on those bounds, whichever of the two they have heard.
 *     With a narrower bound it does not renew at all: by step 4 a view could take that bound, and the next heir not know.
 *  2. A view that drops the node names it as lost, whichever of the two it named before.
 *  3. An heir that learns of such a view is evicted. So the services never come back in under a new name.
 *  4. Views keep the former bounds until the heir reports a lease. It reports none that its watchdog has refused.
 *  5. A lease does not shorten the lifetimes that the kernel has. Until that is done, the heir reports the view's bound for them.
 */
#ifndef HOLDFAST_VIEW_CORE_H
#define HOLDFAST_VIEW_CORE_H

#include "cluster/message_wire.h"

/* What a member does when its lease ends. */
enum view_policy {
	VIEW_STOP,    /* it stops all; its watchdog resets it if that takes more than stop_ms */
	VIEW_FREEZE,  /* what runs goes on, nothing starts; so time proves nothing about it */
	VIEW_SUICIDE, /* its watchdog resets it */
};

struct view_config {
	unsigned self;
	nodes_t nodes;	      /* all that are configured, with this one */
	uint32_t incarnation; /* random for each start, not 0 */
	uint32_t
		follows; /* an heir has the next number instead, and follows one more than the former */
	uint64_t member_since;	/* of an heir: a view that is known to name one of those; 0: none */
	mono_t inherited_until; /* of an heir: the end of the lease on which its services run */
	struct view_bounds named_bounds; /* of the last one that has learned such a view */
	uint32_t member_ms;		 /* MEMBER_TIMEOUT */
	uint32_t auto_start_ms;		 /* AUTO_START_TIMEOUT; 0: for ever */
	enum view_policy policy;
	uint32_t stop_ms;
	uint32_t watchdog_ms;	       /* W, as read back; 0: nobody may count on a watchdog */
	struct view_settings settings; /* of a first view */
};

/* What an operator can ask for, one thing at a time. */
enum view_request_kind {
	VIEW_NO_REQUEST,
	VIEW_CREATE, /* the first view, when all nodes and arbiters have shown that they know none */
	VIEW_OVERRIDE, /* go on without the nodes that are declared off, if need be without quorum */
	VIEW_CONFIGURE, /* other votes, arbiters or configuration; on the coordinator */
};

struct view_request {
	enum view_request_kind kind;
	nodes_t declared_off; /* CREATE, OVERRIDE */
	/* OVERRIDE: all that these have run under a cluster has stopped in order, in their present boot */
	nodes_t halted_clean;
	struct view_settings settings; /* CONFIGURE */
	uint16_t drawn;		       /* CREATE, OVERRIDE: random, and new for each request */
};

enum view_outcome {
	VIEW_DONE,
	VIEW_TIMED_OUT, /* `nodes`, or else arbiters, did not answer; CONFIGURE may still happen */
	VIEW_NOT_OFF,	/* `nodes` were declared off, and answer */
	VIEW_ELSEWHERE, /* `nodes` have a better log, or were asked too: go there */
	VIEW_OVERTAKEN, /* another view has come first */
	VIEW_OUTVOTED,	/* `nodes` have less log, but could go on without this node */
};

/* What the other cores know. */
struct view_facts {
	mono_t now;
	mono_t beat_at;	  /* when the last heartbeat went out */
	int woke_late;	  /* this process has stood still (S6) */
	nodes_t heard;	  /* some channel is not down */
	nodes_t steady;	  /* some channel is up */
	nodes_t stalled;  /* they seem not to write to the lock disk; a hint that may be wrong */
	nodes_t on_disk;  /* they were seen to write to it; such a hint too */
	nodes_t garbled;  /* packets come from them that cannot be read; such a hint too */
	int is_unplugged; /* no heartbeat interface has a carrier */
	int is_halting;	  /* its services stop for good, or have stopped */
	int keeps_old_config, runs_by_hand; /* as in struct report */
	nodes_t removed;   /* the configuration of the log lacks them, and ours does not yet */
	nodes_t untried;   /* newcomers since whose first report our store has not been saved */
	nodes_t lagging;   /* replicas that do not confirm entries */
	nodes_t ended;	   /* lost nodes of which all is proven */
	nodes_t has_power; /* nodes with a fence device */
	int64_t drain_ms;  /* so long a write may land after its machine has ended, on our clock */
	mono_t addresses_kept_until; /* the kernel may keep a floating address so long */
	int is_saving;		     /* the member's file is about to change */
	unsigned arbiters_working;   /* of the view */
	unsigned wanted_working;     /* of view_core_wanted() */
	uint64_t arbiters_epoch; /* the highest that one has shown, of whichever history; 0: none */
	struct store_report store;
	struct log_report log;
};

enum view_action_kind {
	/* For the dispatcher. */
	VIEW_CLAIM,  /* have core->proposal decided; a view or view_core_claim_failed() follows */
	VIEW_CANCEL, /* that claim */
	VIEW_DECREE, /* core->proposal is decided by the operator's word */
	VIEW_ASK,    /* have `nodes` answer at once */
	/* For the machine. */
	VIEW_LEASE, /* services may start until `until`; without renewal they end by `stop_by` */
	VIEW_NO_QUORUM, /* the lease has ended: follow the policy; a new one may come */
	VIEW_EVICTED,	/* stop all; only a new incarnation can join again */
	VIEW_LEFT,	/* nobody needs this node's store any more */
	VIEW_OUTCOME,	/* of the operator's request */
};

struct view_action {
	enum view_action_kind kind;
	nodes_t nodes;
	mono_t since, until, stop_by;
	mono_t addresses_until; /* LEASE: no lifetime of an address may reach beyond it */
	enum view_outcome outcome;
};

struct view_out {
	struct view_action actions[VIEW_OUTCOME + 1];
	size_t count;
};

struct view_core {
	struct view_config config;
	struct view_bounds bounds; /* that follow from it */
	struct view view;
	struct report reports[VIEW_SLOTS]; /* the newest of each node, and ours */
	mono_t reported_at[VIEW_SLOTS];	   /* when each came */
	mono_t gap_ended_at[VIEW_SLOTS];  /* when one last came after timing_gap_ms() without any */
	mono_t written_after[VIEW_SLOTS]; /* each report was, on our clock */
	mono_t counts_until[VIEW_SLOTS];  /* then one that does not learn the view is a suspect */
	mono_t shaky_until[VIEW_SLOTS];
	mono_t patient_until; /* nobody becomes a suspect before */
	mono_t named_by;      /* an heir waits so long for its view, and then renews without it */
	mono_t deadline;
	int is_quorate;
	int is_refused; /* the last VIEW_LEASE */
	mono_t lease_until, addresses_until;
	mono_t unnamed_left_at; /* when it began to leave, while no view names it; else MONO_NEVER */
	int is_unheeded; /* and it hears no cluster that runs or forms: VIEW_LEFT is not worth a wait */
	int is_recorded;      /* replicas with most votes have saved the view (rule 9) */
	int end_is_told;      /* EVICTED or LEFT */
	nodes_t declared_off; /* here, or on a node that we hear */
	/* The change of view. */
	nodes_t clique; /* for which one is due; 0: none is */
	mono_t due_since, ask_at;
	int is_claiming, has_claimed, has_decreed;
	struct view proposal;
	/* The operator's request. */
	struct view_request request;
	uint64_t request_epoch;
	mono_t requested_at, request_until;
};

void view_core_init(struct view_core *core, mono_t now, const struct view_config *config);

/* A newer view was learned. */
void view_core_view(struct view_core *core, const struct view *view);

/* The newest report of a peer, and the moment of ours that it echoes. */
void view_core_report(struct view_core *core, mono_t now, unsigned from,
		      const struct report *report, mono_t echo);

void view_core_claim_failed(struct view_core *core);

/* The watchdog has not taken the last VIEW_LEASE. Services still rest on a former lease, which may be longer. */
void view_core_lease_refused(struct view_core *core);

/* All services of this node have stopped for good. VIEW_LEFT follows if the others can go on. */
void view_core_leave(struct view_core *core, mono_t now);

/* 0: VIEW_OUTCOME follows. RC_BUSY: another request is under way. RC_CONFIG: it makes no sense.
 * RC_STATE: CREATE with a view; OVERRIDE without one, or with quorum; CONFIGURE not on the
 * coordinator; any on a node that has left or was evicted. */
int view_core_request(struct view_core *core, mono_t now, const struct view_request *request);

/* What follows from all of that. */
void view_core_step(struct view_core *core, const struct view_facts *facts, struct view_out *out);
mono_t view_core_deadline(const struct view_core *core);

/* The interval of heartbeats. It is less than H while the lease of an heir is cut to the former bounds. */
uint32_t view_core_beat_ms(const struct view_core *core);

/* Does the view name this incarnation as its coordinator? */
int view_core_is_coordinator(const struct view_core *core);

/* If `node` is a replica that has restarted: who has shown the best log, if that is not its own. They may be silent now. */
nodes_t view_core_better_logs(const struct view_core *core, unsigned node);

/* Whose log this node is to copy, if it is a replica that has restarted; else 0. See log_core.h. */
unsigned view_core_lender(const struct view_core *core, nodes_t heard);

/* The nodes that could tell if our store was rolled back; see store_core.h. */
nodes_t view_core_witnesses(const struct view_core *core);

/* Settings whose arbiters are to be tried beside the view's; NULL: none. */
const struct view_settings *view_core_wanted(const struct view_core *core);

#endif
