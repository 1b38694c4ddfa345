/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fence_off.c - `holdfast fence off`: cut the power of targets, and prove it.
 */
#include "cli/fence/fence.h"

int fence_off_run(struct cli *cli)
{
	return fence_operate(cli, FENCER_OFF, fence_act_cut);
}
