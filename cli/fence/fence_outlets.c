/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fence_outlets.c - signs that a plug is another target's; see fence_outlets.h.
 */
#include "cli/fence/fence_outlets.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "cli/fence/fence.h"
#include "cli/fence/fence_plugs.h"
#include "fence-agents/fencer/agent_catalog.h"
#include "host/cluster_file.h"
#include "host/machine.h"

static struct fence_doubt *doubt_add(struct fence_doubts *doubts, size_t target, size_t leg,
				     size_t other)
{
	struct fence_doubt *grown = reallocarray(doubts->items, doubts->count + 1,
						 sizeof *doubts->items);

	if (!grown) {
		doubts->lost = 1;
		return NULL;
	}
	doubts->items = grown;
	grown += doubts->count++;
	*grown = (struct fence_doubt){ .target = target, .leg = leg, .other = other };
	return grown;
}

void fence_doubts_free(struct fence_doubts *doubts)
{
	free(doubts->items);
	*doubts = (struct fence_doubts){ 0 };
}

/* ---- outlets that are there twice ---- */

/* The other leg of `i` that has an outlet of targets[target].legs[leg]. Of the target itself only those
 * behind it count, so that each pair is there once. */
static void shared_find(struct fence_doubts *doubts, const struct fence_plugs *plugs, size_t target,
			size_t leg, size_t i)
{
	const struct fence_target *targets = plugs->conf->targets;
	char plug[FENCE_PLUG_MAX];

	for (size_t k = i == target ? leg + 1 : 0; k < targets[i].legs_count; k++) {
		struct fence_doubt *doubt;

		if (!fence_plugs_share(plugs, &targets[target].legs[leg], &targets[i].legs[k],
				       plug))
			continue;
		doubt = doubt_add(doubts, target, leg, i);
		if (doubt) {
			doubt->other_leg = k;
			memcpy(doubt->plug, plug, sizeof plug);
		}
		return;
	}
}

void fence_doubts_of_file(struct fence_doubts *doubts, const struct fence_conf *conf)
{
	struct fence_plugs plugs;

	*doubts = (struct fence_doubts){ .lost = fence_plugs_open(&plugs, conf, NULL) != 0 };
	for (size_t i = 0; !doubts->lost && i < conf->targets_count; i++)
		for (size_t j = 0; j < conf->targets[i].legs_count; j++)
			for (size_t k = i; k < conf->targets_count; k++)
				shared_find(doubts, &plugs, i, j, k);
	fence_plugs_close(&plugs);
}

/* Is the device itself the plug? Without plugs in the file some agents take the name of the target, and
 * then two targets are two plugs. */
static int device_is_plug(const struct fence_device *device)
{
	struct agent_info info;
	struct err err = { 0 };
	char *path = agent_find(device->agent, &err);
	int is_plug;

	if (!path)
		return 0; /* the fencer will say so */
	agent_info_load(path, &info, &err);
	is_plug = info.valid && !info.takes_plug;
	agent_info_clear(&info);
	free(path);
	return is_plug;
}

int fence_doubt_is_sure(const struct fence_conf *conf, const struct fence_doubt *doubt)
{
	return doubt->plug[0] ||
	       device_is_plug(&conf->devices[conf->targets[doubt->target].legs[doubt->leg].device]);
}

/* ---- names ---- */

/* How much of the text is the target's name, as a word of its own: whole, or up to the first dot.
 * A number alone is no name: outlets have numbers. */
static size_t name_length_at(const char *text, const char *name)
{
	size_t whole = strlen(name), brief = strcspn(name, ".");

	if (strspn(name, "0123456789") == whole)
		return 0;
	if (strncasecmp(text, name, whole) == 0 && !isalnum((unsigned char)text[whole]))
		return whole;
	if (strspn(name, "0123456789") < brief && strncasecmp(text, name, brief) == 0 &&
	    !isalnum((unsigned char)text[brief]))
		return brief;
	return 0;
}

