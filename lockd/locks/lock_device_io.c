/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * lock_device_io.c - free a block device; see lock_device_io.h.
 */
#include "lockd/locks/lock_device_io.h"

#include <dirent.h>
#include <fcntl.h>
#include <linux/dm-ioctl.h>
#include <linux/major.h>
#include <linux/raid/md_u.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "host/clock.h"
#include "host/device.h"
#include "host/fuse.h"
#include "lockd/daemon/lockd.h"
#include "lockd/locks/lock_mounts_io.h"

enum { TERM_MS = 2000, KILL_MS = 2000, AGAIN_MS = 100, DEPTH_MAX = 8 };

/* ---- what stands on it ---- */

/* A line of a file of sysfs, without its end. */
static int line_read(const char *folder, const char *name, char *text, size_t size)
{
	char path[512];
	ssize_t got;
	int fd;

	snprintf(path, sizeof path, "%s/%s", folder, name);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return -1;
	got = read(fd, text, size - 1);
	close(fd);
	text[got > 0 ? got : 0] = '\0';
	text[strcspn(text, "\n")] = '\0';
	return got > 0 ? 0 : -1;
}

/* A volume of the device mapper, that nobody uses any more. */
static int volume_remove(const char *name)
{
	struct dm_ioctl request = { .version = { DM_VERSION_MAJOR, 0, 0 },
				    .data_size = sizeof request };
	int fd = open("/dev/mapper/control", O_RDWR | O_CLOEXEC);
	int rc = -1;

	snprintf(request.name, sizeof request.name, "%s", name);
	if (fd >= 0)
		rc = ioctl(fd, DM_DEV_REMOVE, &request);
	if (fd >= 0)
		close(fd);
	return rc;
}

static int array_stop(const char *name)
{
	char path[300];
	int fd, rc = -1;

	snprintf(path, sizeof path, "/dev/%s", name);
	fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	if (fd >= 0)
		rc = ioctl(fd, STOP_ARRAY, NULL);
	if (fd >= 0)
		close(fd);
	return rc;
}

/* `folder` is a holder's in sysfs, `name` the kernel's for it. */
static void holder_end(const char *folder, const char *name)
{
	char volume[DM_NAME_LEN], level[64];

	if (line_read(folder, "dm/name", volume, sizeof volume) == 0 && volume_remove(volume) == 0)
		lockd_log(LOCKD_WARN, "volume %s: removed", volume);
	else if (line_read(folder, "md/level", level, sizeof level) == 0 && array_stop(name) == 0)
		lockd_log(LOCKD_WARN, "array %s: stopped", name);
}

static void device_try(const char *folder, int signal, int deep, unsigned depth);

/* Partitions of the device, and what it is part of: both are folders with a "dev" of their own. */
static void inner_try(const char *folder, int signal, int deep, unsigned depth)
{
	DIR *open = depth < DEPTH_MAX ? opendir(folder) : NULL;
	const struct dirent *entry;

	while (open && (entry = readdir(open))) {
		char path[512], number[32];

		snprintf(path, sizeof path, "%s/%s", folder, entry->d_name);
		if (entry->d_name[0] == '.' || strcmp(entry->d_name, "bdi") == 0 ||
		    line_read(path, "dev", number, sizeof number))
			continue;
		device_try(path, signal, deep, depth + 1);
		holder_end(path, entry->d_name);
	}
	if (open)
		closedir(open);
}

static void device_try(const char *folder, int signal, int deep, unsigned depth)
{
	char holders[300], number[32];

	inner_try(folder, signal, deep, depth);
	snprintf(holders, sizeof holders, "%.280s/holders", folder);
	inner_try(holders, signal, deep, depth);
	if (line_read(folder, "dev", number, sizeof number) == 0)
		lock_mounts_end(number, signal, deep);
}

/* ---- all of it ---- */

/* An unmount that survives SIGKILL may wait for the disk. Then this process waits too, and lockd sees it hang.
 * But the unmount may also wait for a user's own file system, and a user must not be able to make us hang. */
static void unmounts_wait(void)
{
	pid_t ended;

	while ((ended = waitpid(-1, NULL, WNOHANG)) >= 0) {
		if (ended > 0)
			continue;
		clock_sleep_until(mono_add_ms(clock_now(), AGAIN_MS));
		if (waitpid(-1, NULL, WNOHANG) == 0)
			fuse_abort_waiting();
	}
}

static int device_free(const char *path, const char *number, struct err *err)
{
	const mono_t begin = clock_now(), kill_at = mono_add_ms(begin, TERM_MS);
	int signal = 0, was_asked = 0;
	char folder[64], now_number[DEVICE_NUMBER_BYTES];

	snprintf(folder, sizeof folder, "/sys/dev/block/%s", number);
	for (;;) {
		mono_t now = clock_now();

		/* A device that has vanished takes no writes. */
		if (access(folder, F_OK) != 0)
			return 0;
		if (device_number(path, now_number, err))
			return err->rc;
		if (strcmp(number, now_number) != 0)
			return err_set(err, RC_STATE, "see lsblk",
				       "%s: was device %s, and is another one now", path, number);
		err->rc = device_is_free(path, err);
		/* If a process still has the device open, the kernel has not written its cache yet. */
		if (err->rc == 0)
			return device_flush(path, err);
		if (err->rc != RC_BUSY)
			return err->rc;
		if (mono_reached(now, mono_add_ms(begin, LOCK_DEVICE_FREE_MS))) {
			unmounts_wait();
			return err_set(err, RC_BUSY, "end what uses it, or reset this machine",
				       "%s: is still in use", path);
		}
		device_try(folder, signal, mono_reached(now, mono_add_ms(kill_at, KILL_MS)), 0);
		clock_sleep_until(mono_add_ms(now, AGAIN_MS));
		signal = mono_reached(now, kill_at) ? SIGKILL : was_asked ? 0 : SIGTERM;
		was_asked = 1;
	}
}

int lock_devices_free(char *const *devices)
{
	const struct sched_param plain = { 0 };
	int status = 0;

	/* lockd's own priority is for the heartbeat. */
	sched_setscheduler(0, SCHED_OTHER, &plain);
	for (; *devices; devices++) {
		char number[DEVICE_NUMBER_BYTES] = "";
		const char *path = strchr(*devices, '/');
		struct err err = { .rc = 0 };

		if (path && path > *devices + 1 && path - *devices < DEVICE_NUMBER_BYTES)
			snprintf(number, (size_t)(path - *devices), "%s", *devices);
		if (!path)
			err_set(&err, RC_CONFIG, NULL, "%s: is no absolute path", *devices);
		else if (number[0] || device_number(path, number, &err) == 0)
			device_free(path, number, &err);
		if (err.rc == 0)
			continue;
		lockd_log(LOCKD_FAULT, "%s%s%s", err.text, err.next[0] ? "; " : "", err.next);
		status = 1;
	}
	return status;
}
