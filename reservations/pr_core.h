/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * pr_core.h - decides which reservation commands go to one disk, and what came of them.
 *
 * Callers: pr_io.c for lockd's guard, one core for each disk; fence_lun. A step function: events in, actions out.
 * The caller sends the commands (reservations/pr_cdb_wire), reads the answers (reservations/pr_sense_wire) and keeps
 * the time. A disk is reached by several paths. A path is one I_T nexus. By the standard each has a
 * registration of its own, but some arrays (3PAR, VNX) keep one for all paths of a host port. So
 * what a path answers counts, and the number of keys is only a reason to ask it again.
 *
 * The caller asks for jobs: join, reserve, preempt ... A job ends in one of six outcomes, each with its
 * cause. PR_DONE means seen: by the status of the command, and by reading keys and reservation back.
 * What could not be seen is PR_UNKNOWN, never done (S1).
 *
 * Rules:
 *  R1 After a unit attention the same command is sent again, for it was not executed. How often is
 *     bounded.
 *  R2 After RESERVATION CONFLICT nothing is repeated blindly. Keys and reservation are read, and only
 *     what was read decides.
 *  R3 A command without an answer may have acted, and may act yet (S7). So may one that failed in the
 *     middle.
 *     - Its path is in doubt. Nothing more goes there until the answer has come late, or the path has a
 *       new session, which disposes of the old one's commands.
 *     - What the command did is found out by reading, on another path or after the recovery. The
 *       generation tells whether anything changed.
 *     - A REGISTER that failed is read back on its own path (pr_core_readback.h).
 *  R4 After a reset, and in a new session (29/xx), nothing is known about a path's registration. The
 *     path is asked: REGISTER of our key over our key. This succeeds only where our key is registered,
 *     and never registers anything new.
 *  R5 An ejected key never comes back by itself (S10). So only a join that the owner of this core was
 *     admitted to sends REGISTER of our key to a path without it.
 *     - An admission is a number that grows. It is good for one join, and an ejection spends it too.
 *     - A path that appears later is not registered "because we are in": a peer may have ejected us
 *       between the look and the REGISTER. Such a path is told of (PR_NOTE_PATH_OUTSIDE), and joins
 *       by a join.
 *     - A join first lets every path tell its unit attentions (READ KEYS). If the node believed to be
 *       registered and now hears of an ejection, the ejection is newer than the admission, and the join
 *       ends.
 *     - Whoever admits a node does not count it as ejected before the admission has ended. That is the
 *       deadline of the join.
 *  R6 Nothing foreign is overwritten. If a path carries a key that is neither ours nor that of an earlier
 *     incarnation of this node, the job ends and says so.
 *
 * Commands that land late:
 *  - A PREEMPT is harmless. Keys hold the incarnation, and an ejected one does not come back (S10), so a
 *    late PREEMPT finds no such key.
 *  - A REGISTER is not harmless. A job with such a command in doubt waits for the path until
 *    the job's deadline.
 *
 * Ownership: fixed arrays, no allocation. The list of keys of an answer is copied.
 */
#ifndef HOLDFAST_PR_CORE_H
#define HOLDFAST_PR_CORE_H

#include <stddef.h>
#include <stdint.h>

#include "base/mono.h"
#include "reservations/pr_cdb_wire.h"
#include "reservations/pr_core_readback.h"

enum {
	PR_PATHS_MAX = 32, /* a set of paths is a uint32_t */
	PR_CORE_KEYS_MAX = 512,
	PR_ACTIONS_MAX = 32, /* of one step; more is a fault of this code */
	PR_REPEATS_MAX = 16, /* of one command after unit attentions */
	PR_RETRIES_MAX = 4,  /* informed repetitions of the command of a job */
};

/* ---- jobs and their outcomes ---- */

enum pr_job_kind {
	PR_JOB_NONE,
	PR_JOB_JOIN,	/* register our key on every path that is up */
	PR_JOB_VERIFY,	/* read keys and reservation, ask every path that is not sure */
	PR_JOB_RESERVE, /* take the reservation */
	PR_JOB_PREEMPT, /* eject another key; takes its reservation if it holds it */
	PR_JOB_LEAVE,	/* unregister everywhere */
};

