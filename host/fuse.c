/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * fuse.c - FUSE connections, as the kernel's Documentation/filesystems/fuse.rst has them; see fuse.h.
 */
#include "host/fuse.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#define CONNECTIONS "/sys/fs/fuse/connections"

static int is_waited_for(const char *connection)
{
	char path[384], text[16] = "";
	struct stat owner;
	int fd;

	snprintf(path, sizeof path, "%s/waiting", connection);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return 0;
	/* The files are of the user who has mounted it. */
	if (fstat(fd, &owner) != 0 || owner.st_uid == 0 || read(fd, text, sizeof text - 1) <= 0)
		text[0] = '\0';
	close(fd);
	return strtol(text, NULL, 10) > 0;
}

int fuse_abort_waiting(void)
{
	DIR *folder = opendir(CONNECTIONS);
	const struct dirent *entry;
	int count = 0;

	while (folder && (entry = readdir(folder))) {
		char connection[320], path[384];
		int fd;

		snprintf(connection, sizeof connection, CONNECTIONS "/%s", entry->d_name);
		if (entry->d_name[0] == '.' || !is_waited_for(connection))
			continue;
		snprintf(path, sizeof path, "%s/abort", connection);
		fd = open(path, O_WRONLY | O_CLOEXEC);
		if (fd < 0)
			continue;
		count += write(fd, "1", 1) == 1;
		close(fd);
	}
	if (folder)
		closedir(folder);
	return count;
}

struct setting {
	const char *name, *value; /* no value: a flag */
};

static int mount_make(const char *type, const struct setting *setting)
{
	const int context = fsopen(type, FSOPEN_CLOEXEC);
	int failed, made = -1;

	if (context < 0)
		return -1;
	failed = fsconfig(context, FSCONFIG_SET_STRING, "source", "holdfast-barrier", 0);
	for (; !failed && setting->name; setting++)
		failed = fsconfig(context, setting->value ? FSCONFIG_SET_STRING : FSCONFIG_SET_FLAG,
				  setting->name, setting->value, 0);
	if (!failed && fsconfig(context, FSCONFIG_CMD_CREATE, NULL, NULL, 0) == 0)
		made = fsmount(context, FSMOUNT_CLOEXEC, MOUNT_ATTR_RDONLY);
	close(context);
	return made;
}

int fuse_silent_make(int connection, int is_folder)
{
	char device[16];
	const struct setting silent[] = {
		{ "fd", device },	 { "rootmode", is_folder ? "40000" : "100000" },
		{ "user_id", "0" },	 { "group_id", "0" },
		{ "allow_other", NULL }, { NULL, NULL },
	};
	const struct setting empty[] = { { "mode", "0" }, { NULL, NULL } };
	int made;

	snprintf(device, sizeof device, "%d", connection);
	made = mount_make("fuse", silent);
	return made >= 0 ? made : mount_make("tmpfs", empty);
}
