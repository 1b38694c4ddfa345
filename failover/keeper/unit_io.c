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

enum { SHOWN_BYTES = 2048, EMPTY_MS = 3000, EMPTY_AGAIN_MS = 50 };

static int systemctl(const char *verb, const char *option, const struct resource *unit, char *out,
		     struct err *err)
{
	const char *const argv[] = { "systemctl", verb, option, "--", unit->name, NULL };

	return keeper_run(argv, out, SHOWN_BYTES - 1, err) ? RC_STATE : 0;
}

/* Each line of `shown` has a newline before it too. */
static int unit_show(const struct resource *unit, char shown[SHOWN_BYTES], struct err *err)
{
	shown[0] = '\n';
	return systemctl("show", "--property=LoadState,ActiveState,UnitFileState,ControlGroup",
			 unit, shown + 1, err);
}

static int is_down(const char *shown)
{
	return strstr(shown, "\nActiveState=inactive\n") || strstr(shown, "\nActiveState=failed\n");
}

static int unit_validate(const struct keeper *keeper, const struct resource *unit, struct err *err)
{
	char shown[SHOWN_BYTES];

	(void)keeper;
	if (unit_show(unit, shown, err))
		return err->rc;
	if (!strstr(shown, "\nLoadState=loaded\n"))
		return err_set(err, RC_CONFIG, "see systemctl status",
			       "it is unknown, masked or faulty");
	if (strstr(shown, "\nUnitFileState=enabled"))
		return err_set(err, RC_CONFIG, "run systemctl disable --now on each node",
			       "it is enabled, so systemd would start it without the cluster");
	return 0;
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
	if (unit_show(unit, shown, err))
		return err->rc;
	return is_down(shown) ? err_set(err, RC_STATE, "see systemctl status", "it is not active")
			      : 0;
}

static int unit_start(const struct keeper *keeper, const struct resource *unit, struct err *err)
{
	if (unit_validate(keeper, unit, err))
		return RC_UNSUPPORTED;
	return systemctl("start", "--no-ask-password", unit, NULL, err)
		       ?: unit_check(keeper, unit, err);
}

/* The stop comes first, so that Restart= does not bring it back. */
int unit_kill(const struct keeper *keeper, const struct resource *unit, struct err *err)
{
	(void)keeper;
	systemctl("stop", "--no-block", unit, NULL, err);
	return systemctl("kill", "--signal=KILL", unit, NULL, err);
}

static int unit_stop(const struct keeper *keeper, const struct resource *unit, struct err *err)
{
	char shown[SHOWN_BYTES];
	mono_t until;

	systemctl("stop", "--no-ask-password", unit, NULL, err);
	until = mono_add_ms(clock_now(), EMPTY_MS);
	while (unit_show(unit, shown, err) == 0) {
		if (!is_down(shown))
			return err_set(err, RC_STATE, "see systemctl status", "it is still active");
		if (!strstr(shown, "\nControlGroup=/")) {
			/* Restarts are for the package to count. */
			if (strstr(shown, "\nActiveState=failed\n"))
				systemctl("reset-failed", "--quiet", unit, NULL, err);
			return 0;
		}
		if (mono_reached(clock_now(), until))
			return err_set(err, RC_STATE, "see systemctl status",
				       "processes of it are left");
		unit_kill(keeper, unit, err);
		clock_sleep_until(mono_add_ms(clock_now(), EMPTY_AGAIN_MS));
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
