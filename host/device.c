/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * device.c - block devices that nodes use in turn; see device.h.
 */
#include "host/device.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "host/file.h"

int device_number(const char *path, char number[DEVICE_NUMBER_BYTES], struct err *err)
{
	struct stat found;
	int error = stat(path, &found) ? errno : 0;

	if (error || !S_ISBLK(found.st_mode))
		return err_set(err, RC_CONFIG, "name it as /dev/disk/by-id has it", "%s: %s", path,
			       error ? strerror(error) : "is no block device");
	snprintf(number, DEVICE_NUMBER_BYTES, "%u:%u", major(found.st_rdev), minor(found.st_rdev));
	return 0;
}

int device_is_free(const char *path, struct err *err)
{
	int fd = open(path, O_RDONLY | O_EXCL | O_CLOEXEC | O_NONBLOCK);

	if (fd >= 0) {
		close(fd);
		return 0;
	}
	if (errno == EBUSY)
		return err_set(err, RC_BUSY, "unmount it, and stop volumes and arrays that have it",
			       "%s: is in use on this node", path);
	return err_set(err, RC_UNREACHABLE, "check the device", "%s: %s", path, strerror(errno));
}

int device_flush(const char *path, struct err *err)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	/* BLKFLSBUF writes too, but does not tell of errors. */
	int error = fd < 0 || fsync(fd) || ioctl(fd, BLKFLSBUF, 0) ? errno : 0;

	if (fd >= 0)
		close(fd);
	if (error == EACCES || error == EPERM)
		return err_set(err, RC_PRIVILEGE, "run it as root",
			       "%s: cannot flush its buffers: %s", path, strerror(error));
	return error ? err_set(err, RC_UNREACHABLE, "check the device",
			       "%s: cannot flush its buffers: %s", path, strerror(error))
		     : 0;
}

unsigned long device_errors(const char *path)
{
	char name[80], text[24];
	struct stat found;

	if (stat(path, &found) != 0 || !found.st_rdev)
		return 0;
	snprintf(name, sizeof name, "/sys/dev/%s/%u:%u/device/ioerr_cnt",
		 S_ISBLK(found.st_mode) ? "block" : "char", major(found.st_rdev),
		 minor(found.st_rdev));
	return file_read(name, text, sizeof text) > 0 ? strtoul(text, NULL, 16) : 0;
}
