/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fencer_core.c - the decisions of the fencer; see fencer_core.h.
 *
 * Order of a step: the event changes the state of one leg; then every target moves on as far as
 * it can (fencer_target_advance); then what is to be done is put out (emit). Only emit meets a full
 * `out`, and it only acts on flags, so that it can be repeated.
 *
 *	leg:	IDLE -> READY -> RUNNING -> OK | FAILED
 *		          ^--- PAUSE <--'		(curable, retries and time left)
 *
 * The process of a leg may outlast the leg's decision (struct proc): it is still being ended when the leg
 * has long failed. It counts against the limits until it is reaped.
 */
#include "fence-agents/fencer/fencer_core_parts.h"

#include <assert.h>
#include <string.h>

/* ---- memory ---- */

static size_t legs_total(const struct fencer_core_config *config)
{
	size_t total = 0;

	for (size_t i = 0; i < config->targets_count; i++)
		total += config->targets[i].legs_count;
	return total;
}

size_t fencer_core_bytes(const struct fencer_core_config *config)
{
	return sizeof(struct fencer_core) + config->targets_count * sizeof(struct target) +
	       legs_total(config) * sizeof(struct leg) + config->devices_count * sizeof(unsigned);
}

/* ---- putting out ---- */

static struct fencer_action *out_add(struct fencer_out *out, enum fencer_action_kind kind,
				     size_t target)
{
	struct fencer_action *action;

	if (out->count == FENCER_ACTIONS_MAX) {
		out->more = 1;
		return NULL;
	}
	action = &out->actions[out->count++];
	*action = (struct fencer_action){ .kind = kind, .target = target };
	return action;
}

static uint64_t leg_token(const struct fencer_core *core, const struct leg *leg)
{
	return (uint64_t)leg->proc.generation << 32 | (uint64_t)(leg - core->legs);
}

static void emit_kill(struct fencer_core *core, struct target *t, size_t i, mono_t now,
		      struct fencer_out *out)
{
	struct leg *leg = leg_of(core, t, i);
	int hard = leg->proc.state == PROC_SOFT && mono_reached(now, leg->proc.hard_at);
	struct fencer_action *action;

	if (!hard && !(leg->proc.state == PROC_ALIVE && leg->proc.kill_wanted))
		return;
	action = out_add(out, FENCER_ACTION_KILL, (size_t)(t - core->targets));
	if (!action)
		return;
	action->token = leg_token(core, leg);
	action->leg = i;
	action->hard = hard;
	leg->proc.kill_wanted = 0;
	leg->proc.state = hard ? PROC_HARD : PROC_SOFT;
	leg->proc.hard_at = mono_add_ms(now, FENCER_GRACE_MS);
}

static void emit_news(struct fencer_core *core, struct target *t, struct fencer_out *out)
{
	struct fencer_action *action;

	if (t->phase_pending) {
		action = out_add(out, FENCER_ACTION_PHASE, (size_t)(t - core->targets));
		if (!action)
			return;
		action->phase = t->phase;
		if (t->phase != FENCER_PHASE_TEST && !t->revived)
			action->level = config_of(core, t)->legs[t->level_from].level;
		t->phase_pending = 0;
	}
	if (t->decided_pending && out_add(out, FENCER_ACTION_DECIDED, (size_t)(t - core->targets)))
		t->decided_pending = 0;
}

static void emit_run(struct fencer_core *core, struct target *t, size_t i, mono_t now,
		     struct fencer_out *out)
{
	struct leg *leg = leg_of(core, t, i);
	uint32_t device = config_of(core, t)->legs[i].device;
	struct fencer_action *action;

	if (leg->state != LEG_READY || leg->proc.state != PROC_NONE ||
	    core->at_work >= core->config->parallel ||
	    core->device_at_work[device] >= core->config->device_parallel[device])
		return;
	action = out_add(out, FENCER_ACTION_RUN, (size_t)(t - core->targets));
	if (!action)
		return;
	core->at_work++;
	core->device_at_work[device]++;
	leg->state = LEG_RUNNING;
	leg->proc.state = PROC_ALIVE;
	leg->proc.kill_wanted = 0;
	leg->proc.generation++;
	if (leg->result.attempts++ == 0)
		leg->started = now;
	leg->touched |= leg->verb == FENCER_VERB_OFF;
	leg->result.offs_open += leg->verb == FENCER_VERB_OFF;
	if (leg->verb == FENCER_VERB_ON)
		leg->result.on_proven = 0;
	action->token = leg_token(core, leg);
	action->leg = i;
	action->verb = leg->verb;
	action->plug = leg->plug;
	action->deadline = t->phase_deadline;
}

