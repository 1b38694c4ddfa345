/* SPDX-License-Identifier: GPL-2.0-or-later
 * LINK: base pkg:libiscsi
 *
 * adapter.c - a SCSI host adapter for a machine of nodes.sh: adapter NAME INITIATOR URL
 *
 * The host's kernel need not speak iSCSI. This program has one session to the target, and serves the LUN as a FUSE file
 * without any cache. A loop device on that file is the machine's disk. preload/adapter_sg.c brings SG_IO here.
 * So data and reservations share one I_T nexus, and it is the target that refuses the writes of an ejected machine.
 * The adapter ends with its machine, and dirty pages are lost. The loop device goes with its last user.
 */
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <iscsi/iscsi.h>
#include <iscsi/scsi-lowlevel.h>
#include <linux/fuse.h>
#include <linux/loop.h>
#include <linux/major.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/uio.h>
#include <unistd.h>

#include "base/bigendian.h"
#include "tests/cluster/preload/adapter.h"

enum {
	SECTOR_BYTES = 512,
	TRANSFER_BYTES = 128 * 1024,
	FUSE_MINOR = 229,
	LOOP_CONTROL_MINOR = 237
};

static struct iscsi_context *session;
static int lun, fuse;
static uint64_t disk_bytes;

/* ---- the target ---- */

static struct scsi_task *task_run(uint8_t *cdb, int cdb_bytes, void *out, uint32_t bytes)
{
	const int direction = out ? SCSI_XFER_WRITE : SCSI_XFER_READ;
	struct scsi_task *task = scsi_create_task(cdb_bytes, cdb,
						  bytes ? direction : SCSI_XFER_NONE, (int)bytes);
	struct iscsi_data data = { .size = bytes, .data = out };

	if (!task || !iscsi_scsi_command_sync(session, lun, task, out ? &data : NULL) ||
	    task->status > UINT8_MAX)
		errx(1, "the session has ended: %s", iscsi_get_error(session));
	return task;
}

/* Like the kernel, it repeats a command after a unit attention. */
static struct scsi_task *block_run(uint8_t code, uint64_t offset, void *out, uint32_t bytes)
{
	uint8_t cdb[10] = { code };
	struct scsi_task *task;

	be_put32(cdb + 2, (uint32_t)(offset / SECTOR_BYTES));
	be_put16(cdb + 7, (uint16_t)(bytes / SECTOR_BYTES));
	while ((task = task_run(cdb, sizeof cdb, out, bytes))->sense.key ==
	       SCSI_SENSE_UNIT_ATTENTION)
		scsi_free_scsi_task(task);
	return task;
}

static void session_open(const char *initiator, const char *text)
{
	struct iscsi_url *url;
	struct scsi_task *task;

	session = iscsi_create_context(initiator);
	url = session ? iscsi_parse_full_url(session, text) : NULL;
	if (!url)
		errx(1, "%s: is no URL", text);
	lun = url->lun;
	iscsi_set_targetname(session, url->target);
	iscsi_set_session_type(session, ISCSI_SESSION_NORMAL);
	iscsi_set_noautoreconnect(session, 1);
	if (iscsi_full_connect_sync(session, url->portal, lun))
		errx(1, "%s: %s", text, iscsi_get_error(session));
	iscsi_destroy_url(url);
	/* Else the kernel would keep an unsent write through the loss of power, and deliver it at the next boot. */
	if (setsockopt(iscsi_get_fd(session), SOL_SOCKET, SO_LINGER,
		       &(struct linger){ .l_onoff = 1 }, sizeof(struct linger)))
		err(1, "SO_LINGER");
	task = block_run(SCSI_OPCODE_READCAPACITY10, 0, NULL, 8);
	if (task->status)
		errx(1, "%s: tells no size", text);
	disk_bytes = (be_get32(task->datain.data) + UINT64_C(1)) * SECTOR_BYTES;
	scsi_free_scsi_task(task);
}

/* ---- the file: fuse(4) ---- */

static void reply(const struct fuse_in_header *request, int error, void *data, size_t bytes)
{
	struct fuse_out_header head = { .len = sizeof head + (error ? 0 : bytes),
					.error = -error,
					.unique = request->unique };
	const struct iovec parts[] = { { &head, sizeof head }, { data, head.len - sizeof head } };

	if (writev(fuse, parts, 2) < 0 && errno != ENOENT)
		err(1, "reply");
}

