/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cmd_agent.c - `holdfast agent`: the table of its subcommands.
 */
#include "cli/agent/cmd_agent.h"

#include "cli/common/completion.h"
#include "fence-agents/fencer/agent_catalog.h"

static void agents_complete(const struct cli *cli)
{
	struct agent_catalog *catalog;
	struct err err;

	completion_files(cli);
	if (cli->args_count > 0 || agent_catalog_names(&catalog, &err))
		return;
	for (size_t i = 0; i < catalog->agents_count; i++)
		completion_offer(cli, catalog->agents[i].name, NULL);
	agent_catalog_free(catalog);
}

const struct command agent_commands[] = {
	{ .name = "new",
	  .args = "NAME",
	  .summary = "write the skeleton of a fence agent, which builds and conforms as it is",
	  .details =
		  "NAME is fence_acme or acme. The skeleton controls a simulated device in a "
		  "file.\n"
		  "Replace that part step by step, and test each step with holdfast agent conform.",
	  .options = agent_new_options,
	  .run = agent_new_command },
	{ .name = "conform",
	  .args = "AGENT [-- KEY=VALUE...]",
	  .summary = "test any fence agent against the agent interface",
	  .details =
		  "AGENT is a path or the name of an installed agent; KEY=VALUE are the options "
		  "of one\ndevice and one plug, as on the agent's stdin. Without them only "
		  "metadata and input\nare checked. --timeout bounds each run of the "
		  "agent. Each result is shown as soon as it is known.\nPasswords belong in "
		  "--options-file: a command line can be read by others, and is kept by\nshells; "
		  "this command wipes its own as soon as it starts.",
	  .options = agent_conform_options,
	  .complete = agents_complete,
	  .run = agent_conform_command },
	{ .name = NULL },
};
