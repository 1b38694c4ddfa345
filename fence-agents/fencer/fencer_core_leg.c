/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fencer_core_leg.c - one leg: what its agent's answers prove, and whether it is tried again.
 */
#include "fence-agents/fencer/fencer_core_parts.h"

const struct fencer_phase_rule fencer_phases[] = {
	[FENCER_PHASE_OFF] = { FENCER_VERB_OFF, POWER_OFF, 1 },
	[FENCER_PHASE_CONFIRM] = { FENCER_VERB_STATUS, POWER_OFF, 1 },
	[FENCER_PHASE_ON] = { FENCER_VERB_ON, POWER_ON, 0 },
	[FENCER_PHASE_RESTORE] = { FENCER_VERB_ON, POWER_ON, 0 },
	[FENCER_PHASE_STATUS] = { FENCER_VERB_STATUS, POWER_UNKNOWN, 0 },
	[FENCER_PHASE_TEST] = { FENCER_VERB_PROBE, POWER_UNKNOWN, 0 },
};

/* ---- one leg ---- */

void fencer_leg_ready(struct leg *leg, enum fencer_verb verb)
{
	leg->state = LEG_READY;
	leg->verb = verb;
	leg->tries = 0;
	leg->pause_ms = FENCER_PAUSE_MS;
}

static void leg_close(const struct fencer_core *core, struct leg *leg, enum leg_state state,
		      mono_t now)
{
	/* In a test for real the first failure of a leg is what counts: that it was switched on
	 * again afterwards does not undo it. */
	int keep = core->config->op == FENCER_TEST_REAL && leg->result.rc != 0;

	leg->state = state;
	leg->ended = now;
	leg->plug = 0;
	if (keep)
		return;
	leg->result.verb = leg->verb;
	leg->result.rc = state == LEG_OK ? 0 : leg->phase_rc;
	leg->result.why = state == LEG_OK ? FENCER_WHY_NONE : leg->phase_why;
}

static void leg_ok(const struct fencer_core *core, const struct target *t, struct leg *leg,
		   mono_t now)
{
	/* A test may find a machine off. That is no failure, and its record says that it shows nothing. */
	if (t->phase == FENCER_PHASE_OFF && leg->result.is_hearsay &&
	    core->config->op != FENCER_TEST_REAL) {
		leg->result.state = POWER_UNKNOWN;
		leg->result.proof = PROOF_NONE;
		fencer_leg_fail(core, leg, RC_STATE, FENCER_WHY_HEARSAY, now);
		return;
	}
	if (t->phase == FENCER_PHASE_OFF) {
		leg->result.off_proven = 1;
		leg->result.offs_open -= leg->offs_taken;
		leg->offs_taken = 0;
	}
	if (t->phase == FENCER_PHASE_ON || t->phase == FENCER_PHASE_RESTORE)
		leg->result.on_proven = 1;
	leg_close(core, leg, LEG_OK, now);
}

void fencer_leg_fail(const struct fencer_core *core, struct leg *leg, int rc, enum fencer_why why,
		     mono_t now)
{
	leg->phase_rc = rc;
	leg->phase_why = why;
	leg_close(core, leg, LEG_FAILED, now);
}

/* Its agent has called for its whole login_timeout and heard nothing: the next level is the better
 * use of the time. */
static int leg_is_hopeless(const struct fencer_core *core, const struct target *t, int rc)
{
	return rc == RC_UNREACHABLE && core->config->op != FENCER_TEST_REAL &&
	       t->level_to < config_of(core, t)->legs_count;
}

/* The same verb once more after a pause, where retries and the phase's time allow. */
static void leg_retry_or_fail(const struct fencer_core *core, const struct target *t,
			      struct leg *leg, int rc, enum fencer_why why, mono_t now)
{
	mono_t wake = mono_add_ms(now, leg->pause_ms);

	if (leg->tries >= core->config->retries || leg_is_hopeless(core, t, rc) ||
	    !mono_before(wake, t->phase_deadline)) {
		fencer_leg_fail(core, leg, rc, why, now);
		return;
	}
	leg->phase_rc = rc;
	leg->phase_why = why;
	leg->tries++;
	leg->pause_ms = leg->pause_ms * 2 < FENCER_PAUSE_MAX_MS ? leg->pause_ms * 2
								: FENCER_PAUSE_MAX_MS;
	leg->wake = wake;
	leg->state = LEG_PAUSE;
}

/* Agent at work whose outcome nobody waits for any more (S1: what it did is unknown). */
void fencer_leg_abandon(struct leg *leg)
{
	if (leg->proc.state == PROC_ALIVE && !leg->proc.kill_wanted)
		leg->proc.kill_wanted = 1;
	leg->result.state = POWER_UNKNOWN;
	leg->result.proof = PROOF_NONE;
}

