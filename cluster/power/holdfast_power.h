/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * holdfast_power.h - the exit status of holdfast-power. Callers: that program, and clusterd, which runs it.
 */
#ifndef HOLDFAST_POWER_PROGRAM_H
#define HOLDFAST_POWER_PROGRAM_H

/* Bits. 0: it is proven, nothing is under way, and the machine must not be switched on. */
enum {
	POWER_EXIT_UNPROVEN = 1,
	POWER_EXIT_MAY_YET_CUT = 2, /* a device may still carry out an "off" */
	POWER_EXIT_TURNED_OFF = 4,  /* proven, and the machine was on until our command */
};

#endif
