/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fencer_core_phase.c - the phases of a target, level by level, and what they add up to.
 */
#include "fence-agents/fencer/fencer_core_parts.h"

#include <assert.h>

/* ---- phases of a target ---- */

static void phase_begin(struct fencer_core *core, struct target *t, enum fencer_phase phase,
			mono_t deadline)
{
	const struct fencer_core_target *config = config_of(core, t);

	t->phase = phase;
	t->phase_deadline = mono_min(deadline, core->deadline);
	t->phase_pending = 1;
	for (size_t i = t->level_from; i < t->level_to; i++) {
		struct leg *leg = leg_of(core, t, i);
		enum fencer_verb verb = fencer_phases[phase].verb;

		/* Only what the test may have switched off, and what is not on already. */
		if (phase == FENCER_PHASE_RESTORE &&
		    (!leg->touched || (leg->result.on_proven && leg->result.state == POWER_ON))) {
			leg->state = LEG_OK;
			continue;
		}
		if (phase == FENCER_PHASE_TEST && !config->legs[i].has_probe)
			verb = FENCER_VERB_STATUS;
		/* Each plug gets its own command, or the later ones would be hearsay. Only the list tells what a plug is. */
		if (phase == FENCER_PHASE_OFF && config->legs[i].is_foreign &&
		    config->legs[i].plugs_count > 1)
			verb = FENCER_VERB_LIST;
		leg->result.used = 1;
		leg->phase_rc = 0;
		leg->phase_why = FENCER_WHY_NONE;
		fencer_leg_ready(leg, verb);
	}
}

static enum fencer_phase first_phase(enum fencer_op op)
{
	switch (op) {
	case FENCER_STATUS:
		return FENCER_PHASE_STATUS;
	case FENCER_ON:
		return FENCER_PHASE_ON;
	case FENCER_TEST:
		return FENCER_PHASE_TEST;
	case FENCER_OFF:
	case FENCER_REBOOT:
	case FENCER_TEST_REAL:
		break;
	}
	return FENCER_PHASE_OFF;
}

/* The level that begins at leg `from`: an equal share of the time left, and in a test for real half
 * of it for the off, so that the on has the other half. */
void fencer_level_begin(struct fencer_core *core, struct target *t, size_t from, mono_t now)
{
	const struct fencer_core_target *config = config_of(core, t);
	enum fencer_op op = core->config->op;
	int64_t left_ns = mono_before(now, core->deadline) ? core->deadline.ns - now.ns : 0;
	int64_t levels = 1;
	mono_t share, half;

	t->level_from = from;
	t->level_to = from;
	while (t->level_to < config->legs_count &&
	       (op == FENCER_TEST || config->legs[t->level_to].level == config->legs[from].level))
		t->level_to++;
	for (size_t i = t->level_to; i < config->legs_count; i++)
		levels += config->legs[i].level != config->legs[i - 1].level;

	share.ns = now.ns + left_ns / levels;
	half.ns = now.ns + left_ns / levels / 2;
	t->level_deadline = levels == 1 ? core->deadline : share;
	phase_begin(core, t, first_phase(op), op == FENCER_TEST_REAL ? half : t->level_deadline);
}

static void target_sum_up(const struct fencer_core *core, struct target *t)
{
	struct fencer_core_target_result *r = &t->result;
	size_t from = t->level_from, to = t->level_to;

	/* A test is about every leg; the other operations about the level that decided. */
	if (core->config->op == FENCER_TEST_REAL) {
		from = 0;
		to = config_of(core, t)->legs_count;
	}
	r->proof = PROOF_PROVEN;
	r->failed_leg = config_of(core, t)->legs_count;
	for (size_t i = from; i < to; i++) {
		const struct fencer_core_leg_result *leg = &leg_of(core, t, i)->result;
		enum power_state both[2] = { r->state, leg->state };

		/* Another level of a test sees the same machine from elsewhere. */
		if (core->config->op != FENCER_TEST ||
		    config_of(core, t)->legs[i].level == config_of(core, t)->legs[from].level)
			r->state = i == from ? leg->state : power_combine(both, 2);
		r->proof = leg->proof < r->proof ? leg->proof : r->proof;
		if (leg->rc != 0 && leg->why != FENCER_WHY_STOPPED &&
		    r->failed_leg == config_of(core, t)->legs_count)
			r->failed_leg = i;
	}
}

