/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * unit.h - what the two files of the driver of systemd units share. Callers: unit_io.c, unit_undo_io.c.
 *
 * A unit is named as in the package's file. Unless told otherwise, functions return 0 or an rc with `err`.
 */
#ifndef HOLDFAST_KEEPER_UNIT_H
#define HOLDFAST_KEEPER_UNIT_H

#include "base/err.h"

enum { SHOWN_BYTES = 8192 };

/* ---- unit_io.c ---- */

/* What `systemctl show` says with this option. Each line of `shown` has a newline before it too. */
int unit_properties_show(const char *name, const char *option, char shown[SHOWN_BYTES],
			 struct err *err);

/* ---- unit_undo_io.c ---- */

/* Does its start do what only its ExecStop= undoes? 1 or 0. RC_CONFIG if it does, but could not be stopped in order. */
int undo_is_needed(const char *name, struct err *err);

/* Have systemd keep the mark of such a unit, and of no other. Mark it if it is active. That may reload systemd. */
int undo_watch(const char *name, struct err *err);

/* Is it marked? For a unit that is down, this means that its start has not been undone. */
int undo_is_owed(const char *name);
void undo_forget(const char *name);

#endif
