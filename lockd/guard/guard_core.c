/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * guard_core.c - makes the data disks follow a lock; see guard_core.h.
 *
 * There is no program counter. Each sight of a disk says which one change is missing there.
 */
#include "lockd/guard/guard_core.h"

#include <assert.h>

#include "base/timing_peer.h"

#include "base/timing.h"

static void act(struct guard_out *out, struct guard_action action)
{
	assert(out->count < GUARD_ACTIONS_MAX);
	out->actions[out->count++] = action;
}

static void dirty_set(struct guard_core *core, int is_dirty, struct guard_out *out)
{
	core->memory.is_dirty = (uint8_t)is_dirty;
	act(out, (struct guard_action){ .kind = GUARD_ACTION_REMEMBER });
}

/* ---- stages ---- */

/* Nothing that was seen or read before counts in the new stage. */
static void stage_begin(struct guard_core *core, enum guard_stage stage, mono_t answer_by)
{
	core->stage = stage;
	core->answer_by = answer_by;
	core->is_reading_term = 0;
	for (unsigned d = 0; d < core->config.disks; d++) {
		struct guard_disk *disk = &core->disks[d];

		disk->is_outdated = disk->job != GUARD_JOB_NONE;
		/* A machine that has never had a key has nothing to look for. */
		disk->is_seen = stage == GUARD_RELEASING && core->memory.key == 0;
		disk->look_at = core->now;
	}
}

static void take_begin(struct guard_core *core, const struct guard_event *event,
		       struct guard_out *out)
{
	if (core->memory.is_ejected) {
		act(out,
		    (struct guard_action){ .kind = GUARD_ACTION_EJECTED, .disk = GUARD_ALL_DISKS });
		return;
	}
	/* A dirty machine has yet to show that its key was never ejected. */
	if (!core->memory.is_dirty)
		core->memory.key = event->key;
	core->memory.found_open = 0;
	core->is_unsettled = event->is_unsettled;
	core->is_package = event->is_package;
	core->is_handed = event->is_handed;
	core->former = event->former;
	core->drain_ms = core->config.drain_ms;
	stage_begin(
		core, GUARD_TAKING,
		mono_add_ms(core->now, (int64_t)core->config.patience_ms + core->config.drain_ms));
	for (unsigned d = 0; d < core->config.disks; d++) {
		core->disks[d].drained_at = MONO_NEVER;
		core->disks[d].is_awaited = 0;
		core->disks[d].proof = event->is_unsettled ? GUARD_PROOF_DRAINED
							   : GUARD_PROOF_RESERVED;
	}
}

static void take_fail(struct guard_core *core, enum guard_failure failure, unsigned d, uint64_t key,
		      struct guard_out *out)
{
	act(out, (struct guard_action){
			 .kind = GUARD_ACTION_FAILED, .failure = failure, .disk = d, .key = key });
	stage_begin(core, GUARD_RELEASING, MONO_NEVER);
}

static void ejected(struct guard_core *core, unsigned d, uint64_t holder, struct guard_out *out)
{
	core->memory.is_ejected = 1;
	core->memory.found_open = 0;
	dirty_set(core, 0, out);
	act(out, (struct guard_action){ .kind = GUARD_ACTION_EJECTED, .disk = d, .key = holder });
	stage_begin(core, GUARD_RELEASING,
		    core->stage == GUARD_RELEASING ? core->answer_by : MONO_NEVER);
}

/* ---- what a sight says ---- */

static int is_ours(const struct guard_core *core, const struct guard_sight *sight)
{
	return sight->type == GUARD_TYPE && sight->holder == core->memory.key;
}

/* May the disk have refused a write of this machine? */
static int is_lost(const struct guard_core *core, const struct guard_sight *sight)
{
	return !is_ours(core, sight) || (sight->has_one_path && sight->paths_out > 0);
}

/* An earlier try may have replaced the key that was set by hand. */
static int is_lost_by_hand(const struct guard_core *core, const struct guard_sight *sight)
{
	return core->stage == GUARD_TAKING && core->is_handed &&
	       (sight->type != GUARD_TYPE || !pr_key_is_same_node(sight->holder, core->memory.key));
}

static int is_spared(const struct guard_core *core, uint64_t key)
{
	return guard_key_is_by_hand(key) && !guard_key_is_by_hand(core->memory.key) &&
	       !(core->is_package && pr_key_is_same_node(key, core->memory.key));
}

