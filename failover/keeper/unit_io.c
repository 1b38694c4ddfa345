/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * unit_io.c - the driver of systemd units. Caller: call_io.c.
 *
 * Their processes are in systemd's control groups, not in ours. S11: a unit has stopped only when it is inactive and
 * its group is gone or empty. Its permit goes first, so nothing can start it again.
 */
#include <fnmatch.h>
#include <string.h>
#include <unistd.h>

#include "failover/client/awake_io.h"
#include "failover/client/permit_io.h"
#include "failover/keeper/keeper.h"
#include "failover/keeper/unit.h"
#include "host/clock.h"

enum { AGAIN_MS = 50, HALT_MS = 30000, LISTS_MAX = 8 };

/* The stop of a later unit may have stopped this trigger. Then that one's check tells, and its start starts both.
 * Its stop begins with its permit. Its start may have ended meanwhile, so the trigger is asked once more. */
static int is_down_with_later(const struct keeper *keeper, const struct resource *unit)
{
	char shown[SHOWN_BYTES];
	struct err ignored;

	if (!unit_is_trigger(unit->name))
		return 0;
	for (const struct resource *it = unit + 1; it < resources_end(keeper); it++)
		if (it->kind == RESOURCE_UNIT &&
		    (!permit_is_given(it->name) ||
		     (unit_show(it->name, shown, &ignored) == 0 && !unit_is_active(shown))))
			return 1;
	return unit_show(unit->name, shown, &ignored) == 0 && !unit_is_down(shown);
}

static int unit_check(const struct keeper *keeper, const struct resource *unit, struct err *err)
{
	char shown[SHOWN_BYTES];

	if (unit_show(unit->name, shown, err))
		return CHECK_UNREACHED;
	if (strstr(shown, "\nSubState=auto-restart"))
		return err_set(err, RC_STATE, "see systemctl status",
			       "it has ended, and waits for its Restart=");
	if (unit_is_active(shown) || strstr(shown, "\nActiveState=reloading\n"))
		return 0;
	if (strstr(shown, "\nActiveState=deactivating\n") && strstr(shown, "\nJob=\n"))
		return err_set(err, RC_STATE, "see systemctl status",
			       "it is not active: it has ended by itself");
	/* Somebody restarts it, as an upgrade does. That is no failure yet, but what it mounts may be gone. */
	if (!unit_is_down(shown) || !strstr(shown, "\nJob=\n")) {
		err_set(err, RC_STATE, "see systemctl list-jobs", "systemd is still restarting it");
		return CHECK_UNREACHED;
	}
	if (is_down_with_later(keeper, unit))
		return 0;
	return err_set(err, RC_STATE,
		       "see systemctl status, and its Condition and StopWhenUnneeded lines",
		       "it is not active");
}

/* At a restart, the unit's stop may have stopped them. The start of an active one would run what it requires again. */
static int named_triggers_start(const struct keeper *keeper, const struct resource *unit,
				struct err *err)
{
	char shown[SHOWN_BYTES];

	for (const struct resource *it = keeper->package->resources; it < unit; it++) {
		if (it->kind != RESOURCE_UNIT || !unit_is_trigger(it->name))
			continue;
		if (unit_show(it->name, shown, err) ||
		    (unit_is_down(shown) &&
		     systemctl("start", "--no-ask-password", it->name, NULL, err)))
			return RC_STATE;
	}
	return 0;
}

/* The stop of `unit` has stopped this part, and systemd does not pull it in again. As with Wants=, a failure fails nothing else.
 * What only others want may belong to a package that has halted. */
static void trigger_restore(const struct keeper *keeper, const struct resource *unit,
			    const char *trigger)
{
	const char *other = NULL;
	char shown[SHOWN_BYTES];
	struct names names;
	struct err why;

	if (unit_show(trigger, shown, &why) || !unit_is_down(shown))
		return;
	FOR_EACH_NAME (name, &names, shown, "\nWantedBy=") {
		if ((unit_named(keeper, name) ?: unit) < unit) {
			if (systemctl("start", "--no-ask-password", trigger, NULL, &why))
				keeper_say("unit %s: stays off: %s", trigger, why.text);
			return;
		}
		if (unit_show(name, shown, &why) == 0 && unit_is_active(shown))
			other = name;
	}
	if (other)
		keeper_say("unit %s: is off, though %s wants it; name it in its package", trigger,
			   other);
}

