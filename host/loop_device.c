/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * loop_device.c - finds the loop devices on a block device; see loop_device.h.
 */
#include "host/loop_device.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <linux/loop.h>
#include <mntent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "host/device.h"
#include "host/file.h"

/* `file` may be gone or of another namespace, so it comes second. */
static int loop_is_on(int fd, const char *file, const char *number)
{
	struct loop_info64 info = { 0 };
	struct stat found;

	if (fd < 0 || ioctl(fd, LOOP_GET_STATUS64, &info))
		return stat(file, &found) == 0 && S_ISBLK(found.st_mode) &&
		       device_is_part_of(found.st_rdev, number);
	return device_is_part_of((dev_t)(info.lo_rdevice ?: info.lo_device), number) ||
	       device_has_byte(number, (dev_t)info.lo_rdevice, info.lo_offset);
}

static int loop_is_read_only(const char *name)
{
	char path[320], flag[4];

	snprintf(path, sizeof path, "/sys/block/%s/ro", name);
	return file_read(path, flag, sizeof flag) > 0 && flag[0] == '1';
}

/* Such an image is on no disk of ours, and to ask its loop device would wait for its server. */
static int file_is_served(const char *file)
{
	FILE *table = setmntent("/proc/self/mounts", "re");
	char line[2 * PATH_MAX];
	struct mntent mount;
	size_t longest = 0;
	int is_served = 0;

	while (table && getmntent_r(table, &mount, line, sizeof line)) {
		const size_t length = strlen(mount.mnt_dir);

		if (length < longest || strncmp(file, mount.mnt_dir, length) != 0 ||
		    !strchr("/", file[length]))
			continue;
		longest = length;
		is_served = length > 1 && fnmatch("@(fuse|fuse.*|nfs|nfs4|cifs|smb3|ceph|9p)",
						  mount.mnt_type, FNM_EXTMATCH) == 0;
	}
	if (table)
		endmntent(table);
	return is_served;
}

/* `files`: a pattern for the backing files that are looked at. */
static int loops_each(const char *number, const char *files, enum loops which,
		      device_loop_found *found, void *context)
{
	DIR *folder = opendir("/sys/block");
	const struct dirent *entry;
	int count = 0;

	if (!folder)
		return -1;
	while ((entry = readdir(folder))) {
		char path[320], file[PATH_MAX + 1];
		int fd, is_on_it;

		snprintf(path, sizeof path, "/sys/block/%s/loop/backing_file", entry->d_name);
		if (file_read(path, file, sizeof file) <= 0)
			continue;
		file[strcspn(file, "\n")] = '\0';
		if (fnmatch(files, file, FNM_EXTMATCH) || file_is_served(file) ||
		    (which == LOOPS_WRITABLE && loop_is_read_only(entry->d_name)))
			continue;
		snprintf(path, sizeof path, "/dev/%s", entry->d_name);
		fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
		is_on_it = loop_is_on(fd, file, number);
		count += is_on_it;
		if (is_on_it && found)
			found(entry->d_name, fd, context);
		else if (fd >= 0)
			close(fd);
	}
	closedir(folder);
	return count;
}

int device_loops_each(const char *number, device_loop_found *found, void *context)
{
	return loops_each(number, "*", LOOPS_ALL, found, context);
}

static int loops_judge(const char *path, int count, struct err *err)
{
	if (count < 0)
		return err_set(err, RC_UNREACHABLE, "mount sysfs", "/sys/block: %s",
			       strerror(errno));
	return count ? err_set(err, RC_BUSY, "detach it; see losetup --list",
			       "%s: a loop device uses it on this node", path)
		     : 0;
}

int device_has_no_loop(const char *path, const char *number, struct err *err)
{
	return loops_judge(path, device_loops_each(number, NULL, NULL), err);
}

int device_loop_check(const char *path, enum loops which, struct err *err)
{
	char number[DEVICE_NUMBER_BYTES], real[PATH_MAX], files[PATH_MAX + 64];
	struct err ignored;

	if (device_number(path, number, &ignored))
		return 0;
	/* A name loses its "/dev" when the mount namespace ends in which it was opened. */
	snprintf(files, sizeof files, "@(/dev/!(shm/*)|/*([!/])|/mapper/*|%s)",
		 realpath(path, real) ?: "");
	return loops_judge(path, loops_each(number, files, which, NULL, NULL), err);
}
