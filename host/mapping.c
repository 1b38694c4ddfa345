/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * mapping.c - see mapping.h.
 */
#include "host/mapping.h"

#include <fcntl.h>
#include <linux/dm-ioctl.h>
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

/* Without DM_SUSPEND_FLAG, DM_DEV_SUSPEND resumes. */
int mapping_resume(const char *number)
{
	struct dm_ioctl request = { .version = { DM_VERSION_MAJOR, 0, 0 },
				    .data_size = sizeof request },
			status;
	const int fd = open("/dev/mapper/control", O_RDWR | O_CLOEXEC);
	int is_resumed;

	if (fd < 0)
		return 0;
	attribute_read(number, "name", request.name, sizeof request.name);
	status = request;
	is_resumed = ioctl(fd, DM_DEV_STATUS, &status) == 0 &&
		     !(status.flags & DM_INACTIVE_PRESENT_FLAG) &&
		     ioctl(fd, DM_DEV_SUSPEND, &request) == 0;
	close(fd);
	return is_resumed;
}
