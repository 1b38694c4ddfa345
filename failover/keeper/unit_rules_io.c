/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * unit_rules_io.c - refuses a unit that could start without the cluster, or outlast its stop (S11); see unit.h.
 */
#include <string.h>
#include <unistd.h>

#include "failover/client/permit_io.h"
#include "failover/keeper/keeper.h"
#include "failover/keeper/storage.h"
#include "failover/keeper/unit.h"
#include "failover/package_names_wire.h"

static int is_enabled(const char *shown)
{
	return strstr(shown, "\nUnitFileState=enabled") != NULL;
}

static int is_boot_target(const char *shown)
{
	struct names names;

	FOR_EACH_NAME (name, &names, shown, "\nNames=")
		if (strcmp(name, "default.target") == 0 || strcmp(name, "multi-user.target") == 0)
			return 1;
	return 0;
}

static const char *const starter_keys[] = { "\nTriggeredBy=", "\nWantedBy=", "\nRequiredBy=",
					    "\nBoundBy=",     "\nUpheldBy=", "\nOnSuccessOf=",
					    "\nOnFailureOf=", NULL };

/* Does the boot pull it in, by a chain of any length? 1, 0 or an rc. Those in `seen` are not asked again. */
static int starts_at_boot(const char *unit, json_t *seen, struct err *err)
{
	char shown[SHOWN_BYTES];
	struct names names;
	int found;

	if (json_object_get(seen, unit))
		return 0;
	json_object_set_new(seen, unit, json_true());
	found = unit_show(unit, shown, err) ?: is_boot_target(shown);
	for (const char *const *key = starter_keys; *key && !found; key++)
		FOR_EACH_NAME (name, &names, shown, *key)
			found = found ?: starts_at_boot(name, seen, err);
	return found;
}

/* A vendor's link, a drop-in or a generator pulls a unit in though nothing is enabled. No permit is demanded that early. */
static int boot_refuse(const char *who, const char *shown, json_t *seen, struct err *err)
{
	struct names names;

	for (const char *const *key = starter_keys; *key; key++) {
		FOR_EACH_NAME (name, &names, shown, *key) {
			const int found = starts_at_boot(name, seen, err);

			if (found > 0)
				err_set(err, RC_CONFIG,
					"see systemctl list-dependencies --reverse, and disable or "
					"cut that "
					"chain on each node",
					"%.100s would start %.100s at each boot, without the "
					"cluster",
					name, who);
			if (found)
				return err->rc;
		}
	}
	return 0;
}

int unit_boot_check(const char *name, struct err *err)
{
	char shown[SHOWN_BYTES];
	json_t *seen;
	int rc;

	if (access("/run/systemd/units", F_OK))
		return 0;
	seen = json_object();
	rc = unit_show(name, shown, err) ?: boot_refuse(name, shown, seen, err);
	json_decref(seen);
	return rc;
}

static int starters_check(const char *shown, json_t *seen, struct err *err)
{
	char other[SHOWN_BYTES];
	struct names names;

	for (const char *const *key = starter_keys; *key; key++) {
		FOR_EACH_NAME (name, &names, shown, *key) {
			if (unit_show(name, other, err))
				return err->rc;
			if (is_enabled(other))
				return err_set(
					err, RC_CONFIG, "run systemctl disable --now on each node",
					"%.100s is enabled, and would start it without the cluster",
					name);
		}
	}
	return boot_refuse("it", shown, seen, err);
}

/* Nobody can tell all that a unit will start. Ahead of a mount, that would write below the mount point. */
static int order_check(const struct keeper *keeper, const struct resource *unit, struct err *err)
{
	while (++unit < resources_end(keeper))
		if (package_agent_setting(unit, "Filesystem", "device"))
			return err_set(err, RC_CONFIG,
				       "name the mount first; a unit that the mount needs belongs "
				       "into a package that this one depends on",
				       "it comes before the mount %s, and what it starts could "
				       "write below that",
				       unit->name);
	return 0;
}

/* Such a unit stays active whatever becomes of its parts. Debian's postgresql.service is one. */
static int umbrella_check(const struct keeper *keeper, const struct resource *unit, struct err *err)
{
	char shown[SHOWN_BYTES];
	struct names names;

	if (unit_properties_show(unit->name, "--property=ExecStart,ConsistsOf", shown, err))
		return err->rc;
	if (!strstr(shown, "/bin/true ; argv[]="))
		return 0;
	FOR_EACH_NAME (name, &names, shown, "\nConsistsOf=")
		if (!unit_named(keeper, name))
			return err_set(err, RC_CONFIG, "name that unit instead",
				       "it only stands for %.100s, which nobody would watch", name);
	return 0;
}

