/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cmgetconf.c - write out the cluster file that is in force.
 */
#include "cli/cluster/draft.h"
#include "cli/cm/commands.h"
#include "cli/package/packages.h"

static unsigned level;
static int ignored;
static const char *package;

static const struct option_row options[] = {
	{ .rows = cm_cluster_options },
	{ "package", 'p', "PACKAGE", "the file of this package instead", .text = &package },
	{ "verbose", 'v', "LEVEL", "has no effect: the file comes as it was applied",
	  .number = &level, .most = 2 },
	{ "full", 'K', NULL, "the same", .flag = &ignored },
	{ 0 },
};

static int get(struct admin *admin)
{
	static struct cluster_file draft;

	if (draft_fetch(admin, &draft, cm_given.cluster))
		return admin->err.rc;
	if (package) {
		json_t *text = package_config(admin, package);

		if (!text)
			return admin->err.rc;
		draft.bytes = 0;
		draft_add(&draft, "%s", json_string_value(text));
		json_decref(text);
	}
	if (!package && !draft.self)
		draft_add(&draft,
			  "# Only root gets FENCE_OPTION and comments. Do not apply this copy.\n");
	return draft_write(admin, &draft, admin->cli->args_count ? admin->cli->args[0] : NULL);
}

static int run(struct cli *cli)
{
	if (cli->args_count > 1)
		return cli_usage(cli, "name one file");
	return admin_run(cli, get);
}

const struct command cmgetconf = {
	.name = "cmgetconf",
	.args = "[FILE]",
	.summary = "write out the cluster file that is in force",
	.options = options,
	.run = run,
	CM_EXITS,
};