static void target_decide(struct fencer_core *core, struct target *t, int ok, mono_t now)
{
	struct fencer_core_target_result *r = &t->result;
	const struct fencer_core_target *config = config_of(core, t);
	int is_test = core->config->op == FENCER_TEST || core->config->op == FENCER_TEST_REAL;

	target_sum_up(core, t);
	if (ok) {
		r->rc = 0;
		r->level = is_test ? 0 : config->legs[t->level_from].level;
	} else {
		r->rc = r->failed_leg < config->legs_count
				? leg_of(core, t, r->failed_leg)->result.rc
				: RC_TIMEOUT;
	}
	r->decided = 1;
	t->decided_at = now;
	t->phase = FENCER_PHASE_DECIDED;
	t->phase_pending = 0;
	t->decided_pending = 1;
	core->undecided--;
}

/* Is there a leg that the test may have left off? */
static int target_has_dark_leg(const struct fencer_core *core, const struct target *t)
{
	for (size_t i = 0; i < config_of(core, t)->legs_count; i++) {
		const struct leg *leg = leg_of(core, t, i);

		if (leg->touched && !(leg->result.on_proven && leg->result.state == POWER_ON))
			return 1;
	}
	return 0;
}

static void test_real_end(struct fencer_core *core, struct target *t, mono_t now)
{
	size_t count = config_of(core, t)->legs_count;
	int off = 1, on = 1, ok = 1;

	if (target_has_dark_leg(core, t) && !t->revived && mono_before(now, core->deadline)) {
		t->revived = 1;
		t->level_from = 0;
		t->level_to = count;
		phase_begin(core, t, FENCER_PHASE_RESTORE, core->deadline);
		return;
	}
	for (size_t i = 0; i < count; i++) {
		const struct fencer_core_leg_result *leg = &leg_of(core, t, i)->result;

		off &= leg->off_proven;
		on &= leg->on_proven;
		ok &= leg->used && leg->rc == 0;
	}
	t->result.off_proven = off;
	t->result.on_proven = on;
	target_decide(core, t, ok && off && on, now);
}

static void level_lost(struct fencer_core *core, struct target *t, mono_t now)
{
	if (t->level_to < config_of(core, t)->legs_count && mono_before(now, core->deadline))
		fencer_level_begin(core, t, t->level_to, now);
	else
		target_decide(core, t, 0, now);
}

static void test_real_next_level(struct fencer_core *core, struct target *t, mono_t now)
{
	if (!t->revived && t->level_to < config_of(core, t)->legs_count &&
	    mono_before(now, core->deadline))
		fencer_level_begin(core, t, t->level_to, now);
	else
		test_real_end(core, t, now);
}

static void level_is_off(struct fencer_core *core, struct target *t, mono_t now)
{
	t->result.off_proven = 1;
	if (core->config->op == FENCER_OFF)
		target_decide(core, t, 1, now);
	else if (core->config->op == FENCER_REBOOT)
		phase_begin(core, t, FENCER_PHASE_ON, core->deadline);
	else
		phase_begin(core, t, FENCER_PHASE_ON, t->level_deadline);
}

/* All legs are proven off. They are read once more: together, and at the end of the time off. */
static void confirm_begin(struct fencer_core *core, struct target *t, mono_t now)
{
	enum fencer_op op = core->config->op;
	size_t count = t->level_to - t->level_from;
	uint32_t off_ms = 0;

	for (size_t i = t->level_from; i < t->level_to && op != FENCER_OFF; i++)
		if (config_of(core, t)->legs[i].off_ms > off_ms)
			off_ms = config_of(core, t)->legs[i].off_ms;
	if (count == 1 && off_ms == 0) {
		level_is_off(core, t, now);
		return;
	}
	/* One leg alone is proven by itself, unless it is read to be on. */
	t->result.off_proven = count == 1;
	phase_begin(core, t, FENCER_PHASE_CONFIRM,
		    op == FENCER_REBOOT ? core->deadline : t->phase_deadline);
	for (size_t i = t->level_from; i < t->level_to && off_ms > 0; i++) {
		leg_of(core, t, i)->state = LEG_PAUSE;
		leg_of(core, t, i)->wake = mono_add_ms(now, off_ms);
	}
}

