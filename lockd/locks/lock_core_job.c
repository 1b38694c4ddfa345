/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_core_job.c - one job: from the wish for a lock over its claim to its release; see lock_core.h.
 */
#include <assert.h>
#include <string.h>

#include "base/timing_peer.h"
#include "lockd/locks/lock_core_parts.h"

enum { FENCE_POLL_MS = 20 };

int lock_has_process(const struct lock_job *job)
{
	return job->stage == LOCK_STAGE_HELD || job->stage == LOCK_STAGE_ENDING ||
	       job->stage == LOCK_STAGE_KILL;
}

/* Is its term decided, and its release not yet begun? */
static int has_term(const struct lock_job *job)
{
	return lock_has_process(job) || job->stage == LOCK_STAGE_GUARD ||
	       job->stage == LOCK_STAGE_UNGUARD;
}

static const struct lock_guard_facts *guard_of(const struct lock_core *core,
					       const struct lock_job *job)
{
	return lock_guard_facts(core, job->guard);
}

static int runs_detached(const struct lock_core *core, const char *name)
{
	for (const char *const *it = core->detached; it && *it; it++)
		if (strcmp(*it, name) == 0)
			return 1;
	return 0;
}

int lock_job_is_detached(const struct lock_core *core, const struct lock_job *job)
{
	return job->is_package && runs_detached(core, job->value.name);
}

/* Only such a term may say "detached", for an exclusion takes its word that no other node can write. */
static int is_ours_alone(const struct lock_core *core, const struct lock_term *term)
{
	return lock_term_writers(term) == UINT64_C(1) << (core->config.node - 1);
}

/* ---- the lease ---- */

mono_t lock_lease_less(const struct lock_core *core, uint32_t ms)
{
	if (core->lease_until.ns < INT64_MIN / 2)
		return core->lease_until;
	return (mono_t){ core->lease_until.ns - (int64_t)ms * MONO_NS_PER_MS };
}

/* Is enough of the lease left to start a command? */
int lock_lease_is_good(const struct lock_core *core)
{
	return mono_before(core->now, lock_start_until(core));
}

/* ---- actions ---- */

struct lock_action *lock_action_add(struct lock_out *out, enum lock_action_kind kind,
				    const struct lock_job *job)
{
	struct lock_action *action;

	assert(out->count < LOCK_ACTIONS_MAX);
	action = &out->actions[out->count++];
	*action = (struct lock_action){ .kind = kind,
					.job = job->id,
					.slot = job->slot,
					.term = job->term,
					.epoch = job->value.epoch,
					.why = job->why,
					.proof = job->value.proof,
					.at = MONO_NEVER };
	return action;
}

static void holder_add(struct lock_action *action, const struct lock_job *job)
{
	if (job->holder.kind == 0)
		return;
	action->holder = &job->holder;
	action->fate = job->fate;
	action->at = job->at;
}

/* Report progress to the client, unless it is the same as last time. */
void lock_job_tell(struct lock_job *job, struct lock_out *out, enum lock_told told, int rc)
{
	struct lock_action *action;

	if (job->unwanted || (job->was_told && job->told == told && told != LOCK_TOLD_WAITING))
		return;
	job->was_told = 1;
	job->told = told;
	action = lock_action_add(out, LOCK_ACTION_TELL, job);
	action->told = told;
	action->value = &job->value;
	action->was_guarded = job->was_guarded;
	action->rc = rc;
	if (told == LOCK_TOLD_WAITING)
		holder_add(action, job);
}

void lock_job_done(struct lock_job *job, struct lock_out *out, enum lock_result result, int rc)
{
	struct lock_action *action;

	if (job->unwanted)
		return;
	job->unwanted = 1;
	action = lock_action_add(out, LOCK_ACTION_DONE, job);
	action->result = result;
	action->rc = rc;
	holder_add(action, job);
}

/* The slot has changed, so our jobs that wait for it read it again. */
void lock_slot_wake(struct lock_core *core, uint32_t slot)
{
	for (size_t i = 0; i < LOCK_JOBS_MAX; i++) {
		struct lock_job *job = &core->jobs[i];

		if (job->stage == LOCK_STAGE_SEEK && job->slot == slot && !job->in_doubt)
			job->again = core->now;
	}
}

void lock_job_free(struct lock_core *core, struct lock_job *job)
{
	job->stage = LOCK_STAGE_NONE;
	lock_slot_wake(core, job->slot);
}