/* A socket must be there before its service. The job of a timer or a path may need the service. */
static void triggers_restore(const struct keeper *keeper, const struct resource *unit,
			     int are_sockets)
{
	json_t *parts = json_object(), *value;
	const char *name;
	struct err why;

	if (parts_list(keeper, unit, parts, &why))
		keeper_say("unit %s: its triggers may stay off: %s", unit->name, why.text);
	json_object_foreach (parts, name, value) {
		if (unit_is_trigger(name) && (fnmatch("*.socket", name, 0) == 0) == are_sockets)
			trigger_restore(keeper, unit, name);
	}
	json_decref(parts);
}

/* A unit may pull in later ones. All mounts are there before the first. */
static int permits_give(const struct keeper *keeper, const struct resource *from, struct err *err)
{
	for (; from < resources_end(keeper); from++)
		if (from->kind == RESOURCE_UNIT && permit_give(from->name, err))
			return err->rc;
	return 0;
}

static int permits_withdraw(const struct keeper *keeper, const struct resource *from,
			    struct err *err)
{
	for (; from < resources_end(keeper); from++)
		if (from->kind == RESOURCE_UNIT && permit_withdraw(from->name, err))
			return err->rc;
	return 0;
}

/* Into the package's log. */
static void journal_quote(const char *name)
{
	const char *const argv[] = { "timeout", "2",	      "journalctl",   "--quiet",
				     "--boot",	"--lines=10", "--output=cat", "--unit",
				     name,	NULL };
	struct err ignored;

	keeper_run(argv, NULL, 0, &ignored);
}

/* RC_BUSY: a part of it is in use. S1: parts_note() does not tell if the list has failed. */
static int parts_probe(const struct keeper *keeper, const struct resource *unit, struct err *err)
{
	json_t *parts = json_object(), *value;
	int rc = parts_note(keeper, unit, parts, err) ?: parts_list(keeper, unit, parts, err);
	char shown[SHOWN_BYTES];
	const char *name;

	json_object_foreach (parts, name, value) {
		rc = rc ?: unit_properties_show(name, IN_USE, shown, err);
		if (!rc && unit_is_in_use(shown))
			rc = err_set(err, RC_BUSY, "see systemctl status",
				     "its part %.100s is active", name);
	}
	json_decref(parts);
	return rc;
}

/* RC_BUSY: it is in use, or a part of it. */
static int whole_probe(const struct keeper *keeper, const struct resource *unit, struct err *err)
{
	char shown[SHOWN_BYTES];

	if (unit_show(unit->name, shown, err))
		return err->rc;
	if (unit_is_in_use(shown))
		return err_set(err, RC_BUSY, "see systemctl status", "is active");
	return parts_probe(keeper, unit, err);
}

void unit_handover_start(void)
{
	struct err err;

	if (access("/run/systemd/units", F_OK) == 0 && !unit_is_seen_active("holdfast-handover") &&
	    systemctl("start", OUT_OF_TURN, "holdfast-handover.service", NULL, &err))
		keeper_say("warning: a shutdown may end its programs before the handover: %s",
			   err.text);
}

/* After a failure of the unit itself, the last line of systemctl only says where to look. */
static int name_start(const char *name, struct err *err)
{
	char shown[SHOWN_BYTES];
	struct names names;
	const char *result;
	struct err ignored;

	if (systemctl("start", "--no-ask-password", name, NULL, err) == 0)
		return 0;
	if (unit_properties_show(name, "--property=Result", shown, &ignored))
		return RC_STATE;
	result = unit_names_first(&names, shown, "\nResult=");
	if (result && strcmp(result, "success") != 0)
		err_set(err, RC_STATE, SEE_LOG, "systemd gives the result \"%.40s\"", result);
	return RC_STATE;
}

/* Of a unit that has been started. Its file may have changed since. An error here must not keep it running. */
static void watch_renew(const struct keeper *keeper, const struct resource *unit)
{
	struct err why;

	if (undo_watch(keeper, unit->name, 1, &why))
		keeper_say("unit %s: %s", unit->name, why.text);
}

/* S11: those after this unit that run before their turn. */
static void later_watch(const struct keeper *keeper, const struct resource *unit)
{
	while (++unit < resources_end(keeper))
		if (unit->kind == RESOURCE_UNIT && unit_is_seen_active(unit->name) &&
		    !undo_knows_start(unit->name))
			watch_renew(keeper, unit);
}

