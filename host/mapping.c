/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * mapping.c - see mapping.h.
 */
#include "host/mapping.h"

#include <fcntl.h>
#include <glob.h>
#include <linux/dm-ioctl.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "host/file.h"

struct first_target {
	struct dm_ioctl head;
	struct dm_target_spec target;
	char status[512];
};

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

/* Returns whether it has worked. Then `request` has the answer, in `bytes` at most. */
static int command_exchange(unsigned long command, uint32_t flags, const char *name,
			    struct dm_ioctl *request, uint32_t bytes)
{
	const int fd = open("/dev/mapper/control", O_RDWR | O_CLOEXEC);
	int failed;

	if (fd < 0)
		return 0;
	*request = (struct dm_ioctl){ .version = { DM_VERSION_MAJOR, 0, 0 },
				      .data_size = bytes,
				      .flags = flags };
	snprintf(request->name, sizeof request->name, "%s", name);
	failed = ioctl(fd, command, request);
	close(fd);
	return !failed;
}

static int command_give(unsigned long command, const char *name, struct dm_ioctl *request)
{
	return command_exchange(command, 0, name, request, sizeof *request);
}

static int is_raid(const char *number)
{
	char pattern[96], name[DM_NAME_LEN + 2];
	glob_t parts = { 0 };
	int is_so = 0;

	snprintf(pattern, sizeof pattern, "/sys/dev/block/%s/slaves/*/dm/name", number);
	glob(pattern, 0, NULL, &parts);
	for (size_t i = 0; i < parts.gl_pathc; i++)
		is_so |= file_read(parts.gl_pathv[i], name, sizeof name) > 0 &&
			 strstr(name, "_rmeta_");
	globfree(&parts);
	return is_so;
}

/* "raid1 2 AD ...": the kernel's admin-guide/device-mapper/dm-raid.rst. No other target is asked, for a thin pool would write. */
int mapping_has_dead_part(const char *number)
{
	struct first_target answer = { 0 };
	char name[DM_NAME_LEN], health[256];

	attribute_read(number, "name", name, sizeof name);
	return is_raid(number) &&
	       command_exchange(DM_TABLE_STATUS, 0, name, &answer.head, sizeof answer - 1) &&
	       sscanf(answer.status, "raid%*s %*s %255s", health) == 1 && strpbrk(health, "D-");
}

/* The table of a linear target is "MAJOR:MINOR START". */
uint64_t mapping_start(const char *number)
{
	struct first_target answer = { 0 };
	char name[DM_NAME_LEN];

	attribute_read(number, "name", name, sizeof name);
	if (!command_exchange(DM_TABLE_STATUS, DM_STATUS_TABLE_FLAG, name, &answer.head,
			      sizeof answer - 1))
		return 0;
	return strtoull(answer.status + strcspn(answer.status, " "), nullptr, 10);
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