static void job_end(struct lock_core *core, struct lock_job *job, struct lock_out *out,
		    enum lock_result result)
{
	lock_job_done(job, out, result, 0);
	lock_job_free(core, job);
}

void lock_job_seek(struct lock_core *core, struct lock_job *job, int64_t in_ms)
{
	job->stage = LOCK_STAGE_SEEK;
	job->again = mono_add_ms(core->now, in_ms);
}

void lock_job_read(struct lock_core *core, struct lock_job *job, struct lock_out *out)
{
	job->token = core->next_token++;
	lock_action_add(out, LOCK_ACTION_READ, job)->token = job->token;
}

/* Does another job of this node claim in that slot, or may one have? */
int lock_slot_is_busy(const struct lock_core *core, uint32_t slot, const struct lock_job *but)
{
	for (size_t i = 0; i < LOCK_JOBS_MAX; i++) {
		const struct lock_job *other = &core->jobs[i];

		if (other != but && other->stage != LOCK_STAGE_NONE && other->slot == slot &&
		    (other->in_doubt || other->stage == LOCK_STAGE_CLAIM ||
		     other->stage == LOCK_STAGE_RELEASING))
			return 1;
	}
	return 0;
}

/* Does a job of this node hold that term? */
int lock_term_is_held_here(const struct lock_core *core, uint32_t slot, uint64_t term)
{
	for (size_t i = 0; i < LOCK_JOBS_MAX; i++) {
		const struct lock_job *other = &core->jobs[i];

		if (other->slot == slot && other->term == term &&
		    (has_term(other) || other->stage == LOCK_STAGE_RELEASING ||
		     (other->stage != LOCK_STAGE_NONE && other->is_release)))
			return 1;
	}
	return 0;
}

/* A former lockd of this boot held `said`, and this one knows no command of it. When has that command surely ended?
 * Its `lock run` ends it within the lease of then, which may be longer than ours. */
mono_t lock_leftovers_over_at(const struct lock_core *core, const struct lock_term *said)
{
	const uint32_t own = core->config.lease_ms;

	/* Under clusterd every command has a control group, so none is unknown. */
	if (said->epoch)
		return core->began_at;
	return mono_add_ms(core->began_at, said->lease_ms > own ? said->lease_ms : own);
}

/* Before we claim `term`, kill our commands that run under earlier terms. Returns whether any is left. */
static int slot_clear(struct lock_core *core, const struct lock_job *job, struct lock_out *out,
		      uint64_t term)
{
	int is_busy = 0;

	for (size_t i = 0; i < LOCK_JOBS_MAX; i++) {
		struct lock_job *other = &core->jobs[i];

		if (other == job || other->slot != job->slot || !has_term(other) ||
		    other->term >= term)
			continue;
		is_busy = 1;
		if (lock_has_process(other) && other->stage != LOCK_STAGE_KILL) {
			other->why = LOCK_WHY_TAKEN;
			lock_job_kill(other, out, LOCK_WHY_TAKEN);
		}
	}
	return is_busy;
}

/* ---- claiming ---- */

static void job_submit(struct lock_core *core, struct lock_job *job, struct lock_out *out)
{
	struct lock_action *action;

	job->stage = job->is_release ? LOCK_STAGE_RELEASING : LOCK_STAGE_CLAIM;
	job->token = core->next_token++;
	action = lock_action_add(out, LOCK_ACTION_CLAIM, job);
	action->token = job->token;
	action->term = job->is_release ? job->term + 1 : job->term;
	action->value = &job->value;
}

/* Put this node's incarnation and timeouts into the proposed term. */
static void job_sign(const struct lock_core *core, struct lock_job *job)
{
	job->value.node = core->config.node;
	job->value.incarnation = core->incarnation;
	job->value.wall_s = core->wall_s;
	job->value.lease_ms = core->config.lease_ms;
	job->value.watchdog_ms = core->config.watchdog_ms;
	job->value.member_timeout_ms = core->config.member_timeout_ms;
	job->value.grain_ms = core->config.grain_ms;
	if (job->value.epoch < core->view.epoch)
		job->value.epoch = core->view.epoch;
}

