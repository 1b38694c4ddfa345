/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_core.h - decides who holds a named lock, when its command must end, and what must be proven before
 * the next node may have it.
 *
 * Callers: lock_io.c, and the simulator of the tests. Each request of a client is a job.
 * Under clusterd the lease and the fate of a holder are those of lock_core_view.h.
 *
 * ---- Terms ----
 *
 * A slot of the lock area is a sequence of decisions, the terms 1, 2, 3 ... Disk Paxos decides each of them
 * once (quorum/paxos_core.h). A term says "held by this incarnation of that node", or "free": released, or
 * broken by an operator. The last decided term is the state of the lock. To acquire, to release and to break
 * is to decide the next term.
 *
 * Term 1 binds a slot to a name for ever. The search for a name begins at crc32c(name) % slots. It passes slots
 * that are bound to other names, and claims term 1 of the first that is not bound. So all nodes find the same slot.
 *
 * ---- Never two holders ----
 *
 *  1. Only a node that knows term t proposes term t + 1.
 *  2. It does so when t is free, when it holds t and its command has ended, or when the holder of t is over.
 *  3. Term t + 1 is decided once, so at most one of those nodes gets it.
 *  4. That node starts its command after the decision, and ends it before its lease ends, or is reset.
 *
 * An incarnation is over when nothing of it runs any more. Each of these proves it:
 *  - It said goodbye. lockd does so only when it holds nothing.
 *  - Its power was proven off after its last heartbeat.
 *  - It was silent until its watchdog must have reset it (timing_peer.h, "gone"). If it writes again, it was
 *    paused with its clock, and the wait begins anew.
 *  - An incarnation that does not follow it has its slot, and its watchdog must have reset it (timing_peer.h,
 *    "ended"). Another boot of the same machine shortens nothing, because a clone looks the same (S12).
 *    The newcomer may have found the slot erased. So the holder's lease counts too, unless we have seen its goodbye or
 *    its whole silence. It counts from the start of the silence that we have seen, or else from the replacement.
 * Time proves nothing of a holder without a watchdog. An operator can vouch for it.
 * Lease and watchdog may change under a term. So the last heartbeat that we have seen of the holder counts too, and the
 * longer time wins. A lockd that starts after the holder was replaced has only the term.
 *
 * Terms and heartbeats are read apart, so a term may name an incarnation that we have not seen yet, even of this
 * node. Such a holder counts as alive until a round of our heartbeat has begun after our first sight of the term.
 * Its silence counts from that sight.
 *
 * A term names no process, only its incarnation. That is enough: a node that has lost its state and its slot begins above
 * the incarnation that we know (diskhb/hb_core.h).
 *
 * All incarnations of one boot are one holder. A new lockd adopts the commands that still run (lock_run_io.h). It
 * looks at every slot once, and releases the terms that no command runs under.
 *
 * ---- A lock with data disks ----
 *
 * Such a lock has a guard (lockd/guard/guard_core.h). The guard takes the disks between the decision and the start
 * of the command, and gives them back between its end and the release.
 *
 * If the holder guards the same disks as we do, and each of them shows the key of its term, we do not wait until it is
 * over. We claim the next term after a silence of member_timeout_ms, its or ours. The ejection is the proof (S5).
 * A later lockd may have adopted the term with slower heartbeats. So we also wait as long as those may take.
 * That timeout protects no data; it only spares healthy nodes. So silence counts only while our own heartbeats are
 * steady: after an outage of the lock disk, every node looks silent.
 *
 * Such a term may end before its ejection is done. So it names the nodes whose ejection it owes, and each term
 * inherits them until one has taken the disks. Only a node that can eject them may follow it, or an operator.
 * It also names the term of their oldest key. A disk that shows only older keys may be a copy, and proves nothing (S12).
 *
 * An empty control group proves that the kernel has finished the command's writes, or has given them up (S7). For those the
 * next holder aborts or drains when it ejects the key that was left. The group proves nothing of a session of the command
 * itself. So unless such a command has ended in order, its release is unsettled, and the next holder drains in any case.
 *
 * Nothing ends such a write to a device that no reservation guards. So there a command starts only the drain after the decision,
 * unless the proof by watchdog or power has included one. A package's keeper waits by itself: it knows more disks than it names.
 *
 * ---- The lease ----
 *
 * A lock rests on the heartbeat's lease until no process of its command is left. The command gets SIGTERM when
 * term_left_ms of the lease remain, and SIGKILL at kill_left_ms. If a process outlives the lease, the watchdog is
 * not renewed, and the machine is reset.
 *
 * A machine that was paused with its clock finds its lease as fresh as before, though another node has taken over.
 * So a holder reads its slot every look_ms. A later term ends its command, whatever the lease says (S6).
 *
 * ---- In doubt ----
 *
 * A claim whose outcome is unknown may be decided later. Its job repeats the same claim until the outcome is
 * known, and releases the term if nobody wants it any more. Meanwhile no other job of this node claims in that
 * slot. A stop does not wait for such a claim, because a node that has said goodbye holds nothing.
 *
 * Ownership: memory is the caller's, no allocation. Facts and out are used during the step only.
 */
