/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * package_maintain.c - `holdfast package maintain`: let nothing restart or move packages while you work on them.
 */
#include "cli/package/cmd_package.h"

static int is_off;

const struct option_row package_maintain_options[] = {
	{ "off", 0, NULL, "end maintenance mode", .flag = &is_off },
	{ .rows = change_options },
	{ 0 },
};

static int maintain_one(struct admin *admin, const char *name)
{
	return change_maintenance(admin, name, !is_off);
}

static int maintain(struct admin *admin)
{
	return change_each(admin, maintain_one);
}

int package_maintain_run(struct cli *cli)
{
	return change_run(cli, maintain);
}
