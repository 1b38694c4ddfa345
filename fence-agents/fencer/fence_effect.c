/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fence_effect.c - what a level does to a machine; see fence_effect.h.
 */
#include "fence-agents/fencer/fence_effect.h"

#include <stdlib.h>
#include <string.h>

#include "fence-agents/fencer/agent_catalog.h"

static enum fence_effect device_effect(const struct fence_device *device)
{
	static const char *const classes[] = { "pdu", "ups", "blade", "lights-out", "testing" };
	enum fence_effect effect = FENCE_UNKNOWN_EFFECT;
	struct agent_info info;
	struct err err = { 0 };
	char *path;

	if (device->cuts_power)
		return FENCE_CUTS_POWER;
	path = agent_find(device->agent, &err);
	if (!path)
		return effect;
	agent_info_load(path, &info, &err);
	for (size_t i = 0; info.valid && i < sizeof classes / sizeof *classes; i++)
		if (strcmp(info.device_class, classes[i]) == 0)
			effect = FENCE_CUTS_POWER;
	if (info.valid && strcmp(info.device_class, "manual") == 0)
		effect = FENCE_ASKS_HUMAN;
	agent_info_clear(&info);
	free(path);
	return effect;
}

enum fence_effect fence_level_effect(const struct fence_conf *conf,
				     const struct fence_target *target, unsigned level)
{
	enum fence_effect worst = FENCE_CUTS_POWER;
	int found = 0;

	for (size_t i = 0; i < target->legs_count; i++) {
		enum fence_effect effect;

		if (target->legs[i].level != level)
			continue;
		effect = device_effect(&conf->devices[target->legs[i].device]);
		worst = effect > worst ? effect : worst;
		found = 1;
	}
	return found ? worst : FENCE_UNKNOWN_EFFECT;
}

size_t fence_target_keep_power(const struct fence_conf *conf, struct fence_target *target)
{
	int is_kept[FENCE_LEVEL_MAX + 1] = { 0 };
	size_t count = 0;

	for (unsigned level = 1; level <= FENCE_LEVEL_MAX; level++)
		is_kept[level] = fence_level_effect(conf, target, level) != FENCE_UNKNOWN_EFFECT;
	for (size_t i = 0; i < target->legs_count; i++) {
		if (is_kept[target->legs[i].level])
			target->legs[count++] = target->legs[i];
		else
			free(target->legs[i].plugs);
	}
	target->legs_count = count;
	return count;
}
