/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cmrunserv.c - run a service of a package that is on this node.
 */
#include "cli/cm/commands.h"
#include "cli/cm/service.h"
#include "failover/package_wire.h"

static unsigned restarts = UINT_MAX;
static int is_unlimited;

static const struct option_row options[] = {
	{ "restarts", 'r', "N", "restart it up to N times; default: the package's setting",
	  .number = &restarts, .most = PACKAGE_INFINITY },
	{ "unlimited", 'R', NULL, "restart it without a limit", .flag = &is_unlimited },
	{ .rows = cm_change_options },
	{ 0 },
};

static int work(struct admin *admin)
{
	struct keeper_wish wish = { .is_to_run = 1,
				    .restarts = is_unlimited ? PACKAGE_INFINITY : (int)restarts };
	size_t length = 0;

	for (size_t i = 1; i < admin->cli->args_count; i++) {
		length += (size_t)snprintf(wish.command + length, sizeof wish.command - length,
					   "%s%s", i > 1 ? " " : "", admin->cli->args[i]);
		if (length >= sizeof wish.command)
			return ADMIN_FAIL(admin, RC_CONFIG, "put it into a script",
					  "the command is too long: at most %zu bytes",
					  sizeof wish.command - 1);
	}
	return service_wish(admin, admin->cli->args[0], &wish);
}

static int run(struct cli *cli)
{
	return cli->args_count ? admin_run(cli, work) : cli_usage(cli, "name a service");
}

const struct command cmrunserv = {
	.name = "cmrunserv",
	.args = "SERVICE [COMMAND]",
	.summary = "run a service of a package that is on this node",
	.options = options,
	.run = run,
	CM_EXITS,
};