/* ---- answers ---- */

/* Only where a foreign agent is told plugs: many of them read a plug that does not exist as
 * off. */
static int leg_needs_list(const struct fencer_core *core, const struct target *t,
			  const struct leg *leg)
{
	size_t i = (size_t)(leg - leg_of(core, t, 0));

	return config_of(core, t)->legs[i].has_plugs && !leg->result.native && !leg->listed &&
	       t->phase != FENCER_PHASE_CONFIRM;
}

/* S1: given several plugs, foreign agents call them on if one is, or switch and read the first alone. So once an agent
 * is known to be foreign, the phase is gone through again for each plug. */
static void plugs_go_on(const struct fencer_core *core, const struct target *t, struct leg *leg,
			mono_t now)
{
	const uint32_t count = config_of(core, t)->legs[leg - leg_of(core, t, 0)].plugs_count;
	const enum fencer_verb verb = fencer_phases[t->phase].verb;

	if (leg->result.native || leg->is_one_plug || count < 2 || leg->plug == count ||
	    (leg->result.state != POWER_ON && leg->result.state != POWER_OFF)) {
		leg_ok(core, t, leg, now);
		return;
	}
	leg->plug++;
	leg->plugs_state = leg->result.state;
	if (t->phase != FENCER_PHASE_CONFIRM) {
		leg->result.state = POWER_UNKNOWN;
		leg->result.proof = PROOF_ACCEPTED;
	}
	fencer_leg_ready(leg, verb == FENCER_VERB_PROBE ? FENCER_VERB_STATUS : verb);
}

static void command_replied(const struct fencer_core *core, const struct target *t, struct leg *leg,
			    const struct fencer_core_reply *reply, mono_t now)
{
	enum power_state want = fencer_phases[t->phase].want;

	leg->result.state = reply->state;
	leg->result.proof = reply->proof;
	if (!reply->native) {
		leg->result.is_hearsay |=
			reply->was_off &&
			!config_of(core, t)->legs[leg - leg_of(core, t, 0)].trusts_off;
		/* Its exit status is worth "accepted" and no more. */
		leg->result.proof = PROOF_ACCEPTED;
		fencer_leg_ready(leg, FENCER_VERB_STATUS);
		return;
	}
	if (reply->proof == PROOF_PROVEN && reply->state == want &&
	    (want != POWER_OFF || reply->off_proven))
		leg_ok(core, t, leg, now);
	else
		fencer_leg_fail(core, leg, RC_STATE, FENCER_WHY_UNPROVEN, now);
}

static void status_replied(const struct fencer_core *core, const struct target *t, struct leg *leg,
			   const struct fencer_core_reply *reply, mono_t now)
{
	enum power_state want = fencer_phases[t->phase].want;

	leg->result.state = leg->plug && reply->state != leg->plugs_state ? POWER_PARTIAL
									  : reply->state;
	if (want != POWER_UNKNOWN && reply->state != want) {
		leg->result.proof = PROOF_ACCEPTED;
		if (t->phase != FENCER_PHASE_CONFIRM) {
			leg_retry_or_fail(core, t, leg, RC_STATE, FENCER_WHY_DISAGREES, now);
			return;
		}
		leg->result.off_proven = 0;
		fencer_leg_fail(core, leg, RC_STATE, FENCER_WHY_CONFIRM, now);
		return;
	}
	leg->result.proof = PROOF_PROVEN;
	if (leg_needs_list(core, t, leg))
		fencer_leg_ready(leg, FENCER_VERB_LIST);
	else
		plugs_go_on(core, t, leg, now);
}

static void list_replied(const struct fencer_core *core, const struct target *t, struct leg *leg,
			 const struct fencer_core_reply *reply, mono_t now)
{
	size_t i = (size_t)(leg - leg_of(core, t, 0));

	if (reply->rc == 0 ||
	    (reply->rc == RC_UNSUPPORTED && config_of(core, t)->legs[i].unlisted)) {
		leg->listed = 1;
		leg->is_one_plug = reply->is_one_plug;
		if (t->phase == FENCER_PHASE_OFF && !leg->touched) {
			leg->plug = !leg->is_one_plug;
			leg->plugs_state = POWER_OFF;
			fencer_leg_ready(leg, FENCER_VERB_OFF);
		} else {
			plugs_go_on(core, t, leg, now);
		}
		return;
	}
	if (reply->rc == RC_UNSUPPORTED) {
		/* A plug that does not exist would read the same: the state is not known (S1). */
		leg->result.state = POWER_UNKNOWN;
		leg->result.proof = PROOF_ACCEPTED;
		fencer_leg_fail(core, leg, RC_UNSUPPORTED, FENCER_WHY_UNLISTED, now);
		return;
	}
	/* What was read was not this plug. */
	leg->result.state = POWER_UNKNOWN;
	leg->result.proof = PROOF_NONE;
	if (rc_is_curable(reply->rc))
		leg_retry_or_fail(core, t, leg, reply->rc, FENCER_WHY_AGENT, now);
	else
		fencer_leg_fail(core, leg, reply->rc, FENCER_WHY_AGENT, now);
}

