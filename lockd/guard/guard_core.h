/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * guard_core.h - enforces one named lock on its data disks: only the holder has a key on them (S5, S10).
 *
 * Callers: guard_io.c, and the simulator of the tests. Disk Paxos decides who holds the lock (lock_core.h). This
 * core only makes the disks follow. It asks for jobs, one at a time for each disk and on all disks at once;
 * reservations/pr_core turns them into commands. The reservation is Write Exclusive, Registrants Only, so that
 * every path of the holder may write.
 *
 * A key names the lock, the node and the term. So no key is ever used twice, not even by a copy of a machine.
 *
 * ---- The one rule ----
 *
 *	Look at the disk. Then read the lock's term. If the term is still ours, make one change.
 *
 * The changes are, in this order: register, reserve, eject a key. The command starts by the same rule, when the
 * look at every disk shows our reservation and no other key. The holder keeps to the rule every interval: it
 * ejects keys that came late, and registers paths that came back.
 *
 * ---- Why no earlier holder writes after the command has started ----
 *
 *  1. A node starts its command only after it has registered and then read its term as the newest.
 *  2. So whoever started under an earlier term was registered before our term was decided.
 *  3. We look after that decision, so we see its key and eject it.
 *  4. Its writes under way end with PREEMPT AND ABORT, or within the drain. tgtd cannot abort, but it can tell when they have
 *     ended. There every take also waits for that word. Under clusterd a disk without a reservation drains too.
 *     If a target can do neither, the drain lasts for the device's command timeout, unless the
 *     admin has set one.
 *  5. It does not register again, because it finds our reservation at its next look.
 *
 * A winner that was paused harms nothing:
 *  1. If it had registered, its successor ejected it, and the disk refuses all its changes.
 *  2. If it registers late, it reads the newer term before its next change, and unregisters.
 *
 * One gap remains, because no SCSI command registers a path only if another is registered. A holder with several
 * paths may be paused between its look and the REGISTER of a returning path, and be ejected meanwhile. That path
 * can then write until either node has looked again. A holder with one path never registers a second time.
 * A command with an initiator of its own must keep to step 1 itself: it registers, and writes only after it has read
 * that its key holds the reservation.
 *
 * ---- Dirty and ejected (S10) ----
 *
 * A machine is dirty from before the command starts until its caches are written and a later look shows our
 * reservation on every disk. If a dirty machine loses a disk, it is ejected: it may hold old data in memory, and
 * takes the lock no more until it has rebooted. Both facts outlive lockd (struct guard_memory).
 *
 * ---- A disk is left as it was found ----
 *
 * A reservation ends with its holder's key, and then everybody may write, also a machine that was ejected and wakes
 * up later. So the key goes at a release only if the disk was found unreserved after an orderly release. Otherwise
 * it stays until the next holder takes the reservation over. Under clusterd it always stays: there any holder's
 * reservation may be the proof that a lost node cannot write.
 *
 * ---- Taken by hand ----
 *
 * Where no term can be decided, an operator's word stands for it. Such a key has 0 for its term. No lock knows of that
 * holder, so nobody ejects it but another take by hand. Its own node replaces it when the package comes to the lock.
 * That package writes already. So a disk that this node has lost meanwhile is an ejection, and the take ends as "detached".
 *
 * Ownership: the caller's struct, no allocation. A sight is used during the step only.
 */
#ifndef HOLDFAST_GUARD_CORE_H
#define HOLDFAST_GUARD_CORE_H

#include <stddef.h>
#include <stdint.h>

#include "base/mono.h"
#include "reservations/pr_wire.h"

enum {
	GUARD_DISKS_MAX = 16,		   /* of one lock */
	GUARD_ALL_DISKS = GUARD_DISKS_MAX, /* in GUARD_ACTION_EJECTED: no single disk showed it */
	GUARD_ACTIONS_MAX = GUARD_DISKS_MAX + 4,
	GUARD_TYPE = PR_TYPE_WRITE_EXCLUSIVE_RO,
};

struct guard_config {
	unsigned disks;	      /* 1..GUARD_DISKS_MAX */
	uint32_t interval_ms; /* between two looks, and before what failed is tried again */
	uint32_t calm_ms;   /* between two looks at a held disk that was in order; 0: interval_ms */
	uint32_t drain_ms;  /* how long a write may land after its key was ejected */
	uint32_t drift_ppm; /* each drain is stretched by it (timing_peer.h) */
	bool has_drain;	    /* the admin has set drain_ms; else see guard_core_drain_ms() */
	uint32_t patience_ms; /* for a take beside its drain, and for a release */
	int keeps_reserved;   /* a release never opens a disk */
};

/* What the next lockd of this boot must know. Zeros: a machine that has just booted. */
struct guard_memory {
	uint64_t key;
	uint32_t found_open; /* bit d: disk d was found unreserved, and is to be left so */
	uint8_t is_dirty, is_ejected;
	uint8_t is_detached; /* a package writes without the lock, so no release makes the machine clean */
};

static inline int guard_key_is_by_hand(uint64_t key)
{
	return pr_key_incarnation(key) == 0;
}

/* Every job but AWAIT ends with a look. */
enum guard_job {
	GUARD_JOB_NONE,
	GUARD_JOB_LOOK,
	GUARD_JOB_REGISTER, /* on every path that is up */
	GUARD_JOB_RESERVE,
	GUARD_JOB_EJECT, /* a key; its reservation becomes ours */
	GUARD_JOB_UNREGISTER,
	GUARD_JOB_AWAIT, /* the end of all writes that the target has begun */
};

