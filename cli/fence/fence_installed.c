/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fence_installed.c - does what the cluster file says of agents fit those that are installed? For the dry
 * run, `holdfast fence list` and cmcheckconf.
 */
#include <stdlib.h>
#include <string.h>

#include "cli/fence/fence.h"
#include "fence-agents/fencer/agent_catalog.h"
#include "fence-agents/fencer/agent_options.h"

size_t fence_agents_find(const struct cli *cli, const struct fence_conf *conf,
			 const unsigned char *asked, char **paths)
{
	size_t missing = 0;

	for (size_t i = 0; i < conf->devices_count; i++) {
		struct err err = { 0 };

		if (asked && !asked[i])
			continue;
		paths[i] = agent_find(conf->devices[i].agent, &err);
		if (paths[i])
			continue;
		cli_warn(cli, "%s:%u: device %s: %s%s%s", conf->path, conf->devices[i].line,
			 conf->devices[i].name, err.text, err.next[0] ? "; " : "", err.next);
		missing++;
	}
	return missing;
}

struct unknown {
	const struct cli *cli;
	size_t count;
};

static void option_warn(void *arg, const char *text)
{
	struct unknown *unknown = arg;

	cli_warn(unknown->cli, "warning: %s", text);
	unknown->count++;
}

size_t fence_options_check(const struct cli *cli, const struct fence_conf *conf, char *const *paths)
{
	struct unknown unknown = { .cli = cli };

	for (size_t i = 0; i < conf->devices_count; i++) {
		struct agent_info info;
		struct err err = { 0 };
		size_t first = 0;

		if (!paths[i])
			continue;
		while (!paths[first] || strcmp(paths[first], paths[i]) != 0)
			first++;
		if (first < i)
			continue; /* each agent's metadata is read once */
		agent_info_load(paths[i], &info, &err);
		for (size_t j = i; j < conf->devices_count; j++)
			if (paths[j] && strcmp(paths[j], paths[i]) == 0)
				agent_options_check(conf, j, &info, option_warn, &unknown);
		agent_info_clear(&info);
	}
	return unknown.count;
}
