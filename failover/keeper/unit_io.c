/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * unit_io.c - the driver of systemd units. Caller: call_io.c.
 *
 * A unit can start only while it has a permit (client/permit_io.h). A unit may pull in units that
 * come later in its package. So its start also permits those, and its stop also stops them.
 */
#include <signal.h>
#include <sys/param.h>

#include "failover/client/permit_io.h"
#include "failover/keeper/keeper.h"
#include "failover/keeper/unit.h"
#include "host/clock.h"

constexpr int POLL_MS = 50;
constexpr int SHUTDOWN_WAIT_MS = 30000;

#define FOR_EACH_UNIT_FROM(it, first, keeper)                                                      \
	for (const struct resource *it = (first); it < resources_end(keeper); it++)                \
		if (it->kind == RESOURCE_UNIT)

static int unit_monitor(const struct keeper *, const struct resource *unit, struct err *err)
{
	json_auto_t *properties = systemd_query(unit->name, err);
	const json_t *job_id = json_array_get(json_object_get(properties, "Job"), 0);

	if (!properties)
		return CHECK_UNREACHED;
	if (property_is(properties, "ActiveState", "active") ||
	    property_is(properties, "ActiveState", "reloading"))
		return 0;
	/* Somebody else restarts the unit, as an upgrade does. That is no failure yet. */
	if (json_integer_value(job_id) != 0 &&
	    !property_is(properties, "SubState", "auto-restart")) {
		err_set(err, RC_STATE, "see systemctl list-jobs", "systemd is still restarting it");
		return CHECK_UNREACHED;
	}
	return err_set(err, RC_STATE, "see systemctl status",
		       "it is not active: its state is %.40s, with the result \"%.40s\"",
		       property_text(properties, "SubState"), property_text(properties, "Result"));
}

static int permits_withdraw(const struct keeper *keeper, const struct resource *first,
			    struct err *err)
{
	FOR_EACH_UNIT_FROM(it, first, keeper)
	if (permit_withdraw(it->name, err))
		return err->rc;
	return 0;
}

/* Stop the unit and its related units. A failure does not keep the others running. */
static int stop_with_related(const struct keeper *keeper, const struct resource *unit,
			     int64_t limit_ms, struct err *err)
{
	const mono_t until = mono_add_ms(clock_now(), limit_ms);
	json_auto_t *names = json_pack("[s]", unit->name);
	int rc = unit_related_add(keeper->package, unit->name, names, err);
	struct err why;

	/* systemd forgets the relations of a stopped unit, but a socket accepts connections until
	 * it stops. So relations are queried before and after each stop. */
	for (size_t i = 0; i < json_array_size(names); i++) {
		const char *name = json_string_value(json_array_get(names, i));
		int failure = unit_name_stop(name, mono_left_ms(clock_now(), until), &why);

		if (!failure)
			failure = unit_related_add(keeper->package, name, names, &why);
		if (failure && (rc == 0 || rc == NOT_UNDONE))
			rc = (*err = why).rc;
	}
	return rc;
}

static int unit_stop(const struct keeper *keeper, const struct resource *unit, struct err *err)
{
	int rc = permits_withdraw(keeper, unit, err);
	struct err why;

	FOR_EACH_UNIT_FROM(it, unit, keeper)
	{
		const int64_t limit_ms = keeper->is_forced ? 0 : MIN(call_left_ms(), it->halt_ms);

		if (stop_with_related(keeper, it, limit_ms, &why) && (rc == 0 || rc == NOT_UNDONE))
			rc = (*err = why).rc;
	}
	return rc;
}

static int unit_kill(const struct keeper *keeper, const struct resource *unit, struct err *err)
{
	permits_withdraw(keeper, unit, err);
	FOR_EACH_UNIT_FROM(it, unit, keeper)
	{
		json_auto_t *related = json_array();

		systemd_kill(it->name, SIGKILL);
		unit_related_add(keeper->package, it->name, related, err);
		for (size_t i = 0; i < json_array_size(related); i++)
			systemd_kill(json_string_value(json_array_get(related, i)), SIGKILL);
	}
	return 0;
}

/* A unit that runs without a permit is older than its package, and may have files open in the
 * directory that a mount now hides. The start must not adopt it. */
static int unit_permit(const struct keeper *keeper, const struct resource *unit, struct err *err)
{
	const int rc = unit_name_probe(unit->name, err);

	if (rc == RC_BUSY) {
		keeper_say("unit %s: runs outside its package, and is stopped first", unit->name);
		if (stop_with_related(keeper, unit, MIN(call_left_ms(), unit->halt_ms), err))
			return err->rc;
	} else if (rc) {
		return rc;
	}
	systemd_reset_failed(unit->name);
	return permit_give(unit->name, err);
}

/* Copy the unit's last lines into the package's log. */
static void journal_quote(const char *name)
{
	const char *const argv[] = { "timeout", "2",	      "journalctl",   "--quiet",
				     "--boot",	"--lines=10", "--output=cat", "--unit",
				     name,	nullptr };
	struct err ignored;

	keeper_run(argv, nullptr, 0, &ignored);
}

static int unit_start(const struct keeper *keeper, const struct resource *unit, struct err *err)
{
	struct err why;
	int rc;

	FOR_EACH_UNIT_FROM(it, unit, keeper)
	{
		if (permit_is_given(it->name))
			continue;
		if (unit_start_check(keeper, it, &why) ||
		    unit_io_uring_check(keeper, it->name, &why))
			return err_set(err, RC_UNSUPPORTED, why.next, "%.100s: %s", it->name,
				       why.text);
	}
	FOR_EACH_UNIT_FROM(it, unit, keeper)
	if (!permit_is_given(it->name) && unit_permit(keeper, it, err))
		return err->rc;
	rc = systemd_start(unit->name, JOB_IN_ORDER, MONO_NEVER, err);
	if (rc == 0)
		while ((rc = unit_monitor(keeper, unit, err)) == CHECK_UNREACHED)
			clock_sleep_until(mono_add_ms(clock_now(), POLL_MS));
	if (rc == 0)
		return 0;
	journal_quote(unit->name);
	/* A shutdown cancels every start. That is no failure: the node's halt ends this action. */
	if (systemd_is_shutting_down())
		clock_sleep_until(mono_add_ms(clock_now(), SHUTDOWN_WAIT_MS));
	return rc;
}

void unit_handover_start(void)
{
	struct err err;

	if (systemd_is_present() && !unit_is_seen_active(HANDOVER_UNIT) &&
	    systemd_start(HANDOVER_UNIT, JOB_IMMEDIATELY, MONO_NEVER, &err))
		keeper_say("warning: a shutdown may end its programs before the handover: %s",
			   err.text);
}

const struct resource_driver unit_driver = {
	.needs = program_needs,
	.validate = unit_validate,
	.start = unit_start,
	.check = unit_monitor,
	.stop = unit_stop,
	.kill = unit_kill,
};