/* "ExecStart={ path=/bin/x ; argv[]=x -a ; ... }" becomes "/bin/x -a ; ... }". With "@" a unit gives argv[0] any name. */
static const char *command_of(char *line)
{
	char *path = strstr(line, "path="), *arguments = strstr(line, " ; argv[]=");

	if (!path || !arguments)
		return line;
	memset(arguments, ' ', strlen(" ; ") + strcspn(arguments + strlen(" ; "), " "));
	return path + strlen("path=");
}

/* S11: only its ExecStop= would end a container, or a session. A node without quorum cannot wait for that, and systemd skips it after
 * a start that has failed halfway. */
static int commands_refuse(const char *name, struct err *err)
{
	char shown[SHOWN_BYTES], *rest = shown;

	if (unit_properties_show(name, "--property=ExecStartPre,ExecStart,ExecStartPost", shown,
				 err))
		return err->rc;
	for (char *line; (line = strsep(&rest, "\n"));) {
		const char *command = command_of(line);
		const char *leaver = strncmp(line, "ExecStart=", 10) == 0
					     ? program_leaves_unit(command)
					     : NULL;

		if (leaver)
			return err_set(err, RC_CONFIG,
				       "use User=, or run that command as a service",
				       "%.100s runs %s, so its processes would leave it and "
				       "outlast a kill",
				       name, leaver);
		if (program_starts_container(command, 1))
			return err_set(err, RC_CONFIG,
				       "see \"Containers and guests\" in the guide's services.md",
				       "the container of %.100s would outlast a kill, and could "
				       "then run twice",
				       name);
	}
	return 0;
}

/* S11: systemd neither ends the users of a mount, nor proves that its device is free. */
static int mount_refuse(const char *name, struct err *err)
{
	const char *kind = strrchr(name, '.') ?: "";

	if (strcmp(kind, ".mount") != 0 && strcmp(kind, ".automount") != 0)
		return 0;
	return err_set(err, RC_CONFIG, "mount it by fs_name, or --fs",
		       "any user of the mount %.100s would fail its stop", name);
}

/* S11: what is upheld comes back after each stop and each kill. systemd tells only of upholders that it has loaded, so both
 * ends are refused. */
static int upholding_refuse(const char *who, const char *shown, struct err *err)
{
	struct names names;
	const char *held = unit_names_first(&names, shown, "\nUpholds=");
	const char *other = held ?: unit_names_first(&names, shown, "\nUpheldBy=");

	if (!other)
		return 0;
	return err_set(err, RC_CONFIG, "replace Upholds= by Wants= and Restart=",
		       "%.100s upholds %.100s, so a stop would not last", held ? who : other,
		       held ?: who);
}

/* `who`: "it", or a name. `is_stopped_by_name`: systemd does not stop it along with another. */
static int stop_check(const char *who, const char *shown, int is_stopped_by_name, struct err *err)
{
	if (is_stopped_by_name && strstr(shown, "\nRefuseManualStop=yes\n"))
		return err_set(err, RC_CONFIG, "override that with systemctl edit",
			       "%.100s has RefuseManualStop=yes, so it could not be stopped", who);
	if (strstr(shown, "\nPAMName=") && !strstr(shown, "\nPAMName=\n"))
		return err_set(
			err, RC_CONFIG, "remove that, or run its program as a service",
			"%.100s has PAMName=, so its processes would leave it and outlast its stop",
			who);
	return upholding_refuse(who, shown, err);
}

/* The trigger is asked, for its service knows it only while it is loaded. Any instance speaks for a pattern. */
static int triggered_check(const char *trigger, struct err *err)
{
	char shown[SHOWN_BYTES], sample[UNIT_NAME_BYTES];
	struct names names;

	if (unit_triggered_show(trigger, shown, err))
		return err->rc;
	FOR_EACH_NAME (name, &names, shown, "\nTriggers=") {
		const char *pattern = strstr(name, CONNECTIONS);

		if (pattern)
			snprintf(sample, sizeof sample, "%.*s@0.service", (int)(pattern - name),
				 name);
		if (unit_show(pattern ? sample : name, shown, err) ||
		    stop_check(name, shown, 1, err))
			return err->rc;
	}
	return 0;
}

static int target_refuse(const char *target, struct err *err)
{
	return err_set(err, RC_CONFIG,
		       "see systemctl list-dependencies, and disable what that requires",
		       "its stop would stop %.100s, which belongs to the machine", target);
}