static void block_serve(const struct fuse_in_header *request, void *body)
{
	const struct fuse_read_in *reading = body;
	struct fuse_write_in *writing = body;
	struct scsi_task *task;

	if (request->opcode == FUSE_READ) {
		task = block_run(SCSI_OPCODE_READ10, reading->offset, NULL, reading->size);
		reply(request, task->status ? EIO : 0, task->datain.data, task->datain.size);
	} else {
		task = block_run(SCSI_OPCODE_WRITE10, writing->offset, writing + 1, writing->size);
		reply(request, task->status ? EIO : 0,
		      &(struct fuse_write_out){ .size = writing->size },
		      sizeof(struct fuse_write_out));
	}
	scsi_free_scsi_task(task);
}

static void command_serve(const struct fuse_in_header *request, const struct fuse_ioctl_in *in)
{
	static struct {
		struct fuse_ioctl_out head;
		struct adapter_command command;
	} out;
	struct adapter_command *command = &out.command;
	struct scsi_task *task;
	int skipped;

	if (in->cmd != ADAPTER_COMMAND) {
		reply(request, ENOTTY, NULL, 0);
		return;
	}
	memcpy(command, in + 1, sizeof *command);
	task = task_run(command->cdb, command->cdb_bytes, command->is_write ? command->data : NULL,
			command->bytes);
	/* Sense data comes behind its length. */
	skipped = task->status ? MIN(2, task->datain.size) : 0;
	command->status = (uint8_t)task->status;
	command->bytes = MIN(task->datain.size - skipped, (int)sizeof command->data);
	if (command->bytes)
		memcpy(command->data, task->datain.data + skipped, command->bytes);
	scsi_free_scsi_task(task);
	reply(request, 0, &out, sizeof out);
}

/* The target never loses power here, so a flush has nothing to do. The kernel takes ENOSYS to say that. */
static void request_serve(struct fuse_in_header *request)
{
	struct fuse_init_out init = { .major = 7, .minor = 31, .max_write = TRANSFER_BYTES };
	struct fuse_attr_out file = {
		.attr_valid = INT32_MAX,
		.attr = { .ino = 1, .size = disk_bytes, .mode = S_IFREG | 0600, .nlink = 1 }
	};
	struct fuse_open_out opened = { .open_flags = FOPEN_DIRECT_IO | FOPEN_KEEP_CACHE };

	switch (request->opcode) {
	case FUSE_INIT:
		reply(request, 0, &init, sizeof init);
		break;
	case FUSE_GETATTR:
		reply(request, 0, &file, sizeof file);
		break;
	case FUSE_OPEN:
		reply(request, 0, &opened, sizeof opened);
		break;
	case FUSE_READ:
	case FUSE_WRITE:
		block_serve(request, request + 1);
		break;
	case FUSE_IOCTL:
		command_serve(request, (const void *)(request + 1));
		break;
	case FUSE_FORGET:
	case FUSE_BATCH_FORGET:
	case FUSE_INTERRUPT:
		break;
	default:
		reply(request, ENOSYS, NULL, 0);
	}
}

/* ---- the device ---- */

/* The machine's /dev has no devices. */
static int node_open(const char *path, mode_t type, dev_t number)
{
	unlink(path);
	return mknod(path, type | 0600, number) ? -1 : open(path, O_RDWR | O_CLOEXEC);
}

/* Others may take a free loop device first. A descriptor stays open, and keeps the device.
 * It only reads, for a release would wait for a writer. */
static void loop_attach(const char *file, const char *node)
{
	const int control = node_open(node, S_IFCHR, makedev(MISC_MAJOR, LOOP_CONTROL_MINOR));
	const struct loop_config config = { .fd = open(file, O_RDWR | O_CLOEXEC),
					    .info.lo_flags = LO_FLAGS_AUTOCLEAR };

	for (int tries = 0; tries < 1000; tries++) {
		char path[64], number[32] = "7:";
		bool is_attached;
		int fd;

		snprintf(path, sizeof path, "/sys/block/loop%d/dev",
			 ioctl(control, LOOP_CTL_GET_FREE));
		fd = open(path, O_RDONLY | O_CLOEXEC);
		if (fd < 0 || read(fd, number, sizeof number - 1) < 0)
			break;
		close(fd);
		fd = node_open(node, S_IFBLK, makedev(LOOP_MAJOR, strtoul(number + 2, NULL, 10)));
		is_attached = fd >= 0 && ioctl(fd, LOOP_CONFIGURE, &config) == 0 &&
			      open(node, O_RDONLY | O_CLOEXEC) >= 0;
		if (fd >= 0)
			close(fd);
		if (is_attached)
			return;
		usleep(10000);
	}
	err(1, "no loop device");
}

