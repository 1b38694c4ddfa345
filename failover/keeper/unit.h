/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * unit.h - what the files of the driver of systemd units share. Callers: those; agent_io.c; probe_io.c; stray_io.c.
 *
 * A unit is named as in the package's file. Unless told otherwise, functions return 0 or an rc with `err`.
 */
#ifndef HOLDFAST_KEEPER_UNIT_H
#define HOLDFAST_KEEPER_UNIT_H

#include <jansson.h>

#include "failover/keeper/resource.h"

enum { SHOWN_BYTES = 32768 };

/* The end of the pattern that stands for the services of a socket's connections. */
#define CONNECTIONS "@[0-9]*.service"

#define OUT_OF_TURN "--job-mode=ignore-dependencies"

/* ---- unit_name_io.c: a unit without its parts ---- */

/* Of what `systemctl show` says with this option. It may tell of many units, for a pattern. S1: what was cut off may be active. */
#define IN_USE "--property=ActiveState,ControlGroup,Job"
int unit_is_down(const char *shown);   /* all of them */
int unit_is_active(const char *shown); /* any */
int unit_is_in_use(const char *shown); /* any is not down, has processes, or waits to start */

int systemd_is_shutting_down(void);

/* RC_BUSY: it is active, has processes, or waits to start. */
int unit_name_probe(const char *name, struct err *err);

/* Before the stops of a unit and its parts: its unit_halt_timeout. */
void unit_name_stop_begin(uint32_t ms);

/* 0: it is inactive, and its processes are gone. */
int unit_name_stop(const char *name, struct err *err);

/* A stop should follow in this process. */
int unit_name_kill(const char *name, struct err *err);

/* The same after that, for a unit that comes later in the package. It spares one whose ExecStop= may be under way. */
int unit_name_later_kill(const char *name, struct err *err);

/* ---- unit_stray_io.c: a unit with its triggers, as far as no package runs them. NULL passes, and so does all without systemd. ---- */

/* RC_BUSY: one of them is in use. RC_UNSUPPORTED: systemd does not tell. */
int unit_stray_probe(const char *name, struct err *err);

/* End those that are in use, and wait for the parts that stop with them. It fails with STOP_UNCONFIRMED.
 * Only the deadline of the call ends that wait, and a stop that times out may cost the node. */
int unit_stray_stop(const char *name, struct err *err);

/* It waits for none of them. A stop must follow. */
void unit_stray_kill(const char *name);

/* ---- unit_show_io.c ---- */

/* `out` has SHOWN_BYTES - 1, or is NULL for the log. */
int systemctl(const char *verb, const char *option, const char *name, char *out, struct err *err);

/* What `systemctl show` says with this option. Each line of `shown` has a newline before it too. */
int unit_properties_show(const char *name, const char *option, char shown[SHOWN_BYTES],
			 struct err *err);

/* The same for its states, and for who would start it. */
int unit_show(const char *name, char shown[SHOWN_BYTES], struct err *err);

/* What a socket, a timer or a path may have started, as a line "Triggers=". Connections come and go, so a pattern stands for
 * their services. */
int unit_triggered_show(const char *name, char shown[SHOWN_BYTES], struct err *err);

/* A socket, a timer or a path. */
int unit_is_trigger(const char *name);

/* Add its parts as keys: its triggers, what it may have started as a trigger, what systemd stops with it, and so on.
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

/* ---- unit_parts_io.c ---- */

/* The place of a unit in the package; NULL: it does not name it. */
const struct resource *unit_named(const struct keeper *keeper, const char *name);

/* Behind the last resource. */
const struct resource *resources_end(const struct keeper *keeper);

/* Add its parts to `parts`. A unit that the package names has a stop of its own, which also ends its parts. */
int parts_list(const struct keeper *keeper, const struct resource *unit, json_t *parts,
	       struct err *err);

/* S11: systemd forgets a timer as soon as that has stopped, and with it the job that still runs. So parts are noted until a
 * stop has succeeded. `parts` gets all that are noted. It fails only if the note cannot be read (S1): a stop lists again. */
int parts_note(const struct keeper *keeper, const struct resource *unit, json_t *parts,
	       struct err *err);

/* After a start. A unit may pull in parts of an earlier one, so the last one looks at all. */
void parts_learn(const struct keeper *keeper, const struct resource *unit);

/* After a stop that has succeeded. */
void parts_forget(const struct keeper *keeper, const struct resource *unit);

/* ---- unit_script_io.c ---- */

/* RC_CONFIG: a shell script in its ExecStart= starts processes outside the unit, and nothing else
 * in the package would end them. */
int unit_scripts_check(const struct keeper *keeper, const char *name, struct err *err);

/* ---- unit_rules_io.c ---- */

/* It only asks. RC_CONFIG: the unit is refused. */
int unit_validate(const struct keeper *keeper, const struct resource *unit, struct err *err);

/* S11: RC_CONFIG if only its own filter could keep it from io_uring, and it has none. Call it when the lock is held.
 * The keeper adds no filter: systemd would then take setuid from a unit with User=. */
int unit_rings_check(const struct keeper *keeper, const struct resource *unit, struct err *err);

/* RC_CONFIG: the boot pulls it in. Without systemd it passes. */
int unit_boot_check(const char *name, struct err *err);

/* ---- unit_undo_io.c ---- */

/* Does its start do what only its stop commands undo? 1 or 0. RC_CONFIG if it does, but could not be stopped in order. */
int undo_is_needed(const char *name, struct err *err);

/* Have systemd keep the mark of such a unit, and of no other. Mark it if it is active, or has run unwatched.
 * That may reload systemd. */
int undo_watch(const struct keeper *keeper, const char *name, int has_run, struct err *err);

/* Does its mark show a whole start, with no ExecStop= since? */
int undo_knows_start(const char *name);

/* Of a unit that is down. NOT_UNDONE: what its start has done may still be there. */
int undo_check(const char *name, struct err *err);
void undo_forget(const char *name);

#endif
