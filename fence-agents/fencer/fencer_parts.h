/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fencer_parts.h - one run of the fencer, as the files around its core share it: fencer_io.c carries out
 * what the core decides, fencer_setup_io.c finds the agents and tells the core what there is.
 *
 * Callers: these files.
 */
#ifndef HOLDFAST_FENCER_PARTS_H
#define HOLDFAST_FENCER_PARTS_H

#include <uv.h>

#include "fence-agents/fencer/fencer.h"
#include "fence-agents/fencer/fencer_core.h"
#include "fence-agents/fencer/fencer_keep.h"
#include "host/boot_timer.h"
#include "host/child.h"

enum { SIGNALS = 4 };

struct run_leg {
	struct run *run;
	size_t position, leg; /* target's position in the request, leg of the target */
	struct child *child;
	uint64_t token;
	enum fencer_verb verb;
};

struct run {
	const struct fencer_request *request;
	const struct fence_conf *conf;
	struct fencer_report *report;
	uv_loop_t loop;
	struct boot_timer timer;
	uv_timer_t ticker; /* for progress alone */
	uv_signal_t signals[SIGNALS];
	struct child_host host;
	struct fencer_core *core;
	struct fencer_out out;
	struct fencer_core_config config;
	struct fencer_core_target *targets;
	struct fencer_core_leg *core_legs;
	unsigned *device_parallel;
	char **agent_paths;    /* for each device; NULL where not needed */
	unsigned char *native; /* for each device: its agent is known to be made with the SDK */
	size_t legs_count;
	struct run_leg *legs;	    /* of all targets, one after the other */
	struct fencer_words *words; /* same order */
	size_t *first_leg;	    /* of each target */
	uint64_t *unstarted;	    /* tokens whose program could not be started */
	size_t unstarted_count;
	size_t done, failed; /* targets */
	unsigned char *seen; /* targets that have begun a phase */
	struct keeper keeper;
	size_t *decided; /* positions, in the order of their decision */
	size_t decided_count, kept_count, keeping_count;
	int keeping, no_memory, closing;
	int waits_for_history; /* all else is done */
	char *operator_name;
};

/* fencer_setup_io.c: find every agent that the request needs, and fill in the core's configuration. */
int fencer_run_prepare(struct run *run, struct err *err);
void fencer_run_free(struct run *run);
int fencer_out_of_memory(struct err *err);

#endif
