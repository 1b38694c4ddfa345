/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fence_verdict.h - what a test says of its targets, and no more than it knows (rule S1).
 *
 * Callers: fence_verdict.c, which shows it. fence_judge.c decides and finds the sentences.
 * Reading proves that a device answers, not that it obeys. So a target counts as fenceable only if
 * every device of one level has obeyed, or has shown that it would. A check of the login's rights
 * shows that, and so does a harmless write. A device that failed its last real cut counts again
 * only after a successful one.
 */
#ifndef HOLDFAST_CLI_FENCE_VERDICT_H
#define HOLDFAST_CLI_FENCE_VERDICT_H

#include "cli/fence/fence.h"
#include "cli/fence/fence_outlets.h"
#include "cli/fence/fence_proofs.h"

enum { FENCE_SENTENCE_MAX = 2048 };

struct verdict {
	struct fence_run *run;
	const struct fencer_report *report;
	struct fence_proofs proofs;
	struct fence_doubts doubts;
	int history_known; /* else "never" would be a lie */
	int64_t now_s;
};

/* From the worst to the best. */
enum ability {
	ABILITY_NONE,	 /* it does not work */
	ABILITY_PERHAPS, /* it answers; whether it obeys is not known */
	ABILITY_ONCE,	 /* the same, and it did obey no longer than FENCE_TEST_AGE ago */
	ABILITY_PROVEN,
};

/* What the test says about one target: its best level, and the first device that did not pass. */
struct target_verdict {
	enum ability ability;
	unsigned level;				  /* by which; 0: none */
	const struct fencer_leg_report *doubtful; /* why it is no more than PERHAPS or ONCE */
	const struct fencer_leg_report *broken;	  /* NULL: none */
	size_t broken_count;
};

/* What the history says of a device for a target. */
enum standing {
	STANDING_UNKNOWN, /* the history cannot be read */
	STANDING_RECENT,  /* it cut the power no longer than FENCE_TEST_AGE ago */
	STANDING_OLD,	  /* longer ago */
	STANDING_NEVER,
	STANDING_CHANGED, /* another one did, that it has replaced */
	STANDING_UNNAMED, /* one of its name did; the old record does not tell which */
	STANDING_FAILED,  /* it could not the last time */
	STANDINGS_COUNT,
};

enum standing leg_standing(const struct verdict *v, const struct fencer_target_report *report,
			   const struct fencer_leg_report *leg);

/* Why a device is not counted on, though it does all that the test asks. */
struct objection {
	const char *judgement; /* on a target that has no other way: "is NOT proven" */
	char text[FENCE_REASON_MAX / 2];
};

/* 0 when there is none. */
int leg_objection(const struct verdict *v, const struct fencer_target_report *report,
		  const struct fencer_leg_report *leg, struct objection *objection);

/* Did this device do what the test asked? */
int leg_answers(enum fencer_op op, const struct fencer_leg_report *leg);

/* And does nothing speak against it? */
int leg_passes(const struct verdict *v, const struct fencer_target_report *report,
	       const struct fencer_leg_report *leg);

/* When it last cut the power of the target for real, seconds since 1970; 0: never, or not known. */
int64_t leg_last_success(const struct verdict *v, const struct fencer_target_report *report,
			 const struct fencer_leg_report *leg);

enum ability leg_ability(const struct verdict *v, const struct fencer_target_report *report,
			 const struct fencer_leg_report *leg);

struct target_verdict target_judge(const struct verdict *v,
				   const struct fencer_target_report *report);

/* The verdict on one target, a whole sentence. */
void target_sentence(const struct verdict *v, const struct fencer_target_report *report, char *text,
		     size_t size);

/* A line for each thing that is to be said of the targets that are not proven fenceable with all their
 * devices; those of which the same is to be said share one. */
void targets_sentences(const struct verdict *v, void (*line)(void *arg, const char *text),
		       void *arg);

#endif
