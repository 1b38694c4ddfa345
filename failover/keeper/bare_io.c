/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * bare_io.c - makes the folder below a mount immutable; see storage.h. Callers: the drivers of mounts, keeper.c.
 *
 * S11: a dependant or a cron job may outlast the mount, or run on a standby. It would write below the mount, and believe
 * that it has stored that.
 */
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/path.h"
#include "failover/keeper/keeper.h"
#include "failover/keeper/storage.h"
#include "failover/package_names_wire.h"
#include "host/mount_point.h"
#include "host/trust.h"

void bare_close(const struct resource *resource, int folder, const char *point, const char *source)
{
	struct stat bare, found;
	int rc;

	/* A folder that is bound to itself would stay closed. */
	if (package_mount_is_in_memory(resource) ||
	    (fstat(folder, &bare) == 0 && stat(source, &found) == 0 &&
	     bare.st_dev == found.st_dev && bare.st_ino == found.st_ino))
		return;
	if (!mount_point_is_empty(folder))
		keeper_say("%s: is not empty, and the mount hides its files; move them away, for "
			   "they can be written while nothing is mounted",
			   point);
	rc = mount_point_close(folder);
	if (rc)
		keeper_say("%s: cannot be made immutable: %s; what is written there while nothing "
			   "is mounted stays on this node",
			   point, strerror(-rc));
}

/* Then its folder is not there yet, or lies on a shared disk. */
static int may_lie_in_a_mount(const struct package *package, const char *point)
{
	for (unsigned r = 0; r < package->resources_count; r++) {
		const char *outer = package_mount_point(&package->resources[r]);

		if (outer && path_is_below(point, outer))
			return 1;
	}
	return package_has_base(package);
}

/* A script, or an agent that is not known, may mount anywhere. */
static int may_follow_a_mount(const struct package *package, const struct resource *resource)
{
	for (const struct resource *it = package->resources; it < resource; it++)
		if (it->kind != RESOURCE_VOLUMES && it->kind != RESOURCE_ADDRESS &&
		    !package_mount_point(it))
			return 1;
	return may_lie_in_a_mount(package, package_mount_point(resource));
}

int bare_validate(const struct package *package, const struct resource *resource, struct err *err)
{
	const char *point = package_mount_point(resource);
	char *above = strdupa(point ?: ""), *end;
	struct statx found;

	if (!point || access(point, F_OK) == 0 || may_follow_a_mount(package, resource))
		return 0;
	do {
		end = strrchr(above, '/');
		if (!end)
			return 0;
		*end = '\0';
	} while (statx(AT_FDCWD, above, AT_STATX_DONT_SYNC, 0, &found));
	if (!(found.stx_attributes & STATX_ATTR_IMMUTABLE))
		return 0;
	return err_set(err, RC_CONFIG, "if no package mounts there any more, run chattr -i on it",
		       "%.150s: cannot be made, for %.150s is immutable", point, above);
}

/* One with files may still serve without the cluster. By the descriptor, for a start may mount there meanwhile. */
static int unused_close(const char *point, struct err *err)
{
	const int folder = trust_mount_check(point, err)
				   ? -1
				   : trust_folder_open(point, 0755, NULL, err);
	struct statx found;
	int rc = 0;

	if (folder < 0)
		return err->rc;
	if (statx(folder, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, 0, &found) == 0 &&
	    found.stx_attributes_mask & ~found.stx_attributes & STATX_ATTR_MOUNT_ROOT &&
	    mount_point_is_empty(folder))
		rc = mount_point_close(folder);
	close(folder);
	return rc ? err_set(err, RC_UNSUPPORTED, NULL, "%.200s: %s", point, strerror(-rc)) : 0;
}

int bares_close(const struct package *package, struct err *err)
{
	int rc = 0;

	for (unsigned r = 0; r < package->resources_count; r++) {
		const struct resource *it = &package->resources[r];
		const char *point = package_mount_point(it);

		if (point && resource_use(it).device && !may_lie_in_a_mount(package, point) &&
		    unused_close(point, err))
			rc = err->rc;
	}
	return rc;
}
