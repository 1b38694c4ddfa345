/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * systemd_io.h - queries and jobs for one systemd unit, over sd-bus (org.freedesktop.systemd1(5)).
 *
 * Callers: the unit driver. A unit's name without a suffix means a service. Each function waits
 * while systemd re-executes itself. Those that return an int return 0 or an rc.
 */
#ifndef HOLDFAST_KEEPER_SYSTEMD_IO_H
#define HOLDFAST_KEEPER_SYSTEMD_IO_H

#include <jansson.h>
#include <stdint.h>

#include "base/err.h"
#include "base/mono.h"

/* True if this machine was booted with systemd. */
bool systemd_is_present(void);
bool systemd_is_shutting_down(void);

/* All properties of the unit as a new JSON object, or nullptr. D-Bus structures become arrays. */
json_t *systemd_query(const char *unit, struct err *err);

/* A text property, or "" if the unit has none of that name. */
const char *property_text(const json_t *properties, const char *name);
bool property_is(const json_t *properties, const char *name, const char *value);

/* Members of each command in a property such as ExecStart. */
enum exec_member { EXEC_PATH = 0, EXEC_ARGV = 1, EXEC_CODE = 8, EXEC_STATUS = 9 };

enum job_order {
	JOB_IN_ORDER,	 /* with the unit's dependencies, as systemctl does */
	JOB_IMMEDIATELY, /* for this unit alone, and without waiting for other jobs */
};

/* Queue a job, and wait until it has ended, with whatever result. RC_TIMEOUT: the job is still
 * queued or running at `until`. */
int systemd_start(const char *unit, enum job_order order, mono_t until, struct err *err);
int systemd_stop(const char *unit, enum job_order order, mono_t until, struct err *err);

/* Send the signal to all processes of the unit, if it has any. */
void systemd_kill(const char *unit, int signal);

/* Clear the state "failed", and the counter of systemd's start limit. */
void systemd_reset_failed(const char *unit);

#endif
