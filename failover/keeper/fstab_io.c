/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fstab_io.c - refuses a file system that the machine could mount by itself. Caller: keeper.c, in a validation.
 *
 * "noauto" does not help. systemd mounts such a line for any unit that needs a path in it, and before it looks for that
 * unit's permit.
 */
#include <blkid.h>
#include <errno.h>
#include <glob.h>
#include <libmount.h>
#include <stdlib.h>
#include <string.h>

#include "base/path.h"
#include "failover/client/device_name_io.h"
#include "failover/keeper/keeper.h"
#include "failover/keeper/storage.h"
#include "failover/package_names_wire.h"
#include "host/file.h"
#include "host/mounted.h"

#define MOUNT_UNITS "{/etc,/run,/usr/local/lib,/usr/lib,/lib}/systemd/system/*.mount"

/* What the resource mounts, and where. For a volume group all three are "". */
struct own {
	const struct keeper *keeper;
	const char *source, *directory;
	char point[PATH_MAX];
};

/* blkid prints a tag with quotes, and mount takes it so. */
static const char *tag_unquote(const char *name, char text[PATH_MAX])
{
	char *key, *value;

	if (!device_name_is_tag(name) || blkid_parse_tag_string(name, &key, &value))
		return name;
	snprintf(text, PATH_MAX, "%s=%s", key, value);
	free(key);
	free(value);
	return text;
}

static bool is_own_device(const struct own *own, const char *what)
{
	char one[DEVICE_NUMBER_BYTES], other[DEVICE_NUMBER_BYTES], texts[2][PATH_MAX];
	const char *name = tag_unquote(what, texts[0]),
		   *source = tag_unquote(own->source, texts[1]);

	if (volumes_of(own->keeper, name))
		return true;
	if (device_name_number(name, one) && device_name_number(source, other))
		return strcmp(one, other) == 0;
	return strcmp(name, source) == 0 &&
	       (device_name_is_tag(name) || strncmp(name, "/dev/", 5) == 0);
}

/* That folder is not resolved: it may be on a server that is down. */
static int entry_check(const struct own *own, const char *file, const char *what, const char *where,
		       struct err *err)
{
	if (!is_own_device(own, what) &&
	    !(own->directory[0] &&
	      (paths_equal(where, own->directory) || paths_equal(where, own->point))))
		return 0;
	return err_set(err, RC_CONFIG,
		       "on each node remove that line, even with noauto, or mask that unit, and "
		       "run systemctl daemon-reload",
		       "%.100s has %.100s on %.100s, so systemd may mount it without the cluster",
		       file, what, where);
}

/* S1: what cannot be read may name it. */
static int unread(const char *path, struct err *err)
{
	if (errno == ENOENT)
		return 0;
	return err_set(err, RC_STATE, "mend or remove that file", "%.200s: cannot be read: %s",
		       path, strerror(errno));
}

static int lines_check(const struct own *own, struct err *err)
{
	struct libmnt_table *table = mnt_new_table_from_file("/etc/fstab");
	int rc = 0;

	if (!table)
		return unread("/etc/fstab", err);
	MOUNTED_FOR_EACH (line, table)
		if (!rc && mnt_fs_get_source(line) && mnt_fs_get_target(line))
			rc = entry_check(own, "/etc/fstab", mnt_fs_get_source(line),
					 mnt_fs_get_target(line), err);
	mnt_unref_table(table);
	return rc;
}

/* systemd tells only of the units that it has loaded, so the file is read. */
static int mount_unit_check(const struct own *own, const char *path, struct err *err)
{
	char text[16384], what[1024] = "", where[1024] = "";
	char *rest = text;

	if (file_read(path, text, sizeof text) < 0)
		return unread(path, err);
	for (const char *line; (line = strsep(&rest, "\n"));)
		if (sscanf(line, " What = %1023s", what) != 1)
			(void)sscanf(line, " Where = %1023[^\r]", where);
	return entry_check(own, path, what, where, err);
}

/* The first file of a name counts. It may be a mask, but one in /run ends with the next boot. */
static int is_overridden(const glob_t *units, size_t at)
{
	for (size_t i = 0; i < at; i++)
		if (strncmp(units->gl_pathv[i], "/run/", 5) != 0 &&
		    strcmp(basename(units->gl_pathv[i]), basename(units->gl_pathv[at])) == 0)
			return 1;
	return 0;
}

int fstab_check(const struct keeper *keeper, const struct resource *resource, struct err *err)
{
	struct own own = { .keeper = keeper,
			   .source = resource_use(resource).source ?: "",
			   .directory = package_mount_point(resource) ?: "" };
	glob_t units = { 0 };
	int rc;

	if (!own.directory[0] && resource->kind != RESOURCE_VOLUMES)
		return 0;
	if (own.directory[0] && keeper_path_resolve(own.directory, own.point, err))
		return err->rc;
	rc = lines_check(&own, err);
	glob(MOUNT_UNITS, GLOB_BRACE, NULL, &units);
	for (size_t i = 0; i < units.gl_pathc && !rc; i++)
		if (!is_overridden(&units, i))
			rc = mount_unit_check(&own, units.gl_pathv[i], err);
	globfree(&units);
	return rc;
}
