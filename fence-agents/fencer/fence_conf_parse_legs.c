/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fence_conf_parse_legs.c - the levels of a node: FENCE_LEVEL, and the devices and plugs that it names.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/hostlist.h"
#include "base/nearest.h"
#include "fence-agents/fencer/fence_conf_parse_parts.h"

enum { FENCE_LEGS_MAX = 64 }; /* of one target */

/* ---- levels of a target ---- */

static int fence_leg_add(struct fence_parse *p, size_t i, unsigned level)
{
	struct fence_target *target = fence_parse_target(p);
	const char *word = conf_word(&p->reader, i);
	const char *colon = strchr(word, ':');
	struct fence_leg *legs;
	struct fence_leg_ref *refs;
	char *device, *plugs;

	if (target->legs_count == FENCE_LEGS_MAX)
		return fence_parse_fail_word(p, i,
					     "one device too many, expected at most 64 for a node");
	if (colon && colon[1] == '\0')
		return fence_parse_fail_word(p, i,
					     "no plug behind the colon, expected device:plug");
	legs = reallocarray(target->legs, target->legs_count + 1, sizeof *legs);
	if (legs)
		target->legs = legs;
	refs = reallocarray(p->refs, p->refs_count + 1, sizeof *refs);
	if (refs)
		p->refs = refs;
	device = colon ? strndup(word, (size_t)(colon - word)) : strdup(word);
	plugs = colon ? strdup(colon + 1) : NULL;
	if (!legs || !refs || !device || (colon && !plugs)) {
		free(device);
		free(plugs);
		return fence_parse_fail_memory(p);
	}
	refs[p->refs_count++] = (struct fence_leg_ref){
		.target = p->conf->targets_count - 1,
		.leg = target->legs_count,
		.device = device,
		.column = conf_column(&p->reader, i),
	};
	legs[target->legs_count++] = (struct fence_leg){ .plugs = plugs,
							 .level = level,
							 .line = p->reader.line };
	return 0;
}

int fence_set_level(struct fence_parse *p)
{
	unsigned level = 0;
	int rc;

	if (p->section != SECTION_TARGET)
		return fence_parse_fail_word(p, 0, "no node here, expected NODE_NAME before it");
	rc = fence_parse_number(p, 1, 1, FENCE_LEVEL_MAX, &level);
	if (rc)
		return rc;
	if (p->reader.words_count < 3)
		return fence_parse_fail_word(
			p, 2, "no device, expected `FENCE_LEVEL n device[:plug,...]`");
	for (size_t i = 2; i < p->reader.words_count && rc == 0; i++)
		rc = fence_leg_add(p, i, level);
	return rc;
}

/* ---- legs: devices and plugs, once everything is known ---- */

size_t fence_plug_next(const char **rest, const char *separator)
{
	const char *start = *rest;
	const char *end = separator[0] ? strstr(start, separator) : NULL;

	*rest = end ? end + strlen(separator) : NULL;
	return end ? (size_t)(end - start) : strlen(start);
}

static int fence_parse_fail_leg(struct fence_parse *p, const struct fence_leg_ref *ref,
				const char *problem)
{
	const struct fence_leg *leg = &p->conf->targets[ref->target].legs[ref->leg];
	char word[CONF_SHOWN_MAX];

	snprintf(word, sizeof word, "%s%s%s", ref->device, leg->plugs ? ":" : "",
		 leg->plugs ? leg->plugs : "");
	return fence_parse_fail(p, leg->line, ref->column, word, NULL, problem);
}

/* Does the list hold this plug, seen up to `end` (NULL: the whole list)? */
static int fence_plugs_hold(const char *plugs, const char *end, const char *separator,
			    const char *plug, size_t length)
{
	const char *rest = plugs;

	while (rest && rest != end) {
		const char *at = rest;

		if (fence_plug_next(&rest, separator) == length && memcmp(at, plug, length) == 0)
			return 1;
	}
	return 0;
}

/* Every plug has a name, and stands there once. */
static int fence_check_plugs(struct fence_parse *p, const struct fence_leg_ref *ref)
{
	const struct fence_leg *leg = &p->conf->targets[ref->target].legs[ref->leg];
	const char *separator = fence_device_separator(&p->conf->devices[leg->device]);
	const char *rest = leg->plugs;

	while (rest) {
		const char *plug = rest;
		size_t length = fence_plug_next(&rest, separator);

		if (length == 0)
			return fence_parse_fail_leg(
				p, ref, "empty plug, expected a name between separators");
		if (strchr(" \t", plug[0]) || strchr(" \t", plug[length - 1]))
			return fence_parse_fail_leg(p, ref, "blank beside a plug, expected none");
		if (fence_plugs_hold(leg->plugs, plug, separator, plug, length))
			return fence_parse_fail_leg(p, ref, "the same plug twice, expected once");
	}
	return 0;
}

/* Do two legs switch the same thing? */
static int fence_legs_overlap(const struct fence_conf *conf, const struct fence_leg *a,
			      const struct fence_leg *b)
{
	const char *separator = fence_device_separator(&conf->devices[a->device]);
	const char *rest = a->plugs;

	if (a->device != b->device || a->level != b->level || !a->plugs != !b->plugs)
		return 0;
	if (!a->plugs)
		return 1;
	while (rest) {
		const char *plug = rest;
		size_t length = fence_plug_next(&rest, separator);

		if (fence_plugs_hold(b->plugs, NULL, separator, plug, length))
			return 1;
	}
	return 0;
}

int fence_leg_resolve(struct fence_parse *p, const struct fence_leg_ref *ref)
{
	struct fence_target *target = &p->conf->targets[ref->target];
	struct fence_leg *leg = &target->legs[ref->leg];
	long device = fence_conf_device(p->conf, ref->device);
	char problem[64 + HOSTLIST_NAME_MAX];
	int rc;

	if (device < 0) {
		for (size_t i = 0; i < p->conf->devices_count; i++) {
			if (!nearest_is_close(ref->device, p->conf->devices[i].name))
				continue;
			snprintf(problem, sizeof problem, "no such device, expected %s perhaps",
				 p->conf->devices[i].name);
			return fence_parse_fail_leg(p, ref, problem);
		}
		return fence_parse_fail_leg(p, ref,
					    "no such device, expected the name of a FENCE_DEVICE");
	}
	leg->device = (size_t)device;
	rc = fence_check_plugs(p, ref);
	for (size_t i = 0; i < ref->leg && rc == 0; i++)
		if (fence_legs_overlap(p->conf, leg, &target->legs[i]))
			rc = fence_parse_fail_leg(
				p, ref,
				"this device and plug is in the level already, expected once");
	return rc;
}

/* By level, and as written within a level. */
void fence_legs_sort(struct fence_target *target)
{
	for (size_t i = 1; i < target->legs_count; i++) {
		struct fence_leg leg = target->legs[i];
		size_t j = i;

		for (; j > 0 && target->legs[j - 1].level > leg.level; j--)
			target->legs[j] = target->legs[j - 1];
		target->legs[j] = leg;
	}
}