#ifndef HOLDFAST_LOCK_CORE_H
#define HOLDFAST_LOCK_CORE_H

#include <stddef.h>
#include <stdint.h>

#include "base/mono.h"
#include "lockd/locks/lock_core_view.h"
#include "lockd/locks/lock_term_wire.h"
#include "quorum/paxos_wire.h"

enum {
	LOCK_SLOTS_MAX = 1024,
	LOCK_JOBS_MAX = 96, /* beyond the holders: ejections, breaks and sweeps */
	LOCK_ACTIONS_MAX = 6 * LOCK_JOBS_MAX,
	LOCK_STOP_GRACE_MS = 5000, /* for commands, when lockd stops */
	LOCK_FORMERS_MAX = 4,	   /* different watchdogs of a node's replaced incarnations */
	LOCK_BREAK_TRIES = 8,	   /* of a break whose outcome stays unknown */
};

/* ---- what is known of the nodes, as the heartbeat tells it ---- */

enum lock_peer_state {
	LOCK_PEER_NEVER,
	LOCK_PEER_ALIVE,
	LOCK_PEER_SUSPECT,
	LOCK_PEER_DEAD,
	LOCK_PEER_LEFT,
};

struct lock_peer {
	enum lock_peer_state state;
	uint32_t incarnation, first; /* first: as in its heartbeat; 0: nothing is said */
	uint32_t lease_ms, watchdog_ms, grain_ms;
	uint32_t interval_ms, io_timeout_ms;
	mono_t changed_at; /* our first sight of its newest record */
	int was_alive;	   /* we have seen its record change */
	int undead;	   /* DEAD, LEFT: it has written since, so its commands may still run */
	int is_off;	   /* its power was proven off after our first sight of its newest record */
	uint32_t off_first, off_last; /* these earlier incarnations were proven off; 0: none */
};

/* What has become of a holder? */
enum lock_fate {
	LOCK_FATE_OURS, /* this very incarnation */
	LOCK_FATE_ALIVE,
	LOCK_FATE_PENDING,    /* silent or replaced; over at `at`, unless it comes back */
	LOCK_FATE_UNPROVABLE, /* silent or replaced, and nothing will prove it */
	LOCK_FATE_OVER,
};

/* ---- what is known of the data disks of a lock ---- */

/* The keys that a disk shows. */
struct lock_keys {
	const uint64_t *keys;
	unsigned count;
};

struct lock_guard_facts {
	int is_ready;  /* every disk answers */
	int is_barred; /* this node must not have them: it was ejected, or they are wrongly named */
	int is_by_hand; /* some disks reserve, and each of those shows only a key that was set by hand */
	int is_handed;	    /* and this boot has set it */
	int has_session;    /* the command reaches a disk by an initiator of its own */
	uint32_t digest;    /* as in struct lock_term */
	uint32_t seen;	    /* the same, also if they do not reserve */
	uint32_t reserving; /* of those that reserve; 0: none */
	unsigned disks;
	uint32_t key_cluster; /* of every key of this lock */
	int keeps_key; /* a package has gone on without the lock, and keeps its key in our next term */
	uint64_t key;		      /* the last one of this node */
	const struct lock_keys *keys; /* for each disk */
	uint32_t keyed;		      /* bit d: a key always stays on disk d */
	int needs_keys;		      /* they must prove which disks these are */
	mono_t keys_at;		      /* the keys of those were read no earlier */
};