/* Claim `term` for the job, or try later if something is in the way. */
static void job_claim(struct lock_core *core, struct lock_job *job, struct lock_out *out,
		      uint64_t term)
{
	if (job->unwanted) {
		lock_job_free(core, job);
		return;
	}
	if (lock_slot_is_busy(core, job->slot, job) ||
	    (!job->is_break && slot_clear(core, job, out, term))) {
		lock_job_seek(core, job, core->config.poll_ms);
		return;
	}
	if (!job->is_break && !lock_lease_is_good(core)) {
		lock_job_tell(job, out, LOCK_TOLD_LEASE, 0);
		lock_job_seek(core, job, core->config.poll_ms);
		return;
	}
	if (lock_view_gate(core, job) != LOCK_GATE_OPEN) {
		/* clusterd has time to answer, before a client that does not wait is sent away. */
		if (lock_view_gate(core, job) == LOCK_GATE_SHUT ||
		    mono_reached(core->now,
				 mono_add_ms(job->wait_until, core->config.member_timeout_ms)))
			lock_job_tell(job, out, LOCK_TOLD_LEASE, 0);
		lock_job_seek(core, job, core->config.poll_ms);
		return;
	}
	if (!guard_of(core, job)->is_ready) {
		lock_job_tell(job, out, LOCK_TOLD_GUARD, 0);
		lock_job_seek(core, job, core->config.poll_ms);
		return;
	}
	if (!job->is_break && lock_job_is_misled(core, job)) {
		const enum lock_result why = lock_job_has_other_ids(core, job) ? LOCK_DONE_ELSEWHERE
									       : LOCK_DONE_KEYLESS;

		job_end(core, job, out, job->lost_in ? LOCK_DONE_REFUSED : why);
		return;
	}
	job->term = term;
	lock_job_name_disks(core, job);
	/* Our key will be of an earlier term, and must count all the same. */
	if (job->value.guard && guard_of(core, job)->keeps_key && !job->is_break)
		lock_job_owe_own(core, job);
	job_sign(core, job);
	job_submit(core, job, out);
}

static void release_done(struct lock_job *job, struct lock_out *out)
{
	lock_job_done(job, out, job->why == LOCK_WHY_NONE ? LOCK_DONE_RELEASED : LOCK_DONE_LOST, 0);
}

/* Release the lock; its command has ended. Without a lease we must not write. Then the client gets its answer
 * now, and the release waits for the next lease. */
void lock_job_release(struct lock_core *core, struct lock_job *job, struct lock_out *out)
{
	job->is_release = 1;
	job->in_doubt = 0;
	job->value.kind = lock_job_is_detached(core, job) && is_ours_alone(core, &job->value)
				  ? LOCK_DETACHED
				  : LOCK_RELEASED;
	if (!job->value.owed && !job->lost_in && job->value.proof == LOCK_PROOF_RESERVATION)
		job->value.proof = LOCK_PROOF_RELEASE;
	job->value.is_unsettled = job->is_unsettled != 0;
	job_sign(core, job);
	if (!mono_reached(core->now, core->lease_until)) {
		job_submit(core, job, out);
		return;
	}
	if (job->value.kind != LOCK_DETACHED)
		release_done(job, out);
	lock_job_seek(core, job, core->config.poll_ms);
}

struct lock_action *lock_job_kill(struct lock_job *job, struct lock_out *out, enum lock_why why)
{
	if (job->why == LOCK_WHY_NONE)
		job->why = why;
	job->stage = LOCK_STAGE_KILL;
	job->is_looked_at = 0;
	return lock_action_add(out, LOCK_ACTION_KILL, job);
}

/* Only the term on the disks protects a detached package. So its keeper is told to try again. */
void lock_job_unwritten(struct lock_job *job, struct lock_out *out)
{
	if (job->value.kind == LOCK_DETACHED) {
		job->why = LOCK_WHY_LEASE;
		lock_job_done(job, out, LOCK_DONE_DROPPED, 0);
	} else {
		release_done(job, out);
	}
}

void lock_job_released(struct lock_core *core, struct lock_job *job, struct lock_out *out)
{
	release_done(job, out);
	lock_job_free(core, job);
}

/* A later term exists, or this node is ending. So the job ends without another write. */
void lock_job_lost(struct lock_core *core, struct lock_job *job, struct lock_out *out)
{
	lock_job_unwritten(job, out);
	lock_job_free(core, job);
}

/* ---- between the decision and the command ---- */

void lock_job_unguarded(struct lock_core *core, struct lock_job *job, struct lock_out *out)
{
	if (job->why == LOCK_WHY_BROKEN || job->why == LOCK_WHY_TAKEN || core->dropping)
		lock_job_lost(core, job, out);
	else
		lock_job_release(core, job, out);
}

