/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * agent_io.c - the driver of resource agents; see agent.h and resource.h.
 *
 * S1: a start, promotion or demotion counts only if the agent's monitor confirms it. A stop counts
 * only if the monitor answers and does not contradict it. The caller kills what is left.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "failover/client/permit_io.h"
#include "failover/keeper/agent.h"
#include "failover/keeper/mount_tools_io.h"
#include "failover/keeper/storage.h"
#include "failover/keeper/unit.h"
#include "failover/package_names_wire.h"
#include "host/clock.h"

constexpr uint32_t SETTLE_FIRST_MS = 50;
constexpr uint32_t SETTLE_MAX_MS = 1600;
constexpr uint32_t END_POLL_MS = 500;

static bool has_settled(enum agent_state state, bool wants_running)
{
	return state != STATE_FAILED &&
	       (wants_running ? !agent_state_is_down(state) : state != STATE_RUNNING);
}

/* A start often returns a moment before its daemon is there, and a stop before the daemon is gone.
 * The call has the time of two monitors for this, so no monitor begins after the time of one. */
static enum agent_state monitor_settled(struct agent *agent, bool wants_running, struct err *err)
{
	const struct resource *resource = agent->resource;
	const uint32_t interval_ms = wants_running ? resource->monitor_every_ms : 0;
	const mono_t until = mono_add_ms(clock_now(), MAX(resource->monitor_ms, 2 * SETTLE_MAX_MS));
	enum agent_state state = agent_monitor(agent, interval_ms, err);

	for (uint32_t ms = SETTLE_FIRST_MS; ms <= SETTLE_MAX_MS; ms *= 2) {
		if (has_settled(state, wants_running) || mono_reached(clock_now(), until))
			break;
		clock_sleep_until(mono_min(until, mono_add_ms(clock_now(), ms)));
		state = agent_monitor(agent, interval_ms, err);
	}
	return state;
}

/* The result of a start, promotion or demotion that has not exited with 0. */
static int action_failure(int status)
{
	return status > 128 && status < 128 + NSIG ? CHANGE_KILLED : RC_STATE;
}

/* holdfast-crm writes to this file when it reaches no daemon. Many agents fail if they cannot set
 * an attribute, and a restart of our daemons must not cost their packages. */
static int unreached_file = -1;

static void unreached_watch(void)
{
	unreached_file = memfd_create("unreached", MFD_CLOEXEC);
	if (unreached_file >= 0)
		environment_set("HOLDFAST_UNREACHED", "/proc/%d/fd/%d", (int)getpid(),
				unreached_file);
}

static bool was_unreached(void)
{
	return unreached_file >= 0 && lseek(unreached_file, 0, SEEK_END) > 0;
}

/* ---- stop ---- */

/* S1: after a failed stop, only a clear "not running" counts. */
static int failed_stop_judge(struct agent *agent, struct err *err)
{
	const enum agent_state state = agent_monitor(agent, 0, &(struct err){});

	if (state == STATE_STOPPED)
		return 0;
	/* Many init scripts take any process with the daemon's name for the daemon. */
	if (state == STATE_RUNNING && agent->is_init_script)
		return STOP_STILL_SEEN;
	if (state == STATE_DEAD)
		return err_set(
			err, STOP_UNCONFIRMED,
			"see its log, and clear up before you start it again",
			"its stop has failed, and its status does not say \"not running\" (3)");
	return was_unreached() ? STOP_UNCONFIRMED : RC_STATE;
}

static int good_stop_confirm(struct agent *agent, struct err *err)
{
	const enum agent_state state = monitor_settled(agent, false, err);

	if (agent_state_is_running(state)) {
		err_set(err, RC_STATE,
			"see whether it hangs; if its stop means to leave it so, set "
			"agent_trust_stop",
			"it still runs");
		return STOP_STILL_SEEN;
	}
	/* The pid file of a dead daemon is an error to some monitors, and their stop leaves it. */
	if (agent_state_is_down(state) || state == STATE_FAILED || state == STATE_UNFIT)
		return 0;
	/* S1: that confirms nothing. But a slow monitor must not cost the node. */
	err_set(err, RC_STATE, "fix that, raise agent_monitor_timeout, or set agent_trust_stop",
		"its stop has succeeded, but its monitor %s",
		state == STATE_SILENT ? "does not answer in time" : "ends with no status of OCF");
	return STOP_UNCONFIRMED;
}

static int stop_run(const struct keeper *keeper, struct agent *agent, struct err *err)
{
	const struct resource *resource = agent->resource;

	if (keeper->package->type == PACKAGE_PROMOTABLE) {
		const enum agent_state state = agent_monitor(agent, 0, err);

		if (state == STATE_PROMOTED || state == STATE_FAILED_PROMOTED ||
		    state == STATE_SILENT)
			agent_run(agent, "demote", resource->halt_ms, err);
	}
	if (agent_run(agent, "stop", resource->halt_ms, err))
		return failed_stop_judge(agent, err);
	return agent_is_stop_trusted(resource) ? 0 : good_stop_confirm(agent, err);
}

