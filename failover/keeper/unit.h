/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * unit.h - what the files of the systemd unit driver share. Callers: those files, and the probe.
 *
 * A unit's name without a suffix means a service. `properties` come from systemd_query().
 * Functions that return an int return 0 or an rc.
 */
#ifndef HOLDFAST_KEEPER_UNIT_H
#define HOLDFAST_KEEPER_UNIT_H

#include "failover/keeper/resource.h"
#include "failover/keeper/systemd_io.h"

static inline const struct resource *resources_end(const struct keeper *keeper)
{
	return keeper->package->resources + keeper->package->resources_count;
}

/* ---- unit_stop_io.c: one unit ---- */

/* True if the unit is inactive or failed, and has no job. It may still have processes. */
bool unit_is_down(const json_t *properties);

/* RC_BUSY: the unit is not down, or has processes. Without systemd it returns 0. */
int unit_name_probe(const char *name, struct err *err);

/* 0: the unit is down and its control group is empty. NOT_UNDONE: the same, but its stop commands
 * have not succeeded. The unit waits for the stops of dependent units for half of `limit_ms`, and
 * processes that it leaves are killed after three quarters. */
int unit_name_stop(const char *name, int64_t limit_ms, struct err *err);

/* For the unit of an agent's server, if no package runs it. `name` may be nullptr. */
int unit_stray_probe(const char *name, struct err *err);
int unit_stray_stop(const char *name, struct err *err);
void unit_stray_kill(const char *name);

/* ---- unit_related_io.c ---- */

/* True if the package has a resource for the unit with this full name. */
bool package_names_unit(const struct package *package, const char *id);

/* Append to the JSON array `names` the units that stop together with `name`: the sockets, timers
 * and paths that trigger it, what it triggers, and its members (PartOf=). Units that are in the
 * array already, or are resources of the package, are left out. */
int unit_related_add(const struct package *package, const char *name, json_t *names,
		     struct err *err);

/* ---- unit_rules_io.c: RC_CONFIG means that the unit is refused ---- */

/* The rules for each start. */
int unit_start_check(const struct keeper *keeper, const struct resource *unit, struct err *err);

/* For add and apply: those rules, and the ones for start scripts and related units. A package that
 * has been applied must not lose its start to a guess about the text of a script. */
int unit_validate(const struct keeper *keeper, const struct resource *unit, struct err *err);

/* Refuses a unit that is enabled, or has an enabled trigger. Without systemd it returns 0. */
int unit_boot_check(const char *name, struct err *err);

/* Refuses a service that could write to an unreserved raw disk by io_uring, whose writes can
 * outlive it (S11). The package's lock must be held. */
int unit_io_uring_check(const struct keeper *keeper, const char *name, struct err *err);

/* ---- unit_command_io.c ---- */

/* RC_CONFIG: a start command, or a shell script that it names, moves processes out of the unit. */
int unit_commands_check(const json_t *properties, struct err *err);
int unit_scripts_check(const struct package *package, const json_t *properties, struct err *err);

#endif
