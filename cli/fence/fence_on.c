/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fence_on.c - `holdfast fence on`: turn targets on, and prove it.
 */
#include "cli/fence/fence.h"

int fence_on_run(struct cli *cli)
{
	return fence_operate(cli, FENCER_ON, fence_act);
}