/* The kill of the control group has reached neither a container nor a unit. */
static void stop_force(const struct agent *agent)
{
	const char *parameter = known_agent(agent->resource)->parameters[AGENT_FORCE];
	char variable[64];

	if (parameter) {
		snprintf(variable, sizeof variable, "OCF_RESKEY_%s", parameter);
		environment_set(variable, "true");
	}
	unit_stray_kill(agent_unit(agent));
}

static int agent_stop(const struct keeper *keeper, const struct resource *resource, struct err *err)
{
	struct agent agent;

	agent_prepare(&agent, keeper, resource);
	agent.monitor_limit_ms = resource->monitor_ms;
	unreached_watch();
	if (keeper->is_forced)
		stop_force(&agent);
	/* The keeper frees a mount itself: an agent misses some users, and may kill bystanders. */
	if (file_system_stop(keeper, resource, err))
		return RC_STATE;
	const int rc = stop_run(keeper, &agent, err);

	/* S11: systemd may run the same server, and restarts it after the agent's stop. */
	if ((rc == 0 || rc == STOP_STILL_SEEN) && unit_stray_stop(agent_unit(&agent), err))
		return STOP_UNCONFIRMED;
	if (rc)
		return rc;
	return agent_address_end(resource, err) ? RC_STATE : 0;
}

void agent_end_await(const struct keeper *keeper, const struct resource *resource, mono_t until)
{
	struct agent agent;

	agent_prepare(&agent, keeper, resource);
	agent.monitor_limit_ms = resource->monitor_ms;
	while (mono_before(clock_now(), until) &&
	       agent_state_is_running(agent_monitor(&agent, 0, &(struct err){})))
		clock_sleep_until(mono_min(until, mono_add_ms(clock_now(), END_POLL_MS)));
}

/* ---- start ---- */

static int unmanaged_remains(const struct resource *resource, struct err *err)
{
	return err_set(err, NOT_UNDONE,
		       "disable its unit, or end the process that is mistaken for it",
		       "%.100s may run already, and does not stop", resource->name);
}

static int unmanaged_unit_stop(const struct resource *resource, const char *unit, struct err *err)
{
	const int rc = unit_stray_probe(unit, err);

	if (rc != RC_BUSY)
		return rc;
	return unit_stray_stop(unit, err) ? unmanaged_remains(resource, err) : 0;
}

int agents_units_stop(const struct keeper *keeper, struct err *err)
{
	for (unsigned i = 0; i < keeper->package->resources_count; i++) {
		const struct resource *it = &keeper->package->resources[i];

		if (unmanaged_unit_stop(it, resource_use(it).unit, err))
			return err->rc;
	}
	return 0;
}

/* S11: a daemon that was started without the cluster is outside the control group, and a start
 * would leave it there. So probe, and stop what the probe finds. S1: a monitor that fails has not
 * said "not running". */
static int unmanaged_stop(const struct keeper *keeper, struct agent *agent, struct err *err)
{
	const struct resource *resource = agent->resource;
	const char *unit = agent_unit(agent);

	if (unmanaged_unit_stop(resource, unit, err))
		return err->rc;
	const enum agent_state state = agent_monitor(agent, 0, err);

	if (agent_state_is_absent(state))
		return 0;
	if (unit && permit_is_given(unit) && unit_is_seen_active(unit))
		return err_set(err, RC_UNSUPPORTED, "give the agent a configuration of its own",
			       "a package runs this server as the unit %.100s", unit);
	keeper_say("agent %s: it %s, and is stopped first", resource->name,
		   agent_state_is_running(state) ? "runs already" : "fails its monitor");
	return agent_stop(keeper, resource, err) ? unmanaged_remains(resource, err) : 0;
}

/* A takeover waits for the probe, so it is left out where it can find nothing. An address has no
 * process, and a mount point that has passed its checks has no mount. */
static int start_prepare(const struct keeper *keeper, struct agent *agent, struct err *err)
{
	if (package_mount_point(agent->resource))
		return file_system_agent_take(keeper, agent->resource, err);
	return resource_use(agent->resource).address ? 0 : unmanaged_stop(keeper, agent, err);
}

struct shared_helper {
	char group[GROUP_NAME_BYTES];
	struct stat program;
};

static void release_if_helper(pid_t pid, void *context)
{
	const struct shared_helper *helper = context;
	struct stat program;
	char path[32];

	snprintf(path, sizeof path, "/proc/%d/exe", (int)pid);
	if (stat(path, &program) == 0 && program.st_dev == helper->program.st_dev &&
	    program.st_ino == helper->program.st_ino)
		group_release(helper->group, pid);
}