#define PR_OUTCOME_LIST(X)                                                                         \
	X(DONE, "done")		      /* and seen to be */                                         \
	X(CONFLICT, "conflict")	      /* somebody or something is in the way: holder, cause */     \
	X(EJECTED, "ejected")	      /* our key is not registered (any more) */                   \
	X(UNKNOWN, "unknown")	      /* it cannot be told */                                      \
	X(UNSUPPORTED, "unsupported") /* the unit cannot do this */                                \
	X(REFUSED, "refused")	      /* nothing was changed: by us, or for lack of room or path */

enum pr_outcome {
#define X(sym, word) PR_##sym,
	PR_OUTCOME_LIST(X)
#undef X
		PR_OUTCOMES
};

#define PR_CAUSE_LIST(X)                                                                           \
	X(NONE, "none", "as it should be")                                                         \
	X(RESOLVED, "resolved", "the command got no answer; its effect was read back")             \
	X(NO_ABORT, "no-abort", "the unit has no PREEMPT AND ABORT: plain PREEMPT, so drain")      \
	X(ALREADY, "already", "it was so already")                                                 \
	X(HELD, "held", "another key holds the reservation")                                       \
	X(OTHER_TYPE, "other-type", "the reservation has another type")                            \
	X(VICTIM_ABSENT, "victim-absent", "the key to be ejected is not registered")               \
	X(VICTIM_BACK, "victim-back", "the ejected key is registered again")                       \
	X(PATH_BLOCKED, "path-blocked", "a path is registered with a key that is not ours")        \
	X(KEY_GONE, "key-gone", "our key is not on the unit")                                      \
	X(SESSION_LOST, "session-lost", "our key is on the unit, but no path of ours carries it")  \
	X(NOT_ADMITTED, "not-admitted", "no admission, or one from before the ejection")           \
	X(NOT_JOINED, "not-joined", "this node has not joined")                                    \
	X(WRONG_KEY, "wrong-key", "the key to be ejected is our own, or none")                     \
	X(BUSY, "busy", "another job is under way")                                                \
	X(NO_ROOM, "no-room", "the unit has no room for another registration")                     \
	X(NO_PATH, "no-path", "no path was usable; nothing was sent that changes anything")        \
	X(TOO_MANY_PATHS, "too-many-paths", "the disk has more paths than can be registered")      \
	X(DEADLINE, "deadline", "the time was up")                                                 \
	X(UNSTABLE, "unstable", "keys or reservation changed under every attempt")                 \
	X(LEFT_BEHIND, "left-behind", "our key is still registered by a session that is gone")     \
	X(ANSWER, "answer", "the unit refused or failed; see the answer")

enum pr_cause {
#define X(sym, word, meaning) PR_CAUSE_##sym,
	PR_CAUSE_LIST(X)
#undef X
		PR_CAUSES
};

const char *pr_outcome_word(enum pr_outcome outcome);
const char *pr_cause_text(enum pr_cause cause);

struct pr_result {
	enum pr_outcome outcome;
	enum pr_cause cause;
	/* What was read last. */
	int is_read; /* all keys and the reservation, after the last change of this job */
	uint32_t generation;
	int is_held;
	uint64_t holder; /* 0: nobody, or all registrants */
	uint8_t type;
	/* Does our key hold it (or is registered, with an all-registrants type)? Read, not assumed. 
	 * Preempting a key that held nothing gives
	 * nothing. With Write Exclusive and Exclusive Access only the path that took it may use
	 * the unit, and a session that is gone may be the one: choose a type for registrants. */
	int holds;
	int aborted; /* PREEMPT: by PREEMPT AND ABORT, whose status was GOOD; else drain */
	int is_ours; /* the status was GOOD; with PR_CAUSE_RESOLVED somebody else may have done it */
	uint32_t
		registered; /* paths known to carry our key (bit n, path n); after a conflict or a new
				session that is asked anew first */
	uint32_t outside;   /* usable paths that are known not to carry it */
	uint32_t in_doubt;	 /* paths on which a command may act yet */
	enum pr_meaning meaning; /* of the last answer to a command of this job */
};

