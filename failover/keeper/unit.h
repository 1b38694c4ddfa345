/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * unit.h - what the files of the driver of systemd units share. Callers: those; agent_io.c.
 *
 * A unit is named as in the package's file. Unless told otherwise, functions return 0 or an rc with `err`.
 */
#ifndef HOLDFAST_KEEPER_UNIT_H
#define HOLDFAST_KEEPER_UNIT_H

#include <jansson.h>

#include "base/err.h"

enum { SHOWN_BYTES = 32768 };

/* ---- unit_show_io.c ---- */

/* `out` has SHOWN_BYTES - 1, or is NULL for the log. */
int systemctl(const char *verb, const char *option, const char *name, char *out, struct err *err);

/* What `systemctl show` says with this option. Each line of `shown` has a newline before it too. */
int unit_properties_show(const char *name, const char *option, char shown[SHOWN_BYTES],
			 struct err *err);

/* The same for its states, and for who would start it. */
int unit_show(const char *name, char shown[SHOWN_BYTES], struct err *err);

/* "Triggers=" comes apart from the rest, for a socket lists each of its connections there. */
int unit_triggers_show(const char *name, char shown[SHOWN_BYTES], struct err *err);

/* Add the units that this one may have started as a trigger, those that systemd stops with it, and so on, as keys.
 * A key that is there already is not followed. A key may be a pattern. RC_CONFIG: there are more than were added. */
int unit_parts_add(const char *whole, json_t *parts, struct err *err);

/* The units that a line of `shown` names. */
struct names {
	char text[SHOWN_BYTES], *rest;
};

/* Each returns NULL at the end. `key`: "\nWants=". */
const char *unit_names_first(struct names *names, const char *shown, const char *key);
const char *unit_names_next(struct names *names);

#define FOR_EACH_NAME(name, names, shown, key)                                                     \
	for (const char *name = unit_names_first(names, shown, key); name;                         \
	     name = unit_names_next(names))

/* ---- unit_undo_io.c ---- */

/* Does its start do what only its ExecStop= undoes? 1 or 0. RC_CONFIG if it does, but could not be stopped in order. */
int undo_is_needed(const char *name, struct err *err);

/* Have systemd keep the mark of such a unit, and of no other. Mark it if it is active. That may reload systemd. */
int undo_watch(const char *name, struct err *err);

/* Is it marked? For a unit that is down, this means that its start has not been undone. */
int undo_is_owed(const char *name);
void undo_forget(const char *name);

#endif
