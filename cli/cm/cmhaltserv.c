/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * cmhaltserv.c - halt one service; its package goes on.
 */
#include "cli/cm/commands.h"
#include "cli/cm/service.h"

static int work(struct admin *admin)
{
	return service_wish(admin, admin->cli->args[0], &(struct keeper_wish){ 0 });
}

static int run(struct cli *cli)
{
	return cli->args_count == 1 ? admin_run(cli, work) : cli_usage(cli, "name one service");
}

const struct command cmhaltserv = {
	.name = "cmhaltserv",
	.args = "SERVICE",
	.summary = "halt one service; its package goes on",
	.options = cm_change_options,
	.run = run,
	CM_EXITS,
};