/* Nothing runs under its term. A node that is about to be reset leaves its key for the next holder to eject. */
void lock_job_unguard(struct lock_core *core, struct lock_job *job, struct lock_out *out)
{
	if (!job->guard || core->dropping) {
		lock_job_unguarded(core, job, out);
		return;
	}
	job->stage = LOCK_STAGE_UNGUARD;
	lock_action_add(out, LOCK_ACTION_UNGUARD, job)->is_fenced = job->is_fenced;
}

/* Its term is decided, and its command is not to start. */
void lock_job_abandon(struct lock_core *core, struct lock_job *job, struct lock_out *out,
		      enum lock_why why)
{
	if (job->why == LOCK_WHY_NONE)
		job->why = why;
	/* Its key may never have come, and nothing has run. */
	if (job->is_first_key)
		job->value.key_from = 0;
	lock_job_done(job, out, LOCK_DONE_DROPPED, 0);
	/* S7: it may have ejected a key, and not drained. */
	job->is_unsettled |= job->stage == LOCK_STAGE_GUARD;
	if (job->stage == LOCK_STAGE_GUARD)
		lock_job_unguard(core, job, out);
	else
		lock_job_release(core, job, out);
}

/* Why a job whose term is decided may not go on; LOCK_WHY_NONE: it may. */
static enum lock_why hindrance(const struct lock_core *core, const struct lock_job *job)
{
	if (core->dropping)
		return LOCK_WHY_DYING;
	if (core->stopping)
		return LOCK_WHY_STOP;
	if (job->unwanted || !lock_lease_is_good(core) || !lock_term_is_ours(core, &job->value))
		return LOCK_WHY_LEASE;
	if (core->config.is_clustered && !job->victim &&
	    (lock_view_gate(core, job) != LOCK_GATE_OPEN || !lock_view_covers(core, &job->value)))
		return LOCK_WHY_LEASE;
	return LOCK_WHY_NONE;
}

mono_t lock_job_drained_at(const struct lock_core *core, const struct lock_job *job)
{
	if (mono_is_never(job->drain_from))
		return MONO_NEVER;
	return mono_add_ms(job->drain_from,
			   timing_stretch_ms(core->config.drain_ms, core->config.drift_ppm));
}

/* S7: may a write of the former holder still land on a disk of this command? */
static int must_drain(const struct lock_core *core, const struct lock_job *job)
{
	const int is_drained = job->holder.kind && (job->value.proof == LOCK_PROOF_WATCHDOG ||
						    job->value.proof == LOCK_PROOF_POWER);

	if (job->is_package || job->victim || is_drained)
		return 0;
	return job->guard ? !guard_of(core, job)->digest : job->has_devices;
}

static void job_start(struct lock_core *core, struct lock_job *job, struct lock_out *out)
{
	if (mono_is_never(job->drain_from) && must_drain(core, job))
		job->drain_from = core->now;
	if (!mono_is_never(job->drain_from) &&
	    mono_before(core->now, lock_job_drained_at(core, job))) {
		job->stage = LOCK_STAGE_GUARD;
		lock_job_tell(job, out, LOCK_TOLD_DRAIN, 0);
		return;
	}
	job->is_unsettled = 0;
	job->value.owed = 0;
	job->value.owed_from = 0;
	if (job->lost_in)
		lock_job_done(job, out, LOCK_DONE_EXCLUDED, 0);
	if (job->victim) {
		lock_job_unguard(core, job, out);
		return;
	}
	job->stage = LOCK_STAGE_HELD;
	job->look_at = mono_add_ms(core->now, core->config.look_ms);
	lock_slot_wake(core, job->slot);
	lock_job_tell(job, out, LOCK_TOLD_GRANTED, 0);
}

void lock_job_guarded(struct lock_core *core, struct lock_job *job, struct lock_out *out, int rc)
{
	if (rc && (job->stage == LOCK_STAGE_HELD || job->stage == LOCK_STAGE_ENDING))
		lock_job_kill(job, out, LOCK_WHY_GUARD);
	/* A command that ended by itself has lost its lock too, if its last writes were refused. */
	if (rc && job->why == LOCK_WHY_NONE)
		job->why = LOCK_WHY_GUARD;
	if (job->stage != LOCK_STAGE_GUARD)
		return;
	if (rc || hindrance(core, job))
		lock_job_abandon(core, job, out, hindrance(core, job));
	else
		job_start(core, job, out);
}

