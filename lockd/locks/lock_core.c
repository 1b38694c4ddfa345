/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_core.c - named locks: jobs and steps; see lock_core.h.
 */
#include "lockd/locks/lock_core.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "base/rc.h"
#include "base/text.h"
#include "lockd/locks/lock_core_parts.h"

static const mono_t before_all = { INT64_MIN };

void lock_core_init(struct lock_core *core, const struct lock_config *config, mono_t now)
{
	assert(config->slots > 0 && config->slots <= LOCK_SLOTS_MAX);
	assert(config->nodes_max <= NODES_MAX);
	assert(config->steady_ms <= config->lease_ms);
	memset(core, 0, sizeof *core);
	core->config = *config;
	core->now = now;
	core->joined_at = now;
	core->began_at = now;
	core->lease_until = before_all;
	core->next_token = 1;
	core->next_order = 1;
}

/* ---- jobs ---- */

static const struct lock_job *job_look(const struct lock_core *core, uint32_t id)
{
	for (size_t i = 0; i < LOCK_JOBS_MAX; i++)
		if (core->jobs[i].stage != LOCK_STAGE_NONE && core->jobs[i].id == id)
			return &core->jobs[i];
	return NULL;
}

static struct lock_job *job_find(struct lock_core *core, uint32_t id)
{
	return (struct lock_job *)job_look(core, id);
}

int lock_core_has_room(const struct lock_core *core)
{
	for (size_t i = 0; i < LOCK_JOBS_MAX; i++)
		if (core->jobs[i].stage == LOCK_STAGE_NONE)
			return 1;
	return 0;
}

int lock_core_is_busy(const struct lock_core *core)
{
	for (size_t i = 0; i < LOCK_JOBS_MAX; i++)
		if (core->jobs[i].stage != LOCK_STAGE_NONE)
			return 1;
	return 0;
}

enum lock_stage lock_core_stage(const struct lock_core *core, uint32_t job)
{
	const struct lock_job *found = job_look(core, job);

	return found ? found->stage : LOCK_STAGE_NONE;
}

int lock_core_job_rests(const struct lock_core *core, uint32_t id)
{
	const struct lock_job *job = job_look(core, id);

	return job && (lock_has_process(job) || job->stage == LOCK_STAGE_GUARD ||
		       (job->stage == LOCK_STAGE_CLAIM && !job->is_break));
}

uint16_t lock_core_silent_holder(const struct lock_core *core, const struct lock_peer *peers,
				 uint32_t id)
{
	const struct lock_job *job = job_look(core, id);

	if (!job || job->holder.kind != LOCK_HELD || job->fate != LOCK_FATE_ALIVE ||
	    job->holder.node == core->config.node)
		return 0;
	return lock_holder_state(core, &job->holder, peers) == LOCK_PEER_ALIVE ? 0
									       : job->holder.node;
}

/* ---- events ---- */

/* Copy a text, shortened and cleaned so that lock_value_in() accepts it. */
static void text_put(char *text, size_t size, const char *from)
{
	text_clean(text, size, from ? from : "", from ? strlen(from) : 0);
}

static struct lock_job *job_new(struct lock_core *core, uint32_t id)
{
	struct lock_job *job = NULL;

	for (size_t i = 0; !job && i < LOCK_JOBS_MAX; i++)
		if (core->jobs[i].stage == LOCK_STAGE_NONE)
			job = &core->jobs[i];
	assert(job);
	memset(job, 0, sizeof *job);
	job->id = id;
	job->order = core->next_order++;
	job->at = MONO_NEVER;
	job->drain_from = MONO_NEVER;
	job->wait_until = MONO_NEVER;
	return job;
}

static void job_begin(struct lock_core *core, const struct lock_event *event)
{
	struct lock_job *job;

	assert(!job_find(core, event->job) && lock_name_ok(event->name));
	job = job_new(core, event->job);
	job->is_break = event->kind == LOCK_EVENT_BREAK;
	job->is_package = event->is_package;
	job->has_devices = event->has_devices;
	job->confirmed = event->confirmed;
	if (!job->is_break)
		job->wait_until = event->wait_until;
	job->value.kind = job->is_break ? LOCK_BROKEN : LOCK_HELD;
	job->guard = job->is_break ? 0 : event->guard;
	job->named_guard = event->guard;
	job->victim = event->victim;
	job->epoch_least = job->lost_in = event->lost_in;
	job->value.is_fence = event->victim != 0;
	snprintf(job->value.name, sizeof job->value.name, "%s", event->name);
	text_put(job->value.by, sizeof job->value.by, event->by);
	text_put(job->value.command, sizeof job->value.command,
		 job->is_break ? NULL : event->command);
	job->slot = lock_name_slot(job->value.name, core->config.slots);
	lock_job_seek(core, job, 0);
}

