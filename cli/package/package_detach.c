/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * package_detach.c - `holdfast package detach`: halt nodes, by default this one, and leave their packages running.
 */
#include "cli/cm/halt.h"
#include "cli/package/cmd_package.h"

static int detach(struct admin *admin)
{
	nodes_t nodes;

	if (admin_look(admin) || admin_choose_args(admin, node_bit(admin->self), &nodes))
		return admin->err.rc;
	halt_detaches = 1;
	return halt_nodes(admin, nodes, 0);
}

int package_detach_run(struct cli *cli)
{
	return admin_run(cli, detach);
}
