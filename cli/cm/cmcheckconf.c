/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cmcheckconf.c - check a cluster file, and show how long a takeover needs.
 */
#include "cli/cluster/setup.h"
#include "cli/cm/check.h"
#include "cli/cm/commands.h"
#include "cli/package/files.h"

static struct check check = { .shows_chain = 1 };

static const struct option_row options[] = {
	{ "file", 'C', "FILE", "the cluster file; default: the one in force", .text = &check.path },
	{ .rows = files_options },
	{ "quick", 'k', NULL, "check only the file; works on any machine",
	  .choice = &check.is_quick, .least = 1 },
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
	if (files_read(admin) || ((check.path || !files.count) && check_run(admin, &check)))
		return admin->err.rc;
	files.next_conf = check.path ? &check.draft.conf : nullptr;
	if (check.path || !check.is_quick)
		files_advise(admin, files.next_conf);
	if (files.count && check.path && !draft_is_applied()) {
		if (files_check_alone(admin, &check.draft.conf))
			return admin->err.rc;
	} else if (files.count && !check.is_quick && files_check(admin)) {
		return admin->err.rc;
	}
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
	.summary = "check files of the cluster and of packages, and show how long a takeover needs",
	.options = options,
	.run = run,
	CM_EXITS,
};