/* A helper that serves the whole machine leaves the control group, so that no stop kills it. */
static void shared_helper_release(const struct keeper *keeper, const struct resource *resource)
{
	const char *path = known_agent(resource)->shared_helper;
	struct shared_helper helper;

	if (!path || stat(path, &helper.program))
		return;
	group_derive(keeper->group, item_of(keeper, resource), 1, helper.group);
	group_members_each(helper.group, release_if_helper, &helper);
}

/* Returns as launch_run(). */
static int start_run(const struct keeper *keeper, struct agent *agent, struct err *err)
{
	const struct resource *resource = agent->resource;
	struct mount_bind bind;

	if (bind_begin(&bind, package_mount_options(resource), package_mount_point(resource), err))
		return err->rc;
	call_try_begins();
	const int status = agent_run(agent, "start", resource->start_ms, err);

	shared_helper_release(keeper, resource);
	return bind_finish(&bind, status, err);
}

static int agent_start(const struct keeper *keeper, const struct resource *resource,
		       struct err *err)
{
	struct agent agent;
	struct err ignored;

	agent_prepare(&agent, keeper, resource);
	if (agent_settings_check(keeper, &agent, err) || crash_record(keeper, resource, err))
		return RC_UNSUPPORTED;
	const int rc = start_prepare(keeper, &agent, err);

	if (rc)
		return rc == RC_UNSUPPORTED || rc == NOT_UNDONE ? rc : RC_STATE;
	const int status = start_run(keeper, &agent, err);

	/* S11: the daemon is outside the control group. The stop that follows ends the unit. */
	if (agent.is_init_script && unit_is_seen_active(agent_unit(&agent)))
		return err_set(err, RC_STATE, "name it as a systemd_unit, or by --unit",
			       "it has had systemd start %.100s", agent_unit(&agent));
	if (status < 0)
		return status;
	/* An agent that cannot work here cannot confirm a stop either. Another node may try. */
	if (ocf_is_unfit(status) && agent.class == CLASS_OCF &&
	    agent_monitor(&agent, 0, &ignored) == STATE_UNFIT) {
		agent_run(&agent, "stop", resource->halt_ms, &ignored);
		return RC_UNSUPPORTED;
	}
	if (status)
		return action_failure(status);
	if (monitor_settled(&agent, true, err) != STATE_RUNNING)
		return RC_STATE;
	return file_system_agent_check(keeper, resource, err);
}

/* ---- monitor, promote, demote ---- */

static int role_confirm(const struct keeper *keeper, struct agent *agent, bool is_promoted,
			struct err *err)
{
	if (keeper->package->type == PACKAGE_PROMOTABLE)
		environment_set("OCF_RESKEY_CRM_meta_role", "%s",
				is_promoted ? "Promoted" : "Unpromoted");
	const enum agent_state state = agent_monitor(agent, agent->resource->monitor_every_ms, err);

	return state == (is_promoted ? STATE_PROMOTED : STATE_RUNNING) ? 0 : RC_STATE;
}

static int agent_check(const struct keeper *keeper, const struct resource *resource,
		       struct err *err)
{
	struct agent agent;

	if (file_system_agent_check(keeper, resource, err))
		return err->rc;
	agent_prepare(&agent, keeper, resource);
	unreached_watch();
	if (role_confirm(keeper, &agent, keeper->is_promoted, err) == 0)
		return 0;
	if (!was_unreached())
		return RC_STATE;
	snprintf(err->next, sizeof err->next,
		 "it could not reach packaged; that does not count for the first %d s",
		 (int)(KEEP_EXCUSE_MS / 1000));
	return CHECK_UNREACHED;
}

static int agent_promote(const struct keeper *keeper, const struct resource *resource,
			 struct err *err)
{
	struct agent agent;

	agent_prepare(&agent, keeper, resource);
	const int status = agent_run(&agent, "promote", resource->start_ms, err);

	return status ? action_failure(status) : role_confirm(keeper, &agent, true, err);
}

static int agent_demote(const struct keeper *keeper, const struct resource *resource,
			struct err *err)
{
	struct agent agent;

	agent_prepare(&agent, keeper, resource);
	const int status = agent_run(&agent, "demote", resource->halt_ms, err);

	if (status)
		return action_failure(status);
	if (!agent_state_is_down(agent_monitor(&agent, 0, err)))
		return role_confirm(keeper, &agent, false, err);
	/* Some agents can only demote by stopping. */
	if (!keeper->order.is_by_hand)
		launch_under_lease();
	return agent_start(keeper, resource, err);
}

const struct resource_driver agent_driver = {
	.needs = program_needs,
	.needs_now = file_system_needs_now,
	.validate = agent_validate,
	.start = agent_start,
	.check = agent_check,
	.stop = agent_stop,
	.promote = agent_promote,
	.demote = agent_demote,
};