/* A former lockd of this boot held that term, and its command still runs. */
static void job_adopt(struct lock_core *core, const struct lock_event *event, struct lock_out *out)
{
	struct lock_job *job;

	assert(!job_find(core, event->job));
	job = job_new(core, event->job);
	job->value = *event->told;
	job->guard = event->guard;
	job->is_package = event->is_package;
	job->slot = event->slot;
	job->term = event->term;
	job->is_unsettled = event->is_unsettled;
	job->stage = LOCK_STAGE_HELD;
	job->look_at = core->now; /* is it still held? */
	/* Other nodes may regard that incarnation as over. Or the term rests on the other kind of lease. */
	if (core->config.is_clustered ? !event->told->epoch
				      : event->told->epoch || !lock_term_is_ours(core, event->told))
		lock_job_kill(job, out, LOCK_WHY_LEASE);
	else if (job->guard && core->guards[job->guard - 1].is_barred)
		lock_job_kill(job, out, LOCK_WHY_GUARD);
}

/* Cancel a job, because its client is gone or this node stops. */
static void job_drop(struct lock_core *core, struct lock_job *job, struct lock_out *out,
		     enum lock_why why)
{
	switch (job->stage) {
	case LOCK_STAGE_SEEK:
	case LOCK_STAGE_READ:
	case LOCK_STAGE_CLAIM:
		if (job->is_release)
			return;
		job->why = why;
		lock_job_done(job, out, LOCK_DONE_DROPPED, 0);
		/* A stop does not wait for a claim in doubt. Nothing runs under it, and the goodbye frees it. */
		if (job->stage != LOCK_STAGE_CLAIM && (!job->in_doubt || core->stopping))
			lock_job_free(core, job);
		return;
	case LOCK_STAGE_HELD:
	case LOCK_STAGE_ENDING:
		if (why != LOCK_WHY_STOP) {
			lock_job_kill(job, out, why);
			return;
		}
		/* A package is stopped by its keeper, in its own order and time. */
		if (job->stage == LOCK_STAGE_ENDING || job->is_package)
			return;
		job->why = why;
		job->stage = LOCK_STAGE_ENDING;
		job->again = mono_add_ms(core->now, LOCK_STOP_GRACE_MS);
		lock_action_add(out, LOCK_ACTION_END, job);
		return;
	case LOCK_STAGE_GUARD:
		lock_job_abandon(core, job, out, why);
		return;
	case LOCK_STAGE_NONE:
	case LOCK_STAGE_KILL:
	case LOCK_STAGE_UNGUARD:
	case LOCK_STAGE_RELEASING:
		return;
	}
}

static void all_drop(struct lock_core *core, struct lock_out *out, enum lock_why why)
{
	for (size_t i = 0; i < LOCK_JOBS_MAX; i++)
		job_drop(core, &core->jobs[i], out, why);
}

/* A new incarnation begins. The terms of the former one stay until they are released. Its pending reads and
 * claims get no answer. */
static void core_join(struct lock_core *core, const struct lock_event *event, struct lock_out *out)
{
	if (event->incarnation == core->incarnation)
		return;
	core->incarnation = event->incarnation;
	core->first = event->first;
	if (event->former)
		lock_former_keep(core, core->config.node, event->former, event->first);
	core->joined_at = core->now;
	core->sweep_token = 0;
	for (size_t i = 0; i < LOCK_JOBS_MAX; i++) {
		struct lock_job *job = &core->jobs[i];

		if (lock_has_process(job)) {
			job->is_looked_at = 0;
			if (job->stage != LOCK_STAGE_KILL && !core->config.is_clustered)
				lock_job_kill(job, out, LOCK_WHY_LEASE);
		} else if (job->stage == LOCK_STAGE_GUARD) {
			lock_job_abandon(core, job, out, LOCK_WHY_LEASE);
		} else if (job->stage != LOCK_STAGE_NONE && job->stage != LOCK_STAGE_UNGUARD) {
			job->is_looked_at = 0;
			if (job->stage == LOCK_STAGE_CLAIM)
				job->in_doubt = 1;
			lock_job_seek(core, job, 0);
		}
	}
}

