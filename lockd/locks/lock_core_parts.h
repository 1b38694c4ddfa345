/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_core_parts.h - what the files of the locks' core share: lock_core.c takes events and time,
 * lock_core_job.c leads one job to its lock and back, lock_core_fate.c has what has become of a
 * holder, lock_core_view.c what differs under clusterd, lock_core_disks.c which data disks are the
 * right ones.
 *
 * Callers: these files.
 */
#ifndef HOLDFAST_LOCK_CORE_PARTS_H
#define HOLDFAST_LOCK_CORE_PARTS_H

#include "lockd/locks/lock_core.h"

/* lock_core_job.c */
int lock_has_process(const struct lock_job *job);
int lock_job_is_detached(const struct lock_core *core, const struct lock_job *job);
mono_t lock_lease_less(const struct lock_core *core, uint32_t ms);
int lock_lease_is_good(const struct lock_core *core);
struct lock_action *lock_action_add(struct lock_out *out, enum lock_action_kind kind,
				    const struct lock_job *job);
void lock_job_tell(struct lock_job *job, struct lock_out *out, enum lock_told told, int rc);
void lock_job_done(struct lock_job *job, struct lock_out *out, enum lock_result result, int rc);
void lock_slot_wake(struct lock_core *core, uint32_t slot);
void lock_job_free(struct lock_core *core, struct lock_job *job);
void lock_job_seek(struct lock_core *core, struct lock_job *job, int64_t in_ms);
void lock_job_read(struct lock_core *core, struct lock_job *job, struct lock_out *out);
int lock_slot_is_busy(const struct lock_core *core, uint32_t slot, const struct lock_job *but);
int lock_term_is_held_here(const struct lock_core *core, uint32_t slot, uint64_t term);
mono_t lock_leftovers_over_at(const struct lock_core *core, const struct lock_term *said);
void lock_job_release(struct lock_core *core, struct lock_job *job, struct lock_out *out);
struct lock_action *lock_job_kill(struct lock_job *job, struct lock_out *out, enum lock_why why);
void lock_job_released(struct lock_core *core, struct lock_job *job, struct lock_out *out);
void lock_job_unwritten(struct lock_job *job, struct lock_out *out);
void lock_job_lost(struct lock_core *core, struct lock_job *job, struct lock_out *out);
void lock_job_unguard(struct lock_core *core, struct lock_job *job, struct lock_out *out);
void lock_job_unguarded(struct lock_core *core, struct lock_job *job, struct lock_out *out);
void lock_job_abandon(struct lock_core *core, struct lock_job *job, struct lock_out *out,
		      enum lock_why why);
/* The end of its wait for late writes; MONO_NEVER: it has begun none. */
mono_t lock_job_drained_at(const struct lock_core *core, const struct lock_job *job);
void lock_job_guarded(struct lock_core *core, struct lock_job *job, struct lock_out *out, int rc);
void lock_job_granted(struct lock_core *core, struct lock_job *job, struct lock_out *out);
void lock_job_judge(struct lock_core *core, struct lock_job *job, struct lock_out *out,
		    const struct lock_peer *peers, uint64_t term, const struct lock_term *said);

/* lock_core_disks.c */

/* Of the guard with that number; of no disks for 0. */
const struct lock_guard_facts *lock_guard_facts(const struct lock_core *core, unsigned guard);

/* May our disks be others than those of the job's last term? Then a command might run without its data, and our guard
 * would pass for the ejection of a holder that can still write. */
int lock_job_is_misled(const struct lock_core *core, const struct lock_job *job);

/* Do even their identifiers differ? */
int lock_job_has_other_ids(const struct lock_core *core, const struct lock_job *job);

/* Is a key missing that may have come since we last read the disks? */
int lock_job_awaits_key(const struct lock_core *core, const struct lock_job *job);

/* Put into the job's value what its term remembers of the disks. */
void lock_job_name_disks(const struct lock_core *core, struct lock_job *job);

/* lock_core_fate.c */

/* Take notice of new incarnations. */
void lock_peers_see(struct lock_core *core, const struct lock_peer *peers);

/* A new incarnation with this `first` has the node's slot. Keep what `former` has published, if that may still run. */
void lock_former_keep(struct lock_core *core, uint16_t node, const struct lock_peer *former,
		      uint32_t first);

/* Is it a term of this boot of this machine? */
int lock_term_is_ours(const struct lock_core *core, const struct lock_term *term);

/* Would taking our data disks stop the writes of the holder of `said`, which is term `term`? */
int lock_can_eject(const struct lock_core *core, const struct lock_guard_facts *guard,
		   uint64_t term, const struct lock_term *said);

/* The nodes that may write under that term, or under earlier ones; bit n-1: node n. */
uint64_t lock_term_writers(const struct lock_term *said);

/* owed_from of a term that follows `said`, and owes the ejection of its writers. */
uint16_t lock_owed_from(const struct lock_guard_facts *guard, uint64_t term,
			const struct lock_term *said);

/* The job's next term owes the ejection of this node's own key. */
void lock_job_owe_own(const struct lock_core *core, struct lock_job *job);

/* lock_core_view.c */

/* In either mode: until when a job may claim and start; when commands get SIGTERM, and SIGKILL. */
mono_t lock_start_until(const struct lock_core *core);
mono_t lock_end_at(const struct lock_core *core, const struct lock_job *job);
mono_t lock_kill_at(const struct lock_core *core, const struct lock_job *job);

/* Does the view let the job claim and start? SOON: clusterd is about to say more. */
enum lock_gate { LOCK_GATE_OPEN, LOCK_GATE_SOON, LOCK_GATE_SHUT };
enum lock_gate lock_view_gate(const struct lock_core *core, const struct lock_job *job);

void lock_view_take(struct lock_core *core, const struct lock_view *view);
void lock_waiver_take(struct lock_core *core, const char *name, const struct lock_waiver *waiver);

/* Is this node a member, and not lost? Is the epoch of the term one of that membership? */
int lock_view_admits(const struct lock_core *core);
int lock_view_covers(const struct lock_core *core, const struct lock_term *term);

/* Of a term with an epoch: its holder if nobody ejects it; and as lock_core_verdict(). */
struct lock_verdict lock_view_fate(const struct lock_core *core, const struct lock_peer *peers,
				   const struct lock_term *said);
struct lock_verdict lock_view_verdict(const struct lock_core *core, const struct lock_peer *peers,
				      const struct lock_guard_facts *guard, uint32_t slot,
				      uint64_t term, const struct lock_term *said);

#endif
