/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * mapping.c - see mapping.h.
 */
#include "host/mapping.h"

#include <fcntl.h>
#include <linux/dm-ioctl.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "host/file.h"

static void attribute_read(const char *number, const char *name, char *text, size_t size)
{
	char path[96];

	snprintf(path, sizeof path, "/sys/dev/block/%s/dm/%s", number, name);
	file_read(path, text, size);
	text[strcspn(text, "\n")] = '\0';
}

int mapping_is_suspended(const char *number)
{
	char flag[4];

	attribute_read(number, "suspended", flag, sizeof flag);
	return flag[0] == '1';
}

/* Returns the flags of the answer, or -1. */
static int64_t command_give(unsigned long command, const char *name)
{
	struct dm_ioctl request = { .version = { DM_VERSION_MAJOR, 0, 0 },
				    .data_size = sizeof request };
	const int fd = open("/dev/mapper/control", O_RDWR | O_CLOEXEC);
	int failed;

	if (fd < 0)
		return -1;
	snprintf(request.name, sizeof request.name, "%s", name);
	failed = ioctl(fd, command, &request);
	close(fd);
	return failed ? -1 : (int64_t)request.flags;
}

/* Without DM_SUSPEND_FLAG, DM_DEV_SUSPEND resumes. */
int mapping_resume(const char *number)
{
	char name[DM_NAME_LEN];
	int64_t flags;

	attribute_read(number, "name", name, sizeof name);
	flags = command_give(DM_DEV_STATUS, name);
	return flags >= 0 && !(flags & DM_INACTIVE_PRESENT_FLAG) &&
	       command_give(DM_DEV_SUSPEND, name) >= 0;
}

int mapping_remove(const char *name)
{
	return command_give(DM_DEV_REMOVE, name) >= 0;
}
