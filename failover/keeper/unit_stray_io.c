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

/* Triggers come first, for they would start it again. */
static int whole_visit(const char *name, unit_call *end, struct err *err)
{
	json_t *parts, *value;
	const char *part;
	int rc;

	if (!name || access("/run/systemd/units", F_OK) || permit_is_given(name))
		return 0;
	parts = json_object();
	rc = unit_parts_add(name, parts, err);
	json_object_foreach (parts, part, value) {
		if (unit_is_trigger(part))
			rc = rc ?: one_visit(part, end, err);
	}
	rc = rc ?: one_visit(name, end, err);
	json_object_foreach (parts, part, value) {
		if (!unit_is_trigger(part))
			rc = rc ?: one_visit(part, end, err);
	}
	json_decref(parts);
	return rc;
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
	return whole_visit(name, unit_name_stop, err);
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
