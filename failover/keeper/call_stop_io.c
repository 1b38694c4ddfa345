/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * call_stop_io.c - the calls that end a resource. Caller: call_io.c.
 *
 * S11: a stop is done only when the driver has succeeded and the resource's control groups are
 * empty. No wait here has a timeout of its own, because the keeper kills a call at its deadline.
 */
#include <signal.h>

#include "failover/client/added_io.h"
#include "failover/keeper/agent.h"
#include "failover/keeper/call_parts.h"
#include "failover/keeper/orphans_io.h"
#include "failover/keeper/thaw_io.h"
#include "host/clock.h"

/* Kill the processes in both control groups of the item, and wait for their end. */
static void processes_kill(const struct keeper *keeper, unsigned item)
{
	char group[GROUP_NAME_BYTES];

	for (int is_inside = 1; is_inside >= 0; is_inside--) {
		group_derive(keeper->group, item, is_inside, group);
		program_await_end(group, true, MONO_NEVER);
		group_remove(group);
	}
}

/* A process that writes to a frozen file system of the package cannot end. A backup may soon thaw
 * it itself, so an orderly stop waits for that during half of its time. The user of one mount may
 * hang on another, so a slow unmount thaws them all. */
static void mounts_thaw(const struct call *call)
{
	enum { KILLED_MS = 300, UNMOUNT_MS = 1000 };
	const bool is_orderly = call->kind == CALL_STOP || call->kind == CALL_DRAIN;
	const mono_t now = clock_now();

	thaw_resource(call->keeper, call->resource);
	if (call->traits->is_program)
		thaw_package_from(call->keeper,
				  mono_add_ms(now, is_orderly ? call_left_ms() / 2 : KILLED_MS));
	else if (call->resource->kind == RESOURCE_FILE_SYSTEM)
		thaw_package_from(call->keeper, mono_add_ms(now, UNMOUNT_MS));
}

/* ---- the drain: many stops only send a signal, and the daemon saves its data afterwards ---- */

/* The admin may have started the agent's daemon by hand, where only its monitor sees it. */
static bool may_run_outside(const struct call *call)
{
	return call->resource->kind == RESOURCE_AGENT && call->state->is_unconfirmed &&
	       call->state->has_daemon;
}

/* `rc` is the result of an orderly stop. */
static bool needs_drain(const struct call *call, int rc)
{
	char group[GROUP_NAME_BYTES];

	if (!call_runs_script(call) || (rc && rc != STOP_STILL_SEEN) || call->state->must_drain)
		return false;
	group_derive(call->keeper->group, call->item, true, group);
	if (!group_looks_empty(group))
		keeper_say("%s: its stop has left processes; let it wait for their end",
			   call->resource->name);
	else if (rc == 0 && !(may_run_outside(call) && call->resource->agent.is_stop_trusted))
		return false;
	return keep_may_drain(call->core);
}

/* A signal may hurry a daemon, or upset the order in which it stops its children. So the processes
 * first get time to end by themselves, and only then SIGTERM. */
enum keep_outcome call_drain(const struct call *call, struct err *err)
{
	enum { QUIET_MS = 2000, QUIET_AFTER_FAILURE_MS = 100 };
	const struct keeper_core *core = call->core;
	const bool is_planned = core->run.phase == COPY_HALTING && !core->run.failure;
	const mono_t half = mono_add_ms(core->now, mono_left_ms(core->now, call->state->until) / 2);
	char group[GROUP_NAME_BYTES];
	mono_t quiet_until;

	mounts_thaw(call);
	group_derive(call->keeper->group, call->item, true, group);
	if (call_prepare(call, err) == 0 && (!call->state->has_stopped || may_run_outside(call)))
		agent_end_await(call->keeper, call->resource,
				group_looks_empty(group) ? MONO_NEVER : half);
	quiet_until = mono_add_ms(clock_now(), is_planned ? QUIET_MS : QUIET_AFTER_FAILURE_MS);
	if (program_await_end(group, false, mono_min(half, quiet_until)))
		return OUTCOME_DONE;
	keeper_say("%s: its processes get SIGTERM, and SIGKILL if this drain is cut short",
		   call->resource->name);
	group_signal(group, SIGTERM);
	group_signal(group, SIGCONT);
	program_await_end(group, false, MONO_NEVER);
	return OUTCOME_DONE;
}

/* ---- the stop ---- */

static enum keep_outcome orderly_stop(const struct call *call, struct err *err)
{
	/* After a drain, a stop that has succeeded is not run again. */
	const int rc = call->state->has_stopped
			       ? 0
			       : call->driver->stop(call->keeper, call->resource, err);

	if (needs_drain(call, rc))
		return rc ? OUTCOME_ENDING : OUTCOME_LINGERS;
	return call_outcome(call, rc);
}

/* The processes are dead, but the resource may have more to undo. */
static enum keep_outcome forced_stop(const struct call *call, struct err *err)
{
	int rc;

	if (call->driver->kill)
		call->driver->kill(call->keeper, call->resource, err);
	rc = call->driver->stop(call->keeper, call->resource, err);
	/* S11: the daemon may have escaped, so it must not start elsewhere. It may also be another
	 * process of the same name, which must not cost the node. So the stop counts as unclean. */
	if (rc == STOP_STILL_SEEN)
		err_set(err, RC_STATE,
			"look for a process of that name outside the package before you start it "
			"again",
			"its status says that it runs, though none of its processes is left");
	if (rc == STOP_STILL_SEEN || rc == STOP_UNCONFIRMED)
		return OUTCOME_NOT_UNDONE;
	return call_outcome(call, rc);
}

enum keep_outcome call_stop(const struct call *call, struct err *err)
{
	enum keep_outcome outcome;
	int rc;

	mounts_thaw(call);
	if (call->kind != CALL_STOP || call->state->must_kill_first)
		processes_kill(call->keeper, call->item);
	if (call->kind == CALL_CLEAR)
		return OUTCOME_DONE;
	rc = call_prepare(call, err);
	if (rc)
		return call_unprepared(call, rc);
	outcome = call->kind == CALL_STOP ? orderly_stop(call, err) : forced_stop(call, err);
	if (outcome == OUTCOME_DONE)
		processes_kill(call->keeper, call->item);
	return outcome;
}

/* S5: a killed process may never end, and then the keeper only takes the disks away. So the
 * addresses of cmmodnet are removed before the wait for the processes, and again after it. */
enum keep_outcome call_clear_package(const struct call *call, struct err *err)
{
	const struct keeper *keeper = call->keeper;

	added_remove(keeper->package->name, &(struct err){});
	for (unsigned i = 1; i <= call->core->count; i++)
		processes_kill(keeper, i);
	program_await_end(keeper->group, true, MONO_NEVER);
	orphans_reset(call->keeper, keep_may_drain(call->core));
	crash_records_drop(call->core);
	return added_remove(keeper->package->name, err) ? OUTCOME_FAILED : OUTCOME_DONE;
}
