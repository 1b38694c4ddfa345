/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fencer_core_parts.h - what the files of the fencer's core share: fencer_core.c takes events and puts
 * actions out, fencer_core_phase.c leads a target through its phases, fencer_core_leg.c judges what
 * one agent answered.
 *
 * Callers: these files.
 */
#ifndef HOLDFAST_FENCER_CORE_PARTS_H
#define HOLDFAST_FENCER_CORE_PARTS_H

#include "fence-agents/fencer/fencer_core.h"

enum leg_state { LEG_IDLE, LEG_READY, LEG_PAUSE, LEG_RUNNING, LEG_OK, LEG_FAILED };
enum proc_state { PROC_NONE, PROC_ALIVE, PROC_SOFT, PROC_HARD };

struct proc {
	enum proc_state state;
	int kill_wanted;     /* SIGTERM not yet put out */
	uint32_t generation; /* upper half of the token */
	mono_t hard_at;	     /* PROC_SOFT: SIGKILL is due */
};

struct leg {
	enum leg_state state;
	enum fencer_verb verb;
	struct proc proc;
	unsigned tries; /* repetitions of this verb so far */
	int64_t pause_ms;
	mono_t wake;  /* LEG_PAUSE */
	int phase_rc; /* last failure of this phase */
	enum fencer_why phase_why;
	unsigned
		offs_taken; /* those of offs_open that have ended well; a proof settles no others */
	int touched;	    /* an off was started */
	int listed;	    /* a foreign agent's plugs were looked up */
	int is_one_plug;    /* by that list */
	uint32_t plug;	    /* the one that a foreign agent is told now, from 1; 0: all */
	enum power_state plugs_state; /* of those before it */
	mono_t started, ended;
	struct fencer_core_leg_result result;
};

struct target {
	enum fencer_phase phase;
	size_t first_leg;	     /* index of its first leg among all */
	size_t level_from, level_to; /* its legs at work: [from, to) */
	mono_t level_deadline, phase_deadline;
	int phase_pending, decided_pending; /* to be put out */
	int revived;			    /* the last attempt to switch on again was made */
	mono_t decided_at;
	struct fencer_core_target_result result;
};

struct fencer_core {
	const struct fencer_core_config *config;
	mono_t start, deadline;
	size_t at_work, undecided;
	struct target *targets;
	struct leg *legs;
	unsigned *device_at_work;
};

/* What a phase asks of its legs. */
struct fencer_phase_rule {
	enum fencer_verb verb;
	enum power_state want; /* POWER_UNKNOWN: any state will do */
	int all_or_nothing;    /* the first leg that fails ends it */
};

extern const struct fencer_phase_rule fencer_phases[];

static inline struct leg *leg_of(const struct fencer_core *core, const struct target *t, size_t i)
{
	return &core->legs[t->first_leg + i];
}

static inline const struct fencer_core_target *config_of(const struct fencer_core *core,
							 const struct target *t)
{
	return &core->config->targets[t - core->targets];
}

/* fencer_core_leg.c */
void fencer_leg_ready(struct leg *leg, enum fencer_verb verb);
void fencer_leg_fail(const struct fencer_core *core, struct leg *leg, int rc, enum fencer_why why,
		     mono_t now);
void fencer_leg_abandon(struct leg *leg);
void fencer_leg_replied(const struct fencer_core *core, const struct target *t, struct leg *leg,
			const struct fencer_core_reply *reply, mono_t now);
void fencer_leg_expire(const struct fencer_core *core, struct leg *leg, mono_t now);
void fencer_leg_stop(const struct fencer_core *core, const struct target *t, struct leg *leg,
		     mono_t now);

/* fencer_core_phase.c */
void fencer_level_begin(struct fencer_core *core, struct target *t, size_t from, mono_t now);
void fencer_target_advance(struct fencer_core *core, struct target *t, mono_t now);
void fencer_target_cancel(struct fencer_core *core, struct target *t, mono_t now);

#endif
