/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fence_status.c - `holdfast fence status`: read the power state of targets.
 */
#include "cli/fence/fence.h"

int fence_status_run(struct cli *cli)
{
	return fence_operate(cli, FENCER_STATUS, fence_act);
}