static int unit_start(const struct keeper *keeper, const struct resource *unit, struct err *err)
{
	int rc;

	if (unit_validate(keeper, unit, err) || undo_watch(keeper, unit->name, 0, err))
		return RC_UNSUPPORTED;
	rc = permits_give(keeper, unit, err) ?: named_triggers_start(keeper, unit, err);
	if (!rc) {
		triggers_restore(keeper, unit, 1);
		rc = name_start(unit->name, err) ?: unit_check(keeper, unit, err);
	}
	for (; rc == CHECK_UNREACHED; rc = unit_check(keeper, unit, err))
		clock_sleep_until(mono_add_ms(clock_now(), AGAIN_MS));
	if (!rc && !undo_knows_start(unit->name))
		watch_renew(keeper, unit);
	later_watch(keeper, unit);
	parts_learn(keeper, unit);
	if (rc)
		journal_quote(unit->name);
	else
		triggers_restore(keeper, unit, 0);
	/* A shutdown cancels each start. That is no failure: the halt of the node is on its way, and ends this call. */
	if (rc && systemd_is_shutting_down())
		clock_sleep_until(mono_add_ms(clock_now(), HALT_MS));
	return rc;
}

/* S11: systemctl does not wait for its parts. A list that is too long gets shorter as they end. */
static int whole_end(const struct keeper *keeper, const struct resource *unit,
		     int (*end)(const char *name, struct err *err), struct err *err)
{
	json_t *parts = json_object(), *value;
	int rc, unread, unlisted, lists = 0;
	struct err why, lack;
	const char *name;

	unread = parts_note(keeper, unit, parts, &why);
	rc = end(unit->name, err);
	if (unread)
		rc = (*err = why).rc;
	do {
		unlisted = parts_list(keeper, unit, parts, &lack);
		json_object_foreach (parts, name, value) {
			if (end(name, &why))
				rc = (*err = why).rc;
		}
		json_object_clear(parts);
	} while (unlisted == RC_CONFIG && ++lists < LISTS_MAX);
	if (unlisted)
		rc = err_set(err, RC_STATE, lack.next, "%s", lack.text);
	json_decref(parts);
	return rc;
}

static int unit_kill(const struct keeper *keeper, const struct resource *unit, struct err *err)
{
	int rc = 0;

	permits_withdraw(keeper, unit, err);
	/* That must not wait for any question. */
	systemctl("kill", "--signal=KILL", unit->name, NULL, err);
	whole_end(keeper, unit, unit_name_kill, err);
	while (++unit < resources_end(keeper))
		if (unit->kind == RESOURCE_AGENT)
			unit_stray_kill(resource_use(unit).unit);
		else if (unit->kind == RESOURCE_UNIT && whole_probe(keeper, unit, err) &&
			 whole_end(keeper, unit, unit_name_later_kill, err))
			rc = err->rc;
	return rc;
}

/* Stop this trigger if it would start one of `units`. */
static int trigger_stop(const char *trigger, json_t *units, struct err *err)
{
	char shown[SHOWN_BYTES];
	struct names names;
	const char *name;
	json_t *value;

	if (unit_triggered_show(trigger, shown, err))
		return err->rc;
	FOR_EACH_NAME (pattern, &names, shown, "\nTriggers=") {
		json_object_foreach (units, name, value) {
			if (fnmatch(pattern, name, FNM_NOESCAPE) == 0)
				return unit_name_stop(trigger, err);
		}
	}
	return 0;
}

/* Validation refuses upholders. If one has come since, its stop is milder than the loss of the node.
 * It upholds nothing once its stop has begun, so nobody waits for that. */
static void upholders_stop(const char *held)
{
	char shown[SHOWN_BYTES];
	struct names names;
	struct err ignored;

	if (unit_properties_show(held, "--property=UpheldBy", shown, &ignored))
		return;
	FOR_EACH_NAME (name, &names, shown, "\nUpheldBy=") {
		keeper_say("unit %s: upholds %s, and is told to stop", name, held);
		keeper_run((const char *[]){ "systemctl", "stop", "--no-block", OUT_OF_TURN, "--",
					     name, NULL },
			   NULL, 0, &ignored);
	}
}

/* S11: stop the units that would start this one, or a part of it, again. */
static int starters_stop(const struct keeper *keeper, const struct resource *unit, struct err *err)
{
	char id[UNIT_NAME_BYTES];
	json_t *units = json_object(), *value;
	const char *name;
	int rc = 0;

	parts_note(keeper, unit, units, err); /* whole_end() tells of these failures */
	json_object_foreach (units, name, value) {
		if (unit_is_trigger(name))
			unit_name_stop(name, err);
	}
	json_object_set_new(units, unit_id(unit->name, id), json_true());
	for (const struct resource *it = keeper->package->resources; it < resources_end(keeper);
	     it++)
		if (it->kind == RESOURCE_UNIT && it != unit)
			rc = rc ?: trigger_stop(it->name, units, err);
	json_object_foreach (units, name, value) {
		upholders_stop(name);
	}
	json_decref(units);
	return rc;
}

