/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * adapter_sg.c - preloaded on the machines of nodes.sh: passes SG_IO on a shared disk to its adapter, and shows
 * that adapter's session in place of sysfs.
 */
#include <dlfcn.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <scsi/scsi.h>
#include <scsi/sg.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/bigendian.h"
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

/* A READ (10) or WRITE (10) of a lock disk can be longer than struct adapter_command. */
static int transfer_pass(const char *device, struct sg_io_hdr *io)
{
	constexpr unsigned SECTOR_BYTES = 512;
	constexpr unsigned PIECE_BYTES = 24 * SECTOR_BYTES;
	const struct sg_io_hdr whole = *io;
	uint8_t cdb[10];
	int rc = 0;

	if (io->dxfer_len <= PIECE_BYTES || (io->cmdp[0] != READ_10 && io->cmdp[0] != WRITE_10))
		return command_pass(device, io);
	memcpy(cdb, whole.cmdp, sizeof cdb);
	io->cmdp = cdb;
	io->status = 0;
	for (unsigned done = 0; !rc && !io->status && done < whole.dxfer_len; done += PIECE_BYTES) {
		io->dxferp = (uint8_t *)whole.dxferp + done;
		io->dxfer_len = MIN(PIECE_BYTES, whole.dxfer_len - done);
		be_put32(cdb + 2, be_get32(whole.cmdp + 2) + done / SECTOR_BYTES);
		be_put16(cdb + 7, (uint16_t)(io->dxfer_len / SECTOR_BYTES));
		rc = command_pass(device, io);
	}
	io->cmdp = whole.cmdp;
	io->dxferp = whole.dxferp;
	io->dxfer_len = whole.dxfer_len;
	return rc;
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
		return transfer_pass(device, argument);
	*(int *)argument = 30527;
	return 0;
}
