/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * alias_io.c - the op "package-devices": which packages name the same block device of this node?
 *
 * The rules across packages compare names. One disk has many, and only a node can tell that they are the same (S12).
 * Only links below /dev are followed, so no disk is read and nothing waits.
 */
#include <ctype.h>

#include "failover/daemon/packaged.h"
#include "host/device.h"

/* Returns whether the resource names a block device that is here now. udev has a link for UUID= and its like. */
static int number_find(const struct resource *resource, char number[DEVICE_NUMBER_BYTES])
{
	const char *name = resource_use(resource).device ?: "";
	const size_t tag = strspn(name, "ABCDEFGHIJKLMNOPQRSTUVWXYZ");
	char path[PATH_MAX];
	struct err ignored;

	if (name[tag] == '=')
		snprintf(path, sizeof path, "/dev/disk/by-%.*s/%s", (int)tag, name, name + tag + 1);
	else
		snprintf(path, sizeof path, "%s", name);
	for (size_t i = 0; name[tag] == '=' && i < tag && i < sizeof path / 2; i++)
		path[strlen("/dev/disk/by-") + i] = (char)tolower(name[i]);
	return strncmp(path, "/dev/", 5) == 0 && device_number(path, number, &ignored) == 0;
}

/* The applied packages that may run here, and use that device. */
static json_t *users_find(const char *number)
{
	const char *self = packaged.world.conf->nodes[packaged.self].name;
	char other[DEVICE_NUMBER_BYTES];
	json_t *users = json_object();

	FOR_EACH_PACKAGE (p, &packaged.world) {
		const struct package *package = packaged.world.packages[p];

		for (unsigned r = 0; r < package->resources_count; r++)
			if (package_may_run_on(package, self) &&
			    number_find(&package->resources[r], other) &&
			    strcmp(number, other) == 0)
				json_object_set_new(
					users, package->name,
					json_string(resource_use(&package->resources[r]).device));
	}
	return users;
}

void alias_devices_run(struct rpc_call *call)
{
	static struct package package;
	const char *text = member_text(call->request, "text");
	char number[DEVICE_NUMBER_BYTES];
	struct err err = { 0 };
	json_t *devices;

	if (package_read(&package, "package", text, strlen(text), &err)) {
		rpc_call_fail(call, &err);
		return;
	}
	devices = json_array();
	for (unsigned r = 0; r < package.resources_count; r++)
		if (number_find(&package.resources[r], number))
			json_array_append_new(
				devices, json_pack("{s:s, s:s, s:o}", "name",
						   resource_use(&package.resources[r]).device,
						   "number", number, "users", users_find(number)));
	rpc_call_ok(call, json_pack("{s:o}", "devices", devices));
}
