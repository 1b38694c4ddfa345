/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * fstab_io.c - refuses a file system that the machine could mount by itself. Caller: keeper.c, in a validation.
 *
 * "noauto" does not help. systemd mounts such a line for any unit that needs a path in it, and before it looks for that
 * unit's permit.
 */
#include <mntent.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "failover/client/device_name_io.h"
#include "failover/keeper/keeper.h"
#include "failover/keeper/unit.h"
#include "failover/package_names_wire.h"

static int is_same_device(const char *a, const char *b)
{
	char one[DEVICE_NUMBER_BYTES], other[DEVICE_NUMBER_BYTES];

	if (device_name_number(a, one) && device_name_number(b, other))
		return strcmp(one, other) == 0;
	return strcmp(a, b) == 0 && (device_name_is_tag(a) || strncmp(a, "/dev/", 5) == 0);
}

/* The points of other lines are not resolved: they may be on a server that is down. */
static int lines_check(const char *source, const char *directory, const char *point,
		       struct err *err)
{
	FILE *file = setmntent("/etc/fstab", "re");
	const struct mntent *line;
	int rc = 0;

	while (file && !rc && (line = getmntent(file)))
		if (strcmp(line->mnt_dir, directory) == 0 || strcmp(line->mnt_dir, point) == 0 ||
		    is_same_device(line->mnt_fsname, source))
			rc = err_set(
				err, RC_CONFIG,
				"remove that line on each node, and run systemctl daemon-reload",
				"/etc/fstab has %.100s on %.100s; even with noauto, systemd may "
				"mount that without the cluster",
				line->mnt_fsname, line->mnt_dir);
	if (file)
		endmntent(file);
	return rc;
}

/* systemctl takes a path for the name of its mount unit. One that only mirrors the kernel has no file. */
static int mount_unit_check(const char *point, struct err *err)
{
	char shown[SHOWN_BYTES];
	struct names names;
	const char *file;

	if (access("/run/systemd/system", F_OK))
		return 0;
	if (unit_properties_show(point, "--property=FragmentPath,LoadState", shown, err))
		return err->rc;
	file = unit_names_first(&names, shown, "\nFragmentPath=");
	if (!file || !strstr(shown, "\nLoadState=loaded\n"))
		return 0;
	return err_set(err, RC_CONFIG, "remove that on each node, and run systemctl daemon-reload",
		       "by %.150s systemd may mount it without the cluster", file);
}

int fstab_check(const struct resource *resource, struct err *err)
{
	const char *source = package_agent_setting(resource, "Filesystem", "device")
				     ?: resource->name;
	const char *point, *directory = package_mount_point(resource);
	char real[PATH_MAX];

	if (!directory)
		return 0;
	point = realpath(directory, real) ?: directory;
	return lines_check(source, directory, point, err) ?: mount_unit_check(point, err);
}
