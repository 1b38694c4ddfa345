/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fencer.h - run one fence operation on many targets: levels, fan-out, deadlines, proof.
 *
 * Callers: the command line tool. The decisions are made by fencer_core (pure, same folder); this
 * is its shell: it runs agents as children, feeds their results back, writes history and reports.
 *
 * What counts as proof (rule S1). Every agent is asked for `json=1`. One that answers with the
 * object of docs/vendors/agent-result.md reports its own read-back. The exit status of any other agent is
 * not enough. Its `status` must agree after `off` or `on`, and its list must contain the plugs. An
 * agent that cannot list needs FENCE_UNLISTED yes, and its "already off" needs FENCE_TRUST_OFF yes.
 *
 * Ownership: the report belongs to the caller, fencer_report_free().
 */
#ifndef HOLDFAST_FENCER_H
#define HOLDFAST_FENCER_H

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/power.h"
#include "fence-agents/fencer/fence_conf.h"
#include "fence-agents/fencer/fencer_core.h" /* enum fencer_op */

enum { FENCER_HISTORY_MS = 2000 }; /* results wait that long for the history, and no longer */

enum { FENCER_NAMES_MAX = 16 };

/* What a probe of a device has found out beside the state. */
struct fencer_found {
	enum power_permission may_switch;
	int is_plug; /* the device has no plugs, it is the plug */
	size_t names_count;
	struct {
		char plug[64];
		char name[96]; /* that the device itself has for it; a plug may have several */
	} names[FENCER_NAMES_MAX];
};

/* What became of one leg (device with its plugs, in a level, for a target). */
struct fencer_leg_report {
	size_t leg; /* index into the target's legs */
	int ran;    /* 0: never needed */
	int rc;	    /* enum rc */
	enum power_state state;
	enum power_proof proof;
	int off_proven;
	int on_proven;
	int was_off;	 /* it was off before, or is said to: no proof that the device obeys */
	bool turned_off; /* it was on, and is proven off after our command */
	int may_yet_cut; /* an "off" may have reached the device, and was not seen to take effect */
	int native;	 /* answered with an agent-result object */
	int stopped;	 /* RC_CANCELLED because we ended it, not because its agent said so */
	unsigned attempts; /* agent runs, retries and verification included */
	int64_t elapsed_ms;
	char *message; /* "" when all is well; never a secret */
	char *next;
	struct fencer_found *found; /* of a test; NULL where the agent has no probe of ours */
};

struct fencer_target_report {
	size_t target; /* index into conf->targets */
	int rc;	       /* 0: the operation is proven (for status: the state was read) */
	enum power_state state;
	enum power_proof proof;
	int off_proven;
	int on_proven;
	unsigned level; /* the level that decided; 0 when none did */
	int64_t elapsed_ms;
	char *message; /* one sentence for the whole target; "" when all is well */
	char *next;
	struct fencer_leg_report *legs; /* one for each leg of the target, same order */
	size_t legs_count;
};

struct fencer_report {
	enum fencer_op op;
	int cancelled;
	struct fencer_target_report *targets; /* in the order of the request */
	size_t targets_count;
	char *history_error; /* NULL, or a sentence: why the history was not, or is not yet, written */
	char **warnings;     /* of a test: options that an agent does not have, one sentence each */
	size_t warnings_count;
};

/* One line of progress; strings live during the call only. */
struct fencer_progress {
	size_t target; /* index into conf->targets */
	/* "off level 1", "verify", "on level 1", "done", "failed" ...; NULL: nothing is new but that
	 * another second has passed, and `target` and `level` say nothing. */
	const char *phase;
	unsigned level;			     /* 0: none in particular */
	size_t done, failed, running, total; /* targets */
};

struct fencer_request {
	const struct fence_conf *conf;
	enum fencer_op op;
	const size_t *targets; /* indices into conf->targets, no duplicates */
	size_t targets_count;
	int64_t timeout_ms; /* for each target, counted from the start of the request; 0: conf's */
	unsigned parallel;  /* agents at work in total; 0: conf's */
	int unrecorded;	    /* leave no history: the look before the real operation */
	const char *asker;  /* for the history; NULL: the user of this process */
	void (*progress)(void *arg, const struct fencer_progress *progress); /* may be NULL */
	void *progress_arg;
};

/* Run the operation. It returns when every target is decided, no child is left and the history is
 * written; FENCER_HISTORY_MS later it returns without the history.
 * SIGINT, SIGTERM, SIGQUIT and SIGHUP cancel it (SIGHUP only if it is not ignored). Then children
 * are ended by process group, and open targets are reported as RC_CANCELLED, state unknown.
 * Returns 0 when the run took place, whatever its results. Otherwise nothing was started, and the
 * code says why (an agent that does not exist: RC_CONFIG). */
int fencer_run(const struct fencer_request *request, struct fencer_report **report,
	       struct err *err);
void fencer_report_free(struct fencer_report *report);

/* "status", "on", "off", "reboot", "test", "test-for-real". Static text. */
const char *fencer_op_word(enum fencer_op op);

#endif