/* ---- events ---- */

enum pr_event_kind {
	PR_EVENT_TIME,	    /* nothing but the time */
	PR_EVENT_PATH_UP,   /* a path is usable: new, or with a new session */
	PR_EVENT_PATH_DOWN, /* it is not; commands under way are answered first */
	PR_EVENT_ATTENTION, /* another command of that path was told an attention */
	PR_EVENT_JOB,
	PR_EVENT_ANSWER,
};

struct pr_event {
	enum pr_event_kind kind;
	mono_t now;
	unsigned path; /* PATH_*, ATTENTION */
	enum pr_attention attention;
	/* JOB: */
	enum pr_job_kind job;
	uint64_t job_token;
	mono_t deadline;    /* JOIN: not after the end of the admission */
	uint64_t admission; /* JOIN */
	int aptpl;	    /* in each REGISTER, for the last one counts (SPC-4, 5.7.5) */
	uint8_t type;	    /* RESERVE, PREEMPT */
	uint64_t victim;    /* PREEMPT */
	int is_rejoin;	    /* JOIN: register a path only just after our key was read on the disk */
	/* ANSWER: */
	uint64_t token;
	struct pr_reply reply;
	/* of READ KEYS and READ RESERVATION that were GOOD */
	uint32_t generation;
	const uint64_t *keys;
	size_t keys_count;
	int keys_cut; /* there are more than these */
	int is_held;
	uint64_t holder;
	uint8_t held_type;
};

/* ---- actions ---- */

enum pr_note {
	PR_NOTE_ATTENTION,    /* the unit told this on that path */
	PR_NOTE_EJECTED,      /* our key is gone: stop writing, stop petting */
	PR_NOTE_PATH_IN,      /* this path carries our key */
	PR_NOTE_PATH_OUTSIDE, /* this path does not; it takes a join (R5) */
	PR_NOTE_VERIFIED, /* the core has looked again by itself, after a reset, a new session or an
				 attention; `result` has what it saw */
};

enum pr_action_kind {
	PR_ACTION_SEND, /* send a command; answer with PR_EVENT_ANSWER, also when it comes late */
	PR_ACTION_RECOVER, /* a command is in doubt: give the path a new session; then PATH_UP */
	PR_ACTION_FINISH,  /* the job is over */
	PR_ACTION_NOTE,
};

struct pr_action {
	enum pr_action_kind kind;
	unsigned path;
	/* SEND */
	uint64_t token;
	enum pr_command command;
	uint64_t key, service_key;
	uint8_t type;
	int aptpl;
	mono_t deadline; /* then it is PR_MEANS_NO_ANSWER */
	/* FINISH; the result also with PR_NOTE_VERIFIED */
	enum pr_job_kind job;
	uint64_t job_token;
	struct pr_result result;
	/* NOTE */
	enum pr_note note;
	enum pr_attention attention;
};

struct pr_actions {
	struct pr_action list[PR_ACTIONS_MAX];
	size_t count;
};

/* ---- state ---- */

enum pr_path_registration {
	PR_PATH_OUT,	 /* not with our key */
	PR_PATH_UNSURE,	 /* not known: ask (R4) */
	PR_PATH_IN,	 /* with our key */
	PR_PATH_BLOCKED, /* with a key that is not ours (R6) */
};

struct pr_path {
	int is_up;
	enum pr_path_registration registration;
	uint64_t doubt; /* token of a command that may act yet; 0: none */
	int is_recovering;
	/* of the job at hand: */
	int is_tried, is_asked, is_heard;
	int is_entered; /* REGISTER of our key was sent: once for each admission. When its outcome was
			   unknown and the key is not there, it may have been, and been ejected */
	size_t old_keys_tried;
};

