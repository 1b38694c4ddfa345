/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * package_remove.c - `holdfast package remove`: make the cluster forget packages that are stopped.
 */
#include "cli/package/cmd_package.h"

const struct option_row package_remove_options[] = {
	{ .rows = options_yes },
	{ .rows = change_options },
	{ 0 },
};

static int remove_all(struct admin *admin)
{
	return change_each(admin, change_delete);
}

int package_remove_run(struct cli *cli)
{
	return change_run(cli, remove_all);
}
