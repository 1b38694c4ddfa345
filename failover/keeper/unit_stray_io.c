/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * unit_stray_io.c - finds and ends a unit that runs without a package, such as that of an agent's server; see unit.h.
 */
#include <unistd.h>

#include "failover/client/permit_io.h"
#include "failover/keeper/keeper.h"
#include "failover/keeper/unit.h"

typedef int unit_call(const char *name, struct err *err);

/* One with a permit belongs to a package. */
static int one_visit(const char *name, unit_call *end, struct err *err)
{
	const int rc = permit_is_given(name) ? 0 : unit_name_probe(name, err);

	if (rc != RC_BUSY || !end)
		return rc;
	keeper_say("unit %s: runs outside the package, and is ended", name);
	return end(name, err);
}

/* Triggers come first, for they would start it again. Its other parts may be anybody's, and are left to systemd. */
static int whole_visit(const char *name, unit_call *end, struct err *err)
{
	char shown[SHOWN_BYTES];
	struct names names;
	struct err why;
	int rc = 0;

	if (!name || access("/run/systemd/units", F_OK) || permit_is_given(name))
		return 0;
	if (unit_properties_show(name, "--property=TriggeredBy", shown, err))
		return err->rc;
	FOR_EACH_NAME (trigger, &names, shown, "\nTriggeredBy=")
		if (one_visit(trigger, end, &why))
			rc = (*err = why).rc;
	return one_visit(name, end, &why) ? (*err = why).rc : rc;
}

int unit_stray_probe(const char *name, struct err *err)
{
	const int rc = whole_visit(name, NULL, err);

	if (rc == 0 || rc == RC_BUSY)
		return rc;
	return err_set(err, RC_UNSUPPORTED, "see systemctl status",
		       "systemd does not tell whether %.100s runs", name);
}

int unit_stray_stop(const char *name, struct err *err)
{
	return whole_visit(name, unit_name_stop, err) ? STOP_UNCONFIRMED : 0;
}

/* systemctl fails for a unit without processes. The stop that follows decides. */
static int kill_try(const char *name, struct err *err)
{
	unit_name_kill(name, err);
	return 0;
}

int unit_stray_kill(const char *name, struct err *err)
{
	return whole_visit(name, kill_try, err);
}