/* A key which shows that the disk belongs to somebody else; 0: none. */
static uint64_t key_foreign(const struct guard_core *core, const struct guard_sight *sight)
{
	const int is_other_type = sight->type != PR_TYPE_NONE && sight->type != GUARD_TYPE;

	if (is_ours(core, sight))
		return 0;
	for (size_t i = 0; i < sight->keys_count; i++)
		if (is_other_type || is_spared(core, sight->keys[i]) ||
		    pr_key_cluster(sight->keys[i]) != pr_key_cluster(core->memory.key))
			return sight->keys[i];
	return 0;
}

/* The next key to eject, the reservation holder first; 0: none. */
static uint64_t key_other(const struct guard_core *core, const struct guard_sight *sight)
{
	if (sight->type != PR_TYPE_NONE && sight->holder != core->memory.key)
		return sight->holder;
	for (size_t i = 0; i < sight->keys_count; i++)
		if (sight->keys[i] != core->memory.key)
			return sight->keys[i];
	return 0;
}

static enum guard_job change_missing(const struct guard_core *core, unsigned d,
				     const struct guard_sight *sight)
{
	if (core->stage == GUARD_RELEASING) {
		const int stays = is_ours(core, sight) && !(core->memory.found_open >> d & 1);

		return sight->paths_in > 0 && !stays ? GUARD_JOB_UNREGISTER : GUARD_JOB_NONE;
	}
	if (sight->paths_in == 0)
		return core->memory.is_dirty && sight->has_one_path ? GUARD_JOB_LOOK
								    : GUARD_JOB_REGISTER;
	if (sight->type == PR_TYPE_NONE)
		return GUARD_JOB_RESERVE;
	if (key_other(core, sight))
		return GUARD_JOB_EJECT;
	if (!is_ours(core, sight))
		return GUARD_JOB_LOOK; /* the disk contradicts itself */
	return sight->paths_out > 0 ? GUARD_JOB_REGISTER : GUARD_JOB_NONE;
}

/* An abort counts only for the reservation holder: LIO lets the writes of other registrants land.
 * S7: an orderly release does not replace it. The target may still have a write that the holder's kernel has given up. */
static void proof_note(const struct guard_core *core, struct guard_disk *disk,
		       const struct guard_sight *sight)
{
	if (!disk->victim_holds || !sight || !sight->has_aborted)
		disk->proof = GUARD_PROOF_DRAINED;
	else if (pr_key_node(disk->victim) == core->former)
		disk->proof = GUARD_PROOF_ABORTED;
}

/* S5: without an abort or a reset, only the command timeout says how long a write may last. */
uint32_t guard_core_drain_ms(const struct guard_config *config, const struct guard_sight *sight)
{
	if (config->has_drain || !sight->cannot_abort || sight->can_await)
		return config->drain_ms;
	return sight->timeout_ms > config->drain_ms ? sight->timeout_ms : config->drain_ms;
}

static void drain_note(struct guard_core *core, struct guard_disk *disk,
		       const struct guard_sight *sight)
{
	const uint32_t real_ms = disk->proof == GUARD_PROOF_DRAINED
					 ? guard_core_drain_ms(&core->config, sight)
					 : 0;
	const uint32_t drain_ms = (uint32_t)timing_stretch_ms(real_ms, core->config.drift_ppm);

	if (drain_ms > core->drain_ms) {
		core->answer_by = mono_add_ms(core->answer_by, drain_ms - core->drain_ms);
		core->drain_ms = drain_ms;
	}
	if (disk->next != GUARD_JOB_NONE)
		disk->drained_at = MONO_NEVER;
	else if (mono_is_never(disk->drained_at))
		disk->drained_at = mono_add_ms(core->now, drain_ms);
	/* The look that lets the command start comes after the drain. */
	if (disk->next == GUARD_JOB_NONE && mono_before(core->now, disk->drained_at)) {
		disk->is_seen = 0;
		disk->look_at = mono_min(disk->look_at, disk->drained_at);
	}
}

/* It runs beside the drain. A machine that has been writing has followed the former holder before. */
static void await_note(const struct guard_core *core, struct guard_disk *disk,
		       const struct guard_sight *sight)
{
	if (disk->next != GUARD_JOB_NONE) {
		disk->is_awaited = 0;
	} else if (sight->can_await && !disk->is_awaited && !core->is_handed &&
		   !core->memory.is_dirty) {
		disk->next = GUARD_JOB_AWAIT;
		disk->is_seen = 1;
	}
}

