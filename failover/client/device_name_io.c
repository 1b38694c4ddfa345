/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * device_name_io.c - from a name in a package's file to a block device; see device_name_io.h.
 */
#include "failover/client/device_name_io.h"

#include <ctype.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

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
	const size_t tag = name ? strspn(name, "ABCDEFGHIJKLMNOPQRSTUVWXYZ") : 0;
	char path[PATH_MAX];
	struct err ignored;

	if (!name)
		return 0;
	if (name[tag] == '=')
		tag_path(name, tag, path);
	else
		snprintf(path, sizeof path, "%s", name);
	return strncmp(path, "/dev/", 5) == 0 && device_number(path, number, &ignored) == 0;
}
