/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fence_reboot.c - `holdfast fence reboot`: cut the power, prove it, and turn it on again.
 */
#include "cli/fence/fence.h"

int fence_reboot_run(struct cli *cli)
{
	return fence_operate(cli, FENCER_REBOOT, fence_act_cut);
}
