/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * source_io.c - from the name of what is to be mounted to a checked device; see source_io.h.
 */
#include "failover/keeper/source_io.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "failover/client/device_name_io.h"
#include "failover/keeper/storage.h"
#include "failover/mount_options_wire.h"
#include "host/clock.h"
#include "host/trust.h"

int source_is_path(const char *name)
{
	return name[0] == '/' && name[1] != '/';
}

/* A union of FUSE has a list or a pattern of folders for its source. */
static int is_union(const char *name)
{
	return strncmp(name, "/dev/", 5) != 0 && (strstr(name, ":/") || strpbrk(name, "=*?["));
}

static int must_exist(const char *name)
{
	return source_is_path(name) && (!is_union(name) || access(name, F_OK) == 0);
}

/* S12: a link or a tag may lead to a copy at any time. So a start follows it once, and then checks and mounts that node.
 * A path must be there, or a disk could come after the checks. Any other source stays as it is. */
int source_resolve(const struct keeper *keeper, const char *name, char source[PATH_MAX],
		   struct err *err)
{
	char node[PATH_MAX];
	struct stat found;

	snprintf(source, PATH_MAX, "%s", name);
	if (device_name_is_tag(name) && copies_tag_find(keeper, name, source, err))
		return err->rc;
	if (!must_exist(source))
		return 0;
	if (!realpath(source, node) || stat(node, &found))
		return err_set(err, RC_CONFIG, "check that name, and name its volume group with vg",
			       "%s: %s", name, strerror(errno));
	if (S_ISBLK(found.st_mode))
		snprintf(source, PATH_MAX, "%s", node);
	return 0;
}

void source_await(const char *name, int64_t ms)
{
	enum { AGAIN_MS = 20 };
	const mono_t until = mono_add_ms(clock_now(), ms);
	struct err ignored;

	for (int is_first = 1; must_exist(name) && mono_before(clock_now(), until); is_first = 0) {
		if (trust_mount_check(name, &ignored) || access(name, F_OK) == 0)
			return;
		if (is_first)
			keeper_say("%s: is not there, and is waited for", name);
		clock_sleep_until(mono_add_ms(clock_now(), AGAIN_MS));
	}
}

int source_identity_check(const struct keeper *keeper, const char *name, const char *source,
			  struct err *err)
{
	if (storage_owner_check(keeper, source, err) || copies_guard_check(keeper, source, err) ||
	    copies_members_check(source, err))
		return err->rc;
	return copies_name_check(keeper, name, source, err);
}

/* S12: packaged follows only names below /dev when it looks for one disk in two packages. */
int source_name_check(const struct keeper *keeper, const char *name, struct err *err)
{
	char path[PATH_MAX];
	struct stat found;

	/* A keeper works in the root folder. */
	snprintf(path, sizeof path, "/%s", name);
	if (strncmp(name, "/dev/", 5) == 0 || stat(path, &found) || !S_ISBLK(found.st_mode) ||
	    storage_is_guarded(keeper, path))
		return 0;
	return err_set(err, RC_CONFIG, "name it below /dev, as /dev/disk/by-id has it",
		       "%.200s: is a disk, and under this name another package could have it too",
		       name);
}

/* The release of another lock could not free a disk that has a part of this file system. */
static int members_owner_check(const struct keeper *keeper, const char *source, const char *options,
			       struct err *err)
{
	json_auto_t *members = nullptr;
	char path[PATH_MAX];

	/* As by logdev= or journal_path=. */
	for (const char *at = options; (at = strstr(at, "=/dev/"));) {
		at++;
		snprintf(path, sizeof path, "%.*s", (int)strcspn(at, ", \t"), at);
		if (storage_owner_check(keeper, path, err))
			return err->rc;
	}
	if (keeper->conf->guards_count == storage_guards(keeper))
		return 0;
	members = copies_members(source);
	for (size_t i = 0; i < json_array_size(members); i++)
		if (storage_owner_check(keeper, json_string_value(json_array_get(members, i)), err))
			return err->rc;
	return 0;
}

/* S11: a loop device that mount(8) makes has no name here, so the stop could not find all its mounts. */
int source_options_check(const struct keeper *keeper, const char *source, const char *options,
			 struct err *err)
{
	const char *words = options ?: "", *inner = strstr(source, "#/");
	struct stat found;

	if (inner && stat(inner + 1, &found) == 0 &&
	    (S_ISBLK(found.st_mode) || S_ISREG(found.st_mode)))
		return err_set(err, RC_CONFIG, "name it alone, with the type fuse.HELPER",
			       "%.200s: hides a disk or an image behind its helper", source);
	/* S5: many nodes may have a bind mount, and each would run fsck. */
	if (options_bind(words) && stat(source, &found) == 0 && S_ISBLK(found.st_mode))
		return err_set(err, RC_CONFIG, "remove the option bind, or name a folder",
			       "%.200s: is a disk, which cannot be bound", source);
	if (!options_are_read_only(words) &&
	    (options_have(words, "loop") || strstr(words, "loop=") || strstr(words, "offset=") ||
	     strstr(words, "sizelimit=") ||
	     (!options_bind(words) && source[0] == '/' && stat(source, &found) == 0 &&
	      S_ISREG(found.st_mode))))
		return err_set(err, RC_CONFIG, "mount a block device directly, or mount it with ro",
			       "%.200s: would be mounted through a loop device, whose end cannot "
			       "be proven",
			       source);
	if (options_have(words, "degraded") && !options_are_read_only(words))
		return err_set(err, RC_CONFIG,
			       "remove that option, and repair a mirror under holdfast lock run",
			       "%.200s: with degraded, each node could write to another half of it",
			       source);
	return storage_whole_check(keeper, source, options, err)
		       ?: members_owner_check(keeper, source, words, err);
}