/* S12: is `digest` that of our URLs, and of other disks than they lead to here? */
int lock_urls_mislead(const struct lock_guard_facts *guard, uint32_t digest);

/* And is that a reason for a refusal? Not while a disk does not answer, or this boot has the disks by hand. */
int lock_ids_differ(const struct lock_guard_facts *guard, uint32_t digest);

/* Did the holder of that term guard other URLs than we do, or has only one of us any that reserve?
 * Disks on which nothing has run count too: the term before may have had yet others. */
int lock_urls_differ(const struct lock_guard_facts *guard, const struct lock_term *said);

/* S12: do the identifiers fit, and does a disk lack the key that a term with this digest and key_from asks of it? */
int lock_key_lacks(const struct lock_guard_facts *guard, uint32_t digest, uint16_t key_from);

/* ---- the core ---- */

struct lock_config {
	uint16_t node, nodes_max;
	int is_clustered; /* its terms rest on views */
	uint32_t lease_ms, watchdog_ms, grain_ms, drain_ms, drift_ppm;
	uint32_t member_timeout_ms;
	uint32_t steady_ms; /* our heartbeats are steady while the lease was renewed within this */
	uint32_t slots;
	uint32_t term_left_ms, kill_left_ms;
	uint32_t poll_ms; /* how often a lock that is held elsewhere is looked at */
	uint32_t look_ms; /* and one that is held here */
};

enum lock_event_kind {
	LOCK_EVENT_TICK,
	LOCK_EVENT_JOINED,  /* a new incarnation of this node is active; the former is over */
	LOCK_EVENT_ACQUIRE, /* job */
	LOCK_EVENT_ADOPT,   /* job: a former lockd of this boot held slot, term, told; it runs on */
	LOCK_EVENT_UNLOCK,  /* job: its command has ended */
	LOCK_EVENT_GONE,    /* job: its client has vanished */
	LOCK_EVENT_BREAK,   /* job */
	LOCK_EVENT_EMPTY,   /* job: no process is left */
	LOCK_EVENT_READ,    /* answer to LOCK_ACTION_READ */
	LOCK_EVENT_CLAIMED, /* answer to LOCK_ACTION_CLAIM */
	LOCK_EVENT_GUARDED, /* job: the data disks are ours; with an rc they are not, or no longer */
	LOCK_EVENT_UNGUARDED, /* job: they are given back; with an rc our writes may be under way */
	LOCK_EVENT_STOP,      /* an orderly stop: give all back */
	LOCK_EVENT_DROP,      /* about to be reset, or superseded: kill all, give nothing back */
	LOCK_EVENT_VIEW,      /* view */
	LOCK_EVENT_DETACH,    /* job: its package is in `detached` now, and keeps the disks */
	LOCK_EVENT_REVOKE, /* job: what is left of its package does not end, and is to be ejected */
	LOCK_EVENT_WAIVED, /* name, waiver */
};

struct lock_event {
	enum lock_event_kind kind;
	mono_t now;
	mono_t lease_until;		       /* in every event: our lease */
	const struct lock_peer *peers;	       /* in every event: of node i + 1 */
	uint32_t watchdog_ms, grain_ms;	       /* in every event: what this node publishes now */
	const struct lock_guard_facts *guards; /* in every event: of guard i + 1 */
	int is_cleaning; /* with `told`: the guard of that lock has yet to see that this machine is clean */
	/* In every event: the names of packages that run here without a term, up to a NULL; or NULL. */
	const char *const *detached;
	uint64_t wall_s;	     /* in every event; for humans */
	uint32_t incarnation, first; /* JOINED */
	const struct lock_peer
		*former; /* JOINED: the last heartbeat in our slot before; NULL: none */
	const struct lock_view *view;	  /* VIEW */
	const struct lock_waiver *waiver; /* WAIVED */
	uint32_t job;
	/* ACQUIRE, BREAK */
	const char *name, *by, *command;
	unsigned guard;	 /* ACQUIRE, ADOPT: the number of the lock's guard; 0: it has none */
	uint16_t victim; /* ACQUIRE, not 0: run nothing; only eject this node from the data disks */
	uint64_t lost_in;   /* ACQUIRE, not 0: the victim is lost in this view; spare all members */
	mono_t wait_until;  /* ACQUIRE: MONO_NEVER to wait for ever */
	uint64_t confirmed; /* BREAK: the term whose holder the operator vouches for; 0: none */
	uint32_t slot;	    /* ADOPT */
	int is_unsettled;   /* ADOPT: it has data disks that no guard of ours will give back */
	int is_package;	    /* ACQUIRE, ADOPT */
	int has_devices;    /* ACQUIRE: the command names some */
	int is_orderly;	    /* UNLOCK: the command has succeeded, and left no process */
	/* READ, CLAIMED; ADOPT */
	uint64_t token;
	int rc;	       /* READ: 0, or why nothing is known */
	uint64_t term; /* READ: the last that is decided; 0: none */
	uint64_t over; /* READ with an rc: no term up to this one may be held any more */
	const struct lock_term *told; /* READ: of that term; CLAIMED, LOST: of the one claimed */
	enum paxos_outcome outcome;   /* CLAIMED */
};

