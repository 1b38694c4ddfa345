/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * call_parts.h - what call_io.c and call_stop_io.c share. All of it runs in the process of a call.
 */
#ifndef HOLDFAST_CALL_PARTS_H
#define HOLDFAST_CALL_PARTS_H

#include "failover/keeper/call_io.h"

/* The call of this process. The core is the copy that fork() has made. */
struct call {
	const struct keeper *keeper;
	const struct keeper_core *core;
	unsigned item;
	enum keep_call kind;
	const struct keep_item *state;
	const struct keep_traits *traits;
	const struct resource *resource; /* nullptr for item 0 */
	const struct resource_driver *driver;
};

/* Does the driver run a script or an agent, which may leave daemons in the control group? */
static inline bool call_runs_script(const struct call *call)
{
	return call->driver == &script_driver || call->driver == &agent_driver;
}

/* ---- call_io.c ---- */

/* Choose the control group and set the environment for the driver. */
int call_prepare(const struct call *call, struct err *err);

/* The outcomes for a failure of call_prepare(), and for a return code of the driver. */
enum keep_outcome call_unprepared(const struct call *call, int rc);
enum keep_outcome call_outcome(const struct call *call, int rc);

/* ---- call_stop_io.c ---- */

/* CALL_STOP, CALL_KILL and CALL_CLEAR of a resource. */
enum keep_outcome call_stop(const struct call *call, struct err *err);
enum keep_outcome call_drain(const struct call *call, struct err *err);

/* The call of item 0, at the end of a halt. */
enum keep_outcome call_clear_package(const struct call *call, struct err *err);

#endif
