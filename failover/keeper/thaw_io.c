/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * thaw_io.c - thaws the file systems of a package that is to stop. Caller: call_io.c; see storage.h.
 *
 * No signal ends a process that writes to a frozen file system. And one that is unmounted frozen keeps its device, while
 * nobody has a path to thaw it by. Either would cost the node (S11).
 */
#include <fcntl.h>
#include <linux/fs.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/pidfd.h>
#include <unistd.h>

#include "failover/keeper/storage.h"
#include "failover/keeper/taken_io.h"
#include "host/trust.h"

enum { THAW_MS = 500 };

/* By its device, for a user may have renamed a folder above it. */
static int mount_find(const struct keeper *keeper, const struct resource *resource,
		      char point[PATH_MAX])
{
	struct taken taken = { 0 };

	return (resource->kind == RESOURCE_FILE_SYSTEM || resource->kind == RESOURCE_AGENT) &&
	       taken_read(keeper, resource, &taken) && taken.number[0] &&
	       mounted_find(taken.number, point, PATH_MAX);
}

/* In a child, for the kernel waits here if the disk hangs. */
static pid_t thaw_begin(const char *point)
{
	const pid_t pid = fork();
	struct err ignored;

	if (pid)
		return pid;
	if (ioctl(openat(trust_folder_open(point, 0, NULL, &ignored), ".", O_RDONLY), FITHAW, 0) ==
	    0)
		keeper_say("%s: was frozen, and is thawed; discard a backup that was under way",
			   point);
	_exit(0);
}

void storage_thaw(const struct keeper *keeper, const struct resource *resource, int waits)
{
	struct pollfd end = { .events = POLLIN };
	char point[PATH_MAX];

	end.fd = mount_find(keeper, resource, point) ? pidfd_open(thaw_begin(point), 0) : -1;
	if (end.fd < 0)
		return;
	poll(&end, 1, waits ? THAW_MS : 0);
	close(end.fd);
}