/* "Partial" and "pending" are states that were read, though an agent calls them a failure. */
static int reply_has_state(const struct fencer_core_reply *reply)
{
	return (reply->rc == 0 || reply->rc == RC_STATE) && reply->state != POWER_UNKNOWN;
}

void fencer_leg_replied(const struct fencer_core *core, const struct target *t, struct leg *leg,
			const struct fencer_core_reply *reply, mono_t now)
{
	int rc = reply->rc;

	leg->result.native |= reply->native;
	/* A foreign agent that says "already off" has sent nothing either. */
	if (leg->verb == FENCER_VERB_OFF && (reply->native ? reply->is_untouched : reply->was_off))
		leg->result.offs_open--;
	else if (leg->verb == FENCER_VERB_OFF && rc == 0)
		leg->offs_taken++;
	if (leg->verb == FENCER_VERB_LIST) {
		list_replied(core, t, leg, reply, now);
		return;
	}
	if (leg->verb == FENCER_VERB_STATUS && reply_has_state(reply)) {
		status_replied(core, t, leg, reply, now);
		return;
	}
	if (rc == 0 && (leg->verb == FENCER_VERB_OFF || leg->verb == FENCER_VERB_ON)) {
		command_replied(core, t, leg, reply, now);
		return;
	}
	/* An agent of ours ends well without a state only where a human is asked. */
	if (rc == 0 && leg->verb == FENCER_VERB_PROBE &&
	    (reply->state != POWER_UNKNOWN || reply->native)) {
		leg->result.state = reply->state;
		leg->result.proof = reply->state == POWER_UNKNOWN ? PROOF_NONE : PROOF_PROVEN;
		leg_ok(core, t, leg, now);
		return;
	}
	if (rc == 0)
		rc = RC_PROTOCOL; /* success without a state */
	if (t->phase != FENCER_PHASE_CONFIRM || leg->result.state != POWER_OFF) {
		leg->result.state = reply->state;
		leg->result.proof = reply->proof;
	}
	if (rc_is_curable(rc))
		leg_retry_or_fail(core, t, leg, rc, FENCER_WHY_AGENT, now);
	else
		fencer_leg_fail(core, leg, rc, FENCER_WHY_AGENT, now);
}

/* ---- its end ---- */

void fencer_leg_expire(const struct fencer_core *core, struct leg *leg, mono_t now)
{
	switch (leg->state) {
	case LEG_RUNNING:
		fencer_leg_abandon(leg);
		fencer_leg_fail(core, leg, RC_TIMEOUT, FENCER_WHY_LATE, now);
		break;
	case LEG_READY:
	case LEG_PAUSE:
		/* A failure that was to be repeated says more than "no time left". A pause without one
		 * is the time off. */
		if (leg->phase_rc != 0)
			fencer_leg_fail(core, leg, leg->phase_rc, leg->phase_why, now);
		else
			fencer_leg_fail(core, leg, RC_TIMEOUT,
					leg->state == LEG_PAUSE ? FENCER_WHY_OFF_TIME
								: FENCER_WHY_QUEUE,
					now);
		break;
	case LEG_IDLE:
	case LEG_OK:
	case LEG_FAILED:
		break;
	}
}

/* The level is lost: what waits is not begun, what runs is ended, what is off stays off. */
void fencer_leg_stop(const struct fencer_core *core, const struct target *t, struct leg *leg,
		     mono_t now)
{
	if (leg->state != LEG_RUNNING && leg->state != LEG_READY && leg->state != LEG_PAUSE)
		return;
	if (t->phase == FENCER_PHASE_CONFIRM) {
		/* It only reads again; that this leg was proven off remains true. */
		if (leg->state == LEG_RUNNING)
			leg->proc.kill_wanted = leg->proc.state == PROC_ALIVE;
		leg_close(core, leg, LEG_OK, now);
		return;
	}
	if (leg->result.attempts == 0) {
		leg->result.used = 0;
		leg->state = LEG_IDLE;
		return;
	}
	if (leg->state == LEG_RUNNING)
		fencer_leg_abandon(leg);
	fencer_leg_fail(core, leg, RC_CANCELLED, FENCER_WHY_STOPPED, now);
}
