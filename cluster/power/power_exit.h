/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * power_exit.h - the exit status of holdfast-power, beside 0 for proven and 1 for failed.
 *
 * Callers: holdfast_power.c, and cluster/daemon/power_io.c, which runs it.
 */
#ifndef HOLDFAST_POWER_EXIT_H
#define HOLDFAST_POWER_EXIT_H

enum { POWER_EXIT_HEARSAY = 10 }; /* see fencer_is_hearsay() */

#endif
