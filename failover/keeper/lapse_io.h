/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lapse_io.h - was a floating address missing during a call? Caller: loop_io.c.
 */
#ifndef HOLDFAST_KEEPER_LAPSE_IO_H
#define HOLDFAST_KEEPER_LAPSE_IO_H

#include "failover/keeper/keeper.h"

/* The item has a new call. */
void lapse_forget(unsigned item);

/* Before that call begins: must it wait for an address to return? */
bool lapse_holds_up(const struct keeper *keeper, const struct keeper_core *core, unsigned item);

/* Only agents and units get LAPSE_IN_CALL, because only their calls can be made again. */
enum keep_lapse lapse_look(const struct keeper *keeper, const struct keeper_core *core,
			   unsigned item);

#endif
