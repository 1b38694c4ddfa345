/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * unit_stop_io.c - stops one systemd unit, and proves that it has stopped; see unit.h.
 *
 * S11: a unit has stopped only when it is inactive or failed, and its control group is empty.
 */
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "failover/client/permit_io.h"
#include "failover/keeper/keeper.h"
#include "failover/keeper/unit.h"
#include "host/clock.h"
#include "host/file.h"

constexpr int POLL_MS = 50;

bool unit_is_down(const json_t *properties)
{
	const json_t *job_id = json_array_get(json_object_get(properties, "Job"), 0);

	return json_integer_value(job_id) == 0 &&
	       (property_is(properties, "ActiveState", "inactive") ||
		property_is(properties, "ActiveState", "failed"));
}

/* S1: a control group that cannot be read counts as populated, until systemd has removed it. */
static bool has_processes(const json_t *properties)
{
	static const char *const hierarchies[] = { "/sys/fs/cgroup", "/sys/fs/cgroup/unified" };
	const char *group = property_text(properties, "ControlGroup");
	char path[PATH_MAX], events[128];

	if (!*group)
		return false;
	for (size_t i = 0; i < sizeof hierarchies / sizeof *hierarchies; i++) {
		snprintf(path, sizeof path, "%s%s/cgroup.events", hierarchies[i], group);
		if (file_read(path, events, sizeof events) > 0)
			return !strstr(events, "populated 0\n");
	}
	return true;
}

int unit_name_probe(const char *name, struct err *err)
{
	json_auto_t *properties = nullptr;

	if (!systemd_is_present())
		return 0;
	properties = systemd_query(name, err);
	if (!properties)
		return err->rc;
	if (unit_is_down(properties) && !has_processes(properties))
		return 0;
	return err_set(err, RC_BUSY, "stop it there with systemctl disable --now",
		       "unit %.100s is active", name);
}

/* A stop job waits for the stops of all units that are ordered after this one. Those may be slow,
 * and at a shutdown they include holdfast-handover.service, which is waiting for this stop. */
static int stop_job_run(const char *name, mono_t ordered_until, struct err *err)
{
	if (!systemd_is_shutting_down() &&
	    systemd_stop(name, JOB_IN_ORDER, ordered_until, err) == 0)
		return 0;
	return systemd_stop(name, JOB_IMMEDIATELY, MONO_NEVER, err);
}

/* The number of commands in a property such as ExecStop that have exited with 0. */
static size_t successes_count(const json_t *commands)
{
	const json_t *command;
	size_t i, count = 0;

	json_array_foreach (commands, i, command) {
		count += json_integer_value(json_array_get(command, EXEC_CODE)) == CLD_EXITED &&
			 json_integer_value(json_array_get(command, EXEC_STATUS)) == 0;
	}
	return count;
}

/* A unit with RemainAfterExit=yes may have added an address or an export, which no process shows
 * and only its stop commands remove. After a failed start systemd runs only ExecStopPost=. */
static bool stop_is_unclean(const json_t *properties)
{
	const json_t *stop = json_object_get(properties, "ExecStop");
	const json_t *post = json_object_get(properties, "ExecStopPost");
	const bool stop_has_run = json_integer_value(
					  json_array_get(json_array_get(stop, 0), EXEC_CODE)) != 0;

	if (!json_is_true(json_object_get(properties, "RemainAfterExit")))
		return false;
	if (stop_has_run || json_array_size(post) == 0)
		return successes_count(stop) < json_array_size(stop) ||
		       successes_count(post) < json_array_size(post);
	return successes_count(post) < json_array_size(post);
}

/* A unit whose stop is unclean stays failed, so that a repeated stop has the same result. */
static int result_check(const char *name, const json_t *properties, struct err *err)
{
	const char *result = property_text(properties, "Result");

	if (!property_is(properties, "ActiveState", "failed"))
		return 0;
	if (stop_is_unclean(properties))
		return err_set(err, NOT_UNDONE,
			       "see systemctl status, and undo its work before the next start",
			       "the stop commands of %.100s have failed or not run (result %.40s)",
			       name, result);
	keeper_say("unit %s: has ended with the result \"%s\"", name, result);
	systemd_reset_failed(name);
	return 0;
}

int unit_name_stop(const char *name, int64_t limit_ms, struct err *err)
{
	const mono_t ordered_until = mono_add_ms(clock_now(), limit_ms / 2);
	const mono_t kill_at = mono_add_ms(clock_now(), limit_ms / 4 * 3);
	bool sent_term = false;

	/* The keeper ends this loop at the deadline of the stop. */
	for (bool is_first = true;; is_first = false) {
		json_auto_t *properties = systemd_query(name, err);

		if (!properties)
			return err->rc;
		if (!unit_is_down(properties)) {
			if (stop_job_run(name, ordered_until, err))
				return err->rc;
			if (is_first)
				continue;
		} else if (!has_processes(properties)) {
			return result_check(name, properties, err);
		} else if (mono_reached(clock_now(), kill_at)) {
			systemd_kill(name, SIGKILL);
		} else if (!sent_term) {
			/* KillMode=process or none */
			keeper_say("unit %s: its stop has left processes; they get SIGTERM", name);
			systemd_kill(name, SIGTERM);
			sent_term = true;
		}
		clock_sleep_until(mono_add_ms(clock_now(), POLL_MS));
	}
}

int unit_stray_probe(const char *name, struct err *err)
{
	return name && !permit_is_given(name) ? unit_name_probe(name, err) : 0;
}

int unit_stray_stop(const char *name, struct err *err)
{
	const int rc = unit_stray_probe(name, err);

	if (rc == 0 || (rc == RC_BUSY && unit_name_stop(name, call_left_ms(), err) == 0))
		return 0;
	return STOP_UNCONFIRMED;
}

void unit_stray_kill(const char *name)
{
	if (name && !permit_is_given(name))
		systemd_kill(name, SIGKILL);
}
