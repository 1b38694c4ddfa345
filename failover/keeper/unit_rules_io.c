/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * unit_rules_io.c - refuses a unit that could start without the cluster, or outlast its stop (S11);
 * see unit.h.
 */
#include <fnmatch.h>
#include <string.h>

#include "failover/client/permit_io.h"
#include "failover/keeper/keeper.h"
#include "failover/keeper/storage.h"
#include "failover/keeper/unit.h"
#include "failover/package_names_wire.h"

static int enabled_check(const json_t *properties, struct err *err)
{
	const char *id = property_text(properties, "Id");

	if (property_is(properties, "UnitFileState", "enabled"))
		return err_set(err, RC_CONFIG, "run systemctl disable --now on each node",
			       "%.100s is enabled, so systemd would start it without the cluster",
			       id);
	if (property_is(properties, "UnitFileState", "enabled-runtime"))
		return err_set(err, RC_CONFIG,
			       "run systemctl disable --runtime, or configure its generator as "
			       "services.md shows for PostgreSQL and Postfix",
			       "%.100s is enabled in /run, so systemd would start it without the "
			       "cluster",
			       id);
	return 0;
}

/* Neither the unit may be enabled, nor its socket, timer or path, nor the unit that it triggers. */
static int boot_check(const json_t *properties, struct err *err)
{
	static const char *const relations[] = { "TriggeredBy", "Triggers" };
	const json_t *name;
	size_t i;

	for (size_t r = 0; r < sizeof relations / sizeof *relations; r++) {
		json_array_foreach (json_object_get(properties, relations[r]), i, name) {
			json_auto_t *other = systemd_query(json_string_value(name), err);

			if (!other || enabled_check(other, err))
				return err->rc;
		}
	}
	return enabled_check(properties, err);
}

int unit_boot_check(const char *name, struct err *err)
{
	json_auto_t *properties = nullptr;

	if (!systemd_is_present())
		return 0;
	properties = systemd_query(name, err);
	return properties ? boot_check(properties, err) : err->rc;
}

/* An umbrella such as Debian's postgresql.service stays active when its server has crashed. */
static int umbrella_check(const struct package *package, const json_t *properties, struct err *err)
{
	const json_t *command = json_array_get(json_object_get(properties, "ExecStart"), 0), *part;
	const char *program = json_string_value(json_array_get(command, EXEC_PATH));
	size_t i;

	if (!program || strcmp(basename(program), "true") != 0)
		return 0;
	json_array_foreach (json_object_get(properties, "ConsistsOf"), i, part) {
		if (!package_names_unit(package, json_string_value(part)))
			return err_set(err, RC_CONFIG, "name that unit instead",
				       "it only stands for %.100s, which nobody would watch",
				       json_string_value(part));
	}
	return 0;
}

static int mount_order_check(const struct keeper *keeper, const struct resource *unit,
			     struct err *err)
{
	for (const struct resource *later = unit + 1; later < resources_end(keeper); later++)
		if (package_mount_point(later))
			return err_set(err, RC_CONFIG, "name the mount first",
				       "it comes before the mount %s, and could write into the "
				       "directory below that",
				       later->name);
	return 0;
}

/* Could the keeper stop all that this unit runs? */
static int stoppable_check(const json_t *properties, struct err *err)
{
	const char *name = property_text(properties, "Id");

	if (fnmatch("*.?(auto)mount", name, FNM_EXTMATCH) == 0)
		return err_set(err, RC_CONFIG, "mount it by fs_name, or --fs",
			       "any user of the mount %.100s would fail its stop", name);
	if (json_is_true(json_object_get(properties, "RefuseManualStop")))
		return err_set(err, RC_CONFIG, "override that with systemctl edit",
			       "%.100s has RefuseManualStop=yes, so it could not be stopped", name);
	if (*property_text(properties, "PAMName"))
		return err_set(err, RC_CONFIG, "remove that, or run its program as a service",
			       "%.100s has PAMName=, so its processes would leave it and outlast "
			       "its stop",
			       name);
	return unit_commands_check(properties, err);
}

int unit_start_check(const struct keeper *keeper, const struct resource *unit, struct err *err)
{
	json_auto_t *properties = systemd_query(unit->name, err);
	char id[UNIT_NAME_BYTES];

	if (!properties)
		return err->rc;
	if (!property_is(properties, "LoadState", "loaded"))
		return err_set(err, RC_CONFIG, "see systemctl status",
			       "it is unknown, masked or faulty");
	/* The permit goes by the unit's main name. */
	if (!property_is(properties, "Id", unit_id(unit->name, id)))
		return err_set(err, RC_CONFIG, "use that name", "it is an alias of %.100s",
			       property_text(properties, "Id"));
	if (umbrella_check(keeper->package, properties, err) || boot_check(properties, err) ||
	    stoppable_check(properties, err))
		return err->rc;
	return mount_order_check(keeper, unit, err);
}

int unit_validate(const struct keeper *keeper, const struct resource *unit, struct err *err)
{
	json_auto_t *names = json_pack("[s]", unit->name);

	if (unit_start_check(keeper, unit, err) ||
	    unit_related_add(keeper->package, unit->name, names, err))
		return err->rc;
	for (size_t i = 0; i < json_array_size(names); i++) {
		const char *name = json_string_value(json_array_get(names, i));
		json_auto_t *properties = systemd_query(name, err);

		if (!properties || stoppable_check(properties, err) ||
		    unit_scripts_check(keeper->package, properties, err))
			return err->rc;
	}
	return 0;
}

static bool uses_raw_disks(const struct keeper *keeper)
{
	for (const struct resource *it = keeper->package->resources; it < resources_end(keeper);
	     it++)
		if (it->kind == RESOURCE_FILE_SYSTEM || resource_use(it).source ||
		    resource_use(it).group)
			return false;
	return storage_guards(keeper) != 0;
}

/* SystemCallFilter is a flag for an allow list, and the list. A denied call may end in ":ERRNO". */
static bool filter_denies_io_uring(const json_t *filter)
{
	const bool is_allow_list = json_is_true(json_array_get(filter, 0));
	const json_t *call;
	size_t i;

	json_array_foreach (json_array_get(filter, 1), i, call) {
		if (fnmatch("io_uring_setup*", json_string_value(call), 0) == 0)
			return !is_allow_list;
	}
	return is_allow_list;
}

/* The keeper adds no filter itself: systemd would then take setuid away from a unit with User=. */
int unit_io_uring_check(const struct keeper *keeper, const char *name, struct err *err)
{
	json_auto_t *properties = nullptr;

	if (!hold_is_unreserved() || !uses_raw_disks(keeper))
		return 0;
	properties = systemd_query(name, err);
	if (!properties)
		return err->rc;
	if (!json_object_get(properties, "ExecStart") ||
	    filter_denies_io_uring(json_object_get(properties, "SystemCallFilter")))
		return 0;
	return err_set(err, RC_CONFIG, "give it SystemCallFilter=~io_uring_setup:ENOSYS",
		       "a guarded disk cannot reserve, so a write by io_uring could land after the "
		       "release");
}
