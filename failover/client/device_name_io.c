/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * device_name_io.c - from a name in a package's file to a block device; see device_name_io.h.
 */
#include "failover/client/device_name_io.h"

#include <ctype.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "host/trust.h"

static size_t tag_length(const char *name)
{
	return strspn(name, "ABCDEFGHIJKLMNOPQRSTUVWXYZ");
}

int device_name_is_tag(const char *name)
{
	return name[tag_length(name)] == '=';
}

int device_tags_are_guarded(const struct package *package, const struct cluster_conf *conf)
{
	for (unsigned g = 0; g < conf->guards_count; g++)
		if (strcmp(conf->guards[g].lock, package->name) == 0 &&
		    conf->guards[g].url[0] == '/')
			return 1;
	return 0;
}

const char *device_name_of(const struct package *package, unsigned resource,
			   const struct cluster_conf *conf)
{
	const char *name = resource_use(&package->resources[resource]).device;

	return name && device_name_is_tag(name) && device_tags_are_guarded(package, conf) ? NULL
											  : name;
}

/* udev has a link for each tag, and escapes some characters of its value. */
static void tag_path(const char *name, size_t tag, char path[PATH_MAX])
{
	size_t used = (size_t)snprintf(path, PATH_MAX, "/dev/disk/by-");

	for (size_t i = 0; name[i] && used + sizeof "\\x00" < PATH_MAX; i++) {
		const unsigned char c = (unsigned char)name[i];

		if (i <= tag)
			path[used++] = (char)(i < tag ? tolower(c) : '/');
		else if (isalnum(c) || c >= 0x80 || strchr("#+-.:=@_", c))
			path[used++] = (char)c;
		else
			used += (size_t)snprintf(path + used, PATH_MAX - used, "\\x%02x", c);
	}
	path[used] = '\0';
}

int device_name_number(const char *name, char number[DEVICE_NUMBER_BYTES])
{
	char path[PATH_MAX];
	struct err ignored;

	if (!name)
		return 0;
	if (device_name_is_tag(name))
		tag_path(name, tag_length(name), path);
	else
		snprintf(path, sizeof path, "%s", name);
	/* No keeper follows a link that a user could have placed, as in /dev/shm. */
	return strncmp(path, "/dev/", 5) == 0 && trust_mount_check(path, &ignored) == 0 &&
	       device_number(path, number, &ignored) == 0;
}

static int leads_to(const char *name, const char *number)
{
	char found[DEVICE_NUMBER_BYTES];

	return device_name_number(name, found) && strcmp(number, found) == 0;
}

int device_names_check(const struct package *package, const struct package *other,
		       const struct cluster_conf *conf, const char *node, struct err *err)
{
	char number[DEVICE_NUMBER_BYTES];

	if (strcmp(package->name, other->name) == 0 || !package_may_run_on(other, node))
		return 0;
	for (unsigned k = 0; k < other->resources_count; k++) {
		const char *alias = device_name_of(other, k, conf);

		if (!device_name_number(alias, number))
			continue;
		for (unsigned r = 0; r < package->resources_count; r++)
			if (leads_to(device_name_of(package, r, conf), number))
				return err_set(err, RC_CONFIG, "a device belongs to one package",
					       "%s is the same device as %s of package %s",
					       device_name_of(package, r, conf), alias,
					       other->name);
	}
	return 0;
}

int device_name_touches(const char *name, const char *disk)
{
	char number[DEVICE_NUMBER_BYTES], below[DEVICE_NUMBER_BYTES], node[DEVICE_NODE_BYTES];
	struct err ignored;

	return name &&
	       (strcmp(name, disk) == 0 ||
		(device_name_number(name, number) &&
		 device_number(device_of_generic(disk, node) ? disk : node, below, &ignored) == 0 &&
		 device_touches(number, below)));
}