static void read_take(struct lock_core *core, const struct lock_event *event, struct lock_job *job,
		      struct lock_out *out)
{
	if (job->is_looked_at && job->stage != LOCK_STAGE_READ) {
		job->is_looked_at = 0;
		if (event->rc == 0 && event->term > job->term) {
			job->is_fenced = event->told->is_fence;
			/* This reason replaces any earlier one, because there is no term left to release. */
			job->why = event->told->kind == LOCK_BROKEN ? LOCK_WHY_BROKEN
								    : LOCK_WHY_TAKEN;
			lock_job_kill(job, out, job->why);
		} else if (event->rc && event->over >= job->term) {
			job->why = LOCK_WHY_TAKEN;
			lock_job_kill(job, out, job->why);
		}
		return;
	}
	if (job->stage != LOCK_STAGE_READ)
		return;
	if (event->rc == 0) {
		job->tries = 0;
		lock_job_judge(core, job, out, event->peers, event->term, event->told);
		return;
	}
	/* A damaged slot may never take the release. Its client does not wait for that, nor does a stop: the
	 * goodbye frees all. */
	if (job->is_release && event->rc == RC_PROTOCOL)
		lock_job_unwritten(job, out);
	if (job->unwanted && (core->stopping || (!job->in_doubt && !job->is_release))) {
		lock_job_free(core, job);
	} else if (job->is_break && ++job->tries >= LOCK_BREAK_TRIES) {
		lock_job_done(job, out, LOCK_DONE_UNKNOWN, event->rc);
		lock_job_free(core, job);
	} else {
		lock_job_tell(job, out, LOCK_TOLD_DISK, event->rc);
		lock_job_seek(core, job, core->config.poll_ms);
	}
}

static void claim_take(struct lock_core *core, const struct lock_event *event, struct lock_job *job,
		       struct lock_out *out)
{
	if (job->stage != LOCK_STAGE_CLAIM && job->stage != LOCK_STAGE_RELEASING)
		return;
	switch (event->outcome) {
	case PAXOS_GRANTED:
		if (job->is_release)
			lock_job_released(core, job, out);
		else
			lock_job_granted(core, job, out);
		return;
	case PAXOS_LOST:
		lock_slot_wake(core, job->slot);
		if (job->is_release) {
			lock_job_lost(core, job, out);
			return;
		}
		job->in_doubt = 0;
		lock_job_judge(core, job, out, event->peers, job->term, event->told);
		return;
	case PAXOS_NOT_MADE:
		break;
	default:
		job->in_doubt = !job->is_release;
		break;
	}
	lock_slot_wake(core, job->slot);
	if (job->is_break && (job->unwanted || ++job->tries >= LOCK_BREAK_TRIES)) {
		lock_job_done(job, out, LOCK_DONE_UNKNOWN, event->rc);
		lock_job_free(core, job);
		return;
	}
	if (job->unwanted && (!job->in_doubt || core->stopping) && !job->is_release) {
		lock_job_free(core, job);
		return;
	}
	lock_job_tell(job, out, LOCK_TOLD_DISK, event->rc);
	lock_job_seek(core, job, core->config.poll_ms);
}

/* ---- leftovers ---- */

/* Under clusterd the terms of former boots are released too, so the view must say that those have ended. */
static mono_t sweep_from(const struct lock_core *core)
{
	if (!core->config.is_clustered)
		return mono_add_ms(core->began_at, core->config.lease_ms);
	return lock_view_admits(core) ? core->began_at : MONO_NEVER;
}

/* A command may have ended while no lockd ran. So we read every slot once after the start, and release the terms
 * of this boot that have no job. */