/* First end agents, to make room; then report; then start agents, in the order of targets. */
static void emit(struct fencer_core *core, mono_t now, struct fencer_out *out)
{
	for (size_t n = 0; n < core->config->targets_count; n++)
		for (size_t i = 0; i < core->config->targets[n].legs_count; i++)
			emit_kill(core, &core->targets[n], i, now, out);
	for (size_t n = 0; n < core->config->targets_count; n++)
		emit_news(core, &core->targets[n], out);
	for (size_t n = 0; n < core->config->targets_count; n++)
		for (size_t i = core->targets[n].level_from; i < core->targets[n].level_to; i++)
			emit_run(core, &core->targets[n], i, now, out);
}

/* ---- the interface ---- */

struct fencer_core *fencer_core_init(void *memory, const struct fencer_core_config *config,
				     mono_t now)
{
	struct fencer_core *core = memory;
	size_t first = 0;

	memset(memory, 0, fencer_core_bytes(config));
	core->config = config;
	core->start = now;
	core->deadline = mono_add_ms(now, config->timeout_ms);
	core->undecided = config->targets_count;
	core->targets = (struct target *)(core + 1);
	core->legs = (struct leg *)(core->targets + config->targets_count);
	core->device_at_work = (unsigned *)(core->legs + legs_total(config));
	assert(config->parallel > 0);
	for (size_t n = 0; n < config->targets_count; n++) {
		assert(config->targets[n].legs_count > 0);
		core->targets[n].first_leg = first;
		first += config->targets[n].legs_count;
		fencer_level_begin(core, &core->targets[n], 0, now);
	}
	return core;
}

static void run_done(struct fencer_core *core, const struct fencer_event *event)
{
	size_t index = (size_t)(event->token & UINT32_MAX);
	struct leg *leg;
	size_t n = 0;
	int waited_for;
	uint32_t device;

	if (index >= legs_total(core->config))
		return;
	leg = &core->legs[index];
	if (leg->proc.state == PROC_NONE || leg_token(core, leg) != event->token)
		return;
	while (index >= core->targets[n].first_leg + core->config->targets[n].legs_count)
		n++;
	device = core->config->targets[n].legs[index - core->targets[n].first_leg].device;
	waited_for = leg->state == LEG_RUNNING;
	leg->proc.state = PROC_NONE;
	leg->proc.kill_wanted = 0;
	core->at_work--;
	core->device_at_work[device]--;
	/* An answer that comes after its time is too late, even if nobody was killed yet. */
	if (waited_for && !mono_reached(event->now, core->targets[n].phase_deadline)) {
		fencer_leg_replied(core, &core->targets[n], leg, &event->reply, event->now);
	} else if (waited_for) {
		fencer_leg_abandon(leg);
		fencer_leg_fail(core, leg, RC_TIMEOUT, FENCER_WHY_LATE, event->now);
	}
}

void fencer_core_step(struct fencer_core *core, const struct fencer_event *event,
		      struct fencer_out *out)
{
	out->count = 0;
	out->more = 0;
	if (event->kind == FENCER_EVENT_DONE)
		run_done(core, event);
	for (size_t n = 0; n < core->config->targets_count; n++) {
		if (event->kind == FENCER_EVENT_CANCEL)
			fencer_target_cancel(core, &core->targets[n], event->now);
		fencer_target_advance(core, &core->targets[n], event->now);
	}
	emit(core, event->now, out);
}

mono_t fencer_core_deadline(const struct fencer_core *core)
{
	mono_t when = MONO_NEVER;

	for (size_t n = 0; n < core->config->targets_count; n++) {
		const struct target *t = &core->targets[n];

		if (t->phase != FENCER_PHASE_DECIDED)
			when = mono_min(when, t->phase_deadline);
		for (size_t i = 0; i < core->config->targets[n].legs_count; i++) {
			const struct leg *leg = leg_of(core, t, i);

			if (leg->state == LEG_PAUSE)
				when = mono_min(when, leg->wake);
			if (leg->proc.state == PROC_SOFT)
				when = mono_min(when, leg->proc.hard_at);
		}
	}
	return when;
}

int fencer_core_finished(const struct fencer_core *core)
{
	return core->undecided == 0 && core->at_work == 0;
}

struct fencer_core_target_result fencer_core_target_result(const struct fencer_core *core,
							   size_t target)
{
	const struct target *t = &core->targets[target];
	struct fencer_core_target_result result = t->result;

	if (result.decided)
		result.elapsed_ms = mono_diff_ms(core->start, t->decided_at);
	return result;
}

struct fencer_core_leg_result fencer_core_leg_result(const struct fencer_core *core, size_t target,
						     size_t leg)
{
	const struct leg *l = leg_of(core, &core->targets[target], leg);
	struct fencer_core_leg_result result = l->result;

	if (result.attempts > 0)
		result.elapsed_ms = mono_diff_ms(l->started, l->ended);
	return result;
}