enum lock_action_kind {
	LOCK_ACTION_READ,  /* slot: what was decided last? */
	LOCK_ACTION_CLAIM, /* slot, term, value */
	LOCK_ACTION_END,   /* job: ask its command to end (why); never for a package */
	LOCK_ACTION_KILL,  /* job: kill what is left of it until nothing is; then EVENT_EMPTY */
	LOCK_ACTION_GUARD, /* job: take the data disks; term, is_unsettled, holder: the one before */
	LOCK_ACTION_UNGUARD, /* job: give them back */
	LOCK_ACTION_TELL,    /* job: progress */
	LOCK_ACTION_DONE,    /* job: over, its id is free; result */
};

enum lock_why {
	LOCK_WHY_NONE,
	LOCK_WHY_LEASE,	 /* the lease is being lost, or is */
	LOCK_WHY_BROKEN, /* an operator broke the lock */
	LOCK_WHY_STOP,	 /* lockd stops */
	LOCK_WHY_DYING,	 /* this node is about to be reset */
	LOCK_WHY_GONE,	 /* its client has vanished */
	LOCK_WHY_TAKEN,	 /* another node holds it, or has held it since */
	LOCK_WHY_GUARD,	 /* the data disks cannot be had, or are lost; the guard knows why */
	LOCK_WHY_VIEW,	 /* the lease of the view has ended, or clusterd says "stop" */
};

enum lock_told {
	LOCK_TOLD_WAITING, /* holder, fate, at */
	LOCK_TOLD_LEASE,   /* our own lease is too short at this moment */
	LOCK_TOLD_DISK,	   /* the disks do not answer; rc */
	LOCK_TOLD_GRANTED, /* term, proof */
	LOCK_TOLD_GUARD,   /* a data disk does not answer */
	LOCK_TOLD_DRAIN,   /* late writes of the former holder may still land */
};

enum lock_result {
	LOCK_DONE_RELEASED = 1,
	LOCK_DONE_TIMEOUT,   /* not got in time; holder, fate, at as told last */
	LOCK_DONE_FULL,	     /* every slot is bound to another name */
	LOCK_DONE_LOST,	     /* held no more; why */
	LOCK_DONE_DROPPED,   /* never held; why */
	LOCK_DONE_BROKEN,    /* BREAK: done; holder: who held it */
	LOCK_DONE_ABSENT,    /* BREAK: no lock of that name */
	LOCK_DONE_FREE,	     /* BREAK: nobody holds it; with a victim: another node does */
	LOCK_DONE_REFUSED,   /* BREAK: its holder lives; with a victim: that guards other disks */
	LOCK_DONE_ELSEWHERE, /* its URLs lead to other data disks here than in its last term */
	LOCK_DONE_KEYLESS,   /* one of its data disks lacks its key here */
	LOCK_DONE_CONFIRM,   /* BREAK: cannot be proven; ask the operator; holder */
	LOCK_DONE_UNKNOWN,   /* BREAK: disks do not answer; rc */
	LOCK_DONE_EXCLUDED,  /* with lost_in: the victim can write no more */
	LOCK_DONE_APART, /* with lost_in: a package runs without the lock, and keeps the disks; it may be the victim's */
};