static void sweep_step(struct lock_core *core, struct lock_out *out)
{
	struct lock_action *action;

	if (core->sweep_slot >= core->config.slots || core->sweep_token || core->stopping ||
	    core->dropping || !lock_lease_is_good(core) ||
	    !mono_reached(core->now, core->sweep_at) || !mono_reached(core->now, sweep_from(core)))
		return;
	assert(out->count < LOCK_ACTIONS_MAX);
	core->sweep_token = core->next_token++;
	action = &out->actions[out->count++];
	*action = (struct lock_action){ .kind = LOCK_ACTION_READ,
					.slot = core->sweep_slot,
					.token = core->sweep_token,
					.at = MONO_NEVER };
}

/* In a circle: a slot that cannot be read has its next turn after all others. */
static uint32_t sweep_next(const struct lock_core *core)
{
	for (uint32_t i = 1; i <= core->config.slots; i++) {
		uint32_t slot = (core->sweep_slot + i) % core->config.slots;

		if (!core->is_swept[slot])
			return slot;
	}
	return core->config.slots;
}

/* Other nodes take a member for alive, whichever of its memberships the term is of. */
static int is_of_former_membership(const struct lock_core *core, const struct lock_event *event)
{
	return event->told->epoch && event->told->node == core->config.node &&
	       lock_view_fate(core, event->peers, event->told).fate == LOCK_FATE_OVER;
}

static void sweep_take(struct lock_core *core, const struct lock_event *event, struct lock_out *out)
{
	const struct lock_term *said = event->told;
	struct lock_job *job;

	core->sweep_token = 0;
	core->sweep_at = core->now;
	/* S10: the next holder would eject a machine that has nothing left to write, and cost it a reboot. */
	if (event->rc || !lock_core_has_room(core) || event->is_cleaning ||
	    lock_slot_is_busy(core, core->sweep_slot, NULL)) {
		core->sweep_slot = sweep_next(core);
		core->sweep_at = mono_add_ms(core->now, core->config.poll_ms);
		return;
	}
	lock_core_term_see(core, core->sweep_slot, event->term, core->now);
	if (event->term && said->kind == LOCK_HELD && said->incarnation != core->incarnation &&
	    (lock_term_is_ours(core, said) || is_of_former_membership(core, event)) &&
	    !lock_term_is_held_here(core, core->sweep_slot, event->term)) {
		if (!mono_reached(core->now, lock_leftovers_over_at(core, said))) {
			core->sweep_at = lock_leftovers_over_at(core, said);
			return;
		}
		job = job_new(core, 0);
		job->value = *said;
		job->slot = core->sweep_slot;
		job->term = event->term;
		job->unwanted = 1;
		job->is_package = 1; /* it may be */
		job->is_unsettled = said->guard != 0;
		if (is_of_former_membership(core, event)) {
			job->is_unsettled = 1;
			job->value.proof = lock_view_fate(core, event->peers, said).proof;
		}
		lock_job_release(core, job, out);
	}
	core->is_swept[core->sweep_slot] = 1;
	core->sweep_slot = sweep_next(core);
}

/* An event about one job that is there. */
static void job_event_take(struct lock_core *core, const struct lock_event *event,
			   struct lock_job *job, struct lock_out *out)
{
	switch (event->kind) {
	case LOCK_EVENT_UNLOCK:
		if (job->stage != LOCK_STAGE_HELD && job->stage != LOCK_STAGE_ENDING)
			break;
		job->is_orderly = event->is_orderly;
		lock_job_kill(job, out, LOCK_WHY_NONE)->is_ended = 1;
		break;
	case LOCK_EVENT_DETACH:
		if (job->stage != LOCK_STAGE_HELD)
			break;
		job->is_package = job->is_unsettled = 1;
		job->is_looked_at = 0;
		lock_job_release(core, job, out);
		break;
	case LOCK_EVENT_REVOKE:
		if (!lock_has_process(job))
			break;
		job->is_fenced = 1;
		job->is_looked_at = 0;
		lock_job_owe_own(core, job);
		job->value.guard = core->guards[job->guard - 1].digest;
		job->value.proof = LOCK_PROOF_RESERVATION;
		lock_job_unguard(core, job, out);
		break;
	case LOCK_EVENT_GONE:
		job_drop(core, job, out, LOCK_WHY_GONE);
		break;
	case LOCK_EVENT_EMPTY:
		if (job->stage != LOCK_STAGE_KILL)
			break;
		if (job->guard && core->guards[job->guard - 1].has_session && !job->is_orderly)
			job->is_unsettled = 1;
		lock_job_unguard(core, job, out);
		break;
	case LOCK_EVENT_READ:
		read_take(core, event, job, out);
		break;
	case LOCK_EVENT_CLAIMED:
		claim_take(core, event, job, out);
		break;
	case LOCK_EVENT_GUARDED:
		lock_job_guarded(core, job, out, event->rc);
		break;
	case LOCK_EVENT_UNGUARDED:
		assert(job->stage == LOCK_STAGE_UNGUARD);
		job->is_unsettled |= event->rc != 0;
		lock_job_unguarded(core, job, out);
		break;
	default:
		break;
	}
}