void lock_job_granted(struct lock_core *core, struct lock_job *job, struct lock_out *out)
{
	job->in_doubt = 0;
	if (job->is_break) {
		job_end(core, job, out, LOCK_DONE_BROKEN);
	} else if (hindrance(core, job)) {
		lock_job_abandon(core, job, out, hindrance(core, job));
	} else if (job->guard) {
		struct lock_action *action = lock_action_add(out, LOCK_ACTION_GUARD, job);

		job->stage = LOCK_STAGE_GUARD;
		action->is_unsettled = job->is_unsettled;
		holder_add(action, job);
	} else {
		job_start(core, job, out);
	}
}

/* ---- what a slot says ---- */

static void job_next_slot(struct lock_core *core, struct lock_job *job, struct lock_out *out)
{
	if (++job->passed == core->config.slots) {
		job_end(core, job, out, job->is_break ? LOCK_DONE_ABSENT : LOCK_DONE_FULL);
		return;
	}
	job->slot = (job->slot + 1) % core->config.slots;
	job->stage = LOCK_STAGE_READ;
	lock_job_read(core, job, out);
}

static void break_judge(struct lock_core *core, struct lock_job *job, struct lock_out *out,
			uint64_t term)
{
	switch (job->fate) {
	case LOCK_FATE_OVER:
		job_claim(core, job, out, term + 1);
		break;
	case LOCK_FATE_UNPROVABLE:
		job->value.proof = LOCK_PROOF_OPERATOR;
		if (job->confirmed == term) {
			job_claim(core, job, out, term + 1);
			break;
		}
		job->term = term;
		job_end(core, job, out, LOCK_DONE_CONFIRM);
		break;
	case LOCK_FATE_OURS:
	case LOCK_FATE_ALIVE:
	case LOCK_FATE_PENDING:
		job_end(core, job, out, LOCK_DONE_REFUSED);
		break;
	}
}

static void job_wait(struct lock_core *core, struct lock_job *job, struct lock_out *out)
{
	if (mono_reached(core->now, job->wait_until)) {
		job_end(core, job, out, LOCK_DONE_TIMEOUT);
		return;
	}
	lock_job_seek(core, job, core->config.poll_ms);
	job->again = mono_min(job->again, job->wait_until);
	if (job->value.proof == LOCK_PROOF_RESERVATION)
		job->again = mono_min(job->again, job->at);
	/* An exclusion has won the race. Its drain serves us too, and it releases the lock at once. */
	if (job->is_package && job->holder.is_fence && job->fate == LOCK_FATE_ALIVE)
		job->again = mono_min(job->again, mono_add_ms(core->now, FENCE_POLL_MS));
}

/* What has become of the holder, when it will be over, and by which proof. */
static void holder_judge(const struct lock_core *core, struct lock_job *job,
			 const struct lock_peer *peers, uint64_t term, const struct lock_term *said)
{
	const struct lock_verdict verdict = lock_core_verdict(core, peers, guard_of(core, job),
							      job->slot, term, said);

	job->holder = *said;
	job->was_guarded = said->guard != 0;
	job->is_unsettled = 1;
	job->fate = verdict.fate;
	job->at = verdict.at;
	job->value.proof = verdict.proof;
	job->value.owed = verdict.proof == LOCK_PROOF_RESERVATION && !job->is_break
				  ? lock_term_writers(said)
				  : 0;
	job->value.owed_from = job->value.owed ? lock_owed_from(guard_of(core, job), term, said)
					       : 0;
}

/* A fencer wants the victim off the disks, alive or not. */
static void victim_judge(struct lock_core *core, struct lock_job *job, struct lock_out *out,
			 uint64_t term)
{
	if (job->holder.node != job->victim &&
	    (job->value.proof == LOCK_PROOF_RESERVATION || job->fate == LOCK_FATE_OURS))
		job_end(core, job, out, LOCK_DONE_FREE);
	else if (job->value.proof == LOCK_PROOF_RESERVATION)
		job_claim(core, job, out, term + 1);
	else if (mono_before(core->now, job->wait_until))
		lock_job_seek(core, job,
			      core->config.poll_ms); /* its key may not have been read yet */
	else
		job_end(core, job, out, LOCK_DONE_REFUSED);
}