struct lock_action {
	enum lock_action_kind kind;
	uint32_t job;
	uint32_t slot;
	uint64_t term;
	uint64_t epoch; /* of that term */
	uint64_t token;
	const struct lock_term *value;	/* CLAIM, TELL: the job's term; valid until the next step */
	const struct lock_term *holder; /* TELL, DONE: the one in the way; as long; NULL: none */
	enum lock_fate fate;		/* of the holder */
	mono_t at;			/* LOCK_FATE_PENDING: when it is over */
	enum lock_why why;
	int is_ended;	  /* KILL: the client says that the command has ended */
	int is_unsettled; /* GUARD: a former holder may still write */
	int was_guarded;  /* TELL: the term before had data disks */
	int is_fenced;	  /* UNGUARD: this node counts as ejected, whatever the disks show */
	enum lock_proof proof;
	enum lock_told told;
	enum lock_result result;
	int rc;
};

struct lock_out {
	struct lock_action actions[LOCK_ACTIONS_MAX];
	size_t count;
};

/* ---- the state; the caller provides the memory, the fields are the core's ---- */

enum lock_stage {
	LOCK_STAGE_NONE,  /* no job */
	LOCK_STAGE_SEEK,  /* its slot is to be read at `again` */
	LOCK_STAGE_READ,  /* its slot is being read */
	LOCK_STAGE_CLAIM, /* its term is being claimed */
	LOCK_STAGE_GUARD, /* its term is decided; the data disks are being taken, or drain */
	LOCK_STAGE_HELD,
	LOCK_STAGE_ENDING,    /* its command was asked to end */
	LOCK_STAGE_KILL,      /* its command is being killed, or looked for */
	LOCK_STAGE_UNGUARD,   /* no process is left; the data disks are being given back */
	LOCK_STAGE_RELEASING, /* the free term is being claimed */
};

struct lock_job {
	enum lock_stage stage;
	uint32_t id;
	uint64_t order;
	int is_break, is_package, has_devices;
	unsigned named_guard;	/* as `guard`, but also for a break, which takes no disks */
	uint32_t last_guard;	/* the digest in the last term */
	uint16_t last_key_from; /* of the last term */
	unsigned guard;
	uint16_t victim;
	uint64_t lost_in;
	uint64_t epoch_least; /* it claims nothing before this view is known */
	int is_first_key;     /* key_from of its term names a key that it has yet to set */
	int is_orderly;	      /* as in its LOCK_EVENT_UNLOCK */
	int is_fenced;	      /* a fence agent has taken its term */
	int is_unsettled; /* writes to the data disks may be under way that no guard has ended */
	int was_guarded;  /* the term before had data disks */
	uint64_t confirmed;
	int unwanted;	  /* nobody waits for it any more; it has been told DONE */
	int in_doubt;	  /* the claim of `term` with `value` may be decided yet */
	int is_release;	  /* the job now claims the release of `term` */
	int is_looked_at; /* a read is under way that tells whether it is still held */
	mono_t look_at;	  /* HELD, ENDING: when the next one is due */
	enum lock_why why;
	struct lock_term value; /* as claimed: a repeated claim is the same to the byte */
	uint32_t slot, passed;
	uint64_t term; /* claimed or held */
	uint64_t token;
	mono_t again, wait_until;
	mono_t drain_from; /* GUARD; MONO_NEVER: it does not wait for the drain */
	unsigned tries;
	int was_told; /* the client was told the four fields below */
	enum lock_told told;
	struct lock_term holder;
	enum lock_fate fate;
	mono_t at;
};

/* Our first sight of the term that a slot has shown last. */
struct lock_term_sight {
	uint64_t term;
	mono_t at;
	struct lock_waiver waiver; /* the last one since */
};

/* The watchdog that the replaced incarnations first..last of a node have published last, and their longest lease. */
struct lock_former {
	uint32_t first, last; /* 0: none */
	uint32_t lease_ms, watchdog_ms, grain_ms;
};

/* What we have seen of the end of incarnations first..last, which a node has replaced last. */
struct lock_silence {
	uint32_t first, last; /* as in their heartbeat; last 0: none */
	int is_lease_over;    /* they said goodbye, or were silent for their whole lease */
	mono_t from;	      /* otherwise: they have renewed nothing since */
};

