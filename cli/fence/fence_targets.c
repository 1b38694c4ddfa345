/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fence_targets.c - from the words of the command line to targets of the cluster file; see fence.h.
 *
 * All or nothing: one unknown name, and no target is touched.
 */
#include <stdlib.h>
#include <string.h>

#include "base/hostlist.h"
#include "base/nearest.h"
#include "cli/common/completion.h"
#include "cli/common/options.h"
#include "cli/fence/fence.h"
#include "host/cluster_file.h"

enum { SUGGESTIONS_MAX = 5, UNKNOWNS_TOLD = 3 };

/* Say that a name is no target, and which ones it may have meant. */
static void target_unknown(const struct fence_run *run, const char *name)
{
	char near[512] = "";
	size_t used = 0, found = 0;

	for (size_t i = 0; i < run->conf->targets_count && found < SUGGESTIONS_MAX; i++) {
		const char *candidate = run->conf->targets[i].name;

		if (!nearest_is_close(name, candidate) ||
		    used + strlen(candidate) + 3 > sizeof near)
			continue;
		used += (size_t)snprintf(near + used, sizeof near - used, "%s%s",
					 found++ ? ", " : "", candidate);
	}
	if (found)
		cli_warn(run->cli, "no target \"%s\" in %s; did you mean %s?", name,
			 run->conf->path, near);
	else if (!run->conf->targets_count)
		cli_warn(run->cli,
			 "no target \"%s\" in %s: no machine there has a fence device; add a "
			 "FENCE_LEVEL",
			 name, run->conf->path);
	else
		cli_warn(run->cli, "no target \"%s\" in %s; see \"holdfast fence list\"", name,
			 run->conf->path);
}

static int targets_find(struct fence_run *run, const struct hostlist *names)
{
	size_t unknown = 0;

	for (const char *name = hostlist_first(names); name; name = hostlist_next(names, name)) {
		long target = fence_conf_target(run->conf, name);

		if (target >= 0)
			run->targets[run->targets_count++] = (size_t)target;
		else if (++unknown <= UNKNOWNS_TOLD)
			target_unknown(run, name);
	}
	if (unknown > UNKNOWNS_TOLD)
		cli_warn(run->cli, "%zu more of the names are unknown; see \"holdfast fence list\"",
			 unknown - UNKNOWNS_TOLD);
	return unknown ? CLI_EXIT_USAGE : 0;
}

int fence_names_expand(const struct cli *cli, struct hostlist *names, void **memory)
{
	struct hostlist_size size = { 0 };
	struct hostlist_fault fault;

	*memory = NULL;
	for (size_t i = 0; i < cli->args_count; i++)
		if (hostlist_measure(cli->args[i], &size, &fault))
			return cli_usage(cli, "target \"%s\", column %u: %s, expected %s",
					 cli->args[i], fault.column, fault.problem, fault.expected);
	*memory = malloc(hostlist_memory(&size));
	if (!*memory) {
		cli_warn(cli, "out of memory");
		return CLI_EXIT_NOT;
	}
	hostlist_init(names, *memory, &size);
	for (size_t i = 0; i < cli->args_count; i++)
		hostlist_add(names, cli->args[i]);
	return 0;
}

static int targets_select(struct fence_run *run)
{
	const struct cli *cli = run->cli;
	struct hostlist names;
	void *memory;
	int status;

	if (fence_given.all) {
		for (size_t i = 0; i < run->conf->targets_count; i++)
			run->targets[run->targets_count++] = i;
		if (run->targets_count > 0)
			return 0;
		cli_warn(cli,
			 "%s: no target in this file; add NODE_NAME and FENCE_LEVEL, in a cluster "
			 "by cmgetconf and cmapplyconf",
			 run->conf->path);
		return CLI_EXIT_USAGE;
	}
	status = fence_names_expand(cli, &names, &memory);
	if (status == 0)
		status = targets_find(run, &names);
	free(memory);
	return status;
}

/* An admin who has edited that file may believe that he tests his change. */
static void edit_warn(const struct cli *cli)
{
	struct stat edited, applied;
	char path[PATH_MAX];

	if (strcmp(cli->conf_path, cluster_file_path(path, CLUSTER_FILE_APPLIED)) == 0 &&
	    stat(path, &applied) == 0 && stat(CONF_PATH_DEFAULT, &edited) == 0 &&
	    edited.st_mtime > applied.st_mtime)
		cli_warn(cli, "warning: " CONF_PATH_DEFAULT
			      " has changed, but a node of a cluster does not read it; "
			      "use cmgetconf and cmapplyconf");
}

int fence_run_open(struct fence_run *run, const struct cli *cli)
{
	struct err err = { 0 };
	int status = 0;

	memset(run, 0, sizeof *run);
	run->cli = cli;
	output_init(&run->out, cli);
	if (fence_given.all && cli->args_count > 0)
		return cli_usage(cli, "--all and \"%s\": which of them?", cli->args[0]);
	if (!fence_given.all && cli->args_count == 0)
		return cli_usage(cli, "which target? Name some, or give --all");
	if (fence_conf_load(cli->conf_path, &run->conf, &err))
		return cli_fail_conf(cli, &err);
	edit_warn(cli);
	run->targets = calloc(run->conf->targets_count + 1, sizeof *run->targets);
	if (!run->targets) {
		cli_warn(cli, "out of memory");
		status = CLI_EXIT_NOT;
	} else {
		status = targets_select(run);
	}
	if (status)
		fence_run_close(run);
	return status;
}

void fence_run_close(struct fence_run *run)
{
	fence_conf_free(run->conf);
	free(run->targets);
	run->conf = NULL;
	run->targets = NULL;
	run->targets_count = 0;
}

void fence_targets_complete(const struct cli *cli)
{
	const char *comma = strrchr(cli->typed, ',');
	int before = comma ? (int)(comma + 1 - cli->typed) : 0;
	struct fence_conf *conf;
	struct err err = { 0 };
	char *word;

	if (fence_conf_load(cli->conf_path, &conf, &err))
		return;
	for (size_t i = 0; i < conf->targets_count; i++) {
		if (asprintf(&word, "%.*s%s", before, cli->typed, conf->targets[i].name) < 0)
			break;
		completion_offer(cli, word, NULL);
		free(word);
	}
	fence_conf_free(conf);
}