/* Does a command of this node run under that term, on disks that its guard has taken? */
static int is_guarded_here(const struct lock_core *core, uint32_t slot, uint64_t term)
{
	for (size_t i = 0; i < LOCK_JOBS_MAX; i++) {
		const struct lock_job *other = &core->jobs[i];

		if (other->slot == slot && other->term == term && other->guard &&
		    other->stage == LOCK_STAGE_HELD)
			return 1;
	}
	return 0;
}

/* S12: to reserve ours would prove nothing of the holder's. */
static int has_other_disks(const struct lock_guard_facts *guard, const struct lock_term *holder)
{
	return guard->is_ready && guard->digest && holder->guard &&
	       !lock_disks_same(holder->guard, guard->digest);
}

/* Case c of an exclusion (lock_core_view.h). Returns whether the job has ended. */
static int exclusion_judge(struct lock_core *core, struct lock_job *job, struct lock_out *out,
			   uint64_t term)
{
	if (core->view.epoch < job->epoch_least)
		return 0;
	if (is_guarded_here(core, job->slot, term) && guard_of(core, job)->is_ready)
		job_end(core, job, out, LOCK_DONE_EXCLUDED);
	else if (job->fate == LOCK_FATE_ALIVE)
		job_end(core, job, out, LOCK_DONE_FREE);
	else if (has_other_disks(guard_of(core, job), &job->holder))
		job_end(core, job, out, LOCK_DONE_REFUSED);
	return job->stage == LOCK_STAGE_NONE;
}

/* Nobody holds it. `said` is NULL where nobody ever did. */
static void free_judge(struct lock_core *core, struct lock_job *job, struct lock_out *out,
		       uint64_t term, const struct lock_term *said)
{
	const int was_released = !said || (said->kind == LOCK_RELEASED && !said->is_unsettled);
	const uint64_t excluded_in = said && was_released && said->is_fence ? said->epoch : 0;

	job->holder.kind = 0;
	job->was_guarded = said && said->guard != 0;
	if (said && job->is_break && lock_job_is_misled(core, job)) {
		job->holder = *said;
		job->fate = LOCK_FATE_OVER;
		job_claim(core, job, out, term + 1);
		return;
	}
	if (job->is_break) {
		job_end(core, job, out, said ? LOCK_DONE_FREE : LOCK_DONE_ABSENT);
		return;
	}
	if (job->lost_in && excluded_in >= job->lost_in) {
		job_end(core, job, out, LOCK_DONE_EXCLUDED);
		return;
	}
	job->is_unsettled = !was_released || job->victim;
	job->value.owed = said && said->owed ? lock_term_writers(said) : 0;
	job->value.owed_from = said && said->owed ? lock_owed_from(guard_of(core, job), term, said)
						  : 0;
	job->value.proof = was_released ? LOCK_PROOF_RELEASE : said->proof;
	if (excluded_in)
		job->value.proof = said->proof;
	job_claim(core, job, out, term + 1);
}

static void held_judge(struct lock_core *core, struct lock_job *job, struct lock_out *out,
		       const struct lock_peer *peers, uint64_t term, const struct lock_term *said)
{
	enum lock_fate was = job->fate;
	mono_t was_at = job->at;
	int same = job->holder.kind && job->holder.node == said->node &&
		   job->holder.incarnation == said->incarnation;

	holder_judge(core, job, peers, term, said);
	if (job->lost_in && exclusion_judge(core, job, out, term))
		return;
	if (job->victim && !job->lost_in) {
		victim_judge(core, job, out, term);
		return;
	}
	if (job->is_break) {
		if (job->fate == LOCK_FATE_OVER && lock_job_is_misled(core, job))
			job->fate = LOCK_FATE_UNPROVABLE;
		break_judge(core, job, out, term);
		return;
	}
	if (job->fate == LOCK_FATE_OVER ||
	    (job->fate == LOCK_FATE_OURS && !lock_term_is_held_here(core, job->slot, term) &&
	     (said->incarnation == core->incarnation ||
	      mono_reached(core->now, lock_leftovers_over_at(core, said))))) {
		job_claim(core, job, out, term + 1);
		return;
	}
	if (!guard_of(core, job)->is_ready)
		lock_job_tell(job, out, LOCK_TOLD_GUARD, 0);
	else if (!same || was != job->fate || was_at.ns != job->at.ns ||
		 job->told != LOCK_TOLD_WAITING)
		lock_job_tell(job, out, LOCK_TOLD_WAITING, 0);
	job_wait(core, job, out);
}

