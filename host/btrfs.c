/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * btrfs.c - the devices of a mounted btrfs; see btrfs.h.
 */
#include "host/btrfs.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <linux/btrfs.h>
#include <linux/magic.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>

#include "host/daemon.h"
#include "host/file.h"

struct member {
	char id[BTRFS_ID_BYTES], number[DEVICE_NUMBER_BYTES];
};

/* `id` may be "*", and `number` NULL for any. Returns whether there is one. */
static int member_find(const char *id, const char *number, struct member *found)
{
	char pattern[96];
	glob_t all = { 0 };
	int is_found = 0;

	snprintf(pattern, sizeof pattern, "/sys/fs/btrfs/%s/devices/*/dev", id);
	files_find_await(pattern, &all);
	for (size_t i = 0; i < all.gl_pathc && !is_found; i++) {
		if (file_read_await(all.gl_pathv[i], found->number, sizeof found->number) <= 0)
			continue;
		found->number[strcspn(found->number, "\n")] = '\0';
		is_found = (!number || strcmp(found->number, number) == 0) &&
			   sscanf(all.gl_pathv[i], "/sys/fs/btrfs/%39[^/]", found->id) == 1;
	}
	globfree(&all);
	return is_found;
}

void btrfs_find(const char *number, char id[BTRFS_ID_BYTES])
{
	struct member found;

	snprintf(id, BTRFS_ID_BYTES, "%s", member_find("*", number, &found) ? found.id : "");
}

int btrfs_is_same(const char *one, const char *other)
{
	struct member first, second;

	return strcmp(one, other) == 0 ||
	       (member_find("*", one, &first) && member_find(first.id, other, &second));
}

int btrfs_has_left(const char *id, const char *former, char now[DEVICE_NUMBER_BYTES])
{
	struct member found;

	if (!id[0] || member_find(id, former, &found) || !member_find(id, NULL, &found))
		return 0;
	memcpy(now, found.number, sizeof found.number);
	return 1;
}

/* The folder is made at the first mount, and sysfs counts its inodes up. */
uint64_t btrfs_incarnation(const char *id)
{
	char folder[64];
	struct stat found;

	snprintf(folder, sizeof folder, "/sys/fs/btrfs/%s", id);
	return id[0] && stat(folder, &found) == 0 ? found.st_ino : 0;
}

int btrfs_register(const char *node, struct err *err)
{
	const int fd = open("/dev/btrfs-control", O_RDWR | O_CLOEXEC);
	struct btrfs_ioctl_vol_args device = { 0 };
	int rc = 0;

	snprintf(device.name, sizeof device.name, "%s", node);
	if (fd < 0 || ioctl(fd, BTRFS_IOC_SCAN_DEV, &device))
		rc = err_set(err, RC_UNREACHABLE, "try btrfs device scan",
			     "%.200s: cannot be registered at /dev/btrfs-control: %s", node,
			     strerror(errno));
	if (fd >= 0)
		close(fd);
	return rc;
}

void btrfs_upkeep_cancel(int folder, const char *point)
{
	struct btrfs_ioctl_dev_replace_args replace = { .cmd = BTRFS_IOCTL_DEV_REPLACE_CMD_STATUS };
	struct statfs found;
	int fd;

	if (fstatfs(folder, &found) || (uint32_t)found.f_type != BTRFS_SUPER_MAGIC)
		return;
	fd = openat(folder, ".", O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return;
	if (ioctl(fd, BTRFS_IOC_DEV_REPLACE, &replace) == 0 &&
	    replace.status.replace_state == BTRFS_IOCTL_DEV_REPLACE_STATE_STARTED) {
		/* First, for this process may be killed while it waits. */
		daemon_log(DAEMON_WARN, "%s: its btrfs replace is cancelled; start it again later",
			   point);
		replace.cmd = BTRFS_IOCTL_DEV_REPLACE_CMD_CANCEL;
		if (ioctl(fd, BTRFS_IOC_DEV_REPLACE, &replace))
			daemon_log(DAEMON_WARN, "%s: the kernel refuses to cancel it: %s", point,
				   strerror(errno));
	} else if (ioctl(fd, BTRFS_IOC_SCRUB_CANCEL, NULL) == 0) {
		daemon_log(DAEMON_WARN, "%s: its btrfs scrub is cancelled; resume it later", point);
	}
	close(fd);
}