struct lock_core {
	struct lock_config config;
	uint32_t incarnation, first; /* 0: none yet */
	mono_t joined_at;
	mono_t now, lease_until;
	struct lock_view view;
	mono_t steady_from; /* the end of the last gap in our heartbeats */
	uint64_t wall_s;
	const struct lock_guard_facts *guards; /* during a step */
	const char *const *detached;	       /* as long */
	uint64_t next_token, next_order;
	int stopping, dropping;
	mono_t began_at;
	/* One pass over all slots finds terms of this boot that have no job. */
	uint8_t is_swept[LOCK_SLOTS_MAX];
	uint32_t sweep_slot;
	uint64_t sweep_token; /* 0: no read is under way */
	mono_t sweep_at;
	struct lock_job jobs[LOCK_JOBS_MAX];
	/* What each node has shown last, and our first sight of that incarnation. */
	struct lock_peer seen[NODES_MAX];
	mono_t seen_at[NODES_MAX];
	struct lock_former formers[NODES_MAX][LOCK_FORMERS_MAX]; /* the newest first */
	struct lock_silence silences[NODES_MAX];
	struct lock_term_sight terms_seen[LOCK_SLOTS_MAX];
};

void lock_core_init(struct lock_core *core, const struct lock_config *config, mono_t now);

/* One event in, all that follows from it out; out is emptied first. ACQUIRE and BREAK need
 * lock_core_has_room(), and an id that no job ever had. */
void lock_core_step(struct lock_core *core, const struct lock_event *event, struct lock_out *out);

/* The moment of the next TICK; MONO_NEVER while there is nothing to do. */
mono_t lock_core_deadline(const struct lock_core *core);

int lock_core_has_room(const struct lock_core *core);

/* LOCK_STAGE_NONE when there is no such job, or no more. */
enum lock_stage lock_core_stage(const struct lock_core *core, uint32_t job);

/* Does a process that the lock protects run, or may one be about to? Then the lock rests on the
 * lease. */
int lock_core_job_rests(const struct lock_core *core, uint32_t job);

/* What a command must obey: SIGTERM and SIGKILL come so long before `until`. */
struct lock_lease {
	mono_t until;
	uint32_t term_left_ms, kill_left_ms;
};

struct lock_lease lock_core_lease(const struct lock_core *core);

/* The member whose lock this job waits for, if it is silent on the disks; else 0. */
uint16_t lock_core_silent_holder(const struct lock_core *core, const struct lock_peer *peers,
				 uint32_t job);

/* May others take this node's terms of that lock for over, unless its package runs detached? See lock_core_view.h. */
int lock_core_may_waive(const struct lock_core *core, const char *name);

/* Is there any job? */
int lock_core_is_busy(const struct lock_core *core);

struct lock_verdict {
	enum lock_fate fate;
	mono_t at; /* when the holder is over if it stays silent; MONO_NEVER: not known */
	enum lock_proof proof; /* that the next term would have */
};

/* A read has shown this term. Call it for reads that the core has not asked for, before a verdict. */
void lock_core_term_see(struct lock_core *core, uint32_t slot, uint64_t term, mono_t now);

/* What a waiter on this node concludes about the holder of `said`, which is term `term` of `slot`.
 * `guard` describes our data disks of that lock; zeros: there are none. */
struct lock_verdict lock_core_verdict(const struct lock_core *core, const struct lock_peer *peers,
				      const struct lock_guard_facts *guard, uint32_t slot,
				      uint64_t term, const struct lock_term *said);

/* Has the holder's node begun an incarnation that does not continue the holder, as after a reboot? */
int lock_core_is_replaced(const struct lock_core *core, const struct lock_term *term,
			  const struct lock_peer *peers);

/* The number of a term as a key has it. Never 0, which would say "by hand". */
uint16_t lock_key_term(uint64_t term);

/* Where the search for a name begins. */
uint32_t lock_name_slot(const char *name, uint32_t slots);

const char *lock_why_word(enum lock_why why);
const char *lock_fate_word(enum lock_fate fate);

/* What the heartbeat says of that very holder. LOCK_PEER_NEVER: nothing that can be believed. */
enum lock_peer_state lock_holder_state(const struct lock_core *core, const struct lock_term *said,
				       const struct lock_peer *peers);

#endif