static void sight_take(struct guard_core *core, unsigned d, enum guard_job done,
		       const struct guard_sight *sight, struct guard_out *out)
{
	struct guard_disk *disk = &core->disks[d];
	const uint64_t victim = key_other(core, sight);

	if ((core->memory.is_dirty && is_lost(core, sight)) || is_lost_by_hand(core, sight)) {
		ejected(core, d, sight->holder, out);
		return;
	}
	if (core->stage == GUARD_TAKING && key_foreign(core, sight)) {
		take_fail(core, GUARD_FAILED_FOREIGN, d, key_foreign(core, sight), out);
		return;
	}
	disk->next = change_missing(core, d, sight);
	if (core->stage == GUARD_HELD && disk->next == GUARD_JOB_NONE && core->config.calm_ms)
		disk->look_at = mono_add_ms(core->now, core->config.calm_ms);
	/* What has just been tried in vain waits for the next interval. */
	disk->is_seen = disk->next != done || victim != disk->victim;
	disk->victim = victim;
	disk->victim_holds = victim != 0 && victim == sight->holder;
	if (disk->next == GUARD_JOB_RESERVE && !core->is_unsettled && !core->config.keeps_reserved)
		core->memory.found_open |= UINT32_C(1) << d;
	if (disk->victim_holds)
		core->memory.found_open &= ~(UINT32_C(1) << d);
	if (core->stage == GUARD_TAKING) {
		/* S7: no holder has left it so. Anybody may have written, and has no key whose writes could be aborted. */
		if (disk->next == GUARD_JOB_RESERVE && core->config.keeps_reserved)
			disk->proof = GUARD_PROOF_DRAINED;
		drain_note(core, disk, sight);
		await_note(core, disk, sight);
	}
}

/* ---- answers ---- */

static void job_done(struct guard_core *core, const struct guard_event *event,
		     struct guard_out *out)
{
	struct guard_disk *disk = &core->disks[event->disk];
	const enum guard_job done = disk->job;

	assert(done != GUARD_JOB_NONE);
	disk->job = GUARD_JOB_NONE;
	if (disk->is_outdated)
		return;
	disk->look_at = mono_add_ms(core->now, core->config.interval_ms);
	disk->term_token = core->term_asked + 1;
	if (event->is_awaited) {
		disk->is_awaited = 1;
		disk->look_at = core->now;
	}
	if (done == GUARD_JOB_EJECT && core->stage == GUARD_TAKING)
		proof_note(core, disk, event->sight);
	if (event->sight && event->sight->cannot_reserve) {
		disk->is_seen = 1;
		disk->next = GUARD_JOB_NONE;
		disk->proof = GUARD_PROOF_NONE;
		disk->look_at = MONO_NEVER;
	} else if (event->sight) {
		sight_take(core, event->disk, done, event->sight, out);
	}
}

static void term_done(struct guard_core *core, const struct guard_event *event,
		      struct guard_out *out)
{
	if (!core->is_reading_term || event->token != core->term_asked)
		return;
	core->is_reading_term = 0;
	if (event->term == GUARD_TERM_OURS) {
		core->term_ours = event->token;
	} else if (event->term == GUARD_TERM_NEWER && core->stage == GUARD_TAKING) {
		take_fail(core, GUARD_FAILED_NEWER, 0, 0, out);
	} else {
		/* No change without the term. A holder's newer term ends its command by lock_core. */
		for (unsigned d = 0; d < core->config.disks; d++) {
			core->disks[d].is_seen = 0;
			core->disks[d].look_at = mono_add_ms(core->now, core->config.interval_ms);
		}
	}
}

/* ---- what comes next ---- */

/* Was the term read as ours after the last sight of this disk? If not, it is read now. */
static int term_is_confirmed(struct guard_core *core, const struct guard_disk *disk,
			     struct guard_out *out)
{
	if (core->term_ours >= disk->term_token)
		return 1;
	if (!core->is_reading_term)
		act(out, (struct guard_action){ .kind = GUARD_ACTION_READ_TERM,
						.token = ++core->term_asked });
	core->is_reading_term = 1;
	return 0;
}

static int disk_is_settled(const struct guard_disk *disk)
{
	return disk->is_seen && disk->next == GUARD_JOB_NONE;
}

/* The first disk on which something is missing; config.disks: none. */
static unsigned disk_unsettled(const struct guard_core *core)
{
	unsigned d = 0;

	while (d < core->config.disks && disk_is_settled(&core->disks[d]))
		d++;
	return d;
}

static mono_t look_due_at(const struct guard_core *core, const struct guard_disk *disk)
{
	if (core->stage == GUARD_STANDBY || disk->job != GUARD_JOB_NONE)
		return MONO_NEVER;
	if (!disk->is_seen || (core->stage == GUARD_HELD && disk_is_settled(disk)))
		return disk->look_at;
	return MONO_NEVER;
}

