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

/* Returns whether it has worked. Then `request` has the answer. */
static int command_give(unsigned long command, const char *name, struct dm_ioctl *request)
{
	const int fd = open("/dev/mapper/control", O_RDWR | O_CLOEXEC);
	int failed;

	if (fd < 0)
		return 0;
	*request = (struct dm_ioctl){ .version = { DM_VERSION_MAJOR, 0, 0 },
				      .data_size = sizeof *request };
	snprintf(request->name, sizeof request->name, "%s", name);
	failed = ioctl(fd, command, request);
	close(fd);
	return !failed;
}

/* Without DM_SUSPEND_FLAG, DM_DEV_SUSPEND resumes. */
int mapping_resume(const char *number)
{
	char name[DM_NAME_LEN];
	struct dm_ioctl answer;

	attribute_read(number, "name", name, sizeof name);
	return command_give(DM_DEV_STATUS, name, &answer) &&
	       !(answer.flags & DM_INACTIVE_PRESENT_FLAG) &&
	       command_give(DM_DEV_SUSPEND, name, &answer);
}

int mapping_may_be_open(const char *name)
{
	struct dm_ioctl answer;

	return !command_give(DM_DEV_STATUS, name, &answer) || answer.open_count;
}

int mapping_remove(const char *name)
{
	char node[DM_NAME_LEN + 16];

	if (!command_give(DM_DEV_REMOVE, name, &(struct dm_ioctl){ 0 }))
		return 0;
	/* Without udev it would stay, and lead to the next device of that number. */
	snprintf(node, sizeof node, "/dev/mapper/%s", name);
	unlink(node);
	return 1;
}
