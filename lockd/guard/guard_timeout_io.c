/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * guard_timeout_io.c - the command timeout of a data disk; see guard_timeout_io.h.
 */
#include "lockd/guard/guard_timeout_io.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "host/device.h"
#include "host/disk/scsi_block.h"
#include "host/file.h"
#include "host/multipath.h"

constexpr unsigned long TIMEOUT_MOST_S = 3600;

static ssize_t attribute_read(const struct stat *node, const char *name, char *data, size_t size)
{
	char path[PATH_MAX + 16], *folder = device_scsi_folder(node);

	snprintf(path, sizeof path, "%s/%s", folder, name);
	free(folder);
	return file_read(path, data, size);
}

static void path_add(const char *path, struct guard_timeout *timeout)
{
	struct disk_facts facts = {};
	unsigned long seconds = 0;
	struct err ignored;
	struct stat node;
	char data[128];
	ssize_t bytes;

	if (stat(path, &node) != 0)
		return;
	if (attribute_read(&node, "timeout", data, sizeof data) > 0)
		seconds = strtoul(data, nullptr, 10);
	timeout->ms = MAX(timeout->ms, (uint32_t)MIN(seconds, TIMEOUT_MOST_S) * 1000);
	bytes = attribute_read(&node, "inquiry", data, sizeof data);
	if (bytes > 0 &&
	    scsi_inquiry_decode((const uint8_t *)data, (size_t)bytes, path, &facts, &ignored) == 0)
		timeout->is_tgtd |= facts.is_tgtd != 0;
}

struct guard_timeout guard_timeout_read(const char *url)
{
	struct guard_timeout timeout = {};
	struct multipath map;

	if (multipath_read(url, &map))
		for (unsigned i = 0; i < map.count; i++)
			path_add(map.paths[i], &timeout);
	else
		path_add(url, &timeout);
	if (timeout.ms == 0)
		timeout.ms = GUARD_TIMEOUT_DEFAULT_MS;
	return timeout;
}