static void event_take(struct lock_core *core, const struct lock_event *event, struct lock_out *out)
{
	struct lock_job *job = NULL;

	if (event->token && event->token == core->sweep_token) {
		sweep_take(core, event, out);
		return;
	}
	for (size_t i = 0; event->token && !job && i < LOCK_JOBS_MAX; i++)
		if (core->jobs[i].stage != LOCK_STAGE_NONE && core->jobs[i].token == event->token)
			job = &core->jobs[i];
	if (!event->token)
		job = job_find(core, event->job);
	switch (event->kind) {
	case LOCK_EVENT_TICK:
		break;
	case LOCK_EVENT_JOINED:
		core_join(core, event, out);
		break;
	case LOCK_EVENT_ACQUIRE:
	case LOCK_EVENT_BREAK:
		job_begin(core, event);
		break;
	case LOCK_EVENT_ADOPT:
		job_adopt(core, event, out);
		break;
	case LOCK_EVENT_VIEW:
		lock_view_take(core, event->view);
		break;
	case LOCK_EVENT_WAIVED:
		lock_waiver_take(core, event->name, event->waiver);
		break;
	case LOCK_EVENT_STOP:
		core->stopping = 1;
		all_drop(core, out, LOCK_WHY_STOP);
		break;
	case LOCK_EVENT_DROP:
		core->dropping = 1;
		all_drop(core, out, LOCK_WHY_DYING);
		break;
	default:
		if (job)
			job_event_take(core, event, job, out);
		break;
	}
}

/* ---- what time brings ---- */

/* Something runs under the lock. */
static void held_age(struct lock_core *core, struct lock_job *job, struct lock_out *out)
{
	const enum lock_why why = core->config.is_clustered ? LOCK_WHY_VIEW : LOCK_WHY_LEASE;
	const uint32_t half_ms = core->view.stop_ms / 2;
	const uint32_t grace_ms = half_ms > LOCK_STOP_GRACE_MS ? half_ms : LOCK_STOP_GRACE_MS;

	if (job->stage == LOCK_STAGE_KILL)
		return;
	if (mono_reached(core->now, lock_kill_at(core, job))) {
		lock_job_kill(job, out, why);
	} else if (job->stage == LOCK_STAGE_HELD &&
		   mono_reached(core->now, lock_end_at(core, job))) {
		job->why = why;
		job->stage = LOCK_STAGE_ENDING;
		/* During a halt the lease is still renewed. */
		job->again = core->config.is_clustered ? mono_add_ms(core->now, grace_ms)
						       : MONO_NEVER;
		lock_action_add(out, LOCK_ACTION_END, job);
	} else if (job->stage == LOCK_STAGE_ENDING && mono_reached(core->now, job->again)) {
		lock_job_kill(job, out, job->why);
	}
	if (job->stage == LOCK_STAGE_KILL || !mono_reached(core->now, job->look_at))
		return;
	job->look_at = mono_add_ms(core->now, core->config.look_ms);
	if (!core->incarnation)
		return; /* adopted before this lockd has joined on the disks */
	if (!job->is_looked_at)
		lock_job_read(core, job, out);
	job->is_looked_at = 1;
}