/* What a disk showed at the end of a job. */
struct guard_sight {
	int cannot_reserve; /* then nothing else is told */
	uint8_t type;	    /* of the reservation; PR_TYPE_NONE: there is none */
	uint64_t holder;
	const uint64_t *keys; /* all that are registered */
	size_t keys_count;
	unsigned paths_in, paths_out; /* paths that are up: with our key, and without */
	int has_one_path;	      /* and the data goes through it */
	int has_aborted;	      /* EJECT: by PREEMPT AND ABORT */
	int can_await;		      /* the disk has GUARD_JOB_AWAIT */
	bool cannot_abort;	      /* the target is known to lack PREEMPT AND ABORT */
	uint32_t timeout_ms;	      /* the device's command timeout; needed with cannot_abort */
};

enum guard_term { GUARD_TERM_UNKNOWN, GUARD_TERM_OURS, GUARD_TERM_NEWER };

enum guard_event_kind {
	GUARD_EVENT_TICK,
	GUARD_EVENT_TAKE,    /* our term is decided; answered by TAKEN, FAILED or EJECTED */
	GUARD_EVENT_RELEASE, /* nothing runs, and the caches are written; answered by RELEASED */
	GUARD_EVENT_DONE,    /* answer to GUARD_ACTION_JOB */
	GUARD_EVENT_TERM,    /* answer to GUARD_ACTION_READ_TERM */
	GUARD_EVENT_DETACH,  /* the package goes on without the lock */
	GUARD_EVENT_ATTACH,  /* it has the lock again, or has ended */
};

struct guard_event {
	enum guard_event_kind kind;
	mono_t now;
	/* TAKE */
	uint64_t key;
	int is_unsettled;   /* a former holder may still write */
	uint16_t former;    /* the node that holds the term before ours; 0: none does */
	uint8_t is_package; /* it may replace a key that this node has set by hand */
	uint8_t is_handed;  /* and has been writing since that take */
	/* RELEASE */
	uint8_t is_fenced; /* another node was told to eject this one, and may not have got that far */
	/* DONE */
	unsigned disk;
	const struct guard_sight *sight; /* NULL: the disk could not be read */
	int is_awaited;			 /* AWAIT has succeeded */
	/* TERM */
	uint64_t token;
	enum guard_term term;
};

enum guard_action_kind {
	GUARD_ACTION_JOB,	/* disk, job, key: the one to eject */
	GUARD_ACTION_READ_TERM, /* token; the read must begin after this action */
	GUARD_ACTION_REMEMBER,	/* keep core->memory, before the actions that follow */
	GUARD_ACTION_TAKEN,	/* the command may start */
	GUARD_ACTION_FAILED,	/* it may not: failure, disk, key */
	GUARD_ACTION_EJECTED,	/* disk, key: who has it now; the command must end */
	GUARD_ACTION_RELEASED,	/* is_clean: nothing of this machine is left to be written */
};

enum guard_failure {
	GUARD_FAILED_NEWER,   /* another node has a newer term */
	GUARD_FAILED_FOREIGN, /* the disk has a key that is none of this lock's */
	GUARD_FAILED_DISK,    /* the disk did not become ours in time */
	GUARD_FAILED_TERM,    /* the term could not be read in time */
};

struct guard_action {
	enum guard_action_kind kind;
	unsigned disk;
	enum guard_job job;
	uint64_t key, token;
	enum guard_failure failure;
	int is_clean;
};

struct guard_out {
	struct guard_action actions[GUARD_ACTIONS_MAX];
	size_t count;
};

/* ---- the state; the caller provides the memory and may read it ---- */

enum guard_stage { GUARD_STANDBY, GUARD_TAKING, GUARD_HELD, GUARD_RELEASING };

/* Why no write of a former holder lands on a disk any more. */
enum guard_proof {
	GUARD_PROOF_NONE,     /* the disk cannot reserve */
	GUARD_PROOF_RESERVED, /* none was under way */
	GUARD_PROOF_ABORTED,  /* PREEMPT AND ABORT ended them */
	GUARD_PROOF_DRAINED,  /* the drain has passed */
};

struct guard_disk {
	enum guard_job job; /* under way */
	int is_outdated;    /* that job began in an earlier stage, so its sight does not count */
	int is_seen;	    /* what follows is from a sight that counts */
	enum guard_job next;
	uint64_t victim; /* of `next` */
	int victim_holds;
	uint64_t term_token; /* the first read of the term that began after the sight */
	mono_t look_at;
	mono_t drained_at; /* MONO_NEVER: the disk is not ours alone yet */
	enum guard_proof proof;
	int is_awaited; /* since the last change */
};

struct guard_core {
	struct guard_config config;
	struct guard_memory memory;
	enum guard_stage stage;
	mono_t now;
	mono_t answer_by;  /* of the take or the release; MONO_NEVER: no answer is owed */
	uint32_t drain_ms; /* the longest drain of this take; answer_by includes it */
	int is_unsettled, is_package, is_handed;
	uint16_t former;
	uint64_t term_asked, term_ours; /* tokens: of the last read, of the last that was ours */
	int is_reading_term;
	struct guard_disk disks[GUARD_DISKS_MAX];
};

/* A dirty machine begins as GUARD_HELD. */
void guard_core_init(struct guard_core *core, const struct guard_config *config,
		     const struct guard_memory *memory);

/* One event in, all that follows from it out; out is emptied first. Each TAKE is followed by a RELEASE and its
 * answer before the next one. */
void guard_core_step(struct guard_core *core, const struct guard_event *event,
		     struct guard_out *out);

/* How long a take waits for late writes to this disk, if no abort has ended them. */
uint32_t guard_core_drain_ms(const struct guard_config *config, const struct guard_sight *sight);

/* The moment of the next TICK; MONO_NEVER while there is nothing to wait for. */
mono_t guard_core_deadline(const struct guard_core *core);

#endif