/* The transitions: phase and outcome against operation. */
static void phase_ended(struct fencer_core *core, struct target *t, int ok, mono_t now)
{
	enum fencer_op op = core->config->op;

	switch (t->phase) {
	case FENCER_PHASE_OFF:
		if (ok)
			confirm_begin(core, t, now);
		else if (op == FENCER_TEST_REAL)
			phase_begin(core, t, FENCER_PHASE_RESTORE, t->level_deadline);
		else
			level_lost(core, t, now);
		return;
	case FENCER_PHASE_CONFIRM:
		t->result.off_proven &= leg_of(core, t, t->level_from)->result.why ==
					FENCER_WHY_OFF_TIME;
		if (ok)
			level_is_off(core, t, now);
		else if (op == FENCER_TEST_REAL)
			phase_begin(core, t, FENCER_PHASE_RESTORE, t->level_deadline);
		else
			level_lost(core, t, now);
		return;
	case FENCER_PHASE_ON:
		t->result.on_proven = ok;
		if (op == FENCER_TEST_REAL)
			test_real_next_level(core, t, now);
		else if (ok || op == FENCER_REBOOT)
			target_decide(core, t, ok, now);
		else
			level_lost(core, t, now);
		if (op == FENCER_REBOOT)
			t->result.level = config_of(core, t)->legs[t->level_from].level;
		return;
	case FENCER_PHASE_RESTORE:
		test_real_next_level(core, t, now);
		return;
	case FENCER_PHASE_STATUS:
		if (ok)
			target_decide(core, t, 1, now);
		else
			level_lost(core, t, now);
		return;
	case FENCER_PHASE_TEST:
		target_decide(core, t, ok, now);
		return;
	case FENCER_PHASE_DECIDED:
		break;
	}
	assert(!"a decided target has no phase to end");
}

/* ---- moving a target on ---- */

enum verdict { VERDICT_OPEN, VERDICT_OK, VERDICT_LOST };

static enum verdict phase_verdict(const struct fencer_core *core, const struct target *t)
{
	int open = 0, failed = 0;

	for (size_t i = t->level_from; i < t->level_to; i++) {
		enum leg_state state = leg_of(core, t, i)->state;

		failed |= state == LEG_FAILED;
		open |= state != LEG_FAILED && state != LEG_OK;
	}
	if (failed && fencer_phases[t->phase].all_or_nothing)
		return VERDICT_LOST;
	if (open)
		return VERDICT_OPEN;
	return failed ? VERDICT_LOST : VERDICT_OK;
}

void fencer_target_advance(struct fencer_core *core, struct target *t, mono_t now)
{
	while (t->phase != FENCER_PHASE_DECIDED) {
		enum verdict verdict;

		for (size_t i = t->level_from; i < t->level_to; i++) {
			struct leg *leg = leg_of(core, t, i);

			if (mono_reached(now, t->phase_deadline))
				fencer_leg_expire(core, leg, now);
			else if (leg->state == LEG_PAUSE && mono_reached(now, leg->wake))
				leg->state = LEG_READY;
		}
		verdict = phase_verdict(core, t);
		if (verdict == VERDICT_OPEN)
			return;
		if (verdict == VERDICT_LOST)
			for (size_t i = t->level_from; i < t->level_to; i++)
				fencer_leg_stop(core, t, leg_of(core, t, i), now);
		phase_ended(core, t, verdict == VERDICT_OK, now);
	}
}

void fencer_target_cancel(struct fencer_core *core, struct target *t, mono_t now)
{
	if (t->phase == FENCER_PHASE_DECIDED)
		return;
	for (size_t i = 0; i < config_of(core, t)->legs_count; i++) {
		struct leg *leg = leg_of(core, t, i);

		if (leg->state != LEG_READY && leg->state != LEG_PAUSE && leg->state != LEG_RUNNING)
			continue;
		if (leg->state == LEG_RUNNING)
			fencer_leg_abandon(leg);
		fencer_leg_fail(core, leg, RC_CANCELLED, FENCER_WHY_CANCELLED, now);
	}
	target_decide(core, t, 0, now);
	t->result.rc = RC_CANCELLED;
	t->result.state = POWER_UNKNOWN;
	t->result.proof = PROOF_NONE;
}
