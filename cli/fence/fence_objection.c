/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fence_objection.c - why a device is not counted on, though it does all that a test asks of it; see
 * fence_verdict.h.
 */
#include <string.h>

#include "cli/common/date.h"
#include "cli/fence/fence_verdict.h"
#include "fence-agents/fencer/fence_effect.h"

static const struct fence_past *past_of(const struct verdict *v,
					const struct fencer_target_report *report,
					const struct fencer_leg_report *leg)
{
	return &v->proofs.pasts[report->target][leg->leg];
}

enum standing leg_standing(const struct verdict *v, const struct fencer_target_report *report,
			   const struct fencer_leg_report *leg)
{
	const struct fence_past *past;

	if (!v->history_known)
		return STANDING_UNKNOWN;
	past = past_of(v, report, leg);
	if (past->failure_s)
		return STANDING_FAILED;
	if (past->success_s)
		return fence_proof_age_days(past->success_s, v->now_s) >
				       (long)v->run->conf->test_age_days
			       ? STANDING_OLD
			       : STANDING_RECENT;
	if (past->replaced_s)
		return STANDING_CHANGED;
	return past->unnamed_s ? STANDING_UNNAMED : STANDING_NEVER;
}

static int past_objection(const struct verdict *v, const struct fencer_target_report *report,
			  const struct fencer_leg_report *leg, struct objection *objection)
{
	const struct fence_past *past;
	char date[32];

	/* A test for real has its own outcome. */
	if (v->report->op != FENCER_TEST || leg_standing(v, report, leg) != STANDING_FAILED)
		return 0;
	past = past_of(v, report, leg);
	date_time(past->failure_s, date, sizeof date);
	date[strlen("2026-05-02 10:11")] = '\0';
	objection->judgement = "is NOT proven";
	snprintf(objection->text, sizeof objection->text, "the last real off failed at %s (%s)",
		 date, past->failure);
	return 1;
}

/* An outlet that is there twice. In another level of the same target that is only odd. */
static int outlet_objection(const struct verdict *v, const struct fencer_target_report *report,
			    const struct fencer_leg_report *leg, struct objection *objection)
{
	const struct fence_conf *conf = v->run->conf;
	const struct fence_target *target = &conf->targets[report->target];

	for (size_t i = 0; i < v->doubts.count; i++) {
		const struct fence_doubt *doubt = &v->doubts.items[i];

		if (doubt->target != report->target || doubt->name[0])
			continue;
		if (doubt->other == doubt->target) {
			if ((doubt->leg != leg->leg && doubt->other_leg != leg->leg) ||
			    target->legs[doubt->leg].level != target->legs[doubt->other_leg].level)
				continue;
			objection->judgement = "CANNOT be fenced";
			snprintf(objection->text, sizeof objection->text,
				 "it is in the level twice, under two names");
			return 1;
		}
		if (doubt->leg != leg->leg)
			continue;
		objection->judgement = "CANNOT be fenced alone";
		snprintf(objection->text, sizeof objection->text, "it cuts the power of %s too",
			 conf->targets[doubt->other].name);
		return 1;
	}
	return 0;
}

/* S1: such a level would prove this machine off at once, and cut nothing. */
static int self_objection(const struct verdict *v, const struct fencer_target_report *report,
			  const struct fencer_leg_report *leg, struct objection *objection)
{
	const struct fence_target *target = &v->run->conf->targets[report->target];
	const unsigned level = target->legs[leg->leg].level;

	if (v->report->op != FENCER_TEST || !fence_target_is_self(target))
		return 0;
	for (size_t i = 0; i < report->legs_count; i++)
		if (target->legs[report->legs[i].leg].level == level &&
		    report->legs[i].state != POWER_OFF)
			return 0;
	if (fence_level_effect(v->run->conf, target, level) != FENCE_CUTS_POWER)
		return 0;
	objection->judgement = "CANNOT be fenced";
	snprintf(objection->text, sizeof objection->text,
		 "it reads off while this machine runs; name the plug that feeds it");
	return 1;
}

int leg_objection(const struct verdict *v, const struct fencer_target_report *report,
		  const struct fencer_leg_report *leg, struct objection *objection)
{
	return outlet_objection(v, report, leg, objection) ||
	       self_objection(v, report, leg, objection) ||
	       past_objection(v, report, leg, objection);
}