static void job_age(struct lock_core *core, struct lock_job *job, struct lock_out *out)
{
	int is_over = mono_reached(core->now, core->lease_until);

	switch (job->stage) {
	case LOCK_STAGE_HELD:
	case LOCK_STAGE_ENDING:
	case LOCK_STAGE_KILL:
		held_age(core, job, out);
		return;
	case LOCK_STAGE_CLAIM:
		/* The end of the lease must not find the watchdog waiting for a claim. */
		if (!job->is_break && !lock_lease_is_good(core)) {
			job->in_doubt = 1;
			lock_job_seek(core, job, core->config.poll_ms);
			lock_slot_wake(core, job->slot);
		}
		return;
	case LOCK_STAGE_GUARD:
		if (!lock_lease_is_good(core))
			lock_job_abandon(core, job, out, LOCK_WHY_LEASE);
		else if (mono_reached(core->now, lock_job_drained_at(core, job)))
			lock_job_guarded(core, job, out, 0);
		return;
	case LOCK_STAGE_SEEK:
		if (job->is_release && is_over) {
			/* A stop ends the incarnation, and all that it held. */
			if (core->stopping || core->dropping)
				lock_job_lost(core, job, out);
			else
				job->again = mono_add_ms(core->now, core->config.poll_ms);
			return;
		}
		if (job->was_told && !job->is_release && mono_reached(core->now, job->wait_until))
			lock_job_done(job, out, LOCK_DONE_TIMEOUT, 0);
		if (job->unwanted && !job->in_doubt && !job->is_release) {
			lock_job_free(core, job);
			return;
		}
		if (mono_reached(core->now, job->again)) {
			job->stage = LOCK_STAGE_READ;
			lock_job_read(core, job, out);
		}
		return;
	case LOCK_STAGE_NONE:
	case LOCK_STAGE_READ:
	case LOCK_STAGE_UNGUARD:
	case LOCK_STAGE_RELEASING:
		return;
	}
}

/* The oldest job is served first. */
static void jobs_age(struct lock_core *core, struct lock_out *out)
{
	uint64_t done = 0;

	for (;;) {
		struct lock_job *next = NULL;

		for (size_t i = 0; i < LOCK_JOBS_MAX; i++) {
			struct lock_job *job = &core->jobs[i];

			if (job->stage != LOCK_STAGE_NONE && job->order > done &&
			    (!next || job->order < next->order))
				next = job;
		}
		if (!next)
			return;
		done = next->order;
		job_age(core, next, out);
	}
}

void lock_core_step(struct lock_core *core, const struct lock_event *event, struct lock_out *out)
{
	out->count = 0;
	if (mono_before(core->now, event->now))
		core->now = event->now;
	/* Use the lease from before this event, so that a gap lasts until the next renewal. */
	if (mono_before(lock_lease_less(core, core->config.lease_ms - core->config.steady_ms),
			core->now))
		core->steady_from = core->now;
	core->lease_until = event->lease_until;
	core->guards = event->guards;
	core->detached = event->detached;
	core->wall_s = event->wall_s;
	core->config.watchdog_ms = event->watchdog_ms;
	core->config.grain_ms = event->grain_ms;
	lock_peers_see(core, event->peers);
	event_take(core, event, out);
	jobs_age(core, out);
	sweep_step(core, out);
}

mono_t lock_core_deadline(const struct lock_core *core)
{
	mono_t first = MONO_NEVER;

	if (core->sweep_slot < core->config.slots && !core->sweep_token && !core->stopping &&
	    !core->dropping && lock_lease_is_good(core)) {
		first = sweep_from(core);
		if (mono_before(first, core->sweep_at))
			first = core->sweep_at;
	}
	for (size_t i = 0; i < LOCK_JOBS_MAX; i++) {
		const struct lock_job *job = &core->jobs[i];

		if (job->stage == LOCK_STAGE_HELD) {
			first = mono_min(first, lock_end_at(core, job));
			first = mono_min(first, job->look_at);
		} else if (job->stage == LOCK_STAGE_ENDING) {
			first = mono_min(first, lock_kill_at(core, job));
			first = mono_min(first, job->again);
			first = mono_min(first, job->look_at);
		} else if (job->stage == LOCK_STAGE_GUARD ||
			   (job->stage == LOCK_STAGE_CLAIM && !job->is_break)) {
			first = mono_min(first, lock_start_until(core));
			first = mono_min(first, lock_job_drained_at(core, job));
		} else if (job->stage == LOCK_STAGE_SEEK) {
			first = mono_min(first, job->again);
			if (job->was_told && !job->unwanted)
				first = mono_min(first, job->wait_until);
		}
	}
	return first;
}
