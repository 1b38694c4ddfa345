/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * unit_stray_io.c - finds and ends a unit that runs without a package, such as that of an agent's server; see unit.h.
 */
#include <string.h>
#include <unistd.h>

#include "failover/client/permit_io.h"
#include "failover/keeper/keeper.h"
#include "failover/keeper/unit.h"
#include "host/clock.h"

enum { AGAIN_MS = 50 };

enum deed { LOOK, STOP, KILL };

/* One with a permit belongs to a package. */
static int one_visit(const char *name, enum deed deed, struct err *err)
{
	const int rc = permit_is_given(name) ? 0 : unit_name_probe(name, err);

	if (rc != RC_BUSY || deed == LOOK)
		return rc;
	keeper_say("unit %s: runs outside the package, and is ended", name);
	if (deed == KILL)
		unit_name_kill(name, err);
	return unit_name_stop(name, err);
}

/* RC_BUSY: systemd is stopping a part. Any other may be anybody's, and is left alone. */
static int parts_visit(const char *name, enum deed deed, struct err *err)
{
	json_t *parts = json_object(), *value;
	char shown[SHOWN_BYTES];
	int rc = unit_parts_add(name, parts, err);
	const char *part;

	json_object_foreach (parts, part, value) {
		if (rc || permit_is_given(part))
			continue;
		rc = unit_properties_show(part, "--property=ActiveState", shown, err);
		if (rc || !strstr(shown, "\nActiveState=deactivating\n"))
			continue;
		if (deed == KILL && !strchr(part, '*'))
			systemctl("kill", "--signal=KILL", part, NULL, err);
		rc = err_set(err, RC_BUSY, "wait for that", "unit %.100s is still stopping", part);
	}
	json_decref(parts);
	return rc;
}

/* S11: systemctl does not wait for them. One may have begun when another had ended, so two looks must find none.
 * The keeper's deadline ends this wait. */
static int parts_await(const char *name, enum deed deed, struct err *err)
{
	int rc;

	while ((rc = parts_visit(name, deed, err) ?: parts_visit(name, deed, err)) == RC_BUSY)
		clock_sleep_until(mono_add_ms(clock_now(), AGAIN_MS));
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
	if (rc)
		return rc;
	return deed == LOOK ? parts_visit(name, deed, err) : parts_await(name, deed, err);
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

int unit_stray_kill(const char *name, struct err *err)
{
	return whole_visit(name, KILL, err) ? STOP_UNCONFIRMED : 0;
}
