/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * unit_stray_io.c - finds and ends a unit that runs without a package, such as that of an agent's server; see unit.h.
 */
#include <string.h>
#include <unistd.h>

#include "failover/client/permit_io.h"
#include "failover/keeper/keeper.h"
#include "failover/keeper/unit.h"

enum deed { LOOK, STOP, KILL };

/* One with a permit belongs to a package. */
static int one_visit(const char *name, enum deed deed, struct err *err)
{
	const int rc = permit_is_given(name) ? 0 : unit_name_probe(name, err);

	if (rc != RC_BUSY || deed == LOOK)
		return rc;
	keeper_say("unit %s: runs outside the package, and is ended", name);
	if (deed == STOP)
		return unit_name_stop(name, err);
	unit_name_kill(name, err);
	return systemctl("stop", "--no-block", name, NULL, err);
}

/* S11: systemctl does not wait for the parts that stop with it. One without a stop job may be anybody's, and is left alone. */
static int parts_visit(const char *name, enum deed deed, struct err *err)
{
	json_t *parts = json_object(), *value;
	int rc = unit_parts_add(name, parts, err);
	char jobs[SHOWN_BYTES];
	const char *part;
	struct err why;

	json_object_foreach (parts, part, value) {
		if (systemctl("list-jobs", "--no-legend", part, jobs, &why) ||
		    (strstr(jobs, " stop ") && one_visit(part, deed, &why)))
			rc = rc ?: (*err = why).rc;
	}
	json_decref(parts);
	return rc;
}

/* Triggers come first, for they would start it again. It goes on after an error, and tells the first. */
static int whole_visit(const char *name, enum deed deed, struct err *err)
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
		if (one_visit(trigger, deed, &why) && !rc)
			rc = (*err = why).rc;
	if (one_visit(name, deed, &why) && !rc)
		rc = (*err = why).rc;
	return parts_visit(name, deed, &why) && !rc ? (*err = why).rc : rc;
}

int unit_stray_probe(const char *name, struct err *err)
{
	const int rc = whole_visit(name, LOOK, err);

	if (rc == 0 || rc == RC_BUSY)
		return rc;
	return err_set(err, RC_UNSUPPORTED, "see systemctl status",
		       "systemd does not tell whether %.100s runs", name);
}

int unit_stray_stop(const char *name, struct err *err)
{
	return whole_visit(name, STOP, err) ? STOP_UNCONFIRMED : 0;
}

void unit_stray_kill(const char *name)
{
	whole_visit(name, KILL, &(struct err){ 0 });
}