/* A former lockd may have ended before it could write that. */
static int counts_as_detached(const struct lock_core *core, uint32_t slot, uint64_t term,
			      const struct lock_term *said)
{
	return said->kind == LOCK_DETACHED ||
	       (said->kind == LOCK_HELD && runs_detached(core, said->name) &&
		is_ours_alone(core, said) && !lock_term_is_held_here(core, slot, term));
}

static void detached_judge(struct lock_core *core, struct lock_job *job, struct lock_out *out,
			   const struct lock_peer *peers, uint64_t term,
			   const struct lock_term *said)
{
	/* A node that is lost while it detaches has no operator's word. It needs the usual proof. */
	const int is_lost = (core->view.lost & lock_term_writers(said)) != 0;
	struct lock_term detached = *said;

	detached.kind = LOCK_DETACHED;
	said = &detached;
	if (job->lost_in) {
		job_end(core, job, out,
			lock_job_is_misled(core, job) ? LOCK_DONE_REFUSED : LOCK_DONE_APART);
	} else if (job->is_package && (!is_lost || guard_of(core, job)->digest)) {
		holder_judge(core, job, peers, term, said);
		if (said->node == core->config.node)
			job->value.proof = LOCK_PROOF_RELEASE;
		job_claim(core, job, out, term + 1);
	} else {
		held_judge(core, job, out, peers, term, said);
	}
}

/* An exclusion finds keys by hand. S12: unless this boot has set them they may be old, and on a copy. Then they say
 * nothing of a lost node that the last term lets write. */
static void by_hand_judge(struct lock_core *core, struct lock_job *job, struct lock_out *out,
			  const struct lock_term *said)
{
	const uint64_t lost = core->view.lost | UINT64_C(1) << (job->victim - 1);
	const int may_write = said &&
			      (said->kind == LOCK_HELD || said->kind == LOCK_DETACHED ||
			       said->owed) &&
			      (lock_term_writers(said) & lost) != 0;

	job_end(core, job, out,
		may_write && !guard_of(core, job)->is_handed ? LOCK_DONE_REFUSED : LOCK_DONE_APART);
}

/* Choose the job's next step. `term` is the last decided term of its slot, and `said` is its value. */
void lock_job_judge(struct lock_core *core, struct lock_job *job, struct lock_out *out,
		    const struct lock_peer *peers, uint64_t term, const struct lock_term *said)
{
	lock_core_term_see(core, job->slot, term, core->now);
	if (job->is_release) {
		/* Any later term has ended ours. */
		if (term > job->term)
			lock_job_lost(core, job, out);
		else
			lock_job_release(core, job, out);
		return;
	}
	if (job->in_doubt && term <= job->term) {
		/* Repeating the same claim tells whether the term was decided, and for whom. */
		if (job->is_break || lock_lease_is_good(core))
			job_submit(core, job, out);
		else
			lock_job_seek(core, job, core->config.poll_ms);
		return;
	}
	job->in_doubt = 0;
	job->last_guard = term ? lock_term_disks(said) : 0;
	job->last_key_from = term ? said->key_from : 0;
	if (term && job->epoch_least < said->epoch)
		job->epoch_least = said->epoch;
	if (guard_of(core, job)->is_barred) {
		job->why = LOCK_WHY_GUARD;
		lock_job_done(job, out, LOCK_DONE_DROPPED, 0);
	}
	if (job->unwanted)
		lock_job_free(core, job);
	else if (term && strcmp(said->name, job->value.name) != 0)
		job_next_slot(core, job, out);
	else if (lock_job_awaits_key(core, job))
		lock_job_seek(core, job, core->config.poll_ms);
	else if (job->lost_in && guard_of(core, job)->is_by_hand && !lock_job_is_misled(core, job))
		by_hand_judge(core, job, out, term ? said : NULL);
	else if (term == 0)
		free_judge(core, job, out, 0, NULL);
	else if (counts_as_detached(core, job->slot, term, said))
		detached_judge(core, job, out, peers, term, said);
	else if (said->kind == LOCK_HELD ||
		 (said->owed && !lock_can_eject(core, guard_of(core, job), term, said)))
		held_judge(core, job, out, peers, term, said);
	else
		free_judge(core, job, out, term, said);
}
