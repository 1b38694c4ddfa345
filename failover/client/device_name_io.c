/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * device_name_io.c - from a name in a package's file to a block device; see device_name_io.h.
 */
#include "failover/client/device_name_io.h"

#include <ctype.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/path.h"
#include "host/disk_identity.h"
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

static int udev_link_tag(const char *name, char *tag, size_t size)
{
	static const char *const kinds[] = { "UUID=", "LABEL=", "PARTUUID=", "PARTLABEL=" };
	char folder[PATH_MAX], real[PATH_MAX];

	snprintf(folder, sizeof folder, "%.*s", (int)(basename(name) - name), name);
	if (name[0] != '/' || !realpath(folder, real))
		return 0;
	for (size_t k = 0; k < sizeof kinds / sizeof *kinds; k++) {
		size_t used = (size_t)snprintf(tag, size, "%s", kinds[k]);

		tag_path(kinds[k], used - 1, folder);
		if (!paths_equal(real, folder))
			continue;
		for (name = basename(name); *name && used + 1 < size; name++, used++) {
			tag[used] = *name;
			if (strncmp(name, "\\x", 2) == 0 && name[2] && name[3]) {
				tag[used] = (char)strtol((char[]){ name[2], name[3], 0 }, NULL, 16);
				name += 3;
			}
		}
		tag[used] = '\0';
		return 1;
	}
	return 0;
}

int device_link_tag(const char *name, char *tag, size_t size)
{
	enum { LINKS_MAX = 40 }; /* path_resolution(7) */
	char path[PATH_MAX], next[PATH_MAX];

	snprintf(path, sizeof path, "%s", name);
	for (unsigned links = 0; !udev_link_tag(path, tag, size); links++) {
		const ssize_t got = path[0] == '/' ? readlink(path, next, sizeof next) : -1;
		char *end;

		if (got <= 0 || links == LINKS_MAX)
			return 0;
		end = next[0] == '/' ? path : basename(path);
		snprintf(end, (size_t)(path + sizeof path - end), "%.*s", (int)got, next);
	}
	return 1;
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

static int begins(const char *id, const char *head)
{
	return id && strncmp(id, head, strlen(head)) == 0;
}

/* Serial numbers and a vendor's texts repeat, in virtual machines above all. So may NAA 3 (SPC-4, 7.8.6.6.3). */
static int is_worldwide(const char *id)
{
	return (begins(id, "naa.") && !begins(id, "naa.3")) || begins(id, "eui.") ||
	       begins(id, "uuid.") || begins(id, "dm.LVM-");
}

/* It uses all of each device below it, which therefore stand for it. 9 is the major number of md. */
static int is_transparent(const char *id)
{
	return begins(id, "dm.mpath-") || begins(id, "dm.CRYPT-") || begins(id, "block.9:");
}

static void id_add(const char *number, void *ids)
{
	char id[DISK_ID_BYTES], lasting[DISK_ID_BYTES], unit[48], part[8];

	device_identity(number, id);
	disk_identity_lasting(id, lasting);
	/* A multipath map of NVMe, and its partitions. */
	if (sscanf(lasting, "dm.mpath-%47s", unit) == 1)
		snprintf(lasting, sizeof lasting, "%s", unit);
	else if (sscanf(lasting, "dm.part%7[0-9]-mpath-%47s", part, unit) == 2)
		snprintf(lasting, sizeof lasting, "%s_part_%s", unit, part);
	if (is_worldwide(lasting) || begins(lasting, "naa."))
		json_array_append_new(ids, json_string(lasting));
	else if (!is_transparent(id))
		json_array_append_new(ids, json_string(number));
}

static json_t *ids_of(const char *number)
{
	json_t *ids = json_array();

	device_stack_each(number, id_add, ids);
	if (!json_array_size(ids))
		json_array_append_new(ids, json_string(number));
	return ids;
}

json_t *device_name_ids(const char *name)
{
	char number[DEVICE_NUMBER_BYTES];

	return device_name_number(name, number) ? ids_of(number) : NULL;
}

json_t *device_disk_ids(const char *path)
{
	char number[DEVICE_NUMBER_BYTES], node[DEVICE_NODE_BYTES];
	struct err ignored;

	return device_number(device_of_generic(path, node) ? path : node, number, &ignored)
		       ? NULL
		       : ids_of(number);
}

int device_ids_are_worldwide(const json_t *ids)
{
	for (size_t i = 0; i < json_array_size(ids); i++)
		if (is_worldwide(json_string_value(json_array_get(ids, i))))
			return 1;
	return 0;
}

/* Is the first of `lower` among `upper`? */
static int carries(const json_t *lower, const json_t *upper, int is_same_node)
{
	const json_t *own = json_array_get(lower, 0);

	for (size_t i = 0; i < json_array_size(upper); i++)
		if (json_equal(own, json_array_get(upper, i)))
			return is_same_node || is_worldwide(json_string_value(own));
	return 0;
}

int device_ids_overlap(const json_t *a, const json_t *b, int is_same_node)
{
	return carries(a, b, is_same_node) || carries(b, a, is_same_node);
}

int device_name_touches(const char *name, const char *disk)
{
	json_t *of_name = device_name_ids(name), *of_disk = of_name ? device_disk_ids(disk) : NULL;
	const int touches = (name && strcmp(name, disk) == 0) ||
			    device_ids_overlap(of_name, of_disk, 1);

	json_decref(of_name);
	json_decref(of_disk);
	return touches;
}

static const json_t *ids_recall(json_t *known, const char *name)
{
	if (!json_object_get(known, name))
		json_object_set_new_nocheck(known, name, device_name_ids(name) ?: json_array());
	return json_object_get(known, name);
}

int device_names_check(const struct package *package, const struct package *other,
		       const struct cluster_conf *conf, json_t *known, struct err *err)
{
	int rc = 0;

	if (strcmp(package->name, other->name) == 0)
		return 0;
	known = json_incref(known) ?: json_object();
	for (unsigned r = 0; r < package->resources_count; r++) {
		const char *name = device_name_of(package, r, conf);

		for (unsigned k = 0; name && rc == 0 && k < other->resources_count; k++) {
			const char *alias = device_name_of(other, k, conf);

			if (alias && device_ids_overlap(ids_recall(known, name),
							ids_recall(known, alias), 1))
				rc = err_set(err, RC_CONFIG, "a device belongs to one package",
					     "%s is the same device as %s of package %s", name,
					     alias, other->name);
		}
	}
	json_decref(known);
	return rc;
}
