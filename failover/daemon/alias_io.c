/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * alias_io.c - which packages name the same block device of this node?
 *
 * The rules across packages compare names. One disk has many, and only a node can tell that they are the same (S12).
 * The op "package-devices" answers before an apply. A halted node has an old log, so the client brings it the names that
 * the cluster has now. Names change, and nodes are off at times. So each start looks again.
 */
#include "failover/client/device_name_io.h"
#include "failover/daemon/packaged.h"

/* The devices of the applied packages that may run on that node: pairs of a package and a name. */
static json_t *applied_list(const char *node)
{
	json_t *applied = json_array();

	FOR_EACH_PACKAGE (p, &packaged.world) {
		const struct package *package = packaged.world.packages[p];

		for (unsigned r = 0; r < package->resources_count; r++) {
			const char *name = device_name_of(package, r, packaged.world.conf);

			if (name && package_may_run_on(package, node))
				json_array_append_new(applied,
						      json_pack("[s, s]", package->name, name));
		}
	}
	return applied;
}

/* Those of them that use that device. */
static json_t *users_find(const json_t *applied, const char *number)
{
	char other[DEVICE_NUMBER_BYTES];
	json_t *users = json_object(), *pair;
	size_t i;

	json_array_foreach (applied, i, pair) {
		json_t *name = json_array_get(pair, 1);

		if (device_name_number(json_string_value(name), other) &&
		    strcmp(number, other) == 0)
			json_object_set(users, json_string_value(json_array_get(pair, 0)), name);
	}
	return users;
}

void alias_devices_run(struct rpc_call *call)
{
	static struct package package;
	const char *text = member_text(call->request, "text"),
		   *node = member_text(call->request, "for");
	char number[DEVICE_NUMBER_BYTES];
	struct err err = { 0 };
	json_t *devices, *applied;

	if (*node) {
		rpc_call_ok(call, json_pack("{s:o}", "applied", applied_list(node)));
		return;
	}
	if (package_read(&package, "package", text, strlen(text), &err)) {
		rpc_call_fail(call, &err);
		return;
	}
	applied = json_incref(json_object_get(call->request, "applied"))
			  ?: applied_list(node_name(packaged.self));
	devices = json_array();
	for (unsigned r = 0; r < package.resources_count; r++) {
		const char *name = device_name_of(&package, r, packaged.world.conf);

		if (device_name_number(name, number))
			json_array_append_new(devices, json_pack("{s:s, s:s, s:o}", "name", name,
								 "number", number, "users",
								 users_find(applied, number)));
	}
	json_decref(applied);
	rpc_call_ok(call, json_pack("{s:o}", "devices", devices));
}

int alias_start_check(unsigned p, struct err *err)
{
	const struct package *package = packaged.world.packages[p];
	int has_device = 0;

	for (unsigned r = 0; r < package->resources_count; r++)
		has_device |= device_name_of(package, r, packaged.world.conf) != NULL;
	FOR_EACH_PACKAGE (q, &packaged.world)
		if (has_device &&
		    device_names_check(package, packaged.world.packages[q], packaged.world.conf,
				       node_name(packaged.self), err))
			return err->rc;
	return 0;
}

static int is_nowhere(unsigned p)
{
	FOR_EACH_NAMED_NODE (n)
		if (copy_state_of(p, n) || packaged.world.states[p].copies[n].has_leftovers)
			return 0;
	return 1;
}

int alias_guards_check(unsigned p, const json_t *disks, struct err *err)
{
	const struct package *package = packaged.world.packages[p];
	const json_t *disk;
	size_t i;

	json_array_foreach (disks, i, disk) {
		const char *lock = member_text(disk, "lock");

		/* A dependant gets the disk with its base, at their next start. */
		if (strcmp(package->name, lock) == 0 ||
		    (package_runs_with(package, lock) && is_nowhere(p)))
			continue;
		for (unsigned r = 0; r < package->resources_count; r++) {
			const char *name = device_name_of(package, r, packaged.world.conf);

			if (device_name_touches(name, member_text(disk, "path")))
				return err_set(
					err, RC_STATE, "a disk belongs to one package",
					"GUARDED_DISK %.64s: package %s uses that disk, as %.200s",
					member_text(disk, "lock"), package->name, name);
		}
	}
	return 0;
}