static void disk_go_on(struct guard_core *core, unsigned d, struct guard_out *out)
{
	struct guard_disk *disk = &core->disks[d];

	if (mono_reached(core->now, look_due_at(core, disk)))
		disk->job = GUARD_JOB_LOOK;
	else if (disk->is_seen && disk->next != GUARD_JOB_NONE &&
		 (core->stage == GUARD_RELEASING ? !core->memory.is_dirty
						 : term_is_confirmed(core, disk, out)))
		disk->job = disk->next;
	else
		return;
	disk->is_seen = disk->is_outdated = 0;
	act(out,
	    (struct guard_action){
		    .kind = GUARD_ACTION_JOB, .disk = d, .job = disk->job, .key = disk->victim });
}

static void take_go_on(struct guard_core *core, struct guard_out *out)
{
	const unsigned late = disk_unsettled(core);

	if (mono_reached(core->now, core->answer_by)) {
		if (late < core->config.disks && !core->is_reading_term)
			take_fail(core, GUARD_FAILED_DISK, late, 0, out);
		else
			take_fail(core, GUARD_FAILED_TERM, 0, 0, out);
		return;
	}
	if (late < core->config.disks)
		return;
	for (unsigned d = 0; d < core->config.disks; d++)
		if (!term_is_confirmed(core, &core->disks[d], out))
			return;
	core->stage = GUARD_HELD;
	core->answer_by = MONO_NEVER;
	core->memory.is_detached |= core->is_handed;
	dirty_set(core, 1, out);
	act(out, (struct guard_action){ .kind = GUARD_ACTION_TAKEN });
}

static uint32_t release_ms(const struct guard_core *core)
{
	return core->config.keeps_reserved && core->config.patience_ms > TIMING_RELEASE_MS
		       ? TIMING_RELEASE_MS
		       : core->config.patience_ms;
}

/* A disk that does not answer delays the answer no longer than release_ms(). The release goes on without it. */
static void release_go_on(struct guard_core *core, struct guard_out *out)
{
	unsigned seen = 0;

	for (unsigned d = 0; d < core->config.disks; d++)
		seen += (unsigned)core->disks[d].is_seen;
	if (core->memory.is_dirty && !core->memory.is_detached && seen == core->config.disks)
		dirty_set(core, 0, out);
	if (disk_unsettled(core) == core->config.disks)
		core->stage = GUARD_STANDBY;
	if (mono_is_never(core->answer_by) ||
	    (core->stage != GUARD_STANDBY && mono_before(core->now, core->answer_by)))
		return;
	core->answer_by = MONO_NEVER;
	act(out, (struct guard_action){ .kind = GUARD_ACTION_RELEASED,
					.is_clean = !core->memory.is_dirty &&
						    !core->memory.is_ejected });
}

/* ---- from outside ---- */

void guard_core_init(struct guard_core *core, const struct guard_config *config,
		     const struct guard_memory *memory)
{
	assert(config->disks >= 1 && config->disks <= GUARD_DISKS_MAX && config->interval_ms > 0);
	*core = (struct guard_core){ .config = *config, .memory = *memory };
	stage_begin(core, memory->is_dirty ? GUARD_HELD : GUARD_STANDBY, MONO_NEVER);
}

void guard_core_step(struct guard_core *core, const struct guard_event *event,
		     struct guard_out *out)
{
	out->count = 0;
	core->now = event->now;
	switch (event->kind) {
	case GUARD_EVENT_TICK:
		break;
	case GUARD_EVENT_TAKE:
		take_begin(core, event, out);
		break;
	case GUARD_EVENT_RELEASE:
		stage_begin(core, GUARD_RELEASING, mono_add_ms(core->now, release_ms(core)));
		if (event->is_fenced && core->memory.is_dirty)
			ejected(core, GUARD_ALL_DISKS, 0, out);
		break;
	case GUARD_EVENT_DETACH:
	case GUARD_EVENT_ATTACH:
		core->memory.is_detached = event->kind == GUARD_EVENT_DETACH;
		act(out, (struct guard_action){ .kind = GUARD_ACTION_REMEMBER });
		break;
	case GUARD_EVENT_DONE:
		job_done(core, event, out);
		break;
	case GUARD_EVENT_TERM:
		term_done(core, event, out);
		break;
	}
	if (core->stage == GUARD_TAKING)
		take_go_on(core, out);
	if (core->stage == GUARD_RELEASING)
		release_go_on(core, out);
	for (unsigned d = 0; d < core->config.disks; d++)
		disk_go_on(core, d, out);
}

mono_t guard_core_deadline(const struct guard_core *core)
{
	mono_t first = core->answer_by;

	for (unsigned d = 0; d < core->config.disks; d++)
		first = mono_min(first, look_due_at(core, &core->disks[d]));
	return first;
}