long fence_name_means_other(const struct fence_conf *conf, size_t own, const char *name)
{
	for (const char *at = name; *at; at++) {
		size_t longest = name_length_at(at, conf->targets[own].name);
		size_t found = own;

		if (at > name && isalnum((unsigned char)at[-1]))
			continue;
		for (size_t i = 0; i < conf->targets_count; i++) {
			size_t length = name_length_at(at, conf->targets[i].name);

			if (length > longest) {
				longest = length;
				found = i;
			}
		}
		if (found != own)
			return (long)found;
		if (longest > 0)
			at += longest - 1;
	}
	return -1;
}

static void named_find(struct fence_doubts *doubts, const struct fence_conf *conf, size_t target,
		       const struct fencer_leg_report *leg)
{
	for (size_t i = 0; i < leg->found->names_count; i++) {
		long other = fence_name_means_other(conf, target, leg->found->names[i].name);
		struct fence_doubt *doubt;

		if (other < 0)
			continue;
		doubt = doubt_add(doubts, target, leg->leg, (size_t)other);
		if (!doubt)
			return;
		memcpy(doubt->plug, leg->found->names[i].plug, sizeof doubt->plug);
		memcpy(doubt->name, leg->found->names[i].name, sizeof doubt->name);
	}
}

void fence_doubts_find(struct fence_doubts *doubts, const struct fence_conf *conf,
		       const struct fencer_report *report)
{
	struct fence_plugs plugs;

	*doubts = (struct fence_doubts){ .lost = fence_plugs_open(&plugs, conf, report) != 0 };
	for (size_t i = 0; !doubts->lost && i < report->targets_count; i++) {
		const struct fencer_target_report *target = &report->targets[i];

		for (size_t j = 0; j < target->legs_count; j++) {
			const struct fencer_leg_report *leg = &target->legs[j];
			const struct fence_leg *own = &conf->targets[target->target].legs[leg->leg];

			/* Without plugs in the file some agents take the name of the target. */
			if (own->plugs || (leg->found && leg->found->is_plug))
				for (size_t k = 0; k < conf->targets_count; k++)
					shared_find(doubts, &plugs, target->target, leg->leg, k);
			if (leg->found)
				named_find(doubts, conf, target->target, leg);
		}
	}
	fence_plugs_close(&plugs);
}

/* One target has the outlet twice. */
static void twice_text(const struct fence_conf *conf, const struct fence_doubt *doubt, char *out,
		       size_t size)
{
	const struct fence_target *target = &conf->targets[doubt->target];
	const struct fence_leg *a = &target->legs[doubt->leg], *b = &target->legs[doubt->other_leg];
	char first[FENCE_LABEL_MAX], second[FENCE_LABEL_MAX];

	fence_leg_label(conf, a, first, sizeof first);
	fence_leg_label(conf, b, second, sizeof second);
	if (a->level == b->level)
		snprintf(out, size,
			 "level %u of %s has one outlet twice, as %s and %s: what feeds it beside "
			 "that stays on",
			 a->level, target->name, first, second);
	else
		snprintf(out, size,
			 "level %u of %s cuts an outlet by %s that level %u cuts by %s: it is no "
			 "second way",
			 b->level, target->name, second, a->level, first);
}

void fence_doubt_text(const struct fence_conf *conf, const struct fence_doubt *doubt, char *out,
		      size_t size)
{
	const struct fence_leg *leg = &conf->targets[doubt->target].legs[doubt->leg];
	const char *device = conf->devices[leg->device].name;
	const char *target = conf->targets[doubt->target].name;
	const char *other = conf->targets[doubt->other].name;

	if (doubt->name[0])
		snprintf(out, size,
			 "%s%s%s is to cut the power of %s, but the device calls it \"%s\": is it "
			 "that of %s?",
			 device, doubt->plug[0] ? ":" : "", doubt->plug, target, doubt->name,
			 other);
	else if (doubt->other == doubt->target)
		twice_text(conf, doubt, out, size);
	else
		snprintf(out, size, "%s%s%s cuts the power of both %s and %s", device,
			 doubt->plug[0] ? ":" : "", doubt->plug, target, other);
}

int fence_target_is_self(const struct fence_target *target)
{
	char self[256];
	struct err ignored;

	if (cluster_file_own_name(self, sizeof self, &ignored))
		machine_name(self, sizeof self);
	self[strcspn(self, ".")] = '\0';
	return strcspn(target->name, ".") == strlen(self) &&
	       strncasecmp(target->name, self, strlen(self)) == 0;
}