/* Why a command was sent: what its answer is for. */
enum pr_purpose {
	PR_FOR_KEYS,
	PR_FOR_RESERVATION,
	PR_FOR_ASKING,	    /* our key over our key (R4) */
	PR_FOR_ENTERING,    /* our key where none is */
	PR_FOR_SUCCEEDING,  /* our key over that of an earlier incarnation */
	PR_FOR_LEAVING,	    /* no key over ours */
	PR_FOR_THE_JOB,	    /* RESERVE, PREEMPT */
	PR_FOR_TAKING_BACK, /* PREEMPT of our own key, registered by sessions that are gone */
};

struct pr_job {
	enum pr_job_kind kind;
	int is_own; /* started by the core itself */
	int was_joined;
	uint64_t token;
	mono_t deadline;
	uint64_t admission, victim;
	int aptpl, is_rejoin;
	uint8_t type;
	unsigned retries;
	int has_changed_anything; /* a PERSISTENT RESERVE OUT was sent */
	int is_done;		  /* its command had the status GOOD */
	int in_doubt;		  /* its command may have acted */
	int aborted, took_back;
	enum pr_cause cause; /* what to say with PR_DONE */
	enum pr_meaning meaning;
};

struct pr_core {
	uint64_t key;
	int64_t io_timeout_ms;
	struct pr_path paths[PR_PATHS_MAX];
	uint64_t last_token;
	int is_joined, was_ever_in;
	uint64_t admission,
		spent_admission; /* the highest that was stated; that is no good any more */
	int has_abort;		 /* -1: not known yet */
	int wants_verify;
	int aptpl; /* of the last job */
	/* A REGISTER failed and was carried out: the target may not keep it through a restart. */
	bool has_read_back;
	/* Paths that were asked again since the number of our keys last fell. If they outnumber the
	 * keys, they share registrations. */
	uint32_t recounted;
	struct pr_job job;
	/* The command under way; one at a time. */
	struct {
		uint64_t token; /* 0: none */
		unsigned path;
		enum pr_purpose purpose;
		struct pr_action send; /* to send it again */
		struct pr_readback readback;
		unsigned repeats;
		mono_t again_at; /* MONO_NEVER: it is out */
		int64_t wait_ms;
	} command;
	/* What was read. */
	int keys_fresh, held_fresh;
	uint32_t generation;
	uint64_t keys[PR_CORE_KEYS_MAX];
	size_t keys_count;
	int keys_cut;
	int is_held;
	uint64_t holder;
	uint8_t held_type;
};

/* io_timeout_ms: for one command. Paths are down until PR_EVENT_PATH_UP. */
void pr_core_init(struct pr_core *core, uint64_t key, int64_t io_timeout_ms);

/* The same for a key that an earlier process of this incarnation has registered. It counts as joined until
 * the disk says otherwise, and each path is asked first (R4). */
void pr_core_resume(struct pr_core *core, uint64_t key, int64_t io_timeout_ms);

/* Go on with another key, as after pr_core_init() or, with is_registered, pr_core_resume(). Paths stay up. No
 * job of the caller's may be under way. */
void pr_core_rekey(struct pr_core *core, uint64_t key, int is_registered);

/* The PERSISTENT RESERVE OUT that a PR_ACTION_SEND asks for. */
struct pr_out pr_action_out(const struct pr_action *send);

/* Complete a PR_EVENT_ANSWER, whose reply is set, with the data that `command` has read. The event points into
 * *keys afterwards. Data that makes no sense turns the reply into PR_MEANS_FAILED. */
void pr_event_read(struct pr_event *event, enum pr_command command, const uint8_t *data,
		   size_t bytes, struct pr_keys *keys);

/* actions is emptied first. */
void pr_core_step(struct pr_core *core, const struct pr_event *event, struct pr_actions *actions);

/* When PR_EVENT_TIME is due at the latest. */
mono_t pr_core_deadline(const struct pr_core *core);

#endif
