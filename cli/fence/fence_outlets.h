/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fence_outlets.h - whose outlet is it? Signs that switching a target's plugs cuts more or less than the
 * target.
 *
 * Callers: `holdfast fence list`, the verdict and the question of `fence test`, the question of `off`.
 * There are three signs. The first two are certain.
 *  1. The cluster file gives an outlet to two targets.
 *  2. It gives an outlet to one target twice. Then a level adds nothing, or a power supply stays
 *     on.
 *  3. The device calls the outlet by another target's name.
 * Ownership: fence_doubts_find() makes the list, fence_doubts_free() frees it.
 */
#ifndef HOLDFAST_CLI_FENCE_OUTLETS_H
#define HOLDFAST_CLI_FENCE_OUTLETS_H

#include <stddef.h>

#include "fence-agents/fencer/fencer.h"

/* One sign. */
struct fence_doubt {
	size_t target, other; /* indices into conf->targets; the same: it has the outlet twice */
	size_t leg;	      /* of target */
	size_t other_leg;     /* of the other, which has the outlet too */
	char plug[64];	      /* "" where the device is the plug */
	char name[96];	      /* that the device has for it; "": the other has the outlet too */
};

struct fence_doubts {
	struct fence_doubt *items;
	size_t count;
	int lost; /* there was no memory for all */
};

/* The signs against the targets of a test. */
void fence_doubts_find(struct fence_doubts *doubts, const struct fence_conf *conf,
		       const struct fencer_report *report);

/* Outlets that the file has twice; each pair once. */
void fence_doubts_of_file(struct fence_doubts *doubts, const struct fence_conf *conf);

/* Of one of those: is it really one outlet? It may ask the agent for its metadata. */
int fence_doubt_is_sure(const struct fence_conf *conf, const struct fence_doubt *doubt);

void fence_doubts_free(struct fence_doubts *doubts);

/* One sentence without a full stop. */
void fence_doubt_text(const struct fence_conf *conf, const struct fence_doubt *doubt, char *out,
		      size_t size);

/* The target that a name of a plug means, when it is not `own`; -1 when there is none. */
long fence_name_means_other(const struct fence_conf *conf, size_t own, const char *name);

/* Is the target the machine that this runs on? */
int fence_target_is_self(const struct fence_target *target);

#endif