/* ---- what the kernel's initiator would show in sysfs ---- */

/* The folders above it are made. */
static void entry_make(const char *name, const char *entry, const char *text)
{
	char path[512];
	FILE *file;

	snprintf(path, sizeof path, ADAPTER_FOLDER ".session-%s/%s", name, entry);
	for (char *slash = path; (slash = strchr(slash + 1, '/')); *slash = '/') {
		*slash = '\0';
		mkdir(path, 0755);
	}
	if (!(file = fopen(path, "we")) || fprintf(file, "%s\n", text) < 0 || fclose(file))
		err(1, "%s", path);
}

static void session_show(const char *name, const char *initiator, const char *text,
			 const char *node)
{
	struct iscsi_url *url = iscsi_parse_full_url(session, text);
	char *port = strrchr(url->portal, ':');
	char entry[64], number[32], device[256], link[128];
	struct stat status;

	if (port)
		*port++ = '\0';
	entry_make(name, "iscsi_session/session1/targetname", url->target);
	entry_make(name, "iscsi_session/session1/initiatorname", initiator);
	entry_make(name, "iscsi_session/session1/username", "(null)");
	entry_make(name, "connection1:0/iscsi_connection/connection1:0/persistent_address",
		   url->portal);
	entry_make(name, "connection1:0/iscsi_connection/connection1:0/persistent_port",
		   port ?: "3260");
	iscsi_destroy_url(url);
	snprintf(entry, sizeof entry, "target1:0:0/1:0:0:%d/", lun);
	snprintf(device, sizeof device, "%sscsi_disk/1/max_write_same_blocks", entry);
	entry_make(name, device, "9");
	if (stat(node, &status))
		err(1, "%s", node);
	snprintf(number, sizeof number, "%u:%u", major(status.st_rdev), minor(status.st_rdev));
	snprintf(device, sizeof device, ".session-%s/%s", name, entry);
	snprintf(link, sizeof link, ADAPTER_SYSFS, (int)sizeof number, number);
	unlink(link);
	if (symlink(device, link))
		err(1, "%s", link);
}

/* ---- main ---- */

/* The server must not be the last user of a file system on its own disk: it would wait for itself at its exit. So it
 * leaves the machine's mount namespace, and another process keeps the loop device. */
static void serve(void)
{
	static uint64_t request[TRANSFER_BYTES / 4];

	if (unshare(CLONE_NEWNS) || mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL))
		err(1, "unshare");
	prctl(PR_SET_IO_FLUSHER, 1, 0, 0, 0);
	for (;;) {
		if (read(fuse, request, sizeof request) > 0)
			request_serve((void *)request);
		else if (errno != EINTR && errno != ENOENT)
			_exit(0);
	}
}

int main(int argc, char **argv)
{
	char device[128], file[160], node[160], options[96];

	if (argc != 4)
		errx(2, "usage: adapter NAME INITIATOR URL");
	snprintf(device, sizeof device, ADAPTER_FOLDER "%s", argv[1]);
	snprintf(file, sizeof file, ADAPTER_FILE, argv[1]);
	snprintf(node, sizeof node, "%s.new", device);
	session_open(argv[2], argv[3]);
	mkdir(ADAPTER_FOLDER, 0755);
	fuse = node_open(node, S_IFCHR, makedev(MISC_MAJOR, FUSE_MINOR));
	snprintf(options, sizeof options, "fd=%d,rootmode=100000,user_id=0,group_id=0,allow_other",
		 fuse);
	if (fuse < 0 || mknod(file, S_IFREG | 0600, 0) ||
	    mount("adapter", file, "fuse", 0, options))
		err(1, "%s", file);
	if (fork() == 0)
		serve();
	close(fuse);
	loop_attach(file, node);
	session_show(argv[1], argv[2], argv[3], node);
	if (rename(node, device))
		err(1, "%s", device);
	if (fork() == 0)
		pause();
	_exit(0);
}