/* A part may be enabled only in order that a unit of the package wants it. */
static int part_check(const struct keeper *keeper, const char *part, const json_t *parts,
		      json_t *seen, struct err *err)
{
	char shown[SHOWN_BYTES];
	struct names names;

	if (mount_refuse(part, err) || commands_refuse(part, err) || unit_show(part, shown, err))
		return err->rc;
	if (is_boot_target(shown))
		return target_refuse(part, err);
	FOR_EACH_NAME (name, &names, shown, "\nWantedBy=") {
		if (unit_named(keeper, name) || json_object_get(parts, name))
			continue;
		if (is_enabled(shown))
			return err_set(
				err, RC_CONFIG,
				"disable that on each node, and name it in the package",
				"its part %.100s is enabled, and would run without the cluster",
				part);
		if (strcmp(strrchr(part, '.') ?: "", ".target") == 0)
			return target_refuse(part, err);
	}
	/* The client of NFS shares this one with the server. It keeps no data. */
	if (strcmp(part, "rpc-svcgssd.service") != 0 && boot_refuse(part, shown, seen, err))
		return err->rc;
	return stop_check(part, shown, unit_is_trigger(part), err) ?: triggered_check(part, err);
}

static int parts_check(const struct keeper *keeper, const struct resource *unit, json_t *seen,
		       struct err *err)
{
	json_t *parts = json_object(), *value;
	int rc = triggered_check(unit->name, err) ?: parts_list(keeper, unit, parts, err);
	const char *name;

	json_object_foreach (parts, name, value) {
		rc = rc ?: part_check(keeper, name, parts, seen, err);
	}
	json_decref(parts);
	return rc;
}

int unit_validate(const struct keeper *keeper, const struct resource *unit, struct err *err)
{
	char shown[SHOWN_BYTES];
	struct names names;
	const char *id;
	json_t *seen;
	int rc;

	if (unit_show(unit->name, shown, err))
		return err->rc;
	if (!strstr(shown, "\nLoadState=loaded\n"))
		return err_set(err, RC_CONFIG, "see systemctl status",
			       "it is unknown, masked or faulty");
	if (strstr(shown, "\nUnitFileState=enabled-runtime\n"))
		return err_set(
			err, RC_CONFIG,
			"run systemctl disable --runtime, or tell its generator; services.md has "
			"the "
			"way for PostgreSQL and Postfix",
			"it is enabled in /run, so systemd would start it without the cluster");
	if (is_enabled(shown))
		return err_set(err, RC_CONFIG, "run systemctl disable --now on each node",
			       "it is enabled, so systemd would start it without the cluster");
	if (stop_check("it", shown, 1, err) || mount_refuse(unit->name, err))
		return err->rc;
	/* systemd names it so wherever it tells of other units. */
	id = unit_names_first(&names, shown, "\nId=");
	if (id && unit_named(keeper, id) != unit)
		return err_set(err, RC_CONFIG, "use that name", "it is an alias of %.100s", id);
	if (commands_refuse(unit->name, err) || undo_is_needed(unit->name, err) < 0)
		return err->rc;
	seen = json_pack("{s:b}", id ?: unit->name, 1);
	rc = starters_check(shown, seen, err) ?: umbrella_check(keeper, unit, err) ?: parts_check(keeper, unit, seen, err);
	json_decref(seen);
	return rc ?: order_check(keeper, unit, err);
}

static int uses_disks_bare(const struct keeper *keeper)
{
	for (const struct resource *it = keeper->package->resources; it < resources_end(keeper);
	     it++)
		if (it->kind == RESOURCE_FILE_SYSTEM || resource_use(it).source ||
		    resource_use(it).group)
			return 0;
	return storage_guards(keeper) != 0;
}

/* The list names what is denied if it begins with "~", else what is allowed. A call with ":" gets that error.
 * S1: a systemd that shows no list denies nothing. */
static int filter_denies_rings(const char *shown)
{
	static const char key[] = "\nSystemCallFilter=", name[] = "io_uring_setup";
	const char *line = strstr(shown, key), *call = strstr(line ?: "", name);

	if (!line || line[strlen(key)] == '\n')
		return 0;
	if (line[strlen(key)] == '~')
		return call != NULL;
	return !call || call[strlen(name)] == ':';
}

int unit_rings_check(const struct keeper *keeper, const struct resource *unit, struct err *err)
{
	char shown[SHOWN_BYTES];

	if (!hold_is_unreserved() || !uses_disks_bare(keeper))
		return 0;
	if (unit_properties_show(unit->name, "--property=Id,SystemCallFilter", shown, err))
		return err->rc;
	if (!strstr(shown, ".service\n") || filter_denies_rings(shown))
		return 0;
	return err_set(err, RC_CONFIG, "give it SystemCallFilter=~io_uring_setup:ENOSYS",
		       "a guarded disk cannot reserve, so a write by io_uring could land after the "
		       "release");
}
