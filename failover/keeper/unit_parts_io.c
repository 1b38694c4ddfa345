/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * unit_parts_io.c - which units belong to a package: those that it names, and their parts; see unit.h.
 */
#include <string.h>
#include <unistd.h>

#include "failover/client/permit_io.h"
#include "failover/keeper/keeper.h"
#include "failover/keeper/unit.h"

enum { NOTED_MAX = 256 };

const struct resource *unit_named(const struct keeper *keeper, const char *name)
{
	for (unsigned i = 0; i < keeper->package->resources_count; i++) {
		const struct resource *it = &keeper->package->resources[i];
		const size_t length = it->kind == RESOURCE_UNIT ? strlen(it->name) : 0;

		if (length && strncmp(it->name, name, length) == 0 &&
		    (!name[length] || strcmp(name + length, ".service") == 0))
			return it;
	}
	return NULL;
}

const struct resource *resources_end(const struct keeper *keeper)
{
	return keeper->package->resources + keeper->package->resources_count;
}

int parts_list(const struct keeper *keeper, const struct resource *unit, json_t *parts,
	       struct err *err)
{
	json_t *found = json_object(), *value;
	char id[UNIT_NAME_BYTES];
	const char *name;
	int rc;

	for (const struct resource *it = keeper->package->resources; it < resources_end(keeper);
	     it++)
		if (it->kind == RESOURCE_UNIT)
			json_object_set_new(found, unit_id(it->name, id), json_false());
	rc = unit_parts_add(unit->name, found, err);
	json_object_foreach (found, name, value) {
		if (json_is_true(value))
			json_object_set(parts, name, value);
	}
	json_decref(found);
	return rc;
}

static const char *parts_record(const struct keeper *keeper, const struct resource *unit)
{
	return keeper_numbered("parts", (unsigned)(unit - keeper->package->resources));
}

int parts_note(const struct keeper *keeper, const struct resource *unit, json_t *parts,
	       struct err *err)
{
	const char *package = keeper->package->name;
	json_t *noted = keeper_record(package, parts_record(keeper, unit));
	struct err ignored;

	parts_list(keeper, unit, parts, &ignored);
	if (!noted && !keeper_lacks(package, parts_record(keeper, unit)))
		return err_set(err, RC_STATE, "see df /run, and the limit of open files",
			       "the note of its parts cannot be read");
	json_object_update(parts, noted);
	if (json_object_size(parts) > json_object_size(noted) &&
	    (json_object_size(parts) > NOTED_MAX ||
	     keeper_record_put(package, parts_record(keeper, unit), json_copy(parts))))
		keeper_say("unit %s: its %zu parts cannot be noted, so a stop may miss what one of "
			   "them has triggered; name each timer",
			   unit->name, json_object_size(parts));
	json_decref(noted);
	return 0;
}

void parts_learn(const struct keeper *keeper, const struct resource *unit)
{
	const struct resource *it = keeper->package->resources;
	struct err ignored;

	for (const struct resource *later = unit + 1; later < resources_end(keeper); later++)
		if (later->kind == RESOURCE_UNIT)
			it = unit;
	for (; it <= unit; it++) {
		json_t *parts = json_object();

		if (it->kind == RESOURCE_UNIT)
			parts_note(keeper, it, parts, &ignored);
		json_decref(parts);
	}
}

void parts_forget(const struct keeper *keeper, const struct resource *unit)
{
	char path[PATH_MAX];

	unlink(keeper_path(path, keeper->package->name, parts_record(keeper, unit)));
}
