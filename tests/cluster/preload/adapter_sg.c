/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * adapter_sg.c - preloaded on the machines of nodes.sh: passes SG_IO on a shared disk to its adapter, and shows
 * that adapter's session in place of sysfs.
 */
#include <dlfcn.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <scsi/sg.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "tests/cluster/preload/adapter.h"

static int command_pass(const char *device, struct sg_io_hdr *io)
{
	struct adapter_command command = { .cdb_bytes = MIN(io->cmd_len, sizeof command.cdb),
					   .is_write = io->dxfer_direction == SG_DXFER_TO_DEV,
					   .bytes = MIN(io->dxfer_len, sizeof command.data) };
	char path[256];
	int fd, rc;

	memcpy(command.cdb, io->cmdp, command.cdb_bytes);
	if (command.is_write)
		memcpy(command.data, io->dxferp, command.bytes);
	snprintf(path, sizeof path, ADAPTER_FILE, device + strlen(ADAPTER_FOLDER));
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return -1;
	rc = ioctl(fd, ADAPTER_COMMAND, &command);
	close(fd);
	if (rc)
		return rc;
	io->status = command.status;
	io->host_status = io->driver_status = io->sb_len_wr = 0;
	io->resid = command.is_write ? 0 : (int)(io->dxfer_len - command.bytes);
	if (command.status) {
		io->sb_len_wr = MIN(command.bytes, io->mx_sb_len);
		memcpy(io->sbp, command.data, io->sb_len_wr);
	} else if (!command.is_write && command.bytes) {
		memcpy(io->dxferp, command.data, command.bytes);
	}
	return 0;
}

char *realpath(const char *path, char *real)
{
	char *(*next)(const char *, char *);
	char link[128] = "";

	*(void **)&next = dlsym(RTLD_NEXT, "realpath");
	if (path && fnmatch("/sys/dev/block/*/device", path, FNM_PATHNAME) == 0) {
		const char *number = path + strlen("/sys/dev/block/");

		snprintf(link, sizeof link, ADAPTER_SYSFS, (int)strcspn(number, "/"), number);
	}
	return next(link[0] && access(link, F_OK) == 0 ? link : path, real);
}

int ioctl(int fd, unsigned long request, ...)
{
	int (*next)(int, unsigned long, ...);
	char link[32], device[128] = "";
	void *argument;
	va_list ap;

	va_start(ap, request);
	argument = va_arg(ap, void *);
	va_end(ap);
	snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
	if ((request != SG_IO && request != SG_GET_VERSION_NUM) ||
	    readlink(link, device, sizeof device - 1) < 0 ||
	    strncmp(device, ADAPTER_FOLDER, strlen(ADAPTER_FOLDER)) != 0) {
		*(void **)&next = dlsym(RTLD_NEXT, "ioctl");
		return next(fd, request, argument);
	}
	if (request == SG_IO)
		return command_pass(device, argument);
	*(int *)argument = 30527;
	return 0;
}
