/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * multipath.c - the paths behind a dm-multipath device; see multipath.h.
 */
#include "host/multipath.h"

#include <dirent.h>
#include <stdio.h>
#include <string.h>

#include "host/device.h"
#include "host/file.h"

/* multipathd begins the uuid of a map with this, and kpartx that of its partitions otherwise. */
#define MAP_UUID_PREFIX "mpath-"

int multipath_read(const char *device, struct multipath *map)
{
	char number[DEVICE_NUMBER_BYTES], path[80], uuid[sizeof MAP_UUID_PREFIX];
	const struct dirent *entry;
	struct err ignored;
	DIR *folder;

	if (device[0] != '/' || device_number(device, number, &ignored))
		return 0;
	snprintf(path, sizeof path, "/sys/dev/block/%s/dm/uuid", number);
	if (file_read(path, uuid, sizeof uuid) < 0 || strcmp(uuid, MAP_UUID_PREFIX) != 0)
		return 0;
	snprintf(path, sizeof path, "/sys/dev/block/%s/dm/name", number);
	if (file_read(path, map->name, sizeof map->name) < 0)
		return 0;
	map->name[strcspn(map->name, "\n")] = '\0';
	snprintf(path, sizeof path, "/sys/dev/block/%s/slaves", number);
	folder = opendir(path);
	if (!folder)
		return 0;
	map->count = map->unlisted = 0;
	while ((entry = readdir(folder))) {
		if (entry->d_name[0] == '.')
			continue;
		if (map->count == MULTIPATH_PATHS_MAX)
			map->unlisted++;
		else
			snprintf(map->paths[map->count++], MULTIPATH_PATH_BYTES, "/dev/%.32s",
				 entry->d_name);
	}
	closedir(folder);
	return 1;
}
