/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * heir_io.h - would the next clusterd start? Caller: clusterd.c, before each restart.
 *
 * If it did not, nobody would renew the watchdog. So this one stays, raises an alarm, and asks again.
 */
#ifndef HOLDFAST_HEIR_IO_H
#define HOLDFAST_HEIR_IO_H

#include "cluster/daemon/clusterd.h"

/* Judges the files, and tries `program` in a child: it may be of another version, or lack a library. The answer is 0 until
 * that has ended well. Then `ask_again` is called. */
int heir_would_start(struct clusterd *daemon, const char *program, void (*ask_again)(void));

#endif