/* S11: a part may come into being during the stop, as with a new connection. The second round knows it. */
static int alone_stop(const struct keeper *keeper, const struct resource *unit, struct err *err)
{
	unit_name_stop_begin(unit->halt_ms);
	watch_renew(keeper, unit);
	for (int round = 0; round < 2; round++) {
		if (starters_stop(keeper, unit, err) ||
		    whole_end(keeper, unit, unit_name_stop, err))
			break;
		if (parts_probe(keeper, unit, err) == 0) {
			parts_forget(keeper, unit);
			return 0;
		}
	}
	return err->rc = RC_STATE;
}

/* Stop each unit, from this resource on, that is in use or has a part in use. A start would adopt that, with the files that it
 * has open below a mount point. */
static int units_clear(const struct keeper *keeper, const struct resource *from, int are_strays,
		       struct err *err)
{
	if (permits_withdraw(keeper, from, err))
		return err->rc;
	for (; from < resources_end(keeper); from++) {
		if (from->kind != RESOURCE_UNIT)
			continue;
		if (whole_probe(keeper, from, err) == 0) {
			parts_forget(keeper, from);
			continue;
		}
		if (err->rc == RC_BUSY)
			keeper_say("unit %s: %s before its turn, and is stopped", from->name,
				   err->text);
		if (are_strays && keeper_file_put(keeper->package->name, STRAY_UNIT, from->name))
			return err_set(err, RC_INTERNAL, "make room in /run",
				       "unit %.100s: runs already", from->name);
		if (alone_stop(keeper, from, err))
			return err->rc;
	}
	return 0;
}

/* S11: of units that are down, from this resource on. */
static int leftovers_tell(const struct keeper *keeper, const struct resource *from, struct err *err)
{
	for (; from < resources_end(keeper); from++)
		if (from->kind == RESOURCE_UNIT && undo_check(from->name, err))
			return err->rc;
	return 0;
}

/* Any unit may be pulled in before its turn. So all are validated and watched before the package touches anything: an enabled
 * one is the machine's. The package may start here, so somebody has cleared up what its last stop has left. */
static int units_prepare(const struct keeper *keeper, const struct resource *from, struct err *err)
{
	char path[PATH_MAX];
	struct err why;

	for (const struct resource *it = from; it < resources_end(keeper); it++) {
		if (it->kind != RESOURCE_UNIT)
			continue;
		if (keeper_lacks(keeper->package->name, STRAY_UNIT))
			undo_forget(it->name);
		if (unit_validate(keeper, it, &why) || unit_rings_check(keeper, it, &why) ||
		    undo_watch(keeper, it->name, 0, &why))
			return err_set(err, why.rc, why.next, "unit %.100s: %s", it->name,
				       why.text);
	}
	/* S11: one that does not stop here must not start elsewhere. If this call is cut short, the file tells the halt. */
	if (units_clear(keeper, from, 1, err) || leftovers_tell(keeper, from, err))
		return err->rc = NOT_UNDONE;
	unlink(keeper_path(path, keeper->package->name, STRAY_UNIT));
	return 0;
}

static int agents_units_clear(const struct keeper *keeper, const struct resource *from,
			      struct err *err)
{
	struct err why;
	int rc = 0;

	for (; from < resources_end(keeper); from++) {
		const char *name = from->kind == RESOURCE_AGENT ? resource_use(from).unit : NULL;

		if (unit_stray_stop(name, &why)) {
			*err = why;
			rc = STOP_UNCONFIRMED;
		}
	}
	return rc;
}

/* S11: it may have pulled in or triggered later ones, or those of later agents. If the start has not reached them,
 * they get no stop of their own. */
static int unit_stop(const struct keeper *keeper, const struct resource *unit, struct err *err)
{
	/* systemd may stop others with it. */
	for (const struct resource *it = keeper->package->resources; it < unit; it++)
		if (it->kind == RESOURCE_UNIT && !undo_knows_start(it->name))
			watch_renew(keeper, it);
	later_watch(keeper, unit);
	return permits_withdraw(keeper, unit, err) ?: alone_stop(keeper, unit, err)
		       ?: units_clear(keeper, unit + 1, 0, err) ?: agents_units_clear(keeper, unit, err) ?: leftovers_tell(keeper, unit, err);
}

/* A start does not read the unit's scripts: to refuse it then would only keep the service down. */
static int unit_validate_new(const struct keeper *keeper, const struct resource *unit,
			     struct err *err)
{
	if (unit_validate(keeper, unit, err))
		return err->rc;
	return unit_scripts_check(keeper, unit->name, err);
}

const struct resource_driver unit_driver = {
	.needs = program_needs,
	.validate = unit_validate_new,
	.start = unit_start,
	.check = unit_check,
	.glance = unit_is_seen_active,
	.stop = unit_stop,
	.strays_end = units_prepare,
	.kill = unit_kill,
};
