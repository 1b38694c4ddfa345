/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * volumes_active_io.c - see volumes_active_io.h.
 */
#include "failover/keeper/volumes_active_io.h"

#include <errno.h>
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "host/file.h"

/* The device mapper calls a volume "GROUP-VOLUME", and doubles each hyphen in both names.
 * Returns what follows `name` in `mapped`, or nullptr. */
static const char *name_skip(const char *mapped, const char *name)
{
	for (; *name; name++)
		if (*mapped++ != *name || (*name == '-' && *mapped++ != '-'))
			return nullptr;
	return mapped;
}

bool volume_name_matches(const char *mapped, const char *group, const char *volume)
{
	const char *rest = name_skip(mapped, group);

	if (!rest || rest[0] != '-' || rest[1] == '-')
		return false;
	if (!volume)
		return true;
	rest = name_skip(rest + 1, volume);
	return rest && !rest[0];
}

/* `uuids` is the UUID of the group followed by that of the volume, both without hyphens. */
static bool uuid_matches(const char *uuids, const char *group_uuid)
{
	for (const char *at = group_uuid; *at; at++)
		if (*at != '-' && *at != *uuids++)
			return false;
	return group_uuid[0] != '\0';
}

/* Gives "" for a mapping that is being made or removed. Returns false for any other error. */
static bool attribute_read(const char *directory, const char *name, char text[MAPPING_TEXT_BYTES])
{
	char path[PATH_MAX];
	ssize_t got;

	snprintf(path, sizeof path, "%s/%s", directory, name);
	got = file_read(path, text, MAPPING_TEXT_BYTES);
	text[got > 0 ? strcspn(text, "\n") : 0] = '\0';
	return got >= 0 || errno == ENOENT || errno == ENODEV || errno == EINVAL || errno == EIO;
}

struct volumes volumes_list(const char *group, const char *uuid)
{
	glob_t mappings = {};
	const int error = glob("/sys/block/dm-*", GLOB_ERR, nullptr, &mappings);
	struct volumes list = { .is_incomplete = error && error != GLOB_NOMATCH &&
						 errno != ENOENT };

	list.all = calloc(mappings.gl_pathc + 1, sizeof *list.all);
	if (!list.all)
		abort();
	for (size_t i = 0; i < mappings.gl_pathc; i++) {
		const char *directory = mappings.gl_pathv[i];
		struct volume *volume = &list.all[list.count];
		char id[MAPPING_TEXT_BYTES];

		snprintf(volume->node, sizeof volume->node, "/dev%s", strrchr(directory, '/'));
		if (!attribute_read(directory, "dm/name", volume->name) ||
		    !attribute_read(directory, "dm/uuid", id) ||
		    !attribute_read(directory, "dev", volume->number))
			list.is_incomplete = true;
		/* A multipath device may be named like a volume. */
		else if (strncmp(id, "LVM-", 4) == 0 &&
			 (uuid_matches(id + 4, uuid) ||
			  volume_name_matches(volume->name, group, nullptr)))
			list.count++;
	}
	globfree(&mappings);
	return list;
}
