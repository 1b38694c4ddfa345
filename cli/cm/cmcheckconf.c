/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cmcheckconf.c - check a cluster file, and show how long a takeover needs.
 */
#include "cli/cluster/setup.h"
#include "cli/cm/check.h"
#include "cli/cm/commands.h"

static struct check check = { .shows_chain = 1 };

static const struct option_row options[] = {
	{ "file", 'C', "FILE", "the cluster file; default: the one in force", .text = &check.path },
	{ "quick", 'k', NULL, "the file alone, on any machine", .choice = &check.is_quick,
	  .least = 1 },
	{ "full", 'K', NULL,
	  "also this node's addresses, new lock disks, and the cluster (default)",
	  .choice = &check.is_quick },
	{ .rows = setup_node_options },
	{ .rows = cm_verbose_options },
	{ .rows = options_output },
	{ 0 },
};

static int verify(struct admin *admin)
{
	if (check_run(admin, &check))
		return admin->err.rc;
	admin_say(admin, "done", "cmcheckconf: Verification completed. No errors found.");
	return 0;
}

static int run(struct cli *cli)
{
	return admin_run(cli, verify);
}

const struct command cmcheckconf = {
	.name = "cmcheckconf",
	.args = "",
	.summary = "check a cluster file, and show how long a takeover needs",
	.options = options,
	.run = run,
	CM_EXITS,
};
