/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fence_effect.h - does "off" of a level mean that the machine has no power?
 *
 * Callers: whoever takes a fence as the proof that all of a node has ended (S5). Only agents made with the SDK tell
 * their class. A foreign one may cut a disk or a port and leave the machine running, so it needs FENCE_CUTS_POWER.
 */
#ifndef HOLDFAST_FENCE_EFFECT_H
#define HOLDFAST_FENCE_EFFECT_H

#include "fence-agents/fencer/fence_conf.h"

/* From the best to the worst. */
enum fence_effect { FENCE_CUTS_POWER, FENCE_ASKS_HUMAN, FENCE_UNKNOWN_EFFECT };

/* The worst of the level's devices; unknown for a level that the target lacks. It runs `metadata` of their agents. */
enum fence_effect fence_level_effect(const struct fence_conf *conf,
				     const struct fence_target *target, unsigned level);

/* Take the levels of unknown effect from a target of `conf`. Returns how many legs are left. */
size_t fence_target_keep_power(const struct fence_conf *conf, struct fence_target *target);

#endif
