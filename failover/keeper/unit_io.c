/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * unit_io.c - the driver of systemd units. Caller: call_io.c.
 *
 * Their processes are in systemd's control groups, not in ours. S11: a unit has stopped only when it is inactive and
 * systemd has removed its group, which it does once that is empty.
 */
#include <string.h>
#include <sys/stat.h>

#include "failover/keeper/keeper.h"
#include "host/clock.h"

enum { SHOWN_BYTES = 8192, ANSWER_MS = 3000, EMPTY_MS = 3000, AGAIN_MS = 50 };

static int systemctl(const char *verb, const char *option, const char *name, char *out,
		     struct err *err)
{
	const char *const argv[] = { "systemctl", verb, option, "--", name, NULL };

	return keeper_run(argv, out, SHOWN_BYTES - 1, err) ? RC_STATE : 0;
}

/* Each line of `shown` has a newline before it too. systemd does not answer while it re-executes itself. */
static int unit_show(const char *name, char shown[SHOWN_BYTES], struct err *err)
{
	const mono_t until = mono_add_ms(clock_now(), ANSWER_MS);

	shown[0] = '\n';
	while (systemctl("show",
			 "--property=LoadState,ActiveState,SubState,UnitFileState,ControlGroup,"
			 "TriggeredBy,WantedBy,RequiredBy",
			 name, shown + 1, err)) {
		if (mono_reached(clock_now(), until))
			return err->rc;
		clock_sleep_until(mono_add_ms(clock_now(), AGAIN_MS));
	}
	return 0;
}

static int is_down(const char *shown)
{
	return strstr(shown, "\nActiveState=inactive\n") || strstr(shown, "\nActiveState=failed\n");
}

static int is_enabled(const char *shown)
{
	return strstr(shown, "\nUnitFileState=enabled") != NULL;
}

/* Call `visit` with each unit that a line of `shown` names, until it fails. */
static int names_each(const char *shown, const char *key, const struct keeper *keeper,
		      int (*visit)(const struct keeper *keeper, const char *name, struct err *err),
		      struct err *err)
{
	const char *line = strstr(shown, key);
	char text[SHOWN_BYTES], *names = text;

	line = line ? line + strlen(key) : "";
	snprintf(text, sizeof text, "%.*s", (int)strcspn(line, "\n"), line);
	for (const char *name; (name = strsep(&names, " ")) && *name;)
		if (visit(keeper, name, err))
			return err->rc;
	return 0;
}

static int starter_check(const struct keeper *keeper, const char *name, struct err *err)
{
	char shown[SHOWN_BYTES];

	(void)keeper;
	if (unit_show(name, shown, err))
		return err->rc;
	if (!is_enabled(shown))
		return 0;
	return err_set(err, RC_CONFIG, "run systemctl disable --now on each node",
		       "%.100s is enabled, and would start it without the cluster", name);
}

/* A socket that the unit has pulled in would start it again. One that the package names has its own stop. */
static int trigger_stop(const struct keeper *keeper, const char *name, struct err *err)
{
	for (unsigned i = 0; i < keeper->package->resources_count; i++)
		if (keeper->package->resources[i].kind == RESOURCE_UNIT &&
		    strcmp(keeper->package->resources[i].name, name) == 0)
			return 0;
	return systemctl("stop", "--no-ask-password", name, NULL, err);
}

static int unit_validate(const struct keeper *keeper, const struct resource *unit, struct err *err)
{
	char shown[SHOWN_BYTES];

	if (unit_show(unit->name, shown, err))
		return err->rc;
	if (!strstr(shown, "\nLoadState=loaded\n"))
		return err_set(err, RC_CONFIG, "see systemctl status",
			       "it is unknown, masked or faulty");
	if (is_enabled(shown))
		return err_set(err, RC_CONFIG, "run systemctl disable --now on each node",
			       "it is enabled, so systemd would start it without the cluster");
	return names_each(shown, "\nTriggeredBy=", keeper, starter_check, err)
		       ?: names_each(shown, "\nWantedBy=", keeper, starter_check, err)
		       ?: names_each(shown, "\nRequiredBy=", keeper, starter_check, err);
}

static int unit_check(const struct keeper *keeper, const struct resource *unit, struct err *err)
{
	char shown[SHOWN_BYTES];
	struct stat st;

	(void)keeper;
	/* systemd has this link while a service is active. To ask costs a hundred times more. */
	snprintf(shown, sizeof shown, "/run/systemd/units/invocation:%s%s", unit->name,
		 strchr(unit->name, '.') ? "" : ".service");
	if (lstat(shown, &st) == 0)
		return 0;
	if (unit_show(unit->name, shown, err))
		return err->rc;
	if (strstr(shown, "\nSubState=auto-restart"))
		return err_set(err, RC_STATE, "see systemctl status",
			       "it has ended, and waits for its Restart=");
	return is_down(shown) ? err_set(err, RC_STATE, "see systemctl status", "it is not active")
			      : 0;
}

static int unit_start(const struct keeper *keeper, const struct resource *unit, struct err *err)
{
	if (unit_validate(keeper, unit, err))
		return RC_UNSUPPORTED;
	return systemctl("start", "--no-ask-password", unit->name, NULL, err)
		       ?: unit_check(keeper, unit, err);
}

/* The stop comes first, so that Restart= does not bring it back. */
int unit_kill(const struct keeper *keeper, const struct resource *unit, struct err *err)
{
	(void)keeper;
	systemctl("stop", "--no-block", unit->name, NULL, err);
	return systemctl("kill", "--signal=KILL", unit->name, NULL, err);
}

static int unit_stop(const struct keeper *keeper, const struct resource *unit, struct err *err)
{
	char shown[SHOWN_BYTES];
	mono_t until;

	if (unit_show(unit->name, shown, err) == 0 &&
	    names_each(shown, "\nTriggeredBy=", keeper, trigger_stop, err))
		return err->rc;
	systemctl("stop", "--no-ask-password", unit->name, NULL, err);
	until = mono_add_ms(clock_now(), EMPTY_MS);
	while (unit_show(unit->name, shown, err) == 0) {
		if (!is_down(shown))
			return err_set(err, RC_STATE, "see systemctl status", "it is still active");
		if (!strstr(shown, "\nControlGroup=/")) {
			/* Restarts are for the package to count. */
			if (strstr(shown, "\nActiveState=failed\n"))
				systemctl("reset-failed", "--quiet", unit->name, NULL, err);
			return 0;
		}
		if (mono_reached(clock_now(), until))
			return err_set(err, RC_STATE, "see systemctl status",
				       "processes of it are left");
		unit_kill(keeper, unit, err);
		clock_sleep_until(mono_add_ms(clock_now(), AGAIN_MS));
	}
	return err->rc;
}

const struct resource_driver unit_driver = {
	.needs = program_needs,
	.validate = unit_validate,
	.start = unit_start,
	.check = unit_check,
	.stop = unit_stop,
};
