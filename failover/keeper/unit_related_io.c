/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * unit_related_io.c - finds the units that stop together with a unit of a package; see unit.h.
 *
 * A timer, a socket or a target has no processes of its own. Without this its job, its connections
 * or its members would go on here while the package starts on another node (S11).
 */
#include <string.h>

#include "failover/client/permit_io.h"
#include "failover/keeper/unit.h"

bool package_names_unit(const struct package *package, const char *id)
{
	char named[UNIT_NAME_BYTES];

	for (unsigned r = 0; r < package->resources_count; r++)
		if (package->resources[r].kind == RESOURCE_UNIT &&
		    strcmp(unit_id(package->resources[r].name, named), id) == 0)
			return true;
	return false;
}

static bool array_has(const json_t *array, const json_t *wanted)
{
	for (size_t i = 0; i < json_array_size(array); i++)
		if (json_equal(json_array_get(array, i), wanted))
			return true;
	return false;
}

int unit_related_add(const struct package *package, const char *name, json_t *names,
		     struct err *err)
{
	static const char *const relations[] = { "TriggeredBy", "Triggers", "ConsistsOf",
						 "PropagatesStopTo" };
	json_auto_t *properties = systemd_query(name, err);
	json_t *other;
	size_t i;

	if (!properties)
		return err->rc;
	for (size_t r = 0; r < sizeof relations / sizeof *relations; r++) {
		json_array_foreach (json_object_get(properties, relations[r]), i, other) {
			const char *id = json_string_value(other);

			if (package_names_unit(package, id) || array_has(names, other))
				continue;
			json_array_append(names, other);
			if (unit_related_add(package, id, names, err))
				return err->rc;
		}
	}
	return 0;
}
